// Keeps a node from serving market data until it has caught up with the cluster.
//
// Invariants:
//   * a node has caught up when it has applied a read index confirmed after its start, and the
//     publisher has that index and is within `lagMax` of the commit index
//   * it then keeps serving, even without a leader, until it is fenced or removed; after that it
//     must catch up again
//   * the publisher is notified in order with the batches, so stale data is never served as current
// Not here: responses while catching up (ClientService, WebSocketUpgrade).

import Raft
import Replica

/// A node's progress in catching up.
enum CatchUp {
  case isBehind, hasAsked, isDone

  /// The ticket of the node's own read. Client tickets are higher.
  static let ticket: UInt64 = 0
  /// The number of entries by which the publisher may lag; under load it always lags a little.
  static let lagMax: UInt64 = 1000
}

extension CoreThread {
  /// Requests a read index once the publisher is up to date. Called in every iteration.
  func requestCatchUp(_ now: Moment) {
    guard catchUp == .isBehind, coordinator.canServe, isPublished else { return }
    catchUp = .hasAsked
    coordinator.read(CatchUp.ticket, now, &effects)
  }

  /// Completes the catch-up once the read index from `requestCatchUp` is applied. If the publisher has fallen behind
  /// again, as after a long replay, the check is repeated.
  func finishCatchUp() {
    let isDone = isPublished && coordinator.mayServe
    catchUp = isDone ? .isDone : .isBehind
    if isDone { queues.publisher.post(.show(true)) }
  }

  /// Stops serving market data if the state is no longer usable.
  func resetCatchUpIfUnsound() {
    guard catchUp == .isDone, !coordinator.mayServe else { return }
    catchUp = .isBehind
    queues.publisher.post(.show(false))
  }

  private var isPublished: Bool {
    coordinator.commitIndex <= coordinator.storedIndex + CatchUp.lagMax
  }
}
