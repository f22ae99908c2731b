// The naive engine's order lists, cancel-replace and amendments.

import Engine
import Schema

extension NaiveExchange {
  mutating func place(_ list: PlaceOrderList, _ stamp: Int64) throws(Rejection) -> ListPlaced {
    let s = Int(list.symbol.value) - 1
    try checkStatus(s)
    if settings.disabledFeatures.contains(.orderLists) { throw .featureRefused }
    if list.legs.count != list.kind.legCount { throw .combinationNotSupported }
    try checkShape(list)
    for leg in list.legs {
      try checkFeatures(leg)
      let isKnown = !list.kind.passesProceeds || leg.side == .buy
      try checkTerms(leg, s, stamp, knowsQuantity: isKnown)
      _ = try mode(leg, s)
    }
    let pair = list.kind == .oco ? list.legs : Array(list.legs.dropFirst())
    if pair.count == 2 {
      try checkRelation(
        pair, now: list.kind == .oco ? symbols[s].pricesForNewStops : nil)
    }
    try checkCounts(
      list.account, s, stamp, resting: list.legs.count, orders: UInt32(list.legs.count))
    try checkConditionalCounts(list.legs, lists: 1, s)
    for (i, leg) in list.legs.enumerated() {
      if isReserved(leg, stamp) { throw .duplicateClientOrderID }
      if list.legs[..<i].contains(where: { $0.clientOrderID == leg.clientOrderID }) {
        throw .duplicateClientOrderID
      }
    }
    if lists.contains(where: {
      $0.account == list.account && $0.s == s && $0.text == list.clientListID
    }) {
      throw .duplicateListID
    }
    var plans: [NaivePlan?] = [try checkAdmission(list.legs[0], s, stamp)]
    if list.kind == .oco { plans.append(try checkAdmission(list.legs[1], s, stamp)) }
    while plans.count < list.legs.count { plans.append(nil) }
    if list.kind != .oco { try checkPending(list, at: plans[0]!.price, s, stamp) }
    return execute(list, plans, s, stamp)
  }

  private func checkPending(_ list: PlaceOrderList, at first: Int64, _ s: Int, _ stamp: Int64)
    throws(Rejection)
  {
    let (rates, quantity) = (
      rates(list.account, .buy, symbols[s].info, stamp), list.legs[0].quantity
    )
    let exact = Int128(quantity) * Int128(max(rates.maker, rates.taker))
    let fee =
      symbols[s].isCoarse(at: first)
      ? exact / 100_000_000 : Self.ceilDivide(exact, 100_000_000)
    if list.kind.passesProceeds, Int128(quantity) - fee < symbols[s].info.filters.stepSize {
      throw .filterLotSize
    }
    var relaxed = self
    (relaxed.symbols[s].info.filters.marketStepSize, relaxed.isActivating) = (0, true)
    for var leg in list.legs.dropFirst() {
      if list.kind.passesProceeds {
        leg.quantity = list.legs[0].quantity
        leg.conditional.icebergQuantity = min(leg.quantity, leg.conditional.icebergQuantity)
        try relaxed.checkTerms(leg, s, stamp)
      }
      let price = leg.type.isMarket ? averagePrice(s, stamp) : Int128(leg.price)
      try checkAssets(
        s, Int128(leg.quantity), price.map { $0 * Int128(leg.quantity) / symbols[s].unit })
      try checkWaitingPeg(leg, s, stamp)
      try checkPosition(
        leg, Int128(leg.quantity + (list.legs[0].side == .buy ? list.legs[0].quantity : 0)), s)
    }
  }

  private func checkAdmission(_ order: PlaceOrder, _ s: Int, _ stamp: Int64) throws(Rejection)
    -> NaivePlan
  {
    try checkRules(order, s, stamp)
    return try plan(order, s, stamp)
  }

  private func checkShape(_ list: PlaceOrderList) throws(Rejection) {
    if list.legs.contains(where: { $0.quoteOrderQuantity != 0 }) {
      throw .combinationNotSupported
    }
    let first = list.legs[0]
    if list.kind != .oco, first.type != .limit, first.type != .limitMaker {
      throw .combinationNotSupported
    }
    let rest = list.legs.dropFirst()
    if list.kind.passesProceeds,
      first.side != .buy || rest.contains(where: { $0.side != .sell || $0.quantity != 0 })
    {
      throw .combinationNotSupported
    }
    let pair = list.kind == .oco ? list.legs : Array(rest)
    guard pair.count == 2 else { return }
    let profit = pair[0].side == .sell ? pair[0] : pair[1]
    let stop = pair[0].side == .sell ? pair[1] : pair[0]
    if pair[0].side != pair[1].side || pair[0].quantity != pair[1].quantity
      || ![.limitMaker, .takeProfit, .takeProfitLimit].contains(profit.type)
      || ![.stopLoss, .stopLossLimit].contains(stop.type)
    {
      throw .combinationNotSupported
    }
  }

