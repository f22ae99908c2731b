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
  /// The gas of a payment that runs no code.
  static let plainGas: Int64 = 21_000
  private static let bumpBlocks: Int64 = 3

  var height: Int64
  var baseFee: Wei
  var tip: Wei
  var feeMax: Wei

  /// Adds a margin to an estimate. A token needs 17,100 more gas if the recipient empties its balance meanwhile.
  static func limit(for estimate: Int64) -> Int64 {
    estimate <= plainGas ? plainGas : estimate + max(estimate / 4, 25_000)
  }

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
    new.price = max(new.price, old.price + old.price / 8 + 1)
    new.tip = max(new.tip, old.tip + old.tip / 8 + 1)
    return new.price <= feeMax / Wei(gas) ? new : nil
  }
}
