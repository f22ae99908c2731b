// StoreBuffer: buffers row changes in memory and writes them to the state store in large, sorted
// batches.
//
// Most rows (balances, counters, candles) change many times per second. Only the latest value has
// to reach RocksDB, and sorted keys are cheaper to insert. Without this buffer, the store used 40%
// of a loaded node's CPU.
//
// Invariants:
//   * a read writes out the buffer first, so it sees every change
//   * each batch contains all changes up to one log index, so the store is always consistent
//   * the buffer holds at most `changesMax` changes, plus one applied batch
//   * if the disk is full, changes stay buffered and the next write or read retries; RocksDB
//     accepts writes again once there is space
//   * after a permanent write error all later writes fail, and `failure` keeps the error, because
//     it may have occurred in a read whose caller does not see the cause
// The buffer needs no log of its own: after a crash, the rows are rebuilt from the Raft log.
// Not here: when the store is flushed to disk (Node), the meaning of rows.

import Glibc
import Wire

/// A write-behind buffer in front of a `StateStore`. Used by the thread that owns the store.
public final class StoreBuffer: RowReader {
  /// The number of buffered changes that triggers a write to the store.
  public static let changesMax = 8192

  private let store: StateStore
  private var waiting = RowBatch()
  /// The log index up to which changes have been accepted.
  public private(set) var waitingIndex: UInt64
  /// The log index up to which everything has been written to the store.
  public private(set) var writtenIndex: UInt64
  /// The permanent write error, if any. The store can then never catch up, so the node must stop.
  public private(set) var failure: StorageError?
  /// Whether the last write to the store failed because the disk is full.
  public private(set) var isFull = false
  /// The archive block that a failed read needed. It is kept here because the read's caller does
  /// not see the cause. The code that fetches the block resets this property.
  public var missing: ArchiveBlock?

  /// The bytes that the next flush must write, excluding this buffer. RocksDB flushes by itself
  /// before this reaches `StateStoreOptions.writeBufferBytes`.
  public var unflushedBytes: Int { store.memory.memtables }

  /// How close the store is to delaying writes, from 0 to 1000.
  public var compactionDebt: Int { store.compactionDebt }

  /// Creates an empty buffer in front of `store`, which holds the rows up to log index `index`.
  public init(_ store: StateStore, writtenUpTo index: UInt64) {
    self.store = store
    waitingIndex = index
    writtenIndex = index
  }

  /// Buffers the changes of the log entries up to `index`. If the disk is full this throws, but the
  /// changes stay buffered and `writeOut` can retry.
  public func write(_ rows: RowBatch, upTo index: UInt64) throws(StorageError) {
    precondition(index >= waitingIndex, "batches must be stored in order")
    waiting.append(rows)
    waitingIndex = index
    if waiting.count >= Self.changesMax { try writeOut() }
  }

  /// Writes the buffered changes to the store.
  ///
  /// - Complexity: O(n log n) in the number of buffered changes.
  public func writeOut() throws(StorageError) {
    if let failure { throw failure }
    if !waiting.isEmpty {
      do throws(StorageError) {
        try store.write(Self.last(of: waiting))
      } catch {
        isFull = error.resumesWithFreeSpace
        if !isFull { failure = error }
        throw error
      }
      waiting.removeAll()
    }
    isFull = false
    writtenIndex = waitingIndex
  }

  /// Deletes the rows with `from <= key < upTo`, including buffered ones.
  public func remove(from: [UInt8], upTo: [UInt8]) throws(StorageError) {
    try writeOut()
    try store.remove(from: from, upTo: upTo)
  }

  public func row(_ key: [UInt8]) throws -> [UInt8]? {
    try read { try store.row(key) }
  }

  public func scan(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    try read { try store.scan(from: from, upTo: upTo, reverse: reverse, body) }
  }

  public func scanLocal(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    try read { try store.scanLocal(from: from, upTo: upTo, reverse: reverse, body) }
  }

  private func read<Value>(_ read: () throws -> Value) throws -> Value {
    try writeOut()
    do { return try read() } catch {
      missing = missing ?? (error as? StorageError)?.missing
      throw error
    }
  }

  /// A key's first 24 bytes as integers that sort in the same order, and the change's position.
  private struct SortKey {
    let high: UInt64
    let middle: UInt64
    let low: UInt64
    let at: Int
  }

  /// Returns the last change of each key, in key order.
  static func last(of changes: RowBatch) -> RowBatch {
    var sorted: [SortKey] = []
    sorted.reserveCapacity(changes.count)
    for at in 0..<changes.count {
      sorted.append(changes.withChange(at: at) { key, _ in sortKey(of: key, at) })
    }
    sorted.sort { a, b in
      if a.high != b.high { return a.high < b.high }
      if a.middle != b.middle { return a.middle < b.middle }
      if a.low != b.low { return a.low < b.low }
      let order = compare(a.at, b.at, in: changes)
      return order != 0 ? order < 0 : a.at < b.at
    }
    var batch = RowBatch()
    for (position, own) in sorted.enumerated() {
      let next = position + 1 < sorted.count ? sorted[position + 1] : nil
      if let next, next.high == own.high, next.middle == own.middle,
        next.low == own.low, compare(next.at, own.at, in: changes) == 0
      {
        continue
      }
      batch.append(own.at, of: changes)
    }
    return batch
  }

  private static func sortKey(of key: UnsafeRawBufferPointer, _ at: Int) -> SortKey {
    var words: (UInt64, UInt64, UInt64) = (0, 0, 0)
    withUnsafeMutableBytes(of: &words) {
      $0.copyMemory(from: UnsafeRawBufferPointer(rebasing: key.prefix(24)))
    }
    return SortKey(
      high: words.0.bigEndian, middle: words.1.bigEndian, low: words.2.bigEndian, at: at)
  }

  /// Compares the keys of two changes, like `memcmp`.
  private static func compare(_ a: Int, _ b: Int, in changes: RowBatch) -> Int {
    changes.withChange(at: a) { x, _ in
      changes.withChange(at: b) { y, _ in
        guard let p = x.baseAddress, let q = y.baseAddress else { return x.count - y.count }
        let order = Int(memcmp(p, q, min(x.count, y.count)))
        return order != 0 ? order : x.count - y.count
      }
    }
  }
}
