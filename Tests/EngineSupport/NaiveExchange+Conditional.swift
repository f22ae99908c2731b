// The naive engine's conditional orders (stop, trailing, iceberg and pegged) and their activation.

import Engine
import Schema

extension OrderType {
  var isParked: Bool { ![.limit, .market, .limitMaker].contains(self) }
  var isMarket: Bool { [.market, .stopLoss, .takeProfit].contains(self) }
  var hasLimit: Bool { [.limit, .stopLossLimit, .takeProfitLimit].contains(self) }
}

extension NaiveExchange {
  /// A leg that sells proceeds is checked without a quantity when its list is placed.
  func checkTerms(
    _ order: PlaceOrder, _ s: Int, _ stamp: Int64, knowsQuantity: Bool = true
  ) throws(Rejection) {
    let f = symbols[s].info.filters
    let x = order.conditional
    if x.stopPrice < 0 || x.icebergQuantity < 0 { throw .combinationNotSupported }
    if x.trailingDelta > 9_999 { throw .filterTrailingDelta }
    if (x.stopPrice > 0 || x.trailingDelta > 0) != order.type.isParked {
      throw .combinationNotSupported
    }
    if x.pegLevels != nil, x.peg == .none { throw .combinationNotSupported }
    if x.peg != .none {
      if order.type.isMarket { throw .pegNotAllowed }
      if x.peg == .primary, order.type == .limit, order.timeInForce != .gtc {
        throw .pegPriceNotAllowed
      }
      if x.peg == .market, order.type == .limitMaker { throw .pegPriceNotAllowed }
    }
    if x.icebergQuantity > 0 {
      if order.type.isMarket || (order.type.hasLimit && order.timeInForce != .gtc) {
        throw .combinationNotSupported
      }
      if knowsQuantity, x.icebergQuantity > order.quantity { throw .icebergExceedsQuantity }
      try checkLot(x.icebergQuantity, f)
      let parts = Self.ceilDivide(Int128(order.quantity), Int128(x.icebergQuantity))
      let bound = f.rules.icebergParts
      let isTooMany = parts > 100 || (bound > 0 && parts > Int128(bound))
      if knowsQuantity, isTooMany { throw .filterIcebergParts }
    }
    if order.type.isParked {
      if order.quoteOrderQuantity != 0 { throw .combinationNotSupported }
      if x.stopPrice > 0 { try checkPrice(x.stopPrice, f) }
      let t = f.rules.trailing
      let isAbove = triggersAbove(order.side, order.type)
      let (least, most) = isAbove ? (t.minAbove, t.maxAbove) : (t.minBelow, t.maxBelow)
      if x.trailingDelta > 0, x.trailingDelta < least || (most > 0 && x.trailingDelta > most) {
        throw .filterTrailingDelta
      }
    }
    if x.peg != .none, order.price == 0 {
      if knowsQuantity { try checkLot(order.quantity, f) }
      return
    }
    if knowsQuantity {
      try checkAmounts(order, s, stamp)
    } else if !order.type.isMarket {
      try checkPrice(order.price, f)
    }
    if order.type.isParked, order.type.isMarket, order.price != 0 {
      throw .combinationNotSupported
    }
    if knowsQuantity, !isActivating, x.peg == .none, x.icebergQuantity < order.quantity,
      symbols[s].isLossy(order.price, Int128(x.icebergQuantity), of: order.side)
    {
      throw .icebergSliceTooSmall
    }
  }

  private func checkPrice(_ price: Int64, _ f: SymbolFilters) throws(Rejection) {
    if price <= 0 || price < f.minPrice || price % f.tickSize != 0
      || (f.maxPrice > 0 && price > f.maxPrice)
    {
      throw .filterPrice
    }
  }

  private func checkLot(_ q: Int64, _ f: SymbolFilters) throws(Rejection) {
    if q <= 0 || q < f.minQuantity || q % f.stepSize != 0
      || (f.maxQuantity > 0 && q > f.maxQuantity)
    {
      throw .filterLotSize
    }
  }

