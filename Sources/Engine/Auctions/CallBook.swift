// CallBook: the orders that wait for a call auction outside the public book, and the checks for joining them.
//
// Invariants: an order is here if and only if its phase is `called`. It locks its funds like a resting order, has no
// hidden quantity, and is later in priority than every order in the public book. A trading symbol has no such orders.
// Not here: the start and end of a call (Exchange+Calls), its trades (Exchange+Uncross).

import Schema

/// One symbol's waiting orders. They stay if an operator halts the call.
struct CallBook {
  var bids = Ladder()
  var asks = Ladder()
  var count = 0
  /// The number of orders by main account. It is never iterated.
  var counts: [AccountIndex: Int] = [:]
  /// The stored indication, which exists only during a call.
  var indication: AuctionIndication?
  /// The auction price while the call ends over several entries, or 0 if nothing crosses.
  var uncrossingPrice: Int64?

  subscript(side: Side) -> Ladder {
    get { side == .buy ? bids : asks }
    set { if side == .buy { bids = newValue } else { asks = newValue } }
  }
}

extension Exchange {
  /// Checks an order for a running call: its limits, self-trade prevention and the order's funds.
  func plan(call order: PlaceOrder, _ admission: inout OrderAdmission) throws(Rejection) {
    let (symbol, call) = (admission.symbol, symbols.calls[Int(admission.symbol)])
    let own = call.counts[shared.accounts.main(admission.account)] ?? 0
    let isReserved = own < CallAuction.ordersReserved && isAt(Behaviour.boundedWork)
    guard call.count < CallAuction.ordersMax || isReserved, own < CallAuction.ordersPerAccountMax
    else { throw .auctionFull }
    guard !crossesOwnOrder(order.side, admission) else { throw .auctionSelfTrade }
    try plan(limit: order, &admission)
    // The two levels at this price are merged when the call ends.
    let tick = UInt64(order.price / symbols.states[symbol].filters.tickSize)
    let levels = [admission.level, book.levels.find(call[order.side], tick: tick)]
    guard levels.reduce(order.quantity, { $0 + total(ofLevel: $1) }) <= Amounts.amountMax else {
      throw .quantityTooLarge
    }
    admission.phase = .called
  }

  /// Returns a level's visible and hidden quantity, or 0 for level -1.
  func total(ofLevel level: Int32) -> Int64 {
    level < 0 ? 0 : book.levels[level].quantity + book.levels[level].hidden
  }

  /// Returns whether self-trade prevention keeps an order out of a call.
  ///
  /// - Complexity: O(the account's orders), or O(crossed orders) for an account in a trade group.
  func crossesOwnOrder(_ side: Side, _ admission: OrderAdmission) -> Bool {
    guard admission.mode != .none else { return false }
    let (symbol, limit) = (admission.symbol, admission.price)
    guard shared.accounts.states[admission.account].tradeGroup != .none else {
      var slot = shared.accounts.openOrderList(admission.account, symbol).head
      while slot >= 0 {
        if book.orders[slot].side != side, phase(slot).isWorking,
          Self.crosses(side, limit: limit, price: book.orders[slot].price)
        {
          return true
        }
        slot = book.orders[slot].nextOpenOrder
      }
      return false
    }
    for var level in [bestOpposite(side, symbol), symbols.calls[Int(symbol)][side.opposite].best] {
      while case var slot = book.nextMaker(level, for: side, limit: limit), slot >= 0 {
        while slot >= 0 {
          if isSelf(admission, slot) { return true }
          slot = book.orders[slot].newer
        }
        level = book.levels[level].worse
      }
    }
    return false
  }

  /// Locks the funds for an order's remainder and adds it to the call.
  mutating func joinCall(_ slot: Int32, left: Int64) {
    book.orders[slot].remaining = left
    book.orders[slot].price = book.orders[view: slot].price
    withConditional(slot) { $0.phase = .called }
    lock(slot)
    book.orders[detail: slot].priority = nextQueuePriority(book.orders[slot].symbol)
    enqueue(called: slot)
  }

  mutating func enqueue(called slot: Int32) {
    let record = book.orders[slot]
    let tick = UInt64(record.price / symbols.states[record.symbol].filters.tickSize)
    let level = book.levels.findOrInsert(
      &symbols.calls[Int(record.symbol)][record.side], tick: tick, price: record.price,
      side: record.side)
    book.append(slot, to: level)
    book.levels[level].quantity += record.remaining
    count(called: record, by: 1)
  }

  mutating func dequeue(called slot: Int32) {
    let record = book.orders[slot]
    book.unlink(record)
    book.levels[record.level].quantity -= record.remaining
    if book.levels[record.level].count == 0 {
      book.levels.remove(&symbols.calls[Int(record.symbol)][record.side], record.level)
    }
    count(called: record, by: -1)
  }

  private mutating func count(called record: OrderRecord, by change: Int) {
    let (symbol, main) = (Int(record.symbol), shared.accounts.main(record.account))
    let count = (symbols.calls[symbol].counts[main] ?? 0) + change
    symbols.calls[symbol].counts[main] = count == 0 ? nil : count
    symbols.calls[symbol].count += change
  }

  /// Moves all waiting orders behind those in the public book, which can then be crossed.
  mutating func mergeCall(_ symbol: SymbolIndex) {
    for side in Side.allCases {
      while case let level = symbols.calls[Int(symbol)][side].best, level >= 0 {
        var (slot, target) = (book.levels[level].head, Int32(-1))
        while slot >= 0 {
          let next = book.orders[slot].newer
          makeWorking(slot)
          book.enqueue(slot, &symbols.states[symbol], known: target)
          (slot, target) = (next, book.orders[slot].level)
        }
        (book.levels[level].count, book.levels[level].quantity) = (0, 0)
        book.levels.remove(&symbols.calls[Int(symbol)][side], level)
      }
    }
    symbols.calls[Int(symbol)].count = 0
    symbols.calls[Int(symbol)].counts = [:]
  }

  mutating func makeWorking(_ slot: Int32) {
    let index = book.orders[slot].conditional
    let slice =
      book.orders.hasTerms(slot) ? book.orders[view: slot].extras.terms.icebergQuantity : 0
    let hidden = slice > 0 ? max(0, book.orders[slot].remaining - slice) : 0
    book.orders[slot].remaining -= hidden
    book.conditionals[index].hidden = hidden
    book.conditionals[index].phase = .working
    if book.conditionals[index].isPlain {
      book.conditionals.release(index)
      book.orders[slot].conditional = -1
    }
    book.orders.markDirty(slot)
  }
}
