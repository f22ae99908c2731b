// Exchange+Cancels: cancels one order by order id or client order id, or all of an account's orders
// on a symbol.
//
// Invariants: a cancel needs no funds and works in every market state. It releases exactly the
// order's remaining hold.
// Not here: orders that fill or expire on entry (Exchange+Matching, Exchange+Orders).

import Schema

extension Exchange {
  /// Cancels an order that may belong to a list.
  mutating func cancel(
    conditional slot: Int32, _ cancel: CancelOrder, reason: ExpiryReason, _ stamp: Int64,
    _ events: inout EventBatch
  ) -> Reply {
    let reply: Reply
    let symbol = book.orders[slot].symbol
    if let conditional = conditional(slot), conditional.list >= 0 {
      reply = .cancelledList(
        self.cancel(
          list: conditional.list, cancel.cancelClientOrderID, reason: reason, stamp, &events))
    } else {
      reply = .cancelled(end(slot, cancel.cancelClientOrderID, reason: reason, stamp, &events))
    }
    runActivations(symbol, stamp, &events)
    report(stamp, &events)
    return reply
  }

  package func hasOpenOrders(of account: AccountID, on symbol: SymbolID) -> Bool {
    guard let account = shared.accounts.index(of: account), let symbol = symbols.index(of: symbol)
    else { return false }
    return shared.accounts.openOrderList(account, symbol).count > 0
  }

  /// Cancels the account's open orders on a symbol, except for `spared`, which must be open and in no list.
  mutating func cancelAll(
    _ cancel: CancelAllOrders, sparing spared: [OrderID] = [], reason: ExpiryReason = .none,
    _ account: AccountIndex,
    _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let symbol = symbols.index(of: cancel.symbol) else { throw .symbolUnknown }
    let openOrderList = shared.accounts.openOrderList(account, symbol)
    guard openOrderList.count > spared.count else { throw .noOpenOrders }
    var all: [Cancelled] = []
    var ended: [OrderListView] = []
    all.reserveCapacity(Int(openOrderList.count))
    var slot = openOrderList.head
    while slot >= 0 {
      if !spared.isEmpty, spared.contains(book.orders[slot].id) {
        slot = book.orders[slot].nextOpenOrder
        continue
      }
      if let conditional = conditional(slot), conditional.list >= 0 {
        let list = self.cancel(
          list: conditional.list, cancel.cancelClientOrderID, reason: reason, stamp, &events)
        all.append(contentsOf: list.orders)
        ended.append(list.list)
      } else {
        all.append(end(slot, cancel.cancelClientOrderID, reason: reason, stamp, &events))
      }
      // Cancelling a list can close several orders, so restart from the oldest remaining one.
      slot = shared.accounts.openOrderList(account, symbol).head
    }
    work.spend(all.count)
    runActivations(symbol, stamp, &events)
    report(stamp, &events)
    return .cancelledAll(all, lists: ended)
  }

  /// Returns the slot of the order to cancel, after checking the cancel's restriction.
  func find(_ cancel: CancelOrder, _ account: AccountIndex) throws(Rejection) -> Int32 {
    let slot = try find(
      cancel.orderID, cancel.originalClientOrderID, cancel.account, cancel.symbol, account)
    switch cancel.restriction {
    case .none:
      if injector.has(.cancelRefused), book.orders[view: slot].executed > 0 { throw .orderUnknown }
    case .onlyNew:
      guard book.orders[view: slot].status == .new else { throw .cancelRestricted }
    case .onlyPartiallyFilled:
      guard book.orders[view: slot].status == .partiallyFilled else { throw .cancelRestricted }
    }
    return slot
  }

  /// Returns the slot of the account's open order with this id, client order id or both.
  func find(
    _ id: OrderID?, _ text: ShortText, _ owner: AccountID, _ market: SymbolID,
    _ account: AccountIndex
  ) throws(Rejection) -> Int32 {
    guard let symbol = symbols.index(of: market) else { throw .symbolUnknown }
    if let id {
      guard let slot = book.orders.find(symbol, id), book.orders[slot].account == account else {
        throw .orderUnknown
      }
      guard text.isEmpty || book.orders[view: slot].clientOrderID == text else {
        throw .cancelIDsDisagree
      }
      return slot
    }
    let fingerprint = ShortText.fingerprint(owner, market, text)
    guard !text.isEmpty,
      let slot = book.orders.find(account, symbol, text, fingerprint: fingerprint)
    else { throw .orderUnknown }
    return slot
  }

  /// Cancels an order that belongs to no list.
  mutating func end(
    _ slot: Int32, _ cancelID: ShortText, reason: ExpiryReason = .none, _ stamp: Int64,
    _ events: inout EventBatch
  ) -> Cancelled {
    var view = book.orders.view(slot)
    end(slot, &view, cancelID, reason: reason, stamp, &events)
    return Cancelled(order: view, cancelClientOrderID: cancelID)
  }

  /// Cancels the order in `slot`. `view` must be its current state and is updated in place.
  mutating func end(
    _ slot: Int32, _ view: inout OrderView, _ cancelID: ShortText, reason: ExpiryReason = .none,
    _ stamp: Int64,
    _ events: inout EventBatch
  ) {
    let record = book.orders[slot]
    if !injector.has(.cancelKeepsHold) {
      shared.ledger.release(record.account, heldAsset(view.side, record.symbol), amount: held(slot))
    }
    (view.status, view.expiryReason) = (.canceled, reason)
    view.updatedAt = stamp
    close(slot, side: view.side, stamp)
    events.noteClosed(&view, cancelID)
    if injector.has(.cancelReportedTwice) { events.noteClosed(&view, cancelID) }
  }
}