  private func checkAmounts(
    _ order: PlaceOrder, _ s: Int, _ stamp: Int64
  ) throws(Rejection) {
    let f = symbols[s].info.filters
    let isMarket = order.type.isMarket
    if order.quoteOrderQuantity != 0, !isMarket || order.quantity != 0 {
      throw .orderTypeNotSupported
    }
    if !isMarket { try checkPrice(order.price, f) }
    var value = Int128(order.quoteOrderQuantity)
    if order.quoteOrderQuantity == 0 {
      let q = order.quantity
      try checkLot(q, f)
      if isMarket {
        if q < f.marketMinQuantity || (f.marketMaxQuantity > 0 && q > f.marketMaxQuantity)
          || (f.marketStepSize > 0 && q % f.marketStepSize != 0)
        {
          throw .filterMarketLotSize
        }
        guard let average = averagePrice(s, stamp) else { return }
        value = Self.floorDivide(average * Int128(q), symbols[s].unit)
      } else {
        value = Self.floorDivide(Int128(order.price) * Int128(q), symbols[s].unit)
        if value == 0 { throw .priceTimesQuantityZero }
      }
    }
    if value < Int128(f.minNotional), !isMarket || f.applyMinToMarket { throw .filterNotional }
    if f.maxNotional > 0, value > Int128(f.maxNotional), !isMarket || f.applyMaxToMarket {
      throw .filterNotional
    }
  }

  func mode(_ order: PlaceOrder, _ s: Int) throws(Rejection) -> SelfTradePrevention {
    let rules = symbols[s].info.selfTrade
    guard let mode = order.selfTradePrevention else { return rules.standard }
    if rules.allowed & (1 << mode.rawValue) == 0 { throw .selfTradePreventionNotAllowed }
    return mode
  }

  func checkConditionalCounts(
    _ orders: [PlaceOrder], lists: Int, _ s: Int
  ) throws(Rejection) {
    guard let account = orders.first?.account else { return }
    let rules = symbols[s].info.filters.rules
    func check(
      _ added: Int, _ bounds: (UInt32, UInt32), _ counts: (NaiveOrder) -> Bool, _ a: Rejection,
      _ b: Rejection
    ) -> (Rejection?, Rejection?) {
      let own = symbols[s].orders.filter { $0.view.account == account && counts($0) }.count
      let all = symbols.flatMap { $0.orders }.filter {
        $0.view.account == account && counts($0)
      }.count
      return (
        added > 0 && bounds.0 > 0 && own + added > Int(bounds.0) ? a : nil,
        added > 0 && bounds.1 > 0 && all + added > Int(bounds.1) ? b : nil
      )
    }
    let algo = check(
      orders.filter { $0.type.isParked }.count,
      (rules.maxAlgoOrders, settings.limits.maxAlgoOrders),
      { $0.view.type.isParked }, .filterMaxAlgoOrders, .filterExchangeMaxAlgoOrders)
    let iceberg = check(
      orders.filter { $0.conditional.icebergQuantity > 0 }.count,
      (rules.maxIcebergOrders, settings.limits.maxIcebergOrders),
      { $0.view.extras.terms.icebergQuantity > 0 }, .filterMaxIcebergOrders,
      .filterExchangeMaxIcebergOrders)
    let own = self.lists.filter { $0.account == account }
    let here = own.filter { $0.s == s }.count
    let bound = Int(rules.maxOrderLists)
    if let reason = algo.0 ?? iceberg.0 { throw reason }
    if lists > 0, bound > 0, here + lists > bound { throw .filterMaxOrderLists }
    if let reason = algo.1 ?? iceberg.1 { throw reason }
    let all = Int(settings.limits.maxOrderLists)
    if lists > 0, all > 0, own.count + lists > all { throw .filterExchangeMaxOrderLists }
  }