  private func checkRelation(_ pair: [PlaceOrder], now: ClosedRange<Int64>?) throws(Rejection) {
    let prices = pair.map { $0.type == .limitMaker ? $0.price : $0.conditional.stopPrice }
    if prices[0] > 0, prices[1] > 0, prices[0] <= prices[1] { throw .pricesNotRelated }
    if let now, prices[0] > 0, prices[0] <= now.lowerBound { throw .pricesNotRelated }
    if let now, prices[1] > 0, prices[1] >= now.upperBound { throw .pricesNotRelated }
  }

  private mutating func execute(
    _ command: PlaceOrderList, _ plans: [NaivePlan?], _ s: Int, _ stamp: Int64
  ) -> ListPlaced {
    fills = []
    preventions = []
    var views: [OrderView] = []
    for (leg, plan) in zip(command.legs, plans) {
      count(
        new: leg, quantity: leg.quantity > 0 ? leg.quantity : command.legs[0].quantity, plan, s,
        stamp)
      var view = newView(leg, plan, s, stamp)
      view.extras.list = OrderListID(nextList)
      symbols[s].nextOrder += 1
      symbols[s].orders.append(
        NaiveOrder(view: view, left: Int128(view.quantity), state: .pending))
      views.append(view)
    }
    let list = NaiveList(
      id: OrderListID(nextList), account: command.account, s: s, kind: command.kind,
      text: command.clientListID, createdAt: stamp,
      legs: views.map { ListLeg(order: $0.id, clientOrderID: $0.clientOrderID) },
      open: views.map { $0.id }, isPair: command.kind == .oco, waits: command.kind != .oco)
    nextList += 1
    lists.append(list)
    let reported = view(list, .execStarted, stamp)
    events.append(.listChanged(reported))
    for view in views { events.append(.orderAccepted(view)) }
    for i in views.indices {
      guard let plan = plans[i] else { continue }
      enter(&views[i], plan, s, stamp)
    }
    if command.kind == .oco { lockPair(list, 1) }
    let placed = ListPlaced(
      list: reported, orders: views, fills: fills, counts: counts(command.account, stamp),
      preventions: preventions)
    runActivations(s, stamp)
    return placed
  }

  private func view(_ list: NaiveList, _ type: ListStatusType, _ stamp: Int64) -> OrderListView {
    OrderListView(
      id: list.id, account: list.account, symbol: symbols[list.s].info.id, kind: list.kind,
      statusType: type, status: type == .allDone ? .allDone : .executing,
      clientListID: list.text, createdAt: list.createdAt, updatedAt: stamp, legs: list.legs)
  }

  private mutating func lockPair(_ list: NaiveList, _ sign: Int128) {
    let orders = list.open.map { symbols[list.s].orders[symbols[list.s].index(of: $0)] }
    let amount = (orders.map { own($0) }.max() ?? 0) * sign
    let name = held(orders[0].view)
    balances[name, default: NaiveBalance()].free -= amount
    balances[name, default: NaiveBalance()].locked += amount
  }

  private func list(of view: OrderView) -> Int? {
    lists.firstIndex { $0.id == view.extras.list }
  }

  mutating func breakPair(_ view: OrderView, _ s: Int, _ stamp: Int64) {
    guard let l = list(of: view), lists[l].isPair else { return }
    lockPair(lists[l], -1)
    lists[l].isPair = false
    for id in lists[l].open where id != view.id {
      close(id, .expired, .ocoTrigger, .empty, s, stamp)
    }
    lists[l].open = [view.id]
    lock(view.id, s, 1)
  }

  @discardableResult
  private mutating func close(
    _ id: OrderID, _ status: OrderStatus, _ reason: ExpiryReason, _ text: ShortText, _ s: Int,
    _ stamp: Int64
  ) -> OrderView {
    var view = symbols[s].orders[symbols[s].index(of: id)].view
    view.status = status
    view.expiryReason = reason
    view.updatedAt = stamp
    symbols[s].orders.removeAll { $0.view.id == id }
    symbols[s].activations.removeAll { if case .order(id) = $0 { true } else { false } }
    reserve(view, stamp)
    events.append(.orderClosed(view, cancelClientOrderID: text))
    return view
  }

