// Exchange+DeferredChecks: the checks for stop orders and pending legs, which enter the market after they are accepted.
//
// Invariant: from `Behaviour.liveFilters` on, the filters and limits apply when such an order is accepted and never
// again, so no later change of the rules can disarm it.
// Not here: the activation (Exchange+Activations).

import Schema

extension Exchange {
  /// Validates the terms of an accepted order on its activation. Of the symbol's rules, only the price bands apply.
  /// PERCENT_PRICE does so only below `Behaviour.protectedStops`, until the order has begun to match.
  func terms(
    ofAccepted order: PlaceOrder, hasBegun: Bool, _ account: AccountIndex, _ symbol: SymbolIndex,
    _ stamp: Int64
  ) throws(Rejection) -> OrderAdmission {
    let needed = try symbols.states[symbol].filters.unbounded.check(
      order, baseUnit: symbols.states[symbol].baseUnit, referencePrice: nil)
    if order.type.working != .market, order.hasKnownPrice, !hasBegun,
      !isAt(Behaviour.protectedStops)
    {
      try checkPercentPrice(order.price, order.side, symbol, stamp)
    }
    var admission = OrderAdmission(order, account, symbol, needed: needed)
    admission.isAccepted = true
    return admission
  }

  /// Checks a pegged order that gets its price later. Like a stop-market order, it is valued at the
  /// reference price.
  func check(waitingPeg order: PlaceOrder, _ symbol: SymbolIndex, _ stamp: Int64) throws(Rejection)
  {
    guard order.conditional.peg != .none, isAt(Behaviour.liveFilters) else { return }
    // The LIMIT order that it becomes would be rejected.
    if order.conditional.peg == .primary, order.type.working == .limit, order.timeInForce != .gtc {
      throw .pegPriceNotAllowed
    }
    guard let price = symbols.referencePrice(symbol, at: stamp) else { return }
    let value =
      Amounts.scaled(price, times: order.quantity, over: symbols.states[symbol].baseUnit) ?? .max
    try symbols.states[symbol].filters.checkNotional(value, isMarket: false)
    try symbols.assetLimits(symbol).check(quantity: order.quantity, notional: value)
  }

  /// Checks the pending legs of a new list against the limits that depend on their size. A leg that sells proceeds
  /// is checked with the first leg's quantity, which is the most that it can get.
  mutating func checkPendingLegs(
    _ list: PlaceOrderList, firstPrice: Int64, _ account: AccountIndex, _ symbol: SymbolIndex,
    _ stamp: Int64
  ) throws(Rejection) {
    guard list.kind.hasPendingLegs, isAt(Behaviour.liveFilters) else { return }
    let (first, unit) = (list.legs[0], symbols.states[symbol].baseUnit)
    let reference = symbols.referencePrice(symbol, at: stamp)
    if list.kind.passesProceeds { try checkProceeds(of: first, at: firstPrice, symbol, stamp) }
    for var leg in list.legs.dropFirst() {
      if list.kind.passesProceeds {
        leg.quantity = first.quantity
        leg.conditional.icebergQuantity = min(leg.conditional.icebergQuantity, leg.quantity)
        var filters = symbols.states[symbol].filters
        filters.marketStepSize = 0
        try filters.check(leg, baseUnit: unit, referencePrice: reference)
      }
      try symbols.assetLimits(symbol).check(
        quantity: leg.quantity, notional: leg.notional(baseUnit: unit, referencePrice: reference))
      try check(waitingPeg: leg, symbol, stamp)
      try checkPosition(
        account, symbol, leg.side,
        quantity: leg.quantity + (first.side == .buy ? first.quantity : 0))
    }
  }

  /// Rejects a first leg whose commission could leave less than one step to sell.
  private mutating func checkProceeds(
    of first: PlaceOrder, at price: Int64, _ symbol: SymbolIndex, _ stamp: Int64
  ) throws(Rejection) {
    let tier = symbols.states[symbol].usesTiers ? feeTier(of: first.account, at: stamp) : nil
    let rates = frozenRates(first.account, first.side, symbol, tier)
    var fraction: UInt32 = 0
    let fee = commissionRule.fee(
      on: first.quantity, rate: max(0, rates.maker, rates.taker),
      isDivisible: isBaseDivisible(symbol, at: price), &fraction)
    guard first.quantity - fee >= symbols.states[symbol].filters.stepSize else {
      throw .filterLotSize
    }
  }
}