  func pegPrice(_ order: PlaceOrder, _ s: Int) throws(Rejection) -> Int64 {
    let side = order.conditional.peg == .primary ? order.side : order.side.opposite
    var prices: [Int64] = []
    for order in symbols[s].queue(side) where prices.last != order.view.price {
      prices.append(order.view.price)
    }
    let at = Int(order.conditional.pegLevels ?? 0)
    guard at < prices.count else { throw .liquidityTooLowForPeg }
    return prices[at]
  }

  func triggersAbove(_ side: Side, _ type: OrderType) -> Bool {
    switch (side, type) {
    case (.buy, .stopLoss), (.buy, .stopLossLimit), (.sell, .takeProfit),
      (.sell, .takeProfitLimit):
      true
    default: false
    }
  }

  private func isMet(_ stop: Int64, _ side: Side, _ type: OrderType, by prices: ClosedRange<Int64>)
    -> Bool
  {
    triggersAbove(side, type) ? prices.lowerBound >= stop : prices.upperBound <= stop
  }

  func park(_ order: PlaceOrder, _ plan: inout NaivePlan, _ s: Int) throws(Rejection) {
    let stop = order.conditional.stopPrice
    let prices = symbols[s].pricesForNewStops
    plan.state = stop > 0 ? .waiting : .following
    if stop > 0, let prices, isMet(stop, order.side, order.type, by: prices) {
      guard isActivating else { throw .wouldTriggerImmediately }
      plan.state = order.conditional.trailingDelta > 0 ? .following : .fired
    }
    if plan.state == .following, let prices {
      plan.extreme = order.side == .sell ? prices.lowerBound : prices.upperBound
    }
    plan.holdPrice = holdPrice(order, s)
    let most = Self.ceilDivide(Int128(plan.holdPrice) * plan.quantity, symbols[s].unit)
    let info = symbols[s].info
    let asset = order.side == .buy ? info.quote : info.base
    let free = balances[NaiveName(account: order.account, asset: asset)]?.free ?? 0
    if (order.side == .buy ? most : plan.quantity) > free { throw .insufficientBalance }
  }

  func holdPrice(_ order: PlaceOrder, _ s: Int) -> Int64 {
    if !order.type.isMarket, order.price > 0 { return order.price }
    let stop = order.conditional.stopPrice
    let price = Int128(stop > 0 ? stop : symbols[s].pricesForNewStops?.upperBound ?? 0)
    return Int64(
      Self.ceilDivide(price * (10_000 + Int128(order.conditional.trailingDelta)), 10_000))
  }

  /// Locks (`sign` 1) or releases (-1) the funds that an order currently holds.
  mutating func lock(_ id: OrderID, _ s: Int, _ sign: Int128) {
    let order = symbols[s].orders[symbols[s].index(of: id)]
    if lists.contains(where: { $0.s == s && $0.isPair && $0.open.contains(id) }) { return }
    let amount = own(order) * sign
    let name = held(order.view)
    balances[name, default: NaiveBalance()].free -= amount
    balances[name, default: NaiveBalance()].locked += amount
  }

  /// Returns the amount that an order holds on its own.
  func own(_ order: NaiveOrder) -> Int128 {
    if order.state == .pending { return 0 }
    var view = order.view
    if ![.book, .called, .unfilled].contains(order.state) { view.price = order.holdPrice }
    return hold(view, order.left)
  }

