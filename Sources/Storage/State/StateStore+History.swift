// StateStore+History: moves old rows from RocksDB and from segment files to history files, and merges
// and archives those.
//
// Not here: the history files themselves (HistoryFiles), which rows are old (Market).

import CRocksDB
import Disk
import Wire

extension StateStore {
  private static let rowsPerStep = 2000

  /// The cache to fill when a read reports a missing block (`StorageError.missing`).
  public var archiveCache: ArchiveCache { history.archive }

  /// The total size of the history files, and of the segment files that hold orders and trades.
  public var historyBytes: Int {
    segments.entries.reduce(history.bytes) { $0 + ($1.series == .history ? $1.bytes : 0) }
  }

  /// Starts copying RocksDB's rows into a new history file. The rows stay there until the caller
  /// passes them to `forget`, and are readable throughout. Call this only from the thread that takes
  /// snapshots.
  ///
  /// - Parameter next: returns the next rows to move, in key order, or `nil` when there are no
  ///   more. They must be rows that the exchange never deletes.
  public func moveToHistory(
    _ next: @escaping (_ rows: any RowReader) throws -> [RowChange]?
  ) throws(StorageError) -> HistoryFileWriter {
    let own = OwnRows(self)
    let move = history.nextMove
    // Flush first. If a crash left the store older than its history files, it would mistake old
    // trades for the latest ones.
    return try HistoryFileWriter(
      self, moves: move...move, bytesMax: history.options.historyFileBytes,
      keep: { () throws(StorageError) in try self.flush() }, { try next(own) })
  }

  /// Deletes rows from RocksDB that were copied to a history file, unless they have changed. An
  /// unreadable row stays and is moved again.
  public func forget(_ moved: [RowChange]) throws(StorageError) {
    try writeBatch { batch in
      for row in moved {
        guard let value = try? ownRow(row.key), value == row.value else { continue }
        row.key.withUnsafeBytes { batch.add($0, nil) }
      }
    }
  }

  /// Starts replacing the oldest segment files with a history file. Returns `nil` if no file holds
  /// only history from before `end`, or there is no space. Call this from the same thread as
  /// `moveToHistory`.
  ///
  /// - Parameter hasCapacity: returns whether the disk has space for the given number of bytes.
  public func moveSegmentsToHistory(
    before end: Int64, _ hasCapacity: (_ bytes: Int) -> Bool = { _ in true }
  ) throws(StorageError) -> HistoryFileWriter? {
    let claim = segments.claim(.history) { files in
      var (chosen, bytes): ([SegmentEntry], Int) = ([], 0)
      for file in files {
        guard let file, file.stamp < end, hasCapacity(bytes + file.bytes),
          chosen.isEmpty || bytes + file.bytes <= options.historyFileBytes
        else { break }
        chosen.append(file)
        bytes += file.bytes
      }
      return chosen
    }
    guard let claim else { return nil }
    // RocksDB may have older versions of the rows, which would hide those in a history file.
    var inherited: [UInt8] = []
    for kind in FileSeries.history.kinds where try hasOwnRows(kind: kind) { inherited.append(kind) }
    var from: [UInt8] = []
    let move = history.nextMove
    return try HistoryFileWriter(
      self, moves: move...move, keep: { () throws(StorageError) in try self.flush() },
      release: { () throws(StorageError) in
        try self.changeCatalog { entries, batch in
          entries.removeAll { entry in claim.entries.contains { $0.file === entry.file } }
          for kind in inherited { batch.remove(from: [kind], upTo: [kind + 1]) }
        }
        try self.flush()
      },
      {
        let rows = try self.recordingCorruption { () throws(StorageError) in
          try self.rows(in: claim.entries, andOwn: inherited, from: from)
        }
        guard let last = rows.last else { return nil }
        from = last.key + [0]
        return rows
      })
  }

