// BackupRetention: the retention policy of backups. Removes expired snapshots and the log before them.
//
// Invariants: the newest complete snapshot is always kept; every remaining snapshot keeps the log
// after it; backups of other exchanges are not touched.
// Not here: when the policy is applied (BackupScheduler).

/// The retention of one exchange's backups.
struct BackupRetention {
  /// After this many seconds, no run is still writing to a snapshot that has no manifest.
  private static let abandonedSeconds = 24 * 3600

  let destination: any BackupDestination
  let exchange: String
  /// The retention period.
  let seconds: Int

  /// Removes expired snapshots, their log, and the leftovers of interrupted runs.
  ///
  /// - Parameter now: seconds since 1970.
  func removeExpired(now: Int) throws(CtlFailure) {
    let files = try destination.list("\(exchange)/snapshot-")
    let complete = BackupSnapshot.complete(files).sorted { $0.time < $1.time }
    let expired = complete.dropLast().filter { now - $0.seconds > seconds }
    let removed = expired.filter { remove($0, files) }
    let all = Set(
      files.compactMap { file in
        file.name.lastIndex(of: "/").flatMap { BackupSnapshot(folder: file.name[..<$0]) }
      })
    for partial in all.subtracting(complete).sorted(by: { $0.time < $1.time })
    where now - partial.seconds > Self.abandonedSeconds {
      _ = remove(partial, files)
    }
    // A lagging node may have saved a later snapshot with a lower index.
    let kept = complete.filter { !removed.contains($0) }
    guard !removed.isEmpty, let oldest = kept.map(\.index).min() else { return }
    try LogArchive(destination: destination, exchange: exchange).removeFiles(before: oldest)
  }

  /// Removes a snapshot and returns whether that succeeded. The manifest goes first, so that the
  /// remaining files are never mistaken for a snapshot.
  private func remove(_ snapshot: BackupSnapshot, _ files: [BackupFile]) -> Bool {
    let manifest = "\(snapshot.folder)/\(BackupSnapshot.manifestName)"
    let names = files.map(\.name).filter { $0.hasPrefix(snapshot.folder + "/") }
    return cleanUp("remove \(snapshot.folder)") {
      if names.contains(manifest) { try destination.remove(manifest) }
      for name in names where name != manifest { try destination.remove(name) }
    }
  }
}
