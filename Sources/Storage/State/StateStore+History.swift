// StateStore+History: reads that combine the store with its history files, and the operations that
// move, merge and archive history.
//
// Not here: the history files themselves (HistoryFiles), which rows are old (Market).

import CRocksDB
import Wire

extension StateStore {
  private static let rowsPerStep = 2000

  public func row(_ key: [UInt8]) throws(StorageError) -> [UInt8]? {
    if let value = try ownRow(key) { return value }
    return try recordingCorruption { () throws(StorageError) in try history.row(key) }
  }

  public func scan(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    let old = history.walk(from: from, upTo: upTo, reverse: reverse)
    try scan(with: old, from: from, upTo: upTo, reverse: reverse, body)
  }

  public func scanLocal(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    let old = history.walk(from: from, upTo: upTo, reverse: reverse, isLocal: true)
    try scan(with: old, from: from, upTo: upTo, reverse: reverse, body)
  }

  private func scan(
    with old: HistoryIterator?, from: [UInt8], upTo: [UInt8], reverse: Bool,
    _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    guard let old else { return try scanOwn(from: from, upTo: upTo, reverse: reverse, body) }
    var goesOn = true
    var failure: StorageError?
    try scanOwn(from: from, upTo: upTo, reverse: reverse) { key, value in
      do throws(StorageError) {
        while goesOn, let row = try old.next(before: key) { goesOn = body(row.key, row.value) }
      } catch {
        (goesOn, failure) = (false, error)
      }
      guard goesOn else { return false }
      old.skip(key)
      goesOn = body(key, value)
      return goesOn
    }
    if let failure { throw failure }
    while goesOn, let row = try old.next() { goesOn = body(row.key, row.value) }
    try recordingCorruption { () throws(StorageError) in try old.check() }
  }

  /// The cache to fill when a read reports a missing block (`StorageError.missing`).
  public var archiveCache: ArchiveCache { history.archive }

  /// The total size of the history files.
  public var historyBytes: Int { history.bytes }

  /// Starts copying rows into a new history file. The rows stay in the store until the caller
  /// deletes them, and are readable throughout. Call this only from the thread that takes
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
      history, moves: move...move, bytesMax: history.options.historyFileBytes,
      keep: { () throws(StorageError) in try self.flush() }, { try next(own) })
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
    let rows = HistoryIterator(files)
    return try HistoryFileWriter(history, moves: old.moves.lowerBound...new.moves.upperBound) {
      let next = try self.recordingCorruption { () throws(StorageError) in
        try rows.next(Self.rowsPerStep)
      }
      return next.isEmpty ? nil : next.map { RowChange(key: $0.key, value: $0.value) }
    }
  }

  /// Starts archiving the oldest unarchived history file. Returns `nil` until some file reaches
  /// `bytesMin`. Call this from the same thread as `moveToHistory`.
  ///
  /// - Parameter series: returns the series of a key, or `nil` if the row must stay on local disk.
  public func archiveHistory(
    bytesMin: Int, series: @escaping (_ key: [UInt8]) -> RowSeries?
  ) throws(StorageError) -> ArchiveWriter? {
    guard let file = history.nextToArchive(bytesMin: bytesMin) else { return nil }
    let rows = HistoryIterator([file])
    return try ArchiveWriter(file, of: history, series: series) { limit throws(StorageError) in
      try self.recordingCorruption { () throws(StorageError) in try rows.next(limit) }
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

  /// Runs a history read and records any corruption. A node that discards the store fetches the
  /// history files from a peer as well.
  func recordingCorruption<T>(_ read: () throws(StorageError) -> T) throws(StorageError) -> T {
    do throws(StorageError) { return try read() } catch {
      note(error)
      throw error
    }
  }
}

/// A view of a store that excludes its history files.
private final class OwnRows: RowReader {
  private let store: StateStore

  init(_ store: StateStore) { self.store = store }

  func row(_ key: [UInt8]) throws -> [UInt8]? { try store.ownRow(key) }

  func scan(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    try store.scanOwn(from: from, upTo: upTo, reverse: reverse, fillsCache: false, body)
  }
}
