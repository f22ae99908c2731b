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
  private(set) var names: [LevelKey] = []
  private var seen: Set<LevelKey> = []

  init() {}

  /// Whether the window has unpublished changes.
  var isPending: Bool { !names.isEmpty }

  /// The end time of the current window.
  var end: Int64 { (number + 1) * Self.length }

  /// Records a change. The caller must first close any earlier window.
  mutating func note(_ change: LevelChange, stamp: Int64) {
    if names.isEmpty {
      number = stamp / Self.length
      firstUpdateID = change.updateID
    }
    let name = LevelKey(change.side, change.price)
    if seen.insert(name).inserted { names.append(name) }
  }

  /// Closes a pending window and returns its diff, taking the quantities from `depth`.
  mutating func close(_ symbol: SymbolID, _ depth: Depth) -> DepthDiff {
    let sorted = names.sorted()
    let first = firstUpdateID
    let time = end
    names.removeAll(keepingCapacity: true)
    seen.removeAll(keepingCapacity: true)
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

  func encode(into writer: inout ByteWriter) {
    writer.i64(number)
    writer.i64(firstUpdateID)
    writer.bool(false)  // Unused; kept for the stored layout.
    writer.u32(UInt32(names.count))
    for name in names { writer.i64(name.raw) }
  }

  init(from reader: inout ByteReader) throws(WireError) {
    number = try reader.i64()
    firstUpdateID = try reader.i64()
    _ = try reader.bool()
    let count = Int(try reader.u32())
    guard count * 8 <= reader.left else {
      throw .truncated(needed: count * 8, left: reader.left)
    }
    for _ in 0..<count {
      let name = LevelKey(raw: try reader.i64())
      guard seen.insert(name).inserted else { throw .invalid("window level") }
      names.append(name)
    }
  }
}
