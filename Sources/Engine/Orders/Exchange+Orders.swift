// Exchange+Orders: validates a new order and, after matching, adds its remainder to the book or expires it.
//
// Invariants: `admit` is read-only. An admitted order cannot be rejected and cannot overflow,
// because its quantity, its notional value and each asset's supply are at most `Amounts.amountMax`.
// Not here: matching (Exchange+Matching), book walks for MARKET and FOK (Exchange+Plan), filters
// (Schema's SymbolFilters+Checks).

import Schema

extension Exchange {
  mutating func place(
    _ order: PlaceOrder, _ fingerprint: UInt64, _ account: AccountIndex, _ stamp: Int64,
    _ events: inout EventBatch, into view: inout OrderView
  ) throws(Rejection) -> (counts: OrderCounts, isPlain: Bool) {
    let admission = try admit(order, fingerprint, account, stamp)
    let placed = execute(order, admission, stamp, &events, into: &view)
    runActivations(admission.symbol, stamp, &events)
    report(stamp, &events)
    return placed
  }

  /// Runs every check on a new order without changing state. `fingerprint` identifies its client
  /// order id. `keepsID` is true if it takes that id over from the order that it replaces.
  func admit(
    _ order: PlaceOrder, _ fingerprint: UInt64, _ account: AccountIndex, _ stamp: Int64,
    keepsID: Bool = false
  ) throws(Rejection) -> OrderAdmission {
    guard let symbol = symbols.index(of: order.symbol) else { throw .symbolUnknown }
    let status = symbols.states[symbol].status
    if status != .trading, !injector.has(.statusIgnored) {
      try order.check(status: status, behaviour: settings.behaviour)
    }
    try order.checkFeatures(disabled: shared.settings.disabledFeatures)
    var admission = try terms(of: order, account, symbol, stamp)
    try checkRules(order, account, symbol, stamp)
    limitRange(order, &admission, stamp)
    admission.mode = try symbols.states[symbol].selfTrade.mode(of: order)
    try checkCounts(account, symbol, rests: admission.rests, stamp)
    if !order.conditional.isPlain {
      try checkConditionalCounts(account, symbol, ConditionalCounts(of: order))
    }
    admission.fingerprint = fingerprint
    try checkID(order, fingerprint, account, symbol, stamp, keepsID: keepsID)
    if injector.has(.strategyMatters), order.strategyID != 0 { admission.rests = false }
    try checkConsistency(admission, order.side)
    try plan(order, &admission, stamp)
    if injector.has(.bookCrossed), order.type == .limit, admission.rests { admission.killed = true }
    return admission
  }

  /// Validates an order without the id and order count checks. `slot` is that of an open order that is being activated.
  func evaluate(
    _ order: PlaceOrder, _ account: AccountIndex, _ stamp: Int64, slot: Int32 = -1
  ) throws(Rejection) -> OrderAdmission {
    guard let symbol = symbols.index(of: order.symbol) else { throw .symbolUnknown }
    var admission: OrderAdmission
    if slot >= 0, isAt(Behaviour.liveFilters), !injector.has(.filtersRechecked) {
      admission = try terms(ofAccepted: order, hasBegun: hasBegun(slot), account, symbol, stamp)
    } else {
      admission = try terms(of: order, account, symbol, stamp)
      try checkRules(order, account, symbol, stamp, excluding: slot)
    }
    limitRange(order, &admission, stamp)
    admission.mode = order.selfTradePrevention ?? symbols.states[symbol].selfTrade.standard
    try slot < 0 ? checkConsistency(admission, order.side) : checkActivation(admission, order.side)
    try plan(order, &admission, stamp)
    return admission
  }

  /// Validates the order's parameters against the symbol's filters.
  func terms(
    of order: PlaceOrder, _ account: AccountIndex, _ symbol: SymbolIndex, _ stamp: Int64
  ) throws(Rejection) -> OrderAdmission {
    let unit = symbols.states[symbol].baseUnit
    let needed =
      if injector.has(.stepIgnored) {
        try checkIgnoringStep(order, symbol)
      } else {
        try symbols.states[symbol].filters.check(
          order, baseUnit: unit, referencePrice: symbols.referencePrice(symbol, at: stamp))
      }
    try order.checkSlice(baseUnit: unit, behaviour: settings.behaviour)
    return OrderAdmission(order, account, symbol, needed: needed)
  }

  /// Implements `EngineBug.stepIgnored`.
  private func checkIgnoringStep(_ order: PlaceOrder, _ symbol: SymbolIndex) throws(Rejection)
    -> Int64
  {
    var filters = symbols.states[symbol].filters
    filters.stepSize = 1
    return try filters.check(order, baseUnit: symbols.states[symbol].baseUnit, referencePrice: nil)
  }

