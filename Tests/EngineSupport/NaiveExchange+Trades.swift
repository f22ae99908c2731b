// The naive engine's trades and prevented matches.

import Engine
import Schema

extension NaiveExchange {
  func isSelf(_ a: AccountID, _ b: AccountID) -> Bool {
    a == b || (groups[a] ?? .none != .none && groups[a] == groups[b])
  }

  func transfersFunds(_ account: AccountID, _ mode: SelfTradePrevention, _ maker: OrderView) -> Bool
  {
    mode == .transfer && maker.selfTradePrevention == .transfer && maker.account != account
  }

  mutating func match(
    _ view: inout OrderView, _ left: inout Int128, _ plan: NaivePlan, _ s: Int, _ stamp: Int64
  ) {
    feeBudget = budget(view, plan)
    while left > 0, let maker = symbols[s].queue(view.side.opposite).first,
      reaches(maker.view, plan)
    {
      if plan.mode != .none, isSelf(view.account, maker.view.account) {
        prevent(&view, &left, maker, maker.view.price, plan, s, stamp)
        if view.status == .expiredInMatch { break }
      } else {
        breakPair(maker.view, s, stamp)
        trade(&view, &left, maker, plan, s, stamp)
      }
    }
  }

  private mutating func trade(
    _ view: inout OrderView, _ left: inout Int128, _ candidate: NaiveOrder, _ plan: NaivePlan,
    _ s: Int, _ stamp: Int64
  ) {
    var maker = candidate
    let (price, exhaustedBook) = (maker.view.price, plan.exhaustedBook || plan.unfunded > 0)
    let quantity = min(left, maker.shown)
    var quote = symbols[s].quote(price, quantity, up: view.side == .buy)
    let less = symbols[s].quote(price, quantity, up: false)
    if less < quote, plan.price > 0, !plan.isCosted,
      free(view) - quote < hold(view, left - quantity)
    {
      quote = less
    } else if quantity == maker.left {
      quote = symbols[s].quote(completing: price, quantity, view)
    }
    if less < quote, view.side == .buy, plan.price > 0 {
      feeBudget = feeBudget.map { max(0, $0 - 1) }
    }
    let before = hold(maker.view, maker.left)
    left -= quantity
    maker.left -= quantity
    maker.shown -= quantity
    for isMaker in [false, true] {
      var side = isMaker ? maker.view : view
      side.executed += Int64(quantity)
      side.executedQuote += Int64(quote)
      let isDone = isMaker ? maker.left == 0 : left == 0 && !exhaustedBook
      side.status = isDone ? .filled : .partiallyFilled
      side.updatedAt = stamp
      if isMaker { maker.view = side } else { view = side }
    }
    let released = before - hold(maker.view, maker.left)
    let fees = pay(view, maker.view, price, released, quantity, quote, s, stamp)
    let id = TradeID(symbols[s].nextTrade)
    symbols[s].record(price, quantity, quote, stamp)
    report(
      Trade(
        symbol: view.symbol, id: id, price: price, quantity: Int64(quantity),
        quoteQuantity: Int64(quote), maker: maker.view, taker: view,
        makerFee: Int64(fees.maker.amount), takerFee: Int64(fees.taker.amount),
        makerFeeAsset: fees.maker.asset, takerFeeAsset: fees.taker.asset, stamp: stamp), s)
    fills.append(
      Fill(
        price: price, quantity: Int64(quantity),
        commission: Int64(fees.taker.amount), commissionAsset: fees.taker.asset, trade: id))
    settle(maker, s, stamp)
  }

  // Updates a maker whose quantity fell, by removing it or showing its next slice.
  private mutating func settle(_ maker: NaiveOrder, _ s: Int, _ stamp: Int64) {
    let at = symbols[s].index(of: maker.view.id)
    symbols[s].orders[at] = maker
    if maker.left == 0 {
      finish(maker.view, s, stamp)
    } else if symbols[s].info.status != .auction, maker.shown < maker.left,
      maker.shown == 0 || symbols[s].isLossy(maker.view.price, maker.shown, of: maker.view.side)
    {
      symbols[s].show(at)
    }
  }

  mutating func prevent(
    _ view: inout OrderView, _ left: inout Int128, _ candidate: NaiveOrder,
    _ price: Int64, _ plan: NaivePlan, _ s: Int, _ stamp: Int64
  ) {
    var (maker, mode) = (candidate, plan.mode)
    let overlap = min(left, maker.shown)
    var makerLoss: Int128 = 0
    var takerLoss: Int128 = 0
    switch mode {
    case .none: break
    case .expireTaker: takerLoss = left
    case .expireMaker: makerLoss = maker.left
    case .expireBoth:
      takerLoss = left
      makerLoss = maker.left
    case .decrement, .transfer:
      takerLoss = overlap
      makerLoss = overlap
    }
    if makerLoss > 0 { breakPair(maker.view, s, stamp) }
    let id = PreventedMatchID(symbols[s].nextPrevented)
    symbols[s].nextPrevented += 1
    counted.add(view.account, stamp)
    let before = hold(maker.view, maker.left)
    left -= takerLoss
    maker.left -= makerLoss
    maker.shown =
      symbols[s].info.status == .auction
      ? min(maker.shown, maker.left) : maker.shown - min(makerLoss, maker.shown)
    let released = before - hold(maker.view, maker.left)
    let name = held(maker.view)
    balances[name, default: NaiveBalance()].locked -= released
    balances[name, default: NaiveBalance()].free += released
    if transfersFunds(view.account, mode, maker.view) {
      let quote = Self.floorDivide(Int128(price) * overlap, symbols[s].unit)
      let buyer = view.side == .buy ? view.account : maker.view.account
      let seller = view.side == .buy ? maker.view.account : view.account
      give(overlap, symbols[s].info.base, from: seller, to: buyer)
      give(quote, symbols[s].info.quote, from: buyer, to: seller)
    }
    for (loss, isMaker) in [(takerLoss, false), (makerLoss, true)] where loss > 0 {
      var side = isMaker ? maker.view : view
      side.extras.prevented += Int64(loss)
      side.extras.preventedMatch = id
      if isMaker ? maker.left == 0 : left + plan.unfunded == 0 { side.status = .expiredInMatch }
      side.updatedAt = stamp
      if isMaker { maker.view = side } else { view = side }
    }
    let group = view.account == maker.view.account ? .none : groups[view.account] ?? .none
    events.append(
      .matchPrevented(
        PreventedMatch(
          symbol: view.symbol, id: id, price: price, mode: mode, group: group,
          maker: maker.view, taker: view, makerQuantity: Int64(makerLoss),
          takerQuantity: Int64(takerLoss), stamp: stamp)))
    preventions.append(
      Prevention(
        id: id, maker: maker.view.id, price: price, makerQuantity: Int64(makerLoss),
        takerQuantity: Int64(takerLoss)))
    if makerLoss > 0 { settle(maker, s, stamp) }
  }

  mutating func give(
    _ amount: Int128, _ asset: AssetID, from payer: AccountID, to payee: AccountID
  ) {
    balances[NaiveName(account: payer, asset: asset), default: NaiveBalance()].free -= amount
    balances[NaiveName(account: payee, asset: asset), default: NaiveBalance()].free += amount
  }
}
