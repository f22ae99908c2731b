// Exchange+LoadOrders: loads open orders and order lists from rows and restores their positions.
//
// Invariants: queues are ordered by stored priority, an account's orders by id, and activations by
// number. Inconsistent rows throw and never trap.
// Not here: other rows (Exchange+Load), writing rows (Exchange+Collect, ListRows).

import Schema
import Wire

extension Exchange {
  mutating func loadOrders(_ rows: any RowReader) throws {
    var queue: [(symbol: SymbolIndex, priority: UInt64, slot: Int32)] = []
    try each(rows, RowKind.openOrder) { exchange, key, value, hash throws(WireError) in
      let stored = try RowValues.openOrder(key: key, value: value)
      let slot = try exchange.load(stored, hash)
      queue.append((exchange.book.orders[slot].symbol, stored.priority, slot))
    }
    queue.sort { ($0.symbol, $0.priority, $0.slot) < ($1.symbol, $1.priority, $1.slot) }
    for (symbol, _, slot) in queue {
      switch phase(slot) {
      case .working, .called:
        if phase(slot) == .called {
          enqueue(called: slot)
        } else {
          book.enqueue(slot, &symbols.states[symbol])
        }
        let level = book.levels[book.orders[slot].level]
        let (sum, overflow) = level.quantity.addingReportingOverflow(level.hidden)
        guard !overflow, sum <= Amounts.amountMax else {
          throw WireError.invalid("open order rows: a price level is too large")
        }
      case .waiting, .following, .fired, .unfilled: park(slot)
      case .pending: break
      }
    }
    book.forgetTouched()
  }

  private mutating func load(
    _ stored: StoredOrder, _ hash: UInt128
  ) throws(WireError) -> Int32 {
    let view = stored.view
    guard let account = shared.accounts.index(of: view.account),
      let symbol = symbols.index(of: view.symbol),
      view.status.isOpen, view.executed >= 0, view.extras.prevented >= 0,
      view.quantity >= view.executed, view.quantity - view.executed >= view.extras.prevented,
      view.quantity <= Amounts.amountMax, view.extras.discount.isValid,
      view.makerRate.magnitude <= Amounts.rateMax, view.makerRate >= 0 || isAt(Behaviour.feeTiers),
      (0...Amounts.rateMax).contains(view.takerRate), stored.fractions.isValid
    else { throw .invalid("open order row") }
    let left = view.quantity - view.executed - view.extras.prevented
    try check(stored, left, symbol)
    let slot = book.orders.add(
      OrderRecord(
        view.id, view.side, price: view.price,
        remaining: left - (stored.conditional?.hidden ?? 0), account: account, symbol: symbol),
      view, priority: stored.priority,
      fingerprint: ShortText.fingerprint(view.account, view.symbol, view.clientOrderID),
      hash: hash)
    book.orders[detail: slot].fractions = stored.fractions
    if let conditional = stored.conditional {
      book.orders[slot].conditional = book.conditionals.allocate(conditional)
    }
    // Rows arrive sorted by account, symbol and id, which is the order that the account's list
    // needs.
    addToOpenOrders(slot, account, symbol)
    if book.orders.hasTerms(slot) { count(conditional: slot, by: 1) }
    return slot
  }

