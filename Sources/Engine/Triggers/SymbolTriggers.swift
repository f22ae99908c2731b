// SymbolTriggers: conditional orders that wait for a price, and the logic that triggers them.
//
// Trades and moves of the mark record prices. Afterwards, all orders that those prices trigger are queued for
// activation in id order, and any orders that they trigger in turn queue behind them. The check pauses when the entry's
// budget is used up, and a later entry continues it with the same result.
// Invariants: an order triggers once, and only by a price that follows its placement.
// Not here: trailing orders (TrailingStops), running activations (Exchange+Activations).

import Schema
import Wire

/// The untriggered orders and queued activations of one symbol.
struct SymbolTriggers {
  /// Orders that trigger at or above their stop price, lowest first.
  let above: Heaps.Heap
  /// Orders that trigger at or below their stop price, highest first.
  let below: Heaps.Heap
  /// Orders that were placed after an unchecked price, oldest first.
  let unarmed: Heaps.Heap
  /// Triggered orders that have no place in `activations` yet, by id.
  let triggered: Heaps.Heap
  /// Order slots, and the complements of list slots, by activation number.
  let activations: Heaps.Heap
  /// The same for activations that cannot take part in a call, and so wait for its end.
  let continuousActivations: Heaps.Heap
  /// Triggered stop-market orders that wait for a quote within their limit, by limit and then by id.
  private let unfilledBuys: Heaps.Heap
  private let unfilledSells: Heaps.Heap
  var prices = UncheckedPrices()
  private var trailingBuys: TrailingStops
  private var trailingSells: TrailingStops

  init(_ heaps: inout Heaps) {
    (above, below, unarmed) = (heaps.make(), heaps.make(), heaps.make())
    (triggered, activations, continuousActivations) = (heaps.make(), heaps.make(), heaps.make())
    (unfilledBuys, unfilledSells) = (heaps.make(), heaps.make())
    (trailingBuys, trailingSells) = (TrailingStops(&heaps), TrailingStops(&heaps))
  }

  func activations(joiningCall: Bool) -> Heaps.Heap {
    joiningCall ? activations : continuousActivations
  }

  func unfilled(_ side: Side) -> Heaps.Heap { side == .buy ? unfilledBuys : unfilledSells }

  subscript(trailing side: Side) -> TrailingStops {
    _read { if side == .buy { yield trailingBuys } else { yield trailingSells } }
    _modify { if side == .buy { yield &trailingBuys } else { yield &trailingSells } }
  }
}

/// The triggers of all symbols.
struct TriggerTable: ~Copyable {
  var heaps = Heaps()
  var groups = Slab<TrailingGroup>(capacity: 16)
  /// The symbols that may have unfinished work, in ascending order. Only `hasTriggerWork` may affect the state.
  var backlog: [SymbolIndex] = []
  private var bySymbol: [SymbolTriggers] = []

  /// Makes the subscript valid for a symbol. It is always valid while the symbol has waiting orders.
  mutating func open(_ symbol: SymbolIndex) {
    while bySymbol.count <= Int(symbol) { bySymbol.append(SymbolTriggers(&heaps)) }
  }

  subscript(symbol: SymbolIndex) -> SymbolTriggers {
    _read { yield bySymbol[Int(symbol)] }
    _modify { yield &bySymbol[Int(symbol)] }
  }
}

extension Exchange {
  /// The maximum number of activations per command, below `Behaviour.boundedWork`.
  public static let activationsPerCommandMax = 1_000
  /// Below `Behaviour.boundedWork`, a symbol rejects new trailing orders once this many orders are waiting, because
  /// a trade may have to rewrite all their rows.
  static let trailingOrdersMax: Int32 = 10_000

  /// The activation number of an interrupted stop. The first order in the book took it, so no other activation has it.
  static let interruptedNumber: UInt64 = 1

  /// Adds an order that waits for its price, for its activation or for a quote.
  mutating func park(_ slot: Int32) {
    let symbol = book.orders[slot].symbol
    triggers.open(symbol)
    symbols.states[symbol].waitingOrders += 1
    addToHeap(slot)
  }

  /// Queues the activation of a list's pending legs.
  mutating func park(list: Int32) {
    let (symbol, number) = (lists[list].symbol, Int64(clamping: lists[list].activation))
    triggers.open(symbol)
    symbols.states[symbol].waitingOrders += 1
    let heap = triggers[symbol].activations(joiningCall: !pendingStops(list).isEmpty)
    lists[list].node = triggers.heaps.insert(~list, key: (number, 0), into: heap)
  }

