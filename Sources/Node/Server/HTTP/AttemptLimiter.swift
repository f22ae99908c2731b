// Limits the rate at which one address opens WebSocket connections.
//
// Not here: request limits (Gateway's RateLimiter), open connections (AddressConnections).

import Synchronization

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
