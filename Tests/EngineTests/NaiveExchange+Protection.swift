// The naive engine's anchors, triggered stops and rounding.

import Engine
import Schema

struct NaiveAnchor {
  var price: Int64 = 0
  var staleMinutes = 0
  var minute: Int64
  var firstTrade: Int64 = 0
  /// The best prices after each command of the minute, or `nil` if they were missing or too far apart.
  var quotes: [(stamp: Int64, prices: ClosedRange<Int64>?)] = []
  var extensions = 0
  var uncrossedSince: Int64?
}

extension NaiveSymbol {
  var width: Int128 { Int128(info.filters.rules.volatilityBand) }
  var tick: Int128 { Int128(info.filters.tickSize) }

  /// Returns a collar, or `nil` for the last one.
  func collar(_ index: Int, around price: Int64) -> NaiveRange? {
    guard index < 5, price > 0 else { return nil }
    let factor = (0..<index).reduce(10_000 + 2 * width) { factor, _ in factor * factor / 10_000 }
    return NaiveRange(
      low: NaiveExchange.ceilDivide(Int128(price) * 10_000, factor),
      high: Int128(price) * factor / 10_000)
  }

  func isLossy(_ price: Int64, _ quantity: Int128) -> Bool {
    let exact = Int128(price) * quantity
    return exact / unit * unit * 1_000 < exact * 998
  }

  func quote(_ price: Int64, _ quantity: Int128, completesOnlyBuy: Bool) -> Int128 {
    Int128(price) * quantity / unit + (completesOnlyBuy && isLossy(price, quantity) ? 1 : 0)
  }

