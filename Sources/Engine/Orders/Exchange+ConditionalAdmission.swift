// Exchange+ConditionalAdmission: checks pegged, stop-loss and take-profit orders against the book, the last price
// and the account's funds.
//
// All checks are read-only.
// Not here: the orders' own terms (Schema's SymbolFilters+Checks), order count filters (Exchange+Orders).

import Schema

extension Exchange {
  /// Assigns a pegged order's price and validates it like a limit price.
  func peg(
    _ order: PlaceOrder, _ admission: inout OrderAdmission, _ stamp: Int64
  ) throws(Rejection) {
    let symbol = admission.symbol
    guard let price = pegPrice(order.side, order.conditional, symbol) else {
      throw .liquidityTooLowForPeg
    }
    var pegged = order
    pegged.price = price
    let unit = symbols.states[symbol].baseUnit
    let filters = symbols.states[symbol].filters
    try (admission.isAccepted ? filters.unbounded : filters).checkLimitOrder(pegged, baseUnit: unit)
    admission.price = pegged.price
    if admission.isAccepted, isAt(Behaviour.protectedStops) { return }
    try checkPercentPrice(pegged.price, order.side, symbol, stamp)
    if admission.isAccepted { return }
    try symbols.assetLimits(symbol).check(
      quantity: order.quantity, notional: pegged.notional(baseUnit: unit, referencePrice: nil))
  }

  /// Returns the price of the level to which an order is pegged, or `nil` if the book has no such level.
  func pegPrice(_ side: Side, _ terms: ConditionalTerms, _ symbol: SymbolIndex) -> Int64? {
    var level = bestOpposite(terms.peg == .primary ? side.opposite : side, symbol)
    for _ in 0..<(terms.pegLevels ?? 0) where level >= 0 { level = book.levels[level].worse }
    return level < 0 ? nil : book.levels[level].price
  }

  /// Checks that the account can fund a stop-loss or take-profit order. It is rejected if its stop price had been
  /// reached when it arrived. Otherwise, or as a pending leg, it triggers if that price is reached now.
  func plan(stop order: PlaceOrder, _ admission: inout OrderAdmission) throws(Rejection) {
    let symbol = admission.symbol
    let (stop, isAbove) = (order.conditional.stopPrice, order.type.triggersAbove(order.side))
    let prices = pricesForNewStops(symbol)
    if !admission.isAccepted || !isAt(Behaviour.protectedStops), stop > 0,
      (deferred.arrivalPrices ?? prices).reach(stop, above: isAbove)
    {
      throw .wouldTriggerImmediately
    }
    if stop > 0, !prices.reach(stop, above: isAbove) {
      admission.phase = .waiting
    } else if order.conditional.trailingDelta > 0 {
      (admission.phase, admission.extreme) = (.following, prices.extreme(for: order.side))
    } else {
      admission.phase = .fired
    }
    guard let price = holdPrice(order, symbol) else { throw .quantityTooLarge }
    admission.holdPrice = price
    let unit = symbols.states[symbol].baseUnit
    guard let most = Amounts.scaled(price, times: order.quantity, over: unit, up: true),
      most < Amounts.amountMax
    else { throw .quantityTooLarge }
    let needed = order.side == .sell ? order.quantity : most
    guard needed <= shared.ledger.free(admission.account, heldAsset(order.side, symbol)) else {
      throw .insufficientBalance
    }
  }

  /// Returns the price for a waiting BUY's hold: its limit price if it has one, otherwise the stop price or the last
  /// price, raised by the trailing delta. Returns `nil` if that overflows.
  func holdPrice(_ order: PlaceOrder, _ symbol: SymbolIndex) -> Int64? {
    if order.type.working != .market, order.price > 0 { return order.price }
    let (stop, last) = (order.conditional.stopPrice, pricesForNewStops(symbol).high)
    let factor = 10_000 + Int64(order.conditional.trailingDelta)
    return Amounts.scaled(stop > 0 ? stop : last, times: factor, over: 10_000, up: true)
  }
}
