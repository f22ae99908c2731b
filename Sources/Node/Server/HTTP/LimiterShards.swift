// Rate limiting per IP address, shared by all event loops.
//
// An address may have connections on several loops, so the counters cannot be per loop. Sharding by
// address keeps lock contention low.
// Not here: the counting (Gateway's RateLimiter).

import Gateway
import Synchronization

/// Rate limiters, sharded by address.
final class LimiterShards: Sendable {
  private final class Shard: Sendable {
    let limiter: Mutex<RateLimiter>
    init(_ settings: GatewaySettings) { limiter = Mutex(RateLimiter(settings: settings)) }
  }

  private static let count = 16
  private let shards: [Shard]

  init(_ settings: GatewaySettings) {
    shards = (0..<Self.count).map { _ in Shard(Self.share(of: settings)) }
  }

  /// Applies new limits without resetting the counters.
  func apply(_ settings: GatewaySettings) {
    for shard in shards { shard.limiter.withLock { $0.settings = Self.share(of: settings) } }
  }

  private static func share(of settings: GatewaySettings) -> GatewaySettings {
    var share = settings
    share.addressesMax = max(2, settings.addressesMax / count)
    return share
  }

  /// Runs `body` with the limiter of `address`.
  func with<Result: Sendable>(
    _ address: String, _ body: (inout RateLimiter) -> sending Result
  ) -> Result {
    let hash = address.utf8.reduce(5381 as UInt32) { $0 &* 33 ^ UInt32($1) }
    return shards[Int(hash % UInt32(Self.count))].limiter.withLock { body(&$0) }
  }
}

/// Limits WebSocket connection attempts per address in five-minute windows.
final class AttemptLimiter: Sendable {
  private struct State {
    var window: Int64 = 0
    var counts: [String: Int] = [:]
  }

  private static let window: Int64 = 300_000_000
  private static let addressesMax = 10_000
  private let state = Mutex(State())

  /// Counts an attempt; `false` if the address had more than `limit` in this window.
  func admit(_ address: String, at time: Int64, limit: Int) -> Bool {
    state.withLock { state in
      if state.window != time / Self.window || state.counts.count >= Self.addressesMax {
        state = State(window: time / Self.window)
      }
      state.counts[address, default: 0] += 1
      return state.counts[address, default: 0] <= limit
    }
  }
}
