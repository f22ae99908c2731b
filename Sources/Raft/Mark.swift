// Mark: coverage counters for rare branches that a thorough test run should reach.
//
// Each hit costs one increment. Counters are per node and are not shared between threads.
// Not here: aggregating the counters (the simulator reports marks that were never hit).

/// Identifies a rare branch.
package enum Mark: Int, CaseIterable, Sendable {
  case conflictRepaired, truncated, ackOwed, appendRefusedForRoom
  case voteRefusedByLog, voteRepeated, preVoteRefusedSticky, preVoteTaughtTerm
  case lostConnectionHurried, silenceHurried, campaignHeldForAnother
  case quorumLost, diskHung, oldTermNotCommitted
  case regressed, fetchAsked, fetchDropped, snapshotAsked, snapshotRepeated, snapshotDone
  case membershipRefused, jointEntered, jointLeft, jointLeftBySuccessor, promotedAutomatically
  case leaderRemoved, learnerAdded, configurationTruncated
  case transferBegun, transferAborted, transferDone, priorityHandOver, priorityWaited
  case suspectStarted, suspectVoteRefused, suspectRepaired, suspectLowered
  case voteUnreadableStarted, voteUnreadableEnded
  case readForwarded, readExpired, readFailedWithLeadership
}

/// The number of hits for each mark.
package struct MarkCounts: Sendable {
  private var counts = InlineArray<48, UInt32>(repeating: 0)

  package init() { precondition(Mark.allCases.count <= counts.count, "more marks than counters") }

  package subscript(_ mark: Mark) -> UInt32 { counts[mark.rawValue] }

  mutating func hit(_ mark: Mark) { counts[mark.rawValue] &+= 1 }
}

extension Consensus {
  /// Records that a rare branch ran.
  mutating func hit(_ mark: Mark) { marks.hit(mark) }
}
