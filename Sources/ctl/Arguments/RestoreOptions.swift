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

  /// Returns the payloads of the new cluster's first entries.
  func marks(lineage: UInt64, after old: KeptState, withAddresses: Bool = true) -> [[UInt8]] {
    let own = RestoreMark(
      lineage: lineage, choices: self,
      formerVoters: (old.configuration?.voters ?? []).map {
        .init(id: $0.id.value, address: withAddresses ? $0.address : "")
      }, foundingID: old.foundingID)
    // Only a mark with a choice raises an older state. This one has no other effect, because the second
    // mark replaces it before the restore ends. A `setBehaviour` entry would count as an entry of the old cluster.
    let raising = RestoreMark(
      lineage: 0, choices: RestoreChoices(isSuccessor: true), formerVoters: [],
      foundingID: old.foundingID)
    return (old.behaviour < Behaviour.recordedRestores ? [raising, own] : [own]).map {
      EntryPayload.encode(stamp: old.stamp, requests: [], systemEntries: [.restore($0)])
    }
  }

  /// Describes what the new cluster does with funds and customers.
  var advice: String {
    (isClosed
      ? "Customers are kept out, and funds are held"
      : "Trading resumes at once, but funds are held")
      + " until you finish the steps that 'exctl restore status' lists."
      + (isSuccessor
        ? " Keep the old nodes in each new node's --peers, so that it can stop them." : "")
  }
}