  /// Checks waiting orders against the prices since the last check.
  mutating func checkTriggers(_ s: Int, _ stamp: Int64) {
    symbols[s].moveMark(timePasses: false, stamp)
    // A pending leg can be triggered by the price that it finds.
    var met = symbols[s].orders.filter { $0.state == .fired }.map(\.view.id).filter { id in
      !symbols[s].activations.contains { if case .order(id) = $0 { true } else { false } }
    }
    for prices in symbols[s].uncheckedPrices {
      for order in symbols[s].orders where order.state == .following {
        let at = symbols[s].index(of: order.view.id)
        let x = Int128(order.extreme)
        let delta = Int128(order.view.extras.terms.trailingDelta)
        let isSell = order.view.side == .sell
        let (best, price) =
          isSell ? (prices.lowerBound, prices.upperBound) : (prices.upperBound, prices.lowerBound)
        if x == 0 || (isSell ? best > order.extreme : best < order.extreme) {
          symbols[s].orders[at].extreme = best
        } else if isSell
          ? Int128(price) * 10_000 <= x * (10_000 - delta)
          : Int128(price) * 10_000 >= x * (10_000 + delta)
        {
          symbols[s].orders[at].state = .fired
          met.append(order.view.id)
        }
      }
      let waiting = symbols[s].orders.filter { $0.state == .waiting }
      for order in waiting.sorted(by: { $0.view.id < $1.view.id })
      where isMet(order.view.extras.terms.stopPrice, order.view.side, order.view.type, by: prices) {
        let at = symbols[s].index(of: order.view.id)
        if order.view.extras.terms.trailingDelta > 0 {
          symbols[s].orders[at].state = .following
          symbols[s].orders[at].extreme =
            order.view.side == .sell ? prices.lowerBound : prices.upperBound
          symbols[s].orders[at].view.extras.trailingSince = stamp
          symbols[s].orders[at].view.updatedAt = stamp
          events.append(.orderTriggered(symbols[s].orders[at].view))
        } else {
          symbols[s].orders[at].state = .fired
          met.append(order.view.id)
        }
      }
    }
    symbols[s].uncheckedPrices = []
    for id in met.sorted() {
      guard let order = symbols[s].orders.first(where: { $0.view.id == id }) else { continue }
      breakPair(order.view, s, stamp)
      symbols[s].activations.append(.order(id))
    }
  }

  /// Runs the activations that the command's trades triggered.
  mutating func runActivations(_ s: Int, _ stamp: Int64) {
    let reported = (fills, preventions)
    checkTriggers(s, stamp)
    while hasTriggerWork(s) {
      if let id = nextUnfilled(s) {
        runStop(id, s, stamp)
      } else if let next = symbols[s].activations.firstIndex(where: { mayRun($0, s) }) {
        switch symbols[s].activations.remove(at: next) {
        case .order(let id): runStop(id, s, stamp)
        case .list(let id): placePending(id, stamp)
        }
      }
      checkTriggers(s, stamp)
    }
    (fills, preventions) = reported
  }

  func hasTriggerWork(_ s: Int) -> Bool {
    !symbols[s].uncheckedPrices.isEmpty || nextUnfilled(s) != nil
      || symbols[s].activations.contains { mayRun($0, s) }
  }

  /// A call admits the stops that may rest, and the lists that have a stop.
  private func mayRun(_ activation: NaiveActivation, _ s: Int) -> Bool {
    guard symbols[s].info.status == .auction else { return symbols[s].info.status == .trading }
    return symbols[s].orders.map(\.view).contains {
      switch activation {
      case .order(let id): $0.id == id && $0.timeInForce == .gtc
      case .list(let id): $0.extras.list == id && $0.type.isParked
      }
    }
  }

  /// Returns the remainder of an open order as a new order.
  func remainderCommand(_ id: OrderID, isTriggered: Bool, _ s: Int) -> PlaceOrder {
    let order = symbols[s].orders[symbols[s].index(of: id)]
    let view = order.view
    var conditional = view.extras.terms
    if Int128(conditional.icebergQuantity) > order.left {
      conditional.icebergQuantity = Int64(order.left)
    }
    var type = view.type
    if isTriggered {
      conditional.stopPrice = 0
      conditional.trailingDelta = 0
      type = type.isMarket ? .market : .limit
    }
    return PlaceOrder(
      account: view.account, symbol: view.symbol, side: view.side, type: type,
      timeInForce: view.timeInForce, quantity: Int64(order.left), quoteOrderQuantity: 0,
      price: conditional.peg == .none ? view.price : view.extras.sentPrice,
      clientOrderID: view.clientOrderID, selfTradePrevention: view.selfTradePrevention,
      conditional: conditional)
  }

