// The naive engine's marks, triggered stops and rounding.

import Engine
import Schema

/// A mark with its whole history. Its prices have 20 binary places.
struct NaiveMark {
  static let one: Int128 = 1 << 20

  var marketPrice: Int64
  var value: Int128
  private var moves: [(from: Int128, isFall: Bool, stamp: Int64)] = []

  init(_ price: Int64) { (marketPrice, value) = (price, Int128(price) * Self.one) }

  mutating func follow(_ price: Int64, _ stamp: Int64) {
    marketPrice = price
    moves.removeAll { stamp - $0.stamp > 2_000_000 }
    // A move counts as long as the last one in its direction within the same 20 ms.
    let recent = moves.filter { move in
      moves.contains {
        $0.isFall == move.isFall && $0.stamp / 20_000 == move.stamp / 20_000
          && stamp - $0.stamp < 1_000_000
      }
    }
    let high = recent.filter(\.isFall).map(\.from).reduce(value, max)
    let low = recent.filter { !$0.isFall }.map(\.from).reduce(value, min)
    let floor = min(value, NaiveExchange.ceilDivide(high * 98, 100))
    let new = min(max(Int128(price) * Self.one, floor), max(value, low * 100 / 98))
    if new != value { moves.append((value, new < value, stamp)) }
    value = new
  }
}

extension NaiveSymbol {
  var tick: Int128 { Int128(info.filters.tickSize) }

  /// The last price and the mark, in ascending order.
  var stopPrices: ClosedRange<Int64>? {
    guard let last = pricedTrades.last?.price, let mark = mark?.value else { return nil }
    return min(
      last, Int64(mark / NaiveMark.one))...max(
        last, Int64(NaiveExchange.ceilDivide(mark, NaiveMark.one)))
  }

  var pricesForNewStops: ClosedRange<Int64>? {
    guard let last = pricedTrades.last?.price, let mark = mark?.value else { return nil }
    let both = [Int128(last) * NaiveMark.one, mark].sorted()
    return both[0] * 100 >= both[1] * 98 ? last...last : stopPrices
  }

  /// Records a trade. `quote` is its amount.
  mutating func record(_ price: Int64, _ quantity: Int128, _ quote: Int128, _ stamp: Int64) {
    if pricedTrades.isEmpty { mark = NaiveMark(price) }
    mark?.follow(price, stamp)
    nextTrade += 1
    trades.append((stamp, price, quantity, quote))
    uncheckedPrices += [stopPrices].compactMap { $0 }
  }

  /// Moves the mark without a trade. Unless `timePasses`, only a quote beyond the market price does.
  mutating func moveMark(timePasses: Bool, _ stamp: Int64) {
    guard info.status == .trading, let old = stopPrices, let before = mark?.marketPrice else {
      return
    }
    let (bid, ask) = (queue(.buy).first?.view.price, queue(.sell).first?.view.price)
    let price = min(max(before, bid ?? 0), ask ?? .max)
    if timePasses || price != before { mark?.follow(price, stamp) }
    if let new = stopPrices, new.clamped(to: old) != old { uncheckedPrices.append(new) }
  }

  /// Returns the worst price within the slippage limit of `price`, which has binary places.
  func worst(_ side: Side, from price: Int128) -> Int128 {
    let slip = max(price * Int128(info.filters.rules.slippageLimit) / 10_000, tick * NaiveMark.one)
    return side == .buy
      ? (price + slip) / NaiveMark.one
      : NaiveExchange.ceilDivide(max(1, price - slip), NaiveMark.one)
  }

  /// Returns whether rounding costs the taker of a resting order on `side` more than 0.2 %.
  func isLossy(_ price: Int64, _ quantity: Int128, of side: Side) -> Bool {
    isLossy(price, quantity, up: false) || side == .sell && isLossy(price, quantity, up: true)
  }

  func isLossy(_ price: Int64, _ quantity: Int128, up: Bool) -> Bool {
    loss(price, quantity, up: up) * 1_000 > Int128(price) * quantity * 2
  }

  /// Returns whether a unit of the base asset is worth more than a tenth of the quote asset.
  func isCoarse(at price: Int64) -> Bool { Int128(price) * 10 > unit * quoteUnit }

  var quoteUnit: Int128 { info.quote == World.base ? 10_000 : 100 }

  private func loss(_ price: Int64, _ quantity: Int128, up: Bool) -> Int128 {
    abs(quote(price, quantity, up: up) * unit - Int128(price) * quantity)
  }

  /// Returns the amount of a fill that completes a resting order. The taker gets back each whole unit that it has lost.
  mutating func quote(completing price: Int64, _ quantity: Int128, _ taker: OrderView) -> Int128 {
    let isUp = taker.side == .buy
    guard isLossy(price, quantity, up: isUp) else { return quote(price, quantity, up: isUp) }
    let before = losses[taker.id] ?? 0
    let after = before + loss(price, quantity, up: isUp)
    losses[taker.id] = after
    return quote(price, quantity, up: after / unit > before / unit ? !isUp : isUp)
  }

