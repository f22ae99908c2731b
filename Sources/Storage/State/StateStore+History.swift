// StateStore+History: chooses the old history that moves to the archive.
//
// Not here: the history files themselves (HistoryFiles), the archive's format (ArchiveWriter).

import Disk
import Wire

extension StateStore {
  /// The cache to fill when a read reports a missing block (`StorageError.missing`).
  public var archiveCache: ArchiveCache { history.archive }

  /// The total size of the history files, and of the segment files that hold orders and trades.
  public var historyBytes: Int {
    segments.entries.reduce(history.bytes) { $0 + ($1.series == .history ? $1.bytes : 0) }
  }

  /// The total size of the archive indexes.
  public var archiveIndexBytes: Int {
    history.inUse.reduce(0) { $0 + ($1.isArchived ? $1.bytes : 0) }
  }

  /// Starts archiving the oldest history. Returns `nil` unless the segment files from before `end` have
  /// `bytesMin` bytes. History files of earlier releases go first, one at a time. Call this only from the
  /// thread that takes snapshots.
  ///
  /// - Parameters:
  ///   - series: returns the series of a key, or `nil` if the row must stay on local disk.
  ///   - staysLocal: returns whether a row must stay on local disk because of its value.
  public func archiveHistory(
    before end: Int64, bytesMin: Int, series: @escaping (_ key: [UInt8]) -> RowSeries?,
    staysLocal: @escaping (_ key: [UInt8], _ value: [UInt8]) -> Bool = { _, _ in false }
  ) throws(StorageError) -> ArchiveWriter? {
    try history.removeReplaced()
    let seriesOf = { (row: HistoryRow) in staysLocal(row.key, row.value) ? nil : series(row.key) }
    return try recordingCorruption { () throws(StorageError) in
      if let file = history.inUse.first(where: { !$0.isArchived }) {
        return try ArchiveWriter(
          [try file.cursor()], bytes: file.bytes, moves: file.moves, of: self, series: seriesOf)
      }
      return try archiveSegments(before: end, bytesMin: bytesMin, series: seriesOf)
    }
  }

  private func archiveSegments(
    before end: Int64, bytesMin: Int, series: @escaping (HistoryRow) -> RowSeries?
  ) throws(StorageError) -> ArchiveWriter? {
    var bytes = 0
    let claim = segments.claim(.history) { files in
      var chosen: [SegmentEntry] = []
      for file in files {
        guard let file, file.stamp < end, bytes < options.historyFileBytes else { break }
        chosen.append(file)
        bytes += file.bytes
      }
      return bytes >= bytesMin ? chosen : []
    }
    guard let claim else { return nil }
    var cursors: [RowCursor] = []
    for entry in claim.entries.reversed() { cursors.append(try entry.cursor(KeyRange(), nil)) }
    // RocksDB has the rows from before the segment files, which would hide those in the archive.
    var inherited: [UInt8] = []
    for kind in FileSeries.history.kinds(version: segments.version.number)
    where try hasOwnRows(kind: kind) {
      inherited.append(kind)
      cursors.append(
        try RocksCursor(self, KeyRange(from: [kind], upTo: [kind + 1]), fillsCache: false))
    }
    let (move, periods) = (history.nextMove, try ArchivePeriods(of: self))
    return try ArchiveWriter(cursors, bytes: bytes, moves: move...move, of: self, series: series) {
      () throws(StorageError) in
      try self.changeCatalog { entries, batch in
        entries.removeAll { entry in claim.entries.contains { $0.file === entry.file } }
        for kind in inherited { batch.remove(from: [kind], upTo: [kind + 1]) }
        periods.add(move: move, endingAt: claim.entries.map(\.stamp).max() ?? 0, to: &batch)
      }
      try self.flush()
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