  /// Validates the order against the book, the last price and the account's funds.
  @inline(__always)
  private func plan(
    _ order: PlaceOrder, _ admission: inout OrderAdmission, _ stamp: Int64
  ) throws(Rejection) {
    switch order.type {
    case .limit, .limitMaker:
      if order.conditional.peg != .none {
        try peg(order, &admission, stamp)
        admission.needed = -1
      }
      if symbols.states[admission.symbol].status == .auction {
        return try plan(call: order, &admission)
      }
      try plan(limit: order, &admission)
    case .market: try plan(market: order, &admission)
    case .stopLoss, .stopLossLimit, .takeProfit, .takeProfitLimit:
      if !admission.isAccepted { try check(waitingPeg: order, admission.symbol, stamp) }
      return try plan(stop: order, &admission)
    }
    if symbols.states[admission.symbol].hasRules { try applyBand(order, &admission, stamp) }
  }

  /// Rejects a client order id that is in use. An order that keeps the id of a cancelled one may reuse a closed id.
  func checkID(
    _ order: PlaceOrder, _ fingerprint: UInt64, _ account: AccountIndex, _ symbol: SymbolIndex,
    _ stamp: Int64, keepsID: Bool = false
  ) throws(Rejection) {
    let open = book.orders.find(
      account, symbol, order.clientOrderID, fingerprint: fingerprint)
    if (open != nil && !injector.has(.openIDTaken))
      || !keepsID && clientIDs.isRetained(fingerprint, account: account, at: stamp)
    {
      throw .duplicateClientOrderID
    }
  }

  func checkCounts(
    _ account: AccountIndex, _ symbol: SymbolIndex, rests: Bool, _ stamp: Int64, orders: UInt32 = 1
  ) throws(Rejection) {
    let counts = shared.accounts.states[account].windows.counts(at: stamp)
    let limits = shared.accounts.states[account].limits
    guard Int(counts.in10Seconds) + Int(orders) <= Int(limits.per10Seconds) else {
      throw .tooManyOrders10Seconds
    }
    guard Int(counts.inDay) + Int(orders) <= Int(limits.perDay) else { throw .tooManyOrdersDay }
    guard rests else { return }
    let open = shared.accounts.openOrderList(account, symbol).count
    let filter = symbols.states[symbol].filters.maxOpenOrders
    let limit = filter == 0 ? SymbolFilters.openOrdersMax : min(filter, SymbolFilters.openOrdersMax)
    guard UInt32(open) + orders <= limit else { throw .filterMaxOpenOrders }
    try checkExchangeCount(account, adding: orders)
    guard book.orders.used + Int(orders) <= Self.openOrdersMax else {
      throw shared.reached(.openOrders)
    }
  }

  /// Executes an admitted order and writes the result to `view`, which is passed `inout` to avoid
  /// copies. `isPlain` is true if the order uses none of the `RareOrderFields`.
  mutating func execute(
    _ order: PlaceOrder, _ admission: OrderAdmission, _ stamp: Int64, _ events: inout EventBatch,
    into view: inout OrderView
  ) -> (counts: OrderCounts, isPlain: Bool) {
    shared.accounts.countOrder(admission.account, at: stamp)
    if order.conditional.icebergQuantity > 0 {
      countSlices(
        of: order, quantity: order.quantity, admitted: admission.price, admission.account,
        admission.symbol, stamp)
    }
    fills.removeAll()
    preventions.removeAll()
    make(&view, order, admission, admission.symbol, stamp)
    events.noteAccepted(&view)
    if admission.phase != .working {
      let slot = add(view, ConditionalState(), admission.symbol, admission.fingerprint)
      if admission.phase == .called {
        joinCall(slot, left: admission.quantity)
      } else {
        wait(slot, admission)
      }
      return (shared.accounts.states[admission.account].windows.latest, false)
    }
    var left = admission.quantity
    (work.isCutOff, book.takerFractions) = (false, RoundingFractions())
    if !admission.killed { left = match(&view, admission, stamp, &events) }
    let isPlain = view.isPlain
    if remainderRests(view, admission, left: left) {
      if order.conditional.isPlain {
        rest(&view, isPlain, admission, left: left)
      } else {
        let slot = add(view, nil, admission.symbol, admission.fingerprint)
        book.orders[detail: slot].fractions = book.takerFractions
        addToBook(slot, admission, left: left)
      }
      if injector.has(.improvementKept), view.side == .buy, view.executed > 0,
        shared.ledger.free(admission.account, heldAsset(.buy, admission.symbol)) > 0
      {
        shared.ledger.hold(admission.account, heldAsset(.buy, admission.symbol), amount: 1)
      }
    } else if admission.bandReference > 0,
      haltIfVolatile(view, admission, left: left, stamp, &events)
    {
      joinCall(add(view, nil, admission.symbol, admission.fingerprint), left: left)
    } else {
      expireRemainder(&view, admission, left: left, stamp)
      if view.status != .filled {
        events.noteClosed(&view, .empty)
      }
      clientIDs.close(
        admission.fingerprint, account: admission.account, at: stamp,
        accounts: &shared.accounts.states)
    }
    return (shared.accounts.states[admission.account].windows.latest, isPlain)
  }

