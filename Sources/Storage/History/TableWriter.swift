// TableWriter: writes an archive index, or the replacement of a damaged history file.
//
// Invariant: reads never see an unfinished file, and the next start removes it.
// Not here: the set of files (HistoryFiles), the rows (ArchiveWriter, FileRewrite).

import CRocksDB
import Disk
import Wire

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
