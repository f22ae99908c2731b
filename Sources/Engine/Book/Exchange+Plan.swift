// Exchange+Plan: read-only checks of how an order would execute and what it would cost. They cover post-only
// (LIMIT_MAKER), fill-or-kill (FOK) and MARKET orders.
//
// Not here: execution (Exchange+Matching), filters (SymbolFilters+Checks).

import Schema

extension Exchange {
  /// Returns the best level opposite `side`, or -1.
  @inline(__always)
  func bestOpposite(_ side: Side, _ symbol: SymbolIndex) -> Int32 {
    side == .buy ? symbols.states[symbol].asks.best : symbols.states[symbol].bids.best
  }

  /// Returns whether an order on `side` may trade at `price`. A `limit` of 0 means no limit.
  @inline(__always)
  static func crosses(_ side: Side, limit: Int64, price: Int64) -> Bool {
    Book.crosses(side, limit: limit, price: price)
  }

  /// Returns whether the best opposite order crosses the limit price but lies outside the execution
  /// range.
  func isStoppedByRange(_ side: Side, _ admission: OrderAdmission) -> Bool {
    if admission.range == .open { return false }
    let best = bestOpposite(side, admission.symbol)
    guard best >= 0 else { return false }
    let price = book.levels[best].price
    return Self.crosses(side, limit: admission.price, price: price)
      && !isInRange(best, admission)
  }

  /// Returns whether the taker's range lets it trade with the first order of a level.
  private func isInRange(_ level: Int32, _ admission: OrderAdmission) -> Bool {
    admission.range.contains(book.levels[level].price)
      || edgePrice(book.levels[level].head, admission) != nil
  }

  /// Checks a LIMIT or LIMIT_MAKER order: funds at the limit price, overflow of the level's total,
  /// and whether a post-only (LIMIT_MAKER) order would take liquidity.
  func plan(limit order: PlaceOrder, _ admission: inout OrderAdmission) throws(Rejection) {
    let symbol = admission.symbol
    let price = admission.price
    let best = bestOpposite(order.side, symbol)
    if order.type == .limitMaker, best >= 0,
      Self.crosses(order.side, limit: price, price: book.levels[best].price)
    {
      throw .wouldTakeImmediately
    }
    let asset = order.side == .buy ? symbols.states[symbol].quote : symbols.states[symbol].base
    let needed =
      admission.needed >= 0
      ? admission.needed : hold(order.side, price: price, left: order.quantity, symbol)
    guard needed <= shared.ledger.free(admission.account, asset) else { throw .insufficientBalance }
    if admission.rests, order.side == .buy {
      // A SELL level's total cannot exceed the base asset's supply, but a BUY level's total needs an overflow check.
      let tick = UInt64(price / symbols.states[symbol].filters.tickSize)
      let level = book.levels.find(symbols.states[symbol].bids, tick: tick)
      admission.level = level
      if level >= 0 {
        let there = book.levels[level].quantity + book.levels[level].hidden
        if there > Amounts.amountMax - order.quantity { throw .quantityTooLarge }
      }
    }
    if order.type == .limit, order.timeInForce == .fok {
      let reason = injector.has(.fokPartial) ? nil : reasonToKill(order.side, admission)
      admission.killed = reason != nil
      admission.expiry = reason ?? admission.expiry
    }
  }

  // Returns why a FOK order cannot fill completely, or `nil` if it can. A prevented match
  // would reduce or expire the taker, so it is acceptable only in mode EXPIRE_MAKER.
  func reasonToKill(_ side: Side, _ admission: OrderAdmission) -> ExpiryReason? {
    var left = admission.quantity
    // Without a limit of matches, the levels' totals suffice, and a walk would be unbounded.
    if admission.mode == .none, !isAt(Behaviour.boundedWork) {
      var level = bestOpposite(side, admission.symbol)
      while left > 0, book.nextMaker(level, for: side, limit: admission.price) >= 0,
        admission.range.contains(book.levels[level].price)
      {
        left -= min(left, total(ofLevel: level))
        level = book.levels[level].worse
      }
      return left == 0 ? nil : .unfilledFOK
    }
    var visits = self.walk(against: side, admission.symbol)
    while left > 0, let visit = next(&visits, for: admission) {
      if admission.mode != .none, isSelf(admission, visit.slot) {
        if admission.mode == .expireMaker { continue }
        break
      }
      left -= min(left, visit.quantity)
    }
    return left == 0 ? nil : visits.isCutOff ? .matchLimitReached : .unfilledFOK
  }

