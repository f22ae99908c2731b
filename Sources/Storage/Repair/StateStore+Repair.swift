// StateStore+Repair: starts the repair of a damaged file, and reads the rows that a peer needs for its own repair.
//
// Not here: detecting damage (StateStore+Damage), the repair itself (FileRepair).

import Disk
import Wire

extension StateStore {
  /// Starts repairing one of `damagedFiles`. Returns `nil` if that file is no longer damaged, or is being merged.
  ///
  /// - Parameter hasCapacity: returns whether the disk has space for the given number of bytes.
  public func repair(
    _ name: String, _ hasCapacity: @escaping (_ bytes: Int) -> Bool = { _ in true }
  ) throws(StorageError) -> FileRepair? {
    guard damagedFiles.contains(name) else { return nil }
    if let entry = segments.entries.first(where: { $0.file.contents.name == name }) {
      // A merge would not remove the replacement, whose old rows would then hide newer ones. No later merge takes a
      // damaged file.
      guard !segments.isClaimed(entry.file) else { return nil }
      return try FileRepair(SegmentRewrite(entry, of: self), bytes: entry.bytes, hasCapacity)
    }
    guard let file = history.inUse.first(where: { $0.contents.name == name }) else {
      return nil
    }
    return try FileRepair(HistoryRewrite(file, of: self), bytes: file.bytes, hasCapacity)
  }

  /// Reads the first rows of a request. The page ends early before a row that cannot be read.
  ///
  /// - Throws: if the first row cannot be read, or is in an archive block that is not cached.
  public func page(of request: RowRequest) throws(StorageError) -> RowPage {
    var page = RowPage(rows: [], isLast: true)
    var bytes = 0
    do throws(StorageError) {
      try recordingCorruption { () throws(StorageError) in
        try Self.scan(try cursors(for: request), reverse: false) { key, value in
          page.rows.append(RowChange(key: key, value: value))
          bytes += key.count + value.count
          page.isLast = bytes < RowPage.bytesMax
          return page.isLast
        }
      }
    } catch {
      guard !page.rows.isEmpty else { throw error }
      page.isLast = false
    }
    return page
  }

  /// Returns cursors over the layers that can have writes from the request's period, newest first. A block of a small
  /// file spans a wide range of keys, so without the period it would take much of the store to replace.
  private func cursors(for request: RowRequest) throws(StorageError) -> [RowCursor] {
    let range = KeyRange(from: request.from, upTo: request.upTo)
    let (low, high) = range.kinds
    var cursors: [RowCursor] = []
    var (previousStamp, needsOlderLayers): (Int64, Bool) = (0, true)
    for entry in segments.entries where entry.series.overlaps(low, high) {
      if previousStamp > request.times.upperBound { break }
      previousStamp = entry.stamp
      if entry.stamp < request.times.lowerBound {
        needsOlderLayers = false
      } else {
        cursors.append(try entry.cursor(range, nil))
      }
    }
    cursors.reverse()
    // This store may have written candles to RocksDB for longer than the requesting one.
    let needsAll =
      low == FileSeries.candleKind && request.times.lowerBound <= segments.version.candlesSince
    guard needsOlderLayers || needsAll else { return cursors }
    let ends = needsAll ? [] : try ArchivePeriods(of: self).ends
    let earlier = ends.last { $0.stamp < request.times.lowerBound }?.move ?? 0
    return cursors + [try RocksCursor(self, range, fillsCache: false)]
      + (try history.cursors(range) { $0.moves.upperBound > earlier })
  }
}
