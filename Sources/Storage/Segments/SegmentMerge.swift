// SegmentMerge: merges adjacent segment files of one tier into a file of the next tier.
//
// A block that no other input overlaps is copied without being decoded. Most blocks qualify, because
// the ids within one account and symbol grow from file to file.
// Invariant: the output replaces its inputs in one change of the catalog.
// Not here: pacing (Node), choosing the inputs of a sweep (StateStore+Expiry).

import Disk

/// A merge in progress. It is abandoned when it is released.
public final class SegmentMerge {
  /// The output of one step, in bytes.
  private static let stepBytes = 1 << 20
  /// The rows that one step of a sweep reads.
  private static let sweptRowsPerStep = 1024
  /// Smaller blocks are decoded and joined with their neighbours.
  private static let copiedBytesMin = SegmentWriter.blockBytes / 4

  private struct Work: ~Copyable {
    var rows: MergedRows
    var writer: SegmentWriter

    /// Merges until the output has `end` bytes. Returns whether rows may remain.
    mutating func run(until end: Int) throws(StorageError) -> Bool {
      var hasPaused = false
      while !hasPaused {
        let row = try rows.next { cursor, limit throws(StorageError) in
          // Declining a block makes `next` return one of its rows.
          guard writer.bytes < end else { return false }
          guard let cursor = cursor as? SegmentCursor, let block = cursor.unreadBlock,
            block.handle.plain >= SegmentMerge.copiedBytesMin,
            compareKeys(block.first, cursor.range.from) >= 0,
            limit.map({ compareKeys(block.last, $0) < 0 }) ?? true
          else { return false }
          try writer.add(try cursor.file.stored(block.handle), block)
          try cursor.skipBlock()
          return true
        }
        guard let row else { return false }
        try writer.add(row.key, row.value)
        hasPaused = writer.bytes >= end
      }
      return true
    }

    /// Copies the next rows that are not deleted. Returns whether rows may remain.
    mutating func sweep() throws(StorageError) -> Bool {
      for _ in 0..<SegmentMerge.sweptRowsPerStep {
        guard let row = try rows.next() else { return false }
        if row.value != nil { try writer.add(row.key, row.value) }
      }
      return true
    }
  }

  private let store: StateStore
  private let claim: SegmentCatalog.Claim
  private let isSweep: Bool
  private var work: Work

  /// The total size of the inputs.
  public let bytes: Int

  /// Starts replacing the claimed files with `rows`. A sweep drops deletions, so its inputs must be
  /// the oldest files of their series.
  init(
    _ claim: SegmentCatalog.Claim, _ store: StateStore, rows: consuming MergedRows, isSweep: Bool
  ) throws(StorageError) {
    bytes = claim.entries.reduce(0) { $0 + $1.bytes }
    let writer = try store.makeWriter(claim.entries[0].series, bytes: isSweep ? 0 : bytes)
    work = Work(rows: rows, writer: writer)
    self.isSweep = isSweep
    self.store = store
    self.claim = claim
  }

  /// Does a few milliseconds of work, and returns whether there is more to do. After the last step,
  /// reads use the new file.
  public func step() throws(StorageError) -> Bool {
    let end = work.writer.bytes + Self.stepBytes
    let hasMore = try store.recordingCorruption { () throws(StorageError) in
      try isSweep ? work.sweep() : work.run(until: end)
    }
    if hasMore { return true }
    let inputs = claim.entries
    let output = try work.writer.finish(
      tier: isSweep ? 0 : inputs[0].tier + 1, since: inputs[0].firstStamp,
      stamp: inputs.map(\.stamp).max() ?? 0)
    try store.changeCatalog(adding: output.map { [$0] } ?? []) { entries, _ in
      let places = inputs.compactMap { input in
        entries.firstIndex { $0.file === input.file && $0.floor == input.floor }
      }
      // Some of the rows expired during the merge, so discard its output.
      guard places.count == inputs.count else { return }
      for place in places.reversed() { entries.remove(at: place) }
      if let output { entries.insert(output, at: places[0]) }
    }
    return false
  }
}

