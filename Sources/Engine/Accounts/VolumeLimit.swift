// VolumeLimit: limits the volume that trades at an inflated price add to a fee tier.
//
// A trade is valued by one of its two amounts. A commission that is charged on the other amount is worth less if the
// price is inflated, so two accounts could otherwise buy any volume for almost nothing. Such a trade counts in full up
// to twice the symbol's least inflated price. The rest counts only against an allowance, which comes from the trades
// whose commission has a known value.
// Invariant: `low <= high`, and both are 0 before the first trade at `Behaviour.paidVolume`.
// Not here: the value of a trade (PriceRoutes), the accounts' volumes (FeeTiers).

import Schema

/// One symbol's price range and allowance.
struct VolumeLimit: Equatable {
  /// The allowance that a trade adds, as a multiple of its value.
  static let allowanceFactor: Int64 = 4

  /// The lowest and highest price of the trades at `Behaviour.paidVolume` and of the trade before them.
  var low: Int64 = 0
  var high: Int64 = 0
  /// The fee schedule's epoch and the day for which `allowance` holds. It halves every day.
  var epoch: UInt32 = 0
  var day: UInt32 = 0
  /// An amount of the valuation asset.
  var allowance: Int64 = 0

  var isValid: Bool {
    (0...max(0, high)).contains(low) && (0...Amounts.amountMax).contains(allowance)
  }

  /// Records the price of any trade, even one that does not count. `lastPrice` is that of the previous trade, or 0.
  @inline(__always)
  mutating func note(price: Int64, lastPrice: Int64) {
    if low == 0 { (low, high) = lastPrice > 0 ? (lastPrice, lastPrice) : (price, price) }
    (low, high) = (min(low, price), max(high, price))
  }

  /// Brings the allowance up to date.
  mutating func advance(to today: UInt32, epoch current: UInt32) {
    allowance = epoch == current ? allowance >> Int64(today - min(day, today)) : 0
    (epoch, day) = (current, today)
  }

  /// Records a trade whose commission has a known value.
  mutating func earn(_ value: Int64) {
    let earned = min(value, Amounts.amountMax / Self.allowanceFactor) * Self.allowanceFactor
    allowance = min(Amounts.amountMax, allowance + earned)
  }

  /// Returns the part of a trade's value that counts if its commission is charged on the amount that is not valued.
  mutating func spend(_ value: Int64, price: Int64, isValuedByQuote: Bool) -> Int64 {
    let (lower, higher) = isValuedByQuote ? (low, price) : (price, high)
    guard higher - lower > lower,
      let plausible = Amounts.scaled(value, times: 2 * lower, over: higher)
    else {
      return value
    }
    let allowed = min(allowance, value - plausible)
    allowance -= allowed
    return plausible + allowed
  }
}
