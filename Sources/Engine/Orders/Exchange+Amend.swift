// Exchange+Amend: reduces an open order's quantity without losing its queue priority.
//
// The two legs of an OCO pair are reduced together until one of them trades or triggers, even while
// they are still pending. An iceberg loses hidden quantity first.
// Invariants: the legs of a pair have equal quantities. Quantities never grow. Queue position,
// order id and commission rates are unchanged. Excess funds are unlocked immediately.
// Not here: increasing a quantity, which needs a cancel-replace.

import Schema

extension Exchange {
  /// The hard limit on amendments per order, regardless of the filter.
  static let amendmentsMax: UInt16 = 10_000

  mutating func amend(
    _ amend: AmendOrder, _ account: AccountIndex, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Amended {
    let slot = try find(
      amend.orderID, amend.originalClientOrderID, amend.account, amend.symbol, account)
    let fingerprint = try check(amend, slot, account, stamp)
    try countAmendment(of: slot, stamp)
    let list = conditional(slot)?.list ?? -1
    let partner = list >= 0 ? lists[list].partner(of: slot) : -1
    let isPair = list >= 0 && lists[list].isPair
    let before = isPair ? pairHold(list) : held(slot)
    let side = book.orders[view: slot].side
    let symbol = book.orders[slot].symbol
    if partner >= 0 { _ = reduceOrder(partner, to: amend.quantity, nil, stamp, &events) }
    let amendment = reduceOrder(
      slot, to: amend.quantity, (amend.clientOrderID, fingerprint), stamp, &events)
    let view = book.orders[view: slot]
    let isDone = view.quantity <= view.executed + view.extras.prevented
    let after = isPair ? pairHold(list) : isDone ? 0 : held(slot)
    shared.ledger.release(account, heldAsset(side, symbol), amount: before - after)
    var listView: OrderListView?
    if list >= 0 {
      let leg = Int(conditional(slot)?.leg ?? 0)
      lists[list].texts[leg] = view.clientOrderID
      save(list, stamp)
      listView = lists[list].view(view.account, view.symbol, .updated)
      if view.clientOrderID != amendment.originalClientOrderID, let listView {
        events.append(.listChanged(listView))
      }
    }
    var result = Amended(amendment: amendment, list: listView)
    if isDone {
      var ended = view
      ended.status = .expired
      result.amendment.order = ended
      expire(slot, ended, stamp, &events)
    }
    runActivations(symbol, stamp, &events)
    report(stamp, &events)
    return result
  }

  // Validates an amendment and returns the fingerprint of the new client order id.
  private func check(
    _ amend: AmendOrder, _ slot: Int32, _ account: AccountIndex, _ stamp: Int64
  ) throws(Rejection) -> UInt64 {
    let symbol = book.orders[slot].symbol
    let status = symbols.states[symbol].status
    guard status.takesOrders || status == .cancelOnly else { throw .marketClosed }
    try shared.checkFeature(.amendments)
    let view = book.orders[view: slot]
    let filters = symbols.states[symbol].filters
    if let conditional = conditional(slot), conditional.list >= 0, conditional.leg > 0,
      lists[conditional.list].kind.passesProceeds, conditional.phase == .pending
    {
      throw .amendPendingProceeds
    }
    try filters.checkLot(amend.quantity)
    guard amend.quantity <= view.quantity else { throw .amendIncreases }
    guard amend.quantity < view.quantity else { throw .amendChangesNothing }
    try checkValue(view, amend.quantity, symbol, stamp)
    if let list = conditional(slot)?.list, list >= 0 {
      let partner = lists[list].partner(of: slot)
      if partner >= 0 {
        try checkValue(book.orders[view: partner], amend.quantity, symbol, stamp)
      }
    }
    let bound = filters.rules.maxOrderAmends
    guard view.extras.amendments < Self.amendmentsMax,
      bound == 0 || UInt32(view.extras.amendments) < bound
    else { throw .filterMaxAmendments }
    let fingerprint = ShortText.fingerprint(amend.account, amend.symbol, amend.clientOrderID)
    guard amend.clientOrderID != view.clientOrderID else { return fingerprint }
    if book.orders.find(account, symbol, amend.clientOrderID, fingerprint: fingerprint) != nil
      || clientIDs.isRetained(fingerprint, account: account, at: stamp)
    {
      throw .duplicateClientOrderID
    }
    return fingerprint
  }

  // Checks NOTIONAL at the limit price. For an order that executes at market, uses the reference
  // price and also checks MARKET_LOT_SIZE. A pegged order without a price also uses the reference price.
  private func checkValue(
    _ view: OrderView, _ quantity: Int64, _ symbol: SymbolIndex, _ stamp: Int64
  ) throws(Rejection) {
    let filters = symbols.states[symbol].filters
    let unit = symbols.states[symbol].baseUnit
    if view.type.working == .market {
      try filters.checkMarketLot(quantity)
      guard !injector.has(.amendUnchecked),
        let reference = symbols.referencePrice(symbol, at: stamp)
      else { return }
      let notional = Amounts.scaled(reference, times: quantity, over: unit)
      try filters.checkNotional(notional ?? .max, isMarket: true)
    } else if view.price > 0 {
      guard let notional = Amounts.scaled(view.price, times: quantity, over: unit), notional > 0
      else { throw .priceTimesQuantityZero }
      try filters.checkNotional(notional, isMarket: false)
    } else if isAt(Behaviour.liveFilters), let reference = symbols.referencePrice(symbol, at: stamp)
    {
      try filters.checkNotional(
        Amounts.scaled(reference, times: quantity, over: unit) ?? .max, isMarket: false)
    }
  }

  // Reduces one order and optionally changes its client order id. The caller adjusts the hold.
  mutating func reduceOrder(
    _ slot: Int32, to quantity: Int64, _ name: (text: ShortText, fingerprint: UInt64)?,
    _ stamp: Int64, _ events: inout EventBatch
  ) -> Amendment {
    let symbol = book.orders[slot].symbol
    let old = book.orders[view: slot]
    let now = max(0, quantity - old.executed - old.extras.prevented)
    reduceRemainder(slot, left(slot) - now)
    book.orders[view: slot].quantity = quantity
    book.orders[view: slot].extras.amendments += 1
    book.orders[view: slot].updatedAt = stamp
    if let name, name.text != old.clientOrderID {
      let freed = book.orders.rename(slot, name.text, fingerprint: name.fingerprint)
      clientIDs.close(
        freed, account: book.orders[slot].account, at: stamp, accounts: &shared.accounts.states)
    }
    if injector.has(.amendLosesPlace), phase(slot) == .working {
      book.dequeue(slot, side: old.side, &symbols.states[symbol])
      book.orders[detail: slot].priority = nextQueuePriority(symbol)
      book.enqueue(slot, &symbols.states[symbol])
    }
    book.orders.markDirty(slot)
    let execution = ExecutionID(symbols.states[symbol].counters.nextExecution)
    symbols.states[symbol].counters.nextExecution += 1
    symbols.markCounters(symbol)
    let amendment = Amendment(
      order: book.orders[view: slot], originalClientOrderID: old.clientOrderID,
      originalQuantity: old.quantity, execution: execution, stamp: stamp)
    events.append(.orderAmended(amendment))
    return amendment
  }

  // Subtracts `amount` from the order's remainder, hidden quantity first.
  mutating func reduceRemainder(_ slot: Int32, _ amount: Int64) {
    precondition(
      amount >= 0 && amount <= left(slot), "the amount exceeds the remaining quantity")
    guard phase(slot) == .working else {
      book.orders[slot].remaining -= amount
      if phase(slot) == .called { book.levels[book.orders[slot].level].quantity -= amount }
      return
    }
    var amount = amount
    let index = book.orders[slot].conditional
    if index >= 0 {
      let hidden = min(amount, book.conditionals[index].hidden)
      book.conditionals[index].hidden -= hidden
      book.levels[book.orders[slot].level].hidden -= hidden
      amount -= hidden
    }
    if amount > 0 { book.reduce(slot, by: amount, side: book.orders[slot].side) }
  }
}
