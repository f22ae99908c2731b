// Consensus: the Raft state machine for one node. Inputs are method calls and outputs are values;
// it performs no I/O.
//
// Invariants:
//   * A message's term is checked before its body is handled (`admit`). Each term has at most one
//     leader.
//   * Each call emits at most one `LogWrite`. Votes, vote requests and acknowledgements of new
//     entries are attached to it (`afterDurable`), so they are sent only after it is durable.
//   * commit <= last, durable <= last, and window base <= applied <= commit (Consensus+Invariants).
//   * The cost of a call is bounded by the size of its message. No call scans the log.
// Not here: clocks, disks and sockets (Node), and commands and their results (Replica).

import Wire

/// The Raft state that a node reads from disk at startup.
public struct Restored: Sendable {
  public var hardState: HardState
  /// The latest configuration at or before `base`, if any. Later ones are in `entries`.
  public var configuration: Configuration?
  /// The last entry included in the stored state, or `EntryID.zero` if there is none.
  public var base: EntryID
  /// All intact log entries after `base`. They are all durable.
  public var entries: [Entry]
  /// The entry after which the on-disk log starts. It is at or before `base`.
  public var logBase: EntryID
  /// The entries that may have been lost, if the log is corrupt.
  public var suspect: Suspect?
  /// Whether `hardState` may be out of date, so that a vote in this or a later term may be lost.
  public var voteUnreadable: Bool

  public init(
    hardState: HardState, configuration: Configuration?, base: EntryID, entries: [Entry],
    logBase: EntryID = .zero, suspect: Suspect? = nil, voteUnreadable: Bool = false
  ) {
    self.logBase = logBase
    self.suspect = suspect
    self.voteUnreadable = voteUnreadable
    self.hardState = hardState
    self.configuration = configuration
    self.base = base
    self.entries = entries
  }
}

/// The Raft state machine for one node.
///
/// Each mutating call appends the required actions to an `Output`. The caller performs them in
/// order and reports durable writes with `logPersisted`.
///
/// Frequently used accessors are inlined, because Swift 6.3 otherwise copies the whole 900-byte
/// struct for each non-mutating call.
public struct Consensus: ~Copyable {
  public let id: NodeID
  public let settings: Settings
  private let inPlace = InPlace()

  // Persistent state.
  public internal(set) var term: Term
  var vote: NodeID?
  var log: LogWindow

  public internal(set) var role = Role.follower
  /// The leader of the current term, if known.
  public internal(set) var leader: NodeID?
  public internal(set) var commit: LogIndex
  /// The index of the last entry in the current log that is durable on this node.
  public internal(set) var durableIndex: LogIndex
  /// The index up to which no active member needs the log any more. It never decreases.
  public internal(set) var compactable = LogIndex.zero
  var applied: LogIndex
  @usableFromInline var configurations: ConfigurationStack
  /// The entry after which the on-disk log starts.
  var logBase: EntryID

  /// Set by the caller to stop this node from campaigning. The node still votes and acknowledges
  /// entries. If it is already the leader, the caller must also transfer leadership.
  public var isCampaignSuppressed = false

  // Recovery from corruption (Consensus+Suspect).
  public internal(set) var suspect: Suspect?
  public internal(set) var voteUnreadable: Bool
  var recovery = Recovery()
  /// The last message that was rejected as impossible (Consensus+Validation).
  public internal(set) var rejected: RejectedMessage?

  var nextWrite = NextWrite()
  var emitted: Emitted

  // Time, in ticks since startup.
  var now: UInt64 = 0
  var jitter: SeededRandom

  /// Coverage counters for rare branches.
  package var marks = MarkCounts()

  // Known leader priorities. If empty, all nodes have equal priority.
  var priorities: [(id: NodeID, priority: UInt8)] = []
  /// The nodes whose fitness is not `.able`.
  var fitness: [(id: NodeID, fitness: Fitness)] = []

  // Role-specific state.
  var following: FollowerState
  var election = Election()
  var leading = LeaderState()
  var progress: [Progress] = []

