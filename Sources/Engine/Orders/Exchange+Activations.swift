// Exchange+Activations: activates orders that enter the market later than the command that placed them:
// triggered conditional orders and pending list legs.
//
// An activated order is checked against the price bands, the book and its funds. Below `Behaviour.liveFilters`, the
// filters are checked again too. If it fails, it expires with reason REJECTED. An engine fault also halts the symbol,
// so later activations wait for the operator. Activations left over from one command run before the next order on the
// symbol, after a cancel or amendment, or when trading resumes.
// Invariant: an order keeps its id, its slot and its position among the account's open orders.
// Not here: trigger conditions (SymbolTriggers).

import Schema

extension Exchange {
  /// Runs the activations that the command caused, directly or indirectly.
  @inline(__always)
  mutating func runActivations(_ symbol: SymbolIndex, _ stamp: Int64, _ events: inout EventBatch) {
    if symbols.states[symbol].waitingOrders > 0 { runWaitingActivations(symbol, stamp, &events) }
  }

  /// Runs activations left over from earlier commands before an order is evaluated. Their effects
  /// and events remain even if the order is rejected.
  @inline(__always)
  mutating func finishActivations(_ market: SymbolID, _ stamp: Int64, _ events: inout EventBatch) {
    guard let symbol = symbols.index(of: market), symbols.states[symbol].waitingOrders > 0,
      Int(symbol) < triggers.count, !triggers[Int(symbol)].activations.isEmpty
    else { return }
    runWaitingActivations(symbol, stamp, &events)
  }

  @inline(never)
  private mutating func runWaitingActivations(
    _ symbol: SymbolIndex, _ stamp: Int64, _ events: inout EventBatch
  ) {
    openTriggers(symbol)
    let result = (fills.count, preventions.count)
    checkTriggers(symbol, stamp, &events)
    while activationsRun < activationsMax, symbols.states[symbol].status == .trading,
      let activation = triggers[Int(symbol)].activations.first
    {
      triggers[Int(symbol)].activations.removeFirst()
      symbols.states[symbol].waitingOrders -= 1
      if activation.isList {
        placePending(activation.slot, stamp, &events)
      } else {
        work(fired: activation.slot, stamp, &events)
      }
      checkTriggers(symbol, stamp, &events)
      activationsRun += 1
    }
    // The reply reports only the command's own order.
    while fills.count > result.0 { _ = fills.popLast() }
    while preventions.count > result.1 { _ = preventions.popLast() }
  }

  private mutating func work(fired slot: Int32, _ stamp: Int64, _ events: inout EventBatch) {
    let side = book.orders[view: slot].side
    shared.ledger.release(
      book.orders[slot].account, heldAsset(side, book.orders[slot].symbol), amount: held(slot))
    withConditional(slot) {
      $0.phase = .pending
      $0.activation = 0
    }
    enter(slot, type: book.orders[view: slot].type.working, stamp, &events)
  }

  /// Validates a triggered or pending order and enters it into the market as an order of `type`. The order
  /// must have no funds locked.
  mutating func enter(
    _ slot: Int32, type: OrderType, _ stamp: Int64, _ events: inout EventBatch
  ) {
    do throws(Rejection) {
      let admission = try evaluate(
        remainderCommand(slot, type), book.orders[slot].account, stamp, slot: slot)
      start(slot, admission, stamp, &events)
    } catch {
      halt(book.orders[slot].symbol, after: error, &events)
      reject(slot, stamp, &events)
    }
  }

  /// Expires an order that failed validation on activation.
  mutating func reject(_ slot: Int32, _ stamp: Int64, _ events: inout EventBatch) {
    var view = book.orders[view: slot]
    view.status = .expired
    view.expiryReason = .rejected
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
    if admission.phase != .working {
      if admission.phase == .following { view.extras.trailingSince = stamp }
      book.orders[view: slot] = view
      events.append(.orderTriggered(view))
      wait(slot, admission)
      return
    }
    view.workingAt = stamp
    book.orders[view: slot] = view
    events.append(.orderTriggered(view))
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
    if !admission.killed { left = match(&view, admission, stamp, &events) }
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
    withConditional(slot) {
      $0.phase = admission.phase
      $0.holdPrice = admission.holdPrice
      $0.extreme = admission.extreme
    }
    lock(slot)
    park(slot, admission.phase)
  }

  /// Locks the funds for an order's remainder and adds it to the book.
  mutating func addToBook(_ slot: Int32, _ admission: OrderAdmission, left: Int64) {
    let iceberg = book.orders[view: slot].extras.terms.icebergQuantity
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
