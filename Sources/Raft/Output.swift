// Output: the actions that Consensus asks its caller to perform. The caller owns and reuses one
// instance.
//
// Invariants:
//   * One disk thread executes `writes` in order. Each write is a truncation, then entries, then
//     hard state.
//   * A message in `LogWrite.afterDurable` is sent only after that write and all earlier ones are
//     durable.
//   * `messages` do not depend on a write and are sent immediately.
// Not here: performing the actions (Replica and Node).

import Wire

/// A group of log changes to persist together, in order.
public struct LogWrite: Sendable {
  /// The write's sequence number. Pass it to `Consensus.logPersisted` once the write is durable.
  public var sequence: UInt64
  /// If set, remove all entries after this index before appending.
  public var truncateAfter: LogIndex?
  /// The consecutive entries to append.
  public var entries: [Entry]
  /// The new hard state, if it changed.
  public var hardState: HardState?
  /// The votes, vote requests and acknowledgements to send once this write is durable.
  public var afterDurable: [Message]

  public init(
    sequence: UInt64, truncateAfter: LogIndex? = nil, entries: [Entry] = [],
    hardState: HardState? = nil, afterDurable: [Message] = []
  ) {
    self.sequence = sequence
    self.truncateAfter = truncateAfter
    self.entries = entries
    self.hardState = hardState
    self.afterDurable = afterDurable
  }
}

/// A request to read entries from disk for a lagging follower, because they are no longer in
/// memory.
public struct LogFetch: Hashable, Sendable {
  public var follower: NodeID
  /// The index before the first requested entry. The result must include its term.
  public var after: LogIndex
  public var bytesMax: Int

  public init(follower: NodeID, after: LogIndex, bytesMax: Int) {
    self.follower = follower
    self.after = after
    self.bytesMax = bytesMax
  }
}

/// The result of a `LogFetch`.
public struct LogFetched: Sendable {
  public var follower: NodeID
  public var after: EntryID
  public var entries: [Entry]
  /// Set if the requested entries were compacted. The on-disk log starts after this entry.
  public var compactedTo: EntryID?

  public init(follower: NodeID, after: EntryID, entries: [Entry], compactedTo: EntryID? = nil) {
    self.follower = follower
    self.after = after
    self.entries = entries
    self.compactedTo = compactedTo
  }
}

/// A member that needs a snapshot because the leader has compacted the entries it lacks.
public struct SnapshotNeed: Hashable, Sendable {
  public var to: NodeID
  /// The entry after which the leader's log starts. The snapshot must include it.
  public var base: EntryID

  public init(to: NodeID, base: EntryID) {
    self.to = to
    self.base = base
  }
}

/// A node's Raft role.
public enum Role: String, Sendable {
  case follower, preCandidate, candidate, leader
}

/// The node's role, term and known leader after any of them changed.
public struct RoleChange: Hashable, Sendable {
  public var role: Role
  public var term: Term
  public var leader: NodeID?

  public init(role: Role, term: Term, leader: NodeID?) {
    self.role = role
    self.term = term
    self.leader = leader
  }
}

/// A confirmed linearizable read, which can be served once `index` is applied on this node.
public struct ReadReady: Hashable, Sendable {
  public var ticket: UInt64
  public var index: LogIndex

  public init(ticket: UInt64, index: LogIndex) {
    self.ticket = ticket
    self.index = index
  }
}

/// The accumulated output of one or more calls to `Consensus`.
public struct Output: Sendable {
  public var writes: [LogWrite] = []
  public var messages: [Message] = []
  /// The new commit index, if it advanced. Fetch the entries to apply with `Consensus.entries`.
  public var commit: LogIndex?
  /// The index up to which logs may be compacted, if it advanced.
  public var compactable: LogIndex?
  public var readsReady: [ReadReady] = []
  /// Reads that could not be confirmed, for example because there is no leader. The caller may
  /// retry.
  public var readsFailed: [UInt64] = []
  public var fetches: [LogFetch] = []
  /// Members that need a snapshot. The request repeats periodically until the member has one, so
  /// ignore it if a transfer is already running.
  public var snapshotsNeeded: [SnapshotNeed] = []
  /// Whether recovery from a corrupt log has completed, so the on-disk record of the possibly lost
  /// entries (`Suspect`) can be deleted.
  public var suspectCleared = false
  /// The most recent change of role, term or leader, if any.
  public var roleChange: RoleChange?

  public init() {}

  /// Resets the output and keeps the capacity of its arrays.
  public mutating func removeAll() {
    writes.clear()
    messages.clear()
    commit = nil
    compactable = nil
    readsReady.clear()
    readsFailed.clear()
    fetches.clear()
    snapshotsNeeded.clear()
    suspectCleared = false
    roleChange = nil
  }
}
