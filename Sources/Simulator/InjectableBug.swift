// InjectableBug: the catalogue of injectable bugs, by module and name.
//
// Every bug on the required list must be caught by a seed or, in a few cases, by a scenario in
// RaftTests.
// Not here: the bugs' effects (documented where each module declares them).

import Disk
import Raft
import Replica
import Storage

/// A bug that can be injected into a simulation.
package struct InjectableBug: Sendable {
  package let name: String
  /// Whether a RaftTests scenario covers the bug, because the seed limit is too low to catch it.
  package let isForScenarios: Bool
  /// Whether the bug is off the required list. Simulations do not yet reach its preconditions, so
  /// its module's tests catch it instead.
  package let isOptional: Bool
  /// Faults added to every run with this bug, because it is harmless without them.
  package let focus: [FaultKind]
  private let raft: RaftBug?
  private let replica: ReplicaBug?
  private let storage: StorageBug?

  private init(
    _ name: String, raft: RaftBug? = nil, replica: ReplicaBug? = nil, storage: StorageBug? = nil
  ) {
    self.name = name
    focus = Self.focuses[name] ?? []
    isOptional = Self.optionalBugs.contains(name)
    isForScenarios = Self.forScenarios.contains(name)
    self.raft = raft
    self.replica = replica
    self.storage = storage
  }

  package func apply(to options: inout SimOptions) {
    options.raftBug = raft
    options.replicaBug = replica
    options.focus += focus
    options.storageBug = storage
  }

  /// Bugs caught by the scripted scenarios in RaftTests. At most four are allowed.
  static let forScenarios: Set<String> = [
    // A new leader's first message already truncates the tail that this bug would commit.
    "raft:commitUnverified",
    // Replica also monitors the disk, and other rules also reject pre-votes.
    "raft:ignoreHangingDisk", "raft:forgetStickiness",
    // The entries that the transfer target lacks are usually sent before the request to campaign.
    "raft:transferTooEarly",
  ]

  /// Bugs caught by their modules' tests. Simulations are not yet required to catch them.
  static let optionalBugs: Set<String> = [
    "raft:countRemovedLeader", "raft:keepTruncatedConfiguration",
    "raft:changeBeforeTermCommit", "raft:voteUnreadably", "raft:suspectCampaigns",
    "raft:heartbeatByIndex", "replica:learnersCountInHash",
    "replica:forgetsContradictions", "replica:installsOlder",
  ]

  static let focuses: [String: [FaultKind]] = [
    "raft:suspectVotesByRest": [.bitRot, .crashAfterOne],
    "replica:servesFenced": [.wrongState],
    "replica:servesUncompared": [.wrongState, .snapshot, .longAbsence, .lostStore],
    "replica:sendsContradicted": [.wrongState, .snapshot, .longAbsence, .lostStore],
    "replica:shedsRetries": [.wrongState, .lostStore],
    "replica:forwardsOvertake": [.reordering, .loss],
    "replica:takesOldDisks": [.oldDisk],
    "replica:trustsOwnClock": [.clockAtStart],
    "replica:admitsUnpaced": [.overload],
    "replica:sharesCancelReserve": [.overload],
  ]

  /// Bugs in code that simulations do not run. StorageTests catches them.
  static let elsewhere: Set<StorageBug> = [
    .pointerBeforeFiles, .checksumNotChecked, .snapshotNotSynced,
  ]

  package static let all: [InjectableBug] =
    RaftBug.allCases.map { InjectableBug("raft:\($0.rawValue)", raft: $0) }
    + ReplicaBug.allCases.map { InjectableBug("replica:\($0.rawValue)", replica: $0) }
    + StorageBug.allCases.filter { !elsewhere.contains($0) }
    .map { InjectableBug("storage:\($0.rawValue)", storage: $0) }
}
