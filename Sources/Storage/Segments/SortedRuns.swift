// SortedRuns: keeps a growing list of records searchable, and reads such records in order.
//
// Invariants: a run is sorted and has one record per key; each run is more than twice as long as the
// next, so there are O(log n) of them; a later run has the later changes.
// Not here: the records' memory (RowBuffer), combining the runs of a read (MergedRows).

import Wire

/// The sorted runs that together hold a list of records.
struct SortedRuns {
  private var runs: [[RowRecord]] = []
  /// The number of records that the runs cover.
  private var covered = 0

  /// Sorts the records that were appended since the last call, and returns the runs, oldest first.
  mutating func update(with records: [RowRecord]) -> [[RowRecord]] {
    guard covered < records.count else { return runs }
    var run = RecordSort.latest(records[covered...])
    covered = records.count
    while let last = runs.last, last.count <= 2 * run.count {
      run = Self.merge(runs.removeLast(), run)
    }
    runs.append(run)
    return runs
  }

  private static func merge(_ older: [RowRecord], _ newer: [RowRecord]) -> [RowRecord] {
    var merged: [RowRecord] = []
    merged.reserveCapacity(older.count + newer.count)
    var next = 0
    for record in newer {
      while next < older.count, case let order = compareKeys(older[next].key, record.key),
        order <= 0
      {
        if order < 0 { merged.append(older[next]) }
        next += 1
      }
      merged.append(record)
    }
    merged += older[next...]
    return merged
  }
}

extension [RowRecord] {
  /// Returns the position of the first record whose key is not less than `key`.
  func find(_ key: RawBytes) -> Int {
    indices.partitionPoint { compareKeys(self[$0].key, key) < 0 }
  }
}

/// A cursor over sorted records of a buffer. The buffer must not change while it is in use.
final class RowBufferCursor: RowCursor {
  /// The owner of the records' memory.
  private let buffer: RowBuffer
  private let records: [RowRecord]
  private var position: Int

  init(_ records: [RowRecord], of buffer: RowBuffer, _ range: KeyRange) {
    (self.buffer, self.records) = (buffer, records)
    position = range.isReverse ? records.find(range.upTo) : records.find(range.from) - 1
    super.init(range)
    advance()
  }

  /// Returns cursors over the rows that the buffers have in `range`, newest first.
  ///
  /// - Parameter runs: returns the sorted lists of one kind, oldest first.
  static func all(
    in buffers: [RowBuffer], _ range: KeyRange, runs: (RowBuffer, _ kind: UInt8) -> [[RowRecord]]
  ) -> [RowCursor] {
    let (low, high) = range.kinds
    var cursors: [RowCursor] = []
    for buffer in buffers {
      for kind in low...max(low, high) where buffer.has(kind: kind) {
        for run in runs(buffer, kind).reversed() { cursors.append(Self(run, of: buffer, range)) }
      }
    }
    return cursors
  }

  override func advance() {
    position += range.isReverse ? -1 : 1
    guard records.indices.contains(position) else { return end() }
    show(records[position].key, records[position].value)
  }
}
