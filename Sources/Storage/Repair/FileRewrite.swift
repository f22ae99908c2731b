// FileRewrite: reads a damaged segment or history file and writes its replacement in the same format.
//
// Invariant: the replacement takes the place of the damaged file among the store's layers, or is discarded if that file
// has left the store meanwhile.
// Not here: finding and filling the gaps (FileRepair).

import Disk
import Wire

/// The format-specific part of a repair. Rows are written in key order.
protocol FileRewrite: AnyObject {
  var name: String { get }
  /// The first bytes of the keys that the file can hold, in ascending order.
  var kinds: [UInt8] { get }
  /// No row of the file precedes this key.
  var start: [UInt8] { get }
  /// A period of log time that includes all writes in the file.
  var times: ClosedRange<Int64> { get }

  /// Returns a cursor over the file's records.
  func cursor(from key: [UInt8]) throws(StorageError) -> RowCursor
  /// Writes a record that a cursor returned.
  func copy(_ record: HistoryRow) throws(StorageError)
  /// Returns the value that the store would have for a key without this file. A peer cannot tell which of its rows were
  /// in this file, so it also sends rows that other files hold.
  func otherValue(of key: [UInt8]) throws(StorageError) -> [UInt8]?
  /// Writes a row from a peer.
  func insert(_ row: HistoryRow) throws(StorageError)
  func finish() throws(StorageError)
}

/// The rewrite of a segment file.
final class SegmentRewrite: FileRewrite {
  let times: ClosedRange<Int64>
  private let store: StateStore
  private let entry: SegmentEntry
  private var writer: SegmentWriter

  init(_ entry: SegmentEntry, of store: StateStore) throws(StorageError) {
    let older = store.segments.entries.prefix { $0.file !== entry.file }
    let archived = try ArchivePeriods(of: store).ends.last?.stamp ?? 0
    let previous = older.last { $0.series == .history }?.stamp ?? archived
    // Two log entries can have one timestamp, so the periods of adjacent files may share it.
    let since = previous > 0 && entry.firstStamp > previous ? previous + 1 : previous
    // Only the history series has reliable timestamps. The keys of events already follow time.
    times = entry.series == .history ? min(since, entry.stamp)...entry.stamp : 0...Int64.max
    (self.store, self.entry) = (store, entry)
    writer = try store.makeWriter(entry.series, bytes: entry.bytes)
  }

  var name: String { entry.file.contents.name }

  /// A peer's candle in an earlier file could hide a later version in RocksDB.
  var kinds: [UInt8] {
    entry.series.kinds(version: entry.stamp >= store.segments.version.candlesSince ? 2 : 1)
  }

  var start: [UInt8] {
    let first = entry.file.firstKey
    return first.lexicographicallyPrecedes(entry.floor) ? entry.floor : first
  }

  func cursor(from key: [UInt8]) throws(StorageError) -> RowCursor {
    try entry.cursor(KeyRange(from: key), nil)
  }

  func copy(_ record: HistoryRow) throws(StorageError) { try insert(record) }

  /// Without an archive, the period keeps the other files' rows few, and they are not worth a lookup.
  func otherValue(of key: [UInt8]) throws(StorageError) -> [UInt8]? {
    guard entry.series == .history, store.history.inUse.contains(where: \.isArchived) else {
      return nil
    }
    let range = KeyRange(from: key, upTo: key + [0])
    var cursors: [RowCursor] = []
    for older in store.segments.entries.prefix(while: { $0.file !== entry.file }).reversed()
    where older.series == .history {
      cursors.append(try older.cursor(range, store.segments.cache))
    }
    cursors += [try RocksCursor(store, range)] + (try store.history.cursors(range))
    var rows = MergedRows(newestFirst: cursors)
    return try rows.copyRows(1).first?.value
  }

  func insert(_ row: HistoryRow) throws(StorageError) {
    try row.key.withUnsafeBytes { key in
      row.value.withUnsafeBytes { value in
        Result { () throws(StorageError) in try writer.add(key, value) }
      }
    }.get()
  }

  func finish() throws(StorageError) {
    let output =
      try writer.finish(tier: entry.tier, since: entry.firstStamp, stamp: entry.stamp).map { [$0] }
      ?? []
    // A commit that began before the damage was found may still be continuing the file.
    try store.eventWriter.withLock { _ throws(StorageError) in
      try store.changeCatalog(adding: output) { entries, _ in
        guard let place = entries.firstIndex(where: { $0.file === entry.file }) else { return }
        let floor = entries[place].floor
        entries.replaceSubrange(place...place, with: output)
        if !output.isEmpty { entries[place].floor = floor }
      }
    }
    try store.flush()
  }
}

/// The rewrite of an earlier release's history file or of an archive index. In an index, the
/// peer's rows stay on local disk.
final class HistoryRewrite: FileRewrite {
  let start: [UInt8] = []
  let times: ClosedRange<Int64>
  private let store: StateStore
  private let file: HistoryFile
  private let writer: TableWriter

  init(_ file: HistoryFile, of store: StateStore) throws(StorageError) {
    // Some rows come from RocksDB, which a peer reads for any period that starts at 0. Candles were
    // written there until the upgrade.
    let oldestSegment = store.segments.entries.first { $0.series == .history }
    let ends = try ArchivePeriods(of: store).ends
    let end = ends.first { $0.move == file.moves.upperBound }?.stamp ?? oldestSegment?.stamp ?? .max
    let since = ends.last { $0.move < file.moves.lowerBound }?.stamp ?? 0
    times = min(since, end)...max(end, store.segments.version.candlesSince)
    (self.store, self.file) = (store, file)
    writer = try TableWriter(file.path + ".repaired", cache: store.history.cache)
  }

  var name: String { file.contents.name }
  var kinds: [UInt8] { file.prefixes.sorted() }

  func cursor(from key: [UInt8]) throws(StorageError) -> RowCursor {
    try HistoryCursor(file, KeyRange(from: key))
  }

  func copy(_ record: HistoryRow) throws(StorageError) {
    try writer.put(RowChange(key: record.key, value: record.value))
  }

  func otherValue(of key: [UInt8]) throws(StorageError) -> [UInt8]? {
    try store.history.row(key) { $0 !== file }
  }

  func insert(_ row: HistoryRow) throws(StorageError) {
    try copy(file.isArchived ? (row.key, IndexEntry(row: row).encoded) : row)
  }

  func finish() throws(StorageError) {
    guard store.history.inUse.contains(where: { $0 === file }) else { return }
    try writer.finish()
    // The new file has the same name but another size, so a crash must find neither in the catalog.
    try store.listHistory(except: name)
    try store.flush()
    _ = try store.history.take(writer.path, moves: file.moves, isArchived: file.isArchived)
    try store.listHistory()
    try store.flush()
  }
}
