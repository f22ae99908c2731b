// TableFiles: writes history files as releases 0.2 and 0.3 did, and archives history into memory.

import CRocksDB
import Disk
import Wire

@testable import Storage

extension StateStore {
  /// Adds a history file. It replaces the files of any earlier `moves`, like a merge.
  func addHistoryFile(_ rows: [RowChange], moves: ClosedRange<UInt32>? = nil) throws {
    let moves = moves ?? history.nextMove...history.nextMove
    let writer = try TableWriter(history.temporary(moves), cache: history.cache)
    for row in rows { try writer.put(row) }
    try writer.finish()
    _ = try history.take(writer.path, moves: moves)
    try listHistory()
    try history.removeReplaced()
  }

  /// Replaces the segment files from before `end` with a history file.
  func convertSegments(before end: Int64) throws {
    let old = Array(segments.entries.filter { $0.series == .history }.prefix { $0.stamp < end })
    guard !old.isEmpty else { return }
    var rows = try MergedRows(old)
    try addHistoryFile(try rows.copyRows(.max).map { RowChange(key: $0.key, value: $0.value) })
    try changeCatalog { entries, _ in
      entries.removeAll { entry in old.contains { $0.file === entry.file } }
    }
    try flush()
  }

  /// Runs one pass of the scrub, up to any damage that needs a new store.
  func scrubFully() {
    var cursor = StateScrubCursor()
    while cursor.rounds == 0, stateDamage == nil { try? scrub(&cursor, bytes: 1 << 20) }
  }

  /// Compacts all of RocksDB's tables.
  func compact() { rocksdb_compact_range(opened, nil, 0, nil, 0) }

  /// Runs a read, and fetches each archive block that it needs from `objects`.
  func fetching<Value>(from objects: [String: [UInt8]], _ read: () throws -> Value) throws -> Value
  {
    while true {
      do { return try read() } catch let error as StorageError {
        guard let block = error.missing, let object = objects[block.object] else { throw error }
        try archiveCache.keep(block, Array(object[block.offset...].prefix(block.length)))
      }
    }
  }
}
