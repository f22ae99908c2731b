// Exchange+Matching: matches a taker against the opposite side of the book in price-time priority. Settlement
// is immediate: each trade is posted to the ledger as it is matched.
//
// Invariants: trades execute at the maker's price. A fill never exceeds either order's remaining quantity. Matching
// cannot fail, because the taker's funds were already checked (Exchange+Plan).
// Not here: the taker's remainder (Exchange+Orders), commission in the discount asset (TradeFees),
// volume and rebates (FeeTiers).

import Schema

extension Exchange {
  /// Matches up to the admitted quantity against the orders that `Book.nextMaker` selects. Returns
  /// the unfilled quantity.
  mutating func match(
    _ taker: inout OrderView, _ admission: OrderAdmission, _ stamp: Int64,
    _ events: inout EventBatch
  ) -> Int64 {
    if discount.isOn { openBudget(taker, admission) }
    if admission.slot >= 0 { book.takerFractions = book.orders[detail: admission.slot].fractions }
    var left = admission.quantity
    while left > 0 {
      let maker = book.nextMaker(
        bestOpposite(taker.side, admission.symbol), for: taker.side, limit: admission.price)
      guard maker >= 0 else { break }
      var price = book.orders[maker].price
      if !admission.range.contains(price), !injector.has(.rangeIgnored) {
        guard let edge = edgePrice(maker, admission) else { break }
        price = edge
      }
      guard matchesLeft > 0 else {
        work.isCutOff = true
        break
      }
      work.matches += 1
      work.spend()
      if admission.mode != .none, isSelf(admission, maker),
        !injector.has(.selfTradeAllowed) || taker.type != .limit
      {
        prevent(&taker, admission, maker, price, &left, stamp, &events)
        if taker.status == .expiredInMatch { break }
        continue
      }
      touchLeg(maker, stamp, &events)
      let quantity = min(left, book.orders[maker].remaining)
      left -= quantity
      trade(&taker, admission, maker, price, quantity, left: left, stamp, &events)
    }
    if admission.slot >= 0 { book.orders[detail: admission.slot].fractions = book.takerFractions }
    if admission.bandReference > 0, left < admission.quantity, taker.executed > 0,
      anchorPrice(admission.symbol) == 0
    {
      setAnchor(admission.symbol, to: admission.bandReference, stamp)
    }
    return left
  }

  /// Makes one trade, after which the taker has `left` to match.
  private mutating func trade(
    _ taker: inout OrderView, _ admission: OrderAdmission, _ maker: Int32, _ price: Int64,
    _ quantity: Int64, left: Int64, _ stamp: Int64, _ events: inout EventBatch
  ) {
    let symbol = admission.symbol
    let (isLast, isFilled, isBuyer) = (left == 0, quantity == self.left(maker), taker.side == .buy)
    var (lost, isRoundedUp) = (book.takerFractions.lost, false)
    guard
      let quote = quoteAmount(
        price, quantity, symbol, completesOnlyBuy: isLast != isFilled && isLast == isBuyer,
        roundsUp: {
          guard !isBuyer || canPay($0, left: left, admission) else { return false }
          isRoundedUp = roundsUp(
            taker: taker.side, completesMaker: isFilled, price, quantity, symbol, &lost)
          return isRoundedUp
        })
    else { preconditionFailure("the trade's quote amount overflows") }
    book.takerFractions.lost = lost
    if isRoundedUp, isBuyer, admission.price > 0 { discount.giveUpUnit() }
    var fees =
      isDiscounted(taker, maker)
      ? settleDiscounted(taker, admission, maker, quantity, quote, stamp)
      : settle(taker, admission, maker, quantity, quote)
    if book.orders[detail: maker].rebateRate > 0 { payRebate(to: maker, &fees) }
    let id = record(
      tradeOf: admission.account, isFirstFill: taker.executed == 0,
      executedQuote: taker.executedQuote, maker, price, quantity, quote, fees, stamp)
    let isDone = isLast && !admission.exhaustedBook && admission.unfunded == 0
    taker.fill(quantity, quote, isDone: isDone, stamp)
    book.reduce(maker, by: quantity, side: taker.side.opposite)
    book.orders.fill(maker, quantity, quote, isDone: isFilled, stamp)
    events.noteTrade(
      Trade(
        symbol: taker.symbol, id: id, price: price, quantity: quantity, quoteQuantity: quote,
        maker: book.orders[view: maker], taker: taker, makerFee: fees.maker,
        takerFee: fees.taker, makerFeeAsset: fees.makerAsset, takerFeeAsset: fees.takerAsset,
        stamp: stamp))
    if fills.count < Self.fillsPerReplyMax {
      fills.append(
        Fill(
          price: price, quantity: quantity, commission: fees.taker,
          commissionAsset: fees.takerAsset, trade: id))
    }
    if isFilled {
      close(filled: maker, stamp, &events)
    } else {
      replenishIfNeeded(maker)
      book.orders.markDirty(maker)
    }
  }

