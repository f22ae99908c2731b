// Removes old log files.
//
// Freeing a file takes tens of milliseconds, which neither appends nor a follower's reads should wait for. It must
// also continue while a flush waits for disk space.
// Not here: which entries are still needed (Replica's LogRetention, UnarchivedLog).

import Raft
import Storage

/// Work for the log compactor.
enum CompactorEvent: Sendable {
  case compact(upTo: LogIndex)
  case stop
}

/// The thread that compacts the log.
struct LogCompactor: Sendable {
  let store: LogStore
  let queues: NodeQueues
  let shared: NodeShared
  /// The retry interval of a compaction that waits for a backup, in microseconds.
  private static let retryInterval: Int64 = 100_000

  /// Runs until `.stop`.
  func run() {
    var batch: [CompactorEvent] = []
    var wanted = LogIndex.zero
    var continueAt: Int64?
    while true {
      queues.compactor.take(into: &batch, until: continueAt)
      for event in batch {
        guard case .compact(let index) = event else { return }
        wanted = index
      }
      batch.removeAll(keepingCapacity: true)
      continueAt = removeFile(upTo: wanted)
    }
  }

  /// Removes at most one file, so that the node can stop at any time. Returns when to continue, or `nil` if it is done.
  private func removeFile(upTo wanted: LogIndex) -> Int64? {
    do {
      let limit = shared.unarchived.compactionLimit(wanted, of: store, shared)
      let before = store.bounds.base
      let isMore = try store.compact(upTo: limit, filesMax: 1)
      let base = store.bounds.base
      if base != before { queues.core.post(.compacted(base)) }
      if isMore { return 0 }
      return limit == wanted ? nil : SystemClock.monotonic() + Self.retryInterval
    } catch {
      Fatal.disk(shared.log, "\(error)")
    }
  }
}
