// Checker+Order: checks that writes submitted at one node take effect in submission order.
//
// Invariant: only requests submitted exactly once are compared, because a retry may overtake the
// original. Version upgrades are excluded: if one leader's rejection is lost, the next leader may
// accept the request. A deferred request counts at the entry that logged it.
// Not here: the order of operations that do not overlap (Checker+Completions).

import Raft
import Schema

/// Identifies one boot of one node.
struct Submitter: Hashable {
  var position: Int
  var boot: Int
}

extension Checker {
  func submits(_ id: RequestID, _ node: SimNode) {
    submissions[id, default: 0] += 1
    submitted[Submitter(position: node.position, boot: node.boots), default: []].append(id)
  }

  func checkOrder(_ executed: [RequestID: ObservedReply], deferred: [RequestID: EntryID]) {
    let submitters = submitted.keys.sorted { ($0.position, $0.boot) < ($1.position, $1.boot) }
    for submitter in submitters {
      let ids = submitted[submitter] ?? []
      var newest: UInt64 = 0
      for id in ids where submissions[id] == 1 && !raises.contains(id) {
        guard let index = deferred[id]?.index.value ?? executed[id]?.index else { continue }
        if index < newest {
          return fail(
            "overtaking",
            "a write of node \(submitter.position + 1) took effect at \(index), but an earlier one at"
              + " \(newest)")
        }
        newest = index
      }
    }
  }
}
