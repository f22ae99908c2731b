// SegmentCursor: reads the rows of one segment file in order.
//
// Invariant: a data block is read only when the caller advances into it.
// Not here: the format (SegmentFile), combining files (MergedRows).

import Disk

/// A cursor over one segment file. It stops at a bound before each data block.
final class SegmentCursor: RowCursor {
  let file: SegmentFile
  private let cache: SegmentBlockCache?
  private let step: Int
  /// The blocks from the root to the current index block, each with the position of the next one down.
  private var path: [(block: SegmentBlock, place: Int)]
  private var data: SegmentBlock?
  private var row = 0

  init(_ file: SegmentFile, _ range: KeyRange, cache: SegmentBlockCache?) throws(StorageError) {
    (self.file, self.cache, step) = (file, cache, range.isReverse ? -1 : 1)
    path = [(file.root, file.root.start(of: range))]
    super.init(range)
    try descend()
  }

  /// The data block that `advance` would read next, if the cursor is at a bound.
  var unreadBlock: ListedBlock? {
    guard current.state == .bound, let (index, place) = path.last else { return nil }
    return index[place].listedBlock
  }

  override func advance() throws(StorageError) {
    if let data {
      row += step
      guard row >= 0, row < data.count else { return try skipBlock() }
      let record = data[row]
      return show(record.key, record.value)
    }
    guard let next = unreadBlock else { return end() }
    let block = try file.block(next.handle, cache)
    data = block
    row = range.isReverse ? block.find(range.upTo) - 1 : block.find(range.from)
    show(block[row].key, block[row].value)
  }

  /// Moves to the bound of the next data block.
  func skipBlock() throws(StorageError) {
    data = nil
    path[path.count - 1].place += step
    try descend()
  }

  /// Follows the path to the next data block.
  private func descend() throws(StorageError) {
    while let (block, place) = path.last {
      guard place >= 0, place < block.count else {
        path.removeLast()
        if !path.isEmpty { path[path.count - 1].place += step }
        continue
      }
      let (handle, first, last) = block[place].listedBlock
      guard compareKeys(first, range.upTo) < 0, compareKeys(last, range.from) >= 0 else { break }
      guard path.count < file.depth else {
        if range.isReverse {
          return show(bound: compareKeys(last, range.upTo) < 0 ? last : range.upTo)
        }
        return show(bound: compareKeys(first, range.from) > 0 ? first : range.from)
      }
      let index = try file.block(handle, cache)
      path.append((index, index.start(of: range)))
    }
    end()
  }
}
