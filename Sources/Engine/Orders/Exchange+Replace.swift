// Exchange+Replace: cancels one order and places another in one step.
//
// Binance's modes check the filters and limits (price bands, MAX_ASSET, MAX_POSITION and open order
// counts) before the cancel, with the old order still counted. They check the book, the funds and a
// pegged order's price after the cancel, so the old order may be cancelled without a replacement.
// ALL_OR_NOTHING runs every check before the cancel, as if the old order were gone
// (Exchange+AssumedCancel).
// Invariant: an order whose cancel fails, or whose command is rejected, is unchanged.

import Schema

extension Exchange {
  /// Runs a cancel-replace. Without `placesOrder`, it stops after the cancel, which must succeed.
  mutating func replace(
    _ replace: CancelReplace, placesOrder: Bool = true, _ account: AccountIndex, _ stamp: Int64,
    _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let order = replace.order
    guard order.account == replace.cancel.account, order.symbol == replace.cancel.symbol else {
      throw .combinationNotSupported
    }
    guard let symbol = symbols.index(of: order.symbol) else { throw .symbolUnknown }
    let status = symbols.states[symbol].status
    guard status == .trading || order.type.waitsForPrice || isAt(Behaviour.priceLimits) else {
      throw status.orderRejection
    }
    try order.check(status: status, behaviour: settings.behaviour)
    try shared.checkFeature(.cancelReplace)
    try order.checkFeatures(disabled: shared.settings.disabledFeatures)
    if replace.mode == .allOrNothing {
      let slot = try checkAllOrNothing(replace, account, symbol, stamp)
      return cancelAndPlace(replace, slot, result: nil, account, stamp, &events)
    }
    var overLimit: Rejection?
    do throws(Rejection) {
      try checkFiltersAndCounts(order, account, symbol, stamp)
    } catch {
      guard replace.overLimit == .cancelOnly,
        error == .tooManyOrders10Seconds || error == .tooManyOrdersDay
      else { throw error }
      overLimit = error
    }
    let slot: Int32
    do throws(Rejection) {
      slot = try find(replace.cancel, account)
    } catch {
      let replaced = withoutCancel(replace, error, overLimit, account, stamp, &events)
      report(stamp, &events)
      return .replaced(replaced)
    }
    if isAt(Behaviour.atomicReplace), overLimit == nil,
      !keepsID(replace, of: book.orders[view: slot])
    {
      try checkID(order, replacing: slot, account, symbol, stamp)
    }
    let result: ReplaceOrder? = overLimit.map { .failed($0) } ?? (placesOrder ? nil : .notAttempted)
    return cancelAndPlace(replace, slot, result: result, account, stamp, &events)
  }

  /// Places the new order after a cancel that gave `earlier`, or rejects it with `refusal`.
  mutating func finish(
    _ replace: CancelReplace, after earlier: Replaced, unless refusal: Rejection?, _ key: KeyID,
    _ stamp: Int64, _ events: inout EventBatch
  ) -> Replaced {
    guard earlier.order == .notAttempted, let symbol = symbols.index(of: replace.order.symbol)
    else { return earlier }
    let cancelled: [Cancelled] =
      switch earlier.cancel {
      case .cancelled(let one): [one]
      case .cancelledList(let list): list.orders
      case .failed: []
      }
    let placed: ReplaceOrder
    do throws(Rejection) {
      if let refusal { throw refusal }
      let account = try unlockedTrader(key, for: replace.order.account, at: stamp)
      let keepsID = cancelled.contains { self.keepsID(replace, of: $0.order) }
      beginOrder(on: replace.order.symbol, stamp, &events)
      placed = attempt(replace.order, keepsID: keepsID, account, stamp, &events)
    } catch {
      placed = .failed(error)
    }
    conclude(replace.order, placed, symbol, stamp, &events)
    return Replaced(cancel: earlier.cancel, order: placed)
  }

  /// Returns the slot of the old order if both the cancel and the new order will succeed. Leaves the state unchanged.
  private mutating func checkAllOrNothing(
    _ replace: CancelReplace, _ account: AccountIndex, _ symbol: SymbolIndex, _ stamp: Int64
  ) throws(Rejection) -> Int32 {
    guard isAt(Behaviour.atomicReplace) else { throw .behaviourRefused }
    guard replace.overLimit == .doNothing else { throw .combinationNotSupported }
    let slot = try find(replace.cancel, account)
    try checkID(replace.order, replacing: slot, account, symbol, stamp)
    if injector.has(.replaceUnchecked) { return slot }
    let closing = ordersClosed(byCancelling: slot)
    hide(closing)
    defer { restore(closing) }
    try checkFiltersAndCounts(replace.order, account, symbol, stamp)
    _ = try evaluate(replace.order, account, stamp)
    return slot
  }

  private func checkFiltersAndCounts(
    _ order: PlaceOrder, _ account: AccountIndex, _ symbol: SymbolIndex, _ stamp: Int64
  ) throws(Rejection) {
    let terms = try terms(of: order, account, symbol, stamp)
    try checkRules(order, account, symbol, stamp)
    try symbols.states[symbol].selfTrade.mode(of: order)
    try checkCounts(account, symbol, rests: terms.rests, stamp)
    if !order.conditional.isPlain {
      try checkConditionalCounts(account, symbol, ConditionalCounts(of: order))
    }
  }

