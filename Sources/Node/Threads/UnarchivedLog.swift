// Keeps the log that no backup has archived yet, so that a slow or interrupted backup leaves no gap.
//
// Invariant: the log is kept only up to a size limit, and only while the disk has ample space.
// Not here: the other reasons to keep entries (Replica's LogRetention), archiving (exctl).

import Disk
import Logging
import Raft
import Storage
import Synchronization

/// The last point that a backup has reported, and the retention that follows from it. Thread-safe.
final class UnarchivedLog: Sendable {
  /// The minimum interval between writes of the point, in microseconds. An older point only retains more.
  private static let writeInterval: Int64 = 60_000_000
  /// The free space that must remain above the low-space threshold, in bytes.
  private static let spareBytes = 1 << 30

  private let directory: DataDirectory
  private let bytesMax: Int
  private let freeBytesMin: Int
  private let state: Mutex<(point: ArchivePoint?, writeAt: Int64)>

  init(_ directory: DataDirectory, _ settings: NodeSettings, log: Logger) {
    self.directory = directory
    bytesMax = settings.space.unarchivedLogMiB << 20
    freeBytesMin = (settings.space.lowMiB << 20) + Self.spareBytes
    // A damaged file still shows that the cluster has backups.
    var point: ArchivePoint? = ArchivePoint(index: 0, time: 0)
    do { point = try ArchivePoint.read(directory) } catch { log.warning("\(error)") }
    state = Mutex((point, 0))
  }

  /// The latest point, or `nil` if no backup has ever reported one.
  var point: ArchivePoint? { state.withLock { $0.point } }

  /// Records a backup's report. Blocks on the disk.
  func record(index: UInt64, time: Int64) throws(StorageError) {
    let now = SystemClock.monotonic()
    let due = state.withLock { state -> ArchivePoint? in
      let old = state.point ?? ArchivePoint(index: 0, time: 0)
      state.point = ArchivePoint(index: max(old.index, index), time: max(old.time, time))
      guard now >= state.writeAt else { return nil }
      state.writeAt = now + Self.writeInterval
      return state.point
    }
    try due?.write(directory)
  }

  /// Returns the index up to which `log` may be compacted, if nothing else needs the entries up to `wanted`.
  func compactionLimit(_ wanted: LogIndex, of log: LogStore, _ shared: NodeShared) -> LogIndex {
    guard let point, log.finishedBytes <= bytesMax, shared.hasCapacity(toFlush: freeBytesMin) else {
      return wanted
    }
    return min(wanted, LogIndex(point.index))
  }
}
