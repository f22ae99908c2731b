// Exchange+Invariants: recomputes and checks the invariants that hold between commands. Intended
// for tests and diagnostics, not for the order path.
//
// Not here: repairs.

import Schema

extension Exchange {
  /// Returns each asset's sum over all balances, including custody. Every sum must be zero.
  public func conservation() -> [(AssetID, Int128)] {
    symbols.assets.map { asset in
      var sum: Int128 = 0
      for account in shared.accounts.states.indices {
        let balance = shared.ledger.balance(account, asset.id)
        sum += Int128(balance.free) + Int128(balance.locked)
      }
      return (asset.id, sum)
    }
  }

  /// The numbers of order slots ever used and of open orders, for checking memory growth.
  package var orderSlots: (used: Int, open: Int) {
    var open = 0
    for account in shared.accounts.states.indices {
      open += Int(shared.accounts.states[account].openOrders)
    }
    return (Int(book.orders.slotBound), open)
  }

  /// Returns a description of each violated invariant, or an empty array if all hold.
  ///
  /// - Complexity: O(size of the state).
  public borrowing func checkInvariants() -> [String] {
    var broken: [String] = []
    for (asset, sum) in conservation() where sum != 0 {
      broken.append("balances of asset \(asset.value) add up to \(sum)")
    }
    checkBalances(&broken)
    for symbol in symbols.states.indices { checkBook(symbol, &broken) }
    checkOpenOrderLists(&broken)
    checkConditionals(&broken)
    checkCounts(&broken)
    users.checkInvariants(&broken, shared)
    if !book.touched.isEmpty || !shared.ledger.touched.isEmpty {
      broken.append("a command did not clear its change lists")
    }
    return broken
  }

  private func checkBalances(_ broken: inout [String]) {
    var held: [UInt64: Int64] = [:]
    func name(_ account: AccountIndex, _ asset: AssetID) -> UInt64 {
      UInt64(account.value) << 32 | UInt64(asset.value)
    }
    for slot in 0..<book.orders.slotBound where book.orders[slot].live {
      let record = book.orders[slot]
      let asset = heldAsset(book.orders.view(slot).side, record.symbol)
      held[name(record.account, asset), default: 0] += self.held(slot)
    }
    for list in lists.open {
      let state = lists[list]
      let base = symbols.states[state.symbol].base
      held[name(state.account, base), default: 0] += state.proceeds
      guard state.isPair, let leg = (0..<3).first(where: { state.slots[$0] >= 0 }) else {
        continue
      }
      let asset = heldAsset(book.orders.view(state.slots[leg]).side, state.symbol)
      held[name(state.account, asset), default: 0] += pairHold(list)
    }
    for hold in funds.holds {
      guard let account = shared.accounts.index(of: hold.account) else { continue }
      held[name(account, hold.asset), default: 0] += hold.amount
    }
    for account in shared.accounts.states.indices {
      for asset in symbols.assets {
        let balance = shared.ledger.balance(account, asset.id)
        let name = "account \(shared.accounts.id(account).value) asset \(asset.name)"
        let wanted = held[UInt64(account.value) << 32 | UInt64(asset.id.value)] ?? 0
        if balance.locked != wanted {
          broken.append(
            "\(name): locked \(balance.locked), its open orders and withdrawals hold \(wanted)")
        }
        if balance.locked < 0 || (balance.free < 0 && account != AccountTable.custody) {
          broken.append("\(name): negative balance")
        }
      }
    }
  }

  private func checkBook(_ symbol: SymbolIndex, _ broken: inout [String]) {
    let state = symbols.states[symbol]
    let name = symbols.infos[Int(symbol)].name
    if state.bids.best >= 0, state.asks.best >= 0,
      book.levels[state.bids.best].price >= book.levels[state.asks.best].price
    {
      broken.append("\(name): crossed book")
    }
    let mark = symbols.marks[Int(symbol)]
    if !mark.isEmpty, state.status == .trading,
      state.bids.best >= 0 && book.levels[state.bids.best].price > mark.marketPrice
        || state.asks.best >= 0 && book.levels[state.asks.best].price < mark.marketPrice
    {
      broken.append("\(name): the market price lies outside the best quotes")
    }
    if mark.isLagging != symbols.lagging.contains(symbol) {
      broken.append("\(name): the list of lagging marks is wrong")
    }
    let call = symbols.calls[Int(symbol)]
    var called = 0
    for side in Side.allCases {
      checkLadder(side == .buy ? state.bids : state.asks, side, .working, symbol, name, &broken)
      called += checkLadder(call[side], side, .called, symbol, name, &broken)
    }
    if called != call.count || called > 0 && state.status == .trading {
      broken.append("\(name): \(called) orders wait for a call, which counts \(call.count)")
    }
    if (call.indication != nil) != (state.status == .auction) {
      broken.append("\(name): the indication does not match the status")
    }
  }

