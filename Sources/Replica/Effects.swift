// Effects: the Coordinator's inputs and the actions that it asks its caller to perform.
//
// Invariants:
//   * The caller executes `writes` in order and reports them durable in order (`logPersisted`).
//   * The caller passes `applied` to the publisher before handling `readsReady` and
//     `outcomeReads` from the same Effects, so a read is queued behind the batch that contains its
//     index.
// Not here: executing the effects (Node, tests).

import Raft
import Schema
import Wire

/// A simultaneous reading of the monotonic and wall clocks, in microseconds.
public struct Moment: Hashable, Sendable {
  /// The monotonic clock. It never decreases within a process, and its origin is arbitrary.
  public var monotonic: Int64
  /// The system's wall clock, counted from 1970.
  public var wall: Int64

  public init(monotonic: Int64, wall: Int64) {
    self.monotonic = monotonic
    self.wall = wall
  }
}

/// The results of committed entries, ready to be published. They may reach the disk only once
/// `Effects.commitUpTo` covers them.
public struct AppliedBatch: Sendable {
  public var events: EventBatch
  /// The changed rows of the exchange, the outcome table and the applied marker. Store them
  /// atomically.
  public var rows: RowBatch
  public var lastIndex: UInt64
  /// The timestamp of the last entry that had one.
  public var lastStamp: Int64
  /// The state hash at `lastIndex`.
  public var stateHash: UInt128
  /// Whether the replicas compare their states at `lastIndex`, so that each of them ends a batch there.
  public var isComparisonPoint = false

  public init(
    events: EventBatch, rows: RowBatch, lastIndex: UInt64, lastStamp: Int64, stateHash: UInt128
  ) {
    self.events = events
    self.rows = rows
    self.lastIndex = lastIndex
    self.lastStamp = lastStamp
    self.stateHash = stateHash
  }
}

/// A message to send to a peer. Messages from one `Effects` must be sent in order.
public struct Outgoing: Sendable {
  public var to: NodeID
  public var message: PeerMessage

  public init(to: NodeID, message: PeerMessage) {
    self.to = to
    self.message = message
  }
}

/// The actions requested by one or more calls to the Coordinator. The caller owns and reuses one
/// instance.
public struct Effects: Sendable {
  /// Log writes, in order. Once a write is durable, send its `afterDurable` messages as
  /// `PeerMessage(wall:, .raft(m))`.
  public var writes: [LogWrite] = []
  /// Messages to send immediately.
  public var messages: [Outgoing] = []
  public var completions: [Completion] = []
  /// Reads that can be served once the batches emitted so far are published.
  public var readsReady: [ReadReady] = []
  /// Reads that could not be confirmed, for example because no leader was found in time.
  public var readsFailed: [UInt64] = []
  /// Stored replies to read once the batches emitted so far are stored. Pass each result to
  /// `Coordinator.outcomeRead`.
  public var outcomeReads: [OutcomeRead] = []
  /// Batches for the publisher, in order. Report progress with `Coordinator.stored(upTo:)`.
  public var applied: [AppliedBatch] = []
  /// The index up to which the applied rows may be written to disk, if it has advanced. The state
  /// store must never be ahead of the durable log, which could then not continue it after a crash.
  public var commitUpTo: UInt64?
  public var fetches: [LogFetch] = []
  /// The most recent change of role, term or leader, if any.
  public var roleChange: RoleChange?
  /// The index up to which the log may be compacted: no active member needs those entries, and a
  /// completed flush covers them. After compacting, call `Coordinator.logCompacted(to:)` with the
  /// new base.
  public var compactUpTo: LogIndex?
  /// Responses to `changeMembers`.
  public var memberResponses: [MemberResponse] = []
  /// The reason why this node's state must be replaced with a peer's. Emitted at most once per
  /// process. The node keeps voting and acknowledging, and fetches a snapshot automatically (see
  /// `snapshots`).
  public var rebuild: String?
  /// Snapshot operations to perform, in order.
  public var snapshots: [SnapshotEffect] = []
  /// Whether the corrupt log has been repaired. If so, call `LogStore.clearSuspect`.
  public var suspectCleared = false
  /// The latest known boots of the peers' data directories, if they changed. Persist them and pass
  /// them back at the next startup. After `Coordinator.greet`, persist them before handling any
  /// message from the new connection.
  public var boots: [DirectoryBoot]?

  public init() {}

  /// Queues a message for a peer.
  mutating func send(_ body: PeerMessage.Body, to peer: NodeID, _ now: Moment) {
    messages.append(Outgoing(to: peer, message: PeerMessage(wall: now.wall, body)))
  }

  /// Whether there is nothing to do.
  @inlinable public var isEmpty: Bool {
    writes.isEmpty && messages.isEmpty && completions.isEmpty && readsReady.isEmpty
      && readsFailed.isEmpty && applied.isEmpty && fetches.isEmpty && roleChange == nil
      && compactUpTo == nil && commitUpTo == nil && outcomeReads.isEmpty
      && memberResponses.isEmpty && snapshots.isEmpty && rebuild == nil && !suspectCleared
      && boots == nil
  }

  /// Resets the effects and keeps the capacity of the arrays.
  public mutating func removeAll() {
    writes.clear()
    messages.clear()
    completions.clear()
    readsReady.clear()
    readsFailed.clear()
    outcomeReads.clear()
    applied.clear()
    commitUpTo = nil
    fetches.clear()
    roleChange = nil
    compactUpTo = nil
    memberResponses.clear()
    rebuild = nil
    snapshots.clear()
    suspectCleared = false
    boots = nil
  }
}
