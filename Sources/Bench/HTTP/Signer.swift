// Signer: builds HMAC-SHA256 signed requests as a Binance client does, either as raw HTTP with
// query parameters or as WebSocket API parameters.
//
// Invariant: a request is returned as bytes, so a retry is identical to the original. Nodes answer
// a repeated signed request with its first result.
// Not here: sending (Connection, Client, APISocket).

import Wire

/// Signs requests with an API key.
struct Signer: Sendable {
  let apiKey: String
  private let key: HMACKey

  init(apiKey: String, secret: String) {
    self.apiKey = apiKey
    key = HMACKey(secret: Array(secret.utf8))
  }

  /// Builds a signed HTTP request. `parameters` is a possibly empty query string without timestamp
  /// or signature.
  func request(
    _ method: String, _ path: String, _ parameters: String, recvWindow: Int = 10_000
  ) -> [UInt8] {
    var query = parameters
    if !query.isEmpty { query += "&" }
    query += "recvWindow=\(recvWindow)&timestamp=\(wallMilliseconds())"
    let signature = Hex.encode(key.sign(Array(query.utf8)[...]))
    return Array(
      """
      \(method) \(path)?\(query)&signature=\(signature) HTTP/1.1\r
      Host: castle\r
      X-MBX-APIKEY: \(apiKey)\r
      Content-Length: 0\r
      \r\n
      """.utf8)
  }

  /// Builds the signed `params` JSON of a WebSocket API request from a possibly empty query string.
  /// A value that starts with `[` is sent as a JSON array.
  func parameters(_ parameters: String, recvWindow: Int = 10_000) -> [UInt8] {
    let all =
      "\(parameters)&apiKey=\(apiKey)&recvWindow=\(recvWindow)&timestamp=\(wallMilliseconds())"
    // The signature covers the parameters sorted by name.
    let pairs = Array(all.utf8).split(separator: UInt8(ascii: "&"))
      .sorted { $0.lexicographicallyPrecedes($1) }
    var signed: [UInt8] = []
    var json: [UInt8] = [UInt8(ascii: "{")]
    for pair in pairs {
      if !signed.isEmpty { signed.append(UInt8(ascii: "&")) }
      signed += pair
      let middle = pair.firstIndex(of: UInt8(ascii: "=")) ?? pair.endIndex
      json.append(UInt8(ascii: "\""))
      json += pair[..<middle]
      let value = pair[middle...].dropFirst()
      let quote = value.first == UInt8(ascii: "[") ? "" : "\""
      json += "\":\(quote)".utf8
      json += value
      json += "\(quote),".utf8
    }
    return json + "\"signature\":\"\(Hex.encode(key.sign(signed[...])))\"}".utf8
  }
}

/// Builds an unsigned GET request.
func publicRequest(_ path: String) -> [UInt8] {
  Array("GET \(path) HTTP/1.1\r\nHost: castle\r\n\r\n".utf8)
}

/// Builds an admin API request with a bearer token.
func adminRequest(_ method: String, _ path: String, token: String, body: String = "") -> [UInt8] {
  Array(
    """
    \(method) \(path) HTTP/1.1\r
    Host: castle\r
    Authorization: Bearer \(token)\r
    Content-Type: application/json\r
    Content-Length: \(body.utf8.count)\r
    \r\n\(body)
    """.utf8)
}
