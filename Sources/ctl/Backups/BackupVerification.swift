// BackupVerification: checks everything that a restore reads, and finds the last point that can be restored.
//
// Invariants: the backup is not changed; the log is read and replayed by the same code as in a restore.
// Not here: checking one snapshot (SnapshotCatalog), the output (SnapshotText).

import Raft
import Storage
import Support
import Wire

/// The result of verifying the snapshots and the archived log at an address.
struct BackupVerification {
  typealias Checked = (item: SnapshotCatalog.Item, finding: SnapshotCatalog.Item.Finding)

  /// The latest state of one exchange that can be restored.
  struct RestorePoint {
    var exchange: String
    /// The snapshot that the restore starts from.
    var snapshot: String
    var index: UInt64
    /// The time of the restored state, in microseconds since 1970.
    var time: Int64
    /// Whether the snapshot is part of a backup destination, with its log.
    var isInBackup: Bool
  }

  /// Identifies the snapshots that share one archived log.
  private struct Series: Hashable {
    var exchange: String
    /// The backup destination, or `nil` for snapshots outside any destination.
    var destination: String?
  }

  private(set) var snapshots: [Checked] = []
  private(set) var restorePoints: [RestorePoint] = []
  private(set) var problems: [String] = []
  private let scratch: String

  /// - Parameter scratch: a folder for temporary copies.
  init(_ address: String, scratch: String) throws {
    self.scratch = scratch
    var address = address
    while address.hasSuffix("/"), address.count > 1, !address.hasSuffix("://") {
      address.removeLast()
    }
    let catalog = try SnapshotCatalog(address)
    problems = catalog.ignored
    var groups: [(series: Series, members: [Checked])] = []
    for item in catalog.items {
      let checked = (item: item, finding: try item.check(scratch: scratch))
      snapshots.append(checked)
      problems += checked.finding.corruptions
      var series = Series(
        exchange: BackupSnapshot(of: item.manifest.contents, node: 0, time: "").exchange)
      // Check the archived log too, unless the address names this single snapshot.
      if item.name != address, let (destination, snapshot) = Self.locate(item),
        snapshot.exchange == series.exchange
      {
        series.destination = destination
      }
      if let index = groups.firstIndex(where: { $0.series == series }) {
        groups[index].members.append(checked)
      } else {
        groups.append((series, [checked]))
      }
    }
    for (series, members) in groups {
      try verify(series, members.sorted { $0.item.applied.index < $1.item.applied.index })
    }
  }

  /// Splits a snapshot's path into `DESTINATION` and `EXCHANGE/snapshot-…`.
  private static func locate(_ item: SnapshotCatalog.Item) -> (String, BackupSnapshot)? {
    let folder = item.name.split(separator: "/").suffix(2).joined(separator: "/")
    guard let snapshot = BackupSnapshot(folder: folder), item.name.hasSuffix(folder) else {
      return nil
    }
    let parent = item.name.dropLast(folder.count)
    if parent.count <= 1 { return (parent.isEmpty ? "." : "/", snapshot) }
    return (String(parent.dropLast()), snapshot)
  }

  /// - Parameter members: the snapshots of the series, oldest first.
  private mutating func verify(_ series: Series, _ members: [Checked]) throws {
    var archive: LogArchive?
    var ends: [EntryID: UInt64] = [:]
    if let destination = series.destination {
      let log = LogArchive(destination: try openDestination(destination), exchange: series.exchange)
      ends = try checkLog(log, after: members.map(\.item.applied))
      archive = log
      for (item, finding) in members where finding.corruptions.isEmpty {
        do {
          try log.requireSameHistory(
            as: item.name, index: item.applied.index.value, stamp: finding.time)
        } catch {
          if error.isTransient { throw error }
          problems.append(error.description)
        }
      }
    }
    guard let (base, finding) = members.last(where: { $0.finding.corruptions.isEmpty }) else {
      return
    }
    var point = RestorePoint(
      exchange: series.exchange, snapshot: base.name, index: base.applied.index.value,
      time: finding.time, isInBackup: archive != nil)
    if let archive, let end = ends[base.applied], end > point.index,
      let time = replay(archive, on: base, upTo: end)
    {
      (point.index, point.time) = (end, time)
    }
    for (item, _) in members where archive != nil && item.applied.index > base.applied.index {
      problems.append("\(item.name) is corrupt; move it away so that a restore uses \(base.name)")
    }
    restorePoints.append(point)
  }

  /// Reads the log from the oldest snapshot on. After a gap or a corrupt file it resumes at the next snapshot.
  ///
  /// - Returns: for each snapshot, the last index that the log reaches from it.
  private mutating func checkLog(
    _ archive: LogArchive, after snapshots: [EntryID]
  ) throws -> [EntryID: UInt64] {
    var ends: [EntryID: UInt64] = [:]
    var progress = ProgressPrinter()
    var remaining = snapshots
    while let start = remaining.first {
      var last = start.index
      do {
        try archive.replay(after: start) { entry in
          if remaining.contains(where: { $0.index == entry.index && $0 != entry.id }) {
            throw CtlFailure(
              "\(archive.destination.address): the log and the snapshot at index \(entry.index) have different terms"
            )
          }
          last = entry.index
          progress.update("checked the log up to index \(last)")
        }
      } catch let failure as CtlFailure where !failure.isTransient {
        problems.append(failure.description)
      }
      for snapshot in remaining where snapshot.index <= last { ends[snapshot] = last.value }
      remaining.removeAll { $0.index <= last }
    }
    return ends
  }

  /// Restores into a temporary directory. Returns the time of the resulting state, or `nil` after recording a problem.
  private mutating func replay(
    _ archive: LogArchive, on base: SnapshotCatalog.Item, upTo end: UInt64
  ) -> Int64? {
    guard let (_, snapshot) = Self.locate(base) else { return nil }
    do {
      return try withScratchFolder(in: scratch) { path in
        var restoration = Restoration(path: path, node: NodeID(1), erased: nil, isTrial: true)
        try restoration.run(
          RestorePlan(snapshot, archive, upTo: end), archive.destination, notAfter: nil)
        try StateReading.audit(dataDirectory: path)
        return restoration.stamp
      }
    } catch {
      problems.append("a trial restore of \(base.name) up to index \(end) failed: \(error)")
      return nil
    }
  }
}

extension SnapshotCatalog.Item {
  fileprivate var applied: EntryID { manifest.contents.applied }
}
