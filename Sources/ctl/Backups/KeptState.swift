// KeptState: the values that a restore or forced recovery reads from the old cluster's state.

import Raft
import Replica
import Schema
import Storage

/// The old cluster at its last kept entry.
struct KeptState {
  var stamp: Int64 = 0
  /// The version of the state store. The kept entries may raise it.
  var behaviour = Behaviour.first
  /// As in `RestoreMark`.
  var foundingID: UInt64 = 0
  var configuration: Configuration?
  private var hasGenesis = false

  /// Reads a state store.
  init(path: String) throws {
    let (state, mark) = try StateStore.withReadOnly(path: path) {
      try (
        StateSummary(of: $0), $0.row(EngineRows.restoreMarkKey).map(EngineRows.decodeRestoreMark)
      )
    }
    (stamp, behaviour) = (state.marker.stamp, state.behaviourVersion)
    foundingID = mark?.foundingID ?? state.marker.randomID
    configuration = state.marker.configuration
    hasGenesis = !state.marker.genesisHash.isEmpty
  }

  /// Reads the chosen directory's state store, and the kept entries that follow it.
  init(_ recovery: ClusterRecovery) throws {
    if recovery.source.applied != .zero {
      try self.init(path: recovery.source.directory.statePath)
    } else {
      self.init()
    }
    configuration = recovery.configuration
    if !hasGenesis { foundingID = try Self.randomID(recovery) }
    try recovery.scanKept(after: recovery.source.applied) { entry in
      guard entry.kind == .command, let payload = try? EntryPayload(decoding: entry.payload) else {
        return true
      }
      stamp = payload.stamp
      if let mark = payload.restoreMark { foundingID = mark.foundingID }
      return true
    }
  }

  private init() {}

  /// Applies the log up to its genesis.
  private static func randomID(_ recovery: ClusterRecovery) throws -> UInt64 {
    var machine = StateMachine()
    try recovery.scanKept(after: .zero) { entry in
      var events = EventBatch()
      var outcomes = AppliedOutcomes()
      guard entry.index == machine.marker.applied.index.next, !machine.endsBatch,
        (try? machine.apply(entry, &events, &outcomes)) != nil
      else { return false }
      return machine.marker.genesisHash.isEmpty
    }
    return machine.marker.randomID
  }
}
