// Reads and scrubs the log, allocates its next file, and flushes the state store.
//
// Invariant: a failed read is not corruption if the entries have been compacted meanwhile.
// Not here: appending to the log (DiskThread), compacting it (LogCompactor).

import Admin
import Disk
import Glibc
import Logging
import Raft
import Replica
import Storage
import Synchronization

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
