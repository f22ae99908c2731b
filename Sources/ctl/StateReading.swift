// StateReading: summarises the state of a stopped node or a snapshot, and recomputes its state
// hash.
//
// Not here: manifests (Storage), the meaning of rows (Replica).

import Disk
import Replica
import Schema
import Storage
import Wire

enum StateReading {
  /// Rejects the state of a newer release. Call it before reading the state, which would appear to be corrupt.
  static func requireSupported(_ behaviour: UInt32, of name: String) throws(CtlFailure) {
    if let error = tooOld(for: behaviour, of: name) { throw CtlFailure(error.description) }
  }

  private static func tooOld(for behaviour: UInt32, of name: String) -> BinaryTooOld? {
    guard behaviour > Behaviour.newest else { return nil }
    return BinaryTooOld(
      behaviour: behaviour, newest: Behaviour.newest, subject: name, program: "exctl")
  }

  /// Reads all rows of the state in a directory.
  ///
  /// - Throws: `BinaryTooOld`, or a one-line error if the rows are unreadable or inconsistent.
  static func contents(_ path: String) throws -> SnapshotContents {
    try StateStore.withReadOnly(path: path) {
      if let error = tooOld(for: try StateSummary.behaviourVersion(of: $0), of: path) {
        throw error
      }
      return SnapshotContents(try StateSummary(recounting: $0))
    }
  }

  /// Like `contents`, but rejects a state that has diverged from the majority. Its rows can still be consistent.
  static func agreedContents(_ path: String) throws -> SnapshotContents {
    let contents = try contents(path)
    if let fence = try StateStore.withReadOnly(path: path, isCompared: true, StateFence.load) {
      throw StorageError(path, "\(fence)", isCorruption: true)
    }
    return contents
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
}

extension SnapshotContents {
  init(_ summary: StateSummary) {
    self.init(
      applied: summary.marker.applied, configuration: summary.marker.configuration,
      stateHash: summary.marker.stateHash, genesisHash: summary.marker.genesisHash,
      behaviour: summary.behaviourVersion, randomID: summary.marker.randomID)
  }
}
