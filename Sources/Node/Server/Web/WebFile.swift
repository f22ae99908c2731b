// One static file of the web interface, with its response headers.
//
// Not here: the set of files (WebSite).

import Gateway
import NIOHTTP1
import Synchronization
import Wire

/// A file that is compressed when it is first requested, which keeps that work out of a node's start.
final class WebFile: Sendable {
  /// Allows only same-origin scripts and styles, forbids framing, and blocks HTML injection.
  private static let policy = """
    default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; \
    manifest-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; \
    require-trusted-types-for 'script'
    """
  private static let types = [
    "html": "text/html; charset=utf-8", "js": "text/javascript; charset=utf-8",
    "css": "text/css; charset=utf-8", "svg": "image/svg+xml", "png": "image/png",
    "json": "application/json;charset=UTF-8", "webmanifest": "application/manifest+json",
  ]

  private let type: String
  private let bytes: [UInt8]
  /// Empty if compression does not make the file smaller.
  private let compressed = Mutex<[UInt8]?>(nil)
  private let tag: String

  init(_ name: String, _ bytes: [UInt8]) {
    type = Self.types[String(name.split(separator: ".").last ?? "")] ?? "application/octet-stream"
    self.bytes = bytes
    tag =
      "\"" + SHA256.of(bytes).prefix(8).map { String($0, radix: 36) }.joined(separator: "-") + "\""
  }

  /// The 404 response. It must not be cached, because another node may have the file.
  static let missing = HTTPResponse(
    status: 404,
    headers: [("Content-Type", "text/plain; charset=utf-8"), ("Cache-Control", "no-store")],
    body: Array("Not found.\n".utf8))

  /// Returns the response to a request with the given headers.
  ///
  /// - Parameter isSecure: whether the exchange is served only over TLS, which enables HSTS.
  /// - Parameter isImmutable: whether the URL includes a content hash and can be cached forever.
  func response(to request: HTTPHeaders, _ isSecure: Bool, isImmutable: Bool) -> HTTPResponse {
    var headers = [
      ("Content-Type", type), ("ETag", tag),
      ("Cache-Control", isImmutable ? "public, max-age=31536000, immutable" : "no-cache"),
      ("Vary", "Accept-Encoding"), ("Content-Security-Policy", Self.policy),
      ("X-Content-Type-Options", "nosniff"), ("Referrer-Policy", "no-referrer"),
      ("Cross-Origin-Opener-Policy", "same-origin"),
    ]
    if isSecure {
      headers.append(("Strict-Transport-Security", "max-age=31536000"))
    }
    let known = request[canonicalForm: "if-none-match"]
    if known.contains(where: { $0 == tag || $0 == "W/" + tag || $0 == "*" }) {
      return HTTPResponse(status: 304, headers: headers, body: [])
    }
    let compressed = Compression.acceptsGzip(request) ? gzip() : []
    guard !compressed.isEmpty else {
      return HTTPResponse(status: 200, headers: headers, body: bytes)
    }
    headers.append(("Content-Encoding", "gzip"))
    return HTTPResponse(status: 200, headers: headers, body: compressed)
  }

  private func gzip() -> [UInt8] {
    if let known = compressed.withLock({ $0 }) { return known }
    // Without the lock, so that no other event loop waits. Two of them may then do the same work once.
    let made = Compression.compress(bytes, effort: 9)
    compressed.withLock { $0 = made }
    return made
  }
}
