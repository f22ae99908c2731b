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

  /// Temporarily removes the orders returned by `ordersClosed(byCancelling:)` from the book and from
  /// the account's order counts, and releases their holds.
  mutating func hide(_ slots: [Int32]) {
    for slot in slots {
      let record = book.orders[slot]
      if phase(slot) == .working {
        book.hide(slot, left: left(slot), &symbols.states[record.symbol])
      }
      removeFromOpenOrders(record)
      if book.orders.hasTerms(slot) { count(conditional: slot, by: -1) }
    }
    assumeHoldsReleased(slots, sign: 1)
  }

  /// Puts back the orders that `hide` removed, with their order counts and holds.
  mutating func restore(_ slots: [Int32]) {
    assumeHoldsReleased(slots, sign: -1)
    for slot in slots.reversed() {
      let symbol = book.orders[slot].symbol
      if book.orders.hasTerms(slot) { count(conditional: slot, by: 1) }
      restoreToOpenOrders(slot)
      if phase(slot) == .working { book.restore(slot, left: left(slot), &symbols.states[symbol]) }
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
  fileprivate mutating func hide(_ slot: Int32, left: Int64, _ state: inout SymbolState) {
    let record = orders[slot]
    unlink(record)
    levels[record.level].quantity -= record.remaining
    levels[record.level].hidden -= left - record.remaining
    let level = levels[record.level]
    guard level.count == 0 else { return }
    if record.side == .buy {
      levels.unlink(&state.bids, level)
    } else {
      levels.unlink(&state.asks, level)
    }
  }

  fileprivate mutating func restore(_ slot: Int32, left: Int64, _ state: inout SymbolState) {
    let record = orders[slot]
    let level = record.level
    if record.older >= 0 { orders[record.older].newer = slot } else { levels[level].head = slot }
    if record.newer >= 0 { orders[record.newer].older = slot } else { levels[level].tail = slot }
    levels[level].quantity += record.remaining
    levels[level].hidden += left - record.remaining
    levels[level].count += 1
    guard levels[level].count == 1 else { return }
    if record.side == .buy {
      levels.relink(&state.bids, level)
    } else {
      levels.relink(&state.asks, level)
    }
  }
}
