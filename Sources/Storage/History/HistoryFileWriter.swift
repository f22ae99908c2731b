// HistoryFileWriter: writes a history file in small steps, so that the caller can do other work in
// between.
//
// Invariant: reads never see an unfinished file, and the next start removes it.
// Not here: the set of files (HistoryFiles), selecting the rows (StateStore+History).

import CRocksDB
import Disk
import Wire

/// A history file that is being written.
public final class HistoryFileWriter {
  private let store: StateStore
  private let moves: ClosedRange<UInt32>
  private let next: () throws -> [RowChange]?
  private let keep: () throws(StorageError) -> Void
  private let release: () throws(StorageError) -> Void
  private let bytesMax: Int
  private let writer: TableWriter
  /// The number of rows written so far.
  public private(set) var count = 0
  /// The uncompressed size of those rows.
  private var bytes = 0
  /// Whether the file reached its size limit. Any remaining rows go into another file.
  public private(set) var isFull = false
  /// The cursor from which `take` reads the finished file.
  private var written: MergedRows?

  /// Starts writing a history file.
  ///
  /// - Parameters:
  ///   - keep: makes the source of the rows durable. Called before the file becomes visible.
  ///   - release: removes the source of the rows. Called once the file is visible and listed.
  ///   - next: returns the next rows in key order, or `nil` at the end.
  init(
    _ store: StateStore, moves: ClosedRange<UInt32>, bytesMax: Int = .max,
    keep: @escaping () throws(StorageError) -> Void = {},
    release: @escaping () throws(StorageError) -> Void = {},
    _ next: @escaping () throws -> [RowChange]?
  ) throws(StorageError) {
    self.store = store
    self.bytesMax = bytesMax
    self.moves = moves
    self.next = next
    self.keep = keep
    self.release = release
    writer = try TableWriter(store.history.temporary(moves), cache: store.history.cache)
  }

  /// Writes the next rows. After the last step, the file is durable and visible to all reads.
  ///
  /// - Returns: whether there is more to do.
  public func step() throws -> Bool {
    if !isFull, let rows = try next() {
      for row in rows {
        try writer.put(row)
        bytes += row.key.count + (row.value?.count ?? 0)
      }
      count += rows.count
      isFull = bytes >= bytesMax
      return true
    }
    // RocksDB cannot finish an empty table file.
    guard count > 0 else { return false }
    try writer.finish()
    try keep()
    written = try MergedRows(history: [try store.history.take(writer.path, moves: moves)])
    try store.listHistory()
    try release()
    return false
  }

  /// Returns up to `limit` more rows from the finished file, or none at the end. Pass them to
  /// `StateStore.forget`.
  public func take(_ limit: Int) throws(StorageError) -> [RowChange] {
    try written?.copyRows(limit).map { RowChange(key: $0.key, value: $0.value) } ?? []
  }
}

/// Writes one table file. Deletes it on deallocation unless it has been renamed.
final class TableWriter {
  let path: String
  private let settings: OpaquePointer
  private let environment: OpaquePointer
  private let writer: OpaquePointer

  init(_ path: String, cache: OpaquePointer) throws(StorageError) {
    self.path = path
    settings = RocksSettings.makeForHistory(cache: cache)
    environment = rocksdb_envoptions_create()
    writer = rocksdb_sstfilewriter_create(environment, settings)
    try call { rocksdb_sstfilewriter_open(writer, path, &$0) }
  }

  deinit {
    rocksdb_sstfilewriter_destroy(writer)
    rocksdb_envoptions_destroy(environment)
    rocksdb_options_destroy(settings)
    try? LinuxDisk().remove(path)
  }

  func put(_ row: RowChange) throws(StorageError) {
    try call { failure in
      row.key.withRocksBytes { key, keyCount in
        (row.value ?? []).withRocksBytes { value, valueCount in
          rocksdb_sstfilewriter_put(writer, key, keyCount, value, valueCount, &failure)
        }
      }
    }
  }

  /// Makes the file durable.
  func finish() throws(StorageError) { try call { rocksdb_sstfilewriter_finish(writer, &$0) } }

  private func call(
    _ body: (inout UnsafeMutablePointer<CChar>?) -> Void
  ) throws(StorageError) {
    var failure: UnsafeMutablePointer<CChar>?
    body(&failure)
    guard let failure else { return }
    defer { rocksdb_free(failure) }
    throw StorageError(path, "cannot be written", rocksDB: String(cString: failure))
  }
}
