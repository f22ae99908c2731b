// Depth: the visible price levels of one symbol's order book.
//
// Invariants: quantities are positive; prices are unique per side; the best level is last in its
// map, because most changes happen there.
// Not here: orders (Engine), batching changes (DepthWindow).

import Schema
import Wire

/// Identifies a level by packing its side and price into one number. Bids sort before asks, and
/// each side sorts best price first.
struct LevelKey: Hashable, Comparable, Sendable {
  /// The negated price for a bid, or the price itself for an ask.
  let raw: Int64

  init(raw: Int64) { self.raw = raw }
  init(_ side: Side, _ price: Int64) { raw = side == .buy ? -price : price }

  var side: Side { raw < 0 ? .buy : .sell }
  var price: Int64 { raw < 0 ? -raw : raw }

  static func < (a: Self, b: Self) -> Bool { a.raw < b.raw }
}

/// Both sides of a book at one update id.
struct Depth: Equatable, Sendable {
  /// The quantities by negated `LevelKey`.
  private var bids = SortedMap<Int64, Int64>()
  private var asks = SortedMap<Int64, Int64>()
  /// The update id of the last change; 0 before the first.
  var lastUpdateID: Int64 = 0

  init() {}

  /// Builds the book from distinct stored levels in any order.
  init(levels: [(name: LevelKey, quantity: Int64)], lastUpdateID: Int64) {
    self.lastUpdateID = lastUpdateID
    for level in levels { set(level.name, level.quantity) }
  }

  /// Applies a level change. O(log n).
  mutating func apply(_ change: LevelChange) {
    set(LevelKey(change.side, change.price), change.quantity)
    lastUpdateID = change.updateID
  }

  /// Returns the quantity at a level, or 0 if the level does not exist.
  func quantity(_ name: LevelKey) -> Int64 {
    (name.side == .buy ? bids[-name.raw] : asks[-name.raw]) ?? 0
  }

  /// Returns the best level of a side. Its price and quantity are 0 if the side is empty.
  func best(_ side: Side) -> PriceLevel {
    (side == .buy ? bids.last : asks.last).map(Self.level) ?? PriceLevel(price: 0, quantity: 0)
  }

  /// The best `limit` levels of a side, best first.
  func top(_ side: Side, limit: Int) -> [PriceLevel] {
    (side == .buy ? bids : asks).descending.prefix(max(0, limit)).map(Self.level)
  }

  private mutating func set(_ name: LevelKey, _ quantity: Int64) {
    if name.side == .buy {
      Self.set(name, quantity, in: &bids)
    } else {
      Self.set(name, quantity, in: &asks)
    }
  }

  private static func set(
    _ name: LevelKey, _ quantity: Int64, in side: inout SortedMap<Int64, Int64>
  ) {
    if quantity > 0 { side.set(-name.raw, quantity) } else { side.remove(-name.raw) }
  }

  private static func level(_ element: (key: Int64, value: Int64)) -> PriceLevel {
    PriceLevel(price: abs(element.key), quantity: element.value)
  }
}
