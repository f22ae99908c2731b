// FeePolicy: chooses fee rates within the operator's bounds, and decides when to raise them.

/// The bounds and timing of network fees. Rates are per unit of transaction size.
struct FeePolicy: Equatable {
  var rateMin: Int64
  var rateMax: Int64
  var targetBlocks: Int64
  var bumpBlocks: Int64
  /// The highest fee of one transaction.
  var feeMax: Units

  /// Nodes relay a replacement only if it pays at least 1 more. The second unit covers rounding.
  private static let stepMin: Int64 = 2

  /// Returns the rate for a new transaction. It is never so high that `feeMax` prevents every payment.
  func rate(estimate: Int64) -> Int64 {
    min(max(estimate, rateMin), rateMax, Int64(clamping: feeMax) / CoinSelection.smallestSize)
  }

  /// Returns the rate for replacing a transaction that has waited for `blocks`, or `nil` if it is
  /// too early or the rate is at its maximum.
  func bumpedRate(from old: Int64, estimate: Int64, after blocks: Int64) -> Int64? {
    guard old < rateMax else { return nil }
    let new = rate(estimate: max(estimate, old + max(Self.stepMin, old / 4)))
    return blocks >= bumpBlocks && new >= old + Self.stepMin ? new : nil
  }
}
