// RocksRows: wrappers for RocksDB's write batches and iterators.
//
// Invariant: a cursor does not outlive the read that created it, or RocksDB would abort on close.
// Not here: the database and its errors (StateStore).

import CRocksDB
import Disk

/// Changes to RocksDB's rows that are written atomically.
struct RocksBatch: ~Copyable {
  let handle: OpaquePointer = rocksdb_writebatch_create()
  /// The deleted key ranges.
  private(set) var removed: [(from: [UInt8], upTo: [UInt8])] = []

  deinit { rocksdb_writebatch_destroy(handle) }

  /// Adds a change. A `nil` value deletes the row.
  func add(_ key: RawBytes, _ value: RawBytes?) {
    guard let value else { return rocksdb_writebatch_delete(handle, key.characters, key.count) }
    rocksdb_writebatch_put(handle, key.characters, key.count, value.characters, value.count)
  }

  func add(_ record: RowRecord) { add(record.key, record.value) }

  func put(_ key: [UInt8], _ value: [UInt8]) {
    key.withUnsafeBytes { key in value.withUnsafeBytes { add(key, $0) } }
  }

  /// Deletes the rows with `from <= key < upTo`.
  mutating func remove(from: [UInt8], upTo: [UInt8]) {
    guard from.lexicographicallyPrecedes(upTo) else { return }
    from.withRocksBytes { low, lowCount in
      upTo.withRocksBytes { high, highCount in
        rocksdb_writebatch_delete_range(handle, low, lowCount, high, highCount)
      }
    }
    removed.append((from, upTo))
  }
}

/// A cursor over RocksDB's rows as they were when it was created.
final class RocksCursor: RowCursor {
  private let store: StateStore
  private let options: OpaquePointer = rocksdb_readoptions_create()
  private let iterator: OpaquePointer

  init(_ store: StateStore, _ range: KeyRange, fillsCache: Bool = true) throws(StorageError) {
    self.store = store
    rocksdb_readoptions_set_fill_cache(options, fillsCache ? 1 : 0)
    rocksdb_readoptions_set_iterate_lower_bound(options, range.from.characters, range.from.count)
    rocksdb_readoptions_set_iterate_upper_bound(options, range.upTo.characters, range.upTo.count)
    iterator = rocksdb_create_iterator(store.opened, options)
    super.init(range)
    if range.isReverse {
      rocksdb_iter_seek_to_last(iterator)
    } else {
      rocksdb_iter_seek_to_first(iterator)
    }
    try read()
  }

  deinit {
    rocksdb_iter_destroy(iterator)
    rocksdb_readoptions_destroy(options)
  }

  override func advance() throws(StorageError) {
    if range.isReverse { rocksdb_iter_prev(iterator) } else { rocksdb_iter_next(iterator) }
    try read()
  }

  private func read() throws(StorageError) {
    if showRow(of: iterator) { return }
    try store.call("cannot scan") { rocksdb_iter_get_error(iterator, &$0) }
  }
}

extension RowCursor {
  /// Makes a RocksDB iterator's row the current one.
  ///
  /// - Returns: `false` if the iterator has ended or failed, which ends the cursor.
  final func showRow(of iterator: OpaquePointer) -> Bool {
    guard rocksdb_iter_valid(iterator) != 0 else {
      end()
      return false
    }
    var (keyCount, valueCount) = (0, 0)
    let key = rocksdb_iter_key(iterator, &keyCount)
    let value = rocksdb_iter_value(iterator, &valueCount)
    show(RawBytes(start: key, count: keyCount), RawBytes(start: value, count: valueCount))
    return true
  }
}

extension UnsafeRawBufferPointer {
  var characters: UnsafePointer<CChar>? {
    baseAddress?.assumingMemoryBound(to: CChar.self)
  }
}
