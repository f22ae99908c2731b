// FeePolicy: chooses fee rates within the operator's bounds, and decides when to raise them.

/// The bounds and timing of network fees. Rates are per unit of transaction size.
struct FeePolicy: Equatable {
  var rateMin: Int64
  var rateMax: Int64
  var targetBlocks: Int64
  var bumpBlocks: Int64

  /// Nodes relay a replacement only if it pays at least 1 more. The second unit covers rounding.
  private static let stepMin: Int64 = 2

  /// Returns the rate for a new transaction.
  func rate(estimate: Int64) -> Int64 { min(max(estimate, rateMin), rateMax) }

  /// Returns the rate for replacing a transaction that has waited for `blocks`, or `nil` if it is
  /// too early or the ceiling leaves no room.
  func bumpedRate(from old: Int64, estimate: Int64, after blocks: Int64) -> Int64? {
    let new = rate(estimate: max(estimate, old + max(Self.stepMin, old / 4)))
    return blocks >= bumpBlocks && new >= old + Self.stepMin ? new : nil
  }
}