extension StateStore {
  /// Short-lived files normally expire before there are this many, and are merged only beyond it.
  private static let shortLivedFilesMax = 128
  /// The size limit of a merged file before version 2, because older releases cannot back up larger ones.
  private static let version1FileBytes = 4 << 30

  /// Starts a merge. Returns `nil` if none is due. Several merges may be in progress at once.
  ///
  /// - Parameter hasCapacity: returns whether the disk has space for the given number of bytes.
  public func mergeSegments(
    _ hasCapacity: (_ bytes: Int) -> Bool = { _ in true }
  ) throws(StorageError) -> SegmentMerge? {
    let isVersion2 = segments.version.number >= 2
    for series in FileSeries.allCases where series.isShortLived {
      let merge = try recordingCorruption { () throws(StorageError) in
        try sweep(series, hasCapacity)
      }
      if let merge { return merge }
    }
    for series in FileSeries.allCases {
      let claim = segments.claim(series) { files in
        // The newest event file may still grow.
        let closed = series == .events && isVersion2 ? Array(files.dropLast()) : files
        return inputs(among: closed, series, isVersion2, hasCapacity)
      }
      // The first commit of version 2 may have opened an event file meanwhile.
      guard let claim, isVersion2 == (segments.version.number >= 2) else { continue }
      return try recordingCorruption { () throws(StorageError) in
        try SegmentMerge(claim, self, rows: try MergedRows(claim.entries), isSweep: false)
      }
    }
    return nil
  }

  /// Returns the oldest files that are due for a merge. Files grow with each tier, so a store has
  /// O(log n) of them until they reach their size limit.
  private func inputs(
    among files: [SegmentEntry?], _ series: FileSeries, _ isVersion2: Bool,
    _ hasCapacity: (Int) -> Bool
  ) -> [SegmentEntry] {
    let width = options.mergeWidth
    guard files.count >= (series.isShortLived ? Self.shortLivedFilesMax : width) else { return [] }
    let historyBytesMax = min(options.historyFileBytes, isVersion2 ? .max : Self.version1FileBytes)
    let bytesMax = series == .history ? historyBytesMax : Self.eventFileBytes
    func size(_ run: [SegmentEntry]) -> Int { run.reduce(0) { $0 + $1.bytes } }
    for start in 0...files.count - width {
      var run = files[start..<start + width].compactMap { $0 }
      guard run.count == width, run.allSatisfy({ $0.tier == run[0].tier }) else { continue }
      // Every query reads each file of history, so its last tier takes as many inputs as fit.
      while series == .history, size(run) > bytesMax { run.removeLast() }
      if run.count > 1, size(run) <= bytesMax, hasCapacity(size(run)) { return run }
    }
    return []
  }

  /// How far merges lag, from 0 to 1000. It counts the history files that were never merged, because
  /// each one slows every history query.
  public var mergeDebt: Int {
    let newest = segments.entries.filter { $0.series == .history }.reversed()
    let unmerged = newest.prefix { $0.tier == 0 }.count
    let width = options.mergeWidth
    return min(max((unmerged - 3 * width) * 1000 / (8 * width), 0), 1000)
  }

  /// The size of the replaced and expired segment files that the next flush makes removable.
  public var replacedSegmentBytes: Int { segments.unlistedBytes }

  /// Removes one segment file that is no longer needed. Returns `false` if there is none.
  public func removeReplacedSegment() throws(StorageError) -> Bool {
    guard let path = segments.takeRemovable() else { return false }
    try LinuxDisk(freesInBackground: true).removeGradually(path)
    options.reached(.fileRemoved)
    return true
  }

  /// Does all due merges, expiry and removal of files on the calling thread.
  public func maintainSegments() throws(StorageError) {
    try expireSegments()
    while let merge = try mergeSegments() { while try merge.step() {} }
    if replacedSegmentBytes > 0 { try flush() }
    while try removeReplacedSegment() {}
  }
}
