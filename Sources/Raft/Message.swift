// Message: the Raft messages that nodes exchange.
//
// Invariant: a message's term is checked before its body is handled (Consensus.step).
// Not here: encoding (MessageCodec), and messages about commands and clocks (Replica).

/// A Raft message.
public struct Message: Hashable, Sendable {
  public var from: NodeID
  public var to: NodeID
  /// The sender's term. In a pre-vote request or a granted pre-vote, it is the candidate's next
  /// term.
  public var term: Term
  public var body: Body

  public init(from: NodeID, to: NodeID, term: Term, body: Body) {
    self.from = from
    self.to = to
    self.term = term
    self.body = body
  }

  /// The type and contents of a message.
  public enum Body: Hashable, Sendable {
    /// Asks whether the receiver would grant a vote, without changing its term or vote (Raft
    /// thesis, section 9.6).
    case preVoteRequest(last: EntryID)
    case preVoteResponse(granted: Bool)
    /// Requests a vote. `transfer` means that the leader asked for this election, so voters ignore
    /// leader stickiness.
    case voteRequest(last: EntryID, transfer: Bool)
    case voteResponse(granted: Bool)
    case append(Append)
    case appendResponse(AppendResponse)
    case heartbeat(Heartbeat)
    case heartbeatResponse(HeartbeatResponse)
    /// Asks the leader for a read index. The follower chooses `ticket`.
    case readRequest(ticket: UInt64)
    /// Returns the index that the follower must apply before serving the read, or `nil` if it
    /// should retry.
    case readResponse(ticket: UInt64, index: LogIndex?)
    /// Tells the target of a leadership transfer to campaign immediately (Raft thesis, section
    /// 3.10).
    case timeoutNow
    /// Asks for the receiver's term and log position during recovery from corruption. The nonce is
    /// unique to the query.
    case standingRequest(nonce: UInt64)
    case standingResponse(Standing)
  }

  /// A request to append entries after `previous`. An empty request probes the follower's log.
  public struct Append: Hashable, Sendable {
    public var previous: EntryID
    public var entries: [Entry]
    /// The leader's commit index.
    public var commit: LogIndex
    /// The index up to which logs may be compacted, because no active member needs those entries.
    public var compactable: LogIndex

    public init(previous: EntryID, entries: [Entry], commit: LogIndex, compactable: LogIndex) {
      self.previous = previous
      self.entries = entries
      self.commit = commit
      self.compactable = compactable
    }
  }

  /// A follower's response to an append.
  public enum AppendResponse: Hashable, Sendable {
    /// The follower's log matches the leader's up to `match`, and those entries are durable.
    case accepted(match: LogIndex)
    /// The follower's log does not contain `previous`. `hint` is its best guess at a common entry.
    case conflict(previous: LogIndex, hint: EntryID)
  }

  /// A leader's heartbeat, which also confirms read indexes.
  public struct Heartbeat: Hashable, Sendable {
    /// The leader's entry at the lower of its commit index and the receiver's match index. The
    /// receiver may commit up to it only if it holds this exact entry. The index alone is not
    /// enough, because the receiver may have lost entries. The term is zero if the entry is no
    /// longer in the leader's memory.
    public var commit: EntryID
    public var compactable: LogIndex
    /// The heartbeat round, used to confirm reads. Round numbers are unique within a term.
    public var round: UInt64

    public init(commit: EntryID, compactable: LogIndex, round: UInt64) {
      self.commit = commit
      self.compactable = compactable
      self.round = round
    }
  }

  /// A member's response to a heartbeat.
  public struct HeartbeatResponse: Hashable, Sendable {
    public var round: UInt64
    /// The follower's last index, which lets an idle leader detect a lost log tail. It is not an
    /// acknowledgement: the entries may not be durable or match the leader's.
    public var last: LogIndex
    /// The follower's commit index. Its log matches the leader's up to this index.
    public var commit: LogIndex
    /// Whether the follower's log is corrupt and may lack entries that it acknowledged.
    public var isSuspect: Bool

    public init(
      round: UInt64, last: LogIndex, commit: LogIndex = .zero, isSuspect: Bool = false
    ) {
      self.round = round
      self.last = last
      self.commit = commit
      self.isSuspect = isSuspect
    }
  }

  /// A node's log position, reported to a peer that is recovering from corruption. The enclosing
  /// message carries the node's term.
  public struct Standing: Hashable, Sendable {
    public var nonce: UInt64
    /// The last entry that the sender holds or may have held.
    public var last: EntryID
    /// Whether the sender may have held an unknown number of entries after `last`.
    public var isLogUnknown: Bool
    /// Whether the sender's own term may be out of date.
    public var isTermUnknown: Bool
    /// The index of the sender's newest configuration. `voters` lists the voters of both its
    /// halves.
    public var configurationIndex: LogIndex
    public var voters: [NodeID]

    public init(
      nonce: UInt64, last: EntryID, isLogUnknown: Bool, isTermUnknown: Bool,
      configurationIndex: LogIndex, voters: [NodeID]
    ) {
      self.nonce = nonce
      self.last = last
      self.isLogUnknown = isLogUnknown
      self.isTermUnknown = isTermUnknown
      self.configurationIndex = configurationIndex
      self.voters = voters
    }
  }
}
