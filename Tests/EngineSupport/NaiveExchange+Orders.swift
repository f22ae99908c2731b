// The naive engine's order validation and execution.

import Engine
import Schema

/// The effect that an order would have if it entered the market now.
struct NaivePlan {
  var quantity: Int128
  var price: Int64
  var unfunded: Int128 = 0
  var exhaustedBook = false
  var killed = false
  /// The maximum cost of the whole order, in the asset that it spends.
  var need: Int128 = 0
  var mode = SelfTradePrevention.none
  var range: NaiveRange
  /// Whether the funds of a triggered stop were checked fill by fill.
  var isCosted = false
  var state = NaiveState.book
  var holdPrice: Int64 = 0
  var extreme: Int64 = 0
}

extension NaiveExchange {
  mutating func place(_ order: PlaceOrder, _ stamp: Int64, keepsID: Bool = false)
    throws(Rejection) -> Placed
  {
    let s = Int(order.symbol.value) - 1
    try checkStatus(s, for: order)
    try checkFeatures(order)
    try checkTerms(order, s, stamp)
    try checkRules(order, s, stamp)
    _ = try mode(order, s)
    try checkCounts(order.account, s, stamp, resting: rests(order) ? 1 : 0, orders: 1)
    try checkConditionalCounts([order], lists: 0, s)
    if !keepsID, isReserved(order, stamp) { throw .duplicateClientOrderID }
    let plan = try plan(order, s, stamp)
    count(new: order, quantity: order.quantity, plan, s, stamp)
    fills = []
    preventions = []
    var view = newView(order, plan, s, stamp)
    events.append(.orderAccepted(view))
    symbols[s].orders.append(NaiveOrder(view: view, left: plan.quantity, state: .pending))
    enter(&view, plan, s, stamp)
    let placed = Placed(
      order: view, fills: fills, counts: counts(order.account, stamp), preventions: preventions)
    runActivations(s, stamp)
    return placed
  }

  /// Runs the checks that depend on the book, the last price or the account's funds.
  func plan(_ order: PlaceOrder, _ s: Int, _ stamp: Int64) throws(Rejection) -> NaivePlan {
    var order = order
    var plan = rangedPlan(order, s, stamp)
    plan.mode = order.selfTradePrevention ?? symbols[s].info.selfTrade.standard
    if order.type.isParked {
      try checkWaitingPeg(order, s, stamp)
      try park(order, &plan, s)
      return plan
    }
    if order.conditional.peg != .none {
      order.price = try pegPrice(order, s)
      try checkTerms(order, s, stamp)
      try checkPercent(order, s, stamp)
      let value = Int128(order.price) * Int128(order.quantity) / symbols[s].unit
      try checkAssets(s, Int128(order.quantity), value)
      plan.price = order.price
    }
    if symbols[s].info.status == .auction {
      if !ownCrossed(order.account, order.side, order.price, plan.mode, s).isEmpty {
        throw .auctionSelfTrade
      }
      plan.state = .called
    }
    if order.type == .limitMaker, plan.state != .called,
      let best = symbols[s].queue(order.side.opposite).first,
      crosses(order.side, order.price, best.view.price)
    {
      throw .wouldTakeImmediately
    }
    if order.quoteOrderQuantity > 0 { try quantityForQuote(order, &plan, s) }
    plan.need = try checkFunds(order, plan, s)
    if order.quoteOrderQuantity > 0, order.side == .buy {
      plan.need = Int128(order.quoteOrderQuantity)
    }
    if order.type == .limit, order.timeInForce == .fok {
      plan.killed = !isFillable(order.account, order.side, plan, s)
    }
    return plan
  }

  func newView(_ order: PlaceOrder, _ plan: NaivePlan?, _ s: Int, _ stamp: Int64) -> OrderView {
    let info = symbols[s].info
    let rates = rates(order.account, order.side, info, stamp)
    var view = OrderView(
      symbol: order.symbol, id: OrderID(symbols[s].nextOrder), account: order.account,
      clientOrderID: order.clientOrderID, side: order.side, type: order.type,
      timeInForce: order.type.hasLimit ? order.timeInForce : .gtc,
      selfTradePrevention: order.selfTradePrevention ?? info.selfTrade.standard,
      status: plan == nil ? .pendingNew : .new, price: plan?.price ?? 0,
      quantity: order.quantity, quoteOrderQuantity: order.quoteOrderQuantity, createdAt: stamp,
      updatedAt: stamp, workingAt: plan?.state == .book || plan?.state == .called ? stamp : -1,
      makerRate: rates.maker,
      takerRate: rates.taker, strategyID: order.strategyID, strategyType: order.strategyType)
    if order.quoteOrderQuantity > 0, let plan {
      view.quantity = Int64(plan.quantity)
    }
    view.extras.discount = discountTerms(order.account, order.side, info, stamp)
    view.extras.terms = order.conditional
    if order.conditional.peg != .none { view.extras.sentPrice = order.price }
    if plan?.state == .following { view.extras.trailingSince = stamp }
    if plan == nil, order.conditional.peg == .none, !order.type.isMarket {
      view.price = order.price
    }
    return view
  }

