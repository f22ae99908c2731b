// ReplayLimitTests: the versions at which fixed limits changed. Logs that reach these limits are too large to store.
//
// The versions are literals, so that a changed constant fails too.
// Not here: all other versioned rules (ReplayTests), the sizes of Market's rows (DepthTests, QueryCostTests).

import Schema
import Testing

@testable import Engine
@testable import EngineSupport

@Suite struct ReplayLimitTests {
  private func stop(_ terms: ConditionalTerms, limit: Int64 = 0, id: String) -> Command {
    .placeOrder(
      PlaceOrder(
        account: World.account(1), symbol: World.first, side: .sell,
        type: limit == 0 ? .stopLoss : .stopLossLimit, timeInForce: .gtc, quantity: 100,
        quoteOrderQuantity: 0, price: limit, clientOrderID: World.text(id), conditional: terms))
  }

  @Test(arguments: [18, 19] as [UInt32])
  func `a full call has reserved places from version 19`(version: UInt32) {
    var world = World(version: version)
    let call = StartAuction(symbol: World.first, period: CallPeriod(duration: 1_000_000))
    world.begin(
      World.setUp(accounts: 51) + [.startAuction(call)]
        + (0..<10_000).map { World.limit($0 % 50, .buy, 100, at: 1_000, id: "o\($0)") })
    let rejection = world.run(World.limit(50, .buy, 100, at: 1_000, id: "late")).rejection
    #expect(rejection == (version == 18 ? .auctionFull : nil))
  }

  @Test(arguments: [19, 20] as [UInt32])
  func `a stop takes no place in a call from version 20`(version: UInt32) {
    var world = World(version: version)
    var filters = World.filters()
    filters.rules.volatilityBand = 500
    world.begin(
      World.setUp(filters: filters) + [
        World.limit(0, .buy, 200, at: 10_000, id: "top"), World.market(2, .sell, 100, id: "first"),
        World.limit(0, .buy, 100, at: 9_900, id: "next"),
        World.limit(0, .buy, 100, at: 9_000, id: "far"),
        stop(ConditionalTerms(stopPrice: 9_900), limit: 9_000, id: "stop"),
        World.market(2, .sell, 200, id: "move"),
      ] + (0..<199).map { World.limit(1, .sell, 100, at: 20_000, id: "o\($0)") })
    let rejection = world.run(World.limit(1, .sell, 100, at: 20_000, id: "last")).rejection
    #expect(rejection == (version == 19 ? .auctionFull : nil))
  }

  @Test(arguments: [18, 19] as [UInt32])
  func `a symbol has no limit of trailing stops from version 19`(version: UInt32) {
    var world = World(version: version)
    let terms = ConditionalTerms(trailingDelta: 100)
    world.begin(World.setUp() + (0..<10_000).map { stop(terms, id: "s\($0)") })
    #expect(world.run(stop(terms, id: "last")).rejection == (version == 18 ? .limitReached : nil))
  }

  @Test(arguments: [18, 19] as [UInt32])
  func `networks do not share the limit of pending deposits from version 19`(version: UInt32) {
    var world = World(version: version)
    let rejections = FixedLimitTests.reportTooManyDeposits(&world)
    #expect(
      rejections.suffix(2)
        == (version == 18 ? [.limitReached, .limitReached] : [.pendingDepositsFull, nil]))
  }
}
