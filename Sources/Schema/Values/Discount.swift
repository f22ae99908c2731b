// Discount: paying commission at a reduced rate in the exchange's discount asset.
//
// This is Binance's "pay fees with BNB". An order's discounted rates are fixed when it is accepted,
// and each trade decides whether they apply.
// Not here: regular rates (Commission), charging (TradeFees).

/// The exchange-wide commission discount.
public struct DiscountSettings: Hashable, Sendable {
  /// The asset in which commission may be paid, or 0 for none.
  public var asset: AssetID
  /// The multiplier for the standard commission in units of 10^-8, from 0 to 10^8. For example,
  /// 75,000,000 is a 25 % discount. Tax and special commission are not discounted.
  public var factor: Int64

  public init(asset: AssetID, factor: Int64) {
    self.asset = asset
    self.factor = factor
  }

  /// No discount.
  public static let none = DiscountSettings(asset: AssetID(0), factor: 0)

  public var isValid: Bool {
    factor >= 0 && factor <= Amounts.rateUnit && (asset.value != 0 || factor == 0)
  }
}

/// An order's rates, in units of 10^-8, when it pays commission in the discount asset.
public struct DiscountTerms: Hashable, Sendable {
  public var maker: UInt32
  public var taker: UInt32

  @inlinable public init(maker: UInt32, taker: UInt32) {
    self.maker = maker
    self.taker = taker
  }

  /// The terms of an order that never pays in the discount asset.
  @inlinable public static var none: DiscountTerms { DiscountTerms(maker: .max, taker: .max) }

  /// Whether the order may pay in the discount asset.
  @inlinable @inline(__always)
  public var isOn: Bool { maker != .max }

  public var isValid: Bool { !isOn || Int64(max(maker, taker)) <= Amounts.rateMax }
}

extension Commission {
  /// Returns the discounted rates for `side`: the standard rate times `factor`, rounded down, plus
  /// the full tax and special rates. A rebate is not discounted, and lowers the maker rate to no less
  /// than zero.
  package func discounted(_ side: Side, factor: Int64) -> DiscountTerms {
    let isBuyer = side == .buy
    let own = isBuyer ? standard.buyer : standard.seller
    let rest = isBuyer ? tax.buyer + special.buyer : tax.seller + special.seller
    var maker = standard.maker + own
    if maker > 0 { maker = Amounts.commission(on: maker, rate: factor) }
    let taker = Amounts.commission(on: standard.taker + own, rate: factor)
    return DiscountTerms(
      maker: UInt32(max(0, maker + rest + tax.maker + special.maker)),
      taker: UInt32(taker + rest + tax.taker + special.taker))
  }
}
