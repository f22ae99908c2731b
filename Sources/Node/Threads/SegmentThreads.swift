// Commits the publisher's sealed row buffers, and merges and removes segment files.
//
// Invariants: a merge never delays a commit, and a large merge never delays a smaller one; while
// merges keep up, they use at most a quarter of a core.
// Not here: the files (Storage), when a buffer is sealed (PublisherThread, StoreBuffer).

import Disk
import Storage

/// The two threads that write the state store.
struct SegmentThreads: Sendable {
  /// The retry interval of a commit while the disk is full, in microseconds.
  private static let retryInterval: Int64 = 100_000
  /// The retry interval of a commit that waits for the Raft log or the publisher, in microseconds.
  private static let logInterval: Int64 = 2000
  /// The interval between checks for merges and removable files, in microseconds.
  private static let idleInterval: Int64 = 1_000_000
  /// The pause after a failed merge, in microseconds.
  private static let failurePause: Int64 = 10_000_000
  /// The size of replaced files for which the store is flushed early, so that they can be removed.
  private static let replacedBytesMax = 64 << 20

  private enum Signal { case work, stop }

  private let sealed: SealedBuffers
  private let queues: NodeQueues
  private let shared: NodeShared
  private let commits = Inbox<Signal>(capacity: 1)
  private let merges = Inbox<Signal>(capacity: 1)

  init(_ sealed: SealedBuffers, queues: NodeQueues, shared: NodeShared) {
    (self.sealed, self.queues, self.shared) = (sealed, queues, shared)
    shared.historyBytes.store(sealed.store.historyBytes, ordering: .relaxed)
  }

  /// Runs both threads for the duration of `body`. Unfinished merges are then abandoned.
  func run(during body: () -> Void) {
    let threads = [
      WorkerThread.start("commit") { runCommits() }, WorkerThread.start("merge") { runMerges() },
    ]
    body()
    commits.post(.stop)
    merges.post(.stop)
    for thread in threads { thread.join() }
  }

  /// Reports that a row buffer was sealed.
  func wake() { _ = commits.offer(.work) }

  private func runCommits() {
    var signals: [Signal] = []
    var retryAt: Int64?
    while true {
      commits.take(into: &signals, until: retryAt)
      if signals.contains(.stop) { return }
      signals.removeAll()
      retryAt = nil
      do throws(StorageError) {
        while try sealed.commitNext() {
          queues.publisher.post(.committed)
          _ = merges.offer(.work)
        }
        if sealed.isPending { retryAt = SystemClock.monotonic() + Self.logInterval }
      } catch {
        // The publisher pauses if the disk is full, and ends the process after any other error.
        queues.publisher.post(.committed)
        if error.resumesWithFreeSpace { retryAt = SystemClock.monotonic() + Self.retryInterval }
      }
    }
  }

  private func runMerges() {
    var signals: [Signal] = []
    var running: [SegmentMerge] = []
    var (resumeAt, hasCommitted): (Int64, Bool) = (0, true)
    while true {
      let idleUntil = max(resumeAt, SystemClock.monotonic() + Self.idleInterval)
      merges.take(into: &signals, until: running.isEmpty ? idleUntil : resumeAt)
      if signals.contains(.stop) { return }
      hasCommitted = hasCommitted || !signals.isEmpty
      signals.removeAll()
      let start = SystemClock.monotonic()
      guard start >= resumeAt else { continue }
      do throws(StorageError) {
        if hasCommitted { try sealed.store.expireSegments() }
        hasCommitted = false
        try step(&running)
        let end = SystemClock.monotonic()
        let isPaced = !running.isEmpty && sealed.store.mergeDebt == 0
        resumeAt = isPaced ? end + min(3 * (end - start), Self.retryInterval) : end
        try reclaim()
      } catch {
        // Later merges skip a corrupt file of history until it is repaired.
        shared.log.error("cannot merge segment files: \(error)")
        running.removeAll()
        resumeAt = SystemClock.monotonic() + Self.failurePause
      }
    }
  }

  /// Advances the smallest merge, and starts those that are due.
  private func step(_ running: inout [SegmentMerge]) throws(StorageError) {
    if let smallest = running.min(by: { $0.bytes < $1.bytes }), try !smallest.step() {
      running.removeAll { $0 === smallest }
    }
    let reserved = running.reduce(0) { $0 + $1.bytes }
    if let merge = try sealed.store.mergeSegments({ shared.hasCapacity(toFlush: reserved + 2 * $0) }
    ) {
      running.append(merge)
    }
  }

  /// Removes the files that were replaced or have expired.
  private func reclaim() throws(StorageError) {
    let store = sealed.store
    if store.replacedSegmentBytes >= Self.replacedBytesMax,
      shared.hasCapacity(toFlush: store.memory.memtables)
    {
      try store.flush()
    }
    while Shutdown.wanted == .nothing, try store.removeReplacedSegment() {}
    shared.historyBytes.store(store.historyBytes, ordering: .relaxed)
  }
}
