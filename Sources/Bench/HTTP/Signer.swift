// Signer: builds HMAC-SHA256 signed requests as a Binance client does, as raw HTTP or as WebSocket API
// messages.
//
// Invariant: a request is returned as bytes, so a retry is identical to the original. Nodes answer
// a repeated signed request with its first result.
// Not here: sending (Connection, Client, MessageSocket).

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

  /// Builds the WebSocket API request that subscribes to the account's user data. Its ID is 0.
  func userDataSubscription() -> [UInt8] {
    let time = wallMilliseconds()
    let signature = Hex.encode(key.sign(Array("apiKey=\(apiKey)&timestamp=\(time)".utf8)[...]))
    return Array(
      """
      {"id":0,"method":"userDataStream.subscribe.signature",\
      "params":{"apiKey":"\(apiKey)","timestamp":\(time),"signature":"\(signature)"}}
      """.utf8)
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