  /// Returns the first activation that can run in the symbol's status: an order slot, or the complement of a list slot.
  func nextActivation(_ symbol: SymbolIndex) -> Int32? {
    var first = triggers.heaps.first(triggers[symbol].activations)
    guard symbols.states[symbol].status == .trading else {
      guard symbols.states[symbol].status == .auction, protectsStops(symbol) else { return nil }
      return firstUnfilled(.buy, symbol) ?? firstUnfilled(.sell, symbol) ?? first?.value
    }
    if let other = triggers.heaps.first(triggers[symbol].continuousActivations),
      first.map({ other.key < $0.key }) ?? true
    {
      first = other
    }
    if first?.key.0 == Int64(Self.interruptedNumber) { return first?.value }
    return quotedStop(.buy, symbol) ?? quotedStop(.sell, symbol) ?? first?.value
  }

  /// Returns whether the symbol's stop-market orders get a limit, and its triggered stops take part in calls.
  func protectsStops(_ symbol: SymbolIndex) -> Bool {
    isAt(Behaviour.priceLimits) || symbols.states[symbol].isProtected
  }

  private func firstUnfilled(_ side: Side, _ symbol: SymbolIndex) -> Int32? {
    triggers.heaps.first(triggers[symbol].unfilled(side))?.value
  }

  /// Returns the first unfilled stop on a side, if the book has an order within its limit.
  private func quotedStop(_ side: Side, _ symbol: SymbolIndex) -> Int32? {
    guard let slot = firstUnfilled(side, symbol), !injector.has(.stopForgotten),
      book.nextMaker(bestOpposite(side, symbol), for: side, limit: book.orders[slot].price) >= 0
    else { return nil }
    return slot
  }

  /// Removes an order from the call or from the triggers.
  mutating func unpark(_ slot: Int32, _ phase: OrderPhase) {
    switch phase {
    case .working, .pending: break
    case .called: dequeue(called: slot)
    case .waiting, .following, .fired, .unfilled:
      removeFromHeap(slot)
      countUnparked(book.orders[slot].symbol)
    }
  }

  mutating func unpark(list: Int32) {
    triggers.heaps.remove(exchange(&lists[list].node, with: -1))
    countUnparked(lists[list].symbol)
  }

  private mutating func countUnparked(_ symbol: SymbolIndex) {
    symbols.states[symbol].waitingOrders -= 1
    // Later orders must not be triggered by earlier prices.
    if symbols.states[symbol].waitingOrders == 0 {
      triggers[symbol].prices.removeAll(symbol, &shared.writer)
    }
  }

  private mutating func addToHeap(_ slot: Int32) {
    let record = book.orders[slot]
    let (state, symbol, id) = (
      book.conditionals[record.conditional], record.symbol, record.id.value
    )
    let number = Int64(clamping: state.activation)
    let place: (heap: Heaps.Heap, key: Int64)
    if state.phase == .unfilled {
      let rank = record.side == .buy ? -record.price : record.price
      place = (triggers[symbol].unfilled(record.side), rank)
    } else if state.phase == .fired, number == 0 {
      place = (triggers[symbol].triggered, injector.has(.activationsReversed) ? -id : id)
    } else if state.phase == .fired {
      let mayRest = book.orders[view: slot].timeInForce == .gtc
      place = (triggers[symbol].activations(joiningCall: mayRest), number)
    } else if number > triggers[symbol].prices.first?.number ?? .max {
      place = (triggers[symbol].unarmed, number)
    } else if state.phase == .following {
      return join(trailing: slot)
    } else {
      let view = book.orders[view: slot]
      let price = view.extras.terms.stopPrice
      place =
        view.type.triggersAbove(view.side)
        ? (triggers[symbol].above, price) : (triggers[symbol].below, -price)
    }
    book.conditionals[record.conditional].node = triggers.heaps.insert(
      slot, key: (place.key, id), into: place.heap)
  }

  private mutating func removeFromHeap(_ slot: Int32) {
    let index = book.orders[slot].conditional
    let group = triggers.heaps.remove(exchange(&book.conditionals[index].node, with: -1))
    if group >= 0 { update(group: group) }
  }

