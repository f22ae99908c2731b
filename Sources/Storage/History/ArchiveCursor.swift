// ArchiveCursor: iterates over an archived history file, interleaving the rows in its index with
// the archived blocks between them.
//
// Invariant: a block is requested only when it may contain the reader's next row, so a query that
// newer rows satisfy does not need the archive.
// Not here: merging several files (MergedRows), fetching a block (Node).

import Disk
import Wire

/// A cursor over one archived file. It stops at a bound before each archived block.
final class ArchiveCursor: RowCursor {
  private enum Chunk {
    case rows(ArraySlice<HistoryRow>)
    /// An archived block whose keys are all below `end`.
    case gap(IndexEntry.Gap, end: [UInt8])
  }

  private let path: String
  private let entries: HistoryCursor
  /// The cache of fetched blocks. If it is `nil`, archived blocks are skipped.
  private let cache: ArchiveCache?
  private let from: [UInt8]
  private let upTo: [UInt8]
  /// The unread parts of the current index entry, as a stack with the next part on top.
  private var chunks: [Chunk] = []
  /// The memory that `current` points to.
  private var key = RawBuffer()
  private var value = RawBuffer()

  init(_ file: HistoryFile, _ cache: ArchiveCache?, _ range: KeyRange) throws(StorageError) {
    let (from, upTo) = (Array(range.from), Array(range.upTo))
    (path, self.cache, self.from, self.upTo) = (file.path, cache, from, upTo)
    // An entry past the end of the range may refer to a block that starts inside it.
    entries = try HistoryCursor(file, range.isReverse ? range : KeyRange(from: from))
    super.init(range)
    if range.isReverse, let entry = try HistoryCursor(file, KeyRange(from: upTo)).indexEntry(),
      let gap = entry.gap
    {
      chunks = [.gap(gap, end: entry.row.key)]
    }
    try showNext()
  }

  /// - Throws: `StorageError` that identifies the archive block to fetch first, if it is not cached.
  override func advance() throws(StorageError) {
    if current.state == .bound, case .gap(let gap, _) = chunks.last {
      guard let rows = cache?.rows(of: gap.block) else {
        throw StorageError(path, missing: gap.block)
      }
      let start = rows.partitionPoint { $0.key.lexicographicallyPrecedes(from) }
      let end = rows.partitionPoint { isBelowEnd($0.key) }
      chunks[chunks.count - 1] = .rows(rows[start..<max(start, end)])
    }
    try showNext()
  }

  /// Moves to the next row, or to the bound of the next block that overlaps the range.
  private func showNext() throws(StorageError) {
    while true {
      if chunks.isEmpty, try !readEntry() { return end() }
      switch chunks.removeLast() {
      case .rows(let rows):
        guard let row = range.isReverse ? rows.last : rows.first else { continue }
        chunks.append(.rows(range.isReverse ? rows.dropLast() : rows.dropFirst()))
        row.key.withUnsafeBytes { key.replace(with: $0) }
        row.value.withUnsafeBytes { value.replace(with: $0) }
        return show(key.bytes, value.bytes)
      case .gap(let gap, let end):
        guard mayHaveRows(gap, end) else { continue }
        chunks.append(.gap(gap, end: end))
        let start = gap.first.lexicographicallyPrecedes(from) ? from : gap.first
        let bound = range.isReverse ? (isBelowEnd(end) ? end : upTo) : start
        bound.withUnsafeBytes { key.replace(with: $0) }
        return show(bound: key.bytes)
      }
    }
  }

  private func isBelowEnd(_ key: [UInt8]) -> Bool { key.lexicographicallyPrecedes(upTo) }

  private func mayHaveRows(_ gap: IndexEntry.Gap, _ end: [UInt8]) -> Bool {
    guard cache != nil, isBelowEnd(from), isBelowEnd(gap.first), from.lexicographicallyPrecedes(end)
    else { return false }
    // Use the key checksums to answer a lookup of a nonexistent order without fetching the block.
    return gap.names.isEmpty || upTo != from + [0] || gap.names.contains(CRC32C.of(from))
  }

  /// Loads the next index entry into `chunks`. Returns `false` at the end of the range.
  private func readEntry() throws(StorageError) -> Bool {
    guard let entry = try entries.indexEntry(), isBelowEnd(entry.gap?.first ?? entry.row.key) else {
      return false
    }
    try entries.advance()
    chunks = [.rows([entry.row])]
    if let gap = entry.gap {
      chunks.insert(.gap(gap, end: entry.row.key), at: range.isReverse ? 0 : 1)
    }
    return true
  }
}
