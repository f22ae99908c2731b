// Monitors free space on the data directory's file system. Also counts open files, which is too
// slow for an event loop when there are many clients.
//
// Invariant: expendable data is discarded before space is low enough to reject writes.
// Not here: reacting to low space (Replica), the threshold and the log's reserve (Storage).

import Glibc
import Logging
import Storage

/// The thread that watches the disk's free space.
struct DiskSpaceMonitor: Sendable {
  let reserve: SpaceReserve
  let queues: NodeQueues
  let shared: NodeShared
  /// The polling interval in microseconds.
  private static let interval: Int64 = 250_000
  /// The time allowed for discarded data to free its space, in microseconds.
  private static let reclaimInterval: Int64 = 2_000_000
  /// The interval between counts of open files, in microseconds.
  private static let countInterval: Int64 = 10_000_000

  /// Runs until `.stop`.
  func run() {
    var stop: [WatchEvent] = []
    var isLow = false
    var hasFailed = false
    var reclaimAt: Int64 = 0
    var countAt: Int64 = 0
    while stop.isEmpty {
      do {
        let report = try reserve.check()
        hasFailed = false
        shared.freeBytes.store(UInt64(max(0, report.freeBytes)), ordering: .relaxed)
        if report.isLow != isLow {
          isLow = report.isLow
          queues.core.post(.space(isLow: isLow))
        }
        let now = SystemClock.monotonic()
        if report.freeBytes < 2 * reserve.lowBytes, now >= reclaimAt {
          reclaimAt = now + Self.reclaimInterval
          queues.publisher.post(.makeSpace)
        }
      } catch {
        if !hasFailed { shared.log.warning("cannot check the free disk space: \(error)") }
        hasFailed = true
      }
      if SystemClock.monotonic() >= countAt {
        countAt = SystemClock.monotonic() + Self.countInterval
        shared.openFiles.store(FileLimit.open, ordering: .relaxed)
      }
      queues.watch.take(into: &stop, until: SystemClock.monotonic() + Self.interval)
    }
  }
}
