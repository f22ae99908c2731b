// Entry: a log entry, and the hard state that is persisted alongside the log.
//
// Invariant: payloads are opaque to Raft, except in configuration entries (Configuration).
// Not here: storing entries (Storage), and the commands in them (Replica).

/// An entry of the replicated log. The disk, network and apply paths share its payload buffer
/// without copying.
public struct Entry: Hashable, Sendable {
  /// The type of payload. Raw values are persisted, so never renumber them.
  public enum Kind: UInt8, Sendable {
    /// An empty entry that each new leader appends so that it can commit (Raft paper, section 8).
    case noop = 1
    /// Commands for the state machine.
    case command = 2
    /// A cluster configuration (`Configuration.encoded`). It takes effect when appended.
    case configuration = 3
  }

  public var id: EntryID
  public var kind: Kind
  public var payload: [UInt8]

  public init(id: EntryID, kind: Kind, payload: [UInt8]) {
    self.id = id
    self.kind = kind
    self.payload = payload
  }

  public var term: Term { id.term }
  public var index: LogIndex { id.index }

  /// The maximum payload size, in bytes.
  public static let payloadBytesMax = 1 << 20
}

/// The state that a node persists in addition to its log (currentTerm and votedFor in figure 2 of
/// the Raft paper).
public struct HardState: Hashable, Sendable {
  public var term: Term
  /// The candidate that this node voted for in `term`.
  public var vote: NodeID?
  /// A lower bound on the commit index, which speeds up startup. It never exceeds the durable log.
  public var commit: LogIndex

  public init(term: Term = .zero, vote: NodeID? = nil, commit: LogIndex = .zero) {
    self.term = term
    self.vote = vote
    self.commit = commit
  }
}
