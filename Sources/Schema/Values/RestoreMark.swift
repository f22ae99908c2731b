// RestoreMark: the operator's choices for a restore or forced recovery, which exctl writes into the new log.
//
// Not here: applying it (Engine's Exchange+Restore), stopping the old cluster (Replica's Coordinator+Succession).

import Wire

/// The operator's choices for a new cluster.
package struct RestoreChoices: Hashable, Sendable {
  /// Whether customers are kept out until an operator opens the exchange.
  package var isClosed: Bool
  /// Whether the nodes of older copies must stop for good.
  package var isSuccessor: Bool

  package init(isClosed: Bool = false, isSuccessor: Bool = false) {
    (self.isClosed, self.isSuccessor) = (isClosed, isSuccessor)
  }
}

/// The first entry of a new cluster. Its row stays until the next mark replaces it.
public struct RestoreMark: Hashable, Sendable {
  /// A voter of the old cluster. Without an address, it is contacted only if it is a configured peer.
  package struct Voter: Hashable, Sendable {
    package var id: UInt64
    package var address: String

    package init(id: UInt64, address: String) { (self.id, self.address) = (id, address) }
  }

  /// The cluster that the mark belongs to. A restored copy of it has another lineage, and ignores the choices.
  package var lineage: UInt64
  package var choices: RestoreChoices
  package var formerVoters: [Voter]
  /// The random id of the first cluster. A forced cluster that replays its genesis derives another one.
  package var foundingID: UInt64

  package init(lineage: UInt64, choices: RestoreChoices, formerVoters: [Voter], foundingID: UInt64)
  {
    (self.lineage, self.choices) = (lineage, choices)
    (self.formerVoters, self.foundingID) = (formerVoters, foundingID)
  }

  package func append(to writer: inout ByteWriter) { writer.write(self) }

  package init(reading reader: inout ByteReader) throws(WireError) { self = try reader.read() }
}

extension RestoreMark: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      lineage: c.field(v?.lineage),
      choices: RestoreChoices(
        isClosed: c.field(v?.choices.isClosed), isSuccessor: c.field(v?.choices.isSuccessor)),
      formerVoters: c.list(v?.formerVoters, countMax: 16), foundingID: c.field(v?.foundingID))
  }
}

extension RestoreMark.Voter: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(id: c.field(v?.id), address: c.text(v?.address, limit: 256))
  }
}

extension EngineRows {
  package static let restoreMarkKey = restoreKey + [3]

  package static func row(_ mark: RestoreMark) -> [UInt8] { value(of: mark) }

  package static func decodeRestoreMark(value: [UInt8]) throws(WireError) -> RestoreMark {
    try read(value)
  }
}
