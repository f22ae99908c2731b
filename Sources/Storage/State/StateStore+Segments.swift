// StateStore+Segments: commits a row buffer to segment files and RocksDB.
//
// A commit sorts the buffer, writes and syncs one file per series, syncs the directory, and then writes
// the other rows and the new catalog in one batch. Events arrive in key order, so from version 2 they
// continue the newest event file and need no merge. A crash before the batch is flushed leaves unlisted
// bytes, and the node replays the buffer from the Raft log.
// Not here: collecting rows (StoreBuffer), merging files (SegmentMerge).

import CRocksDB
import Disk
import Glibc
import Wire

extension StateStore {
  /// The size at which an event file ends. Its space is freed only when all of it has expired.
  static let eventFileBytes = 512 << 20
  /// The commits after which an event file ends, because each leaves an outdated root in it.
  private static let eventCommitsMax = 256

  /// Stores a row buffer atomically. It is visible on return and durable after the next flush. After
  /// an error nothing has changed, so the commit can be retried.
  func commit(_ buffer: RowBuffer) throws(StorageError) {
    var version = segments.version
    if version.number < 2, buffer.segmentVersion >= 2 {
      version.candlesSince =
        buffer.stamp > 0 ? buffer.stamp : (segments.entries.map(\.stamp).max() ?? 0) + 1
    }
    version.number = max(version.number, buffer.segmentVersion)
    let records = try rocksRecords(buffer, version.number)
    func addRows(to batch: inout RocksBatch) {
      for record in records.joined() { batch.add(record) }
      for range in buffer.removed { batch.remove(from: range.from, upTo: range.upTo) }
    }
    defer { withExtendedLifetime(buffer) {} }
    guard version.number > 0 else { return try writeBatch(addRows) }
    try eventWriter.withLock { open throws(StorageError) in
      var events = open.take()
      let before = segments.entries.last { $0.series == .events }
      let written = try writeFiles(buffer, version.number, &events)
      let continued = written.first { $0.file.number == before?.file.number }
      let added = written.filter { $0.file !== continued?.file }
      do throws(StorageError) {
        try changeCatalog(adding: added, version) { entries, batch in
          if let continued { Self.extend(to: continued, in: &entries) }
          entries += added
          addRows(to: &batch)
          for range in buffer.removed {
            Self.remove(from: range.from, upTo: range.upTo, in: &entries)
          }
        }
      } catch {
        if let before, continued != nil { _ = truncate(before.file.path, before.bytes) }
        throw error
      }
      // Events expire once a day. A file that spans days would keep expired ones on disk.
      if version.number >= 2, buffer.removed.isEmpty { open = events.take() }
    }
  }

  /// Returns a writer for a new file.
  ///
  /// - Parameter bytes: the expected size of the file, if it is a copy of others.
  func makeWriter(_ series: FileSeries, bytes: Int = 0) throws(StorageError) -> SegmentWriter {
    let isLarge = bytes > options.largeFileBytes
    return try SegmentWriter(
      path, number: segments.takeNumber(), series: series, isCold: isLarge || series == .events,
      isDeep: isLarge && segments.version.number >= 2, options: options)
  }

  /// Changes the catalog and other rows in one batch.
  ///
  /// - Parameter files: new files, which are removed unless the new catalog lists them.
  func changeCatalog(
    adding files: [SegmentEntry] = [], _ version: SegmentVersion? = nil,
    _ change: (inout [SegmentEntry], inout RocksBatch) -> Void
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
      batch.put(SegmentCatalog.startsKey, SegmentCatalog.starts(of: entries))
      if let version, version.number >= 2, version != segments.version {
        batch.put(SegmentCatalog.versionKey, version.encoded)
      }
    } then: {
      segments.publish(entries, version ?? segments.version)
    }
    listed = entries
    options.reached(.catalogWritten)
  }

  /// Returns whether RocksDB has rows whose keys start with `kind`.
  func hasOwnRows(kind: UInt8) throws(StorageError) -> Bool {
    try RocksCursor(self, KeyRange(from: [kind], upTo: [kind + 1])).current.state == .row
  }

  /// Returns the changes that go to RocksDB, sorted by kind.
  private func rocksRecords(_ buffer: RowBuffer, _ version: UInt8) throws(StorageError)
    -> [[RowRecord]]
  {
    let inFiles = FileSeries.allCases.flatMap { $0.kinds(version: version) }
    var records = (UInt8.min...UInt8.max).filter { buffer.has(kind: $0) && !inFiles.contains($0) }
      .map(buffer.sorted)
    // Outcomes that were written before the store had segment files are deleted where they are.
    for kind in FileSeries.outcomes.kinds(version: version)
    where buffer.has(kind: kind) {
      guard try hasOwnRows(kind: kind) else { continue }
      records.append(buffer.sorted(kind: kind).filter { $0.value == nil })
    }
    return records
  }

  /// Writes one file per series. The events come last, because a continued file cannot be discarded.
  ///
  /// - Parameter events: the writer of the newest event file, if it may be continued.
  private func writeFiles(
    _ buffer: RowBuffer, _ version: UInt8, _ events: inout SegmentWriter?
  ) throws(StorageError) -> [SegmentEntry] {
    var files: [SegmentEntry] = []
    do throws(StorageError) {
      for series in [FileSeries.history, .outcomes, .events] {
        let kinds = series.kinds(version: version).filter(buffer.has).map(buffer.sorted)
        guard let first = kinds.first?.first else { continue }
        var writer =
          if series == .events, let open = resume(events.take(), at: first.key) { open } else {
            try makeWriter(series)
          }
        for records in kinds { try writer.add(records) }
        if let file = try writer.finish(tier: 0, since: buffer.firstStamp, stamp: buffer.stamp) {
          files.append(file)
        }
        if series == .events { events = consume writer }
      }
    } catch {
      discard(files)
      throw error
    }
    return files
  }

  /// Returns the writer if its file can be continued with `key`.
  private func resume(_ writer: consuming SegmentWriter?, at key: RawBytes) -> SegmentWriter? {
    guard let writer, let last = segments.entries.last(where: { $0.series == .events }) else {
      return nil
    }
    guard last.file.number == writer.number, last.bytes < Self.eventFileBytes,
      writer.finishCount < Self.eventCommitsMax, last.file.contents.damage == nil,
      last.file.lastKey.lexicographicallyPrecedes(key), writer.isUnchanged
    else { return nil }
    options.reached(.fileReopened)
    return writer
  }

  /// Replaces the entry of a file that has been continued.
  private static func extend(to longer: SegmentEntry, in entries: inout [SegmentEntry]) {
    guard let place = entries.firstIndex(where: { $0.file.number == longer.file.number }) else {
      preconditionFailure("the newest event file left the catalog during a commit")
    }
    if let damage = entries[place].file.contents.damage { longer.file.contents.note(damage) }
    let floor = entries[place].floor
    entries[place] = longer
    entries[place].floor = floor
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