  /// Adds a settled trade to the prices, volumes and order counts, and returns its id. `taker` is an account,
  /// and `isFirstFill` and `executedQuote` describe its order before the trade.
  @inline(__always)
  mutating func record(
    tradeOf taker: AccountIndex, isFirstFill: Bool, executedQuote: Int64, _ maker: Int32,
    _ price: Int64, _ quantity: Int64, _ quote: Int64, _ fees: TradeFees, _ stamp: Int64
  ) -> TradeID {
    let symbol = book.orders[maker].symbol
    if isAt(Behaviour.paidVolume) {
      let last = symbols.states[symbol].counters.lastPrice
      symbols.states[symbol].counters.volumeLimit.note(price: price, lastPrice: last)
    }
    if tiers.isOn { countVolume(taker, maker, price, quantity, quote, fees, stamp) }
    let (id, number) = (TradeID(symbols.states[symbol].counters.nextTrade), nextPriceNumber(symbol))
    symbols.states[symbol].counters.nextTrade += injector.has(.tradeIDSkips) ? 2 : 1
    symbols.recordTrade(
      symbol, price: price, base: quantity, quote: quote, stamp: stamp,
      behaviour: settings.behaviour)
    if isAt(Behaviour.priceLimits) { symbols.changeMark(symbol) { $0.follow(price, at: stamp) } }
    if symbols.states[symbol].waitingOrders > 0 {
      triggers[symbol].prices.append(NumberedPrices(number: number, prices: stopPrices(symbol)))
    }

    if injector.has(.countsNotLowered) { return id }
    if isAt(Behaviour.countedWrites) {
      creditFills(taker, executedQuote, maker, quote, fees, stamp)
    } else if isAt(Behaviour.loweredCounts) {
      if isFirstFill {
        shared.accounts.countFirstFill(taker, isMaker: false, at: stamp)
      }
      if book.orders.view(maker).executed == 0 {
        shared.accounts.countFirstFill(book.orders[maker].account, isMaker: true, at: stamp)
      }
    }
    return id
  }

  @inline(__always)
  mutating func close(filled slot: Int32, _ stamp: Int64, _ events: inout EventBatch) {
    if book.orders[slot].conditional < 0 {
      close(slot, side: book.orders[slot].side, stamp)
    } else {
      expire(slot, book.orders[view: slot], stamp, &events)
    }
  }

  // Settles both legs: quote from buyer to seller and base from seller to buyer, each minus the
  // recipient's fee.
  @inline(__always)
  private mutating func settle(
    _ taker: OrderView, _ admission: OrderAdmission, _ maker: Int32,
    _ quantity: Int64, _ quote: Int64
  ) -> TradeFees {
    let symbol = admission.symbol
    let makerAccount = book.orders[maker].account
    let left = self.left(maker)
    let makerRate = max(0, book.orders[view: maker].makerRate)
    let base = symbols.states[symbol].base
    let quoteAsset = symbols.states[symbol].quote
    let rule = commissionRule
    let price = book.orders[maker].price
    let isDivisible = isBaseDivisible(symbol, at: price)
    if taker.side == .buy {
      let takerFee = rule.fee(
        on: quantity, rate: taker.takerRate, isDivisible: isDivisible, &book.takerFractions.received
      )
      let makerFee = rule.fee(
        on: quote, rate: makerRate, isDivisible: true,
        &book.orders[detail: maker].fractions.received)
      shared.ledger.settle(
        quoteAsset, from: admission.account, unlocking: 0, to: makerAccount, amount: quote,
        fee: makerFee, feesTo: AccountTable.fees)
      shared.ledger.settle(
        base, from: makerAccount, unlocking: quantity, to: admission.account, amount: quantity,
        fee: takerFee, feesTo: AccountTable.fees)
      if admission.slot >= 0 {
        keepProceeds(admission.slot, quantity, fee: takerFee, soldBy: makerAccount)
      }
      return TradeFees(
        maker: makerFee, taker: takerFee, makerAsset: quoteAsset, takerAsset: base,
        takerRate: taker.takerRate)
    }
    let takerFee = rule.fee(
      on: quote, rate: taker.takerRate, isDivisible: true, &book.takerFractions.received)
    let makerFee = rule.fee(
      on: quantity, rate: makerRate, isDivisible: isDivisible,
      &book.orders[detail: maker].fractions.received)
    var unlocked =
      hold(.buy, price: price, left: left, symbol)
      - hold(.buy, price: price, left: left - quantity, symbol)
    if injector.has(.holdKept), unlocked > quote { unlocked -= 1 }
    shared.ledger.settle(
      quoteAsset, from: makerAccount, unlocking: unlocked, to: admission.account, amount: quote,
      fee: takerFee, feesTo: AccountTable.fees)
    shared.ledger.settle(
      base, from: admission.account, unlocking: 0, to: makerAccount, amount: quantity,
      fee: makerFee, feesTo: AccountTable.fees)
    if book.orders[maker].conditional >= 0 {
      keepProceeds(maker, quantity, fee: makerFee, soldBy: admission.account)
    }
    return TradeFees(
      maker: makerFee, taker: takerFee, makerAsset: base, takerAsset: quoteAsset,
      takerRate: taker.takerRate)
  }
}

extension OrderView {
  /// Applies a fill to the order.
  @inline(__always)
  mutating func fill(_ quantity: Int64, _ quote: Int64, isDone: Bool, _ stamp: Int64) {
    executed += quantity
    executedQuote = Amounts.saturatingSum(executedQuote, quote)
    if quoteOrderQuantity > 0 { self.quantity = max(self.quantity, executed + extras.prevented) }
    status = isDone ? .filled : .partiallyFilled
    updatedAt = stamp
  }
}