  /// Returns the next rows of some segment files and of some kinds in RocksDB.
  private func rows(
    in files: [SegmentEntry], andOwn kinds: [UInt8], from: [UInt8]
  ) throws(StorageError) -> [RowChange] {
    var cursors: [RowCursor] = []
    for entry in files.reversed() { cursors.append(try entry.cursor(KeyRange(from: from), nil)) }
    for kind in kinds where kind >= from.first ?? 0 {
      let range = KeyRange(from: kind == from.first ? from : [kind], upTo: [kind + 1])
      cursors.append(try RocksCursor(self, range, fillsCache: false))
    }
    var rows: [RowChange] = []
    try Self.scan(cursors, reverse: false) { key, value in
      rows.append(RowChange(key: key, value: value))
      return rows.count < Self.rowsPerStep
    }
    return rows
  }

  /// Starts merging the two newest history files. Returns `nil` if no merge is due or there is no
  /// space. Call this from the same thread as `moveToHistory`.
  ///
  /// - Parameter hasCapacity: returns whether the disk has space for the given number of bytes.
  public func mergeHistory(
    _ hasCapacity: (_ bytes: Int) -> Bool = { _ in true }
  ) throws(StorageError) -> HistoryFileWriter? {
    try history.removeReplaced()
    let files = history.mergeCandidates
    guard let new = files.first, let old = files.last, hasCapacity(new.bytes + old.bytes) else {
      return nil
    }
    var rows = try recordingCorruption { () throws(StorageError) in try MergedRows(history: files) }
    return try HistoryFileWriter(self, moves: old.moves.lowerBound...new.moves.upperBound) {
      let next = try self.recordingCorruption { () throws(StorageError) in
        try rows.copyRows(Self.rowsPerStep)
      }
      return next.isEmpty ? nil : next.map { RowChange(key: $0.key, value: $0.value) }
    }
  }

  /// Starts archiving the oldest unarchived history file. Returns `nil` until some file reaches
  /// `bytesMin`. Call this from the same thread as `moveToHistory`.
  ///
  /// - Parameters:
  ///   - series: returns the series of a key, or `nil` if the row must stay on local disk.
  ///   - staysLocal: returns whether a row must stay on local disk because of its value.
  public func archiveHistory(
    bytesMin: Int, series: @escaping (_ key: [UInt8]) -> RowSeries?,
    staysLocal: @escaping (_ key: [UInt8], _ value: [UInt8]) -> Bool = { _, _ in false }
  ) throws(StorageError) -> ArchiveWriter? {
    guard let file = history.nextToArchive(bytesMin: bytesMin) else { return nil }
    var rows = try recordingCorruption { () throws(StorageError) in try MergedRows(history: [file])
    }
    let seriesOf = { (row: HistoryRow) in staysLocal(row.key, row.value) ? nil : series(row.key) }
    return try ArchiveWriter(file, of: self, series: seriesOf) { limit throws(StorageError) in
      try self.recordingCorruption { () throws(StorageError) in try rows.copyRows(limit) }
    }
  }

  /// Compacts a key range to reclaim the space of deleted rows. Until then, scans have to skip
  /// their tombstones.
  ///
  /// - Complexity: O(bytes of the store in that range).
  public func compact(from: [UInt8], upTo: [UInt8]) {
    let options: OpaquePointer = rocksdb_compactoptions_create()
    defer { rocksdb_compactoptions_destroy(options) }
    // Let automatic compactions run concurrently.
    rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0)
    from.withRocksBytes { low, lowCount in
      upTo.withRocksBytes { high, highCount in
        rocksdb_compact_range_opt(opened, options, low, lowCount, high, highCount)
      }
    }
  }

  /// Runs a read and records any corruption.
  func recordingCorruption<T: ~Copyable>(_ read: () throws(StorageError) -> T) throws(StorageError)
    -> T
  {
    do throws(StorageError) { return try read() } catch {
      note(error)
      throw error
    }
  }
}

/// A view of RocksDB's rows alone.
private final class OwnRows: RowReader {
  private let store: StateStore

  init(_ store: StateStore) { self.store = store }

  func row(_ key: [UInt8]) throws -> [UInt8]? { try store.ownRow(key) }

  func scan(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    guard from.lexicographicallyPrecedes(upTo) else { return }
    let range = KeyRange(from: from, upTo: upTo, reverse: reverse)
    try StateStore.scan([try RocksCursor(store, range, fillsCache: false)], reverse: reverse, body)
  }
}
