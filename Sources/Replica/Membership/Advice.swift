// Advice: the remedies suggested to operators when a node is rejected. Rejections, the status and
// the log share this wording.
//
// Not here: when the advice is shown (Admission, Coordinator+Greeting, Impairment).

import Raft

enum Advice {
  /// Explains how a non-member can join the cluster. Node ids and data directories cannot be
  /// reused.
  static func wayIn(for node: NodeID, above highest: NodeID) -> String {
    if node.isReader {
      return "a reader is taken in within seconds, while there are fewer than"
        + " \(Configuration.learnersMax) learners"
    }
    return node > highest
      ? "add it with `exctl member add`, or let it take a node's place with `exctl member replace`"
      : "start an empty data directory under an id above \(highest), and let it take a node's place with"
        + " `exctl member replace`, or add it with `exctl member add`"
  }

  /// Explains how to recover from a rolled-back data directory.
  static let wayBackForCopies =
    "start an empty one under a new id, and use `exctl member replace`; if too few others are left for a leader, stop"
    + " all nodes and use `exctl recover force-new-cluster`"
}
