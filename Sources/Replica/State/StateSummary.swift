// StateSummary: summarises stored rows for snapshot manifests and tools.
//
// Not here: manifests and files (Storage).

import Engine
import Schema
import Wire

/// The applied marker and behaviour version of a stored state.
public struct StateSummary: Hashable, Sendable {
  public var marker: AppliedMarker
  /// The state's active behaviour version.
  public var behaviourVersion: UInt32

  /// Reads the summary without verifying the state hash.
  ///
  /// - Throws: `BinaryTooOld` if the rows' behaviour version is above `newestBehaviour`.
  public init(of rows: any RowReader, newestBehaviour: UInt32 = Behaviour.newest) throws {
    behaviourVersion = try Self.behaviourVersion(of: rows)
    guard behaviourVersion <= newestBehaviour else {
      throw BinaryTooOld(behaviour: behaviourVersion, newest: newestBehaviour)
    }
    marker = try AppliedMarker.load(rows) ?? .initial
  }

  /// Reads the summary and verifies the state hash by rehashing all rows, without loading the
  /// state.
  ///
  /// - Throws: `ReplicaError` or an error from `rows` if they are unreadable or do not match the
  ///   hash. `BinaryTooOld` if they need a newer binary, which may hash other rows.
  /// - Complexity: O(state rows). History rows are not read.
  public init(recounting rows: any RowReader) throws {
    try self.init(of: rows)
    var hash = try Exchange.stateHash(of: rows) &+ marker.logicalHash
    try rows.scan(prefix: OutcomeRows.prefix) { key, value in
      hash &+= RowHash.of(key: key, value: value)
      return true
    }
    if let table = try rows.row(ReplicaRows.agreementKey) {
      hash &+= RowHash.of(key: ReplicaRows.agreementKey, value: table)
    }
    try marker.require(hash)
  }

  /// Reads the active behaviour version from the stored settings, even if a newer release wrote them. Every
  /// version of that row must therefore begin with this field.
  package static func behaviourVersion(of rows: any RowReader) throws -> UInt32 {
    guard let settings = try rows.row(EngineRows.settingsKey) else { return Behaviour.first }
    var reader = ByteReader(settings)
    _ = try reader.u8()
    return try reader.u32()
  }
}