  /// - Precondition: The restored entries follow `base` consecutively, and none has a later term
  ///   than the hard state.
  public init(id: NodeID, settings: Settings, restored: Restored, seed: UInt64) {
    precondition(id.value > 0, "node ids start at 1")
    self.id = id
    self.settings = settings
    let lastTerm = restored.entries.last?.term ?? restored.base.term
    term =
      restored.voteUnreadable ? max(restored.hardState.term, lastTerm) : restored.hardState.term
    vote = restored.hardState.vote
    log = LogWindow(base: restored.base, entries: restored.entries)
    let last = log.last
    // Do not capture the partly initialised `self` in an autoclosure. In optimised builds, Swift
    // 6.3.1 would destroy members of a noncopyable `self` that are not initialised yet.
    precondition(
      restored.voteUnreadable || last.term <= restored.hardState.term,
      "the log has an entry from a later term than the hard state")
    // Ignore the stored commit index if the log is corrupt: the surviving log may end in entries
    // that were overwritten before that index was committed.
    let told = restored.suspect == nil ? restored.hardState.commit : .zero
    commit = max(restored.base.index, min(told, last.index))
    applied = restored.base.index
    durableIndex = last.index
    following = FollowerState(verified: commit)
    configurations = ConfigurationStack(restored.configuration, at: restored.base.index)
    logBase = restored.logBase
    suspect = restored.suspect
    voteUnreadable = restored.voteUnreadable
    emitted = Emitted(
      role: RoleChange(role: .follower, term: term, leader: nil), commit: restored.base.index)
    jitter = SeededRandom(seed ^ (id.value &* 0xD6E8_FEB8_6659_FD93))
    following.reads.nextWire = jitter.next()
    for entry in restored.entries where !has(.revertConfigurationAtStart) {
      // A configuration that cannot safely follow the previous one means that the cluster was
      // recovered from a single node. New members must start from a later snapshot and never
      // receive the earlier entries.
      if !configurations.appended(entry) { logBase = entry.id }
    }
    if has(.commitTailAtStart) { commit = last.index }
    startRecovery()
    resetElectionTimer()
  }

  /// Whether this node has a configuration. Without one it does not vote, acknowledge or campaign.
  @inlinable public var isActive: Bool { !configurations.isEmpty }

  /// Sets the initial configuration. Does nothing if the node already has one.
  public mutating func activate(_ configuration: Configuration) {
    guard !isActive else { return }
    configurations.start(with: configuration)
    resetElectionTimer()
  }

  /// Advances the logical clock by one tick.
  public mutating func tick(_ out: inout Output) {
    guard isActive else { return }
    now += 1
    if isRecovering { tickRecovery(&out) }
    if role == .leader {
      tickLeader(&out)
    } else if !voteUnreadable {
      tickElection(&out)
    }
    expireForwardedReads(&out)
    finish(&out)
  }

  /// Handles an incoming message. Drops it if it is addressed to another node, comes from this
  /// node, has an implausible term, or arrives before activation.
  public mutating func step(_ message: Message, _ out: inout Output) {
    guard isActive, message.to == id, message.from != id,
      message.term.value <= term.value + Self.termStepMax
    else { return }
    switch message.body {
    case .standingRequest(let nonce): respondWithStanding(nonce, to: message.from, &out)
    case .standingResponse(let standing):
      receive(standing, term: message.term, message.from, &out)
    default:
      guard !voteUnreadable else { return }
      if admit(message, &out), validate(message, &out) { dispatch(message, &out) }
    }
    finish(&out)
  }

  /// Gives up leadership and delays this node's next campaign so that another node can win. Does
  /// nothing if this node is not the leader.
  public mutating func stepDown(_ out: inout Output) {
    guard role == .leader else { return }
    becomeFollower(term, leader: nil, &out)
    election.timeout = 2 * (settings.electionTicks + election.roundTrip)
    finish(&out)
  }

  // MARK: Term rules

  /// Applies the term rules (Raft paper, section 5.1). Returns whether to handle the message's
  /// body.
  private mutating func admit(_ message: Message, _ out: inout Output) -> Bool {
    if message.term > term {
      switch message.body {
      case .preVoteRequest, .preVoteResponse(granted: true):
        return true  // Pre-votes carry a term that has not started yet.
      case .voteRequest(_, transfer: false) where hasRecentLeader:
        guard has(.forgetStickiness) else { return false }
        becomeFollower(message.term, leader: nil, &out)
      case .append, .heartbeat:
        becomeFollower(message.term, leader: message.from, &out)
      default:
        becomeFollower(message.term, leader: nil, &out)
      }
      return true
    }
    if message.term < term {
      respondToStale(message, &out)
      return false
    }
    return true
  }

