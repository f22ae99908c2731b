// Counts the open connections of each address on the client port.
//
// Invariant: a connection is counted once, first as HTTP and after an upgrade as a WebSocket, until
// its permit is released. A trusted proxy's connection is not counted until it is attributed to a
// single client.
// Not here: request limits (Gateway's RateLimiter), the total connection limit (HTTPServer).

import Gateway
import Synchronization

/// Connection counts shared by all event loops. Addresses without connections have no entry.
final class AddressConnections: Sendable {
  fileprivate struct Open {
    var http = 0
    var streams = 0
  }

  /// The per-address limits.
  struct Limits: Sendable {
    var http: Int
    var streams: Int
    /// The load balancers in front of the port.
    var proxies: TrustedProxies
  }

  fileprivate let open = Mutex<[String: Open]>([:])
  private let limits: Mutex<Limits>
  fileprivate let watch: BanWatch?

  init(_ limits: Limits, watch: BanWatch? = nil) {
    self.limits = Mutex(limits)
    self.watch = watch
  }

  /// Sets the limits for new connections. Open connections are unaffected.
  func apply(_ limits: Limits) {
    self.limits.withLock { $0 = limits }
    watch?.forget(limits.proxies)
  }

  fileprivate var streamsMax: Int { limits.withLock { $0.streams } }
  var proxies: TrustedProxies { limits.withLock { $0.proxies } }

  /// Counts a new connection. Returns `nil` if its address group is at the limit.
  func admit(_ address: ClientAddress) -> ConnectionPermit? {
    let permit = ConnectionPermit(address, self)
    return permit.attribute(to: address) ? permit : nil
  }

  fileprivate func count(_ group: String) -> Bool {
    let httpMax = limits.withLock { $0.http }
    return open.withLock { open in
      guard open[group]?.http ?? 0 < httpMax else { return false }
      open[group, default: Open()].http += 1
      return true
    }
  }
}

/// Represents one open connection, which counts towards its address's limit until it is released. Thread-safe.
final class ConnectionPermit: Sendable {
  private enum Kind {
    case uncounted, http, stream, released
  }

  private struct State {
    var kind = Kind.uncounted
    var address: ClientAddress
  }

  private let all: AddressConnections
  private let state: Mutex<State>

  fileprivate init(_ address: ClientAddress, _ all: AddressConnections) {
    state = Mutex(State(address: address))
    self.all = all
  }

  /// The client's address, as far as it is known.
  var client: ClientAddress { state.withLock { $0.address } }
  /// The address group that the connection is counted under.
  var address: String { client.group }

  /// Whether the connection comes from a trusted proxy.
  var isFromProxy: Bool {
    let proxies = all.proxies
    return !proxies.isEmpty && proxies.contains(client)
  }

  /// Reports a request with X-Forwarded-For on a connection that is not from a trusted proxy.
  func noteUntrustedForward() { all.watch?.noteForwarded(by: client) }

  /// Attributes an uncounted connection to `address`. Returns `false` if that address is at its connection limit.
  func attribute(to address: ClientAddress) -> Bool {
    state.withLock { state in
      guard state.kind == .uncounted else { return true }
      state.address = address
      if all.proxies.contains(address) { return true }
      guard all.count(address.group) else { return false }
      state.kind = .http
      return true
    }
  }

  /// Counts the connection as a WebSocket. Returns `false` if its address is at the limit.
  func becomeStream() -> Bool {
    state.withLock { state in
      guard state.kind == .http || state.kind == .uncounted else { return false }
      let group = state.address.group
      let held = state.kind == .http ? 1 : 0
      let streamsMax = all.streamsMax
      let moved = all.open.withLock { open in
        let own = open[group] ?? .init()
        guard own.streams < streamsMax else { return false }
        open[group] = .init(http: own.http - held, streams: own.streams + 1)
        return true
      }
      if moved { state.kind = .stream }
      return moved
    }
  }

  /// Releases the permit when the connection closes.
  func release() {
    state.withLock { state in
      let (was, group) = (state.kind, state.address.group)
      state.kind = .released
      all.open.withLock { open in
        guard var own = open[group] else { return }
        switch was {
        case .http: own.http -= 1
        case .stream: own.streams -= 1
        case .uncounted, .released: return
        }
        open[group] = own.http + own.streams > 0 ? own : nil
      }
    }
  }
}
