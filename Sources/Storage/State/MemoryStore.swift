// MemoryStore: a sorted in-memory row store that stands in for StateStore in tests and the
// simulator.
//
// Invariants: rows are sorted by key in unsigned byte order across all chunks; no chunk is empty or
// over the size limit.
// Not here: durability. `StateStoreTests` checks that both stores return the same results.

import Glibc
import Wire

/// An in-memory row store with the semantics of `StateStore`.
public final class MemoryStore: RowReader {
  private struct Row {
    var key: [UInt8]
    var value: [UInt8]
  }

  private static let chunkRowsMax = 256
  private var chunks: [[Row]] = []

  public init() {}

  /// The number of rows.
  public private(set) var count = 0

  /// Applies all changes in a batch, in order.
  ///
  /// - Complexity: O(log n) per change.
  public func write(_ batch: RowBatch) {
    for change in batch.changes {
      if let value = change.value {
        put(change.key, value)
      } else {
        delete(change.key)
      }
    }
  }

  /// Returns an independent copy, the equivalent of a checkpoint.
  public func copy() -> MemoryStore {
    let other = MemoryStore()
    other.chunks = chunks
    other.count = count
    return other
  }

  public func row(_ key: [UInt8]) -> [UInt8]? {
    let position = find(key)
    guard position.found else { return nil }
    return chunks[position.chunk][position.slot].value
  }

  public func scan(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) {
    guard Self.order(from, upTo) < 0, !chunks.isEmpty else { return }
    var position = find(reverse ? upTo : from)
    while true {
      if reverse {
        if position.slot > 0 {
          position.slot -= 1
        } else {
          guard position.chunk > 0 else { return }
          position.chunk -= 1
          position.slot = chunks[position.chunk].count - 1
        }
      } else if position.slot == chunks[position.chunk].count {
        position.chunk += 1
        position.slot = 0
        if position.chunk == chunks.count { return }
      }
      let row = chunks[position.chunk][position.slot]
      if reverse ? Self.order(row.key, from) < 0 : Self.order(row.key, upTo) >= 0 { return }
      guard body(row.key, row.value) else { return }
      if !reverse { position.slot += 1 }
    }
  }

  private func put(_ key: [UInt8], _ value: [UInt8]) {
    guard !chunks.isEmpty else {
      chunks = [[Row(key: key, value: value)]]
      count = 1
      return
    }
    let position = find(key)
    if position.found {
      chunks[position.chunk][position.slot].value = value
      return
    }
    chunks[position.chunk].insert(Row(key: key, value: value), at: position.slot)
    count += 1
    if chunks[position.chunk].count > Self.chunkRowsMax {
      let half = chunks[position.chunk].count / 2
      let upper = Array(chunks[position.chunk][half...])
      chunks[position.chunk].removeSubrange(half...)
      chunks.insert(upper, at: position.chunk + 1)
    }
  }

  private func delete(_ key: [UInt8]) {
    let position = find(key)
    guard position.found else { return }
    chunks[position.chunk].remove(at: position.slot)
    count -= 1
    if chunks[position.chunk].isEmpty { chunks.remove(at: position.chunk) }
  }

  /// Returns the position or insertion point of `key`. The chunk is the last one that starts at or
  /// below `key`, or else the first.
  private func find(_ key: [UInt8]) -> (chunk: Int, slot: Int, found: Bool) {
    guard !chunks.isEmpty else { return (0, 0, false) }
    var low = 0
    var high = chunks.count
    while high - low > 1 {
      let middle = (low + high) / 2
      if Self.order(chunks[middle][0].key, key) <= 0 { low = middle } else { high = middle }
    }
    let chunk = low
    let row = chunks[chunk].partitionPoint { Self.order($0.key, key) < 0 }
    return (chunk, row, row < chunks[chunk].count && chunks[chunk][row].key == key)
  }

  /// Compares like `memcmp`: negative if `a` sorts first, zero if equal, positive otherwise.
  private static func order(_ a: [UInt8], _ b: [UInt8]) -> Int {
    let common = a.withUnsafeBytes { p in
      b.withUnsafeBytes { q in
        guard let x = p.baseAddress, let y = q.baseAddress else { return 0 as Int32 }
        return memcmp(x, y, min(p.count, q.count))
      }
    }
    return common != 0 ? Int(common) : a.count - b.count
  }
}
