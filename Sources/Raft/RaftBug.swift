// RaftBug: injectable bugs that the tests must detect. Each one breaks a rule of the protocol.
//
// Not here: the injection mechanism (BugInjector), and the checkers (Tests/RaftTests and the
// simulator's mutation run).

/// Bugs that tests inject to verify their own checkers. Never set outside tests.
package enum RaftBug: String, CaseIterable, Sendable {
  /// A follower acknowledges entries before they are durable.
  case ackBeforeDurable
  /// Votes and vote requests are sent before the hard state is durable.
  case voteBeforeDurable
  /// A leader counts its own copy of an entry before it is durable.
  case countSelfBeforeDurable
  /// Completing a write of truncated entries marks their replacements as durable.
  case staleCompletion
  /// A follower truncates after `previous` on every append, even a delayed one.
  case truncateOnAnyAppend
  /// A follower commits entries that it has not checked against the leader's log.
  case commitUnverified
  /// A follower accepts a heartbeat's commit index without checking the entry's term.
  case heartbeatByIndex
  /// A restarted node treats its whole log as committed.
  case commitTailAtStart
  /// Candidates are compared by log length only.
  case ignoreLastTermInVote
  /// A node votes for a second candidate in the same term.
  case voteTwice
  /// Entries of earlier terms are committed by counting replicas (Raft paper, figure 8).
  case commitOldTermByCounting
  /// Entries sent to a follower count as acknowledged.
  case countSentAsMatched
  /// Only the new half of a joint configuration counts towards a commit.
  case ignoreOutgoingHalf
  /// A leader that is no longer a voter counts itself towards a quorum.
  case countRemovedLeader
  /// A truncated configuration stays in effect.
  case keepTruncatedConfiguration
  /// A restarted node ignores the configuration entries after its stored state.
  case revertConfigurationAtStart
  /// A leader changes the membership before committing an entry in its term.
  case changeBeforeTermCommit
  /// A leader leaves a joint configuration before it is committed in the leader's term.
  case leaveJointEarly
  /// A leader never leaves a joint configuration that an earlier leader entered.
  case neverLeaveJoint
  /// A read joins a round whose heartbeats were sent before the read arrived.
  case reuseReadRound
  /// A new leader confirms reads before committing an entry in its term.
  case readBeforeTermCommit
  /// A node grants votes even though it has recently heard from its leader.
  case forgetStickiness
  /// A leader keeps sending heartbeats after losing its quorum.
  case ignoreLostQuorum
  /// A leader does not step down when its disk hangs.
  case ignoreHangingDisk
  /// A transfer target is told to campaign before it has caught up.
  case transferTooEarly
  /// A node with a corrupt log votes based only on its surviving entries.
  case suspectVotesByRest
  /// A node with a corrupt log campaigns.
  case suspectCampaigns
  /// A node whose vote is unreadable votes as if it had not voted.
  case voteUnreadably
}

extension Consensus {
  /// Returns whether `bug` is injected into this node.
  func has(_ bug: RaftBug) -> Bool { settings.injector.has(bug) }
}
