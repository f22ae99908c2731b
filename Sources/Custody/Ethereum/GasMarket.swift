// GasMarket: chooses the fees of a transaction and of its replacements.
//
// Invariant: no offer can cost more than `fee-max`, whatever the endpoint reports.

/// The fee fields of one version of a transaction.
struct GasOffer: Equatable {
  /// The gas limit.
  var gas: Int64
  /// The highest price per gas, and the highest part of it for the block's proposer.
  var price: Wei
  var tip: Wei
  /// The latest block when the offer was made.
  var height: Int64

  var cost: Wei { Wei(gas) * price }
}

/// The prices at the latest block.
struct GasMarket {
  private static let bumpBlocks: Int64 = 3
  /// A waiting transaction's tip doubles until it is this many times `tipMin`.
  private static let usefulTips: Wei = 100

  var height: Int64
  var baseFee: Wei
  var tip: Wei
  var tipMin: Wei
  var feeMax: Wei

  func isAffordable(gas: Int64) -> Bool { baseFee + tip <= feeMax / Wei(gas) }
  func isDue(_ offer: GasOffer) -> Bool { height - offer.height >= Self.bumpBlocks }

  /// Returns an offer that stays valid while the base fee doubles, as far as the cap allows.
  func offer(gas: Int64) -> GasOffer {
    let price = min(2 * baseFee + tip, feeMax / Wei(gas))
    return GasOffer(gas: gas, price: price, tip: min(tip, price), height: height)
  }

  /// Returns an offer that replaces `old`, or `nil` if the cap forbids one. Geth requires 10 % more in both fields.
  func offer(gas: Int64, replacing old: GasOffer) -> GasOffer? {
    var new = offer(gas: gas)
    let cap = feeMax / Wei(gas)
    // At an eighth for each step, the price would reach its cap while the tip is still too low for any builder.
    let doubled = min(2 * old.tip, Self.usefulTips * tipMin, cap)
    new.tip = max(new.tip, doubled, old.tip + old.tip / 8 + 1)
    new.price = max(min(2 * baseFee + new.tip, cap), old.price + old.price / 8 + 1)
    return new.price <= cap ? new : nil
  }
}
