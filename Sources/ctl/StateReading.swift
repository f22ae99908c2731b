// StateReading: what the rows of a stopped node or of a snapshot say about themselves, the state hash counted anew.
//
// Not here: manifests (Storage), what rows mean (Replica).

import Replica
import Storage
import Wire

enum StateReading {
  /// Reads all rows of the state in a directory.
  ///
  /// - Throws: one clear line if they cannot be read or do not add up.
  static func contents(_ path: String) throws -> SnapshotContents {
    try StateStore.withReadOnly(path: path) { try contents($0) }
  }

  /// The same of files that are compared with their checksums, with the totals of all accounts and the state's time.
  static func totals(
    _ path: String
  ) throws -> (contents: SnapshotContents, totals: [AssetTotal], time: Int64) {
    try StateStore.withReadOnly(path: path, isCompared: true) {
      let summary = try StateSummary(recounting: $0)
      return (SnapshotContents(summary), try AssetTotal.read($0), summary.marker.stamp)
    }
  }

  private static func contents(_ rows: any RowReader) throws -> SnapshotContents {
    SnapshotContents(try StateSummary(recounting: rows))
  }
}

extension SnapshotContents {
  init(_ summary: StateSummary) {
    self.init(
      applied: summary.marker.applied, configuration: summary.marker.configuration,
      stateHash: summary.marker.stateHash, genesisHash: summary.marker.genesisHash,
      behaviour: summary.behaviourVersion)
  }
}
