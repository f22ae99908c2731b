// CountedRows: a store that counts its work as RocksDB would before a compaction: a scan also visits deleted rows.

import Storage
import Wire

final class CountedRows: RowReader {
  /// A deleted row has an empty value.
  private let store = MemoryStore()
  /// The seeks, and the rows that were visited or written.
  private(set) var cost = 0

  func write(_ rows: RowBatch) {
    var marked = RowBatch()
    for change in rows.changes { marked.put(change.key, change.value ?? []) }
    store.write(marked)
    cost += rows.count
  }

  func row(_ key: [UInt8]) -> [UInt8]? {
    cost += 1
    return store.row(key).flatMap { $0.isEmpty ? nil : $0 }
  }

  func scan(from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: ([UInt8], [UInt8]) -> Bool) {
    cost += 1
    store.scan(from: from, upTo: upTo, reverse: reverse) {
      cost += 1
      return $1.isEmpty || body($0, $1)
    }
  }
}
