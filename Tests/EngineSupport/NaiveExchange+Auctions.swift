// The naive engine's call auctions and delistings.

import Engine
import Schema

extension NaiveSymbol {
  /// The trades since the last auction or relisting.
  var pricedTrades: ArraySlice<(stamp: Int64, price: Int64, base: Int128, quote: Int128)> {
    trades.dropFirst(max(0, Int(info.schedule.firstPricedTrade) - 1))
  }

  var hasCalledStops: Bool { orders.contains { $0.state == .called && $0.view.type.isParked } }

  /// Tries every tick against every order. `rule` is the step that left one price.
  func clearing(_ stamp: Int64) -> (result: AuctionIndication, rule: String) {
    let all = orders.filter { $0.state == .book || $0.state == .called }
    let low = all.filter { $0.view.side == .sell }.map(\.view.price).min() ?? .max
    let high = all.filter { $0.view.side == .buy }.map(\.view.price).max() ?? 0
    let prices = stride(from: low, through: high, by: Int(tick))
    // Copying each order for each price would take most of the time of the tests.
    let terms = all.map { (isBuy: $0.view.side == .buy, price: $0.view.price, left: $0.left) }
    var found = prices.map { price in
      var (demand, supply): (Int128, Int128) = (0, 0)
      for order in terms {
        if order.isBuy, order.price >= price { demand += order.left }
        if !order.isBuy, order.price <= price { supply += order.left }
      }
      var one = AuctionIndication(time: stamp)
      (one.price, one.volume, one.surplus) = (price, Int64(min(demand, supply)), demand - supply)
      return one
    }
    guard let volume = found.map(\.volume).max(), volume > 0 else {
      return (AuctionIndication(time: stamp), "none")
    }
    found = found.filter { $0.volume == volume }
    if found.count == 1 { return (found[0], "volume") }
    let least = found.map { abs($0.surplus) }.min()
    found = found.filter { abs($0.surplus) == least }
    if found.count == 1 { return (found[0], "surplus") }
    if pricedTrades.isEmpty {
      if found.allSatisfy({ $0.surplus > 0 }) { return (found[found.count - 1], "buying") }
      if found.allSatisfy({ $0.surplus < 0 }) { return (found[0], "selling") }
    }
    var (target, rule) = (info.schedule.auction?.reference ?? 0, "reference")
    if target == 0 {
      (target, rule) = ((found[0].price + found[found.count - 1].price) / 2, "midpoint")
    }
    found.sort { (abs($0.price - target), $0.price) < (abs($1.price - target), $1.price) }
    return (found[0], rule)
  }
}

extension NaiveExchange {
  // MARK: Status

  func checkStatus(_ s: Int, for order: PlaceOrder? = nil) throws(Rejection) {
    switch symbols[s].info.status {
    case .trading: return
    case .auction:
      if order?.type.isParked == true { return }
      guard let order, rests(order), order.conditional.peg == .none
      else {
        throw .auctionOrderRefused
      }
    default: throw .marketClosed
    }
  }

  private mutating func set(_ s: Int, _ status: SymbolStatus, _ call: CallAuction? = nil) {
    if symbols[s].info.status == .break, status != .break,
      symbols[s].orders.isEmpty
    {
      symbols[s].info.schedule.firstPricedTrade = symbols[s].nextTrade
    }
    (symbols[s].info.status, symbols[s].info.schedule.auction) = (status, call)
  }

  mutating func apply(_ change: SetSymbolStatus, _ stamp: Int64) throws(Rejection) -> Reply {
    let s = Int(change.symbol.value) - 1
    if change.status == .trading, symbols[s].orders.contains(where: { $0.state == .called }) {
      throw .auctionRequired
    }
    let isNew = symbols[s].info.status != change.status
    set(s, change.status)
    if isNew { runActivations(s, stamp) }
    return .done
  }

