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
    _ = try Self.order(.sell, .market, 100, world, at: others[0])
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
}