  mutating func legEnded(_ view: OrderView, _ s: Int, _ stamp: Int64) {
    guard let l = list(of: view) else { return }
    let wasFirst = lists[l].waits && lists[l].legs[0].order == view.id
    lists[l].open.removeAll { $0 == view.id }
    if wasFirst {
      if view.status == .filled {
        symbols[s].activations.append(.list(lists[l].id))
        return
      }
      freeProceeds(l)
      for id in lists[l].open { close(id, .expired, .otoPhaseOneExpired, .empty, s, stamp) }
      lists[l].open = []
    }
    if lists[l].open.isEmpty {
      events.append(.listChanged(self.view(lists[l], .allDone, stamp)))
      lists.remove(at: l)
    }
  }

  mutating func keepProceeds(
    _ view: OrderView, _ s: Int, _ bought: Int128, fee: Int128, isOwn: Bool
  ) {
    guard let l = list(of: view), lists[l].kind.passesProceeds, lists[l].waits,
      lists[l].legs[0].order == view.id
    else { return }
    let name = NaiveName(account: view.account, asset: symbols[s].info.base)
    let pays =
      !isOwn && balances[name, default: NaiveBalance()].free >= bought
    let kept = pays ? bought : bought - fee
    balances[name, default: NaiveBalance()].free -= kept
    balances[name, default: NaiveBalance()].locked += kept
    lists[l].proceeds += kept
  }

  private mutating func freeProceeds(_ l: Int) {
    let name = NaiveName(account: lists[l].account, asset: symbols[lists[l].s].info.base)
    balances[name, default: NaiveBalance()].free += lists[l].proceeds
    balances[name, default: NaiveBalance()].locked -= lists[l].proceeds
    lists[l].proceeds = 0
  }

  mutating func placePending(_ id: OrderListID, _ stamp: Int64) {
    guard let l = lists.firstIndex(where: { $0.id == id }) else { return }
    let s = lists[l].s
    let proceeds = lists[l].proceeds
    freeProceeds(l)
    lists[l].waits = false
    let ids = lists[l].open
    if lists[l].kind.passesProceeds {
      let quantity = proceeds - proceeds % Int128(symbols[s].info.filters.stepSize)
      for id in ids {
        let at = symbols[s].index(of: id)
        symbols[s].orders[at].left = quantity
        symbols[s].orders[at].view.quantity = Int64(quantity)
      }
    }
    reduceToFunds(ids, s, stamp)
    if ids.count == 1 { return start(ids[0], s, stamp) }
    // Both legs are planned before either is open.
    let results = ids.map { id in
      Result { () throws(Rejection) in try replan(id, s, stamp) }
    }
    let failure = results.first { (try? $0.get()) == nil }
    lists[l].isPair = failure == nil
    for case (let id, .failure(let reason)) in zip(ids, results) { reject(id, reason, s, stamp) }
    for case (let id, .success(let plan)) in zip(ids, results) { begin(id, plan, s, stamp) }
    if failure == nil { lockPair(lists[l], 1) }
  }

  /// Returns the other leg of an open order's pair, if the pair is untouched. That leg may still be
  /// waiting for the list's first leg.
  func partner(_ view: OrderView) -> OrderID? {
    guard let l = list(of: view) else { return nil }
    // OTO and OPO lists have one pending leg and no pair.
    let pair = lists[l].kind == .oco ? lists[l].legs : Array(lists[l].legs.dropFirst())
    let open = lists[l].open
    guard pair.count == 2, pair.contains(where: { $0.order == view.id }),
      pair.allSatisfy({ open.contains($0.order) })
    else { return nil }
    return pair.first { $0.order != view.id }?.order
  }

  mutating func cancelList(_ l: Int, _ text: ShortText, _ stamp: Int64) -> ListCancelled {
    let s = lists[l].s
    freeProceeds(l)
    if lists[l].isPair {
      lockPair(lists[l], -1)
    } else {
      for id in lists[l].open { lock(id, s, -1) }
    }
    var cancelled: [Cancelled] = []
    for id in lists[l].open {
      let view = close(id, .canceled, .none, text, s, stamp)
      cancelled.append(Cancelled(order: view, cancelClientOrderID: text))
    }
    let id = lists[l].id
    symbols[s].activations.removeAll { if case .list(id) = $0 { true } else { false } }
    let reported = view(lists[l], .allDone, stamp)
    events.append(.listChanged(reported))
    lists.remove(at: l)
    return ListCancelled(list: reported, orders: cancelled)
  }

