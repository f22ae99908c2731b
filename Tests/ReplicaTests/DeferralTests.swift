// DeferralTests: triggered stops and a waiting order, across a failover and a retry.
//
// Not here: which requests wait (EngineTests' WorkBudgetTests).

import Schema
import TestSupport
import Testing

@testable import Replica
@testable import Simulator

@Suite struct DeferralTests {
  private static func order(
    _ side: Side, _ type: OrderType, _ quantity: Int64, _ world: World, at node: SimNode
  ) throws -> Int {
    var order = PlaceOrder(
      account: Venue.accounts[0].account, symbol: Venue.symbol, side: side, type: type,
      timeInForce: .gtc,
      quantity: quantity, quoteOrderQuantity: 0, price: type == .limit ? 95 : 0,
      clientOrderID: try #require(ShortText("o\(world.operations.count)")))
    order.selfTradePrevention = SelfTradePrevention.none
    if type == .stopLoss { order.conditional.stopPrice = 96 }
    return world.ask(.placeOrder(order), within: 60_000_000, at: node)
  }

  @Test(arguments: seeds(1...4))
  func `a new leader finishes the stops, and then runs the waiting order once`(seed: UInt64) throws
  {
    var swarm = Swarm.calm
    swarm.batching.work.entry = 2
    let world = try World.serving(seed, swarm)
    let leader = try #require(world.leader)
    let others = world.nodes.filter { $0 !== leader }
    _ = try Self.order(.buy, .limit, 100_000, world, at: others[0])
    for _ in 0..<100 { _ = try Self.order(.sell, .stopLoss, 100, world, at: others[0]) }
    _ = try Self.order(.sell, .limit, 100, world, at: others[0])
    let late = try Self.order(.sell, .market, 100, world, at: others[0])
    let id = try #require(world.operations[late].request?.header.requestID)
    try #require(
      world.run(upTo: 5_000_000) {
        others[1].boot?.coordinator.machine.exchange.isDeferred(id) == true
      })

    world.crash(leader)
    world.submit(late, at: others[1])
    try #require(world.run(upTo: 9_000_000) { world.outcomes(late).count == 2 })
    let trades = world.outcomes(late).map {
      if case .reply(.placed(let placed), _, _) = $0 {
        placed.fills.map(\.trade)
      } else {
        [TradeID]()
      }
    }
    #expect(trades == [[TradeID(102)], [TradeID(102)]])

    world.start(leader)
    try #require(world.run(upTo: 20_000_000) { world.isServing })
    world.run(2_000_000)
    #expect(world.nodes.map { $0.boot?.coordinator.machine.exchangeOpenOrders } == [1, 1, 1])
    #expect(Set(world.nodes.map { $0.boot?.coordinator.stateHash }).count == 1)
    #expect(world.violations == [])
  }

  @Test func `a mass quote whose cancels have run gets its reply after its deadline`() throws {
    var swarm = Swarm.calm
    swarm.batching.work.entry = 2
    let world = try World.serving(1, swarm)
    let node = try #require(world.leader)
    _ = try Self.order(.buy, .limit, 100_000, world, at: node)
    for _ in 0..<100 { _ = try Self.order(.sell, .stopLoss, 100, world, at: node) }
    _ = try Self.order(.sell, .limit, 100, world, at: node)
    let taker = PlaceOrder(
      account: Venue.accounts[1].account, symbol: Venue.symbol, side: .sell, type: .market,
      timeInForce: .gtc, quantity: 100, quoteOrderQuantity: 0, price: 0,
      clientOrderID: try #require(ShortText("late")))
    var quote = BatchOrders(account: taker.account, symbol: taker.symbol, orders: [taker])
    quote.cancelAll = ShortText("all")
    let late = world.ask(.batchOrders(quote), by: Venue.accounts[1].key, within: 100_000, at: node)
    try #require(world.run(upTo: 9_000_000) { !world.outcomes(late).isEmpty })
    let replies = world.outcomes(late).map {
      if case .reply(.batch(_, let orders), _, _) = $0 { orders } else { [Reply]() }
    }
    #expect(replies == [[.rejected(.deadlinePassed)]])
    #expect(world.violations == [])
  }
}
