// Remembers the trusted proxies that have sent a customer's request without the customer's address. Such a proxy passes
// on whatever address a client claims.
//
// Invariant: until a restart or a change of the proxy settings, no address from such a proxy satisfies an allowlist.
// Not here: reading the addresses (Gateway's TrustedProxies), proxies that are not trusted (BanWatch).

import Gateway
import Logging
import Synchronization

/// The flawed proxies of all ports. Thread-safe.
final class ProxyWatch: Sendable {
  /// Beyond this number of flawed proxies at one distance, none at that distance is believed.
  private static let faultsMax = 256
  /// The paths that balancers request on their own behalf.
  private static let checks: Set = [
    "/", "/api/v3/ping", "/api/v3/time", "/health/live", "/health/ready", "/metrics",
  ]

  private struct Proxy: Hashable {
    var port: TrustedProxies.Port
    var address: String
  }

  private struct State {
    var faults: [Proxy: String] = [:]
    /// The numbers of faults of the connections' own peers, and of the addresses that those have forwarded.
    var counts = (peers: 0, forwarded: 0)
    var hasUnstatedProtocol = false
  }

  private let state = Mutex(State())
  private let log: Logger?
  private let acceptsUnstated: @Sendable () -> Bool

  /// - Parameter acceptsUnstated: whether a port accepts the PROXY protocol without the setting, as in release 0.6.
  init(log: Logger? = nil, acceptsUnstated: @escaping @Sendable () -> Bool = { false }) {
    (self.log, self.acceptsUnstated) = (log, acceptsUnstated)
  }

  /// Returns the client of a request. `path` is `nil` on a FIX port.
  func client(of origin: TrustedProxies.Origin, on port: TrustedProxies.Port, path: String?)
    -> ClientAddress
  {
    var client = origin.client
    if let (proxy, kind) = origin.flaw {
      let isAccepted = kind == .unstatedProtocol && acceptsUnstated()
      if !isAccepted { client.isConfirmed = false }
      if path.map(Self.checks.contains) != true {
        let isForwarded = origin.proxies.first.map { $0 != proxy } ?? false
        note(kind, of: proxy, on: port, isAccepted: isAccepted, isForwarded: isForwarded)
      }
    }
    let isDoubted = state.withLock { state in
      state.counts.peers >= Self.faultsMax
        || state.counts.forwarded >= Self.faultsMax && origin.proxies.count > 1
        || origin.proxies.contains { state.faults[Proxy(port: port, address: $0.group)] != nil }
    }
    if isDoubted { client.isConfirmed = false }
    return client
  }

  private func note(
    _ kind: TrustedProxies.Flaw, of address: ClientAddress, on port: TrustedProxies.Port,
    isAccepted: Bool, isForwarded: Bool
  ) {
    let proxy = Proxy(port: port, address: address.group)
    let fault: String? = state.withLock { state in
      if kind == .unstatedProtocol { state.hasUnstatedProtocol = true }
      let count = isForwarded ? state.counts.forwarded : state.counts.peers
      guard !isAccepted, state.faults[proxy] == nil, count < Self.faultsMax else { return nil }
      if isForwarded { state.counts.forwarded += 1 } else { state.counts.peers += 1 }
      state.faults[proxy] = Self.fault(kind, of: proxy)
      return state.faults[proxy]
    }
    if let fault { log?.error("\(fault)") }
  }

  /// Forgets the flaws, because the proxy settings have changed.
  func reset() { state.withLock { $0 = State() } }

  /// Describes one flawed proxy, with the remedy.
  var fault: String? { state.withLock { $0.faults.values.min() } }

  /// Whether a proxy uses the PROXY protocol on a port that `proxy-protocol-ports` does not name.
  var hasUnstatedProtocol: Bool { state.withLock { $0.hasUnstatedProtocol } }

  private static func fault(_ kind: TrustedProxies.Flaw, of proxy: Proxy) -> String {
    let port = proxy.port.rawValue
    let (problem, remedy) =
      switch kind {
      case .noHeader:
        (
          "no X-Forwarded-For",
          "make it add that header, or if it is a client, narrow trusted-proxies"
        )
      case .noProtocol:
        ("no PROXY header", "make it send one, or remove \(port) from proxy-protocol-ports")
      case .unstatedProtocol: ("an unexpected PROXY header", "add \(port) to proxy-protocol-ports")
      }
    return
      "the trusted proxy \(proxy.address) has sent \(problem) to the \(port) port, so its clients pass no IP allowlist; "
      + "\(remedy), and restart the node"
  }
}
