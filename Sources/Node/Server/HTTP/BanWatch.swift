// Counts bans, and detects a proxy that is missing from `trusted-proxies`. All customers behind such a proxy share its
// address, so one of them can get all others banned.
//
// Invariant: any client can send X-Forwarded-For, so only a private address leads to a warning or a fault.
// Not here: the limits themselves (Gateway's RateLimiter), trusted proxies (AddressConnections).

import Gateway
import Logging
import Support
import Synchronization
import Wire

/// The bans and untrusted proxies of the client port. Thread-safe.
final class BanWatch: Sendable {
  /// How long a proxy is remembered after its last request, in microseconds.
  private static let memory: Int64 = 600_000_000
  /// The minimum interval between log lines of one kind, in microseconds.
  private static let logInterval: Int64 = 60_000_000
  private static let proxiesMax = 256
  private static let privateRanges = [
    "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "127.0.0.0/8", "fc00::/7",
    "::1",
  ].compactMap { AddressRange($0) }

  private enum Line {
    case ban, privateProxy, publicProxy
  }

  private struct State {
    /// The untrusted proxies at private addresses, with the end of their ban in cluster time.
    var proxies: [String: (address: ClientAddress, seenAt: Int64, bannedUntil: Int64)] = [:]
    var nextLogTime: [Line: Int64] = [:]

    mutating func mayLog(_ line: Line, at now: Int64) -> Bool {
      guard now >= nextLogTime[line] ?? 0 else { return false }
      nextLogTime[line] = now + BanWatch.logInterval
      return true
    }
  }

  private let bans = Counter()
  private let fromPrivate = Counter()
  private let fromPublic = Counter()
  private let state = Mutex(State())
  private let log: Logger

  init(log: Logger) { self.log = log }

  /// Records a request with X-Forwarded-For from an address that is not trusted.
  func noteForwarded(by address: ClientAddress) {
    let isPrivate = address.ip.map { ip in Self.privateRanges.contains { $0.contains(ip) } } == true
    (isPrivate ? fromPrivate : fromPublic).add()
    let now = SystemClock.monotonic()
    let mayLog = state.withLock { state in
      if isPrivate {
        if state.proxies[address.group] == nil {
          state.proxies = state.proxies.filter { now - $0.value.seenAt < Self.memory }
          if state.proxies.count < Self.proxiesMax {
            state.proxies[address.group] = (address, now, 0)
          }
        }
        state.proxies[address.group]?.seenAt = now
      }
      return state.mayLog(isPrivate ? .privateProxy : .publicProxy, at: now)
    }
    if mayLog { log.warning("\(Self.warning(address.group))") }
  }

  /// Records the start of a ban that ends at the cluster time `end`.
  func noteBan(of address: String, until end: Int64) {
    bans.add()
    let (isProxy, mayLog) = state.withLock { state in
      state.proxies[address]?.bannedUntil = end
      return (state.proxies[address] != nil, state.mayLog(.ban, at: SystemClock.monotonic()))
    }
    if isProxy {
      log.error("\(Self.fault(address))")
    } else if mayLog {
      log.notice(
        "\(address) has exceeded its rate limits and is banned until \(CivilTime.text(end)) UTC")
    }
  }

  /// Forgets the proxies that a reload has made trusted.
  func forget(_ trusted: TrustedProxies) {
    state.withLock { $0.proxies = $0.proxies.filter { !trusted.contains($0.value.address) } }
  }

  /// Describes an untrusted proxy that has recently sent requests.
  var warning: String? {
    let now = SystemClock.monotonic()
    let recent = state.withLock {
      $0.proxies.filter { now - $0.value.seenAt < Self.memory }.keys.min()
    }
    return recent.map(Self.warning)
  }

  /// Describes an untrusted proxy that is banned at a cluster time.
  func fault(at time: Int64) -> String? {
    state.withLock { $0.proxies.filter { $0.value.bannedUntil > time }.keys.min() }.map(Self.fault)
  }

  /// The counters in Prometheus's text format.
  var metrics: String {
    let name = "castle_untrusted_proxy_requests_total"
    return """
      # HELP castle_bans_total Bans of client addresses for exceeding the rate limits.
      # TYPE castle_bans_total counter
      castle_bans_total \(bans.current)
      # HELP \(name) Requests with X-Forwarded-For from addresses that are not trusted.
      # TYPE \(name) counter
      \(name){address="private"} \(fromPrivate.current)
      \(name){address="public"} \(fromPublic.current)

      """
  }

  private static func warning(_ address: String) -> String {
    "\(address) sends X-Forwarded-For, but is not in trusted-proxies; if it is your proxy, add it, or all"
      + " customers behind it share one rate limit and can be banned together"
  }

  private static func fault(_ address: String) -> String {
    "all customers behind the proxy \(address) are banned, because it is not in trusted-proxies: add it"
  }
}
