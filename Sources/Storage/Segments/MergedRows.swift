// MergedRows: merges cursors over row buffers, segment files, RocksDB and history files in key order.
//
// Invariants: if several cursors have a key, the newest wins; a file's block is read only when it
// may hold the next row.
// Not here: the cursors themselves.

import Disk

/// The keys `from <= key < upTo`, and the direction in which they are read.
final class KeyRange {
  private let low: RawBuffer
  private let high: RawBuffer
  let from: RawBytes
  let upTo: RawBytes
  let isReverse: Bool

  init(from: [UInt8] = [], upTo: [UInt8] = [0xFF], reverse: Bool = false) {
    let low = RawBuffer(from)
    let high = RawBuffer(upTo)
    (self.from, self.upTo, isReverse) = (low.bytes, high.bytes, reverse)
    self.low = low
    self.high = high
  }

  /// The first bytes of the lowest and highest keys that the range can contain.
  var kinds: (low: UInt8, high: UInt8) {
    let high = upTo.first ?? 0
    return (from.first ?? 0, upTo.count == 1 && high > 0 ? high - 1 : high)
  }
}

/// A position in a sorted source of row changes. Subclasses implement the movement.
class RowCursor {
  enum State {
    /// `key` and `value` are the current change. They are valid until the cursor moves.
    case row
    /// No remaining change precedes `key`. `advance` finds the first one.
    case bound
    case ended
  }

  let range: KeyRange
  final private(set) var current: (state: State, key: RawBytes, value: RawBytes?) =
    (.ended, RawBytes(start: nil, count: 0), nil)

  init(_ range: KeyRange) { self.range = range }

  /// Moves to the next change, or to a bound on it.
  func advance() throws(StorageError) { end() }

  /// Makes a change the current one, or ends the cursor if the change lies beyond the range.
  @inline(__always) final func show(_ key: RawBytes, _ value: RawBytes?) {
    let isWithin =
      range.isReverse ? compareKeys(key, range.from) >= 0 : compareKeys(key, range.upTo) < 0
    current = (isWithin ? .row : .ended, key, value)
  }

  final func show(bound: RawBytes) { current = (.bound, bound, nil) }

  final func end() { current.state = .ended }
}

/// A merging iterator. It returns deletions too.
struct MergedRows: ~Copyable {
  private struct Source {
    let cursor: Unmanaged<RowCursor>
    /// Lower is newer.
    let age: Int
    var key: RawBytes
  }

  private let cursors: [RowCursor]
  /// The cursors that have not ended. The last one is next.
  private var order: [Source] = []
  private let sign: Int
  /// The key that was returned last.
  private var passed = RawBuffer()
  private var hasPassed = false
  /// Whether the next cursor is still at the row that was returned last.
  private var mustAdvance = false

  init(newestFirst cursors: [RowCursor], reverse: Bool = false) {
    self.cursors = cursors
    sign = reverse ? -1 : 1
    order.reserveCapacity(cursors.count)
    for (age, cursor) in cursors.enumerated() {
      order.append(Source(cursor: .passUnretained(cursor), age: age, key: cursor.current.key))
      reorder(cursor)
    }
  }

  /// Merges segment files, given oldest first, without using the block cache.
  init(_ files: [SegmentEntry], _ range: KeyRange = KeyRange()) throws(StorageError) {
    var cursors: [RowCursor] = []
    for entry in files.reversed() { cursors.append(try entry.cursor(range, nil)) }
    self.init(newestFirst: cursors)
  }

  /// Returns the next change, which is valid until the next call.
  @inline(__always)
  mutating func next() throws(StorageError) -> (key: RawBytes, value: RawBytes?)? {
    try next { _, _ throws(StorageError) in false }
  }

  /// Like `next()`, but offers `take` each cursor that is about to read a block, with the smallest
  /// key of all other cursors. `take` returns whether it has moved the cursor past that block.
  @inline(__always) mutating func next(
    _ take: (RowCursor, _ limit: RawBytes?) throws(StorageError) -> Bool
  ) throws(StorageError) -> (key: RawBytes, value: RawBytes?)? {
    while let source = order.last {
      let cursor = source.cursor.takeUnretainedValue()
      let (state, key, value) = cursor.current
      if !mustAdvance, !hasPassed || compareKeys(key, passed.bytes) != 0 {
        if state == .row {
          passed.replace(with: key)
          (hasPassed, mustAdvance) = (true, true)
          return (key, value)
        }
        if try take(cursor, order.count > 1 ? order[order.count - 2].key : nil) {
          reorder(cursor)
          continue
        }
      }
      mustAdvance = false
      try cursor.advance()
      reorder(cursor)
    }
    return nil
  }

  /// Restores the order after the last source, `cursor`, has moved.
  @inline(__always) private mutating func reorder(_ cursor: RowCursor) {
    let (state, key, _) = cursor.current
    guard state != .ended else {
      order.removeLast()
      return
    }
    var place = order.count - 1
    var moved = order[place]
    moved.key = key
    while place > 0 {
      let other = order[place - 1]
      let difference = sign * compareKeys(key, other.key)
      if difference < 0 || difference == 0 && moved.age < other.age { break }
      order[place] = other
      place -= 1
    }
    order[place] = moved
  }
}
