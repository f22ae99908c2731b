// StateStore+Expiry: frees the space of deleted rows in the short-lived series of segment files.
//
// Most files are removed unread, once all their rows are deleted. A row that outlives its neighbours
// would keep its file and all later ones, so a sweep copies such rows to a small file.
// Invariants:
//   * only the oldest files go, because a file's deletions hide the rows of older files
//   * a sweep writes at most a quarter of the bytes that it replaces
// Not here: writing a sweep's output (SegmentMerge).

import Disk

extension StateStore {
  /// The minimum ratio of a sweep's input to its output.
  private static let sweepRatio = 4

  /// Unlists the oldest short-lived files once all their rows are deleted.
  public func expireSegments() throws(StorageError) {
    for series in FileSeries.allCases where series.isShortLived {
      let files = segments.entries.filter { $0.series == series }
      let live = try recordingCorruption { () throws(StorageError) in try Self.firstKey(in: files) }
      let expired = files.prefix { $0.file.lastKey.lexicographicallyPrecedes(live ?? [0xFF]) }
      guard !expired.isEmpty else { continue }
      try changeCatalog { entries, _ in
        // A merge may have replaced some of the files.
        guard expired.allSatisfy({ old in entries.contains { $0.file === old.file } }) else {
          return
        }
        entries.removeAll { entry in expired.contains { $0.file === entry.file } }
      }
    }
  }

  /// Starts replacing the oldest files of a series with their remaining rows. Returns `nil` if that
  /// would free too little. Finding out reads files, so it is tried once per `mergeWidth` new ones.
  func sweep(
    _ series: FileSeries, _ hasCapacity: (_ bytes: Int) -> Bool
  ) throws(StorageError) -> SegmentMerge? {
    guard let files = segments.takeGrown(series, by: options.mergeWidth) else { return nil }
    let (count, end, liveBytes) = try Self.sparsePrefix(of: files)
    guard count > 0, hasCapacity(liveBytes) else { return nil }
    let inputs = Array(files[..<count])
    let claim = segments.claim(series) { current in
      current.starts(with: inputs) { $0?.file === $1.file } ? inputs : []
    }
    guard let claim else { return nil }
    // The newer files are read too, because they hold most of the deletions.
    return try SegmentMerge(
      claim, self, rows: try MergedRows(files, KeyRange(upTo: end)), isSweep: true)
  }

  /// Finds the oldest files whose size exceeds `sweepRatio` times that of their live rows by the most.
  ///
  /// - Returns: the number of files, which may be 0, a key above all of theirs, and the size of the
  ///   live rows below that key.
  private static func sparsePrefix(
    of files: [SegmentEntry]
  ) throws(StorageError) -> (count: Int, end: [UInt8], liveBytes: Int) {
    let total = files.reduce(0) { $0 + $1.bytes }
    var best: (count: Int, end: [UInt8], liveBytes: Int) = (0, [], 0)
    var (bestGain, bytes, liveBytes, end): (Int, Int, Int, [UInt8]) = (0, 0, 0, [])
    var rows = try MergedRows(files)
    var next = try rows.next()
    for (place, entry) in files.enumerated() {
      let last = entry.file.lastKey
      if !last.lexicographicallyPrecedes(end) { end = last + [0] }
      while let row = next, end.withUnsafeBytes({ compareKeys(row.key, $0) < 0 }) {
        if row.value != nil { liveBytes += RowRecord.size(row.key, row.value) }
        // Stop once not even all the files could do better.
        guard total - sweepRatio * liveBytes > bestGain else { return best }
        next = try rows.next()
      }
      bytes += entry.bytes
      let gain = bytes - sweepRatio * liveBytes
      if gain > bestGain { (bestGain, best) = (gain, (place + 1, end, liveBytes)) }
    }
    return best
  }

  /// Returns the smallest key that is not deleted.
  private static func firstKey(in files: [SegmentEntry]) throws(StorageError) -> [UInt8]? {
    var rows = try MergedRows(files)
    while let row = try rows.next() {
      if row.value != nil { return Array(row.key) }
    }
    return nil
  }
}
