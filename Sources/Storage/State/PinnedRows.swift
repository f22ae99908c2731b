// PinnedRows: reads the rows of one log index on another thread, while the store moves on.
//
// Invariants: the files that it reads are not removed meanwhile; it must be released before the store is closed.
// Not here: comparing the rows (Node).

import Disk
import Wire

/// One pass over the rows of a key range as they were at one moment.
public final class PinnedRows: @unchecked Sendable {  // handed over to one thread
  private let store: StateStore
  private let range: KeyRange
  private let buffers: [RowBuffer]
  private let segments: [SegmentEntry]
  private let tables: RocksCursor
  private let history: [HistoryFile]
  /// Opened by the first read, because that reads from every file.
  private var rows: MergedRows?

  /// - Parameter buffers: the sealed buffers, newest first. Nothing newer may be committed during this call.
  init(_ store: StateStore, _ buffers: [RowBuffer], _ range: KeyRange) throws(StorageError) {
    (self.store, self.buffers, self.range) = (store, buffers, range)
    segments = store.segments.entries
    tables = try RocksCursor(store, range, fillsCache: false)
    history = store.history.inUse
  }

  /// Passes up to `limit` more rows to `body` in key order, and returns whether rows may remain.
  ///
  /// - Throws: `StorageError`. If it names a missing archive block, the read can continue once that is cached.
  public func read(
    limit: Int, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Void
  ) throws(StorageError) -> Bool {
    try store.recordingCorruption { () throws(StorageError) in
      if rows == nil { rows = MergedRows(newestFirst: try cursors()) }
      for _ in 0..<limit {
        guard let row = try rows?.next() else { return false }
        if let value = row.value { body(Array(row.key), Array(value)) }
      }
      return true
    }
  }

  private func cursors() throws(StorageError) -> [RowCursor] {
    var cursors = RowBufferCursor.all(in: buffers, range) { [$0.sorted(kind: $1)] }
    for entry in segments.reversed() { cursors.append(try entry.cursor(range, nil)) }
    cursors.append(tables)
    for file in history.reversed() {
      cursors.append(try file.cursor(range, archive: store.archiveCache))
    }
    return cursors
  }
}
