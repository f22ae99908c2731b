// StateStore+Catalogs: checks the store's files against the three catalogs that list them: RocksDB's manifest, and
// the rows of the segment files and history files.
//
// Invariant: a store does not open, and no snapshot of it is made, while a listed file is missing.
// Not here: the formats (SegmentCatalog, HistoryCatalog), corrupt blocks (StateStore+Damage).

import CRocksDB
import Disk

extension StateStore {
  /// Opens the listed files, and lists the history files that were written since.
  func loadCatalogs() throws(StorageError) {
    try segments.load(
      try ownRow(SegmentCatalog.key), version: try ownRow(SegmentCatalog.versionKey),
      starts: try ownRow(SegmentCatalog.startsKey), from: path, isReadOnly: isReadOnly)
    let listed = try HistoryCatalog.decode(try ownRow(HistoryCatalog.key), of: path)
    try history.load(listed, isReadOnly: isReadOnly)
    try compareChecksums(bytesMax: ImmutableFile.comparedBytesMax)
    // The row becomes durable with the next flush. Until then, every start writes it again.
    if !isReadOnly, history.listing != listed { try listHistory() }
  }

  /// Writes the current list of history files.
  func listHistory(except name: String? = nil) throws(StorageError) {
    let files = history.listing.filter { $0.name != name }
    try writeBatch { $0.put(HistoryCatalog.key, HistoryCatalog.encode(files)) }
  }

  /// Throws if a file of up to `bytesMax` has been replaced by another one of the same size.
  func compareChecksums(bytesMax: Int) throws(StorageError) {
    for entry in segments.entries where entry.bytes <= bytesMax {
      try entry.file.contents.requireListed(entry.checksum) { () throws(StorageError) in
        _ = try entry.file.verify()
      }
    }
    for file in history.inUse where file.bytes <= bytesMax {
      guard let listed = file.listedChecksum else { continue }
      try file.contents.requireListed(listed, verify: file.check)
    }
  }

  /// Checks that every listed file is still in the directory with its size. A segment or history file that was
  /// deleted or replaced is written again from its open handle. Call this from the thread that takes snapshots.
  ///
  /// - Returns: the paths of the restored files.
  /// - Throws: if a file cannot be restored. Any corruption is recorded in `damage`.
  /// - Complexity: O(files), plus the bytes of the restored files and of one history file without a checksum.
  @discardableResult
  public func checkFiles() throws(StorageError) -> [String] {
    try recordingCorruption { () throws(StorageError) in
      var restored: [String] = []
      func restore(where isIncluded: (FileSeries) -> Bool) throws(StorageError) {
        // A file is not removed while it is referenced.
        for entry in segments.entries where isIncluded(entry.series) {
          if try entry.file.contents.restoreIfLost({ entry.checksum }) {
            restored.append(entry.file.path)
          }
        }
      }
      try restore { $0 != .events }
      try eventWriter.withLock { _ throws(StorageError) in try restore { $0 == .events } }
      for file in history.inUse where try file.contents.restoreIfLost(file.checksum) {
        try history.reopen(file)
        restored.append(file.path)
      }
      try checkTableSizes()
      if let file = history.inUse.first(where: {
        $0.listedChecksum == nil && $0.contents.damage == nil
      }) {
        _ = try file.checksum()
        try listHistory()
      }
      return restored
    }
  }

  private func checkTableSizes() throws(StorageError) {
    for table in liveTables {
      let found = try ImmutableFile.status(table.path)
      // A compaction may have removed the table since it was listed.
      guard found?.st_size != table.bytes, liveTables.contains(where: { $0 == table }) else {
        continue
      }
      guard let found else { throw StorageError(table.path, "is missing", isCorruption: true) }
      throw ImmutableFile.wrongSize(table.path, found.st_size, table.bytes)
    }
  }

  /// RocksDB's table files.
  var liveTables: [(path: String, number: UInt64, bytes: Int)] {
    let files = rocksdb_livefiles(opened)
    defer { rocksdb_livefiles_destroy(files) }
    return (0..<rocksdb_livefiles_count(files)).map { position in
      // The name has the form /000012.sst.
      let name = String(cString: rocksdb_livefiles_name(files, position))
      return (
        path + name, UInt64(name.filter(\.isNumber)) ?? 0, rocksdb_livefiles_size(files, position)
      )
    }
  }
}
