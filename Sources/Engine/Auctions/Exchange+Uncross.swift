// Exchange+Uncross: ends a call auction, and executes its orders at one price in price-time priority.
//
// Invariants: the orders trade where they are, and only remainders join the public book. Both orders of a trade pay
// from their holds, which cover the auction price because it is within both limits. Nothing can fail after the first
// change.
// Not here: the price (Exchange+AuctionPrice), large calls (Exchange+LongUncross), the command's time (Replica).

import Schema

extension Exchange {
  mutating func uncross(
    _ uncross: Uncross, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let symbol = symbols.index(of: uncross.symbol) else { throw .symbolUnknown }
    guard symbols.states[symbol].status == .auction,
      var call = symbols.infos[Int(symbol)].schedule.auction, call.ends == uncross.ends,
      call.ends <= stamp, mayUncross(symbol)
    else { throw .marketStateRefused }
    let result = clearing(symbol, stamp)
    if result.volume > 0, needsExtension(call, at: result.price, symbol) {
      symbols[anchor: symbol]?.extensions += 1
      (call.cause, call.ends) = (.extendedVolatility, stamp + CallAuction.haltDuration)
      setStatus(symbol, .auction, call: call, &events)
      return .done
    }
    if call.cause != .operator, !isAt(Behaviour.protectedStops) {
      symbols[schedule: symbol].bandResumesAt = stamp + CallAuction.haltPause
    }
    if result.volume > 0, !injector.has(.referenceKept) { symbols.restartPrices(symbol) }
    if result.volume > 0 { setAnchor(symbol, to: result.price, stamp) }
    guard fitsBudget(symbol, at: result.price) else {
      publishSymbol(symbol, &events)
      setUncrossingPrice(symbol, result.price)
      return .done
    }
    work.spend(symbols.calls[Int(symbol)].count)
    setStatus(symbol, .trading, &events)
    // Earlier versions trade in the public book, which is then crossed.
    if !isAt(Behaviour.priceLimits) { while releaseFromCall(symbol) {} }
    var left = result.volume
    while left > 0 {
      guard let (buy, sell) = firstOrders(symbol, at: result.price) else {
        preconditionFailure("the auction volume exceeds the orders at its price")
      }
      left -= trade(buy, sell, at: result.price, stamp, &events)
    }
    while releaseFromCall(symbol) {}
    followQuotes(symbol, stamp)
    resumeActivations(symbol, stamp, &events)
    watchQuotes(symbol, stamp)
    report(stamp, &events)
    return .done
  }

  /// Returns whether the call is not ending already, and all triggered stops have joined it.
  func mayUncross(_ symbol: SymbolIndex) -> Bool {
    !isUncrossing(symbol) && !(isAt(Behaviour.protectedStops) && hasTriggerWork(symbol))
  }

  /// Returns the first bid and the first ask that can trade at `price`, from the public book or the call.
  func firstOrders(_ symbol: SymbolIndex, at price: Int64) -> (buy: Int32, sell: Int32)? {
    func first(against side: Side) -> Int32 {
      let resting = book.nextMaker(bestOpposite(side, symbol), for: side, limit: price)
      let called = book.nextMaker(
        symbols.calls[Int(symbol)][side.opposite].best, for: side, limit: price)
      guard resting >= 0, called >= 0 else { return max(resting, called) }
      // At equal prices, the order in the public book is the older one.
      return Self.crosses(side, limit: book.orders[called].price, price: book.orders[resting].price)
        ? resting : called
    }
    let (buy, sell) = (first(against: .sell), first(against: .buy))
    return price > 0 && buy >= 0 && sell >= 0 ? (buy, sell) : nil
  }

  /// Trades a bid against an ask, and returns the quantity. The later order is reported as the taker, unless only
  /// that one is post-only.
  mutating func trade(
    _ buy: Int32, _ sell: Int32, at price: Int64, _ stamp: Int64, _ events: inout EventBatch
  ) -> Int64 {
    let symbol = book.orders[buy].symbol
    work.spend()
    let isBuyerMaker = makerRank(buy) < makerRank(sell)
    let (maker, taker) = isBuyerMaker ? (buy, sell) : (sell, buy)
    touchLeg(maker, stamp, &events)
    touchLeg(taker, stamp, &events)
    let quantity = min(left(buy), left(sell))
    var lost = book.orders[detail: taker].fractions.lost
    guard
      let quote = quoteAmount(
        price, quantity, symbol, completesOnlyBuy: left(buy) < left(sell),
        roundsUp: {
          guard isBuyerMaker || canPay($0, for: quantity, of: buy) else { return false }
          return roundsUp(
            taker: book.orders[taker].side, completesMaker: quantity == left(maker), price,
            quantity, symbol, &lost)
        })
    else { preconditionFailure("the trade's quote amount overflows") }
    book.orders[detail: taker].fractions.lost = lost
    let fees = settleAuction(buy, sell, isBuyerMaker: isBuyerMaker, price, quantity, quote, stamp)
    let id = record(
      tradeOf: book.orders[taker].account, isFirstFill: book.orders.view(taker).executed == 0,
      executedQuote: book.orders.view(taker).executedQuote, maker, price, quantity, quote, fees,
      stamp)
    fill(maker, quantity, quote, stamp)
    fill(taker, quantity, quote, stamp)
    events.noteTrade(
      Trade(
        symbol: SymbolTable.id(symbol), id: id, price: price, quantity: quantity,
        quoteQuantity: quote, maker: book.orders[view: maker], taker: book.orders[view: taker],
        makerFee: fees.maker, takerFee: fees.taker, makerFeeAsset: fees.makerAsset,
        takerFeeAsset: fees.takerAsset, stamp: stamp))
    if left(maker) == 0 { close(filled: maker, stamp, &events) }
    if left(taker) == 0 { close(filled: taker, stamp, &events) }
    return quantity
  }

  private func makerRank(_ slot: Int32) -> (Int, UInt64) {
    let isPostOnly = isAt(Behaviour.priceLimits) && book.orders[view: slot].type == .limitMaker
    return (isPostOnly ? 0 : 1, book.orders[detail: slot].priority)
  }

  /// Returns whether the owner of a bid can pay an amount for a fill, and still lock the funds for the remainder.
  private func canPay(_ amount: Int64, for quantity: Int64, of buy: Int32) -> Bool {
    let (record, left) = (book.orders[buy], left(buy))
    return shared.ledger.free(record.account, symbols.states[record.symbol].quote) - amount
      >= hold(.buy, price: record.price, left: left - quantity, record.symbol)
      - hold(.buy, price: record.price, left: left, record.symbol)
  }

  // An iceberg trades its hidden quantity first, so it keeps its place in the queue.
  private mutating func fill(_ slot: Int32, _ quantity: Int64, _ quote: Int64, _ stamp: Int64) {
    reduceRemainder(slot, quantity)
    book.orders.fill(slot, quantity, quote, isDone: left(slot) == 0, stamp)
    book.orders.markDirty(slot)
  }
}