  mutating func cancel(_ cancel: CancelOrderList, _ stamp: Int64) throws(Rejection)
    -> ListCancelled
  {
    let s = Int(cancel.symbol.value) - 1
    let own = lists.indices.filter { lists[$0].account == cancel.account && lists[$0].s == s }
    let found = own.first {
      (cancel.list == nil || lists[$0].id == cancel.list)
        && (cancel.clientListID.isEmpty
          ? cancel.list != nil : lists[$0].text == cancel.clientListID)
    }
    guard let found else { throw .listUnknown }
    let cancelled = cancelList(found, cancel.cancelClientOrderID, stamp)
    runActivations(s, stamp)
    return cancelled
  }

  mutating func replace(_ replace: CancelReplace, _ stamp: Int64) throws(Rejection) -> Replaced {
    let order = replace.order
    let s = Int(order.symbol.value) - 1
    try checkStatus(s, for: order)
    if settings.disabledFeatures.contains(.cancelReplace) { throw .featureRefused }
    try checkFeatures(order)
    if replace.mode == .allOrNothing {
      if replace.overLimit == .cancelOnly { throw .combinationNotSupported }
      // `apply` undoes the cancel if the new order is rejected.
      let wasTaken = isReserved(order, stamp)
      let cancelled = try cancelHalf(replace, stamp)
      if wasTaken, horizon.duration > 0 || isReserved(order, stamp) {
        throw .duplicateClientOrderID
      }
      return Replaced(cancel: cancelled, order: .placed(try place(order, stamp)))
    }
    try checkTerms(order, s, stamp)
    try checkRules(order, s, stamp)
    _ = try mode(order, s)
    var over: Rejection?
    do throws(Rejection) {
      try checkCounts(order.account, s, stamp, resting: rests(order) ? 1 : 0, orders: 1)
      try checkConditionalCounts([order], lists: 0, s)
    } catch {
      let isLimit = error == .tooManyOrders10Seconds || error == .tooManyOrdersDay
      guard isLimit, replace.overLimit == .cancelOnly else { throw error }
      over = error
    }
    var result = Replaced(cancel: .failed(.orderUnknown), order: .notAttempted)
    let keepsID =
      replace.mode == .stopOnFailure
      && symbols[s].orders.contains {
        $0.view.id == replace.cancel.orderID && $0.view.clientOrderID == order.clientOrderID
      }
    let wasTaken = !keepsID && isReserved(order, stamp)
    var isCancelled = true
    do throws(Rejection) {
      result.cancel = try cancelHalf(replace, stamp)
    } catch {
      isCancelled = false
      result.cancel = .failed(error)
      if replace.mode == .stopOnFailure {
        if over == nil { counted.add(order.account, stamp) }
        if let over { result.order = .failed(over) }
        return result
      }
    }
    if isCancelled, over == nil, wasTaken, horizon.duration > 0 || isReserved(order, stamp) {
      throw .duplicateClientOrderID
    }
    let before = self
    do throws(Rejection) {
      if let over { throw over }
      result.order = .placed(try place(order, stamp, keepsID: keepsID))
    } catch {
      self = before
      result.order = .failed(error)
      if isCancelled {
        events.append(.orderRejected(rejectedView(order, s, stamp), reason: error))
      }
    }
    runActivations(s, stamp)
    return result
  }

  private mutating func cancelHalf(
    _ replace: CancelReplace, _ stamp: Int64
  ) throws(Rejection) -> ReplaceCancel {
    switch try self.cancel(replace.cancel, stamp) {
    case .cancelledList(let list): .cancelledList(list)
    case .cancelled(let one): .cancelled(one)
    default: preconditionFailure("not the answer of a cancel")
    }
  }

  private func rejectedView(_ order: PlaceOrder, _ s: Int, _ stamp: Int64) -> OrderView {
    var view = newView(order, nil, s, stamp)
    view.id = OrderID(-1)
    view.status = .rejected
    view.timeInForce = order.timeInForce
    if order.conditional.peg == .none { view.price = order.price }
    (view.makerRate, view.takerRate) = (0, 0)
    view.extras.discount = .none
    return view
  }

