// Random commands with which operators change, open and close markets, and with which the leader ends their calls.

import Engine
import Schema

extension RandomCommands {
  /// Returns a command that moves a closed market or a call towards trading.
  mutating func reopening(_ symbol: SymbolInfo, _ stamp: Int64) -> Command {
    if symbol.status == .auction, let call = symbol.schedule.auction {
      return .uncross(Uncross(symbol: symbol.id, ends: call.ends - (random.chance(5) ? 1 : 0)))
    }
    if random.chance(30) {
      return .setSymbolStatus(SetSymbolStatus(symbol: symbol.id, status: .trading))
    }
    return auction(symbol.id, stamp)
  }

  /// Returns an operator's command of any kind that affects trading.
  mutating func operation(_ symbols: [SymbolInfo], _ stamp: Int64) -> Command {
    let symbol = symbols[Int(symbol().value) - 1]
    switch random.pick(1...40) {
    case 1...14:
      return .setSymbolFilters(
        SetSymbolFilters(symbol: symbol.id, filters: filters(symbol.filters)))
    case 15...19: return auction(symbol.id, stamp)
    case 20...21:
      let times = [nil, 0, stamp + random.pick(1...600) * 1_000_000]
      return .delistSymbol(DelistSymbol(symbol: symbol.id, time: times[Int(random.pick(0...2))]))
    case 22...23:
      let closed: [SymbolStatus] = [.halt, .cancelOnly, .break, .endOfDay]
      return .setSymbolStatus(
        SetSymbolStatus(symbol: symbol.id, status: closed[Int(random.pick(0...3))]))
    case 24...27: return discount(5)
    case 28:
      let tier = FeeTier(volume: 0, maker: random.pick(-2...1) * 1_000_000, taker: 3_000_000)
      return .setFeeSchedule(
        random.chance(30) ? .none : FeeSchedule(asset: World.quote, tiers: [tier]))
    case 29...30:
      return .setTradeGroup(
        SetTradeGroup(account: account(), group: TradeGroupID(random.pick(1...2))))
    case 31: return movement()
    case 32: return countdown()
    case 33...34:
      return .setAssetLimit(
        SetAssetLimit(asset: random.chance(50) ? World.base : World.quote, orderMax: 0))
    default: return setting(symbols)
    }
  }

  private mutating func auction(_ symbol: SymbolID, _ stamp: Int64) -> Command {
    let period = CallPeriod(
      begins: random.chance(70) ? 0 : stamp + random.pick(1...200_000),
      duration: random.pick(1...20) * 1_000_000)
    return .startAuction(StartAuction(symbol: symbol, period: period))
  }

  /// Returns filters with new sizes, or with bounds that many open orders fall outside.
  private mutating func filters(_ old: SymbolFilters) -> SymbolFilters {
    var new = World.filters(tick: old.tickSize, step: old.stepSize)
    new.averagePriceMinutes = old.averagePriceMinutes
    switch random.pick(1...10) {
    case 1...2: new.tickSize = [1, 2, 5, 10, 20][Int(random.pick(0...4))]
    case 3: new.stepSize = [2, 5, 10][Int(random.pick(0...2))]
    case 4: (new.minNotional, new.minQuantity) = (random.pick(100...300), random.pick(100...300))
    case 5:
      (new.maxQuantity, new.marketMaxQuantity) = (random.pick(150...400), random.pick(50...200))
    case 6: (new.minPrice, new.maxPrice) = (9_985, 10_015)
    case 7: new.marketStepSize = 30
    case 8: new.rules.percentPrice = PriceBand(up: 10_060, down: 9_940)
    default: break
    }
    if random.chance(60) { new.rules.slippageLimit = UInt32(random.pick(5...60)) }
    if random.chance(20) {
      new.rules.executionBid = PriceBand(up: 10_025, down: 9_975)
      new.rules.executionAsk = new.rules.executionBid
    }
    return new
  }

  /// Returns a trader's command whose prices fit the tick size. In a call, most are limit orders that often tie.
  /// `spread` multiplies the distances between the prices.
  mutating func trading(_ naive: NaiveExchange, spread: Int64) -> Command {
    func fitted(_ order: PlaceOrder) -> PlaceOrder {
      var (order, tick) = (order, naive.symbols[Int(order.symbol.value) - 1].info.filters.tickSize)
      for path in [\PlaceOrder.price, \.conditional.stopPrice] where order[keyPath: path] > 9_000 {
        let price = max(tick, 10_000 + (order[keyPath: path] - 10_000) * spread)
        order[keyPath: path] = price - price % tick
      }
      order.conditional.trailingDelta *= UInt32(spread)
      return order
    }
    let open = naive.symbols.flatMap { $0.orders.map(\.view) }
    if !open.isEmpty, random.chance(6) {
      return random.chance(60) ? amendment(of: open) : replacement(of: open)
    }
    switch nextConditional() {
    case .placeOrder(var order):
      if naive.symbols[Int(order.symbol.value) - 1].info.status == .auction, random.chance(80) {
        (order.type, order.timeInForce, order.quoteOrderQuantity, order.conditional) = (
          random.chance(20) ? .limitMaker : .limit, .gtc, 0, .none
        )
        (order.quantity, order.price) = (random.pick(2...3) * 100, random.pick(9_950...10_050))
        if random.chance(20) { order.conditional.icebergQuantity = 60 }
      }
      return .placeOrder(fitted(order))
    case .placeOrderList(var list):
      list.legs = list.legs.map(fitted)
      return .placeOrderList(list)
    case let other: return other
    }
  }
}
