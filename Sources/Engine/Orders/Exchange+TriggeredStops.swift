// Exchange+TriggeredStops: executes a triggered stop order, from `Behaviour.protectedStops` on.
//
// Invariants: no check rejects the stop. It trades as far as the book, its limit and its owner's funds allow. A
// stop-market order gets the slippage limit, and its remainder never enters the book. There it would lock out post-only
// orders, and pull the price to the next stops.
// Not here: triggering (SymbolTriggers), the queue of activations (Exchange+Activations).

import Schema

extension Exchange {
  /// Matches a triggered stop that has no funds locked, and keeps or expires its remainder.
  mutating func runTriggered(_ slot: Int32, _ stamp: Int64, _ events: inout EventBatch) {
    var view = book.orders[view: slot]
    view.price = limit(ofTriggered: slot)
    var admission = admit(triggered: slot, limit: view.price, stamp)
    do throws(Rejection) {
      try checkActivation(admission, view.side)
    } catch {
      return reject(slot, for: error, stamp, &events)
    }
    if !hasBegun(slot) {
      (view.status, view.updatedAt, view.workingAt) = (.new, stamp, stamp)
      events.append(.orderTriggered(view))
    }
    var left = self.left(slot)
    work.isCutOff = false
    if symbols.states[admission.symbol].status == .trading {
      planFills(view, &admission)
      if !admission.killed { left = match(&view, admission, stamp, &events) + admission.unfunded }
    }
    book.orders[view: slot] = view
    book.orders[slot].remaining = left
    let isProtected = symbols.states[admission.symbol].isProtected
    if work.isCutOff {
      interrupt(slot, left: left)
    } else if left > 0, admission.rests, admission.unfunded == 0, view.status != .expiredInMatch,
      isProtected || !isStoppedByRange(view.side, admission)
    {
      keepOpen(slot, admission, stamp, &events)
    } else {
      expireRemainder(&view, admission, left: left, stamp)
      expire(slot, view, stamp, &events)
    }
  }

  private func admit(triggered slot: Int32, limit: Int64, _ stamp: Int64) -> OrderAdmission {
    var order = remainderCommand(slot, limit > 0 ? .limit : .market)
    order.price = limit
    var admission = OrderAdmission(
      order, book.orders[slot].account, book.orders[slot].symbol, needed: 0)
    (admission.slot, admission.mode) = (slot, book.orders[view: slot].selfTradePrevention)
    if !isAt(Behaviour.priceLimits) { limitRange(order, &admission, stamp) }
    return admission
  }

  // MARK: Prices

  /// Returns the worst price at which a triggered stop may trade, or 0 for any price.
  private func limit(ofTriggered slot: Int32) -> Int64 {
    let (view, symbol) = (book.orders[view: slot], book.orders[slot].symbol)
    let filters = symbols.states[symbol].filters
    if view.extras.terms.peg != .none, !hasBegun(slot) {
      if let pegged = pegPrice(view.side, view.extras.terms, symbol) { return pegged }
    }
    if view.price > 0 { return view.price }
    let (trigger, tick) = (FinePrice(triggerPrice(slot)), filters.tickSize)
    // A pegged stop whose price level is missing takes its trigger price.
    var worst = trigger.roundedDown
    if view.type.working == .market {
      guard protectsStops(symbol), !injector.has(.stopUnbounded) else { return 0 }
      worst =
        isAt(Behaviour.priceLimits)
        ? trigger.worsened(for: view.side, by: filters.rules.slippageLimit, tick: tick)
        : trigger.worsened(for: view.side, by: 2 * filters.rules.volatilityBand, tick: 0)
    }
    return view.side == .sell
      ? Amounts.rounded(max(1, worst), upTo: tick) : max(tick, worst - worst % tick)
  }

  // MARK: Funds

  /// Limits a BUY to the quantity that its owner can pay for, and decides whether a FOK order can fill.
  private func planFills(_ view: OrderView, _ admission: inout OrderAdmission) {
    if view.side == .buy { limitToFunds(&admission) }
    guard view.timeInForce == .fok else { return }
    let reason = admission.unfunded > 0 ? .insufficientFunds : reasonToKill(view.side, admission)
    admission.killed = reason != nil
    admission.expiry = reason ?? admission.expiry
  }

