// StateReading: summarises the state of a stopped node or a snapshot, and recomputes its state
// hash.
//
// Not here: manifests (Storage), the meaning of rows (Replica).

import Disk
import Replica
import Storage
import Wire

enum StateReading {
  /// Reads all rows of the state in a directory.
  ///
  /// - Throws: a one-line error if the rows are unreadable or inconsistent.
  static func contents(_ path: String) throws -> SnapshotContents {
    try StateStore.withReadOnly(path: path) { try contents($0) }
  }

  /// Like `contents`, but also returns the asset totals and the time of the state, and audits the
  /// funds. The caller must verify the files' checksums.
  static func totals(
    _ path: String
  ) throws -> (contents: SnapshotContents, totals: [AssetTotal], time: Int64) {
    try StateStore.withReadOnly(path: path, isCompared: true) {
      let summary = try StateSummary(recounting: $0)
      try audit($0, path)
      return (SnapshotContents(summary), try AssetTotal.read($0), summary.marker.stamp)
    }
  }

  /// Throws if the funds in a data directory are not conserved.
  static func audit(dataDirectory path: String) throws {
    let state = try DataDirectory.openExisting(path: path).statePath
    try StateStore.withReadOnly(path: state, isCompared: true) { try audit($0, state) }
  }

  private static func audit(_ rows: any RowReader, _ path: String) throws {
    let problems = try FundsAudit.problems(in: rows)
    guard problems.isEmpty else {
      throw StorageError(path, "the funds audit failed: \(problems.joined(separator: "; "))")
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
      behaviour: summary.behaviourVersion, randomID: summary.marker.randomID)
  }
}