  /// Responds to a message from an earlier term, if the sender needs the current term to make
  /// progress.
  private mutating func respondToStale(_ message: Message, _ out: inout Output) {
    switch message.body {
    case .append, .heartbeat:
      let response = Message.HeartbeatResponse(round: 0, last: log.last.index)
      send(.heartbeatResponse(response), to: message.from, &out)
    case .preVoteRequest:
      send(.preVoteResponse(granted: false), to: message.from, &out)
    case .voteRequest:
      send(.voteResponse(granted: false), to: message.from, &out)
    case .readRequest(let ticket):
      send(.readResponse(ticket: ticket, index: nil), to: message.from, &out)
    default:
      break
    }
  }

  private mutating func dispatch(_ message: Message, _ out: inout Output) {
    let from = message.from
    switch message.body {
    case .preVoteRequest(let last): respondToPreVote(message, last, &out)
    case .preVoteResponse(let granted): countPreVote(message, granted, &out)
    case .voteRequest(let last, _): respondToVote(from, last, &out)
    case .voteResponse(let granted): countVote(from, granted, &out)
    case .append(let append): receive(append, from, &out)
    case .appendResponse(let response): receive(response, from, &out)
    case .heartbeat(let heartbeat): receive(heartbeat, from, &out)
    case .heartbeatResponse(let response): receive(response, from, &out)
    case .readRequest(let ticket): enqueueRead(ticket, from: from, &out)
    case .readResponse(let ticket, let index): receiveRead(ticket, index, from, &out)
    case .timeoutNow: receiveTimeoutNow(from, &out)
    case .standingRequest, .standingResponse:
      preconditionFailure("standing messages are handled before the term check")
    }
  }

  /// Becomes a follower in the current term or a later one.
  mutating func becomeFollower(_ newTerm: Term, leader newLeader: NodeID?, _ out: inout Output) {
    precondition(newTerm >= term, "terms never decrease")
    if role == .leader {
      if newTerm > term, leading.transfer != nil { hit(.transferDone) }
      abandonLeadership(&out)
    }
    if newTerm > term || leader != newLeader { failForwardedReads(&out) }
    if newTerm > term {
      term = newTerm
      vote = nil
      nextWrite.hasHardState = true
      following.verified = commit
      following.deferredAck = nil
      election.fastAttempts = 0
    }
    role = .follower
    leader = newLeader
    resetElectionTimer()
  }

  // MARK: Producing output

  func message(_ body: Message.Body, to: NodeID) -> Message {
    Message(from: id, to: to, term: term, body: body)
  }

  /// Sends a message that does not have to wait for a disk write.
  func send(_ body: Message.Body, to: NodeID, _ out: inout Output) {
    out.messages.append(message(body, to: to))
  }

  /// Whether the current term and vote are durable.
  var isHardStateDurable: Bool {
    !nextWrite.hasHardState && emitted.hardStateSequence <= emitted.persistedSequence
  }

  /// Ends a call: emits its write, reports state changes and checks the invariants.
  mutating func finish(_ out: inout Output) {
    emitWrite(&out)
    let present = RoleChange(role: role, term: term, leader: leader)
    if present != emitted.role {
      emitted.role = present
      out.roleChange = present
    }
    if commit > emitted.commit {
      emitted.commit = commit
      out.commit = commit
      configurations.settle(upTo: commit)
    }
    if compactable > emitted.compactable {
      emitted.compactable = compactable
      out.compactable = compactable
    }
    if recovery.mustReportCleared { reportCleared(&out) }
    checkInvariants()
  }

  private mutating func emitWrite(_ out: inout Output) {
    guard nextWrite.hasHardState || nextWrite.truncateAfter != nil || !nextWrite.entries.isEmpty
    else {
      precondition(
        nextWrite.afterDurable.isEmpty, "a message is waiting for a write that does not exist")
      return
    }
    emitted.lastSequence += 1
    var write = LogWrite(sequence: emitted.lastSequence, truncateAfter: nextWrite.truncateAfter)
    swap(&write.entries, &nextWrite.entries)
    swap(&write.afterDurable, &nextWrite.afterDurable)
    if nextWrite.hasHardState {
      write.hardState = HardState(term: term, vote: vote, commit: min(commit, durableIndex))
      emitted.hardStateSequence = emitted.lastSequence
      nextWrite.hasHardState = false
    }
    nextWrite.truncateAfter = nil
    emitted.pendingWrites.append(
      PendingWrite(sequence: emitted.lastSequence, last: log.last.index, tick: now))
    out.writes.append(write)
  }
}