  /// Returns whether the new order takes over the client order id of the old one. Order ids are never
  /// reused, so a second copy of such a request fails at its cancel, and places nothing.
  private func keepsID(_ replace: CancelReplace, of old: OrderView) -> Bool {
    isAt(Behaviour.keptClientIDs) && replace.mode == .stopOnFailure
      && replace.cancel.orderID == old.id && old.clientOrderID == replace.order.clientOrderID
  }

  /// Rejects a client order id that is in use, unless the cancel frees it.
  private func checkID(
    _ order: PlaceOrder, replacing slot: Int32, _ account: AccountIndex, _ symbol: SymbolIndex,
    _ stamp: Int64
  ) throws(Rejection) {
    let id = order.clientOrderID
    if !clientIDs.retainsIDs,
      ordersClosed(byCancelling: slot).contains(where: { book.orders[view: $0].clientOrderID == id }
      )
    {
      return
    }
    try checkID(
      order, ShortText.fingerprint(order.account, order.symbol, id), account, symbol, stamp)
  }

  /// Cancels the old order, and attempts the new one unless its `result` is given.
  private mutating func cancelAndPlace(
    _ replace: CancelReplace, _ slot: Int32, result: ReplaceOrder?, _ account: AccountIndex,
    _ stamp: Int64, _ events: inout EventBatch
  ) -> Reply {
    let symbol = book.orders[slot].symbol
    let keepsID = keepsID(replace, of: book.orders[view: slot])
    let cancelled: ReplaceCancel
    let cancelID = replace.cancel.cancelClientOrderID
    if let conditional = conditional(slot), conditional.list >= 0 {
      cancelled = .cancelledList(cancel(list: conditional.list, cancelID, stamp, &events))
    } else {
      cancelled = .cancelled(end(slot, cancelID, stamp, &events))
    }
    let placed = result ?? attempt(replace.order, keepsID: keepsID, account, stamp, &events)
    conclude(replace.order, placed, symbol, stamp, &events)
    return .replaced(Replaced(cancel: cancelled, order: placed))
  }

  /// Reports a new order that has failed after the cancel, and all changes.
  private mutating func conclude(
    _ order: PlaceOrder, _ placed: ReplaceOrder, _ symbol: SymbolIndex, _ stamp: Int64,
    _ events: inout EventBatch
  ) {
    if case .failed(let reason) = placed, isAt(Behaviour.atomicReplace) {
      events.append(.orderRejected(rejectedView(order, symbol, stamp), reason: reason))
    }
    runActivations(symbol, stamp, &events)
    report(stamp, &events)
  }

  /// Returns the view that reports a rejected order. Such an order is not assigned an order id.
  private func rejectedView(_ order: PlaceOrder, _ symbol: SymbolIndex, _ stamp: Int64) -> OrderView
  {
    let isPegged = order.conditional.peg != .none
    var view = OrderView(
      symbol: order.symbol, id: OrderID(-1), account: order.account,
      clientOrderID: order.clientOrderID, side: order.side, type: order.type,
      timeInForce: order.timeInForce,
      selfTradePrevention: order.selfTradePrevention ?? symbols.states[symbol].selfTrade.standard,
      status: .rejected, price: isPegged ? 0 : order.price, quantity: order.quantity,
      quoteOrderQuantity: order.quoteOrderQuantity, createdAt: stamp, updatedAt: stamp,
      workingAt: -1, strategyID: order.strategyID, strategyType: order.strategyType)
    view.extras.terms = order.conditional
    if isPegged { view.extras.sentPrice = order.price }
    return view
  }

  // Handles a failed cancel. The old order is unchanged.
  private mutating func withoutCancel(
    _ replace: CancelReplace, _ reason: Rejection, _ overLimit: Rejection?, _ account: AccountIndex,
    _ stamp: Int64, _ events: inout EventBatch
  ) -> Replaced {
    guard replace.mode == .allowFailure || injector.has(.replaceContinues) else {
      // Binance counts the new order even though it was not attempted.
      if overLimit == nil { shared.accounts.countOrder(account, at: stamp) }
      let result = isAt(Behaviour.reportedOrderLimits) ? overLimit : nil
      return Replaced(cancel: .failed(reason), order: result.map { .failed($0) } ?? .notAttempted)
    }
    if let overLimit { return Replaced(cancel: .failed(reason), order: .failed(overLimit)) }
    let placed = attempt(replace.order, keepsID: false, account, stamp, &events)
    return Replaced(cancel: .failed(reason), order: placed)
  }

  private mutating func attempt(
    _ order: PlaceOrder, keepsID: Bool, _ account: AccountIndex, _ stamp: Int64,
    _ events: inout EventBatch
  ) -> ReplaceOrder {
    do throws(Rejection) {
      let fingerprint = ShortText.fingerprint(order.account, order.symbol, order.clientOrderID)
      let admission = try admit(order, fingerprint, account, stamp, keepsID: keepsID)
      var view = OrderView.blank
      let placed = execute(order, admission, stamp, &events, into: &view)
      let result = (fills.array, preventions.array)
      runActivations(admission.symbol, stamp, &events)
      return .placed(
        Placed(
          order: view, fills: result.0, counts: placed.counts, preventions: result.1))
    } catch {
      if let symbol = symbols.index(of: order.symbol) { halt(symbol, after: error, &events) }
      return .failed(error)
    }
  }
}
