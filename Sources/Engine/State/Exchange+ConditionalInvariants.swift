// Exchange+ConditionalInvariants: checks the invariants of conditional orders and order lists, for
// tests and diagnostics.
//
// Not here: repairs.

import Schema

extension Exchange {
  func checkConditionals(_ broken: inout [String]) {
    var used = 0
    let parked = parkedOrders()
    var watching = [Int32](repeating: 0, count: symbols.infos.count)
    for slot in 0..<book.orders.slotBound where book.orders[slot].live {
      guard let state = conditional(slot) else { continue }
      used += 1
      let view = book.orders[view: slot]
      let symbol = Int(book.orders[slot].symbol)
      let name = "\(symbols.infos[symbol].name) order \(view.id.value)"
      switch state.phase {
      case .working, .called: break
      case .waiting:
        watching[symbol] += 1
        let price = view.extras.terms.stopPrice
        if parked[slot] != .waiting { broken.append("\(name): is missing from the stop prices") }
        let isMet = stopPrices(book.orders[slot].symbol).reach(
          price, above: view.type.triggersAbove(view.side))
        if isMet, triggers[book.orders[slot].symbol].prices.first == nil {
          broken.append("\(name): reached its stop price but did not trigger")
        }
      case .following:
        watching[symbol] += 1
        if parked[slot] != .following {
          broken.append("\(name): is missing from the trailing list")
        }
      case .fired, .unfilled:
        watching[symbol] += 1
        if parked[slot] != state.phase {
          broken.append("\(name): triggered but is not queued for activation")
        }
      case .pending:
        if view.status != .pendingNew || state.list < 0 {
          broken.append("\(name): is pending without a first leg to wait for")
        }
      }
      if state.list >= 0, lists[state.list].slots[Int(state.leg)] != slot {
        broken.append("\(name): is missing from its order list")
      }
    }
    if used != book.conditionals.used { broken.append("some conditional states have no order") }
    checkLists(&broken, &watching)
    for symbol in watching.indices {
      if symbols.states[SymbolIndex(Int32(symbol))].waitingOrders != watching[symbol] {
        broken.append("\(symbols.infos[symbol].name): the count of waiting orders is wrong")
      }
      let index = SymbolIndex(Int32(symbol))
      if hasTriggerWork(index),
        !triggers.backlog.contains(index)
          || (triggers[index].prices.first != nil && !isAt(Behaviour.boundedWork))
      {
        broken.append("\(symbols.infos[symbol].name): no entry would continue its triggers")
      }
    }
  }

  // Returns the phase that each order's heap implies.
  private func parkedOrders() -> [Int32: OrderPhase] {
    var phases: [Int32: OrderPhase] = [:]
    for symbol in symbols.states.indices where symbols.states[symbol].waitingOrders > 0 {
      let own = triggers[symbol]
      var heaps: [(Heaps.Heap, OrderPhase)] = [
        (own.above, .waiting), (own.below, .waiting), (own.triggered, .fired),
        (own.activations, .fired), (own.continuousActivations, .fired),
        (own.unfilled(.buy), .unfilled), (own.unfilled(.sell), .unfilled),
      ]
      for side in Side.allCases {
        heaps += triggers.heaps.values(own[trailing: side].byExtreme).map {
          (triggers.groups[$0].orders, .following)
        }
      }
      for (heap, phase) in heaps {
        for slot in triggers.heaps.values(heap) { phases[slot] = phase }
      }
      for slot in triggers.heaps.values(own.unarmed) where own.prices.first != nil {
        phases[slot] = phase(slot)
      }
    }
    return phases
  }

  // Compares each account's cached counts with its actual orders and lists.
  func checkCounts(_ broken: inout [String]) {
    struct Counts: Equatable {
      var orders: Int32 = 0
      var algorithmic: Int32 = 0
      var icebergs: Int32 = 0
      var lists: Int32 = 0
    }
    var openOrderLists: [UInt64: Counts] = [:]
    func name(_ account: AccountIndex, _ symbol: SymbolIndex) -> UInt64 {
      UInt64(account.value) << 32 | UInt64(symbol.value)
    }
    for slot in 0..<book.orders.slotBound where book.orders[slot].live {
      let view = book.orders.view(slot)
      let name = name(book.orders[slot].account, book.orders[slot].symbol)
      openOrderLists[name, default: Counts()].orders += 1
      if view.type.waitsForPrice { openOrderLists[name, default: Counts()].algorithmic += 1 }
      if view.extras.terms.icebergQuantity > 0 {
        openOrderLists[name, default: Counts()].icebergs += 1
      }
    }
    for list in lists.open {
      openOrderLists[name(lists[list].account, lists[list].symbol), default: Counts()].lists += 1
    }
    for account in shared.accounts.states.indices {
      var all = Counts()
      for symbol in symbols.states.indices {
        let openOrderList = shared.accounts.openOrderList(account, symbol)
        let told = Counts(
          orders: openOrderList.count, algorithmic: openOrderList.algorithmic,
          icebergs: openOrderList.icebergs,
          lists: openOrderList.lists)
        if told != openOrderLists[name(account, symbol)] ?? Counts() {
          broken.append(
            "account \(shared.accounts.id(account).value): wrong per-symbol order counts \(told)")
        }
        all.orders += told.orders
        all.algorithmic += told.algorithmic
        all.icebergs += told.icebergs
        all.lists += told.lists
      }
      let state = shared.accounts.states[account]
      let told = Counts(
        orders: state.openOrders, algorithmic: state.openAlgorithmic,
        icebergs: state.openIcebergs, lists: state.openLists)
      if told != all {
        broken.append("account \(shared.accounts.id(account).value): wrong order counts \(told)")
      }
    }
  }

  private func checkLists(_ broken: inout [String], _ watching: inout [Int32]) {
    let open = lists.open
    if open.count != lists.used { broken.append("the count of open order lists is wrong") }
    for list in open {
      let state = lists[list]
      let live = (0..<3).filter { state.slots[$0] >= 0 }
      if state.phase == .placing { watching[Int(state.symbol)] += 1 }
      let mayServe: Bool =
        switch state.phase {
        case .first: live.count == state.kind.legCount
        case .placing: live.count == state.kind.legCount - 1
        case .pair: live.count == 2
        case .single: live.count >= 1
        }
      for slot in live.map({ state.slots[$0] }) {
        let partner = state.partner(of: slot)
        if partner >= 0, book.orders.view(partner).quantity != book.orders.view(slot).quantity {
          broken.append("list \(state.id.value): its OCO legs differ in quantity")
        }
      }
      if !mayServe { broken.append("list \(state.id.value): \(live.count) legs in \(state.phase)") }
      for leg in live where !book.orders[state.slots[leg]].live {
        broken.append("list \(state.id.value): leg \(leg) is gone")
      }
      if lists.find(state.id) != list { broken.append("list \(state.id.value) is not found") }
    }
  }
}