  mutating func apply(_ start: StartAuction, _ stamp: Int64) throws(Rejection) -> Reply {
    let (s, period) = (Int(start.symbol.value) - 1, start.period)
    if period.begins > stamp, [.trading, .auction].contains(symbols[s].info.status) {
      throw .marketStateRefused
    }
    symbols[s].info.schedule.auction = CallAuction(
      cause: .operator, begins: period.begins, ends: period.begins + period.duration)
    if period.begins <= stamp { beginCall(s, period.duration, stamp) }
    return .done
  }

  private mutating func beginCall(_ s: Int, _ duration: Int64, _ stamp: Int64) {
    set(s, .auction)
    let reference = Int64(averagePrice(s, stamp) ?? 0)
    set(
      s, .auction,
      CallAuction(cause: .operator, begins: stamp, ends: stamp + duration, reference: reference))
    symbols[s].indicatedAt = stamp
  }

  mutating func apply(_ command: DelistSymbol, _ stamp: Int64) throws(Rejection) -> Reply {
    let s = Int(command.symbol.value) - 1
    symbols[s].info.schedule.delistsAt = command.time ?? 0
    guard let time = command.time, time <= stamp else { return .done }
    defer { delist(s, stamp) }
    return .delisted(orders: UInt32(symbols[s].orders.count))
  }

  /// Cancels every order, and then rewrites the events as expiries.
  private mutating func delist(_ s: Int, _ stamp: Int64) {
    set(s, .break)
    symbols[s].info.schedule.delistsAt = 0
    while let view = symbols[s].orders.first?.view {
      let one = CancelOrder(
        account: view.account, symbol: view.symbol, orderID: view.id, originalClientOrderID: .empty,
        cancelClientOrderID: .empty, restriction: .none)
      _ = try? cancel(one, stamp)
    }
    events = events.map { event in
      guard case .orderClosed(var view, _) = event else { return event }
      (view.status, view.expiryReason) = (.expired, .exchangeCanceled)
      return .orderClosed(view, cancelClientOrderID: .empty)
    }
  }

  mutating func runSchedules(_ stamp: Int64) {
    for s in symbols.indices {
      if (1...stamp).contains(symbols[s].info.schedule.delistsAt) { delist(s, stamp) }
      if symbols[s].info.status != .auction, let call = symbols[s].info.schedule.auction,
        call.begins <= stamp
      {
        beginCall(s, call.ends - call.begins, stamp)
      }
      if symbols[s].info.status == .auction, stamp / 1_000_000 > symbols[s].indicatedAt / 1_000_000
      {
        advanceCall(s, stamp)
      }
    }
  }

  private mutating func advanceCall(_ s: Int, _ stamp: Int64) {
    let isAfterOutage = stamp - symbols[s].indicatedAt > 5_000_000
    symbols[s].indicatedAt = stamp
    guard let call = symbols[s].info.schedule.auction else { return }
    if isAfterOutage {
      symbols[s].info.schedule.auction?.ends = max(
        call.ends, stamp + min(30_000_000, call.ends - call.begins))
    }
  }

  private mutating func reopen(_ s: Int) {
    set(s, .trading)
    for at in symbols[s].orders.indices where symbols[s].orders[at].state == .called {
      symbols[s].orders[at].state = .book
      symbols[s].orders[at].shown = symbols[s].slice(of: symbols[s].orders[at])
    }
  }

  // MARK: Calls

  /// Returns the trader's orders that a new one would cross, in matching priority.
  func ownCrossed(
    _ account: AccountID, _ side: Side, _ price: Int64, _ mode: SelfTradePrevention, _ s: Int
  ) -> [NaiveOrder] {
    let sign: Int64 = side == .buy ? 1 : -1
    return symbols[s].orders.filter {
      mode != .none && [.book, .called].contains($0.state) && $0.view.side != side
        && isSelf(account, $0.view.account) && crosses(side, price, $0.view.price)
    }.sorted { (sign * $0.view.price, $0.position) < (sign * $1.view.price, $1.position) }
  }

