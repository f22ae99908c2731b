// ExtremeTradingTests: valid orders whose amounts are near the supply limit or are mostly rounding, with every
// trading feature on. The engine and the model must not trap, and must load the rows that they write.

import Engine
import Schema
import TestSupport
import Testing
import Wire

@Suite struct ExtremeTradingTests {
  @Test(arguments: seeds(UInt64(1)...4), [30_000_000, 100_000_000, Int64.max])
  func `trading at the limits leaves rows that load`(seed: UInt64, price: Int64) throws {
    var venue = try Venue()
    var commands = ExtremeCommands(random: SeededRandom(seed), top: price)
    for reply in venue.run(commands.setUp(venue.traders.map(\.account)).map { (.admin, $0) }) {
      if case .rejected(let reason) = reply { Issue.record("set-up: \(reason)") }
    }
    for step in 1...600 {
      venue.stamp += commands.pick([0, 1_000, 1_000_000, 130_000_000, 40_000_000_000])
      let trader = commands.pick(venue.traders)
      let due = commands.random.below(4) == 0 ? venue.exchange.runningCalls : []
      _ = venue.run(
        due.map { (.edge, .uncross($0)) } + [commands.next(trader.account, trader.key)])
      let broken = venue.exchange.checkInvariants()
      try #require(broken == [], "step \(step)")
      guard step % 20 == 0 else { continue }
      let hash = venue.exchange.stateHash
      venue.exchange = try Exchange(loading: venue.publisher.rows)
      #expect(venue.exchange.stateHash == hash, "step \(step)")
    }
    #expect(try venue.publisher.model.trades(SymbolID(1), fromID: nil, limit: 5).count == 5)
    try InvalidRowTests.read(venue.publisher.rows, venue)
  }
}

private struct ExtremeCommands {
  var random: SeededRandom
  /// The highest price.
  let top: Int64
  var count: Int64 = 0
  let symbol = SymbolID(1)

  mutating func pick<Value>(_ values: [Value]) -> Value {
    values[Int(random.below(Int64(values.count)))]
  }

  /// Issues the whole supply, and sets the highest fees and rebates.
  mutating func setUp(_ accounts: [AccountID]) -> [Command] {
    let assets = [AssetID(1), AssetID(2)]
    var filters = SymbolFilters(
      minPrice: 0, maxPrice: 0, tickSize: 1, minQuantity: 0, maxQuantity: 0, stepSize: 1)
    filters.rules.slippageLimit = pick([10, 5_000])
    let tier = FeeTier(volume: 0, maker: pick([-1, 1]) * Amounts.rateMax, taker: Amounts.rateMax)
    var commands: [Command] = [
      .setSymbolFilters(SetSymbolFilters(symbol: symbol, filters: filters)),
      .setFeeSchedule(FeeSchedule(asset: pick(assets), tiers: [tier])),
      .setDiscount(DiscountSettings(asset: pick(assets), factor: Amounts.rateUnit)),
      .setSymbolDiscount(SetSymbolDiscount(symbol: symbol, isOffered: true)),
    ]
    for account in accounts {
      commands += assets.map {
        .deposit(
          ManualMovement(
            account: account, asset: $0, amount: (1 << 60) - (1 << 52),
            id: "\(account.value)-\($0.value)"))
      }
    }
    return commands
  }

  mutating func next(_ account: AccountID, _ key: KeyID) -> (KeyID, Command) {
    let (side, recent) = (pick(Side.allCases), name(count - random.below(12)))
    let order = order(account, side, pick(OrderType.allCases + [.limit, .limit, .limit]))
    switch random.below(40) {
    case 0:
      let period = CallPeriod(duration: 1_000_000)
      return (.admin, .startAuction(StartAuction(symbol: symbol, period: period)))
    case 1:
      let group = pick([TradeGroupID.none, TradeGroupID(1), TradeGroupID(1)])
      return (.admin, .setTradeGroup(SetTradeGroup(account: account, group: group)))
    case 2:
      return (key, .setAccountDiscount(SetAccountDiscount(account: account, isUsed: side == .buy)))
    case 3, 4:
      let batch = BatchOrders(account: account, symbol: symbol, cancelAll: .empty, orders: [order])
      return (key, .batchOrders(batch))
    case 5...8:
      let amend = AmendOrder(
        account: account, symbol: symbol, orderID: nil, originalClientOrderID: recent,
        quantity: quantity(), clientOrderID: recent)
      return (key, .amendOrder(amend))
    case 9...12:
      let cancel = CancelOrder(
        account: account, symbol: symbol, orderID: nil, originalClientOrderID: recent,
        cancelClientOrderID: .empty, restriction: .none)
      let mode = pick(ReplaceMode.allCases)
      return (key, .cancelReplace(CancelReplace(cancel: cancel, order: order, mode: mode)))
    case 13...22: return (key, .placeOrderList(list(account, side)))
    default: return (key, .placeOrder(order))
    }
  }

  private func name(_ number: Int64) -> ShortText { ShortText("o\(number)") ?? .empty }

  private mutating func price() -> Int64 {
    random.below(20) == 0 ? 1 : top - top / 11 * random.below(6)
  }

  private mutating func quantity() -> Int64 {
    let most = min(1 << 60, Amounts.scaled(1 << 60, times: 100_000_000, over: top) ?? .max)
    return (most >> pick([0, 1, 2, 3, 4, 5, 63])) + random.below(20)
  }

  private mutating func order(_ account: AccountID, _ side: Side, _ type: OrderType) -> PlaceOrder {
    count += 1
    var order = PlaceOrder(
      account: account, symbol: symbol, side: side, type: type,
      timeInForce: pick([.gtc, .gtc, .gtc, .gtc, .ioc, .fok]), quantity: quantity(),
      quoteOrderQuantity: 0, price: type.working == .market ? 0 : price(),
      clientOrderID: name(count),
      selfTradePrevention: pick(SelfTradePrevention.allCases + [.none, .none, .none, .transfer]))
    if type.waitsForPrice {
      order.conditional.trailingDelta = pick([0, 0, 1, TrailingBounds.deltaMax])
      order.conditional.stopPrice = random.below(5) == 0 ? 0 : price()
    }
    if order.mayRest, random.below(4) == 0 {
      order.conditional.icebergQuantity = order.quantity / 3
    }
    if order.price > 0, random.below(8) == 0 { order.conditional.peg = pick(PegPrice.allCases) }
    if type == .market, random.below(2) == 0 {
      (order.quantity, order.quoteOrderQuantity) = (0, 1 << pick([4, 55, 58, 61]))
    }
    return order
  }

  private mutating func list(_ account: AccountID, _ side: Side) -> PlaceOrderList {
    let kind = pick(OrderListKind.allCases)
    let side = kind.passesProceeds ? .sell : side
    var types = [pick(OrderType.allCases)]
    if kind.hasPair {
      types = [pick([.limitMaker, .takeProfit]), pick([.stopLoss, .stopLossLimit])]
    }
    var legs = (side == .sell ? types : types.reversed()).map { order(account, side, $0) }
    for at in legs.indices { legs[at].quantity = kind.passesProceeds ? 0 : legs[0].quantity }
    if kind.hasPendingLegs { legs.insert(order(account, side.opposite, .limit), at: 0) }
    return PlaceOrderList(
      account: account, symbol: symbol, kind: kind, clientListID: name(count), legs: legs)
  }
}
