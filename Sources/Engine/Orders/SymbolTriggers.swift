// SymbolTriggers: conditional orders that wait for a price, and the logic that triggers them.
//
// Each symbol has two ladders of stop prices: one triggered by rising prices (BUY stop-loss, SELL
// take-profit) and one by falling prices. Trailing orders are kept in a list. Matching records its
// trade prices. Afterwards, all orders that those prices trigger are queued for activation in id
// order, and any orders that they trigger in turn queue behind them.
// Invariants: an order triggers once. A trailing order's extreme price moves only in its favour. A command
// runs at most `activationsPerCommandMax` activations, and the next command on the symbol continues
// with the rest.
// Not here: running activations (Exchange+Activations).

import Schema

/// An order or list queued for activation.
struct Activation {
  var number: UInt64
  /// An order slot, or a list slot if `isList` is true.
  var slot: Int32
  var isList: Bool
}

/// The untriggered orders and queued activations of one symbol.
struct SymbolTriggers {
  /// Orders that trigger at or above their stop price, lowest first.
  var above = Ladder()
  /// Orders that trigger at or below their stop price, highest first.
  var below = Ladder()
  var trailingOrders: [Int32] = []
  var activations: [Activation] = []
  /// The trade prices since the last trigger check, without consecutive duplicates.
  var prices: [Int64] = []
}

extension Exchange {
  /// The maximum number of activations per command.
  public static let activationsPerCommandMax = 1_000
  /// A symbol rejects new trailing orders once this many orders are waiting, because each trade may
  /// have to check all of them.
  static let trailingOrdersMax: Int32 = 10_000

  /// Adds an order to a stop price ladder or to the trailing list.
  mutating func park(_ slot: Int32, _ phase: OrderPhase) {
    let symbol = book.orders[slot].symbol
    openTriggers(symbol)
    symbols.states[symbol].waitingOrders += 1
    guard phase == .waiting else {
      triggers[Int(symbol)].trailingOrders.append(slot)
      return
    }
    let view = book.orders[view: slot]
    let price = view.extras.terms.stopPrice
    let tick = UInt64(price / symbols.states[symbol].filters.tickSize)
    let level =
      view.type.triggersAbove(view.side)
      ? book.levels.findOrInsert(
        &triggers[Int(symbol)].above, tick: tick, price: price, side: .sell)
      : book.levels.findOrInsert(
        &triggers[Int(symbol)].below, tick: tick, price: price, side: .buy)
    book.append(slot, to: level)
  }

  /// Removes an order from the call, its ladder, the trailing list or the activation queue.
  mutating func unpark(_ slot: Int32, _ phase: OrderPhase) {
    let symbol = book.orders[slot].symbol
    switch phase {
    case .working, .pending: return
    case .called: return dequeue(called: slot)
    case .waiting:
      let level = book.orders[slot].level
      book.unlink(book.orders[slot])
      if book.levels[level].count == 0 {
        let view = book.orders[view: slot]
        if view.type.triggersAbove(view.side) {
          book.levels.remove(&triggers[Int(symbol)].above, level)
        } else {
          book.levels.remove(&triggers[Int(symbol)].below, level)
        }
      }
      book.orders[slot].level = -1
    case .following: triggers[Int(symbol)].trailingOrders.removeAll { $0 == slot }
    case .fired: triggers[Int(symbol)].activations.removeAll { $0.slot == slot && !$0.isList }
    }
    symbols.states[symbol].waitingOrders -= 1
    // Later orders must not be triggered by earlier prices.
    if symbols.states[symbol].waitingOrders == 0 { triggers[Int(symbol)].prices.removeAll() }
  }

  mutating func openTriggers(_ symbol: SymbolIndex) {
    while triggers.count <= Int(symbol) { triggers.append(SymbolTriggers()) }
  }

  /// Records a trade price for the next trigger check. Call this only while orders are waiting.
  mutating func note(price: Int64, _ symbol: SymbolIndex) {
    openTriggers(symbol)
    if triggers[Int(symbol)].prices.last != price {
      triggers[Int(symbol)].prices.append(price)
    }
  }

