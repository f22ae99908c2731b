// DisabledLimit: the value that the API shows for an upper limit that is off.
//
// ccxt and freqtrade take 0 literally, so the value is a large number.

import Schema

enum DisabledLimit {
  /// A round number of units just below `Amounts.amountMax`.
  static let round: Int64 = 2_000_000_000_000_000_000

  /// Returns `units`, or 10^13 whole units at a scale where `units` would be more. nautilus_trader cannot hold a value
  /// beyond 1.7 × 10^13, and skips its market.
  static func shown(_ units: Int64 = round, scale: Int) -> Int64 {
    scale > 5 ? units : 10_000_000_000_000 * Amounts.unit(scale: UInt8(scale))
  }
}