  func quote(_ price: Int64, _ quantity: Int128, up: Bool) -> Int128 {
    (Int128(price) * quantity + (up ? unit - 1 : 0)) / unit
  }

  /// Returns the quantity that an order shows with a full slice.
  func slice(of order: NaiveOrder) -> Int128 {
    var slice = Int128(order.view.extras.terms.icebergQuantity)
    if isLossy(order.view.price, slice, of: order.view.side) {
      let step = Int128(info.filters.stepSize)
      slice = NaiveExchange.ceilDivide(500 * unit, Int128(order.view.price) * step) * step
    }
    return slice == 0 ? order.left : min(order.left, slice)
  }

  func affordable(_ funds: Int128, at price: Int64) -> Int128 {
    let step = Int128(info.filters.stepSize)
    return price == 0 ? .max : funds * unit / (Int128(price) * step) * step
  }
}

extension NaiveExchange {
  func free(_ view: OrderView) -> Int128 { balances[held(view)]?.free ?? 0 }

  // MARK: Takers

  /// Returns a plan with the range of prices in which a new order can trade.
  func rangedPlan(_ order: PlaceOrder, _ s: Int, _ stamp: Int64) -> NaivePlan {
    var plan = NaivePlan(
      quantity: Int128(order.quantity), price: order.type.isMarket ? 0 : order.price,
      range: executionRange(order.side, s, stamp))
    guard order.type == .market else { return plan }
    let symbol = symbols[s]
    let best = Side.allCases.compactMap { symbol.queue($0).first?.view.price }
    let midpoint = best.count == 2 ? Int128(best[0] + best[1]) * NaiveMark.one / 2 : nil
    guard let mark = symbol.pricedTrades.isEmpty ? midpoint : symbol.mark?.value else {
      plan.range.high = 0
      return plan
    }
    if order.side == .buy {
      plan.range.high = min(plan.range.high, symbol.worst(.buy, from: mark))
    } else {
      plan.range.low = max(plan.range.low, symbol.worst(.sell, from: mark))
    }
    return plan
  }

  /// Returns whether the taker can trade with a resting order.
  func reaches(_ maker: OrderView, _ plan: NaivePlan) -> Bool {
    plan.range.contains(maker.price)
      && (plan.price == 0 || crosses(maker.side.opposite, plan.price, maker.price))
  }

  /// Returns the slices that the taker can reach.
  func visits(_ side: Side, _ plan: NaivePlan, _ s: Int) -> [(
    order: NaiveOrder, quantity: Int128, price: Int64
  )] {
    symbols[s].visits(side.opposite).prefix { reaches($0.order.view, plan) }.map {
      ($0.order, $0.quantity, $0.order.view.price)
    }
  }

  /// Returns whether the range alone keeps the taker from the best resting order.
  func isOutOfRange(_ side: Side, _ plan: NaivePlan, _ s: Int) -> Bool {
    guard let best = symbols[s].queue(side.opposite).first?.view else { return false }
    return (plan.price == 0 || crosses(side, plan.price, best.price)) && !reaches(best, plan)
  }

  // MARK: Triggered stops

  private func limit(of stop: NaiveOrder, _ s: Int) -> Int64 {
    let (view, terms, tick) = (stop.view, stop.view.extras.terms, symbols[s].tick)
    if terms.peg != .none,
      let price = try? pegPrice(remainderCommand(view.id, isTriggered: true, s), s)
    {
      return price
    }
    if view.price > 0 { return view.price }
    let (delta, extreme) = (Int128(terms.trailingDelta), Int128(stop.extreme))
    var price = Int128(terms.stopPrice)
    if delta > 0 {
      price =
        view.side == .sell
        ? extreme * (10_000 - delta) / 10_000 : Self.ceilDivide(extreme * (10_000 + delta), 10_000)
    }
    if view.type.isMarket { price = symbols[s].worst(view.side, from: price * NaiveMark.one) }
    return Int64((view.side == .sell ? Self.ceilDivide(price, tick) : price / tick) * tick)
  }

  /// Returns the first unfilled stop that can trade now, or can join the running call.
  func nextUnfilled(_ s: Int) -> OrderID? {
    let status = symbols[s].info.status
    let ready = symbols[s].orders.filter { $0.state == .unfilled }.map(\.view).filter { stop in
      guard status == .trading else { return status == .auction }
      let best = symbols[s].queue(stop.side.opposite).first?.view.price
      return best.map { crosses(stop.side, stop.price, $0) } ?? false
    }
    func rank(_ view: OrderView) -> (UInt8, Int64, OrderID) {
      (view.side.rawValue, view.side == .buy ? -view.price : view.price, view.id)
    }
    return ready.min { rank($0) < rank($1) }?.id
  }

