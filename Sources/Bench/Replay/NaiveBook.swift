// NaiveBook: a minimal reference order book, used as the replay's oracle.
//
// It keeps one quantity per price in sorted arrays and searches them linearly. It deliberately
// shares no code with the engine.

/// Quantities by price, best first on both sides.
struct NaiveBook {
  private(set) var bids: [DepthLevel] = []
  private(set) var asks: [DepthLevel] = []

  /// Sets the quantity at a price; 0 removes the level.
  mutating func set(buy: Bool, _ level: DepthLevel) {
    if buy { Self.set(&bids, level) { $0 > $1 } } else { Self.set(&asks, level) { $0 < $1 } }
  }

  private static func set(
    _ side: inout [DepthLevel], _ level: DepthLevel, better: (Int64, Int64) -> Bool
  ) {
    let at = side.firstIndex { !better($0.price, level.price) } ?? side.count
    let exists = at < side.count && side[at].price == level.price
    if level.quantity == 0 {
      if exists { side.remove(at: at) }
    } else if exists {
      side[at].quantity = level.quantity
    } else {
      side.insert(level, at: at)
    }
  }

  /// Executes an immediate-or-cancel order and returns its fills, best price first.
  mutating func executeIOC(buy: Bool, price: Int64, quantity: Int64) -> [DepthLevel] {
    var left = quantity
    var fills: [DepthLevel] = []
    while left > 0, let best = buy ? asks.first : bids.first {
      if buy ? best.price > price : best.price < price { break }
      let filled = min(left, best.quantity)
      fills.append(DepthLevel(price: best.price, quantity: filled))
      left -= filled
      set(buy: !buy, DepthLevel(price: best.price, quantity: best.quantity - filled))
    }
    return fills
  }
}
