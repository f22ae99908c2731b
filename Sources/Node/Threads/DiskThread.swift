// Makes log writes durable with group commit: writes that queue during one fsync form the next group.
//
// Invariants: groups are written in order. A failed write or sync exits the process, because the
// disk's contents are then unknown. A full disk is detected before writing, and the thread waits
// for space. `afterDurable` messages are sent only after their group is synced.
// Not here: the log format (Storage), reading the log (HelperThread), compacting it (LogCompactor).

import Disk
import Logging
import Raft
import Replica
import Storage
import Synchronization

/// The only thread that appends to the log.
struct DiskThread: Sendable {
  let store: LogStore
  let queues: NodeQueues
  let shared: NodeShared
  let hang = Drills.diskHang()
  /// Log bytes between state store flushes. A flush allows compaction and shortens the next start.
  static let flushEveryBytes = Drills.flushBytes() ?? 64 << 20
  private static let spareEveryBytes = min(1 << 20, flushEveryBytes)
  /// The retry interval while the disk is full, in microseconds.
  private static let retryInterval: Int64 = 100_000
  /// The payload limit of one group. A larger write forms its own group.
  private static let groupBytesMax = 4 << 20

  /// Runs until `.stop`, first writing everything queued if there is space.
  func run() {
    var batch: [DiskEvent] = []
    var writes: [LogWrite] = []
    var flushedAt = 0
    var sparedAt = 0
    // Whether the log's suspect marker should be cleared.
    var isRepaired = false
    while true {
      let mustRetry = !writes.isEmpty || isRepaired
      queues.disk.take(
        into: &batch, until: mustRetry ? SystemClock.monotonic() + Self.retryInterval : nil)
      var stopping = false
      for event in batch {
        switch event {
        case .write(let write): writes.append(write)
        case .clearSuspect: isRepaired = true
        case .stop: stopping = true
        }
      }
      batch.removeAll(keepingCapacity: true)
      persistAll(&writes)
      if isRepaired, clearSuspect() { isRepaired = false }
      let total = store.bytesWritten
      shared.logBytes.store(total, ordering: .relaxed)
      if total - sparedAt >= Self.spareEveryBytes {
        sparedAt = total
        _ = queues.helper.offer(.prepareSpare)
      }
      if total - flushedAt >= Self.flushEveryBytes, queues.publisher.offer(.flush) {
        flushedAt = total
      }
      if stopping { return }
    }
  }

  /// Writes groups until the disk is full. The backlog is bounded by the leader's replication
  /// window, which exceeds the one file that the log reserves before a write.
  private func persistAll(_ writes: inout [LogWrite]) {
    while !writes.isEmpty {
      var bytes = 0
      let rest = writes.firstIndex { write in
        bytes += write.entries.reduce(0) { $0 + $1.payload.count }
        return bytes > Self.groupBytesMax
      }
      let count = max(1, rest ?? writes.count)
      guard persist(Array(writes[..<count])) else { return }
      writes.removeFirst(count)
    }
  }

  /// Writes and syncs one group. Returns `false` if the disk is full. Nothing was written then, so the writes can be
  /// retried.
  private func persist(_ writes: [LogWrite]) -> Bool {
    let start = SystemClock.monotonic()
    hang?.wait()
    do throws(StorageError) {
      try store.write(writes)
    } catch {
      guard error.isFull, !store.hasFailed else { Fatal.disk(shared.log, "\(error)") }
      if !shared.logWaits.exchange(true, ordering: .relaxed) {
        shared.log.error("\(error); this node is paused until disk space is freed")
      }
      return false
    }
    if shared.logWaits.exchange(false, ordering: .relaxed) {
      shared.log.notice("there is space for the log again; resuming")
    }
    shared.metrics.syncs.add()
    let took = UInt64(max(0, SystemClock.monotonic() - start))
    shared.metrics.syncTimes.add(took)
    let entries = writes.reduce(0) { $0 + $1.entries.count }
    shared.metrics.logEntries.add(UInt64(entries))
    if entries > 0 { shared.metrics.groupEntries.add(UInt64(entries)) }
    let wall = SystemClock.wall()
    let messages = writes.flatMap { write in
      write.afterDurable.map { Outgoing(to: $0.to, message: PeerMessage(wall: wall, .raft($0))) }
    }
    if let last = writes.last { queues.core.post(.persisted(last.sequence, messages: messages)) }
    return true
  }

  /// Clears the log's suspect marker. Returns `false` if the disk is full. The marker then stays until a retry or the
  /// next start.
  private func clearSuspect() -> Bool {
    do throws(StorageError) {
      try store.clearSuspect()
    } catch {
      guard error.isFull, !store.hasFailed else { Fatal.disk(shared.log, "\(error)") }
      return false
    }
    shared.log.notice("the log is fully repaired")
    return true
  }
}
