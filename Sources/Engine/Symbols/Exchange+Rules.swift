// Exchange+Rules: checks new orders against price bands and against asset, position and
// exchange-wide limits.
//
// All checks are read-only.
// Not here: PRICE_FILTER, LOT_SIZE, NOTIONAL (Schema's SymbolFilters+Checks), order rate limits
// (AccountTable), the slippage limit (Exchange+Marks).

import Schema

extension Exchange {
  /// Returns the price that PERCENT_PRICE and the execution range surround, or `nil` if they do not apply. Around an
  /// old price, they would reject every order that could follow a real move.
  private func bandCentre(_ symbol: SymbolIndex, _ stamp: Int64) -> Int64? {
    let needsTrade =
      isAt(Behaviour.priceLimits) && symbols.states[symbol].filters.averagePriceMinutes > 0
    let price =
      needsTrade
      ? symbols.averagePrice(symbol, at: stamp)
      : symbols[anchor: symbol]?.price ?? symbols.referencePrice(symbol, at: stamp)
    return price == 0 ? nil : price
  }

  /// Checks PERCENT_PRICE and PERCENT_PRICE_BY_SIDE.
  func checkPercentPrice(
    _ price: Int64, _ side: Side, _ symbol: SymbolIndex, _ stamp: Int64
  ) throws(Rejection) {
    let rules = symbols.states[symbol].filters.rules
    let own = side == .buy ? rules.percentPriceBid : rules.percentPriceAsk
    if rules.percentPrice.isOpen, own.isOpen { return }
    guard let reference = bandCentre(symbol, stamp), !isWithinCollar(price, symbol) else { return }
    guard rules.percentPrice.range(around: reference).contains(price) else {
      throw .filterPercentPrice
    }
    guard own.range(around: reference).contains(price) else { throw .filterPercentPriceBySide }
  }

  /// Sets the prices at which a taker may trade: the execution range, and a market order's slippage limit. The range
  /// is fixed when matching starts.
  @inline(__always)
  func limitRange(_ order: PlaceOrder, _ admission: inout OrderAdmission, _ stamp: Int64) {
    if symbols.states[admission.symbol].hasRules {
      limitRange(byRules: order.side, &admission, stamp)
    }
    if order.type == .market, isAt(Behaviour.priceLimits), !injector.has(.marketUnbounded) {
      limitSlippage(order.side, &admission)
    }
  }

  private func limitRange(byRules side: Side, _ admission: inout OrderAdmission, _ stamp: Int64) {
    let symbol = admission.symbol
    if symbols.states[symbol].isProtected { return limitToBand(side, &admission) }
    let band = symbols.states[symbol].filters.rules.execution(side)
    guard !band.isOpen, let reference = bandCentre(symbol, stamp) else { return }
    admission.range = band.range(around: reference)
  }

  /// Checks MAX_POSITION: the free and locked base balance plus the remainder of all BUY orders,
  /// including this one. An OCO pair counts once, because only one leg can trade, and is excluded
  /// while its own legs are checked.
  func checkPosition(
    _ account: AccountIndex, _ symbol: SymbolIndex, _ side: Side, quantity: Int64,
    excluding own: Int32 = -1
  ) throws(Rejection) {
    let bound = symbols.states[symbol].filters.rules.maxPosition
    guard bound > 0, side == .buy else { return }
    let balance = shared.ledger.balance(account, symbols.states[symbol].base)
    // This cannot overflow: both terms are at most `Amounts.amountMax`, and the loop stops before
    // the sum exceeds the bound.
    var position = balance.free + balance.locked
    guard position <= bound, quantity <= bound - position else { throw .filterMaxPosition }
    position += quantity
    var slot = shared.accounts.openOrderList(account, symbol).head
    while slot >= 0 {
      if book.orders[slot].side == .buy, slot != own, !isCounted(byPartnerOf: slot, own) {
        let more = left(slot)
        guard more <= bound - position else { throw .filterMaxPosition }
        position += more
      }
      slot = book.orders[slot].nextOpenOrder
    }
  }

  // Returns whether the order is a pair's second leg, or the partner of the order being checked.
  private func isCounted(byPartnerOf slot: Int32, _ own: Int32) -> Bool {
    guard let conditional = conditional(slot), conditional.list >= 0 else { return false }
    let partner = lists[conditional.list].partner(of: slot)
    return partner >= 0
      && (partner == own || Int(conditional.leg) == lists[conditional.list].kind.legCount - 1)
  }

  /// Checks EXCHANGE_MAX_NUM_ORDERS.
  func checkExchangeCount(_ account: AccountIndex, adding: UInt32 = 1) throws(Rejection) {
    let bound = settings.limits.maxOrders
    guard bound > 0 else { return }
    guard UInt32(shared.accounts.states[account].openOrders) + adding <= bound else {
      throw .filterExchangeMaxOrders
    }
  }

  /// Checks the price bands, MAX_ASSET and MAX_POSITION for an order whose quantity is known.
  @inline(__always)
  func checkRules(
    _ order: PlaceOrder, _ account: AccountIndex, _ symbol: SymbolIndex, _ stamp: Int64,
    excluding own: Int32 = -1
  ) throws(Rejection) {
    if symbols.states[symbol].hasRules || symbols.hasOrderMaxes {
      try checkAllRules(order, account, symbol, stamp, excluding: own)
    }
  }

  private func checkAllRules(
    _ order: PlaceOrder, _ account: AccountIndex, _ symbol: SymbolIndex, _ stamp: Int64,
    excluding own: Int32
  ) throws(Rejection) {
    // A pegged order's price is checked once it is known.
    if order.type.working != .market, order.hasKnownPrice {
      try checkPercentPrice(order.price, order.side, symbol, stamp)
    }
    try symbols.assetLimits(symbol).check(
      quantity: order.quantity,
      notional: order.notional(
        baseUnit: symbols.states[symbol].baseUnit,
        referencePrice: symbols.referencePrice(symbol, at: stamp)))
    try checkPosition(account, symbol, order.side, quantity: order.quantity, excluding: own)
  }
}