  /// Returns the number of orders.
  @discardableResult
  private func checkLadder(
    _ ladder: Ladder, _ side: Side, _ expected: OrderPhase, _ symbol: SymbolIndex, _ name: String,
    _ broken: inout [String]
  ) -> Int {
    var (slot, orders) = (ladder.best, 0)
    var earlier: Int32 = -1
    var count: Int32 = 0
    while slot >= 0 {
      let level = book.levels[slot]
      if earlier >= 0 {
        let before = book.levels[earlier].price
        if side == .buy ? level.price >= before : level.price <= before {
          broken.append("\(name): levels out of order at \(level.price)")
        }
      }
      if level.better != earlier { broken.append("\(name): levels linked wrongly") }
      let tick = UInt64(level.price / symbols.states[symbol].filters.tickSize)
      if level.tick != tick || book.levels.find(ladder, tick: tick) != slot {
        broken.append("\(name): level \(level.price) is not in the trie")
      }
      checkLevel(level, slot, side, expected, symbol, name, &broken)
      orders += Int(level.count)
      earlier = slot
      slot = level.worse
      count += 1
    }
    if count != ladder.count { broken.append("\(name): \(count) levels, not \(ladder.count)") }
    return orders
  }

  private func checkLevel(
    _ level: Level, _ levelSlot: Int32, _ side: Side, _ expected: OrderPhase, _ symbol: SymbolIndex,
    _ name: String, _ broken: inout [String]
  ) {
    var slot = level.head
    var earlier: Int32 = -1
    var quantity: Int64 = 0
    var hidden: Int64 = 0
    var count: Int32 = 0
    while slot >= 0 {
      let record = book.orders[slot]
      let detail = book.orders.detail(slot)
      let view = book.orders.view(slot)
      quantity += record.remaining
      hidden += conditional(slot)?.hidden ?? 0
      count += 1
      if record.level != levelSlot || record.symbol != symbol || view.price != level.price
        || view.side != side || !record.live || record.older != earlier
      {
        broken.append("\(name): order \(view.id.value) is in the wrong queue")
      }
      if earlier >= 0, book.orders.detail(earlier).priority >= detail.priority {
        broken.append("\(name): order \(view.id.value) violates time priority")
      }
      if record.remaining <= 0 || phase(slot) != expected
        || view.executed + view.extras.prevented + left(slot) != view.quantity
      {
        broken.append("\(name): order \(view.id.value) has the wrong remaining quantity")
      }
      if book.orders.find(symbol, view.id) != slot {
        broken.append("\(name): order \(view.id.value) is not found by id")
      }
      earlier = slot
      slot = record.newer
    }
    if count == 0 || quantity != level.quantity || hidden != level.hidden || count != level.count
      || level.tail != earlier
    {
      broken.append("\(name): level \(level.price) differs from its orders")
    }
  }

  private func checkOpenOrderLists(_ broken: inout [String]) {
    var listed = 0
    for account in shared.accounts.states.indices {
      for symbol in symbols.states.indices {
        var slot = shared.accounts.openOrderList(account, symbol).head
        var count: Int32 = 0
        while slot >= 0 {
          let record = book.orders[slot]
          if record.account != account || record.symbol != symbol || !record.live {
            broken.append("an order is listed under the wrong account or symbol")
          }
          count += 1
          slot = record.nextOpenOrder
        }
        if count != shared.accounts.openOrderList(account, symbol).count {
          broken.append("an account's open order count is wrong")
        }
        listed += Int(count)
      }
    }
    if listed != book.orders.used {
      broken.append("some open orders are not listed under any account")
    }
  }
}