  mutating func join(_ view: OrderView, _ left: Int128, _ s: Int) {
    let at = symbols[s].index(of: view.id)
    symbols[s].orders[at] = NaiveOrder(view: view, left: left, state: .called)
    symbols[s].show(at)
    lock(view.id, s, 1)
  }

  mutating func apply(_ uncross: Uncross, _ stamp: Int64) throws(Rejection) -> Reply {
    let s = Int(uncross.symbol.value) - 1
    guard symbols[s].info.status == .auction, let call = symbols[s].info.schedule.auction,
      call.ends == uncross.ends,
      stamp >= call.ends
    else { throw .marketStateRefused }
    let price = symbols[s].clearing(stamp).result.price
    if price > 0 { symbols[s].info.schedule.firstPricedTrade = symbols[s].nextTrade }
    reopen(s)
    while let buy = symbols[s].queue(.buy).first, let sell = symbols[s].queue(.sell).first,
      buy.view.price >= price,
      sell.view.price <= price
    {
      let pair = [buy, sell].sorted {
        ($0.view.type == .limitMaker ? 0 : 1, $0.position) < (
          $1.view.type == .limitMaker ? 0 : 1, $1.position
        )
      }
      execute(pair, at: price, s, stamp)
    }
    for at in symbols[s].orders.indices
    where symbols[s].orders[at].state == .book && symbols[s].orders[at].view.type.isMarket {
      symbols[s].orders[at].state = .unfilled
    }
    runActivations(s, stamp)
    return .done
  }

  private mutating func execute(_ pair: [NaiveOrder], at price: Int64, _ s: Int, _ stamp: Int64) {
    let quantity = min(pair[0].left, pair[1].left)
    let taker = pair[1]
    let funds =
      free(taker.view) + hold(taker.view, taker.left) - hold(taker.view, taker.left - quantity)
    let isUp = taker.view.side == .buy && symbols[s].quote(price, quantity, up: true) <= funds
    let quote =
      quantity == pair[0].left && (isUp || taker.view.side == .sell)
      ? symbols[s].quote(completing: price, quantity, taker.view)
      : symbols[s].quote(price, quantity, up: isUp)
    var views: [OrderView] = []
    for var order in pair {
      breakPair(order.view, s, stamp)
      lock(order.view.id, s, -1)
      order.left -= quantity
      order.shown = min(order.shown, order.left)
      order.view.executed += Int64(quantity)
      order.view.executedQuote += Int64(quote)
      (order.view.status, order.view.updatedAt) = (
        order.left == 0 ? .filled : .partiallyFilled, stamp
      )
      symbols[s].orders[symbols[s].index(of: order.view.id)] = order
      lock(order.view.id, s, 1)
      views.append(order.view)
    }
    let (buyer, seller) = views[0].side == .buy ? (views[0], views[1]) : (views[1], views[0])
    let info = symbols[s].info
    give(quantity, info.base, from: seller.account, to: buyer.account)
    give(quote, info.quote, from: buyer.account, to: seller.account)
    let bought = charge(buyer, isMaker: true, price, quantity, quote, s, stamp)
    keepProceeds(
      buyer, s, quantity, fee: bought.asset == info.base ? bought.amount : 0,
      isOwn: seller.account == buyer.account)
    let sold = charge(seller, isMaker: true, price, quantity, quote, s, stamp)
    let fees = views[0].side == .buy ? (maker: bought, taker: sold) : (maker: sold, taker: bought)
    countVolume(views[1].account, views[0].account, Int128(price), quantity, quote, fees, s, stamp)
    report(
      Trade(
        symbol: info.id, id: TradeID(symbols[s].nextTrade), price: price,
        quantity: Int64(quantity),
        quoteQuantity: Int64(quote), maker: views[0], taker: views[1],
        makerFee: Int64(fees.maker.amount),
        takerFee: Int64(fees.taker.amount), makerFeeAsset: fees.maker.asset,
        takerFeeAsset: fees.taker.asset,
        stamp: stamp), s)
    symbols[s].record(price, quantity, quote, stamp)
    for view in views where view.status == .filled { finish(view, s, stamp) }
  }
}
