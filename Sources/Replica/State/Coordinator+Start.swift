// Coordinator+Start: loads the stored state at startup and checks that it matches the log.
//
// Not here: reading from disk (Storage), and running with a corrupt store (Impairment).

import Raft
import Schema
import Wire

extension Coordinator {
  /// Loads the stored state, or returns an empty one if the store is known to be unusable.
  static func machine(
    _ restored: RestoredReplica, _ rows: any RowReader, _ settings: ReplicaSettings,
    _ accounts: AccountRegister, seed: UInt64
  ) throws -> StateMachine {
    guard restored.storeCorruption == nil else {
      return StateMachine(
        hashInterval: settings.hashInterval, newestBehaviour: settings.newestBehaviour,
        accounts: accounts, seed: seed)
    }
    do {
      return try StateMachine(
        loading: rows, hashInterval: settings.hashInterval,
        newestBehaviour: settings.newestBehaviour, accounts: accounts, seed: seed)
    } catch let error as BinaryTooOld {
      throw error
    } catch {
      throw StateCorruption("\(error)")
    }
  }

  /// Throws if the store, the log and the genesis do not belong together.
  static func check(
    _ marker: AppliedMarker, _ restored: RestoredReplica, _ genesisHash: [UInt8]
  ) throws(ReplicaError) {
    let base = restored.storeCorruption == nil ? marker.applied : restored.logBase
    guard restored.last.index >= base.index else {
      throw ReplicaError(
        "the state store is at index \(base.index), but the log ends at"
          + " \(restored.last.index): the log is corrupt or belongs to another node")
    }
    guard restored.entries.count == restored.last.index - base.index,
      restored.entries.first.map({ $0.index == base.index.next && $0.term >= base.term }) ?? true,
      restored.entries.last.map({ $0.id == restored.last }) ?? (restored.last == base)
    else {
      throw ReplicaError("the log does not continue the stored state after \(base)")
    }
    guard marker.genesisHash.isEmpty || marker.genesisHash == genesisHash else {
      throw ReplicaError(
        "the state store was created with genesis \(Hex.encode(marker.genesisHash)), but the"
          + " given genesis is \(Hex.encode(genesisHash))")
    }
  }
}
