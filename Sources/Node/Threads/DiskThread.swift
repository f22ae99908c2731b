// Makes log writes durable with group commit: writes that queue during one fsync form the next group.
//
// Invariants: groups are written in order. A failed write or sync exits the process, because the
// disk's contents are then unknown. A full disk is detected before writing, and the thread waits
// for space. `afterDurable` messages are sent only after their group is synced.
// Not here: the log format (Storage).

import Admin
import Disk
import Glibc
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
  /// The interval between file removals, in microseconds. Removing a large backlog at once would
  /// stall writes for seconds on all nodes.
  private static let compactInterval: Int64 = 60_000
  /// The retry interval while the disk is full or the log waits for a backup, in microseconds.
  private static let retryInterval: Int64 = 100_000
  /// The payload limit of one group. A larger write forms its own group.
  private static let groupBytesMax = 4 << 20

  /// Runs until `.stop`, first writing everything queued if there is space.
  func run() {
    var batch: [DiskEvent] = []
    var writes: [LogWrite] = []
    var flushedAt = 0
    var sparedAt = 0
    var compactUpTo: LogIndex?
    var compactAt: Int64 = 0
    // Whether the log's suspect marker should be cleared.
    var isRepaired = false
    while true {
      var wakeAt = compactUpTo == nil ? nil : compactAt
      if !writes.isEmpty || isRepaired {
        wakeAt = min(wakeAt ?? .max, SystemClock.monotonic() + Self.retryInterval)
      }
      queues.disk.take(into: &batch, until: wakeAt)
      var stopping = false
      for event in batch {
        switch event {
        case .write(let write): writes.append(write)
        case .compact(let index): compactUpTo = index
        case .clearSuspect: isRepaired = true
        case .stop: stopping = true
        }
      }
      batch.removeAll(keepingCapacity: true)
      persistAll(&writes)
      if isRepaired, clearSuspect() { isRepaired = false }
      if let wanted = compactUpTo, !stopping, SystemClock.monotonic() >= compactAt {
        let limit = shared.unarchived.compactionLimit(wanted, of: store, shared)
        let isMore = compactSome(upTo: limit)
        if !isMore, limit == wanted { compactUpTo = nil }
        compactAt = SystemClock.monotonic() + (isMore ? Self.compactInterval : Self.retryInterval)
      }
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
    shared.metrics.syncMicroseconds.add(took)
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

  /// Removes at most one file. Returns whether more can be removed.
  private func compactSome(upTo index: LogIndex) -> Bool {
    do {
      let before = store.bounds.base
      let isMore = try store.compact(upTo: index, filesMax: 1)
      let base = store.bounds.base
      if base != before { queues.core.post(.compacted(base)) }
      return isMore
    } catch {
      Fatal.disk(shared.log, "\(error)")
    }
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

/// The thread for slow disk work off the order path.
///
/// A full disk is not fatal here: the log continues in its current file, and allocating the next
/// is retried every second. If the file fills up first, the disk thread waits for space.
struct HelperThread: Sendable {
  let store: LogStore
  let state: StateStore
  let queues: NodeQueues
  let shared: NodeShared
  let loops: [LoopState]
  /// The interval between attempts to allocate the next file, in microseconds.
  private static let spareRetry: Int64 = 1_000_000

  /// Runs until `.stop`.
  func run() {
    var batch: [HelperEvent] = []
    var retryAt: Int64?
    var scrub = Scrubber(log: store, state: state, queues: queues, shared: shared)
    var scrubAt = SystemClock.monotonic() + Scrubber.interval
    var flush = false
    while true {
      queues.helper.take(into: &batch, until: min(retryAt ?? .max, scrubAt))
      var spare = retryAt.map { SystemClock.monotonic() >= $0 } ?? false
      var stopping = false
      for event in batch {
        switch event {
        case .prepareSpare: spare = spare || retryAt == nil
        case .fetch(let fetch): self.fetch(fetch)
        case .read(let from, let upTo, let exchange, let ticket):
          let outcome = read(from: LogIndex(from), upTo: LogIndex(upTo), exchange)
          loops[LoopState.index(of: ticket)].deliver([.control(ticket, outcome)])
        case .archived(let report, let ticket):
          loops[LoopState.index(of: ticket)].deliver([.control(ticket, noteArchived(report))])
        case .flush: flush = true
        case .stop: stopping = true
        }
      }
      batch.removeAll(keepingCapacity: true)
      if spare && !stopping {
        let isReady = prepareSpare(isRetry: retryAt != nil)
        retryAt = isReady ? nil : SystemClock.monotonic() + Self.spareRetry
      }
      if flush, shared.hasCapacity(toFlush: state.memory.memtables), self.flush() { flush = false }
      if stopping { return scrub.savePosition() }
      if SystemClock.monotonic() >= scrubAt {
        scrub.step()
        scrubAt = SystemClock.monotonic() + Scrubber.interval
      }
    }
  }

  /// Allocates the next log file and returns whether it is ready. Logs once when the disk fills and once when it
  /// recovers.
  private func prepareSpare(isRetry: Bool) -> Bool {
    do throws(StorageError) {
      try store.prepareSpare()
    } catch {
      guard error.isFull else { Fatal.disk(shared.log, "\(error)") }
      if !isRetry {
        shared.log.error(
          "\(error); this node will pause when its current log segment is full: free some space")
      }
      return false
    }
    if isRetry { shared.log.notice("there is space for the next log segment again") }
    return true
  }

  /// Reads entries for a follower. If they were compacted, reports that so that Raft sends a
  /// snapshot.
  private func fetch(_ fetch: LogFetch) {
    do {
      let (after, entries) = try store.read(after: fetch.after, bytesMax: fetch.bytesMax)
      queues.core.post(
        .fetched(LogFetched(follower: fetch.follower, after: after, entries: entries)))
    } catch {
      let base = store.bounds.base
      guard fetch.after < base.index else {
        // The file is corrupt. Without a repair the follower would wait forever.
        shared.log.error(
          "cannot read entries for node \(fetch.follower) (\(error)); restarting to repair the log"
        )
        return Restart.request()
      }
      queues.core.post(
        .fetched(
          LogFetched(follower: fetch.follower, after: base, entries: [], compactedTo: base)))
    }
  }

  /// Reads a page of entries for an operator; empty if there are no new ones.
  private func read(from: LogIndex, upTo: LogIndex, _ exchange: UInt64) -> ControlResult {
    let base = store.bounds.base
    guard from > base.index else { return .logCompacted(at: base.index.value) }
    guard from <= upTo else { return .entries([]) }
    do {
      let (after, entries) = try store.read(after: from.previous, bytesMax: LogPage.payloadBytes)
      let page = LogPage(
        genesisHash: store.identity.genesisHash, exchange: exchange, after: after,
        entries: entries.filter { $0.index <= upTo })
      return .entries(page.encoded)
    } catch {
      // The log may have been compacted since the check above.
      guard from > store.bounds.base.index else { return read(from: from, upTo: upTo, exchange) }
      // Any other system error may pass, and is no reason to restart.
      let isDamaged = error.code == 0 || error.code == EIO
      shared.log.error(
        "cannot read entries for an operator (\(error))\(isDamaged ? "; restarting to repair the log" : "")"
      )
      if isDamaged { Restart.request() }
      return .ended(.refused("this node cannot read its log; try another node"))
    }
  }

  private func noteArchived(_ report: BackupReport) -> ControlResult {
    shared.backup.withLock { $0.note(report) }
    do {
      try shared.unarchived.record(index: report.index, time: report.time)
      return .ended(.accepted)
    } catch {
      return .ended(.refused("cannot store the archived index: \(error)"))
    }
  }

  /// Flushes the state store. The stored index is read first, so the flush covers at least that.
  /// Returns `false` if the disk is full and the flush must be retried.
  private func flush() -> Bool {
    let index = shared.storedIndex.load(ordering: .acquiring)
    do throws(StorageError) {
      try state.flush()
    } catch {
      guard error.resumesWithFreeSpace else { Fatal.store(shared.log, error) }
      return false
    }
    store.stateIsDurable(upTo: LogIndex(index))
    shared.metrics.flushes.add()
    queues.core.post(.flushed(index))
    return true
  }
}