  private func limitToFunds(_ admission: inout OrderAdmission) {
    let state = symbols.states[admission.symbol]
    let free = shared.ledger.free(admission.account, state.quote)
    if admission.price > 0,
      affordable(at: admission.price, free, admission.symbol) >= admission.quantity
    {
      return
    }
    var (left, budget, visits) = (admission.quantity, free, walk(against: .buy, admission.symbol))
    while left > 0, let visit = next(&visits, for: admission) {
      var traded = min(left, visit.quantity)
      if admission.mode != .none, isSelf(admission, visit.slot),
        !transfersFunds(admission, visit.slot)
      {
        if admission.mode == .expireTaker || admission.mode == .expireBoth { break }
        if admission.mode != .expireMaker { left -= traded }
        continue
      }
      let wanted = traded
      traded = min(wanted, affordable(at: visit.price, budget, admission.symbol))
      budget -=
        Amounts.scaled(
          visit.price, times: traded, over: state.baseUnit, up: isAt(Behaviour.takerRounding))
        ?? budget
      left -= traded
      if traded < wanted {
        (admission.quantity, admission.unfunded) = (admission.quantity - left, left)
        admission.expiry = .insufficientFunds
        break
      }
    }
    // The last fill may round up.
    admission.needed = free - budget + 1
    admission.isCosted = true
  }

  // MARK: Remainders

  /// Returns whether an order's remainder waits outside the book in continuous trading.
  func staysOutsideBook(_ slot: Int32) -> Bool {
    isAt(Behaviour.priceLimits) && book.orders[view: slot].type.working == .market
      && !injector.has(.stopRests)
  }

  /// Parks the remainder of a stop-market order, whose funds are locked or about to be.
  mutating func leaveUnfilled(_ slot: Int32) {
    book.orders[slot].price = book.orders[view: slot].price
    withConditional(slot) { $0.phase = .unfilled }
    park(slot)
  }

  /// Keeps the remainder open: outside the book, in the book or in a call.
  private mutating func keepOpen(
    _ slot: Int32, _ admission: OrderAdmission, _ stamp: Int64, _ events: inout EventBatch
  ) {
    guard reduceToFunds(slot, admission, stamp, &events) else { return }
    let isInCall = symbols.states[admission.symbol].status == .auction
    guard isInCall || startsHalt(stop: book.orders[slot].side, admission) else {
      guard staysOutsideBook(slot) else { return addToBook(slot, admission, left: left(slot)) }
      leaveUnfilled(slot)
      return lock(slot)
    }
    var (view, left) = (book.orders[view: slot], left(slot))
    preventSelfTrades(inCall: &view, admission, &left, stamp, &events)
    book.orders[view: slot] = view
    if left == 0 { return expire(slot, view, stamp, &events) }
    if work.isCutOff { return interrupt(slot, left: left) }
    if !isInCall { beginHalt(admission, stamp, &events) }
    joinCall(slot, left: left)
  }

  /// Reduces the remainder to the quantity that can rest at its limit. Expires it and returns `false` if none can.
  private mutating func reduceToFunds(
    _ slot: Int32, _ admission: OrderAdmission, _ stamp: Int64, _ events: inout EventBatch
  ) -> Bool {
    let (view, state) = (book.orders[view: slot], symbols.states[admission.symbol])
    var kept = left(slot)
    if view.side == .buy {
      let free = shared.ledger.free(admission.account, state.quote)
      let room = room(at: view.price, .buy, admission.symbol)
      kept = min(
        kept, affordable(at: view.price, free, admission.symbol),
        room - room % state.filters.stepSize)
    }
    let quantity = view.quantity - left(slot) + kept
    let value = Amounts.scaled(view.price, times: quantity, over: state.baseUnit) ?? .max
    guard kept > 0, value < Amounts.amountMax else {
      reject(slot, for: kept > 0 ? .quantityTooLarge : .insufficientBalance, stamp, &events)
      return false
    }
    if quantity < view.quantity { _ = reduceOrder(slot, to: quantity, nil, stamp, &events) }
    return true
  }

  /// Applies the stop's self-trade prevention mode to the owner's orders that it would cross in the call.
  private mutating func preventSelfTrades(
    inCall stop: inout OrderView, _ admission: OrderAdmission, _ left: inout Int64, _ stamp: Int64,
    _ events: inout EventBatch
  ) {
    func rank(_ slot: Int32) -> (Int64, UInt64) {
      let record = book.orders[slot]
      return (
        record.side == .buy ? -record.price : record.price, book.orders[detail: slot].priority
      )
    }
    let own = ownCrossedOrders(stop.side, admission, atMost: .max).sorted { rank($0) < rank($1) }
    for maker in own {
      while left > 0, book.orders[maker].live {
        guard matchesLeft > 0 else {
          work.isCutOff = true
          return
        }
        work.matches += 1
        work.spend()
        prevent(&stop, admission, maker, book.orders[maker].price, &left, stamp, &events)
      }
    }
  }
}
