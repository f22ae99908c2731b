// ArchiveCursor: iterates over an archived history file, interleaving the rows in its index with
// the archived blocks between them.
//
// Invariant: a block is requested only when it may contain the reader's next row, so a query that
// newer rows satisfy does not need the archive.
// Not here: merging several files (HistoryIterator), fetching a block (Node).

import Disk
import Wire

/// A cursor over one archived file.
final class ArchiveCursor: HistoryRowCursor {
  private enum Chunk {
    case rows(ArraySlice<HistoryRow>)
    /// An archived block whose keys are all below `end`.
    case gap(IndexEntry.Gap, end: [UInt8])
  }

  private let path: String
  private let entries: HistoryCursor
  /// The cache of fetched blocks. If it is `nil`, archived blocks are skipped.
  private let cache: ArchiveCache?
  private let isReverse: Bool
  /// The remaining key range.
  private var from: [UInt8]
  private var upTo: [UInt8]
  /// The unread parts of the current index entry, as a stack with the next part on top.
  private var chunks: [Chunk] = []
  private var failure: StorageError?
  private(set) var key: [UInt8] = []

  init(_ file: HistoryFile, _ cache: ArchiveCache?, from: [UInt8], upTo: [UInt8], reverse: Bool) {
    path = file.path
    entries = HistoryCursor(file)
    (self.cache, self.from, self.upTo, isReverse) = (cache, from, upTo, reverse)
    // An entry past the end of the range may refer to a block that starts inside it.
    entries.seek(from: reverse ? upTo : from, upTo: [0xFF], reverse: false)
    if reverse {
      if let entry = entry(), let gap = entry.gap { chunks = [.gap(gap, end: entry.row.key)] }
      entries.seek(from: from, upTo: upTo, reverse: true)
    }
    settle()
  }

  func row() throws(StorageError) -> HistoryRow? {
    switch chunks.last {
    case .rows(let rows): return isReverse ? rows.last : rows.first
    case .gap(let gap, _):
      guard let rows = cache?.rows(of: gap.block) else {
        throw StorageError(path, missing: gap.block)
      }
      let start = rows.partitionPoint { $0.key.lexicographicallyPrecedes(from) }
      let end = rows.partitionPoint { $0.key.lexicographicallyPrecedes(upTo) }
      chunks[chunks.count - 1] = .rows(rows[start..<max(start, end)])
      settle()
      return nil
    case nil: return nil
    }
  }

  func skip(_ passed: [UInt8]) {
    if isReverse { upTo = passed } else { from = passed + [0] }
    if !key.isEmpty { settle() }
  }

  func check() throws(StorageError) {
    if let failure { throw failure }
    try entries.check()
  }

  /// Advances to the next part that overlaps the range, and sets `key` to its start.
  private func settle() {
    key = []
    while !chunks.isEmpty || readEntry() {
      switch chunks.removeLast() {
      case .rows(let rows):
        guard let next = isReverse ? rows.last : rows.first else { continue }
        let isWithin = !next.key.lexicographicallyPrecedes(from) && isBelowEnd(next.key)
        chunks.append(.rows(isWithin ? rows : isReverse ? rows.dropLast() : rows.dropFirst()))
        if isWithin {
          key = next.key
          return
        }
      case .gap(let gap, let end):
        guard mayHaveRows(gap, end) else { continue }
        chunks.append(.gap(gap, end: end))
        let start = gap.first.lexicographicallyPrecedes(from) ? from : gap.first
        key = isReverse ? (isBelowEnd(end) ? end : upTo) : start
        return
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
  private func readEntry() -> Bool {
    guard let entry = entry(), isReverse || isBelowEnd(entry.gap?.first ?? entry.row.key) else {
      return false
    }
    entries.next()
    chunks = [.rows([entry.row])]
    if let gap = entry.gap { chunks.insert(.gap(gap, end: entry.row.key), at: isReverse ? 0 : 1) }
    return true
  }

  /// Returns the current index entry, or `nil` at the end of the index or after an error.
  private func entry() -> IndexEntry? {
    do {
      // Check now, because the next seek clears the iterator's error.
      try check()
      return entries.key.isEmpty ? nil : try IndexEntry(key: entries.key, encoded: entries.value)
    } catch {
      failure = error as? StorageError ?? StorageError(path, "has an unknown entry (\(error))")
      return nil
    }
  }
}