  /// Checks the funds for a MARKET order, converting a quote quantity to a base quantity if needed.
  func plan(market order: PlaceOrder, _ admission: inout OrderAdmission) throws(Rejection) {
    let symbol = admission.symbol
    if order.quoteOrderQuantity > 0 {
      try plan(quote: order, &admission)
    } else if order.side == .buy {
      let free = shared.ledger.free(admission.account, symbols.states[symbol].quote)
      admission.needed = try checkCost(of: order.quantity, within: free, admission)
    }
    if order.side == .sell {
      let free = shared.ledger.free(admission.account, symbols.states[symbol].base)
      guard admission.quantity <= free else { throw .insufficientBalance }
    }
  }

  // Returns the highest cost of buying `quantity`. Walks the asks trade by trade, because each trade's
  // quote amount is rounded separately.
  private func checkCost(
    of quantity: Int64, within free: Int64, _ admission: OrderAdmission
  ) throws(Rejection) -> Int64 {
    var left = quantity
    var budget = free
    var visits = self.walk(against: .buy, admission.symbol)
    while left > 0, let visit = next(&visits, for: admission) {
      let traded = min(left, visit.quantity)
      if admission.mode != .none, isSelf(admission, visit.slot) {
        switch admission.mode {
        case .expireMaker: continue
        case .expireTaker, .expireBoth: return free - budget
        case .none, .decrement, .transfer:
          guard transfersFunds(admission, visit.slot) else {
            left -= traded
            continue
          }
        }
      }
      let isTrade = admission.mode == .none || !isSelf(admission, visit.slot)
      let cost = quoteAmount(
        visit.price, traded, admission.symbol,
        completesOnlyBuy: isTrade && traded == left && !visit.completesOrder(traded),
        roundsUp: { _ in isTrade })
      guard let cost, cost <= budget else { throw .insufficientBalance }
      budget -= cost
      left -= traded
    }
    return free - budget
  }

  private func plan(quote order: PlaceOrder, _ admission: inout OrderAdmission) throws(Rejection) {
    let symbol = admission.symbol
    if order.side == .buy {
      let free = shared.ledger.free(admission.account, symbols.states[symbol].quote)
      guard order.quoteOrderQuantity <= free else { throw .insufficientBalance }
    }
    let filters = symbols.states[symbol].filters
    var visits = self.walk(against: order.side, symbol)
    let walk = spend(order.quoteOrderQuantity, on: &visits, admission)
    admission.quantity = walk.quantity - walk.quantity % filters.marketStep
    admission.exhaustedBook = walk.exhaustedBook
    if visits.isCutOff { admission.expiry = .matchLimitReached }
    let best = bestOpposite(order.side, symbol)
    guard best >= 0, matchesLeft > 0, isInRange(best, admission) else {
      return
    }
    guard admission.quantity > 0, admission.quantity >= filters.minQuantity else {
      throw .liquidityBelowLotSize
    }
    guard admission.quantity >= filters.marketMinQuantity else {
      throw .liquidityBelowMarketLotSize
    }
    try filters.checkLot(admission.quantity)
    try filters.checkMarketLot(admission.quantity)
    guard admission.quantity <= Amounts.amountMax else { throw .quantityTooLarge }
    try symbols.assetLimits(symbol).check(quantity: admission.quantity, notional: nil)
    try checkPosition(admission.account, symbol, order.side, quantity: admission.quantity)
  }

  // Returns the largest quantity, in LOT_SIZE steps, that `budget` of quote can trade in price-time
  // priority. `exhaustedBook` is true if the book ran out while the budget covered another step at the
  // last price. Skips orders that would expire instead of trading.
  private func spend(
    _ budget: Int64, on visits: inout BookWalk, _ admission: OrderAdmission
  ) -> (quantity: Int64, exhaustedBook: Bool) {
    let symbol = admission.symbol
    let step = symbols.states[symbol].filters.stepSize
    var budget = budget
    var quantity: Int64 = 0
    var price: Int64 = 0
    while let visit = next(&visits, for: admission) {
      if admission.mode == .expireMaker, isSelf(admission, visit.slot) { continue }
      price = visit.price
      let traded = min(affordable(at: price, budget, symbol), visit.quantity)
      let isBuyer = book.orders[visit.slot].side == .sell
      // The budget must hold whichever way a lossy fill rounds.
      let cost = quoteAmount(
        price, traded, symbol, completesOnlyBuy: !isBuyer && visit.completesOrder(traded),
        roundsUp: { _ in
          isBuyer || visit.completesOrder(traded) && isLossy(price, traded, for: .sell, symbol)
        })
      guard let cost, cost <= budget, quantity <= Amounts.amountMax - traded
      else { return (quantity, false) }
      budget -= cost
      quantity += traded
      if traded < visit.quantity {
        let more = injector.has(.overspends) ? min(step, visit.quantity - traded) : 0
        return (quantity + more, false)
      }
    }
    return (quantity, price == 0 || affordable(at: price, budget, symbol) > 0)
  }
}