  /// Processes the recorded trade prices, updating trailing extremes and triggering orders.
  mutating func checkTriggers(_ symbol: SymbolIndex, _ stamp: Int64, _ events: inout EventBatch) {
    guard Int(symbol) < triggers.count, !triggers[Int(symbol)].prices.isEmpty else { return }
    var met: [Int32] = []
    let prices = triggers[Int(symbol)].prices
    for price in prices {
      updateTrailing(symbol, price, &met)
      var reached: [Int32] = []
      while let slot = first(symbol, metBy: price) {
        unpark(slot, .waiting)
        reached.append(slot)
      }
      reached.sort { book.orders[view: $0].id < book.orders[view: $1].id }
      for slot in reached {
        if book.orders[view: slot].extras.terms.trailingDelta == 0 {
          met.append(slot)
          symbols.states[symbol].waitingOrders += 1
          withConditional(slot) { $0.phase = .fired }
        } else {
          start(following: slot, price, stamp, &events)
        }
      }
    }
    triggers[Int(symbol)].prices.removeAll(keepingCapacity: true)
    met.sort { book.orders[view: $0].id < book.orders[view: $1].id }
    if injector.has(.activationsReversed) { met.reverse() }
    for slot in met where book.orders[slot].live {
      touchLeg(slot, stamp, &events)
      let number = nextQueuePriority(symbol)
      withConditional(slot) { $0.activation = number }
      triggers[Int(symbol)].activations.append(
        Activation(number: number, slot: slot, isList: false))
    }
  }

  /// Returns the symbol's next sequence number, used for both queue priorities and activations.
  mutating func nextQueuePriority(_ symbol: SymbolIndex) -> UInt64 {
    let number = symbols.states[symbol].counters.nextPriority
    symbols.states[symbol].counters.nextPriority += 1
    symbols.markCounters(symbol)
    return number
  }

  private func first(_ symbol: SymbolIndex, metBy price: Int64) -> Int32? {
    if injector.has(.stopLate) {
      return first(symbol, beyond: price)
    }
    let above = triggers[Int(symbol)].above.best
    if above >= 0, book.levels[above].price <= price { return book.levels[above].head }
    let below = triggers[Int(symbol)].below.best
    if below >= 0, book.levels[below].price >= price { return book.levels[below].head }
    return nil
  }

  // The variant used by the injected bug `stopLate`.
  private func first(_ symbol: SymbolIndex, beyond price: Int64) -> Int32? {
    let above = triggers[Int(symbol)].above.best
    if above >= 0, book.levels[above].price < price { return book.levels[above].head }
    let below = triggers[Int(symbol)].below.best
    if below >= 0, book.levels[below].price > price { return book.levels[below].head }
    return nil
  }

  private mutating func start(
    following slot: Int32, _ price: Int64, _ stamp: Int64, _ events: inout EventBatch
  ) {
    withConditional(slot) {
      $0.phase = .following
      $0.extreme = price
    }
    book.orders[view: slot].extras.trailingSince = stamp
    book.orders[view: slot].updatedAt = stamp
    events.append(.orderTriggered(book.orders[view: slot]))
    park(slot, .following)
  }

  // Updates the trailing extremes and removes the orders whose price has reversed far enough.
  private mutating func updateTrailing(_ symbol: SymbolIndex, _ price: Int64, _ met: inout [Int32])
  {
    let trailingOrders = triggers[Int(symbol)].trailingOrders
    guard !trailingOrders.isEmpty else { return }
    var firing = false
    for slot in trailingOrders {
      let view = book.orders[view: slot]
      let extreme = conditional(slot)?.extreme ?? 0
      let isBetter = view.side == .sell ? price > extreme : price < extreme
      let delta = view.extras.terms.trailingDelta
      let isMet = extreme > 0 && !isBetter && Self.hasReversed(view.side, extreme, price, delta)
      if extreme == 0 || isBetter || (injector.has(.trailingBack) && !isMet) {
        withConditional(slot) { $0.extreme = price }
      } else if isMet {
        withConditional(slot) { $0.phase = .fired }
        met.append(slot)
        firing = true
      }
    }
    guard firing else { return }
    triggers[Int(symbol)].trailingOrders = trailingOrders.filter { phase($0) == .following }
  }

  /// Returns whether `price` has reversed at least `delta` basis points from the extreme.
  static func hasReversed(_ side: Side, _ extreme: Int64, _ price: Int64, _ delta: UInt32) -> Bool {
    let now = Int128(price) * 10_000
    return side == .sell
      ? now <= Int128(extreme) * (10_000 - Int128(delta))
      : now >= Int128(extreme) * (10_000 + Int128(delta))
  }
}