  // Stores an unconditional order's remainder, locks its funds and adds it to the book. This is a
  // fast path that combines `add` and `addToBook`.
  @inline(__always)
  private mutating func rest(
    _ view: inout OrderView, _ isPlain: Bool, _ admission: OrderAdmission, left: Int64
  ) {
    let symbol = admission.symbol
    let isWhole = left == admission.quantity && preventions.isEmpty
    let slot = book.orders.add(
      OrderRecord(
        view.id, view.side, price: view.price, remaining: left, account: admission.account,
        symbol: symbol), &view, isPlain: isPlain, priority: nextQueuePriority(symbol),
      fingerprint: admission.fingerprint)
    book.orders[detail: slot].fractions = book.takerFractions
    book.orders.markDirty(slot)
    addToOpenOrders(slot, admission.account, symbol)
    let amount =
      isWhole && admission.needed >= 0
      ? admission.needed : hold(view.side, price: view.price, left: left, symbol)
    shared.ledger.hold(admission.account, heldAsset(view.side, symbol), amount: amount)
    book.enqueue(
      slot, &symbols.states[symbol], known: isWhole ? admission.level : -1)
  }

  /// Returns whether the order's remainder rests in the book after matching.
  @inline(__always)
  func remainderRests(_ view: OrderView, _ admission: OrderAdmission, left: Int64) -> Bool {
    left > 0 && admission.rests && !work.isCutOff && view.status != .expiredInMatch
      && !isStoppedByRange(view.side, admission)
  }

  /// Expires the remainder of an order that does not rest.
  func expireRemainder(
    _ view: inout OrderView, _ admission: OrderAdmission, left: Int64, _ stamp: Int64
  ) {
    guard view.status != .expiredInMatch, left > 0 || admission.exhaustedBook || view.status == .new
    else { return }
    let isOutOfRange =
      (left > 0 || admission.exhaustedBook) && isStoppedByRange(view.side, admission)
    view.status = .expired
    view.expiryReason =
      isOutOfRange
      ? .executionRulePriceRangeExceeded : work.isCutOff ? .matchLimitReached : admission.expiry
    view.updatedAt = stamp
  }

  /// Returns the view of a newly accepted order. `admission` is `nil` for a pending list leg.
  mutating func newView(
    _ order: PlaceOrder, _ admission: OrderAdmission?, _ symbol: SymbolIndex, _ stamp: Int64
  ) -> OrderView {
    var view = OrderView.blank
    make(&view, order, admission, symbol, stamp)
    return view
  }

  private mutating func make(
    _ view: inout OrderView, _ order: PlaceOrder, _ admission: OrderAdmission?,
    _ symbol: SymbolIndex, _ stamp: Int64
  ) {
    let id = OrderID(symbols.states[symbol].counters.nextOrder)
    symbols.states[symbol].counters.nextOrder += 1
    symbols.markCounters(symbol)
    let tier = symbols.states[symbol].usesTiers ? feeTier(of: order.account, at: stamp) : nil
    let rates = frozenRates(order.account, order.side, symbol, tier)
    let isWorking = admission?.phase == .working || admission?.phase == .called
    let hasTime = order.type == .limit || order.type.working == .limit
    view = OrderView(
      symbol: order.symbol, id: id, account: order.account, clientOrderID: order.clientOrderID,
      side: order.side, type: order.type, timeInForce: hasTime ? order.timeInForce : .gtc,
      selfTradePrevention: order.selfTradePrevention
        ?? symbols.states[symbol].selfTrade.standard,
      status: admission == nil ? .pendingNew : .new, price: admission?.price ?? 0,
      quantity: order.quantity, quoteOrderQuantity: order.quoteOrderQuantity, createdAt: stamp,
      updatedAt: stamp, workingAt: isWorking ? stamp : -1,
      makerRate: rates.maker, takerRate: rates.taker, strategyID: order.strategyID,
      strategyType: order.strategyType)
    if order.quoteOrderQuantity > 0, isAt(Behaviour.plannedQuantity), let admission {
      view.quantity = admission.quantity
    }
    if discount.isOn {
      view.extras.discount = frozenDiscount(order.account, order.side, symbol, tier)
    }
    if !order.conditional.isPlain {
      view.extras.terms = order.conditional
      if order.conditional.peg != .none { view.extras.sentPrice = order.price }
      if admission?.phase == .following { view.extras.trailingSince = stamp }
    }
    if admission == nil, order.conditional.peg == .none, order.type.working != .market {
      view.price = order.price
    }
  }

