// Exchange+SelfTrade: self-trade prevention (STP) between orders of one account or trade group.
//
// The taker's mode applies.
// Invariants: such orders trade only in mode NONE. An order's quantity is always the sum of its
// executed, prevented and remaining quantities. Nothing here can fail.
// Not here: the matching loop (Exchange+Matching).

import Schema

extension Exchange {
  /// Returns whether the maker and taker share an account or trade group.
  func isSelf(_ admission: OrderAdmission, _ maker: Int32) -> Bool {
    let account = book.orders[maker].account
    if account == admission.account { return true }
    let group = shared.accounts.states[admission.account].tradeGroup
    return group != .none && shared.accounts.states[account].tradeGroup == group
  }

  /// Returns whether the prevented quantity is transferred between the two accounts (mode
  /// TRANSFER).
  func transfersFunds(_ admission: OrderAdmission, _ maker: Int32) -> Bool {
    admission.mode == .transfer && book.orders[maker].account != admission.account
      && book.orders[view: maker].selfTradePrevention == .transfer
  }

  /// Applies the taker's mode to both orders. The taker's resulting status indicates whether
  /// matching continues.
  mutating func prevent(
    _ taker: inout OrderView, _ admission: OrderAdmission, _ maker: Int32, _ price: Int64,
    _ left: inout Int64, _ stamp: Int64, _ events: inout EventBatch
  ) {
    let symbol = admission.symbol
    let makerLeft = self.left(maker)
    let overlap = min(left, book.orders[maker].remaining)
    let loss: (maker: Int64, taker: Int64)
    switch admission.mode {
    case .none: preconditionFailure("mode NONE does not prevent self-trades")
    case .expireTaker: loss = (0, left)
    case .expireMaker: loss = (makerLeft, 0)
    case .expireBoth: loss = (makerLeft, left)
    case .decrement, .transfer: loss = (overlap, overlap)
    }
    // If the maker is an OCO leg, its partner expires only if the maker loses quantity.
    if loss.maker > 0 { touchLeg(maker, stamp, &events) }
    let id = PreventedMatchID(symbols.states[symbol].counters.nextPrevented)
    symbols.states[symbol].counters.nextPrevented += 1
    symbols.markCounters(symbol)
    if isAt(Behaviour.countedWrites) { shared.accounts.countOrder(admission.account, at: stamp) }
    let makerAccount = book.orders[maker].account
    var group = TradeGroupID.none
    if makerAccount != admission.account { group = shared.accounts.states[makerAccount].tradeGroup }
    if loss.maker > 0 { unlock(maker, loss.maker, makerLeft, price, admission, taker.side) }
    Self.lose(&taker, loss.taker, id, isEnded: loss.taker == left + admission.unfunded, stamp)
    left -= loss.taker
    Self.lose(
      &book.orders[view: maker], loss.maker, id, isEnded: loss.maker == makerLeft, stamp)
    events.append(
      .matchPrevented(
        PreventedMatch(
          symbol: taker.symbol, id: id, price: price, mode: admission.mode, group: group,
          maker: book.orders[view: maker], taker: taker, makerQuantity: loss.maker,
          takerQuantity: loss.taker, stamp: stamp)))
    if preventions.count < Self.fillsPerReplyMax {
      preventions.append(
        Prevention(
          id: id, maker: book.orders[view: maker].id, price: price, makerQuantity: loss.maker,
          takerQuantity: loss.taker))
    }
    if loss.maker == makerLeft {
      expire(maker, book.orders[view: maker], stamp, &events)
    } else if loss.maker > 0 {
      // In a call, a new slice would get a later priority than the called orders that will queue behind it.
      if symbols.states[symbol].status == .auction {
        reduceRemainder(maker, loss.maker)
      } else {
        book.reduce(maker, by: loss.maker, side: taker.side.opposite)
        replenishIfNeeded(maker)
      }
      book.orders.markDirty(maker)
    }
  }

  private static func lose(
    _ view: inout OrderView, _ loss: Int64, _ id: PreventedMatchID, isEnded: Bool, _ stamp: Int64
  ) {
    guard loss > 0 else { return }
    view.extras.preventedMatch = id
    view.extras.prevented += loss
    if view.quoteOrderQuantity > 0 {
      view.quantity = max(view.quantity, view.executed + view.extras.prevented)
    }
    if isEnded { view.status = .expiredInMatch }
    view.updatedAt = stamp
  }

  // Releases the maker's hold for the prevented quantity. If both orders use TRANSFER and belong to
  // different accounts, exchanges the funds without a fee instead.
  private mutating func unlock(
    _ maker: Int32, _ loss: Int64, _ makerLeft: Int64, _ price: Int64, _ admission: OrderAdmission,
    _ takerSide: Side
  ) {
    let symbol = admission.symbol
    let account = book.orders[maker].account
    let own = book.orders[view: maker].price
    let side = takerSide.opposite
    let freed =
      hold(side, price: own, left: makerLeft, symbol)
      - hold(side, price: own, left: makerLeft - loss, symbol)
    guard transfersFunds(admission, maker) else {
      shared.ledger.release(account, heldAsset(side, symbol), amount: freed)
      return
    }
    let unit = symbols.states[symbol].baseUnit
    guard let quote = Amounts.scaled(price, times: loss, over: unit) else {
      preconditionFailure("the transfer's quote amount overflows")
    }
    let makerGives = side == .sell ? loss : quote
    let takerGives = side == .sell ? quote : loss
    shared.ledger.settle(
      heldAsset(side, symbol), from: account, unlocking: freed, to: admission.account,
      amount: makerGives, fee: 0, feesTo: AccountTable.fees)
    shared.ledger.settle(
      heldAsset(takerSide, symbol), from: admission.account, unlocking: 0, to: account,
      amount: takerGives, fee: 0, feesTo: AccountTable.fees)
  }
}
