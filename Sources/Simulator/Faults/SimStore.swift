// SimStore: models the state store as in-memory rows that are guaranteed to survive a crash only up
// to the last flush.
//
// The real store has one column family and no write-ahead log, so a crash loses the newest batches
// and never one in the middle. The rows are kept in a MemoryStore, which `StateStoreTests` checks
// against the real store.
// Not here: when the store is flushed (SimNode).

import Storage
import Wire

/// One node's state store.
struct SimStore {
  /// The rows as of the last flush, which survive any crash.
  private(set) var flushed = MemoryStore()
  /// The batches that a crash may lose, oldest first, each with its log index.
  private var unflushed: [(rows: RowBatch, index: UInt64)] = []
  private(set) var flushedIndex: UInt64 = 0
  /// The batches after this index stay in memory (`Effects.commitUpTo`).
  var commitLimit: UInt64 = 0

  init() {}

  /// Creates a store from an installed snapshot.
  init(_ rows: MemoryStore, upTo index: UInt64) {
    flushed = rows
    flushedIndex = index
  }

  var unflushedCount: Int { unflushed.count }
  private var committedCount: Int { unflushed.partitionPoint { $0.index <= commitLimit } }

  mutating func write(_ rows: RowBatch, upTo index: UInt64) { unflushed.append((rows, index)) }

  /// Returns a row's latest value, including changes that are not flushed.
  func row(_ key: [UInt8]) -> [UInt8]? {
    for (rows, _) in unflushed.reversed() {
      let last = (0..<rows.count).last {
        rows.withChange(at: $0) { own, _ in own.elementsEqual(key) }
      }
      if let last { return rows.changes[last].value }
    }
    return flushed.row(key)
  }

  /// Makes the committed batches durable and returns the flushed index.
  mutating func flush() -> UInt64 {
    keep(committedCount)
    return flushedIndex
  }

  /// Simulates a crash. The store reverts to a random batch at or after the last flush.
  mutating func crash(_ random: inout SeededRandom) {
    if !unflushed.isEmpty, random.chance(50) { keep(random.below(committedCount + 1)) }
    unflushed.removeAll()
    commitLimit = 0
  }

  /// Returns an independent copy of the durable rows, like a checkpoint.
  func copy() -> SimStore {
    var other = SimStore()
    other.flushed = flushed.copy()
    other.flushedIndex = flushedIndex
    return other
  }

  private mutating func keep(_ count: Int) {
    for batch in unflushed[..<count] {
      flushed.write(batch.rows)
      flushedIndex = batch.index
    }
    unflushed.removeFirst(count)
  }
}
