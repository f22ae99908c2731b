// ProviderURL: the URL of an OpenID Connect issuer or of one of its endpoints.
//
// Invariant: plain HTTP is accepted only for loopback addresses.
// Not here: requests (OpenIDClient).

import Support
import Wire

/// An `https` URL, or an `http` URL on loopback, without credentials or a fragment.
public struct ProviderURL: Hashable, Sendable, CustomStringConvertible {
  public let server: NodeURL
  /// The path and the query; empty if the URL has neither.
  public let target: String
  /// The URL with scheme and host in lower case, and without a default port.
  public let description: String

  static let discoveryPath = "/.well-known/openid-configuration"

  public init?(_ text: String) {
    guard text.utf8.count <= 1_024, let (url, path) = NodeURL.split(text, allowsAt: true),
      let site = PublicURL(url)
    else { return nil }
    server = NodeURL(host: site.host, port: url.port, isSecure: url.isSecure)
    target = path == "/" && !text.hasSuffix("/") ? "" : path
    description = site.origin + target
    guard server.isSecure || isLoopback else { return nil }
  }

  /// Parses an issuer of at most 255 bytes. Trailing slashes and the path of the discovery document are removed, so
  /// that each issuer has one spelling.
  public init?(issuer typed: String) {
    var text = PlainText.trimmed(typed)[...]
    while text.hasSuffix("/") { text.removeLast() }
    if text.hasSuffix(Self.discoveryPath) { text.removeLast(Self.discoveryPath.count) }
    while text.hasSuffix("/") { text.removeLast() }
    guard text.utf8.count <= 255, !text.contains("?") else { return nil }
    self.init(String(text))
  }

  var isLoopback: Bool { server.isLoopback }
}
