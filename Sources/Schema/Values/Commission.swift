// Commission: an account's commission rates on a symbol, in standard, tax and special components.
//
// Commissions are the trading fees (maker and taker fees).
// Rates are in units of 10^-8 of the amount received. For each component, an order pays the maker
// or taker rate plus the buyer or seller rate. The total is fixed when the order is accepted.
// Not here: rounding (Amounts), charging (Exchange+Matching, TradeFees), crediting the fee
// (Ledger).

import Wire

/// The rates of one commission component.
public struct CommissionRates: Hashable, Sendable {
  public var maker: Int64
  public var taker: Int64
  public var buyer: Int64
  public var seller: Int64

  public init(maker: Int64 = 0, taker: Int64 = 0, buyer: Int64 = 0, seller: Int64 = 0) {
    self.maker = maker
    self.taker = taker
    self.buyer = buyer
    self.seller = seller
  }

  /// Zero rates.
  public static let none = CommissionRates()

  public var isValid: Bool {
    [maker, taker, buyer, seller].allSatisfy { $0 >= 0 && $0 <= Amounts.rateMax }
  }
}

extension CommissionRates: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      maker: c.field(v?.maker), taker: c.field(v?.taker), buyer: c.field(v?.buyer),
      seller: c.field(v?.seller))
  }
}

/// The standard, tax and special commission rates.
public struct Commission: Hashable, Sendable {
  public var standard: CommissionRates
  public var tax: CommissionRates
  public var special: CommissionRates

  public init(
    standard: CommissionRates, tax: CommissionRates = .none, special: CommissionRates = .none
  ) {
    self.standard = standard
    self.tax = tax
    self.special = special
  }

  /// A special value that means "remove this commission override", in the `setCommission` command
  /// and in its event.
  ///
  /// It uses a negative rate, so it is rejected as invalid below `Behaviour.endedTerms` and by
  /// older binaries.
  public static let ended = Commission(standard: CommissionRates(maker: -1))

  /// Returns the total maker and taker rates for an order on `side`.
  public func rates(_ side: Side) -> (maker: Int64, taker: Int64) {
    var sum: (maker: Int64, taker: Int64) = (0, 0)
    for layer in [standard, tax, special] {
      let own = side == .buy ? layer.buyer : layer.seller
      sum.maker += layer.maker + own
      sum.taker += layer.taker + own
    }
    return sum
  }

  /// Whether no rate is negative and no total exceeds `Amounts.rateMax`.
  public var isValid: Bool {
    guard standard.isValid, tax.isValid, special.isValid else { return false }
    return [Side.buy, .sell].allSatisfy {
      let rates = rates($0)
      return max(rates.maker, rates.taker) <= Amounts.rateMax
    }
  }
}

extension Commission: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(standard: c.field(v?.standard), tax: c.field(v?.tax), special: c.field(v?.special))
  }
}

/// The commission rates of one account on one symbol.
public struct AccountCommission: Hashable, Sendable {
  /// The account, or `.operator` for all accounts without their own rates.
  public var account: AccountID
  public var symbol: SymbolID
  public var commission: Commission

  public init(account: AccountID, symbol: SymbolID, commission: Commission) {
    self.account = account
    self.symbol = symbol
    self.commission = commission
  }
}