  // Validates the fields that queueing and hold calculation depend on.
  private func check(
    _ stored: StoredOrder, _ left: Int64, _ symbol: SymbolIndex
  ) throws(WireError) {
    let view = stored.view
    let conditional = stored.conditional ?? ConditionalState()
    let tick = symbols.states[symbol].filters.tickSize
    let hasLimit = conditional.phase.isWorking || conditional.phase == .unfilled
    let price = hasLimit ? view.price : conditional.holdPrice
    let terms = view.extras.terms
    guard price >= 0, conditional.hidden >= 0, conditional.extreme >= 0, terms.stopPrice >= 0,
      terms.icebergQuantity >= 0, conditional.leg < 3,
      let value = Amounts.scaled(
        price, times: view.quantity, over: symbols.states[symbol].baseUnit),
      value < Amounts.amountMax
    else { throw .invalid("open order row") }
    let mayServe: Bool
    switch conditional.phase {
    case .working:
      mayServe =
        price > 0 && price % tick == 0 && conditional.hidden < left
        && (conditional.hidden == 0 || terms.icebergQuantity > 0)
    case .called:
      mayServe =
        price > 0 && price % tick == 0 && left > 0 && conditional.hidden == 0
        && symbols.states[symbol].status != .trading
    case .waiting:
      mayServe =
        terms.stopPrice > 0 && terms.stopPrice % tick == 0 && view.type.waitsForPrice && left > 0
        && conditional.hidden == 0
    case .following:
      mayServe =
        terms.trailingDelta > 0 && view.type.waitsForPrice && left > 0 && conditional.hidden == 0
    case .fired: mayServe = view.type.waitsForPrice && left > 0 && conditional.hidden == 0
    case .unfilled:
      mayServe =
        price > 0 && price % tick == 0 && view.type.waitsForPrice && view.workingAt >= 0 && left > 0
        && conditional.hidden == 0
    case .pending: mayServe = view.status == .pendingNew && conditional.hidden == 0
    }
    guard mayServe else { throw .invalid("open order row") }
  }

  mutating func loadLists(_ rows: any RowReader) throws {
    try each(rows, RowKind.orderList) { exchange, key, value, hash throws(WireError) in
      try exchange.load(try ListRows.list(key: key, value: value), hash)
    }
    for symbol in symbols.states.indices { noteTriggerWork(symbol) }
    for slot in 0..<book.orders.slotBound where book.orders[slot].live {
      let belongs = book.orders[view: slot].extras.list != .none
      // A pending order must belong to a list.
      if !belongs, phase(slot) == .pending { throw WireError.invalid("pending order with no list") }
    }
  }

  private mutating func load(_ stored: StoredList, _ hash: UInt128) throws(WireError) {
    guard let account = shared.accounts.index(of: stored.account),
      let symbol = symbols.index(of: stored.symbol),
      stored.proceeds >= 0, stored.legs.count == stored.kind.legCount
    else { throw .invalid("order list row") }
    var list = OrderListState(
      id: stored.id, account: account, symbol: symbol, kind: stored.kind, phase: stored.phase,
      text: stored.text, createdAt: stored.createdAt, updatedAt: stored.updatedAt,
      proceeds: stored.proceeds, activation: stored.activation)
    list.hash = hash
    var slots: [Int32] = []
    for (i, leg) in stored.legs.enumerated() {
      list.orders[i] = leg.order
      list.texts[i] = leg.text
      guard leg.isOpen else { continue }
      guard let slot = book.orders.find(symbol, leg.order), book.orders[slot].conditional >= 0,
        book.orders[slot].account == account, book.orders[view: slot].extras.list == stored.id
      else { throw .invalid("order list with a missing leg") }
      list.slots[i] = slot
      slots.append(slot)
    }
    let mayServe: Bool =
      switch stored.phase {
      case .first: list.slots[0] >= 0 && slots.count == stored.kind.legCount
      case .placing: list.slots[0] < 0 && slots.count == stored.kind.legCount - 1
      case .pair: slots.count == 2
      case .single: slots.count >= 1
      }
    guard mayServe else { throw .invalid("order list row") }
    for slot in slots {
      let partner = list.partner(of: slot)
      guard partner < 0 || book.orders[view: partner].quantity == book.orders[view: slot].quantity
      else { throw .invalid("order list whose legs differ") }
    }
    let index = lists.add(list, fingerprint: fingerprint(list: list))
    for (i, slot) in list.slots.indices.map({ ($0, list.slots[$0]) }) where slot >= 0 {
      book.conditionals[book.orders[slot].conditional].list = index
      book.conditionals[book.orders[slot].conditional].leg = UInt8(i)
    }
    count(lists: 1, account, symbol)
    if stored.phase == .placing { park(list: index) }
  }
}
