// The naive engine's price bands, position limits, exchange-wide limits and feature switches.

import Engine
import Schema

struct NaiveRange {
  var low: Int128
  var high: Int128
  func contains(_ price: Int64) -> Bool { Int128(price) >= low && Int128(price) <= high }
}

extension NaiveExchange {
  mutating func applySetting(_ command: Command) throws(Rejection) -> Reply {
    switch command {
    case .setSymbolFilters(var set):
      if set.filters.rules.slippageLimit == 0 {
        set.filters.rules.slippageLimit =
          symbols[Int(set.symbol.value) - 1].info.filters.rules.slippageLimit
      }
      try check(set.filters, symbols[Int(set.symbol.value) - 1])
      symbols[Int(set.symbol.value) - 1].info.filters = set.filters
    case .setAssetLimit(let set): orderMax[set.asset] = set.orderMax
    case .setExchangeLimits(let limits): settings.limits = limits
    case .setCommission(let entry): commissions.append(entry)
    case .setFeeSchedule(let schedule): return try apply(schedule: schedule)
    case .setDiscount, .setSymbolDiscount, .setAccountDiscount:
      return try applyDiscount(command)
    case .setFeatures(let features): settings.disabledFeatures = features
    default: preconditionFailure("not a command of the naive engine")
    }
    return .done
  }

  private func check(_ new: SymbolFilters, _ symbol: NaiveSymbol) throws(Rejection) {
    let old = symbol.info.filters
    if new.rules.maxPosition < 0 || !(10...5_000).contains(new.rules.slippageLimit) {
      throw .invalidDefinition
    }
    for (from, to) in [(old.tickSize, new.tickSize), (old.stepSize, new.stepSize)] where from != to
    {
      guard symbol.orders.isEmpty || from.isMultiple(of: to) else {
        throw .invalidDefinition
      }
    }
  }

  /// Returns the sum of the commission layers for an order on `side`.
  func rates(
    _ account: AccountID, _ side: Side, _ info: SymbolInfo, _ stamp: Int64
  ) -> (maker: Int64, taker: Int64) {
    let terms = self.layers(account, info, stamp)
    let layers = [terms.standard, terms.tax, terms.special]
    let own = layers.reduce(0) { $0 + (side == .buy ? $1.buyer : $1.seller) }
    return (
      layers.reduce(own) { $0 + $1.maker }, layers.reduce(own) { $0 + $1.taker }
    )
  }

  func checkFeatures(_ order: PlaceOrder) throws(Rejection) {
    let type: Features =
      order.type.isParked ? .stopOrders : order.type == .market ? .marketOrders : .limitOrders
    let x = order.conditional
    if settings.disabledFeatures.contains(type)
      || (x.trailingDelta > 0 && settings.disabledFeatures.contains(.trailingStops))
      || (x.icebergQuantity > 0 && settings.disabledFeatures.contains(.icebergs))
      || (x.peg != .none && settings.disabledFeatures.contains(.peggedOrders))
    {
      throw .featureRefused
    }
  }

  func band(_ band: PriceBand, _ s: Int, _ stamp: Int64) -> NaiveRange {
    let reference = averagePrice(s, stamp, needsTrade: true) ?? 0
    guard reference > 0 else { return NaiveRange(low: 0, high: Int128(Int64.max)) }
    return NaiveRange(
      low: Self.ceilDivide(reference * Int128(band.down), 10_000),
      high: band.up == 0
        ? Int128(Int64.max) : Self.floorDivide(reference * Int128(band.up), 10_000))
  }

  func executionRange(_ side: Side, _ s: Int, _ stamp: Int64) -> NaiveRange {
    let rules = symbols[s].info.filters.rules
    return band(side == .buy ? rules.executionBid : rules.executionAsk, s, stamp)
  }

  func checkRules(_ order: PlaceOrder, _ s: Int, _ stamp: Int64) throws(Rejection) {
    var notional: Int128? = order.quoteOrderQuantity > 0 ? Int128(order.quoteOrderQuantity) : nil
    if !order.type.isMarket {
      if order.conditional.peg != .none, order.price == 0 {
        try checkAssets(s, Int128(order.quantity), nil)
        return try checkPosition(order, Int128(order.quantity), s)
      }
      try checkPercent(order, s, stamp)
      notional = Self.floorDivide(
        Int128(order.price) * Int128(order.quantity), symbols[s].unit)
    } else if order.quoteOrderQuantity == 0, let average = averagePrice(s, stamp) {
      notional = Self.floorDivide(average * Int128(order.quantity), symbols[s].unit)
    }
    try checkAssets(s, Int128(order.quantity), notional)
    try checkPosition(order, Int128(order.quantity), s)
  }

  func checkPercent(_ order: PlaceOrder, _ s: Int, _ stamp: Int64) throws(Rejection) {
    let rules = symbols[s].info.filters.rules
    if isActivating { return }
    if !band(rules.percentPrice, s, stamp).contains(order.price) { throw .filterPercentPrice }
    let own = order.side == .buy ? rules.percentPriceBid : rules.percentPriceAsk
    if !band(own, s, stamp).contains(order.price) { throw .filterPercentPriceBySide }
  }

  func checkAssets(_ s: Int, _ quantity: Int128, _ notional: Int128?) throws(Rejection) {
    let info = symbols[s].info
    let base = orderMax[info.base] ?? 0
    let quote = orderMax[info.quote] ?? 0
    if base > 0, quantity > Int128(base) { throw .filterMaxAsset }
    if quote > 0, let notional, notional > Int128(quote) { throw .filterMaxAsset }
  }

  func checkPosition(_ order: PlaceOrder, _ quantity: Int128, _ s: Int) throws(Rejection) {
    let bound = symbols[s].info.filters.rules.maxPosition
    guard bound > 0, order.side == .buy else { return }
    let name = NaiveName(account: order.account, asset: symbols[s].info.base)
    let balance = balances[name, default: NaiveBalance()]
    var buying: Int128 = 0
    var seen: [OrderID] = []
    for open in symbols[s].orders
    where open.view.account == order.account && open.view.side == .buy {
      // At most one leg of a pair can buy.
      if let partner = partner(open.view), seen.contains(partner) { continue }
      seen.append(open.view.id)
      buying += open.left
    }
    if balance.free + balance.locked + buying + quantity > Int128(bound) {
      throw .filterMaxPosition
    }
  }
}
