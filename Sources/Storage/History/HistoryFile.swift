// HistoryFile: one table file of rows moved out of the state store, and a cursor over it.
//
// Invariant: once it has its final name the file is immutable, and it stays readable while
// referenced.
// Not here: the set of files (HistoryFiles), writing them (HistoryFileWriter).

import CRocksCheck
import CRocksDB
import Disk
import Glibc
import Synchronization
import Wire

/// An open history file: a RocksDB table of sorted, compressed and checksummed rows.
final class HistoryFile: @unchecked Sendable {  // RocksDB synchronises itself
  let path: String
  /// The numbers of the moves whose rows this file holds. A move is one transfer of old rows out of
  /// the state store.
  let moves: ClosedRange<UInt32>
  /// Whether the file is only an index, with most of its rows in the archive (`ArchiveBlock`).
  let isArchived: Bool
  let bytes: Int
  /// The distinct first bytes of the file's keys.
  private(set) var prefixes: Set<UInt8> = []
  fileprivate let file: OpaquePointer
  private let knownChecksum = Mutex<UInt128?>(nil)

  init(
    path: String, moves: ClosedRange<UInt32>, isArchived: Bool, cache: OpaquePointer
  ) throws(StorageError) {
    self.path = path
    self.moves = moves
    self.isArchived = isArchived
    bytes = try LinuxDisk().open(path, writable: false).size()
    let settings = RocksSettings.makeForHistory(cache: cache)
    defer { rocksdb_options_destroy(settings) }
    var failure: UnsafeMutablePointer<CChar>?
    guard let file = cr_file_open(UnsafeMutableRawPointer(settings), path, &failure) else {
      throw Self.error(path, "cannot be opened", failure)
    }
    self.file = file
    let rows = HistoryCursor(self)
    rows.seek(from: [0], upTo: [0xFF], reverse: false)
    while let prefix = rows.key.first {
      prefixes.insert(prefix)
      rows.seek(from: [prefix + 1], upTo: [0xFF], reverse: false)
    }
    try rows.check()
  }

  deinit { cr_file_close(file) }

  /// Verifies the checksum of every block.
  func check() throws(StorageError) {
    guard let failure = cr_file_check(file) else { return }
    throw Self.error(path, "failed verification", failure)
  }

  /// Returns the `FileChecksum`. The first call verifies and reads the whole file.
  func checksum() throws(StorageError) -> UInt128 {
    if let known = knownChecksum.withLock({ $0 }) { return known }
    try check()
    let found = try FileChecksum.of(try LinuxDisk().open(path, writable: false)).checksum
    knownChecksum.withLock { $0 = found }
    return found
  }

  private static func error(
    _ path: String, _ message: String, _ failure: UnsafeMutablePointer<CChar>?
  ) -> StorageError {
    guard let failure else { return StorageError(path, message) }
    defer { free(failure) }
    return StorageError(path, message, rocksDB: String(cString: failure))
  }
}

/// A cursor over one history file.
final class HistoryCursor: HistoryRowCursor {
  private let file: HistoryFile
  private let rows: OpaquePointer
  private var end: [UInt8] = []
  private var isReverse = false
  /// The current key. Empty when no rows remain.
  private(set) var key: [UInt8] = []

  init(_ file: HistoryFile) {
    self.file = file
    rows = OpaquePointer(cr_file_rows(file.file))
  }

  deinit { rocksdb_iter_destroy(rows) }

  /// Seeks to the first row with `from <= key < upTo`, or to the last such row if `reverse` is set.
  func seek(from: [UInt8], upTo: [UInt8], reverse: Bool) {
    isReverse = reverse
    end = reverse ? from : upTo
    if reverse {
      upTo.withRocksBytes { rocksdb_iter_seek_for_prev(rows, $0, $1) }
      read()
      if key == upTo { next() }
    } else {
      from.withRocksBytes { rocksdb_iter_seek(rows, $0, $1) }
      read()
    }
  }

  func next() {
    if isReverse { rocksdb_iter_prev(rows) } else { rocksdb_iter_next(rows) }
    read()
  }

  var value: [UInt8] {
    var count = 0
    let start = rocksdb_iter_value(rows, &count)
    return [UInt8](UnsafeRawBufferPointer(start: start, count: count))
  }

  func row() -> HistoryRow? { (key, value) }

  func skip(_ passed: [UInt8]) { if key == passed { next() } }

  func check() throws(StorageError) {
    var failure: UnsafeMutablePointer<CChar>?
    rocksdb_iter_get_error(rows, &failure)
    guard let failure else { return }
    defer { rocksdb_free(failure) }
    throw StorageError(file.path, "older history cannot be read", rocksDB: String(cString: failure))
  }

  private func read() {
    key.removeAll(keepingCapacity: true)
    guard rocksdb_iter_valid(rows) != 0 else { return }
    var count = 0
    let start = rocksdb_iter_key(rows, &count)
    key.append(contentsOf: UnsafeRawBufferPointer(start: start, count: count))
    let isOver =
      isReverse ? key.lexicographicallyPrecedes(end) : !key.lexicographicallyPrecedes(end)
    if isOver { key.removeAll(keepingCapacity: true) }
  }
}
