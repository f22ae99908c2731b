// Health: tracks the health of this node and its peers, and paces an unhealthy leader's transfer
// attempts.
//
// Invariant: a peer's health report stays valid until the peer sends another one or disconnects.
// Not here: assessing this node's health (Coordinator+Health), and measuring free space (Node).

import Raft

/// The health flags that a node reports to its peers.
public struct NodeHealth: OptionSet, Hashable, Sendable {
  public let rawValue: UInt8
  public init(rawValue: UInt8) { self.rawValue = rawValue }

  /// The disk is nearly full.
  public static let lowSpace = NodeHealth(rawValue: 1)
  /// The node's state is unusable, so it has stopped applying entries.
  public static let fenced = NodeHealth(rawValue: 2)
  /// The store has stopped accepting rows.
  public static let stalled = NodeHealth(rawValue: 4)
  /// The node is shutting down.
  public static let draining = NodeHealth(rawValue: 8)
  /// The node's state was replaced after it reported a hash that is still undecided, so that report
  /// is obsolete.
  public static let stateReplaced = NodeHealth(rawValue: 16)

  /// The node should lead only if no other can, because it has an apply backlog, is stale or slow,
  /// or an operator drained it.
  public static let behind = NodeHealth(rawValue: 32)
  /// The clock is wrong, or the node knows no agreed time, so it would give up leadership.
  public static let clockOff = NodeHealth(rawValue: 64)
  /// Not a fault: the node's clients are waiting for time-driven events, so the log's time must
  /// keep advancing.
  public static let watchesTime = NodeHealth(rawValue: 128)

  /// The flags that prevent a node from becoming leader.
  static let unable: NodeHealth = [.fenced, .draining]
  /// The flags that make a node a leader of last resort.
  static let poor: NodeHealth = [.lowSpace, .stalled, .behind, .clockOff]

  /// The node's suitability as leader.
  var fitness: Fitness {
    if !isDisjoint(with: Self.unable) { return .unable }
    return isDisjoint(with: Self.poor) ? .able : .poor
  }
}

/// The health of this node and its peers. Times are in monotonic microseconds.
struct Health {
  /// The next action of an unhealthy leader.
  enum LeaderAction {
    case stay
    case transfer
    case stepDown
  }

  private static let announceInterval: Int64 = 1_000_000
  private static let transferPause: Int64 = 1_000_000
  /// How long a leader that must resign tries to transfer leadership before it steps down.
  private static let transferMax: Int64 = 3_000_000

  var isSpaceLow = false
  /// Whether this node is shutting down. It still accepts writes.
  var isDraining = false
  var rejectsWrites = false
  /// Whether an operator has asked this node to avoid leadership.
  var isResting = false
  /// Whether local clients are waiting for time-driven events.
  var watchesTime = false
  /// Whether `Effects.rebuild` has already been emitted.
  var hasRequestedRebuild = false
  var disk = DiskLatencyMonitor()
  var probes = Probes()
  private var peers: [(node: NodeID, health: NodeHealth)] = []
  private var announced: NodeHealth = []
  private var announcedAt: Int64 = 0
  private var unfitSince: Int64?
  private var transferredAt: Int64 = 0

  /// Returns the flags that the peer last reported.
  func of(_ peer: NodeID) -> NodeHealth { peers.first { $0.node == peer }?.health ?? [] }

  /// Whether clients of this node or a connected peer are waiting for time-driven events.
  var isTimeWatched: Bool { watchesTime || peers.contains { $0.health.contains(.watchesTime) } }

  /// Whether a connected peer cannot rely on its clock.
  var isPeerClockOff: Bool { peers.contains { $0.health.contains(.clockOff) } }

  mutating func note(_ health: NodeHealth, of peer: NodeID) {
    peers.removeAll { $0.node == peer }
    if !health.isEmpty { peers.append((peer, health)) }
  }

  /// Returns whether to send a health report now. Reports are sent on every change, and once a
  /// second while a flag is set or the node is a member. Cluster time depends on them, because they
  /// are the only messages from which followers can sample each other's clocks.
  mutating func shouldAnnounce(_ present: NodeHealth, isMember: Bool, _ now: Int64) -> Bool {
    let isDue = now - announcedAt >= Self.announceInterval
    guard present != announced || (isDue && (isMember || !present.isEmpty)) else { return false }
    (announced, announcedAt) = (present, now)
    return true
  }

  /// Forces another report, because a peer that has just reconnected may have missed the last one.
  mutating func repeatSoon() { announced = [] }

  /// Resets the timer for giving up leadership, because this node is healthy or is not the leader.
  mutating func markFit() { unfitSince = nil }

  /// Returns the next action for a leader that should give up leadership.
  ///
  /// - Parameters:
  ///   - mustGo: Whether to step down if no other node takes over in time.
  ///   - isTransferring: Whether a transfer is in progress. A transfer blocks proposals for up to
  ///     an election timeout, so only a draining node retries without a pause.
  mutating func nextAction(
    mustGo: Bool, isTransferring: Bool, _ now: Int64
  ) -> LeaderAction {
    let since = unfitSince ?? now
    unfitSince = since
    if mustGo, now - since > Self.transferMax {
      unfitSince = nil
      return .stepDown
    }
    guard !isTransferring, isDraining || now - transferredAt >= Self.transferPause else {
      return .stay
    }
    transferredAt = now
    return .transfer
  }
}

/// Detects hanging log writes and a stalled store. Times are in monotonic microseconds.
struct DiskLatencyMonitor {
  private var writes: [(sequence: UInt64, since: Int64)] = []
  /// When `apply` started waiting for a store that is making no progress. `stored` is the store's
  /// index at that time.
  private var waitsSince: Int64?
  private var stored: UInt64 = 0
  private var checkedAt: Int64 = 0

  mutating func began(write sequence: UInt64, _ now: Int64) { writes.append((sequence, now)) }

  /// Records that a log write and all earlier ones are durable.
  mutating func persisted(_ sequence: UInt64) {
    writes.removeFirst(writes.firstIndex { $0.sequence > sequence } ?? writes.count)
  }

  /// Returns how long the oldest log write has been pending, or 0 if there is none.
  func oldestWriteAge(_ now: Int64) -> Int64 { writes.first.map { now - $0.since } ?? 0 }

  /// Checks whether the store is making progress. Call it on every tick.
  mutating func check(against applied: borrowing AppliedQueue, _ now: Int64) {
    checkedAt = now
    if applied.hasCapacity || applied.stored != stored || applied.stored == applied.handedOut {
      waitsSince = nil
      stored = applied.stored
    } else if waitsSince == nil {
      waitsSince = now
    }
  }

  /// Returns whether the store has blocked `apply` without progress for longer than `limit`.
  func storeStalls(limit: Int64) -> Bool { waitsSince.map { checkedAt - $0 > limit } ?? false }
}
