// TrustedProxies: finds the client's address behind trusted load balancers.
//
// Invariant: a client cannot spoof its address. Forwarding headers are honoured only from trusted
// addresses, and are read from right to left.
// Not here: accepting connections, and remembering flaws (Node's ProxyWatch).

import Support
import Wire

/// The address ranges of trusted proxies.
public struct TrustedProxies: Equatable, Sendable {
  /// A kind of port.
  public enum Port: String, CaseIterable, Sendable {
    case client, admin, fix
  }

  /// How a proxy has failed to name a client.
  public enum Flaw: Sendable {
    case noHeader, noProtocol, unstatedProtocol
  }

  /// A request's client address, as forwarded by trusted proxies.
  public struct Origin: Sendable {
    public var client: ClientAddress
    /// The proxies on whose word `client` rests.
    public var proxies: [ClientAddress] = []
    public var flaw: (proxy: ClientAddress, kind: Flaw)?
  }

  private let ranges: [AddressRange]
  /// The ports on which proxies use the PROXY protocol. Otherwise they use X-Forwarded-For on the client port, and
  /// forward no address on the others.
  public var protocolPorts: Set<Port> = [.fix]

  /// Creates an empty set.
  public init() { ranges = [] }

  public var isEmpty: Bool { ranges.isEmpty }

  /// Whether a range covers all addresses of IPv4 or IPv6.
  public var includesEveryone: Bool {
    ranges.contains { $0.length == 0 || ($0.length == 96 && $0.first.isIPv4) }
  }

  /// Parses comma-separated addresses and ranges. Fails if any is invalid.
  public init?(_ list: String) {
    let parts = list.split(separator: ",").map { PlainText.trimmed($0) }.filter { !$0.isEmpty }
    ranges = parts.compactMap { AddressRange($0) }
    guard ranges.count == parts.count else { return nil }
  }

  /// Returns whether `address` is a trusted proxy.
  public func contains(_ address: ClientAddress) -> Bool {
    guard let ip = address.ip else { return false }
    return ranges.contains { $0.contains(ip) }
  }

  /// Returns the origin of a request from the trusted proxy `peer`.
  ///
  /// - Parameters:
  ///   - announced: the source in the connection's PROXY header.
  ///   - forwarded: the X-Forwarded-For values, in order. The client is the last untrusted address in them.
  public func origin(
    on port: Port, peer: ClientAddress, announced: ClientAddress?, forwarded: [String]
  ) -> Origin {
    var origin = Origin(client: announced ?? peer, proxies: announced == nil ? [] : [peer])
    if protocolPorts.contains(port) != (announced != nil) {
      origin.flaw = (peer, announced == nil ? .noProtocol : .unstatedProtocol)
      if announced == nil { return origin }
    }
    guard port == .client else { return origin }
    for hop in forwarded.flatMap({ $0.split(separator: ",") }).reversed() {
      guard contains(origin.client), let ip = Self.address(PlainText.trimmed(hop)) else { break }
      origin.proxies.append(origin.client)
      origin.client = ClientAddress(ip)
    }
    guard contains(origin.client) else { return origin }
    // A proxy that names itself has forwarded a request of its own machine.
    if !origin.proxies.contains(origin.client) { origin.flaw = (origin.client, .noHeader) }
    origin.client.isConfirmed = false
    return origin
  }

  /// Parses an address, ignoring the port that some proxies append.
  private static func address(_ text: String) -> IPAddress? {
    if let ip = IPAddress(text) { return ip }
    if text.hasPrefix("["), text.hasSuffix("]") { return IPAddress(text.dropFirst().dropLast()) }
    return NodeAddress(text).flatMap { IPAddress($0.host) }
  }
}
