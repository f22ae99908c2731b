// StorageBug: bugs that can be injected into Storage to prove that the tests detect them.
//
// A test injects a bug through its Disk, because all of Storage's operations use one.
// Not here: the injection mechanism (BugInjector), which test must catch each bug
// (Tests/StorageTests/MutantTests).

import Wire

/// Injectable storage bugs. Only tests and the simulator may enable them.
public enum StorageBug: String, CaseIterable, Sendable {
  /// A log write returns before its sync.
  case ackBeforeSync
  /// A group omits the new term and vote.
  case hardStateNotInGroup
  /// All corruption is treated as a torn write.
  case damageTakenForTorn
  /// A file is used without being zeroed and synced first.
  case spareNotZeroed
  /// The pointer to the state store is swapped before its files are durable.
  case pointerBeforeFiles
  /// The checksum of a received snapshot file is not verified.
  case checksumNotChecked
  /// A snapshot's manifest is written before its files are durable.
  case snapshotNotSynced
  /// A repaired log does not record the entries that it may have lost.
  case claimForgotten
}

extension Disk {
  /// The default injector, which injects no bug. Real disks use it.
  public var injector: BugInjector<StorageBug> { noBug }
}

private let noBug = BugInjector<StorageBug>()
