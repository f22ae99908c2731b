// How long this node has been out of touch with its cluster. Any thread may read it.
//
// Invariant: the times keep growing if the core thread stops, which cannot report that itself.
// Not here: measuring the lag (Replica's Staleness).

import Replica
import Synchronization

/// The times since this node last followed its cluster, in microseconds.
final class ClusterContact: Sendable {
  /// How long a node is leaderless or behind the majority before it ends its sessions and streams.
  private static let lossTimeout: Int64 = 15_000_000

  private let updatedAt = Atomic<Int64>(SystemClock.monotonic())
  private let leaderKnownAt = Atomic<Int64>(SystemClock.monotonic())
  private let keptUpAt = Atomic<Int64>(SystemClock.monotonic())
  private let superseded = Atomic(false)

  /// Records the replica's status at a time on the monotonic clock.
  func update(_ status: ReplicaStatus, at now: Int64) {
    updatedAt.store(now, ordering: .relaxed)
    keptUpAt.store(now - status.lag.behindMajority, ordering: .relaxed)
    superseded.store(status.faultKinds.isSuperseded, ordering: .relaxed)
    if status.leader != nil { leaderKnownAt.store(now, ordering: .relaxed) }
  }

  /// The time since the core thread last updated the status.
  var statusAge: Int64 { SystemClock.monotonic() - updatedAt.load(ordering: .relaxed) }

  /// The time since this node last knew a leader.
  var leaderlessTime: Int64 { SystemClock.monotonic() - leaderKnownAt.load(ordering: .relaxed) }

  /// Whether this node's cluster has a successor.
  var isSuperseded: Bool { superseded.load(ordering: .relaxed) }

  /// Whether clients that wait for data must reconnect to another node.
  var isLost: Bool {
    let since = min(leaderKnownAt.load(ordering: .relaxed), keptUpAt.load(ordering: .relaxed))
    return SystemClock.monotonic() - since >= Self.lossTimeout || isSuperseded
  }
}
