// NodeAddress: parses the `host:port` addresses and node URLs used in flags and files.
//
// Not here: name resolution, which happens when binding or connecting.

internal import FoundationEssentials

/// A `host:port` address. An IPv6 host is written in brackets.
public struct NodeAddress: Hashable, Sendable, CustomStringConvertible {
  public var host: String
  public var port: Int

  public init(host: String, port: Int) {
    self.host = host
    self.port = port
  }

  /// Parses `host:port`, or returns `nil` if it is invalid. The port must be in 0...65535; tests
  /// use 0 to let the system choose one.
  public init?(_ text: String) {
    guard let colon = text.lastIndex(of: ":") else { return nil }
    var host = String(text[..<colon])
    let digits = text[text.index(after: colon)...]
    guard !digits.isEmpty, digits.utf8.allSatisfy({ (0x30...0x39).contains($0) }),
      let port = Int(digits), (0...65535).contains(port)
    else { return nil }
    if host.hasPrefix("["), host.hasSuffix("]") {
      host = String(host.dropFirst().dropLast())
    } else if host.contains(":") {
      return nil
    }
    guard !host.isEmpty, host.utf8.count <= 253,
      host.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && $0 != 0x2F })
    else { return nil }
    self.host = host
    self.port = port
  }

  public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

  /// Whether the address is reachable only from this machine.
  public var isLoopback: Bool {
    if host == "localhost" || host == "::1" { return true }
    let parts = host.split(separator: ".", omittingEmptySubsequences: false)
    return parts.count == 4 && parts[0] == "127" && parts.allSatisfy { UInt8($0) != nil }
  }
}

/// The base URL of a node's HTTP server.
public struct NodeURL: Hashable, Sendable, CustomStringConvertible {
  public let host: String
  public let port: Int
  /// Whether the server uses TLS.
  public let isSecure: Bool

  public init(host: String, port: Int, isSecure: Bool = false) {
    self.host = host
    self.port = port
    self.isSecure = isSecure
  }

  /// Parses `http://host:port`, `https://host:port`, `host:port` or `[::1]:port`, with an optional
  /// trailing slash. For `https`, the port defaults to 443.
  public init?(_ text: some StringProtocol) {
    let hasScheme = text.hasPrefix("http://") || text.hasPrefix("https://")
    self.init(origin: hasScheme ? String(text) : "http://" + text, httpPort: nil)
  }

  /// Parses `http://host[:port]` or `https://host[:port]`, with an optional trailing slash.
  ///
  /// - Parameter httpPort: the default port for `http`, or `nil` to require one.
  package init?(origin text: String, httpPort: Int? = 80) {
    guard let url = URLComponents(string: text, encodingInvalidCharacters: false),
      let scheme = url.scheme?.lowercased(), ["http", "https"].contains(scheme),
      url.user == nil, url.query == nil, url.fragment == nil,
      ["", "/"].contains(url.percentEncodedPath), let host = url.rangeOfHost.map({ text[$0] })
    else { return nil }
    // The library takes an empty or overflowing port for a missing one.
    let hasPort = text[host.endIndex...].hasPrefix(":")
    guard let port = hasPort ? url.port : scheme == "https" ? 443 : httpPort, port > 0,
      let address = NodeAddress("\(host):\(port)")
    else { return nil }
    self.init(host: address.host, port: port, isSecure: scheme == "https")
  }

  /// Parses a comma-separated list. Returns `nil` if the list is empty or any URL is invalid.
  public static func list(_ text: String) -> [NodeURL]? {
    let parts = text.split(separator: ",")
    let urls = parts.compactMap { NodeURL($0.filter { $0 != " " }) }
    return urls.count == parts.count && !urls.isEmpty ? urls : nil
  }

  /// Splits a URL into its server and its path with the query. Returns `nil` for one with credentials or a fragment.
  ///
  /// - Parameter allowsAt: whether the target may contain `@`, which can also end a password that contains `/`.
  package static func split(
    _ text: String, allowsAt: Bool = false
  ) -> (server: NodeURL, target: String)? {
    guard text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && !"#\\".utf8.contains($0) }),
      allowsAt || !text.contains("@"),
      let separator = text.firstRange(of: "://")
    else { return nil }
    // The target stays as typed. The library would escape or reject characters that servers accept, such as `|`.
    let target = text[separator.upperBound...].drop { $0 != "/" && $0 != "?" }
    return NodeURL(origin: String(text[..<target.startIndex])).map {
      ($0, "/" + target.trimmingPrefix("/"))
    }
  }

  package var isLoopback: Bool { NodeAddress(host: host, port: port).isLoopback }

  public var description: String {
    "\(isSecure ? "https" : "http")://\(NodeAddress(host: host, port: port))"
  }
}