  /// Parks an order, or matches it and rests the remainder in the book. The order must already be
  /// in the list of orders and hold no funds.
  mutating func enter(_ view: inout OrderView, _ plan: NaivePlan, _ s: Int, _ stamp: Int64) {
    if symbols[s].nextOrder == view.id.value { symbols[s].nextOrder += 1 }
    let at = symbols[s].index(of: view.id)
    symbols[s].orders[at].view = view
    symbols[s].orders[at].holdPrice = plan.holdPrice
    symbols[s].orders[at].extreme = plan.extreme
    if plan.state == .called { return join(view, plan.quantity, s) }
    if plan.state != .book {
      symbols[s].orders[at].state = plan.state
      lock(view.id, s, 1)
      return
    }
    var left = plan.quantity
    if !plan.killed { match(&view, &left, plan, s, stamp) }
    let isOutOfRange = (left > 0 || plan.exhaustedBook) && isOutOfRange(view.side, plan, s)
    let rests = view.type == .limitMaker || (view.type.hasLimit && view.timeInForce == .gtc)
    if left > 0, rests, !isOutOfRange, view.status != .expiredInMatch { return rest(view, left, s) }
    if view.status != .filled, view.status != .expiredInMatch {
      view.status = .expired
      view.updatedAt = stamp
      view.expiryReason =
        isOutOfRange
        ? .executionRulePriceRangeExceeded
        : plan.price == 0
          ? .insufficientLiquidity : view.timeInForce == .fok ? .unfilledFOK : .unfilledIOC
    }
    finish(view, s, stamp)
  }

  mutating func rest(_ view: OrderView, _ left: Int128, _ s: Int) {
    let at = symbols[s].index(of: view.id)
    symbols[s].orders[at] = NaiveOrder(view: view, left: left, state: .book)
    symbols[s].show(at)
    lock(view.id, s, 1)
  }

  /// Removes an order whose funds are released, and advances its order list.
  mutating func finish(_ view: OrderView, _ s: Int, _ stamp: Int64) {
    symbols[s].orders.removeAll { $0.view.id == view.id }
    reserve(view, stamp)
    if view.status != .filled { events.append(.orderClosed(view, cancelClientOrderID: .empty)) }
    legEnded(view, s, stamp)
  }

  /// Without a trade in the period, returns the last price, unless `needsTrade`.
  func averagePrice(_ s: Int, _ stamp: Int64, needsTrade: Bool = false) -> Int128? {
    guard let last = symbols[s].pricedTrades.last else { return nil }
    let minutes = Int64(symbols[s].info.filters.averagePriceMinutes)
    let now = stamp / 60_000_000
    let recent = symbols[s].pricedTrades.drop { now - $0.stamp / 60_000_000 >= minutes }
    guard let high = recent.map(\.price).max() else {
      return needsTrade && minutes > 0 ? nil : Int128(last.price)
    }
    let average =
      recent.map(\.quote).reduce(0, +) * symbols[s].unit / recent.map(\.base).reduce(0, +)
    return min(max(average, Int128(recent.map(\.price).min() ?? 0)), Int128(high))
  }

  func checkCounts(
    _ account: AccountID, _ s: Int, _ stamp: Int64, resting: Int, orders: UInt32
  ) throws(Rejection) {
    let limits = self.limits[account] ?? OrderLimits(per10Seconds: 0, perDay: 0)
    let counts = counts(account, stamp)
    if counts.in10Seconds + orders > limits.per10Seconds { throw .tooManyOrders10Seconds }
    if counts.inDay + orders > limits.perDay { throw .tooManyOrdersDay }
    guard resting > 0 else { return }
    let open = symbols[s].orders.filter { $0.view.account == account }.count
    let bound = Int(symbols[s].info.filters.maxOpenOrders)
    if bound > 0, open + resting > bound { throw .filterMaxOpenOrders }
    let all = symbols.reduce(0) { sum, symbol in
      sum + symbol.orders.filter { $0.view.account == account }.count
    }
    if settings.limits.maxOrders > 0, all + resting > Int(settings.limits.maxOrders) {
      throw .filterExchangeMaxOrders
    }
  }

