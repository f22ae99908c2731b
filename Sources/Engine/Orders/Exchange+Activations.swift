// Exchange+Activations: activates orders that enter the market later than the command that placed them:
// triggered conditional orders and pending list legs.
//
// A pending leg is checked against the book and its funds, and expires if it fails. Below `Behaviour.protectedStops`,
// so is a triggered stop, and PERCENT_PRICE applies. Below `Behaviour.liveFilters`, all filters do. An engine fault
// also halts the symbol, so later activations wait for the operator. Later entries run the activations that exceed
// the budget (WorkBudget). Below `Behaviour.boundedWork`, the next command on the symbol does.
// Invariant: an order keeps its id, its slot and its position among the account's open orders.
// Not here: trigger conditions (SymbolTriggers), executing a triggered stop (Exchange+TriggeredStops).

import Schema

extension Exchange {
  /// Runs the activations that the command caused, directly or indirectly.
  @inline(__always)
  mutating func runActivations(_ symbol: SymbolIndex, _ stamp: Int64, _ events: inout EventBatch) {
    let hasPrice = followQuotes(symbol, stamp)
    guard symbols.states[symbol].waitingOrders > 0 else { return }
    // A cancel or a quote must not spend the requests' budget on earlier triggers.
    if work.matches > 0 || work.foundNoTriggers || !isAt(Behaviour.boundedWork) {
      resumeActivations(symbol, stamp, &events)
    } else if hasPrice {
      triggers[symbol].prices.store(symbol, &shared.writer)
    }
  }

  /// Prepares for a new order. Below `Behaviour.boundedWork`, this runs the activations left over from earlier
  /// commands, whose effects and events remain even if the order is rejected.
  @inline(__always)
  mutating func beginOrder(on market: SymbolID, _ stamp: Int64, _ events: inout EventBatch) {
    guard let symbol = symbols.index(of: market) else { return }
    work.foundNoTriggers = isAt(Behaviour.priceLimits) && !hasTriggerWork(symbol)
    if !isAt(Behaviour.boundedWork) { runActivations(symbol, stamp, &events) }
  }

  /// Checks the symbol's triggers and runs its activations, as far as the budget allows.
  @inline(never)
  mutating func resumeActivations(_ symbol: SymbolIndex, _ stamp: Int64, _ events: inout EventBatch)
  {
    guard symbols.states[symbol].waitingOrders > 0, !isUncrossing(symbol) else { return }
    let (result, matches) = ((fills.count, preventions.count), work.matches)
    while checkTriggers(symbol, stamp, &events),
      isAt(Behaviour.boundedWork) ? hasBudget : activationsRun < activationsMax,
      let next = nextActivation(symbol)
    {
      work.matches = 0
      work.spend()
      if next < 0 {
        unpark(list: ~next)
        placePending(~next, stamp, &events)
      } else {
        activate(next, stamp, &events)
      }
      followQuotes(symbol, stamp)
      activationsRun += 1
    }
    work.matches = matches
    noteTriggerWork(symbol)
    // The reply reports only the command's own order.
    while fills.count > result.0 { _ = fills.popLast() }
    while preventions.count > result.1 { _ = preventions.popLast() }
  }

  private mutating func activate(_ slot: Int32, _ stamp: Int64, _ events: inout EventBatch) {
    unpark(slot, phase(slot))
    let side = book.orders[view: slot].side
    shared.ledger.release(
      book.orders[slot].account, heldAsset(side, book.orders[slot].symbol), amount: held(slot))
    withConditional(slot) {
      $0.phase = .pending
      $0.activation = 0
    }
    if isAt(Behaviour.protectedStops) { return runTriggered(slot, stamp, &events) }
    enter(slot, type: book.orders[view: slot].type.working, stamp, &events)
  }

  /// Returns whether a triggered stop has run before, and was left unfilled or interrupted by the limit of matches.
  func hasBegun(_ slot: Int32) -> Bool { book.orders[view: slot].workingAt >= 0 }

  /// Puts an interrupted stop back at the front of the activation queue, and locks its funds again.
  mutating func interrupt(_ slot: Int32, left: Int64) {
    let record = book.orders[slot]
    book.orders[slot].remaining = left
    // Its trades may have cost more than it had locked for them.
    let free = shared.ledger.free(record.account, symbols.states[record.symbol].quote)
    let affordable = Amounts.scaled(free, times: symbols.states[record.symbol].baseUnit, over: left)
    withConditional(slot) {
      ($0.phase, $0.activation) = (.fired, Self.interruptedNumber)
      if record.side == .buy { $0.holdPrice = min($0.holdPrice, affordable ?? .max) }
    }
    lock(slot)
    park(slot)
  }

  /// Validates a triggered or pending order and enters it into the market as an order of `type`. The order
  /// must have no funds locked.
  mutating func enter(
    _ slot: Int32, type: OrderType, _ stamp: Int64, _ events: inout EventBatch
  ) {
    do throws(Rejection) {
      let admission = try evaluate(
        remainderCommand(slot, type), book.orders[slot].account, stamp, slot: slot)
      if hasBegun(slot) {
        _ = run(slot, admission, stamp, &events)
      } else {
        start(slot, admission, stamp, &events)
      }
    } catch {
      reject(slot, for: error, stamp, &events)
    }
  }

  /// Expires an order that failed validation on activation.
  mutating func reject(
    _ slot: Int32, for reason: Rejection, _ stamp: Int64, _ events: inout EventBatch
  ) {
    halt(book.orders[slot].symbol, after: reason, &events)
    var view = book.orders[view: slot]
    view.status = .expired
    view.expiryReason = isAt(Behaviour.protectedStops) ? reason.expiryReason : .rejected
    view.updatedAt = stamp
    expire(slot, view, stamp, &events)
  }

