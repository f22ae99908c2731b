// NodeAddress: parses the `host:port` addresses and node URLs used in flags and files.
//
// Not here: name resolution, which happens when binding or connecting.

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
    var rest = String(text)
    let isSecure = rest.hasPrefix("https://")
    if isSecure { rest.removeFirst("https://".count) }
    if rest.hasPrefix("http://") { rest.removeFirst("http://".count) }
    if rest.hasSuffix("/") { rest.removeLast() }
    let address = NodeAddress(rest) ?? (isSecure ? NodeAddress(rest + ":443") : nil)
    guard let address, address.port > 0 else { return nil }
    self.init(host: address.host, port: address.port, isSecure: isSecure)
  }

  /// Parses a comma-separated list. Returns `nil` if the list is empty or any URL is invalid.
  public static func list(_ text: String) -> [NodeURL]? {
    let parts = text.split(separator: ",")
    let urls = parts.compactMap { NodeURL($0.filter { $0 != " " }) }
    return urls.count == parts.count && !urls.isEmpty ? urls : nil
  }

  /// Splits a URL into its server and its path with the query. Returns `nil` for one with credentials or a fragment.
  package static func split(_ text: String) -> (server: NodeURL, target: String)? {
    guard let scheme = ["http://", "https://"].first(where: text.lowercased().hasPrefix),
      text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && !"#@\\".utf8.contains($0) })
    else { return nil }
    let rest = text.dropFirst(scheme.count)
    let authority = rest.prefix { $0 != "/" && $0 != "?" }
    let target = "/" + rest.dropFirst(authority.count).trimmingPrefix("/")
    return (NodeURL(scheme + authority) ?? NodeURL(scheme + authority + ":80")).map { ($0, target) }
  }

  package var isLoopback: Bool { NodeAddress(host: host, port: port).isLoopback }

  public var description: String {
    "\(isSecure ? "https" : "http")://\(NodeAddress(host: host, port: port))"
  }
}
