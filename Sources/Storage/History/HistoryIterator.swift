// HistoryIterator: merges the rows of several history files in key order.
//
// Invariant: if several files contain a key, the newest file wins.
// Not here: single-file cursors (HistoryFile, ArchiveCursor), the store's own rows
// (StateStore+History).

import Disk
import Wire

typealias HistoryRow = (key: [UInt8], value: [UInt8])

/// A cursor over the rows of one file.
protocol HistoryRowCursor: AnyObject {
  /// A bound on the next key: no remaining row precedes it. Empty when no rows remain.
  var key: [UInt8] { get }

  /// Returns the row at `key`. If `key` was only a bound and not the key of a row, advances `key`
  /// and returns `nil`.
  func row() throws(StorageError) -> HistoryRow?

  /// Skips the row with this key, if there is one. No remaining row may precede `key`.
  func skip(_ key: [UInt8])

  /// Throws any pending read error. Without this check, a corrupt block looks like the end of the
  /// rows.
  func check() throws(StorageError)
}

/// A merging iterator over several history files.
struct HistoryIterator {
  /// One cursor per file, newest first.
  private let cursors: [any HistoryRowCursor]
  private let isReverse: Bool

  /// Creates an iterator over a key range of the given files.
  ///
  /// - Parameter archive: the cache of fetched blocks, or `nil` to skip archived rows.
  init(
    _ newestFirst: [HistoryFile], archive: ArchiveCache? = nil, from: [UInt8] = [0],
    upTo: [UInt8] = [0xFF], reverse: Bool = false
  ) {
    isReverse = reverse
    cursors = newestFirst.map { file -> any HistoryRowCursor in
      if file.isArchived {
        return ArchiveCursor(file, archive, from: from, upTo: upTo, reverse: reverse)
      }
      let cursor = HistoryCursor(file)
      cursor.seek(from: from, upTo: upTo, reverse: reverse)
      return cursor
    }
  }

  /// Returns the next row. If `key` is given, returns the row only if it precedes `key`.
  ///
  /// - Throws: `StorageError` that identifies an archive block to fetch first.
  func next(before key: [UInt8]? = nil) throws(StorageError) -> HistoryRow? {
    while true {
      var first: (any HistoryRowCursor)?
      for cursor in cursors where !cursor.key.isEmpty && precedes(cursor.key, first?.key) {
        first = cursor
      }
      guard let first, precedes(first.key, key) else { return nil }
      guard let row = try first.row() else { continue }
      skip(row.key)
      return row
    }
  }

  /// Returns up to `limit` more rows, or none at the end.
  func next(_ limit: Int) throws(StorageError) -> [HistoryRow] {
    var rows: [HistoryRow] = []
    while rows.count < limit, let row = try next() { rows.append(row) }
    try check()
    return rows
  }

  /// Skips this key in every file.
  func skip(_ key: [UInt8]) { for cursor in cursors { cursor.skip(key) } }

  func check() throws(StorageError) { for cursor in cursors { try cursor.check() } }

  private func precedes(_ one: [UInt8], _ other: [UInt8]?) -> Bool {
    guard let other else { return true }
    return isReverse ? other.lexicographicallyPrecedes(one) : one.lexicographicallyPrecedes(other)
  }
}
