// StateStore+Segments: commits a row buffer to segment files and RocksDB.
//
// A commit writes and syncs one file per series, syncs the directory, and then writes the other rows
// and the new catalog in one batch. A crash before that batch is flushed leaves unlisted files, and
// the node replays the buffer from the Raft log.
// Not here: collecting rows (StoreBuffer), merging files (SegmentMerge).

import CRocksDB
import Disk
import Wire

extension StateStore {
  /// Stores a row buffer atomically. It is visible on return and durable after the next flush. After
  /// an error nothing has changed, so the commit can be retried.
  func commit(_ buffer: RowBuffer) throws(StorageError) {
    guard buffer.writesFiles || segments.isStored else {
      return try writeBatch { batch in
        for kind in UInt8.min...UInt8.max { buffer.forEach(kind: kind) { batch.add($0) } }
        for range in buffer.removed { batch.remove(from: range.from, upTo: range.upTo) }
      }
    }
    // Outcomes that were written before the store had segment files are deleted where they are.
    var inherited: [UInt8] = []
    for kind in FileSeries.allCases.filter(\.isShortLived).flatMap(\.kinds) {
      if buffer.has(kind: kind), try hasOwnRows(kind: kind) { inherited.append(kind) }
    }
    let files = try writeFiles(buffer)
    try changeCatalog(adding: files) { entries, batch in
      entries += files
      for kind in UInt8.min...UInt8.max
      where buffer.has(kind: kind) && !FileSeries.anyOverlaps(kind, kind) {
        buffer.forEach(kind: kind) { batch.add($0) }
      }
      for kind in inherited {
        buffer.forEach(kind: kind) { if $0.value == nil { batch.add($0) } }
      }
      for range in buffer.removed {
        batch.remove(from: range.from, upTo: range.upTo)
        Self.remove(from: range.from, upTo: range.upTo, in: &entries)
      }
    }
  }

  func makeWriter(_ series: FileSeries) throws(StorageError) -> SegmentWriter {
    try SegmentWriter(path, number: segments.takeNumber(), series: series, options: options)
  }

  /// Changes the catalog and other rows in one batch.
  ///
  /// - Parameter files: new files, which are removed unless the new catalog lists them.
  func changeCatalog(
    adding files: [SegmentEntry] = [], _ change: (inout [SegmentEntry], inout RocksBatch) -> Void
  ) throws(StorageError) {
    var listed: [SegmentEntry] = []
    defer { discard(files.filter { new in !listed.contains { $0.file === new.file } }) }
    if !files.isEmpty {
      try LinuxDisk().syncDirectory(path)
      options.reached(.directorySynced)
    }
    var entries: [SegmentEntry] = []
    try writeBatch { batch in
      entries = segments.entries
      change(&entries, &batch)
      batch.put(SegmentCatalog.key, segments.encode(entries))
    } then: {
      segments.publish(entries)
    }
    listed = entries
    options.reached(.catalogWritten)
  }

  /// Returns whether RocksDB has rows whose keys start with `kind`.
  func hasOwnRows(kind: UInt8) throws(StorageError) -> Bool {
    try RocksCursor(self, KeyRange(from: [kind], upTo: [kind + 1])).current.state == .row
  }

  private func writeFiles(_ buffer: RowBuffer) throws(StorageError) -> [SegmentEntry] {
    var files: [SegmentEntry] = []
    do throws(StorageError) {
      for series in FileSeries.allCases where series.kinds.contains(where: buffer.has) {
        var writer = try makeWriter(series)
        for kind in series.kinds {
          try buffer.forEach(kind: kind) { record throws(StorageError) in
            try writer.add(record.key, record.value)
          }
        }
        if let file = try writer.finish(tier: 0, stamp: buffer.stamp) { files.append(file) }
      }
    } catch {
      discard(files)
      throw error
    }
    return files
  }

  /// Removes files that were never listed. If that fails, the next start removes them.
  private func discard(_ files: [SegmentEntry]) {
    for entry in files { try? LinuxDisk().remove(entry.file.path) }
  }

  /// Deletes a key range from the files. It must include the start of each series that it overlaps.
  private static func remove(from: [UInt8], upTo: [UInt8], in entries: inout [SegmentEntry]) {
    let (low, high) = KeyRange(from: from, upTo: upTo).kinds
    for place in entries.indices.reversed() where entries[place].series.overlaps(low, high) {
      let start = RowKey.start(entries[place].series.kinds[0]).bytes
      precondition(!start.lexicographicallyPrecedes(from), "a series is deleted from its start")
      if entries[place].file.lastKey.lexicographicallyPrecedes(upTo) {
        entries.remove(at: place)
      } else if entries[place].floor.lexicographicallyPrecedes(upTo) {
        entries[place].floor = upTo
      }
    }
  }
}