  mutating func runStop(_ id: OrderID, _ s: Int, _ stamp: Int64) {
    lock(id, s, -1)
    let stop = symbols[s].orders[symbols[s].index(of: id)]
    symbols[s].orders[symbols[s].index(of: id)].state = .pending
    var (view, left) = (stop.view, stop.left)
    if stop.state == .fired {
      (view.price, view.status, view.updatedAt, view.workingAt) = (
        limit(of: stop, s), .new, stamp, stamp
      )
      events.append(.orderTriggered(view))
    }
    var plan = NaivePlan(quantity: left, price: view.price, range: NaiveRange(low: 0, high: .max))
    plan.mode = view.selfTradePrevention
    if symbols[s].info.status == .trading {
      limitToFunds(view, &plan, s)
      left = plan.quantity
      if view.timeInForce != .fok
        || plan.unfunded == 0 && isFillable(view.account, view.side, plan, s)
      {
        match(&view, &left, plan, s, stamp)
      }
      left += plan.unfunded
    }
    if left > 0, view.timeInForce == .gtc, plan.unfunded == 0 {
      return keepOpen(view, left, plan, s, stamp)
    }
    if left > 0 {
      (view.status, view.updatedAt) = (.expired, stamp)
      view.expiryReason =
        plan.unfunded > 0
        ? .insufficientFunds : view.timeInForce == .fok ? .unfilledFOK : .unfilledIOC
    }
    finish(view, s, stamp)
  }

  private func limitToFunds(_ view: OrderView, _ plan: inout NaivePlan, _ s: Int) {
    plan.need = hold(view, plan.quantity)
    guard view.side == .buy, plan.need > free(view) else { return }
    plan.isCosted = true
    var (left, funds) = (plan.quantity, free(view))
    for visit in visits(.buy, plan, s) where left > 0 && plan.unfunded == 0 {
      let wanted = min(left, visit.quantity)
      if plan.mode != .none, isSelf(view.account, visit.order.view.account),
        !transfersFunds(view.account, plan.mode, visit.order.view)
      {
        if plan.mode == .expireTaker || plan.mode == .expireBoth { break }
        if plan.mode != .expireMaker { left -= wanted }
        continue
      }
      let taken = min(wanted, symbols[s].affordable(funds, at: visit.price))
      (left, funds) = (left - taken, funds - symbols[s].quote(visit.price, taken, up: true))
      if taken < wanted { plan.unfunded = left }
    }
    plan.quantity -= plan.unfunded
    plan.need = max(hold(view, plan.quantity), free(view) - funds + 1)
  }

  private mutating func keepOpen(
    _ stop: OrderView, _ wanted: Int128, _ plan: NaivePlan, _ s: Int, _ stamp: Int64
  ) {
    var view = stop
    var left =
      view.side == .sell ? wanted : min(wanted, symbols[s].affordable(free(view), at: view.price))
    symbols[s].orders[symbols[s].index(of: view.id)].view = view
    guard left > 0 else { return reject(view.id, .insufficientBalance, s, stamp) }
    if left < wanted {
      view = lower(view.id, view.quantity - Int64(wanted - left), nil, s, stamp).order
    }
    guard symbols[s].info.status == .auction else {
      guard view.type.isMarket else { return rest(view, left, s) }
      symbols[s].orders[symbols[s].index(of: view.id)] = NaiveOrder(
        view: view, left: left, state: .unfilled)
      return lock(view.id, s, 1)
    }
    while left > 0, var own = ownCrossed(view.account, view.side, view.price, plan.mode, s).first {
      if own.state == .called { own.shown = own.left }
      prevent(&view, &left, own, own.view.price, plan, s, stamp)
    }
    if left == 0 { return finish(view, s, stamp) }
    join(view, left, s)
  }

  /// Reduces the pending legs of a list to what its owner can fund for its stop.
  mutating func reduceToFunds(_ ids: [OrderID], _ s: Int, _ stamp: Int64) {
    let stops = ids.map { symbols[s].orders[symbols[s].index(of: $0)] }.filter(\.view.type.isParked)
    guard let first = stops.first else { return }
    let prices = stops.map { holdPrice(remainderCommand($0.view.id, isTriggered: false, s), s) }
    let price = first.view.side == .buy ? prices.max() ?? 0 : Int64(symbols[s].unit)
    let quantity = symbols[s].affordable(free(first.view), at: price)
    guard quantity > 0, quantity < first.left else { return }
    for id in ids { _ = lower(id, Int64(quantity), nil, s, stamp) }
  }
}
