// LoginAccess: decides whether a port is secure enough for passwords and session cookies.
//
// Invariant: plain HTTP is allowed only on loopback addresses.
// Not here: TLS (Node), logging in (LoginFlow).

import Support
import Wire

/// The exchange's URL from `--public-url`: scheme, host and optional port, without a path.
public struct PublicURL: Hashable, Sendable, CustomStringConvertible {
  /// Whether customers connect over TLS, terminated by a proxy or by the node.
  public let isSecure: Bool
  /// The `Origin` header form: lower case, without a default port or trailing slash.
  public let origin: String
  public let host: String
  public let isLoopback: Bool

  /// Parses `http://host[:port]` or `https://host[:port]`, with an optional trailing slash.
  public init?(_ text: String) {
    guard let url = NodeURL(origin: PlainText.trimmed(text).lowercased()) else { return nil }
    self.init(url)
  }

  init?(_ url: NodeURL) {
    guard !url.host.contains(where: "'%".contains) else { return nil }
    (isSecure, host) = (url.isSecure, url.host.lowercased())
    isLoopback = url.isLoopback
    let (all, defaultPort) = (url.description.lowercased(), isSecure ? ":443" : ":80")
    origin = all.hasSuffix(defaultPort) ? String(all.dropLast(defaultPort.count)) : all
  }

  public var description: String { origin }
}

/// Whether users may log in on a port, and how their cookies are protected.
public enum LoginAccess: Sendable {
  /// Passwords could be intercepted, so logins and cookies are disabled.
  case refused
  /// Plain HTTP on loopback. Cookies cannot be `Secure`.
  case loopback
  /// All users connect over TLS, to this node or a proxy. Cookies are `Secure`.
  case secure

  /// - Parameter listen: every address at which the login can be reached.
  public init(listen: [NodeAddress], hasCertificate: Bool, publicURL: PublicURL?) {
    if hasCertificate || publicURL?.isSecure == true {
      self = .secure
    } else {
      self = listen.allSatisfy(\.isLoopback) ? .loopback : .refused
    }
  }

  public var isAllowed: Bool { self != .refused }
}