  /// Returns a command that would place the remainder of an open order. The iceberg quantity is
  /// capped at the remainder, which can be smaller after an amendment or when selling proceeds.
  func remainderCommand(_ slot: Int32, _ type: OrderType) -> PlaceOrder {
    let view = book.orders[view: slot]
    var conditional = view.extras.terms
    conditional.icebergQuantity = min(conditional.icebergQuantity, left(slot))
    if !type.waitsForPrice {
      conditional.stopPrice = 0
      conditional.trailingDelta = 0
    }
    if hasBegun(slot) { (conditional.peg, conditional.pegLevels) = (.none, nil) }
    let isPegged = conditional.peg != .none
    return PlaceOrder(
      account: view.account, symbol: view.symbol, side: view.side, type: type,
      timeInForce: view.timeInForce, quantity: left(slot), quoteOrderQuantity: 0,
      price: isPegged ? view.extras.sentPrice : view.price, clientOrderID: view.clientOrderID,
      selfTradePrevention: view.selfTradePrevention, conditional: conditional)
  }

  // Parks the order until it triggers, or matches it and adds the remainder to the book.
  mutating func start(
    _ slot: Int32, _ admission: OrderAdmission, _ stamp: Int64, _ events: inout EventBatch
  ) {
    var view = book.orders[view: slot]
    view.status = .new
    view.updatedAt = stamp
    view.price = admission.price
    if !admission.phase.isWorking {
      if admission.phase == .following { view.extras.trailingSince = stamp }
      book.orders[view: slot] = view
      events.append(.orderTriggered(view))
      wait(slot, admission)
      return
    }
    view.workingAt = stamp
    book.orders[view: slot] = view
    events.append(.orderTriggered(view))
    if admission.phase == .called { return joinCall(slot, left: admission.quantity) }
    _ = run(slot, admission, stamp, &events)
  }

  /// Matches an order that has no hold and adds the remainder to the book. Returns the updated order.
  mutating func run(
    _ slot: Int32, _ admission: OrderAdmission, _ stamp: Int64, _ events: inout EventBatch
  ) -> OrderView {
    var admission = admission
    admission.slot = slot
    var view = book.orders[view: slot]
    var left = admission.quantity
    work.isCutOff = false
    if !admission.killed { left = match(&view, admission, stamp, &events) }
    if work.isCutOff, view.type.waitsForPrice {
      book.orders[view: slot] = view
      interrupt(slot, left: left)
      return view
    }
    if remainderRests(view, admission, left: left) {
      book.orders[view: slot] = view
      addToBook(slot, admission, left: left)
      return view
    }
    if admission.bandReference > 0, haltIfVolatile(view, admission, left: left, stamp, &events) {
      book.orders[view: slot] = view
      joinCall(slot, left: left)
      return view
    }
    expireRemainder(&view, admission, left: left, stamp)
    withConditional(slot) { $0.phase = .pending }
    expire(slot, view, stamp, &events)
    return view
  }

  /// Locks a conditional order's funds and parks it outside the book until it triggers.
  mutating func wait(_ slot: Int32, _ admission: OrderAdmission) {
    let since = isAt(Behaviour.boundedWork) ? nextPriceNumber(admission.symbol) : 0
    withConditional(slot) {
      $0.phase = admission.phase
      $0.activation = admission.phase == .fired ? 0 : UInt64(since)
      $0.holdPrice = admission.holdPrice
      $0.extreme = admission.extreme
    }
    lock(slot)
    park(slot)
  }

  /// Locks the funds for an order's remainder and adds it to the book.
  mutating func addToBook(_ slot: Int32, _ admission: OrderAdmission, left: Int64) {
    let iceberg = slice(slot)
    let hidden = iceberg > 0 ? max(0, left - iceberg) : 0
    book.orders[slot].remaining = left - hidden
    book.orders[slot].price = book.orders[view: slot].price
    if hidden > 0 || book.orders[slot].conditional >= 0 {
      withConditional(slot) {
        $0.phase = .working
        $0.hidden = hidden
      }
    }
    lock(slot)
    let number = nextQueuePriority(admission.symbol)
    book.orders[detail: slot].priority = number
    book.orders.markDirty(slot)
    book.enqueue(slot, &symbols.states[admission.symbol])
  }

  mutating func lock(_ slot: Int32) {
    let symbol = book.orders[slot].symbol
    shared.ledger.hold(
      book.orders[slot].account, heldAsset(book.orders[view: slot].side, symbol),
      amount: held(slot))
  }

  /// Closes an order whose hold is already released, emits an event unless it was filled, and
  /// advances its list.
  mutating func expire(
    _ slot: Int32, _ view: OrderView, _ stamp: Int64, _ events: inout EventBatch
  ) {
    let conditional = conditional(slot)
    close(slot, side: view.side, stamp)
    if view.status != .filled { events.append(.orderClosed(view, cancelClientOrderID: .empty)) }
    if let conditional, conditional.list >= 0 {
      legEnded(conditional.list, Int(conditional.leg), view.status, stamp, &events)
    }
  }
}

extension Rejection {
  /// The reason that an accepted order shows if this check fails on its activation.
  fileprivate var expiryReason: ExpiryReason {
    switch self {
    // Only a leg that was reduced to its funds or proceeds can be too small.
    case .insufficientBalance, .filterLotSize, .priceTimesQuantityZero: .insufficientFunds
    case .wouldTakeImmediately, .auctionSelfTrade: .wouldTakeLiquidity
    case .liquidityTooLowForPeg: .insufficientLiquidity
    default: .rejected
    }
  }
}
