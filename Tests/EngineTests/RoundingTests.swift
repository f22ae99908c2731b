// RoundingTests: buyers choose tiny fills, in a market where one step is worth about one unit of the quote asset.

import Engine
import Schema
import TestSupport
import Testing
import Wire

@Suite struct RoundingTests {
  private static let unit: Int64 = 10_000

  /// The exact value and the quote amount of an order's fills, both in ten-thousandths of a unit.
  private struct Total {
    var exact: Int64 = 0
    var paid: Int64 = 0
  }

  private func command(_ number: Int, _ open: [OrderView], _ random: inout SeededRandom) -> Command
  {
    if random.chance(12), let view = open.randomElement(using: &random) {
      return .amendOrder(
        AmendOrder(
          account: view.account, symbol: view.symbol, orderID: view.id,
          originalClientOrderID: .empty,
          quantity: view.executed + view.extras.prevented + random.pick(1...3),
          clientOrderID: view.clientOrderID))
    }
    let side: Side = random.chance(85) ? .buy : .sell
    let isLarge = random.chance(side == .buy ? 8 : 60)
    var order = PlaceOrder(
      account: World.account(Int(random.pick(0...2))), symbol: World.first, side: side,
      type: .limit,
      timeInForce: .gtc, quantity: isLarge ? random.pick(300...1_500) : random.pick(1...4),
      quoteOrderQuantity: 0,
      price: random.pick(19_985...19_999), clientOrderID: World.text("o\(number)"))
    order.selfTradePrevention = random.chance(20) ? .decrement : SelfTradePrevention.none
    switch random.pick(1...10) {
    case 1: (order.type, order.price) = (.market, 0)
    case 2:
      (order.type, order.price, order.quoteOrderQuantity, order.quantity) = (
        .market, 0, order.quantity * 2, 0
      )
    case 3...6 where isLarge:
      order.conditional.icebergQuantity =
        random.chance(50) ? random.pick(15...30) : random.pick(251...260)
      if random.chance(30) { (order.conditional.peg, order.price) = (.primary, 0) }
    default: break
    }
    return .placeOrder(order)
  }

  /// Returns the orders that rounding has cost too much.
  private func victims(seed: UInt64, bug: EngineBug? = nil) throws -> [OrderID] {
    var world = World()
    var random = SeededRandom(test: seed)
    world.begin()
    world.exchange.injector = BugInjector(bug)
    var (sold, bought) = ([OrderID: Total](), [OrderID: Total]())
    for step in 0..<1_500 {
      world.stamp += 100_000
      if step % 300 == 200 {
        world.run(
          .startAuction(StartAuction(symbol: World.first, period: CallPeriod(duration: 5_000_000))))
      } else if let call = world.exchange.runningCalls.first, call.ends <= world.stamp {
        world.run(.uncross(call))
      } else {
        world.run(
          command(step, step % 4 == 0 ? world.exchange.queue(.buy, World.first) : [], &random))
      }
      for case .trade(let trade) in world.lastEvents {
        let (buy, sell) =
          trade.buyerIsMaker ? (trade.maker, trade.taker) : (trade.taker, trade.maker)
        for total in [
          (\Total.exact, trade.price * trade.quantity), (\.paid, trade.quoteQuantity * Self.unit),
        ] {
          sold[sell.id, default: Total()][keyPath: total.0] += total.1
          bought[buy.id, default: Total()][keyPath: total.0] += total.1
        }
      }
    }
    let broken = world.exchange.checkInvariants()
    try #require(broken == [] && sold.count > 50, "seed \(seed)")
    return sold.filter { $1.exact - $1.paid > $1.exact / 500 + Self.unit }.map(\.key)
      + bought.filter { $1.paid - $1.exact >= Self.unit }.map(\.key)
  }

  @Test(arguments: seeds(1...12))
  func `a seller loses at most a five-hundredth plus one unit, and a buyer less than one unit`(
    seed: UInt64
  ) throws {
    #expect(try victims(seed: seed) == [])
  }

  @Test func `a fill that rounds up does not lift the reference price`() {
    var filters = World.filters()
    filters.rules.percentPrice = PriceBand(up: 12_000, down: 8_000)
    var world = World()
    world.begin(
      World.setUp(filters: filters) + [
        World.limit(0, .buy, 10, at: 1_000, id: "a"),
        World.limit(1, .sell, 20, at: 1_000, id: "b", .ioc),
        World.limit(0, .buy, 11, at: 1_000, id: "c"),
        World.limit(1, .sell, 20, at: 1_000, id: "d", .ioc),
      ])
    // The fills were worth 2.1 units and cost 3.
    #expect(world.run(World.limit(0, .buy, 100, at: 1_000, id: "e")).placed != nil)
  }

  @Test func `sellers lose more if tiny fills round down`() throws {
    #expect(try victims(seed: 1, bug: .dustRoundsDown) != [])
  }
}
