// Book: the limit order book. Adds orders to the queues of their price levels and removes them.
//
// Invariants: a level's quantity and count are the totals of its queue. An empty level is removed
// immediately. Each level that a command changes is recorded once, with its final quantity. A level
// that is removed and created again counts as two levels.
// Not here: matching (Exchange+Matching), the trie (Levels).

import Schema
import Wire

/// A price level that the current command changed.
struct TouchedLevel {
  var symbol: SymbolIndex
  var side: Side
  var price: Int64
  var quantity: Int64
  var slot: Int32
  var live: Bool
}

/// The levels and orders of all books, and the current command's changes to them.
struct Book: ~Copyable {
  var levels = Levels()
  var orders = OrderSlab()
  var conditionals = Slab<ConditionalState>(capacity: 16)
  private(set) var touched = List<TouchedLevel>()
  /// Whether to track changed levels. `BareBook` turns this off.
  var tracksChanges = true
  /// The current taker's fractions, until it has a slot or has finished matching.
  var takerFractions = RoundingFractions()

  /// Appends an open order to its level's queue. `known` is the level, or -1 to look it up.
  mutating func enqueue(_ slot: Int32, _ state: inout SymbolState, known: Int32 = -1) {
    let side = orders[slot].side
    let price = orders[slot].price
    var level = known
    if level < 0 {
      // Skip the division when possible: it costs as much as the rest of this function.
      let size = state.filters.tickSize
      let tick = UInt64(size == 1 ? price : price / size)
      level =
        side == .buy
        ? levels.findOrInsert(&state.bids, tick: tick, price: price, side: side)
        : levels.findOrInsert(&state.asks, tick: tick, price: price, side: side)
    }
    append(slot, to: level)
    levels[level].quantity += orders[slot].remaining
    if orders[slot].conditional >= 0 {
      levels[level].hidden += conditionals[orders[slot].conditional].hidden
    }
    touch(level, side, orders[slot].symbol)
  }

  /// Returns whether an order on `side` may trade at `price`. A `limit` of 0 means no limit.
  @inline(__always)
  static func crosses(_ side: Side, limit: Int64, price: Int64) -> Bool {
    limit == 0 || (side == .buy ? price <= limit : price >= limit)
  }

  /// Returns the oldest order at `best`, the best opposite level, or -1 if there is no such level
  /// within `limit`.
  @inline(__always)
  func nextMaker(_ best: Int32, for side: Side, limit: Int64) -> Int32 {
    guard best >= 0, Self.crosses(side, limit: limit, price: levels[best].price) else { return -1 }
    return levels[best].head
  }

  /// Reduces an order's remaining quantity without changing its queue position.
  @inline(__always)
  mutating func reduce(_ slot: Int32, by quantity: Int64, side: Side) {
    let level = orders[slot].level
    precondition(quantity <= orders[slot].remaining, "the fill exceeds the remaining quantity")
    orders[slot].remaining -= quantity
    levels[level].quantity -= quantity
    touch(level, side, orders[slot].symbol)
  }

  /// Removes an order from its queue, and removes the level if it becomes empty.
  mutating func dequeue(_ slot: Int32, side: Side, _ state: inout SymbolState) {
    let record = orders[slot]
    let level = record.level
    unlink(record)
    levels[level].quantity -= record.remaining
    if record.conditional >= 0 { levels[level].hidden -= conditionals[record.conditional].hidden }
    touch(level, side, record.symbol)
    if levels[level].count == 0 {
      if tracksChanges { touched[Int(levels[level].touched)].live = false }
      if side == .buy {
        levels.remove(&state.bids, level)
      } else {
        levels.remove(&state.asks, level)
      }
    }
  }

  @inline(__always)
  mutating func touch(_ level: Int32, _ side: Side, _ symbol: SymbolIndex) {
    guard tracksChanges else { return }
    let index = levels[level].touched
    if index >= 0 {
      touched[Int(index)].quantity = levels[level].quantity
      return
    }
    levels[level].touched = Int32(touched.count)
    touched.append(
      TouchedLevel(
        symbol: symbol, side: side, price: levels[level].price,
        quantity: levels[level].quantity, slot: level, live: true))
  }

  /// Returns the level at `position` in the list of changed levels, and clears its `touched` index.
  @inline(__always)
  mutating func untouch(_ position: Int) -> TouchedLevel {
    let change = touched[position]
    if change.live { levels[change.slot].touched = -1 }
    return change
  }

  /// Discards the list of changed levels without reporting them.
  mutating func forgetTouched() {
    for i in 0..<touched.count { _ = untouch(i) }
    touched.removeAll()
  }

  /// Clears the change list. `untouch` must have been called for every entry.
  @inline(__always)
  mutating func endTouched() { touched.removeAll() }
}

// Level queue operations.
extension Book {
  /// Appends an order to a level's queue without updating the level's quantities.
  @inline(__always)
  mutating func append(_ slot: Int32, to level: Int32) {
    let tail = levels[level].tail
    orders[slot].level = level
    orders[slot].older = tail
    orders[slot].newer = -1
    if tail >= 0 { orders[tail].newer = slot } else { levels[level].head = slot }
    levels[level].tail = slot
    levels[level].count += 1
  }

  /// Unlinks an order from its level's queue, keeping the level.
  @inline(__always)
  mutating func unlink(_ record: OrderRecord) {
    if record.older >= 0 {
      orders[record.older].newer = record.newer
    } else {
      levels[record.level].head = record.newer
    }
    if record.newer >= 0 {
      orders[record.newer].older = record.older
    } else {
      levels[record.level].tail = record.older
    }
    levels[record.level].count -= 1
  }
}
