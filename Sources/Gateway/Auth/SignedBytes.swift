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
  package let text: ArraySlice<UInt8>
  /// The value of `signature` as sent (the query's, if both have one), or `nil`.
  package let signature: ArraySlice<UInt8>?

  /// Wraps bytes that a transport has assembled.
  package init(text: ArraySlice<UInt8>, signature: ArraySlice<UInt8>?) {
    self.text = text
    self.signature = signature
  }

  package init(query: [UInt8], body: [UInt8]) {
    guard !body.isEmpty else {
      self.init(form: query)
      return
    }
    let (first, second) = (Self(form: query), Self(form: body))
    self.init(text: first.text + second.text, signature: first.signature ?? second.signature)
  }

  /// Identifies a browser request by its contents and idempotency key.
  package init(_ request: HTTPRequest, under name: String) {
    self.init(text: (request.query + request.body + name.utf8)[...], signature: nil)
  }

  /// Removes the first signature pair from a form, with the `&` that joined it.
  private init(form: [UInt8]) {
    let name = ("signature=" as StaticString).bytes
    let pair = form.withUnsafeBytes { raw -> Range<Int>? in
      var start = 0
      while start < raw.count {
        let end = raw.position(from: start) { $0.equal(ascii: "&") }
        if raw.part(start..<end).starts(with: name) { return start..<end }
        start = end + 1
      }
      return nil
    }
    signature = pair.map { form[$0].dropFirst(name.count) }
    guard let pair else {
      text = form[...]
      return
    }
    if pair.lowerBound == 0 {
      text = form[pair.upperBound...].dropFirst()
    } else {
      let before = form[..<(pair.lowerBound - 1)]
      text = pair.upperBound == form.count ? before : before + form[pair.upperBound...]
    }
  }

  /// Returns the id used to detect retries (`Deduplication`): the SHA-256 of the key, method, path and
  /// signed bytes. Length prefixes keep the fields distinct.
  package func requestID(key: UInt64, method: String, path: String) -> RequestID {
    var hash = SHA256()
    hash.update(key)
    hash.update(UInt64(method.utf8.count) << 32 | UInt64(path.utf8.count))
    hash.update(text: method)
    hash.update(text: path)
    hash.update(text)
    return hash.withDigest(RequestID.init(raw:))
  }
}
