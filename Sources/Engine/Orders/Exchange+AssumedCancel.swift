// Exchange+AssumedCancel: hides open orders from the admission checks, so that an all-or-nothing
// cancel-replace can check its new order against the state that the cancel would leave.
//
// A hidden order keeps its slot and its own links, and no row, level or balance is marked as changed.
// Restoring the orders in reverse therefore gives back exactly the previous state.
// Invariant: only read-only checks run between `hide` and `restore`.

import Schema

extension Exchange {
  /// Returns the orders that cancelling `slot` closes: the order, or all open legs of its list.
  func ordersClosed(byCancelling slot: Int32) -> [Int32] {
    guard let list = conditional(slot)?.list, list >= 0 else { return [slot] }
    return (0..<3).map { lists[list].slots[$0] }.filter { $0 >= 0 }
  }

  /// Temporarily removes the orders returned by `ordersClosed(byCancelling:)` from the book or the call and from
  /// the account's order counts, and releases their holds.
  mutating func hide(_ slots: [Int32]) {
    for slot in slots {
      let record = book.orders[slot]
      if phase(slot).isWorking {
        let left = left(slot)
        withLadder(of: slot) { $0.hide(slot, left: left, &$1) }
      }
      if phase(slot) == .called { count(called: slot, by: -1) }
      removeFromOpenOrders(record)
      if book.orders.hasTerms(slot) { count(conditional: slot, by: -1) }
    }
    assumeHoldsReleased(slots, sign: 1)
  }

  /// Puts back the orders that `hide` removed, with their order counts and holds.
  mutating func restore(_ slots: [Int32]) {
    assumeHoldsReleased(slots, sign: -1)
    for slot in slots.reversed() {
      if book.orders.hasTerms(slot) { count(conditional: slot, by: 1) }
      restoreToOpenOrders(slot)
      if phase(slot) == .called { count(called: slot, by: 1) }
      if phase(slot).isWorking {
        let left = left(slot)
        withLadder(of: slot) { $0.restore(slot, left: left, &$1) }
      }
    }
  }

  /// Calls `body` with the side of the public book or of the call that has the order.
  private mutating func withLadder(of slot: Int32, _ body: (inout Book, inout Ladder) -> Void) {
    let (symbol, side) = (book.orders[slot].symbol, book.orders[slot].side)
    if phase(slot) == .called {
      body(&book, &symbols.calls[Int(symbol)][side])
    } else if side == .buy {
      body(&book, &symbols.states[symbol].bids)
    } else {
      body(&book, &symbols.states[symbol].asks)
    }
  }

  private mutating func assumeHoldsReleased(_ slots: [Int32], sign: Int64) {
    let first = book.orders[slots[0]]
    for slot in slots {
      let asset = heldAsset(book.orders[slot].side, first.symbol)
      shared.ledger.assumeReleased(first.account, asset, amount: sign * held(slot))
    }
    guard let list = conditional(slots[0])?.list, list >= 0 else { return }
    shared.ledger.assumeReleased(
      first.account, symbols.states[first.symbol].base, amount: sign * lists[list].proceeds)
    if lists[list].isPair {
      shared.ledger.assumeReleased(
        first.account, heldAsset(first.side, first.symbol), amount: sign * pairHold(list))
    }
  }

  private mutating func restoreToOpenOrders(_ slot: Int32) {
    let record = book.orders[slot]
    let openOrderList = shared.accounts.ensureOpenOrderList(record.account, record.symbol)
    if record.previousOpenOrder >= 0 {
      book.orders[record.previousOpenOrder].nextOpenOrder = slot
    } else {
      shared.accounts.openOrderLists[openOrderList].head = slot
    }
    if record.nextOpenOrder >= 0 {
      book.orders[record.nextOpenOrder].previousOpenOrder = slot
    } else {
      shared.accounts.openOrderLists[openOrderList].tail = slot
    }
    shared.accounts.openOrderLists[openOrderList].count += 1
    shared.accounts.states[record.account].openOrders += 1
  }
}

extension Book {
  /// Temporarily removes an order from its price level. `left` is its remaining quantity, including the
  /// hidden part of an iceberg.
  fileprivate mutating func hide(_ slot: Int32, left: Int64, _ ladder: inout Ladder) {
    let record = orders[slot]
    unlink(record)
    levels[record.level].quantity -= record.remaining
    levels[record.level].hidden -= left - record.remaining
    let level = levels[record.level]
    if level.count == 0 { levels.unlink(&ladder, level) }
  }

  fileprivate mutating func restore(_ slot: Int32, left: Int64, _ ladder: inout Ladder) {
    let record = orders[slot]
    let level = record.level
    if record.older >= 0 { orders[record.older].newer = slot } else { levels[level].head = slot }
    if record.newer >= 0 { orders[record.newer].older = slot } else { levels[level].tail = slot }
    levels[level].quantity += record.remaining
    levels[level].hidden += left - record.remaining
    levels[level].count += 1
    if levels[level].count == 1 { levels.relink(&ladder, level) }
  }
}