  func replan(_ id: OrderID, _ s: Int, _ stamp: Int64) throws(Rejection)
    -> NaivePlan
  {
    let order = remainderCommand(id, isTriggered: false, s)
    var others = self
    others.isActivating = true
    // Only the rules that depend on the market price remain.
    let old = symbols[s].info.filters
    var kept = World.filters()
    (kept.averagePriceMinutes, kept.rules) = (old.averagePriceMinutes, old.rules)
    (kept.rules.icebergParts, kept.rules.maxPosition, kept.rules.trailing) = (0, 0, .none)
    (others.symbols[s].info.filters, others.orderMax) = (kept, [:])
    try others.checkTerms(order, s, stamp)
    let partner = partner(symbols[s].orders[symbols[s].index(of: id)].view)
    others.symbols[s].orders.removeAll { $0.view.id == id || $0.view.id == partner }
    try others.checkRules(order, s, stamp)
    return try others.plan(order, s, stamp)
  }

  /// Enters a pending leg that holds no funds into the market.
  mutating func start(_ id: OrderID, _ s: Int, _ stamp: Int64) {
    do throws(Rejection) {
      begin(id, try replan(id, s, stamp), s, stamp)
    } catch {
      reject(id, error, s, stamp)
    }
  }

  mutating func begin(_ id: OrderID, _ plan: NaivePlan, _ s: Int, _ stamp: Int64) {
    var view = symbols[s].orders[symbols[s].index(of: id)].view
    view.status = .new
    view.updatedAt = stamp
    view.price = plan.price
    if plan.state == .following { view.extras.trailingSince = stamp }
    if plan.state == .book || plan.state == .called { view.workingAt = stamp }
    events.append(.orderTriggered(view))
    enter(&view, plan, s, stamp)
  }

  /// Values a pegged order that waits at the average price.
  func checkWaitingPeg(_ order: PlaceOrder, _ s: Int, _ stamp: Int64) throws(Rejection) {
    guard order.conditional.peg != .none else { return }
    if order.conditional.peg == .primary, order.type != .limitMaker, order.timeInForce != .gtc {
      throw .pegPriceNotAllowed
    }
    guard let price = averagePrice(s, stamp) else { return }
    let (value, f) = (price * Int128(order.quantity) / symbols[s].unit, symbols[s].info.filters)
    if value < f.minNotional || (f.maxNotional > 0 && value > f.maxNotional) {
      throw .filterNotional
    }
    try checkAssets(s, Int128(order.quantity), value)
  }

  mutating func reject(_ id: OrderID, _ reason: Rejection, _ s: Int, _ stamp: Int64) {
    // An amendment or self-trade prevention can leave less than one step of proceeds to sell.
    if symbols[s].orders[symbols[s].index(of: id)].left > 0 {
      symbols[s].disarmedBy.insert(reason)
    }
    var view = symbols[s].orders[symbols[s].index(of: id)].view
    view.status = .expired
    let reasons: [Rejection: ExpiryReason] = [
      .insufficientBalance: .insufficientFunds, .filterLotSize: .insufficientFunds,
      .priceTimesQuantityZero: .insufficientFunds, .wouldTakeImmediately: .wouldTakeLiquidity,
      .auctionSelfTrade: .wouldTakeLiquidity, .liquidityTooLowForPeg: .insufficientLiquidity,
    ]
    view.expiryReason = reasons[reason] ?? .rejected
    view.updatedAt = stamp
    finish(view, s, stamp)
  }
}
