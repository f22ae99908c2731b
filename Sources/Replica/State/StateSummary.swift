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
  public init(of rows: any RowReader) throws {
    try self.init(AppliedMarker.load(rows) ?? .initial, rows)
  }

  /// Reads the summary and verifies the state hash by rehashing all rows, without loading the
  /// state.
  ///
  /// - Throws: `ReplicaError` or an error from `rows` if they are unreadable or do not match the
  ///   hash.
  /// - Complexity: O(state rows). History rows are not read.
  public init(recounting rows: any RowReader) throws {
    let marker = try AppliedMarker.load(rows) ?? .initial
    var hash = try Exchange.stateHash(of: rows) &+ marker.logicalHash
    try rows.scan(prefix: OutcomeRows.prefix) { key, value in
      hash &+= RowHash.of(key: key, value: value)
      return true
    }
    if let table = try rows.row(ReplicaRows.agreementKey) {
      hash &+= RowHash.of(key: ReplicaRows.agreementKey, value: table)
    }
    try marker.require(hash)
    try self.init(marker, rows)
  }

  private init(_ marker: AppliedMarker, _ rows: any RowReader) throws {
    self.marker = marker
    behaviourVersion = try Self.behaviourVersion(of: rows)
  }

  /// Reads the active behaviour version from the stored settings.
  static func behaviourVersion(of rows: any RowReader) throws -> UInt32 {
    try rows.row(EngineRows.settingsKey).map { try EngineRows.decodeSettings(value: $0).behaviour }
      ?? Behaviour.first
  }
}