  /// Adds an order to the slab and to its account's open orders, without a hold or queue position.
  mutating func add(
    _ view: OrderView, _ state: ConditionalState?, _ symbol: SymbolIndex, _ fingerprint: UInt64
  ) -> Int32 {
    guard let account = shared.accounts.index(of: view.account) else {
      preconditionFailure("the order's account does not exist")
    }
    let slot = book.orders.add(
      OrderRecord(
        view.id, view.side, price: view.price,
        remaining: view.quantity - view.executed - view.extras.prevented, account: account,
        symbol: symbol), view, priority: 0, fingerprint: fingerprint)
    book.orders.markDirty(slot)
    if let state { withConditional(slot) { $0 = state } }
    addToOpenOrders(slot, account, symbol)
    if !view.extras.terms.isPlain { count(conditional: slot, by: 1) }
    return slot
  }

  /// Returns the amount that an open order locks: the remaining base for a SELL, or the remainder's
  /// maximum cost in quote, rounded up, for a BUY.
  @inline(__always)
  func hold(_ side: Side, price: Int64, left: Int64, _ symbol: SymbolIndex) -> Int64 {
    if side == .sell { return left }
    let unit = symbols.states[symbol].baseUnit
    guard let hold = Amounts.scaled(price, times: left, over: unit, up: true) else {
      preconditionFailure("the hold of an accepted order overflows")
    }
    return hold
  }

  // Removes a conditional order from the book, the call or the triggers.
  private mutating func detach(_ slot: Int32, _ index: Int32, _ side: Side) {
    let phase = book.conditionals[index].phase
    if phase == .working {
      book.dequeue(slot, side: side, &symbols.states[book.orders[slot].symbol])
    } else {
      unpark(slot, phase)
    }
    book.conditionals.release(index)
    book.orders[slot].conditional = -1
  }

  // Appends to the account's open orders on the symbol.
  mutating func addToOpenOrders(_ slot: Int32, _ account: AccountIndex, _ symbol: SymbolIndex) {
    let openOrderList = shared.accounts.ensureOpenOrderList(account, symbol)
    let tail = shared.accounts.openOrderLists[openOrderList].tail
    book.orders[slot].previousOpenOrder = tail
    book.orders[slot].nextOpenOrder = -1
    if tail >= 0 {
      book.orders[tail].nextOpenOrder = slot
    } else {
      shared.accounts.openOrderLists[openOrderList].head = slot
    }
    shared.accounts.openOrderLists[openOrderList].tail = slot
    shared.accounts.openOrderLists[openOrderList].count += 1
    shared.accounts.states[account].openOrders += 1
  }

  // Removes an order from the account's open orders on the symbol. The order keeps its own links.
  @inline(__always)
  mutating func removeFromOpenOrders(_ record: OrderRecord) {
    let openOrderList = shared.accounts.ensureOpenOrderList(record.account, record.symbol)
    if record.previousOpenOrder >= 0 {
      book.orders[record.previousOpenOrder].nextOpenOrder = record.nextOpenOrder
    } else {
      shared.accounts.openOrderLists[openOrderList].head = record.nextOpenOrder
    }
    if record.nextOpenOrder >= 0 {
      book.orders[record.nextOpenOrder].previousOpenOrder = record.previousOpenOrder
    } else {
      shared.accounts.openOrderLists[openOrderList].tail = record.previousOpenOrder
    }
    shared.accounts.openOrderLists[openOrderList].count -= 1
    shared.accounts.states[record.account].openOrders -= 1
  }

  // Removes a closed order from its queue, its account and the indexes. Retains its client order id
  // and deletes its row.
  mutating func close(_ slot: Int32, side: Side, _ stamp: Int64) {
    let record = book.orders[slot]
    // Count by the order's terms, as `add` did: an iceberg with no hidden quantity has no
    // conditional state.
    if book.orders.hasTerms(slot) { count(conditional: slot, by: -1) }
    if record.conditional < 0 {
      book.dequeue(slot, side: side, &symbols.states[record.symbol])
    } else {
      detach(slot, record.conditional, side)
    }
    removeFromOpenOrders(record)
    deleteRow(ofOrder: slot)
    let fingerprint = book.orders.remove(slot)
    if injector.has(.slotLeaked) { book.orders.discardFreeList() }
    clientIDs.close(
      fingerprint, account: record.account, at: stamp, accounts: &shared.accounts.states)
  }
}
