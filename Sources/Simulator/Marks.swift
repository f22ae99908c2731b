// Marks: coverage marks for rare situations that a good set of seeds should reach. Each run reports
// the marks that it never hit.
// Not here: where each mark is recorded.

import Raft

/// A rare situation whose coverage is tracked.
package enum SimMark: String, CaseIterable, Sendable {
  case tornTail, writeSurvivedCrash, suspectLog, truncation, truncatedDurably, conflictAnswer
  case logFetch, logCompacted, segmentRoll, storeFellBack, replayAtStart, transferCampaign
  case voteRefused, preVoteRefused, twoCandidates, minorityLeader, readOnFollower, readFailed
  case forwardRepeated, overloaded, expiredOutcome, unknownOutcome, repeatedRequest
  case deadlinePassed, halfQuorumDown, allDown, cancelFilled, outcomeForgotten, suspectCleared
  case fetchOfCompacted, compactedPastMember, logReset
  case snapshotMade, snapshotRotten, installResumed, installRefused
  case lagReplaced, storeReplaced, wrongReplaced, storeUnusable, fenced
  case changeCommitted, changeRefused, changeUnknown, changeGivenUp, lostReplaced, memberRetired
  case unknownPeerRefused, votesUnreadable
  case wrongSnapshotMade, wrongHeldBack, operatorJudged
  case behaviourRaised, behaviourRefused, behaviourUnheard, behaviourUnknown, behaviourFallRefused,
    foundedLower
  case programRenewed, diskPutBack, damageForgiven, foundersGone
  case retryFromStore, retryFromSnapshot, callOutlivedLeader, requestDeferred,
    deferralOutlivedLeader
}

/// The names of all marks: the simulator's own, followed by Raft's.
package enum Marks {
  package static let names =
    SimMark.allCases.map(\.rawValue) + Raft.Mark.allCases.map { "raft:\($0)" }
}

extension World {
  /// Adds a boot's Raft marks to the totals when the boot ends.
  func count(_ boot: Boot) {
    for (position, mark) in Raft.Mark.allCases.enumerated() {
      tally.marks[SimMark.allCases.count + position] += Int(boot.coordinator.raftMarks[mark])
    }
  }

  func mark(_ mark: SimMark) { tally.marks[Self.places[mark] ?? 0] += 1 }

  /// Returns the number of times a mark was hit.
  func count(of mark: SimMark) -> Int { tally.marks[Self.places[mark] ?? 0] }

  private static let places = [SimMark: Int](
    uniqueKeysWithValues: SimMark.allCases.enumerated().map { ($1, $0) })
}
