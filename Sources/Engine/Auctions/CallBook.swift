// CallBook: the orders that wait for a call auction outside the public book, and the checks for joining them.
//
// Invariants: an order is here if and only if its phase is `called`. It locks its funds like a resting order, has no
// hidden quantity, and is later in priority than every order in the public book. A trading symbol has no such orders.
// Not here: the start and end of a call (Exchange+Calls), its trades (Exchange+Uncross).

import Schema

/// One symbol's waiting orders. They stay if an operator halts the call.
struct CallBook {
  struct Count {
    var orders = 0
    /// The triggered stops among the orders.
    var stops = 0
  }

  var bids = Ladder()
  var asks = Ladder()
  var all = Count()
  /// The counts by main account. It is never iterated.
  var counts: [AccountIndex: Count] = [:]
  /// The stored indication, which exists only during a call.
  var indication: AuctionIndication?
  /// The auction price while the call ends over several entries, or 0 if nothing crosses.
  var uncrossingPrice: Int64?

  var count: Int { all.orders }

  subscript(side: Side) -> Ladder {
    get { side == .buy ? bids : asks }
    set { if side == .buy { bids = newValue } else { asks = newValue } }
  }
}

extension Exchange {
  /// Checks an order for a running call: its limits, self-trade prevention and the order's funds.
  func plan(call order: PlaceOrder, _ admission: inout OrderAdmission) throws(Rejection) {
    if !admission.isAccepted { try checkCallLimits(admission) }
    guard ownCrossedOrders(order.side, admission, atMost: 1).isEmpty else {
      throw .auctionSelfTrade
    }
    // A call has no takers, so a post-only order may cross the book.
    var order = order
    if order.type == .limitMaker, isAt(Behaviour.priceLimits) {
      (order.type, order.timeInForce) = (.limit, .gtc)
    }
    try plan(limit: order, &admission)
    guard order.quantity <= room(at: admission.price, order.side, admission.symbol) else {
      throw .quantityTooLarge
    }
    admission.phase = .called
  }

  private func checkCallLimits(_ admission: OrderAdmission) throws(Rejection) {
    func limited(_ count: CallBook.Count?) -> Int {
      count.map { $0.orders - (isAt(Behaviour.protectedStops) ? $0.stops : 0) } ?? 0
    }
    let call = symbols.calls[Int(admission.symbol)]
    let own = limited(call.counts[shared.accounts.main(admission.account)])
    let isReserved = own < CallAuction.ordersReserved && isAt(Behaviour.boundedWork)
    guard limited(call.all) < CallAuction.ordersMax || isReserved,
      own < CallAuction.ordersPerAccountMax
    else { throw .auctionFull }
  }

  /// Returns the quantity that can be added at a price. The call's level and the public one are merged when it ends.
  func room(at price: Int64, _ side: Side, _ symbol: SymbolIndex) -> Int64 {
    // The supply of the base asset bounds the SELL levels.
    guard side == .buy else { return Amounts.amountMax }
    let (state, call) = (symbols.states[symbol], symbols.calls[Int(symbol)])
    let tick = UInt64(price / state.filters.tickSize)
    return Amounts.amountMax - total(ofLevel: book.levels.find(state.bids, tick: tick))
      - total(ofLevel: book.levels.find(call.bids, tick: tick))
  }

  /// Returns a level's visible and hidden quantity, or 0 for level -1.
  func total(ofLevel level: Int32) -> Int64 {
    level < 0 ? 0 : book.levels[level].quantity + book.levels[level].hidden
  }

  /// Returns the orders in the book and the call with which self-trade prevention would keep an order from trading.
  ///
  /// - Complexity: O(the account's orders), or O(crossed orders) for an account in a trade group.
  func ownCrossedOrders(_ side: Side, _ admission: OrderAdmission, atMost count: Int) -> [Int32] {
    guard admission.mode != .none else { return [] }
    let (symbol, limit) = (admission.symbol, admission.price)
    var (found, visits) = ([Int32](), 0)
    defer { if isAt(Behaviour.protectedStops) { work.visits.count += visits } }
    guard shared.accounts.states[admission.account].tradeGroup != .none else {
      var slot = shared.accounts.openOrderList(admission.account, symbol).head
      while slot >= 0, found.count < count {
        if book.orders[slot].side != side, phase(slot).isWorking,
          Self.crosses(side, limit: limit, price: book.orders[slot].price)
        {
          found.append(slot)
        }
        (slot, visits) = (book.orders[slot].nextOpenOrder, visits + 1)
      }
      return found
    }
    for var level in [bestOpposite(side, symbol), symbols.calls[Int(symbol)][side.opposite].best] {
      while found.count < count, case var slot = book.nextMaker(level, for: side, limit: limit),
        slot >= 0
      {
        while slot >= 0, found.count < count {
          if isSelf(admission, slot) { found.append(slot) }
          (slot, visits) = (book.orders[slot].newer, visits + 1)
        }
        level = book.levels[level].worse
      }
    }
    return found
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
    count(called: slot, by: 1)
  }

  mutating func dequeue(called slot: Int32) {
    let record = book.orders[slot]
    book.unlink(record)
    book.levels[record.level].quantity -= record.remaining
    if book.levels[record.level].count == 0 {
      book.levels.remove(&symbols.calls[Int(record.symbol)][record.side], record.level)
    }
    count(called: slot, by: -1)
  }

  mutating func count(called slot: Int32, by change: Int) {
    let record = book.orders[slot]
    let (symbol, main) = (Int(record.symbol), shared.accounts.main(record.account))
    let stops = book.orders[view: slot].type.waitsForPrice ? change : 0
    var own = symbols.calls[symbol].counts[main] ?? CallBook.Count()
    (own.orders, own.stops) = (own.orders + change, own.stops + stops)
    symbols.calls[symbol].counts[main] = own.orders == 0 ? nil : own
    symbols.calls[symbol].all.orders += change
    symbols.calls[symbol].all.stops += stops
  }

  /// Moves the first waiting order to the public book, or among the unfilled stops. Returns whether there was one.
  mutating func releaseFromCall(_ symbol: SymbolIndex) -> Bool {
    let (bids, asks) = (symbols.calls[Int(symbol)].bids.best, symbols.calls[Int(symbol)].asks.best)
    guard bids >= 0 || asks >= 0 else { return false }
    let slot = book.levels[bids >= 0 ? bids : asks].head
    dequeue(called: slot)
    if staysOutsideBook(slot) {
      leaveUnfilled(slot)
    } else {
      makeWorking(slot)
      book.enqueue(slot, &symbols.states[symbol])
    }
    return true
  }

  private mutating func makeWorking(_ slot: Int32) {
    let index = book.orders[slot].conditional
    let slice = slice(slot)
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
