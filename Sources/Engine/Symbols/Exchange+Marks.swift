// Exchange+Marks: moves each market's mark, and derives from it the limit of market orders and the prices for stops.
//
// Invariants: between commands, the market price of a trading symbol lies between its best bid and ask. The mark
// does not move while the market is closed or in a call. No market has a mark below `Behaviour.priceLimits`.
// Not here: the mark's speed (Mark), the limit of a stop (Exchange+TriggeredStops).

import Schema

/// The last trade price and the mark, in ascending order. A price counts for stops only while both have reached it.
struct StopPrices: Equatable {
  var low: Int64
  var high: Int64

  /// Returns whether both prices have reached a stop price, from below or from above.
  func reach(_ price: Int64, above: Bool) -> Bool {
    low > 0 && (above ? low >= price : high <= price)
  }

  /// Returns the price that counts as the best one for a trailing order on `side`.
  func extreme(for side: Side) -> Int64 { side == .sell ? low : high }
}

extension StopPrices {
  init(_ price: Int64) { self.init(low: price, high: price) }
}

extension SymbolTable {
  /// Changes a symbol's mark, which is stored with its counters.
  @inline(__always)
  mutating func changeMark(_ index: SymbolIndex, _ change: (inout Mark) -> Void) {
    let wasLagging = marks[Int(index)].isLagging
    change(&marks[Int(index)])
    markCounters(index)
    guard marks[Int(index)].isLagging != wasLagging else { return }
    let position = lagging.partitionPoint { $0 < index }
    if wasLagging { lagging.remove(at: position) } else { lagging.insert(index, at: position) }
  }
}

extension Exchange {
  // MARK: Moving the mark

  /// Lets a higher best bid raise the market price, and a lower best ask lower it. Returns whether that has left a
  /// price to check for stops.
  @inline(__always) @discardableResult
  mutating func followQuotes(_ symbol: SymbolIndex, _ stamp: Int64) -> Bool {
    let price = symbols.marks[Int(symbol)].marketPrice
    guard price > 0, symbols.states[symbol].status == .trading else { return false }
    let (bid, ask) = (symbols.states[symbol].bids.best, symbols.states[symbol].asks.best)
    if bid >= 0, book.levels[bid].price > price {
      return moveMark(symbol, towards: book.levels[bid].price, stamp)
    }
    return ask >= 0 && book.levels[ask].price < price
      && moveMark(symbol, towards: book.levels[ask].price, stamp)
  }

  /// Returns the time at which a lagging mark moves next.
  private func nextStep(_ symbol: SymbolIndex) -> Int64 {
    symbols.states[symbol].status == .trading && !shared.restoreSteps.isClosed
      ? symbols.marks[Int(symbol)].nextStep : .max
  }

  /// The time at which the first lagging mark moves. O(lagging marks).
  var nextMarkStep: Int64 { symbols.lagging.reduce(.max) { min($0, nextStep($1)) } }

  /// Moves the lagging marks whose time has come. An outage counts as one second.
  @inline(never)
  mutating func advanceMarks(_ stamp: Int64) {
    for symbol in symbols.lagging where nextStep(symbol) <= stamp {
      guard moveMark(symbol, towards: symbols.marks[Int(symbol)].marketPrice, stamp) else {
        continue
      }
      triggers[symbol].prices.store(symbol, &shared.writer)
      noteTriggerWork(symbol)
    }
  }

  /// Moves the mark without a trade. Returns whether that has left a price to check for stops.
  private mutating func moveMark(_ symbol: SymbolIndex, towards price: Int64, _ stamp: Int64)
    -> Bool
  {
    let old = stopPrices(symbol)
    symbols.changeMark(symbol) { $0.follow(price, at: stamp) }
    guard symbols.states[symbol].waitingOrders > 0, case let new = stopPrices(symbol),
      new.low > old.low || new.high < old.high
    else { return false }
    triggers[symbol].prices.append(NumberedPrices(number: nextPriceNumber(symbol), prices: new))
    symbols.changeMark(symbol) { $0.pricesWithoutTrade += 1 }
    return true
  }

  // MARK: Stops

  /// Returns the number of the next prices that stops will see. Each trade takes one, and so does each move of the
  /// mark towards the last trade.
  @inline(__always)
  func nextPriceNumber(_ symbol: SymbolIndex) -> Int64 {
    symbols.states[symbol].counters.nextTrade + symbols.marks[Int(symbol)].pricesWithoutTrade
  }

  /// Returns the prices that count for stops now. Both are 0 before the first trade.
  func stopPrices(_ symbol: SymbolIndex) -> StopPrices {
    let last = symbols.states[symbol].counters.lastPrice
    guard !symbols.marks[Int(symbol)].isEmpty, !injector.has(.markIgnored) else {
      return StopPrices(last)
    }
    let mark = symbols.marks[Int(symbol)].price
    return StopPrices(low: min(last, mark.roundedDown), high: max(last, mark.roundedUp))
  }

  /// Returns the prices with which a new stop is compared. In ordinary trading that is the last price, as on Binance.
  func pricesForNewStops(_ symbol: SymbolIndex) -> StopPrices {
    let last = symbols.states[symbol].counters.lastPrice
    return symbols.marks[Int(symbol)].isNear(last) ? StopPrices(last) : stopPrices(symbol)
  }

  // MARK: Market orders

  /// Narrows a market order's range to the slippage limit. Before the first trade, it uses the midpoint as the mark.
  func limitSlippage(_ side: Side, _ admission: inout OrderAdmission) {
    let symbol = admission.symbol
    var mark = symbols.marks[Int(symbol)].price
    if symbols.marks[Int(symbol)].isEmpty {
      let (bid, ask) = (bestOpposite(.sell, symbol), bestOpposite(.buy, symbol))
      guard bid >= 0, ask >= 0 else {
        admission.range.high = 0
        return
      }
      mark = FinePrice(midpoint: book.levels[bid].price, book.levels[ask].price)
    }
    let worst = mark.worsened(
      for: side, by: symbols.states[symbol].filters.rules.slippageLimit,
      tick: symbols.states[symbol].filters.tickSize)
    if side == .sell {
      admission.range.low = max(admission.range.low, worst)
    } else {
      admission.range.high = min(admission.range.high, worst)
    }
  }
}
