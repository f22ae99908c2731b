// Exchange+LongUncross: ends a call that exceeds the budget of work over several entries.
//
// Invariants: the trades and the final book are those of a call that ends in one command. Until then the status stays
// `auction`, and no request, countdown, trigger or delisting changes an order that can trade in the auction.
// Not here: the trades (Exchange+Uncross), the requests that wait (Exchange+Deferral).

import Schema
import Wire

extension Exchange {
  func isUncrossing(_ symbol: SymbolIndex) -> Bool {
    symbols.calls[Int(symbol)].uncrossingPrice != nil
  }

  /// Returns whether a command must wait for the end of the symbol's call. A cancel of orders that cannot trade in the
  /// auction need not, because a large auction can outlast its deadline.
  func waitsForAuction(_ command: Command, _ account: AccountIndex, _ symbol: SymbolIndex) -> Bool {
    guard let price = symbols.calls[Int(symbol)].uncrossingPrice else { return false }
    guard isAt(Behaviour.protectedStops) else { return true }
    func mayTrade(_ slot: Int32) -> Bool {
      slot >= 0 && phase(slot).isWorking && firstOrders(symbol, at: price) != nil
        && Self.crosses(book.orders[slot].side, limit: book.orders[slot].price, price: price)
    }
    func mayTrade(list: Int32) -> Bool { (0..<3).contains { mayTrade(lists[list].slots[$0]) } }
    func waits(_ cancel: CancelOrder) -> Bool {
      guard let slot = try? find(cancel, account) else { return true }
      guard let list = conditional(slot)?.list, list >= 0 else { return mayTrade(slot) }
      return mayTrade(list: list)
    }
    return switch command {
    case .cancelOrder(let cancel): waits(cancel)
    case .cancelOrderList(let cancel): (try? find(cancel, account)).map(mayTrade(list:)) ?? true
    case .batchOrders(let batch):
      !batch.orders.isEmpty || batch.cancelAll != nil || batch.cancels.contains(where: waits)
    default: true
    }
  }

  /// Returns whether the call can end within one command. Each of its trades closes an order.
  func fitsBudget(_ symbol: SymbolIndex, at price: Int64) -> Bool {
    var left = work.limits.entry / 2 - symbols.calls[Int(symbol)].count
    for side in Side.allCases where price > 0 {
      var level = bestOpposite(side, symbol)
      while left >= 0, book.nextMaker(level, for: side, limit: price) >= 0 {
        left -= Int(book.levels[level].count)
        level = book.levels[level].worse
      }
    }
    return left >= 0 || !isAt(Behaviour.boundedWork)
  }

  /// Continues the ends of calls, with half of the share for unfinished work.
  @inline(never)
  mutating func continueUncrossing(_ stamp: Int64, _ events: inout EventBatch) {
    events.claim()
    work.allow(max(1, work.limits.unfinished / 2))
    while hasBudget, let symbol = work.uncrossing.first {
      while hasBudget, let price = symbols.calls[Int(symbol)].uncrossingPrice {
        advanceUncrossing(symbol, at: price, stamp, &events)
      }
      if symbols.states[symbol].waitingOrders > 0 {
        triggers[symbol].prices.store(symbol, &shared.writer)
      }
      noteTriggerWork(symbol)
    }
    report(stamp, &events)
  }

  /// Makes the next trade, releases the next remainder, or reopens the market.
  private mutating func advanceUncrossing(
    _ symbol: SymbolIndex, at price: Int64, _ stamp: Int64, _ events: inout EventBatch
  ) {
    if let (buy, sell) = firstOrders(symbol, at: price) {
      _ = trade(buy, sell, at: price, stamp, &events)
      // A trade within the call changes no public level, whose report would do this.
      symbols.markCounters(symbol)
    } else if releaseFromCall(symbol) {
      work.spend()
    } else {
      setUncrossingPrice(symbol, nil)
      setStatus(symbol, .trading, &events)
      followQuotes(symbol, stamp)
      watchQuotes(symbol, stamp)
    }
  }

  // MARK: Rows

  mutating func setUncrossingPrice(_ symbol: SymbolIndex, _ price: Int64?) {
    func row(_ price: Int64) -> [UInt8] {
      var value = ByteWriter(capacity: 9)
      value.u8(RowValues.version)
      value.i64(price)
      return value.bytes
    }
    let key = RowKeys.of(RowKind.uncrossing, SymbolTable.id(symbol).value)
    let old = exchange(&symbols.calls[Int(symbol)].uncrossingPrice, with: price)
    shared.writer.write(key, price.map(row), insteadOf: old.map(row))
    work.uncrossing = (work.uncrossing + [symbol]).filter { isUncrossing($0) }.sorted()
  }

  mutating func loadUncrossingPrices(_ rows: any RowReader) throws {
    try each(rows, RowKind.uncrossing) { exchange, key, value, _ throws(WireError) in
      var reader = ByteReader(value)
      try reader.rowVersion()
      let (id, price) = (SymbolID(try RowKeys.id32(key, RowKind.uncrossing)), try reader.i64())
      try reader.finish()
      guard let symbol = exchange.symbols.index(of: id),
        exchange.symbols.states[symbol].status == .auction, price >= 0
      else { throw .invalid("uncrossing row") }
      exchange.symbols.calls[Int(symbol)].uncrossingPrice = price
      exchange.work.uncrossing.append(symbol)
    }
  }
}
