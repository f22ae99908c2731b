// Consensus+State: the role-specific state of Consensus, and its bookkeeping for disk writes.
//
// Not here: the logic that updates this state (Consensus and its other extensions).

extension Consensus {
  /// A `LogWrite` that has not yet been reported durable.
  struct PendingWrite {
    var sequence: UInt64
    /// The last index of the current log that is durable once this write completes.
    var last: LogIndex
    /// The tick at which the write was emitted.
    var tick: UInt64
  }

  /// The changes that the current call will emit as one `LogWrite`.
  struct NextWrite {
    var truncateAfter: LogIndex?
    var entries: [Entry] = []
    var hasHardState = false
    var afterDurable: [Message] = []
  }

  /// The writes and state changes already emitted to the caller, and which writes are durable.
  struct Emitted {
    var lastSequence: UInt64 = 0
    var persistedSequence: UInt64 = 0
    var hardStateSequence: UInt64 = 0
    var pendingWrites: [PendingWrite] = []
    /// The ticks that the latest durable write took.
    var syncTicks = 0
    var role: RoleChange
    var commit: LogIndex
    var compactable = LogIndex.zero
  }

  /// The state of recovery from a corrupt log or an unreadable vote.
  struct Recovery {
    /// The highest term that the lost entries could have had.
    var term = Term.zero
    /// Whether `Output.suspectCleared` must be set once recovery completes.
    var mustReportCleared = false
    var query: RecoveryQuery?
  }

  /// The election timer, in ticks, and the state of the current campaign.
  struct Election {
    var elapsed = 0
    var timeout = 0
    /// The number of consecutive election timeouts without a leader.
    var timeoutsWithoutLeader = 0
    /// The last term in which the leader disconnected. Limits early elections to one per term.
    var lostTerm = Term.zero
    var fastAttempts = 0
    /// The round trip to the most distant voter, in ticks (`learnRoundTrip`).
    var roundTrip = 0
    var votes = Votes()
    var sequence: UInt64 = 0
  }

  /// State that only a follower uses.
  struct FollowerState {
    /// The highest index known to match the current leader's log.
    var verified: LogIndex
    /// An acknowledgement that is deferred until earlier writes are durable.
    var deferredAck: (leader: NodeID, match: LogIndex)?
    var reads = ForwardedReads()
  }

  /// State that only a leader uses, apart from follower progress.
  struct LeaderState {
    var heartbeatElapsed = 0
    /// The index of the leader's first entry in this term. Reads wait until it is committed.
    var termStart = LogIndex.zero
    /// The latest heartbeat round. It is never reset, so an old response cannot match a new round.
    var round: UInt64 = 0
    var reads = ReadRounds()
    var transfer: (target: NodeID, since: UInt64)?
    /// The tick at which this node became leader or last failed a transfer. It waits
    /// `priorityTransferDelay` ticks from then before transferring leadership to a higher-priority
    /// node.
    var servesSince: UInt64 = 0
    var priorityTransferDelay: UInt64 = 0
    /// The index of the configuration entry that removes this leader, once it has attempted a
    /// leadership transfer for that entry.
    var removalTransferIndex = LogIndex.zero
  }
}
