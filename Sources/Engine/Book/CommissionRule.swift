// CommissionRule: rounds commission up on an order's running total, so that small fills neither avoid nor multiply it.
//
// Invariant: a commission in the received asset never exceeds the amount received.
// Not here: the rates (CommissionTable), the choice of the asset (TradeFees).

import Schema

enum CommissionRule {
  /// Below `Behaviour.takerRounding`, each fill rounds down.
  case eachFill
  case runningTotal

  /// Returns the commission of a fill, and updates the order's fraction.
  ///
  /// - Parameters:
  ///   - exact: The commission in `Amounts.rateUnit`ths of a unit.
  ///   - isDivisible: If false, the total rounds down, because one unit can be the whole purchase.
  @inline(__always)
  func fee(exact: Int128, isDivisible: Bool, _ fraction: inout UInt32) -> Int64 {
    let fee = Amounts.commission(
      exact: exact, after: &fraction, up: isDivisible && self == .runningTotal)
    if self == .eachFill { fraction = 0 }
    return fee
  }

  @inline(__always)
  func fee(on amount: Int64, rate: Int64, isDivisible: Bool, _ fraction: inout UInt32) -> Int64 {
    fee(exact: Int128(amount) * Int128(rate), isDivisible: isDivisible, &fraction)
  }
}

extension Exchange {
  @inline(__always) var commissionRule: CommissionRule {
    isAt(Behaviour.takerRounding) && !injector.has(.feeRoundsDown) ? .runningTotal : .eachFill
  }

  /// Returns whether commission in the base asset rounds up: the asset has decimals, and its smallest unit is worth at
  /// most a tenth of the quote asset.
  @inline(__always)
  func isBaseDivisible(_ symbol: SymbolIndex, at price: Int64) -> Bool {
    let (base, quote) = (symbols.states[symbol].baseUnit, symbols.states[symbol].quoteUnit)
    return base > 1 && price <= base * quote / 10
  }

  /// Returns the same for the discount asset, given one commission's exact value in that asset and in the quote asset.
  func isDiscountDivisible(_ symbol: SymbolIndex, exact: Int128, inQuote: Int128) -> Bool {
    let (bound, isHuge) = exact.multipliedReportingOverflow(
      by: Int128(symbols.states[symbol].quoteUnit))
    return discount.routes.unit > 1 && (isHuge || inQuote * 10 <= bound)
  }
}
