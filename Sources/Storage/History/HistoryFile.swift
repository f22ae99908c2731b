// HistoryFile: one table file of rows moved out of the state store, and a cursor over it.
//
// Invariant: once it has its final name the file is immutable, and it stays readable while
// referenced.
// Not here: the set of files (HistoryFiles), writing them (TableWriter).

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
  let contents: ImmutableFile
  var bytes: Int { contents.bytes }
  /// The distinct first bytes of the file's keys.
  private(set) var prefixes: Set<UInt8> = []
  fileprivate let file: OpaquePointer
  private let knownChecksum: Mutex<UInt128?>

  /// - Parameter listed: the file's entry in the catalog, if it has one.
  init(
    path: String, moves: ClosedRange<UInt32>, isArchived: Bool, listed: HistoryCatalog.Entry? = nil,
    cache: OpaquePointer
  ) throws(StorageError) {
    self.path = path
    self.moves = moves
    self.isArchived = isArchived
    contents = try ImmutableFile(path, bytes: listed?.bytes)
    knownChecksum = Mutex(listed?.checksum == 0 ? nil : listed?.checksum)
    let settings = RocksSettings.makeForHistory(cache: cache)
    defer { rocksdb_options_destroy(settings) }
    var failure: UnsafeMutablePointer<CChar>?
    guard let file = cr_file_open(UnsafeMutableRawPointer(settings), path, &failure) else {
      throw Self.error(path, "cannot be opened", failure)
    }
    self.file = file
    if let listed { prefixes = Set(listed.kinds) } else { prefixes = Set(try findKinds()) }
  }

  /// Reads the distinct first bytes of the keys. A corrupt block is assumed to hold every kind that it could.
  private func findKinds() throws(StorageError) -> [UInt8] {
    var kinds: [UInt8] = []
    var next: UInt8 = 0
    while next < .max {
      do {
        guard let kind = try HistoryCursor(self, KeyRange(from: [next])).firstByte else { break }
        kinds.append(kind)
        next = kind + 1
      } catch {
        guard error.isCorruption else { throw error }
        contents.note(error)
        if FileSeries.history.kinds.contains(next) { kinds.append(next) }
        next += 1
      }
    }
    return kinds
  }

  deinit { cr_file_close(file) }

  /// Returns a cursor over a key range.
  ///
  /// - Parameter archive: the cache of fetched blocks, or `nil` to skip archived rows.
  func cursor(
    _ range: KeyRange = KeyRange(), archive: ArchiveCache? = nil
  ) throws(StorageError) -> RowCursor {
    isArchived ? try ArchiveCursor(self, archive, range) : try HistoryCursor(self, range)
  }

  /// Verifies the checksum of every block.
  func check() throws(StorageError) {
    guard let failure = cr_file_check(file) else { return }
    throw Self.error(path, "failed verification", failure)
  }

  var catalogEntry: HistoryCatalog.Entry {
    HistoryCatalog.Entry(
      name: contents.name, bytes: bytes, checksum: listedChecksum ?? 0, kinds: prefixes.sorted())
  }

  /// The `FileChecksum`, if it is known.
  var listedChecksum: UInt128? { knownChecksum.withLock { $0 } }

  /// Returns the `FileChecksum`. If it is not known yet, verifies and reads the whole file.
  func checksum() throws(StorageError) -> UInt128 {
    if let listedChecksum { return listedChecksum }
    try check()
    let found = try contents.checksum()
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

/// A cursor over the table of one history file.
final class HistoryCursor: RowCursor {
  private let file: HistoryFile
  private let iterator: OpaquePointer

  init(_ file: HistoryFile, _ range: KeyRange) throws(StorageError) {
    self.file = file
    iterator = OpaquePointer(cr_file_rows(file.file))
    super.init(range)
    if range.isReverse {
      rocksdb_iter_seek_for_prev(iterator, range.upTo.characters, range.upTo.count)
    } else {
      rocksdb_iter_seek(iterator, range.from.characters, range.from.count)
    }
    try read()
    // A reverse seek can land on `upTo`, which the range excludes.
    if current.state == .row, compareKeys(current.key, range.upTo) == 0 { try advance() }
  }

  deinit { rocksdb_iter_destroy(iterator) }

  /// The first byte of the current key, or `nil` at the end.
  var firstByte: UInt8? { current.state == .row ? current.key.first : nil }

  /// Decodes the current row of an archive index. Returns `nil` at the end.
  func indexEntry() throws(StorageError) -> IndexEntry? {
    defer { withExtendedLifetime(self) {} }
    guard case (.row, let key, let value?) = current else { return nil }
    do throws(WireError) {
      return try IndexEntry(key: Array(key), encoded: Array(value))
    } catch {
      throw StorageError(file.path, "has an unknown entry (\(error))")
    }
  }

  override func advance() throws(StorageError) {
    if range.isReverse { rocksdb_iter_prev(iterator) } else { rocksdb_iter_next(iterator) }
    try read()
  }

  private func read() throws(StorageError) {
    if showRow(of: iterator) { return }
    // Without this check, a corrupt block would look like the end of the rows.
    var failure: UnsafeMutablePointer<CChar>?
    rocksdb_iter_get_error(iterator, &failure)
    guard let failure else { return }
    defer { rocksdb_free(failure) }
    throw StorageError(file.path, "older history cannot be read", rocksDB: String(cString: failure))
  }
}

typealias HistoryRow = (key: [UInt8], value: [UInt8])

extension MergedRows {
  /// Returns copies of up to `limit` more rows, or none at the end.
  mutating func copyRows(_ limit: Int) throws(StorageError) -> [HistoryRow] {
    var rows: [HistoryRow] = []
    while rows.count < limit, let (key, value) = try next() {
      if let value { rows.append((Array(key), Array(value))) }
    }
    return rows
  }
}
