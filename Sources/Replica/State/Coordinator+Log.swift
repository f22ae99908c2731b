// Coordinator+Log: handles the driver's reports about the log and the store, and triggers log
// compaction.
//
// Invariant: the log is never compacted past a snapshot that is about to be swapped in.
// Not here: compacting the files (`LogStore.compact`), and the retention policy (LogRetention).

import Raft

extension Coordinator {
  /// Reports that a `LogWrite` and all earlier ones are durable.
  public mutating func logPersisted(
    _ sequence: UInt64, _ now: Moment, _ effects: inout Effects
  ) {
    health.disk.persisted(sequence)
    consensus.logPersisted(sequence, &output)
    collect(now, &effects)
  }

  /// Delivers the result of a `LogFetch`.
  public mutating func logFetched(
    _ fetched: LogFetched, _ now: Moment, _ effects: inout Effects
  ) {
    consensus.logFetched(fetched, &output)
    collect(now, &effects)
  }

  /// Reports that the store has written all rows up to `index`, which may unblock `apply`.
  public mutating func stored(upTo index: UInt64) { applied.stored(upTo: index) }

  /// Whether `apply` is paused by its backlog. Otherwise `stored(upTo:)` can wait for the next iteration.
  public var isBacklogFull: Bool { !applied.hasCapacity }

  /// Reports a completed flush of the store. `index` must have been read before the flush started.
  public mutating func flushed(upTo index: UInt64, _ effects: inout Effects) {
    retention.flushed(upTo: min(index, applied.stored))
    reportCompaction(&effects)
  }

  /// Reports that the on-disk log now starts after `base`.
  public mutating func logCompacted(to base: EntryID) {
    consensus.logCompacted(to: base)
    retention.compacted(to: base)
  }

  mutating func reportCompaction(_ effects: inout Effects) {
    // A replacement for a damaged store can be older than that store, and then needs the log after it.
    guard !needsState, !(client.isReplacingStore && client.hasBegun) else { return }
    // Until the transfer begins, the log is retained as for a lagging member. Otherwise its start could overtake every
    // snapshot that a peer creates.
    let compactable = client.isReplacingStore ? .zero : consensus.compactable
    // When disk space is low, stop retaining the log for a snapshot transfer. Otherwise one slow
    // member could block all writes.
    let limit = retention.compactionLimit(
      compactable: compactable, applied: machine.marker.applied.index,
      installing: client.installing,
      enforcesLimit: health.isSpaceLow || !consensus.keepsLogForSnapshot)
    if let limit { effects.compactUpTo = limit }
  }
}