  mutating func amend(_ amend: AmendOrder, _ stamp: Int64) throws(Rejection) -> Amended {
    let s = Int(amend.symbol.value) - 1
    let order = try find(
      amend.orderID, amend.originalClientOrderID, amend.account, amend.symbol)
    let info = symbols[s].info
    if ![.trading, .cancelOnly, .auction].contains(info.status) { throw .marketClosed }
    if settings.disabledFeatures.contains(.amendments) { throw .featureRefused }
    let l = list(of: order.view)
    if let l, lists[l].kind.passesProceeds, lists[l].legs[0].order != order.view.id,
      order.state == .pending
    {
      throw .amendPendingProceeds
    }
    let f = info.filters
    let q = amend.quantity
    if q <= 0 || q < f.minQuantity || q % f.stepSize != 0
      || (f.maxQuantity > 0 && q > f.maxQuantity)
    {
      throw .filterLotSize
    }
    if q > order.view.quantity { throw .amendIncreases }
    if q == order.view.quantity { throw .amendChangesNothing }
    try checkValue(order.view, q, s, stamp)
    let partner = partner(order.view)
    if let partner {
      try checkValue(symbols[s].orders[symbols[s].index(of: partner)].view, q, s, stamp)
    }
    if f.rules.maxOrderAmends > 0, order.view.extras.amendments >= f.rules.maxOrderAmends {
      throw .filterMaxAmendments
    }
    if amend.clientOrderID != order.view.clientOrderID,
      isReserved(amend.account, amend.symbol, amend.clientOrderID, stamp)
    {
      throw .duplicateClientOrderID
    }
    if order.view.extras.amendments >= 2 {
      let limit = Int(limits[amend.account]?.perDay ?? 0) + 10_000
      if counts(amend.account, stamp).inDay >= limit { throw .tooManyOrdersDay }
      counted.add(amend.account, short: 0, stamp)
    }
    let isPair = l.map { lists[$0].isPair } ?? false
    if let l, isPair { lockPair(lists[l], -1) } else { lock(order.view.id, s, -1) }
    if let partner { _ = lower(partner, q, nil, s, stamp) }
    let amendment = lower(order.view.id, q, amend.clientOrderID, s, stamp)
    if let l, isPair { lockPair(lists[l], 1) } else { lock(order.view.id, s, 1) }
    var result = Amended(amendment: amendment, list: nil)
    if let l, let leg = lists[l].legs.firstIndex(where: { $0.order == order.view.id }) {
      lists[l].legs[leg].clientOrderID = amend.clientOrderID
      let reported = view(lists[l], .updated, stamp)
      result.list = reported
      if amend.clientOrderID != order.view.clientOrderID { events.append(.listChanged(reported)) }
    }
    if symbols[s].orders[symbols[s].index(of: order.view.id)].left == 0 {
      var ended = amendment.order
      ended.status = .expired
      result.amendment.order = ended
      finish(ended, s, stamp)
    }
    runActivations(s, stamp)
    return result
  }

  private func checkValue(
    _ view: OrderView, _ q: Int64, _ s: Int, _ stamp: Int64
  ) throws(Rejection) {
    let f = symbols[s].info.filters
    let isMarket = view.type.isMarket
    if isMarket,
      q < f.marketMinQuantity || (f.marketMaxQuantity > 0 && q > f.marketMaxQuantity)
        || (f.marketStepSize > 0 && q % f.marketStepSize != 0)
    {
      throw .filterMarketLotSize
    }
    let usesAverage = isMarket || view.price == 0
    guard let price = usesAverage ? averagePrice(s, stamp) : Int128(view.price),
      usesAverage || price > 0
    else { return }
    let value = Self.floorDivide(price * Int128(q), symbols[s].unit)
    if value == 0, !usesAverage { throw .priceTimesQuantityZero }
    if value < Int128(f.minNotional), !isMarket || f.applyMinToMarket { throw .filterNotional }
    if f.maxNotional > 0, value > Int128(f.maxNotional), !isMarket || f.applyMaxToMarket {
      throw .filterNotional
    }
  }

  mutating func lower(
    _ id: OrderID, _ quantity: Int64, _ text: ShortText?, _ s: Int, _ stamp: Int64
  ) -> Amendment {
    let at = symbols[s].index(of: id)
    let old = symbols[s].orders[at]
    let left = max(0, Int128(quantity - old.view.executed - old.view.extras.prevented))
    symbols[s].orders[at].left = left
    symbols[s].orders[at].shown = min(old.shown, left)
    symbols[s].orders[at].view.quantity = quantity
    symbols[s].orders[at].view.updatedAt = stamp
    symbols[s].orders[at].view.extras.amendments += 1
    if let text, text != old.view.clientOrderID {
      symbols[s].orders[at].view.clientOrderID = text
      reserve(old.view, stamp)
    }
    let amendment = Amendment(
      order: symbols[s].orders[at].view, originalClientOrderID: old.view.clientOrderID,
      originalQuantity: old.view.quantity, execution: ExecutionID(symbols[s].nextExecution),
      stamp: stamp)
    symbols[s].nextExecution += 1
    events.append(.orderAmended(amendment))
    return amendment
  }
}
