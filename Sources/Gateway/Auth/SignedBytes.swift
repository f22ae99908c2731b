// SignedBytes: the raw bytes that a signature covers, which also identify the request.
//
// For HTTP these are the query and body as sent, concatenated without the signature parameter. As
// at Binance, nothing is decoded or sorted.
// Not here: decoded parameters (Parameters), verification (SHA256, PublicKey).

import Schema
import Wire

/// The credential that authenticates a request.
package enum RequestCredential {
  /// None: the endpoint is public.
  case anonymous
  /// A signature over these bytes, made with the request's API key.
  case signature(SignedBytes)
  /// A WebSocket session that has logged on with this key, and the bytes it would otherwise sign.
  case session(KeyID, SignedBytes)
  /// A logged-in browser. The bytes identify retries; if `nil`, every request is distinct.
  case cookie(SessionToken, SignedBytes?)
}

/// A request's signature and the bytes it covers.
package struct SignedBytes {
  /// The parts to hash, in order.
  package let parts: [ArraySlice<UInt8>]
  /// The value of `signature` as sent (the query's, if both have one), or `nil`.
  package let signature: ArraySlice<UInt8>?

  /// Wraps bytes that a transport has assembled.
  package init(parts: [ArraySlice<UInt8>], signature: ArraySlice<UInt8>?) {
    self.parts = parts
    self.signature = signature
  }

  package init(query: [UInt8], body: [UInt8]) {
    let first = Self.cut(query)
    let second = Self.cut(body)
    parts = [first.before, first.after, second.before, second.after]
    signature = first.signature ?? second.signature
  }

  /// Identifies a browser request by its contents and idempotency key.
  package init(_ request: HTTPRequest, under name: String) {
    parts = [request.query[...], request.body[...], Array(name.utf8)[...]]
    signature = nil
  }

  private static let name = Array("signature=".utf8)

  /// Splits `raw` around its signature pair, dropping the `&` that joined it.
  private static func cut(
    _ raw: [UInt8]
  ) -> (before: ArraySlice<UInt8>, after: ArraySlice<UInt8>, signature: ArraySlice<UInt8>?) {
    var start = 0
    while start < raw.count {
      let end = raw[start...].firstIndex(of: UInt8(ascii: "&")) ?? raw.count
      if raw[start..<end].starts(with: name) {
        let value = raw[(start + name.count)..<end]
        if start == 0 { return ([], raw[min(end + 1, raw.count)...], value) }
        return (raw[..<(start - 1)], raw[end...], value)
      }
      start = end + 1
    }
    return (raw[...], [], nil)
  }

  /// Returns the id used to detect retries (`Deduplication`): the SHA-256 of the key, method, path and
  /// signed bytes. Length prefixes keep the fields distinct.
  package func requestID(key: UInt64, method: String, path: String) -> [UInt8] {
    var hash = SHA256()
    hash.update(key)
    hash.update(UInt64(method.utf8.count) << 32 | UInt64(path.utf8.count))
    hash.update(text: method)
    hash.update(text: path)
    for part in parts { hash.update(part) }
    return hash.finish()
  }
}
