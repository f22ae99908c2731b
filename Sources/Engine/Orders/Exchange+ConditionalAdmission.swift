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
    let side = order.conditional.peg == .primary ? order.side : order.side.opposite
    var level = bestOpposite(side.opposite, symbol)
    for _ in 0..<(order.conditional.pegLevels ?? 0) where level >= 0 {
      level = book.levels[level].worse
    }
    guard level >= 0 else { throw .liquidityTooLowForPeg }
    var pegged = order
    pegged.price = book.levels[level].price
    let unit = symbols.states[symbol].baseUnit
    let filters = symbols.states[symbol].filters
    try (admission.isAccepted ? filters.unbounded : filters).checkLimitOrder(pegged, baseUnit: unit)
    admission.price = pegged.price
    try checkPercentPrice(pegged.price, order.side, symbol, stamp)
    if admission.isAccepted { return }
    try symbols.assetLimits(symbol).check(
      quantity: order.quantity, notional: pegged.notional(baseUnit: unit, referencePrice: nil))
  }

  /// Checks that a stop-loss or take-profit order would not trigger immediately, and that the
  /// account can fund it.
  func plan(stop order: PlaceOrder, _ admission: inout OrderAdmission) throws(Rejection) {
    let symbol = admission.symbol
    let stop = order.conditional.stopPrice
    let last = symbols.states[symbol].counters.lastPrice
    if stop > 0, last > 0 {
      let isMet = order.type.triggersAbove(order.side) ? last >= stop : last <= stop
      guard !isMet else { throw .wouldTriggerImmediately }
    }
    admission.phase = stop > 0 ? .waiting : .following
    if stop == 0 {
      admission.extreme = last
    }
    let price = try holdPrice(order, stop > 0 ? stop : last)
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

  // Returns the price for a BUY's hold: its limit price if it has one, otherwise `anchor` (the stop
  // price or last price) raised by the trailing delta.
  private func holdPrice(_ order: PlaceOrder, _ anchor: Int64) throws(Rejection) -> Int64 {
    if order.type.working != .market, order.price > 0 { return order.price }
    let factor = 10_000 + Int64(order.conditional.trailingDelta)
    guard let price = Amounts.scaled(anchor, times: factor, over: 10_000, up: true) else {
      throw .quantityTooLarge
    }
    return price
  }
}
