// Advice: the remedies suggested to operators when a node is rejected. Rejections, the status and
// the log share this wording.
//
// Not here: when the advice is shown (Admission, Coordinator+Handshake, Impairment).

import Raft

package enum Advice {
  /// Explains how a cluster of a release before the previous one is upgraded.
  package static let howToUpgrade =
    "upgrade the old node; a cluster of an earlier release must pass through 0.6, or stop all nodes first"

  /// Explains how a non-member can join the cluster. Node ids and data directories cannot be
  /// reused.
  static func howToJoin(for node: NodeID, above highest: NodeID) -> String {
    if node.isReader {
      return "a read replica joins automatically within seconds if there are fewer than"
        + " \(Configuration.learnersMax) learners"
    }
    return node > highest
      ? "add it with `exctl member add`, or replace a member with `exctl member replace`"
      : "start it with an empty data directory and an id above \(highest), then run `exctl"
        + " member replace` or `exctl member add`"
  }

  /// Explains how to recover from a rolled-back data directory.
  static let afterRollback =
    "start the node with an empty data directory and a new id, then run `exctl member"
    + " replace`; if too few nodes remain to elect a leader, stop all nodes and use `exctl"
    + " recover force-new-cluster`"
}
