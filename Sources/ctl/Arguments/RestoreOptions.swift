// RestoreOptions: the options that a restore and a forced recovery share, and the mark that records them.
//
// Not here: applying the mark (Engine's Exchange+Restore).

import ArgumentParser
import Glibc
import Raft
import Replica
import Schema
import Support

struct RestoreOptions: ParsableArguments {
  @Flag(help: "Keep customers out until an operator runs 'exctl restore open'.")
  var closed = false
  @Flag(
    help: """
      Declare that the new cluster replaces the old one. Any old node that meets it stops serving for good. Never use \
      this in a rehearsal.
      """)
  var successor = false

  var choices: RestoreChoices { RestoreChoices(isClosed: closed, isSuccessor: successor) }
}

extension RestoreChoices {
  /// Returns a random number that starts with the time, so that the later of two copies has the higher lineage.
  static func drawLineage() -> UInt64 {
    UInt64(truncatingIfNeeded: time(nil)) << 32 | Random.u64() >> 32 | 1
  }

  /// Returns the payload of the new cluster's first entry, or `nil` for an older state that must stay readable by its
  /// own release.
  func mark(lineage: UInt64, after old: KeptState, withAddresses: Bool = true) -> [UInt8]? {
    guard raisesBehaviour || old.behaviour >= Behaviour.recordedRestores else { return nil }
    let mark = RestoreMark(
      lineage: lineage, choices: self,
      formerVoters: (old.configuration?.voters ?? []).map {
        .init(id: $0.id.value, address: withAddresses ? $0.address : "")
      }, foundingID: old.foundingID)
    return EntryPayload.encode(stamp: old.stamp, requests: [], systemEntries: [.restore(mark)])
  }

  /// Describes what the new cluster does with funds and customers.
  func advice(behaviour: UInt32) -> String {
    let needed = Behaviour.recordedRestores
    guard raisesBehaviour || behaviour >= needed else {
      return """
        This state has behaviour version \(behaviour), so it reuses the lost ids and holds no withdrawals. To prevent \
        that, repeat this command with --closed.
        """
    }
    return
      (behaviour < needed ? "The behaviour version is raised from \(behaviour) to \(needed). " : "")
      + (isClosed
        ? "Customers are kept out, and funds are held"
        : "Trading resumes at once, but funds are held")
      + " until you finish the steps that 'exctl restore status' lists."
      + (isSuccessor
        ? " Keep the old nodes in each new node's --peers, so that it can stop them." : "")
  }
}
