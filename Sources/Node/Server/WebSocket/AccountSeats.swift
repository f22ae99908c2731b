// Limits the user data subscriptions of each account on this node.
//
// Only operators create sub-accounts, and a firm runs other programs on each, so each counts separately.
// Invariants: a subscription is counted only after its credential is checked, so strangers cannot use up an account's
// seats; a connection that answers its pings never loses a seat.
// Not here: FIX sessions (FIXGateway), the limits per address (StreamFeed).

import Gateway
import Schema
import Synchronization

/// The connections that follow each account. Thread-safe.
final class AccountSeats: Sendable {
  /// A connection with subscriptions.
  final class Holder: Sendable {
    /// The time of its oldest unanswered ping on the monotonic clock, or `Int64.max`.
    let silentSince = Atomic<Int64>(.max)
    fileprivate let close: @Sendable () -> Void

    /// `close` is called on any thread when the connection has lost a seat.
    init(close: @escaping @Sendable () -> Void) { self.close = close }
  }

  static let seatsMax = 100
  /// The wait for a pong after which a connection yields to a new one, in microseconds. A client that has lost its
  /// network should not have to wait for the pong timeout.
  static let silenceMax: Int64 = 5_000_000

  /// The error for a subscription that gets no seat.
  static let refusal = APIError(
    429, -1034,
    "Too many user data subscriptions; the limit is \(seatsMax) per account on each server. Close one first.",
    retryAfter: silenceMax / 1_000_000)

  let refused = Counter()
  private let holders = Mutex<[AccountID: [Holder]]>([:])

  /// Takes a seat, if necessary from the connection that has been silent the longest. Returns `false` without one.
  func take(_ account: AccountID, for holder: Holder, at now: Int64) -> Bool {
    var silent: Holder?
    let isSeated = holders.withLock { holders in
      let own = holders[account] ?? []
      if own.count >= Self.seatsMax {
        let times = own.map { $0.silentSince.load(ordering: .relaxed) }
        guard let time = times.min(), time <= now - Self.silenceMax,
          let index = times.firstIndex(of: time)
        else { return false }
        silent = holders[account]?.remove(at: index)
      }
      holders[account, default: []].append(holder)
      return true
    }
    silent?.close()
    if !isSeated { refused.add() }
    return isSeated
  }

  func release(_ account: AccountID, of holder: Holder) {
    holders.withLock { holders in
      holders[account]?.removeAll { $0 === holder }
      if holders[account]?.isEmpty == true { holders[account] = nil }
    }
  }
}