  /// Returns the quantity that an order shows with a full slice.
  func slice(of order: NaiveOrder) -> Int128 {
    var slice = Int128(order.view.extras.terms.icebergQuantity)
    if isLossy(order.view.price, slice) {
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

  // MARK: Anchors

  /// Gives exactly the symbols with a band an anchor, and records their quotes.
  mutating func watchAnchors(_ stamp: Int64) {
    for s in symbols.indices {
      let symbol = symbols[s]
      if symbol.width == 0 {
        symbols[s].anchor = nil
      } else if symbol.anchor == nil {
        let call = symbol.info.status == .auction ? symbol.info.schedule.auction : nil
        symbols[s].anchor = NaiveAnchor(
          minute: stamp / 60_000_000, extensions: call?.cause == .extendedVolatility ? 1 : 0)
        var price = call?.reference ?? 0
        if price == 0, symbol.info.status != .break { price = Int64(averagePrice(s, stamp) ?? 0) }
        setAnchor(s, price)
      }
      var prices: ClosedRange<Int64>?
      if symbol.info.status == .trading, let bid = symbol.queue(.buy).first?.view.price,
        let ask = symbol.queue(.sell).first?.view.price,
        Int128(ask - bid) <= max(symbol.tick, Int128(bid) * 2 * symbol.width / 10_000)
      {
        prices = bid...ask
      }
      symbols[s].anchor?.quotes.append((stamp, prices))
    }
  }

  mutating func setAnchor(_ s: Int, _ price: Int64) {
    guard var anchor = symbols[s].anchor else { return }
    (anchor.price, anchor.staleMinutes, anchor.quotes) = (price, 0, [])
    anchor.firstTrade = symbols[s].nextTrade
    symbols[s].anchor = anchor
  }

  mutating func moveAnchor(_ s: Int, _ stamp: Int64) {
    let symbol = symbols[s]
    guard var anchor = symbol.anchor, anchor.minute < stamp / 60_000_000 else { return }
    let end = (anchor.minute + 1) * 60_000_000
    if anchor.price > 0, symbol.isInVolatilityCall { anchor.staleMinutes += 1 }
    if anchor.price > 0, symbol.info.status == .trading {
      let hasTraded = symbol.nextTrade > anchor.firstTrade
      var target = hasTraded ? Int64(averagePrice(s, end - 1) ?? 0) : anchor.price
      let spans = zip(anchor.quotes, anchor.quotes.dropFirst().map(\.stamp) + [end])
      let quotedFor = spans.reduce(0) { $0 + ($1.0.prices == nil ? 0 : $1.1 - $1.0.stamp) }
      let quotes = quotedFor > 30_000_000 ? anchor.quotes.compactMap(\.prices).last : nil
      if let quotes { target = min(max(target, quotes.lowerBound), quotes.upperBound) }
      let step = Int64(max(symbol.tick, Int128(anchor.price) * symbol.width / 10_000))
      anchor.price = min(max(target, anchor.price - step), anchor.price + step)
      let isConfirmed = hasTraded || quotes != nil && anchor.price == target
      anchor.staleMinutes = isConfirmed ? 0 : anchor.staleMinutes + 1
    }
    (anchor.minute, anchor.firstTrade, anchor.quotes) = (stamp / 60_000_000, symbol.nextTrade, [])
    symbols[s].anchor = anchor
  }

  mutating func apply(_ command: ProtectSymbol, _ stamp: Int64) throws(Rejection) -> Reply {
    let (s, new) = (Int(command.symbol.value) - 1, command.protection)
    var filters = symbols[s].info.filters
    (filters.rules.volatilityBand, filters.rules.maxAlgoOrders) = (
      new.volatilityBand, new.maxAlgoOrders
    )
    (filters.rules.maxIcebergOrders, filters.rules.maxOrderLists) = (
      new.maxIcebergOrders, new.maxOrderLists
    )
    _ = try applySetting(
      .setSymbolFilters(SetSymbolFilters(symbol: command.symbol, filters: filters)))
    symbols[s].info.selfTrade.standard = new.selfTrade
    symbols[s].info.selfTrade.allowed |= 1 << new.selfTrade.rawValue
    watchAnchors(stamp)
    if new.anchor > 0 { setAnchor(s, new.anchor) }
    return .done
  }

  /// Returns whether a protected market's PERCENT_PRICE has widened to include the price.
  func isWidened(to price: Int64, _ s: Int) -> Bool {
    guard let anchor = symbols[s].anchor else { return false }
    let next = symbols[s].isInVolatilityCall ? anchor.extensions + 1 : -1
    let index = max(anchor.staleMinutes - 1, next)
    return index >= 0 && symbols[s].collar(index, around: anchor.price)?.contains(price) != false
  }

  // MARK: Takers

  /// Returns a plan with the range of prices in which an order can trade.
  func rangedPlan(_ side: Side, _ quantity: Int128, limit: Int64, _ s: Int, _ stamp: Int64)
    -> NaivePlan
  {
    var plan = NaivePlan(quantity: quantity, price: limit, range: executionRange(side, s, stamp))
    let symbol = symbols[s]
    guard var centre = symbol.anchor?.price else { return plan }
    if centre == 0 { centre = symbol.queue(side.opposite).first?.view.price ?? 0 }
    guard centre > 0 else { return plan }
    plan.range = NaiveRange(
      low: Self.ceilDivide(Int128(centre) * (10_000 - symbol.width), 10_000 * symbol.tick)
        * symbol.tick,
      high: Int128(centre) * (10_000 + symbol.width) / (10_000 * symbol.tick) * symbol.tick)
    plan.centre = centre
    return plan
  }

  /// Returns the price at which the taker can trade with a resting order, if any.
  func price(with maker: OrderView, _ plan: NaivePlan, _ s: Int) -> Int64? {
    var price = Int128(maker.price)
    if symbols[s].anchor != nil, maker.type.isParked, maker.extras.terms.icebergQuantity == 0 {
      price = maker.side == .sell ? max(price, plan.range.low) : min(price, plan.range.high)
    }
    let isAllowed = plan.price == 0 || crosses(maker.side.opposite, plan.price, Int64(price))
    return isAllowed && plan.range.contains(Int64(price)) ? Int64(price) : nil
  }

  /// Returns the slices that the taker can reach, with their trade prices.
  func visits(_ side: Side, _ plan: NaivePlan, _ s: Int) -> [(
    order: NaiveOrder, quantity: Int128, price: Int64
  )] {
    symbols[s].visits(side.opposite).map {
      ($0.order, $0.quantity, price(with: $0.order.view, plan, s) ?? 0)
    }
    .prefix { $0.2 > 0 }
  }

  /// Returns whether the range alone keeps the taker from the best resting order.
  func isOutOfRange(_ side: Side, _ plan: NaivePlan, _ s: Int) -> Bool {
    guard let best = symbols[s].queue(side.opposite).first?.view else { return false }
    return (plan.price == 0 || crosses(side, plan.price, best.price))
      && price(with: best, plan, s) == nil
  }

  // MARK: Triggered stops

  private func limit(of stop: NaiveOrder, _ s: Int) -> Int64 {
    let (view, terms, tick) = (stop.view, stop.view.extras.terms, symbols[s].tick)
    if terms.peg != .none,
      let price = try? pegPrice(remainderCommand(view.id, isTriggered: true, s), s)
    {
      return price
    }
    if view.price > 0 || view.type.isMarket && symbols[s].anchor == nil { return view.price }
    let (reach, delta) = (
      view.type.isMarket ? 2 * symbols[s].width : 0, Int128(terms.trailingDelta)
    )
    if view.side == .sell {
      let trigger =
        delta == 0 ? Int128(terms.stopPrice) : Int128(stop.extreme) * (10_000 - delta) / 10_000
      return Int64(Self.ceilDivide(trigger * (10_000 - reach), 10_000 * tick) * tick)
    }
    let trigger =
      delta == 0
      ? Int128(terms.stopPrice) : Self.ceilDivide(Int128(stop.extreme) * (10_000 + delta), 10_000)
    return Int64(trigger * (10_000 + reach) / (10_000 * tick) * tick)
  }

  mutating func runStop(_ id: OrderID, _ s: Int, _ stamp: Int64) {
    let stop = symbols[s].orders[symbols[s].index(of: id)]
    var (view, left) = (stop.view, stop.left)
    (view.price, view.status, view.updatedAt, view.workingAt) = (
      limit(of: stop, s), .new, stamp, stamp
    )
    events.append(.orderTriggered(view))
    var plan = rangedPlan(view.side, left, limit: view.price, s, stamp)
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
    let isBlocked = isOutOfRange(view.side, plan, s)
    if left > 0, view.price > 0, view.timeInForce == .gtc, plan.unfunded == 0,
      !isBlocked || symbols[s].anchor != nil
    {
      return keepOpen(view, left, plan, s, stamp)
    }
    if left > 0 {
      (view.status, view.updatedAt) = (.expired, stamp)
      view.expiryReason =
        isBlocked
        ? .executionRulePriceRangeExceeded
        : plan.unfunded > 0
          ? .insufficientFunds
          : view.price == 0
            ? .insufficientLiquidity : view.timeInForce == .fok ? .unfilledFOK : .unfilledIOC
    }
    finish(view, s, stamp)
  }

  private func limitToFunds(_ view: OrderView, _ plan: inout NaivePlan, _ s: Int) {
    plan.need = hold(view, plan.quantity)
    guard view.side == .buy else { return }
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
      (left, funds) = (left - taken, funds - Int128(visit.price) * taken / symbols[s].unit)
      if taken < wanted { plan.unfunded = left }
    }
    plan.quantity -= plan.unfunded
    plan.need = view.price > 0 ? hold(view, plan.quantity) : free(view) - funds + 1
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
    let isBeyond = view.side == .sell ? view.price < plan.range.low : view.price > plan.range.high
    let needsHalt = symbols[s].anchor != nil && (isBeyond || isOutOfRange(view.side, plan, s))
    guard needsHalt || symbols[s].info.status == .auction else { return rest(view, left, s) }
    while left > 0, var own = ownCrossed(view.account, view.side, view.price, plan.mode, s).first {
      if own.state == .called { own.shown = own.left }
      prevent(&view, &left, own, own.view.price, plan, s, stamp)
    }
    if left == 0 { return finish(view, s, stamp) }
    if symbols[s].info.status == .trading { beginHalt(plan, s, stamp) }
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
