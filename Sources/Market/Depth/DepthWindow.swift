// DepthWindow: tracks which levels of a symbol changed in the current 100 ms of log time.
//
// Invariants: windows are aligned to entry timestamps, so every replica closes them at the same
// entry; update ids are contiguous across windows; an empty window produces no update.
// Not here: level quantities (Depth).

import Schema
import Wire

/// The level changes to publish when the current window ends.
public struct DepthWindow: Equatable, Sendable {
  /// Length of a window in microseconds.
  public static let length: Int64 = 100_000

  /// The current window's number: the timestamp divided by `length`.
  private(set) var number: Int64 = 0
  /// The update id of the window's first change.
  private(set) var firstUpdateID: Int64 = 0
  /// The distinct changed levels, in order of first change.
  var names: [LevelKey] { changed.numbers.map(LevelKey.init(raw:)) }
  private var changed = DistinctNumbers()
  /// The parts that are stored, and those of them that belong to this window.
  private var (storedParts, currentParts) = (0, 0)

  /// The number of levels in a part: a row of its own, which keeps the symbol's row small.
  private static var partLevels: Int { 4_096 }

  init() {}

  /// Whether the window has unpublished changes.
  var isPending: Bool { !changed.numbers.isEmpty }

  /// The end time of the current window.
  var end: Int64 { (number + 1) * Self.length }

  /// Records a change. The caller must first close any earlier window.
  mutating func note(_ change: LevelChange, stamp: Int64) {
    if !isPending {
      number = stamp / Self.length
      firstUpdateID = change.updateID
    }
    changed.insert(LevelKey(change.side, change.price).raw)
  }

  /// Closes a pending window and returns its diff, taking the quantities from `depth`.
  mutating func close(_ symbol: SymbolID, _ depth: Depth) -> DepthDiff {
    let sorted = names.sorted()
    let first = firstUpdateID
    let time = end
    changed.removeAll()
    currentParts = 0
    let levels = sorted.map { (name: $0, quantity: depth.quantity($0)) }
    func side(_ side: Side) -> [PriceLevel] {
      levels.filter { $0.name.side == side }
        .map { PriceLevel(price: $0.name.price, quantity: $0.quantity) }
    }
    return DepthDiff(
      symbol: symbol, firstUpdateID: first, lastUpdateID: depth.lastUpdateID, bids: side(.buy),
      asks: side(.sell), time: time)
  }

  // MARK: Encoding

  /// The size of the encoding.
  var encodedBytes: Int { 21 + 8 * unparted.count }

  /// The positions of the levels that follow those in parts.
  private var unparted: Range<Int> { currentParts * Self.partLevels..<changed.numbers.count }

  func encode(into packer: inout Packer) {
    packer.i64(number)
    packer.i64(firstUpdateID)
    packer.u8(0)  // Unused; kept for the stored layout.
    packer.u32(UInt32(unparted.count))
    for position in unparted { packer.i64(changed.numbers[position]) }
  }

  /// Writes the new parts, and deletes those of earlier windows. Call `encode` next.
  @inline(__always) mutating func storeParts(of symbol: SymbolID, into rows: inout RowBatch) {
    while unparted.count >= Self.partLevels {
      var value = MarketRows.start(capacity: 1 + 8 * Self.partLevels)
      for name in changed.numbers[unparted.prefix(Self.partLevels)] { value.i64(name) }
      rows.put(Self.key(symbol, part: currentParts), value.bytes)
      currentParts += 1
    }
    for part in currentParts..<max(currentParts, storedParts) {
      rows.delete(Self.key(symbol, part: part))
    }
    storedParts = currentParts
  }

  static func parts(of symbol: SymbolID, _ rows: any RowReader) throws -> [[UInt8]] {
    var parts: [[UInt8]] = []
    while let part = try rows.row(key(symbol, part: parts.count)) { parts.append(part) }
    return parts
  }

  private static func key(_ symbol: SymbolID, part: Int) -> [UInt8] {
    MarketRows.key(MarketRows.statePrefix, symbol, Int64(part))
  }

  init(from reader: inout ByteReader, parts: [[UInt8]] = []) throws(WireError) {
    for part in parts {
      var levels = try MarketRows.open(part)
      try read(Self.partLevels, from: &levels)
    }
    (storedParts, currentParts) = (parts.count, parts.count)
    number = try reader.i64(in: 0...Int64.max / Self.length - 1)
    firstUpdateID = try reader.i64()
    _ = try reader.bool()
    try read(Int(try reader.u32()), from: &reader)
  }

  private mutating func read(_ count: Int, from reader: inout ByteReader) throws(WireError) {
    guard count * 8 <= reader.left else {
      throw .truncated(needed: count * 8, left: reader.left)
    }
    for position in changed.numbers.count..<changed.numbers.count + count {
      guard changed.insert(try reader.i64(in: .signedAmounts)) == position else {
        throw .invalid("window level")
      }
    }
  }
}
