// RestorePlan: chooses the snapshot and the last log index for point-in-time recovery.
//
// Not here: restoring them (Restoration).

import Storage
import Support

/// The parts of a backup that reproduce the requested state.
struct RestorePlan {
  /// The newest snapshot at or before the target.
  let snapshot: BackupSnapshot
  let archive: LogArchive
  /// The last index to apply, or `nil` for the end of the archived log.
  let target: UInt64?
  /// The highest index of any snapshot of the exchange.
  let newestIndex: UInt64
  /// An exchange with the same origin whose backup is newer.
  private(set) var successor: String?

  init(_ snapshot: BackupSnapshot, _ archive: LogArchive, upTo target: UInt64) {
    (self.snapshot, self.archive, self.target) = (snapshot, archive, target)
    newestIndex = snapshot.index
  }

  /// - Parameters:
  ///   - wanted: the exchange to restore, or `nil` for the most recently saved one.
  ///   - toTime: microseconds since 1970.
  init(
    _ destination: any BackupDestination, exchange wanted: String?, toIndex: UInt64?, toTime: Int64?
  ) throws {
    let all = try BackupSnapshot.list(in: destination)
    guard let newest = all.max(by: { $0.time < $1.time }) else {
      throw CtlFailure(
        """
        \(destination.address) holds no snapshot; specify the --to destination of 'exctl backup \
        run' or 'exctl snapshot save'
        """
      )
    }
    let origins = Self.origins(all, in: destination)
    guard wanted != nil || Set(origins.map(\.randomID)).count == 1 else {
      let choices = origins.map { "\($0.newest.exchange) (saved \($0.newest.time))" }
      throw CtlFailure(
        """
        \(destination.address) holds backups of several clusters; choose one with --exchange: \
        \(choices.joined(separator: ", "))
        """)
    }
    let exchange = PlainText.trimmed(wanted ?? newest.exchange).lowercased()
    let snapshots = all.filter { $0.exchange == exchange }
    guard let oldest = snapshots.map(\.index).min() else {
      let known = Set(all.map(\.exchange)).sorted().joined(separator: ", ")
      throw CtlFailure(
        "\(destination.address) has no backup of exchange \(exchange), only of \(known)")
    }
    let archive = LogArchive(destination: destination, exchange: exchange)
    // An exchange that was idle since its snapshot has no archived log, so the newest snapshot is
    // the latest state.
    let target =
      try toIndex ?? toTime.flatMap { time throws(CtlFailure) in try archive.index(at: time) }
    // A later snapshot saved before the requested time proves that the archive is incomplete.
    if let toTime, let target,
      snapshots.contains(where: { $0.index > target && ($0.seconds + 1) * 1_000_000 <= toTime })
    {
      throw CtlFailure(
        """
        \(destination.address): the archived log ends at index \(target), before the requested \
        time; use --to-index
        """
      )
    }
    guard
      let source = snapshots.filter({ $0.index <= target ?? .max })
        .max(by: { ($0.index, $0.time) < ($1.index, $1.time) })
    else {
      throw CtlFailure(
        """
        \(destination.address): the oldest snapshot is at index \(oldest); earlier states cannot \
        be restored
        """
      )
    }
    snapshot = source
    self.archive = archive
    self.target = target
    newestIndex = snapshots.map(\.index).max() ?? source.index
    let later = origins.drop { $0.newest.exchange != exchange }
    successor = later.dropFirst().last { $0.randomID == later.first?.randomID }?.newest.exchange
  }

  /// Returns each exchange's newest snapshot, oldest first. A restored or recovered cluster has a new exchange id, but
  /// keeps the random id of its origin, which is `nil` if the manifest cannot be read.
  private static func origins(
    _ snapshots: [BackupSnapshot], in destination: any BackupDestination
  ) -> [(newest: BackupSnapshot, randomID: UInt64?)] {
    Dictionary(snapshots.map { ($0.exchange, $0) }) { $0.time < $1.time ? $1 : $0 }.values
      .sorted { $0.time < $1.time }
      .map { ($0, try? $0.manifest(in: destination).contents.randomID) }
  }
}
