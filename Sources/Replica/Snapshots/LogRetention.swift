// LogRetention: the log retention policy. Tracks the log's start and size, and decides how far
// log compaction may go.
//
// Invariants:
//   * The log is compacted only up to an index covered by a completed flush.
//   * Entries are retained for an active follower up to `retainedBytes`, or for as long as Raft
//     allows while it fetches a snapshot. No entries are retained for an inactive follower
//     (Consensus.advanceCompactable).
//   * Samples are bounded and in index order. Entries applied before startup count as zero bytes.
// Not here: compacting the files (`LogStore.compact`).

import Raft
import Wire

/// Tracks where the log starts and its cumulative size at each index. The size is sampled in steps
/// of about 1 % of `trailingBytes`.
struct LogRetention: Sendable {
  var injector = BugInjector<ReplicaBug>()
  private static let samplesMax = 4096
  /// The bytes to retain even if no active member needs them.
  private let trailingBytes: UInt64
  private let retainedBytes: UInt64
  private let step: UInt64
  private var samples: [(index: UInt64, bytes: UInt64)] = []
  private var total: UInt64 = 0
  private var last: UInt64 = 0

  /// The entry after which the on-disk log starts.
  private(set) var base: EntryID
  /// The last index covered by a completed flush of the store.
  private(set) var flushed: UInt64
  /// The highest index for which compaction has been allowed. It may already have happened.
  private(set) var compactionIndex = LogIndex.zero

  init(base: EntryID, flushed: UInt64, trailingBytes: UInt64, retainedBytes: UInt64) {
    self.base = base
    self.flushed = flushed
    self.trailingBytes = trailingBytes
    self.retainedBytes = retainedBytes
    step = max(1, max(trailingBytes, 1 << 20) / 128)
  }

  /// Records appended entries, which replace any earlier ones at the same or higher indexes.
  mutating func appended(_ entries: [Entry]) {
    guard let first = entries.first else { return }
    while let sample = samples.last, sample.index >= first.index.value { samples.removeLast() }
    for entry in entries {
      total += UInt64(entry.payload.count) + 64
      last = entry.index.value
      guard total - (samples.last?.bytes ?? 0) >= step else { continue }
      samples.append((last, total))
      if samples.count > Self.samplesMax { samples.removeFirst(Self.samplesMax / 2) }
    }
  }

  /// Returns the highest sampled index that is followed by at least `bytes` of log, or 0 if there
  /// is none.
  func index(keeping bytes: UInt64) -> UInt64 {
    if bytes == 0 { return last }
    guard total >= bytes else { return 0 }
    let limit = total - bytes
    let count = samples.partitionPoint { $0.bytes <= limit }
    return count == 0 ? 0 : samples[count - 1].index
  }

  // MARK: Compaction

  mutating func flushed(upTo index: UInt64) { flushed = max(flushed, index) }

  /// Records that the on-disk log now starts after `base`.
  mutating func compacted(to base: EntryID) {
    if base.index > self.base.index { self.base = base }
  }

  /// Returns the index up to which the log may now be compacted, or `nil` if it has not advanced.
  ///
  /// - Parameters:
  ///   - compactable: The index up to which no active member needs the log.
  ///   - installing: A snapshot that may replace the store at the next startup.
  ///   - enforcesLimit: Whether to enforce `retainedBytes` even if a member needs more.
  mutating func compactionLimit(
    compactable: LogIndex, applied: LogIndex, installing: EntryID?,
    enforcesLimit: @autoclosure () -> Bool
  ) -> LogIndex? {
    var wanted = min(compactable.value, index(keeping: trailingBytes))
    let floor = index(keeping: retainedBytes)
    if floor > wanted, floor > compactionIndex.value, enforcesLimit() { wanted = floor }
    wanted = min(wanted, applied.value)
    var limit = min(wanted, flushed)
    if wanted > limit, injector.has(.compactsBeforeFlush) { limit = wanted }
    if let installing { limit = min(limit, installing.index.value) }
    guard limit > compactionIndex.value else { return nil }
    compactionIndex = LogIndex(limit)
    return compactionIndex
  }
}
