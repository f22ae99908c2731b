// Suspect: describes the entries that a node may have acknowledged before its log became corrupt.
//
// Not here: the node's behaviour during recovery (Consensus+Suspect), and detecting corruption
// (Storage).

/// The extent of the entries that a corrupt log may have lost.
public enum Suspect: Hashable, Sendable {
  /// The log held entries up to this one. The node votes as if it still had them.
  case upTo(EntryID)
  /// The extent of the loss is unknown. The node does not vote.
  case unknown
}
