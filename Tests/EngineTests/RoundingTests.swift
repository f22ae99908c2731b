// RoundingTests: traders choose tiny fills (guarantee 7), in a market where a step is worth about one quote unit.

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

@Suite struct RoundingTests {
  private static let unit: Int64 = 10_000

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
    let side: Side = random.chance(50) ? .buy : .sell
    let isLarge = random.chance(15)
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

  /// Returns the kinds of wrong rounding that a run shows.
  private func faults(seed: UInt64, bug: EngineBug? = nil) throws -> Set<String> {
    var world = World()
    var random = SeededRandom(test: seed)
    world.begin()
    world.exchange.injector = BugInjector(bug)
    var (faults, fees) = (Set<String>(), [OrderID: (exact: Int64, paid: Int64)]())
    var losses = [OrderID: (all: Int64, allowed: Int64)]()
    for step in 0..<1_500 {
      world.stamp += 100_000
      if step % 50 == 0, bug == nil {
        try world.restart()
        // Queries read the same rows, and must skip the fractions.
        for (key, value) in world.rows.rows where key[0] == RowKind.openOrder {
          _ = try EngineRows.decodeOpenOrder(key: key, value: value)
        }
      }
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
        let exact = trade.price * trade.quantity
        let loss = (trade.quoteQuantity * Self.unit - exact) * (trade.buyerIsMaker ? -1 : 1)
        var sum = losses[trade.taker.id] ?? (0, 2 * Self.unit)
        (sum.all, sum.allowed) = (sum.all + loss, sum.allowed + exact / 500)
        losses[trade.taker.id] = sum
        // A maker can lose only in its last fill, and a taker never gains in total.
        if abs(loss) >= Self.unit || loss < 0 && trade.maker.status != .filled || sum.all < 0 {
          faults.insert("amount")
        }
        if sum.all > sum.allowed { faults.insert("dust") }
        for (view, fee) in [(trade.maker, trade.makerFee), (trade.taker, trade.takerFee)] {
          let isMaker = view.id == trade.maker.id || step % 300 == 250
          let received = view.side == .buy ? trade.quantity : trade.quoteQuantity
          var total = fees[view.id] ?? (0, 0)
          total.exact += received * (isMaker ? view.makerRate : view.takerRate)
          total.paid += fee
          fees[view.id] = total
          if total.paid != (total.exact + 99_999_999) / 100_000_000 { faults.insert("commission") }
        }
      }
    }
    try #require(fees.count > 200, "seed \(seed)")
    return faults
  }

  @Test(arguments: seeds(1...12))
  func `amounts round against the taker, and each order's commission rounds up once`(seed: UInt64)
    throws
  {
    #expect(try faults(seed: seed) == [])
  }

  @Test(arguments: [
    (EngineBug.amountRoundsDown, "amount"), (.dustUnrepaid, "dust"), (.feeRoundsDown, "commission"),
  ])
  func `the run finds an injected bug`(bug: EngineBug, fault: String) throws {
    #expect(try faults(seed: 1, bug: bug).contains(fault))
  }

  @Test(arguments: [Side.buy, .sell])
  func `tiny orders take less than one unit from a waiting stop`(side: Side) throws {
    var world = World()
    world.begin(
      World.setUp(makerRate: 0, takerRate: 0) + [
        World.stop(side, 100, at: 10_000, id: "stop"),
        World.limit(0, .buy, 10, at: 10_000, id: "a"),
        World.limit(2, .sell, 10, at: 10_000, id: "b"),
      ])
    let price: Int64 = side == .buy ? 10_500 : 9_500
    var total: Int64 = 0
    for number in 0..<50 {
      try world.restart()
      world.run(World.limit(0, side.opposite, 2, at: price, id: "tiny\(number)"))
      total += world.trades.map(\.quoteQuantity).reduce(0, +)
    }
    #expect(total == price / 100)
  }

  @Test(arguments: [5_002, 5_005] as [Int64])
  func `a buyer's funds need to cover only the order's value`(funds: Int64) {
    var world = World()
    let deposits = [(0, World.base, 10_000), (1, World.quote, funds)].map {
      account, asset, amount in
      Command.deposit(
        ManualMovement(
          account: World.account(account), asset: asset, amount: amount, id: "d\(account)"))
    }
    world.begin(
      World.setUp(funds: 0) + deposits
        + (0..<5).map { World.limit(0, .sell, 1_000, at: 10_003, id: "a\($0)") }
        + [World.limit(1, .buy, 5_000, at: 10_003, id: "b")])
    let (paid, left) = (world.trades.map(\.quoteQuantity), world.balance(1, World.quote))
    #expect(paid.count == 5 && paid.reduce(0, +) == funds && left == (0, 0))
  }

  @Test func `a fill that rounds to nothing does not lower the reference price`() throws {
    var filters = World.filters()
    filters.rules.percentPrice = PriceBand(up: 12_000, down: 8_000)
    var world = World()
    world.begin(
      World.setUp(filters: filters) + [
        World.limit(0, .buy, 1_000, at: 9_500, id: "a"),
        World.limit(0, .sell, 1_000, at: 9_600, id: "b"),
        World.market(1, .sell, 1, id: "c"), World.market(1, .sell, 2, id: "d"),
      ])
    try world.restart()
    // The fills were worth 2.85 units and brought 1.
    #expect(world.run(World.limit(0, .buy, 100, at: 9_400, id: "e")).placed != nil)
  }

  @Test func `a fill that rounds up does not lift the reference price`() {
    var filters = World.filters()
    filters.rules.percentPrice = PriceBand(up: 12_000, down: 8_000)
    var world = World()
    world.begin(
      World.setUp(filters: filters) + [
        World.limit(0, .sell, 21, at: 1_000, id: "a"),
        World.limit(1, .buy, 10, at: 1_000, id: "b", .ioc),
        World.limit(1, .buy, 11, at: 1_000, id: "c", .ioc),
      ])
    // The fills were worth 2.1 units and cost 3.
    #expect(world.run(World.limit(0, .buy, 100, at: 1_000, id: "e")).placed != nil)
  }
}