  func counts(_ account: AccountID, _ stamp: Int64) -> OrderCounts {
    counted.counts(account, stamp)
  }

  func rests(_ order: PlaceOrder) -> Bool {
    order.type.isParked || order.type == .limitMaker
      || (order.type == .limit && order.timeInForce == .gtc)
  }

  func crosses(_ side: Side, _ limit: Int64, _ price: Int64) -> Bool {
    side == .buy ? price <= limit : price >= limit
  }

  func isFillable(_ account: AccountID, _ side: Side, _ plan: NaivePlan, _ s: Int) -> Bool {
    var left = plan.quantity
    for visit in visits(side, plan, s) where left > 0 {
      if plan.mode != .none, isSelf(account, visit.order.view.account) {
        if plan.mode == .expireMaker { continue }
        return false
      }
      left -= min(left, visit.quantity)
    }
    return left == 0
  }

  // Takes from each resting order in turn as many whole steps as the budget covers.
  private func quantityForQuote(
    _ order: PlaceOrder, _ plan: inout NaivePlan, _ s: Int
  ) throws(Rejection) {
    let f = symbols[s].info.filters
    let step = Int128(f.stepSize)
    var budget = Int128(order.quoteOrderQuantity)
    if order.side == .buy {
      let free = balances[NaiveName(account: order.account, asset: symbols[s].info.quote)]?.free
      if (free ?? 0) < budget { throw .insufficientBalance }
    }
    let visits = visits(order.side, plan, s)
    let others = visits.filter {
      plan.mode != .expireMaker || !isSelf(order.account, $0.order.view.account)
    }
    plan.quantity = 0
    plan.exhaustedBook = true
    var total: Int128 = 0
    for visit in others {
      var taken: Int128 = 0
      while taken + step <= visit.quantity,
        Int128(visit.price) * (taken + step) <= budget * symbols[s].unit
      {
        taken += step
      }
      let mayRoundUp =
        taken == visit.order.left && symbols[s].isLossy(visit.price, taken, up: false)
      budget -= symbols[s].quote(visit.price, taken, up: order.side == .buy || mayRoundUp)
      total += taken
      if taken < visit.quantity {
        plan.exhaustedBook = false
        break
      }
    }
    if let last = others.last,
      Int128(last.price) * step > budget * symbols[s].unit
    {
      plan.exhaustedBook = false
    }
    if visits.isEmpty { return }
    if f.marketStepSize > 0 { total -= total % Int128(f.marketStepSize) }
    if total == 0 || total < Int128(f.minQuantity) { throw .liquidityBelowLotSize }
    if total < Int128(f.marketMinQuantity) { throw .liquidityBelowMarketLotSize }
    if f.maxQuantity > 0, total > Int128(f.maxQuantity) { throw .filterLotSize }
    if f.marketMaxQuantity > 0, total > Int128(f.marketMaxQuantity) { throw .filterMarketLotSize }
    try checkAssets(s, total, nil)
    try checkPosition(order, total, s)
    plan.quantity = total
  }

  private func checkFunds(
    _ order: PlaceOrder, _ plan: NaivePlan, _ s: Int
  ) throws(Rejection) -> Int128 {
    let info = symbols[s].info
    let asset = order.side == .buy ? info.quote : info.base
    let free = balances[NaiveName(account: order.account, asset: asset)]?.free ?? 0
    var needed: Int128 = 0
    if order.side == .sell {
      needed = plan.quantity
    } else if order.type != .market {
      needed = Self.ceilDivide(Int128(plan.price) * plan.quantity, symbols[s].unit)
    } else if order.quoteOrderQuantity == 0 {
      var left = plan.quantity
      for visit in visits(.buy, plan, s) where left > 0 {
        let taken = min(left, visit.quantity)
        let isPrevented = plan.mode != .none && isSelf(order.account, visit.order.view.account)
        if isPrevented {
          if plan.mode == .expireMaker { continue }
          if plan.mode == .expireTaker || plan.mode == .expireBoth { break }
          left -= taken
          if !transfersFunds(order.account, plan.mode, visit.order.view) { continue }
        } else {
          left -= taken
        }
        needed += symbols[s].quote(visit.price, taken, up: !isPrevented)
      }
    }
    if needed > free { throw .insufficientBalance }
    return needed
  }
}
