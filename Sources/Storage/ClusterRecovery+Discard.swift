// ClusterRecovery+Discard: recovers to an earlier index, to remove an entry that crashes every node.
//
// A state store cannot go back, so the index must not precede it. A node commits an entry's rows only after the engine
// and the publisher have finished with it, so the store always precedes an entry that crashes either.
//
// Invariant: the copy of the discarded entries is durable before the new cluster exists.
// Not here: choosing the index and decoding the entries (exctl).

import Disk
import Raft

extension ClusterRecovery {
  /// Returns a recovery that keeps the entries up to `index` and discards all later ones.
  ///
  /// - Throws: `StorageError` if no directory can reproduce the state at that index.
  public func ending(at index: LogIndex) throws(StorageError) -> ClusterRecovery {
    guard index <= keptUpTo.index else {
      throw StorageError(
        source.directory.path,
        "the log ends at index \(keptUpTo.index), before \(index); choose an earlier index, or add"
          + " the directory of a node that has crashed")
    }
    for other in candidates {
      guard let own = other.configuration, own.lineage != configuration?.lineage else { continue }
      throw StorageError(
        other.directory.path,
        "belongs to the cluster before an earlier recovery; omit this directory")
    }
    // Any other log can be that of a stale leader, with an uncommitted entry at this index.
    let term = newestLog.term(at: index)
    let able = candidates.indices.filter {
      let one = candidates[$0]
      return one.isUsable && one.continuesState && one.applied.index <= index
        && one.log.term(at: index) == term
    }
    guard let term, let best = able.max(by: { candidates[$0].last < candidates[$1].last }) else {
      throw StorageError(
        source.directory.path,
        "the state store is already at index \(source.applied.index), and cannot return to \(index);"
          + " add the other nodes' directories, choose a later index, or restore a backup with"
          + " `exctl snapshot restore --to-index`")
    }
    return ClusterRecovery(
      candidates: candidates, chosen: best, end: EntryID(term: term, index: index))
  }

  /// The most up-to-date log, or `nil` if nothing is discarded.
  public var discardedLog: RecoveredLog? {
    end != nil && newestLog.last.index > keptUpTo.index ? newestLog : nil
  }

  /// The directory to which `begin` copies the discarded entries. `DataDirectory.openExisting` can read it.
  public var discardedPath: String {
    DiskPath.join(source.directory.path, "discarded-\(source.directory.epoch + 1)")
  }

  private var newestLog: RecoveredLog { (candidates.max { $0.last < $1.last } ?? source).log }

  /// Copies the discarded entries. No cluster knows `incarnation`, so the copy cannot be started as a member.
  func saveDiscarded(incarnation: UInt64, options: LogOptions) throws(StorageError) {
    guard let log = discardedLog else { return }
    let directory = source.directory
    // Remove the leftovers of an interrupted attempt.
    try directory.disk.removeTree(discardedPath)
    let copy = try DataDirectory.open(
      path: discardedPath, node: directory.node, genesisHash: directory.genesisHash,
      randomIncarnation: incarnation, disk: directory.disk)
    let store = try copy.openLog(options: options).0
    if keptUpTo != .zero { try store.reset(to: keptUpTo) }
    try NewLog.copy(log, after: keptUpTo, upTo: log.last.index, to: store)
    try directory.disk.syncDirectory(directory.path)
    // The new cluster reuses the discarded indexes, and no backup has those entries.
    if let point = try? ArchivePoint.read(directory), point.index > keptUpTo.index.value {
      try ArchivePoint(index: keptUpTo.index.value, time: point.time).write(directory)
    }
  }
}
