// Exchange+Lists: places order lists and cancels them by list id. The lists include one-cancels-the-other
// (OCO), one-triggers-the-other (OTO) and their combination, the bracket order (OTOCO).
//
// Invariants: a list is fully validated before anything changes. One command adds all legs, in
// command order and with consecutive order ids.
// Not here: later interactions between legs (Exchange+ListLegs), error messages for invalid types
// and sides (Gateway).

import Schema

extension Exchange {
  mutating func place(
    _ list: PlaceOrderList, _ account: AccountIndex, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> ListPlaced {
    guard let symbol = symbols.index(of: list.symbol) else { throw .symbolUnknown }
    guard symbols.states[symbol].status == .trading else {
      throw symbols.states[symbol].status.orderRejection
    }
    try shared.checkFeature(.orderLists)
    guard list.legs.count == list.kind.legCount,
      list.legs.allSatisfy({ $0.account == list.account && $0.symbol == list.symbol })
    else { throw .combinationNotSupported }
    try checkShape(list)
    var conditional = ConditionalCounts(lists: 1)
    for leg in list.legs {
      try leg.checkFeatures(disabled: shared.settings.disabledFeatures)
      conditional.add(ConditionalCounts(of: leg))
      if list.kind.passesProceeds, leg.side == .sell {
        try symbols.states[symbol].filters.checkWithoutQuantity(leg)
      } else {
        _ = try terms(of: leg, account, symbol, stamp)
      }
      try symbols.states[symbol].selfTrade.mode(of: leg)
    }
    if list.kind == .oco { try checkRelation(list.legs[0], list.legs[1], symbol, placing: true) }
    if list.kind.legCount == 3 {
      try checkRelation(list.legs[1], list.legs[2], symbol, placing: false)
    }
    try checkCounts(account, symbol, rests: true, stamp, orders: UInt32(list.legs.count))
    try checkConditionalCounts(account, symbol, conditional)
    try checkIDs(list, account, symbol, stamp)
    let first = try evaluate(list.legs[0], account, stamp)
    let second = list.kind == .oco ? try evaluate(list.legs[1], account, stamp) : nil
    try checkPendingLegs(list, firstPrice: first.price, account, symbol, stamp)
    return execute(list, account, symbol, first, second, stamp, &events)
  }

  private func checkShape(_ list: PlaceOrderList) throws(Rejection) {
    for leg in list.legs where leg.quoteOrderQuantity != 0 { throw .combinationNotSupported }
    if list.kind.hasPendingLegs {
      let type = list.legs[0].type
      guard type == .limit || type == .limitMaker else { throw .combinationNotSupported }
    }
    if list.kind.passesProceeds {
      guard list.legs[0].side == .buy,
        list.legs.dropFirst().allSatisfy({ $0.side == .sell && $0.quantity == 0 })
      else { throw .combinationNotSupported }
    }
    let pair = list.kind == .oco ? 0 : 1
    guard list.kind.legCount - pair == 2 else { return }
    let above = list.legs[pair]
    let below = list.legs[pair + 1]
    guard above.side == below.side, above.quantity == below.quantity,
      Self.isTakeProfit(above.side == .sell ? above.type : below.type),
      Self.isStop(above.side == .sell ? below.type : above.type)
    else { throw .combinationNotSupported }
  }

  private static func isTakeProfit(_ type: OrderType) -> Bool {
    type == .limitMaker || type == .takeProfit || type == .takeProfitLimit
  }

  private static func isStop(_ type: OrderType) -> Bool {
    type == .stopLoss || type == .stopLossLimit
  }

  // Checks that an OCO pair's upper price exceeds its lower price. If the pair is placed now
  // (`placing`), the last price must also lie between them.
  private func checkRelation(
    _ above: PlaceOrder, _ below: PlaceOrder, _ symbol: SymbolIndex, placing: Bool
  ) throws(Rejection) {
    func price(_ leg: PlaceOrder) -> Int64 {
      leg.type == .limitMaker ? leg.price : leg.conditional.stopPrice
    }
    let (high, low) = (price(above), price(below))
    if high > 0, low > 0, high <= low { throw .pricesNotRelated }
    guard placing, case let prices = deferred.arrivalPrices ?? pricesForNewStops(symbol) else {
      return
    }
    if high > 0, prices.reach(high, above: true) { throw .pricesNotRelated }
    if low > 0, prices.reach(low, above: false) { throw .pricesNotRelated }
  }

  private func checkIDs(
    _ list: PlaceOrderList, _ account: AccountIndex, _ symbol: SymbolIndex, _ stamp: Int64
  ) throws(Rejection) {
    for (i, leg) in list.legs.enumerated() {
      let fingerprint = ShortText.fingerprint(leg.account, leg.symbol, leg.clientOrderID)
      try checkID(leg, fingerprint, account, symbol, stamp)
      for other in list.legs[..<i] where other.clientOrderID == leg.clientOrderID {
        throw .duplicateClientOrderID
      }
    }
    let fingerprint = ShortText.fingerprint(list.account, list.symbol, list.clientListID)
    if lists.find(account, symbol, list.clientListID, fingerprint: fingerprint) != nil {
      throw .duplicateListID
    }
  }

  private mutating func execute(
    _ command: PlaceOrderList, _ account: AccountIndex, _ symbol: SymbolIndex,
    _ first: OrderAdmission, _ second: OrderAdmission?, _ stamp: Int64, _ events: inout EventBatch
  ) -> ListPlaced {
    for (i, leg) in command.legs.enumerated() {
      shared.accounts.countOrder(account, at: stamp)
      let quantity = command.kind.passesProceeds ? command.legs[0].quantity : leg.quantity
      let admitted = i == 0 ? first.price : second?.price
      countSlices(of: leg, quantity: quantity, admitted: admitted, account, symbol, stamp)
    }
    let list = open(command, account, symbol, stamp)
    var views: [OrderView] = []
    for (i, leg) in command.legs.enumerated() {
      let admission = i == 0 ? first : command.kind == .oco ? second : nil
      views.append(add(leg, admission, to: list, leg: i, symbol, stamp))
    }
    let state = lists[list]
    let view = state.view(command.account, command.symbol, .execStarted)
    events.append(.listChanged(view))
    for view in views { events.append(.orderAccepted(view)) }
    save(list, stamp)
    fills.removeAll()
    preventions.removeAll()
    if let second {
      place(lists[list].slots[0], first)
      place(lists[list].slots[1], second)
      lockPair(list)
      save(list, stamp)
    } else {
      views[0] = run(lists[list].slots[0], first, stamp, &events)
    }
    let counts = shared.accounts.states[account].windows.counts(at: stamp)
    let result = ListPlaced(
      list: view, orders: views, fills: fills.array, counts: counts,
      preventions: preventions.array)
    runActivations(symbol, stamp, &events)
    report(stamp, &events)
    return result
  }

  private mutating func open(
    _ command: PlaceOrderList, _ account: AccountIndex, _ symbol: SymbolIndex, _ stamp: Int64
  ) -> Int32 {
    let state = OrderListState(
      id: OrderListID(lists.next), account: account, symbol: symbol, kind: command.kind,
      phase: command.kind == .oco ? .pair : .first, text: command.clientListID,
      createdAt: stamp, updatedAt: stamp)
    lists.next += 1
    count(lists: 1, account, symbol)
    return lists.add(state, fingerprint: fingerprint(list: state))
  }

  // Creates a leg's order. `admission` is `nil` for a pending leg.
  private mutating func add(
    _ leg: PlaceOrder, _ admission: OrderAdmission?, to list: Int32, leg number: Int,
    _ symbol: SymbolIndex, _ stamp: Int64
  ) -> OrderView {
    var view = newView(leg, admission, symbol, stamp)
    view.extras.list = lists[list].id
    let fingerprint = ShortText.fingerprint(leg.account, leg.symbol, leg.clientOrderID)
    let state = ConditionalState(phase: .pending, list: list, leg: UInt8(number))
    let slot = add(view, state, symbol, fingerprint)
    lists[list].slots[number] = slot
    lists[list].orders[number] = view.id
    lists[list].texts[number] = view.clientOrderID
    return view
  }

  // Places a leg of a new OCO pair. Neither leg can trade immediately.
  private mutating func place(_ slot: Int32, _ admission: OrderAdmission) {
    if admission.phase == .working {
      addToBook(slot, admission, left: admission.quantity)
    } else {
      wait(slot, admission)
    }
  }

  mutating func cancel(
    _ cancel: CancelOrderList, reason: ExpiryReason, _ account: AccountIndex, _ stamp: Int64,
    _ events: inout EventBatch
  ) throws(Rejection) -> ListCancelled {
    let list = try find(cancel, account)
    let symbol = lists[list].symbol
    let cancelled = self.cancel(
      list: list, cancel.cancelClientOrderID, reason: reason, stamp, &events)
    runActivations(symbol, stamp, &events)
    report(stamp, &events)
    return cancelled
  }

  /// Returns the slot of the list to cancel.
  func find(_ cancel: CancelOrderList, _ account: AccountIndex) throws(Rejection) -> Int32 {
    guard let symbol = symbols.index(of: cancel.symbol) else { throw .symbolUnknown }
    let text = cancel.clientListID
    let found: Int32
    if let id = cancel.list {
      guard let list = lists.find(id), lists[list].account == account,
        lists[list].symbol == symbol
      else { throw .listUnknown }
      guard text.isEmpty || lists[list].text == text else { throw .listUnknown }
      found = list
    } else {
      let fingerprint = ShortText.fingerprint(cancel.account, cancel.symbol, text)
      guard !text.isEmpty,
        let list = lists.find(account, symbol, text, fingerprint: fingerprint)
      else { throw .listUnknown }
      found = list
    }
    return found
  }
}
