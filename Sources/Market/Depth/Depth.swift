// Depth: the visible price levels of one symbol's order book.
//
// Invariants: quantities are positive; prices are unique per side; the best level is last in its
// array, because most changes happen there.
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
  private(set) var bids: [PriceLevel] = []
  private(set) var asks: [PriceLevel] = []
  /// The update id of the last change; 0 before the first.
  private(set) var lastUpdateID: Int64 = 0

  init() {}

  /// Builds the book from distinct stored levels in any order.
  init(levels: [(name: LevelKey, quantity: Int64)], lastUpdateID: Int64) {
    self.lastUpdateID = lastUpdateID
    for level in levels.sorted(by: { $0.name > $1.name }) where level.quantity > 0 {
      let value = PriceLevel(price: level.name.price, quantity: level.quantity)
      if level.name.side == .buy { bids.append(value) } else { asks.append(value) }
    }
  }

  /// Applies a level change.
  ///
  /// - Complexity: O(log n) to find the level, O(distance from the best price) to insert or remove
  ///   it.
  mutating func apply(_ change: LevelChange) {
    set(LevelKey(change.side, change.price), change.quantity)
    lastUpdateID = change.updateID
  }

  /// Returns the quantity at a level, or 0 if the level does not exist.
  func quantity(_ name: LevelKey) -> Int64 {
    let side = name.side == .buy ? bids : asks
    let at = Self.position(of: name, in: side)
    return at < side.count && side[at].price == name.price ? side[at].quantity : 0
  }

  /// Returns the best level of a side. Its price and quantity are 0 if the side is empty.
  func best(_ side: Side) -> PriceLevel {
    (side == .buy ? bids.last : asks.last) ?? PriceLevel(price: 0, quantity: 0)
  }

  /// The best `limit` levels of a side, best first.
  func top(_ side: Side, limit: Int) -> [PriceLevel] {
    Array((side == .buy ? bids : asks).suffix(max(0, limit)).reversed())
  }

  private mutating func set(_ name: LevelKey, _ quantity: Int64) {
    if name.side == .buy {
      Self.set(name, quantity, in: &bids)
    } else {
      Self.set(name, quantity, in: &asks)
    }
  }

  private static func set(_ name: LevelKey, _ quantity: Int64, in side: inout [PriceLevel]) {
    let at = position(of: name, in: side)
    let exists = at < side.count && side[at].price == name.price
    if quantity <= 0 {
      if exists { side.remove(at: at) }
    } else if exists {
      side[at].quantity = quantity
    } else {
      side.insert(PriceLevel(price: name.price, quantity: quantity), at: at)
    }
  }

  /// Returns the level's index or insertion point. The array is sorted by descending `LevelKey`.
  private static func position(of name: LevelKey, in side: [PriceLevel]) -> Int {
    side.partitionPoint { LevelKey(name.side, $0.price) > name }
  }
}