  /// Changes a parked order's state, and moves it to the heap for that state.
  private mutating func repark(_ slot: Int32, _ change: (inout ConditionalState) -> Void) {
    work.spend()
    removeFromHeap(slot)
    withConditional(slot, change)
    addToHeap(slot)
  }

  /// Marks an order as triggered. A trailing order keeps its `extreme`, from which its trigger price follows.
  mutating func fire(_ slot: Int32, extreme: Int64 = 0) {
    let keepsExtreme = isAt(Behaviour.protectedStops)
    repark(slot) {
      ($0.phase, $0.activation) = (.fired, 0)
      if keepsExtreme { $0.extreme = extreme }
    }
  }

  /// Returns the price at which a triggered order was due to trigger.
  func triggerPrice(_ slot: Int32) -> Int64 {
    let (terms, record) = (book.orders[view: slot].extras.terms, book.orders[slot])
    guard terms.trailingDelta > 0 else { return terms.stopPrice }
    guard let extreme = conditional(slot)?.extreme, extreme > 0 else {
      return symbols.states[record.symbol].counters.lastPrice
    }
    return Int64(
      clamping: record.side.threshold(Int64(terms.trailingDelta), from: extreme).magnitude)
  }

  /// Queues the orders that the recorded prices trigger. Returns `false` if the budget has run out first.
  mutating func checkTriggers(_ symbol: SymbolIndex, _ stamp: Int64, _ events: inout EventBatch)
    -> Bool
  {
    while let next = triggers[symbol].prices.first {
      guard checkTrailing(.buy, symbol, next), checkTrailing(.sell, symbol, next),
        checkStops(symbol, next, stamp, &events)
      else {
        triggers[symbol].prices.store(symbol, &shared.writer)
        return false
      }
      triggers[symbol].prices.removeFirst(symbol, &shared.writer)
      while let (key, slot) = triggers.heaps.first(triggers[symbol].unarmed),
        key.0 <= triggers[symbol].prices.first?.number ?? .max
      {
        removeFromHeap(slot)
        addToHeap(slot)
      }
    }
    while let slot = triggers.heaps.first(triggers[symbol].triggered)?.value {
      guard hasBudget else { return false }
      touchLeg(slot, stamp, &events)
      let number = nextQueuePriority(symbol)
      repark(slot) { $0.activation = number }
    }
    return true
  }

  /// Triggers the orders whose stop price has been reached, or starts their tracking.
  /// Returns whether it has finished.
  private mutating func checkStops(
    _ symbol: SymbolIndex, _ seen: NumberedPrices, _ stamp: Int64, _ events: inout EventBatch
  ) -> Bool {
    guard first(symbol, metBy: seen.prices) != nil else { return true }
    let since = isAt(Behaviour.boundedWork) ? UInt64(seen.number) : 0
    var started: [Int32] = []
    while hasBudget, let slot = first(symbol, metBy: seen.prices) {
      if book.orders[view: slot].extras.terms.trailingDelta == 0 {
        fire(slot)
      } else {
        let extreme = seen.prices.extreme(for: book.orders[slot].side)
        repark(slot) { ($0.phase, $0.extreme, $0.activation) = (.following, extreme, since) }
        started.append(slot)
      }
    }
    started.sort { book.orders[$0].id < book.orders[$1].id }
    for slot in started {
      book.orders[view: slot].extras.trailingSince = stamp
      book.orders[view: slot].updatedAt = stamp
      events.append(.orderTriggered(book.orders[view: slot]))
    }
    return first(symbol, metBy: seen.prices) == nil
  }

  private func first(_ symbol: SymbolIndex, metBy prices: StopPrices) -> Int32? {
    let late: Int64 = injector.has(.stopLate) ? 1 : 0
    if let (key, slot) = triggers.heaps.first(triggers[symbol].above), key.0 <= prices.low - late {
      return slot
    }
    if let (key, slot) = triggers.heaps.first(triggers[symbol].below), key.0 <= -prices.high - late
    {
      return slot
    }
    return nil
  }

  /// Returns the symbol's next sequence number, used for both queue priorities and activations.
  mutating func nextQueuePriority(_ symbol: SymbolIndex) -> UInt64 {
    let number = symbols.states[symbol].counters.nextPriority
    symbols.states[symbol].counters.nextPriority += 1
    symbols.markCounters(symbol)
    return number
  }
}
