// BandRemovalTests: the step from the volatility bands of release 0.6 to the slippage limit.
//
// Not here: the rules of the bands (the stored logs of ReplayTests).

import Engine
import Schema
import Testing

@testable import EngineSupport

@Suite struct BandRemovalTests {
  @Test(
    arguments: [(0, 1_000), (1, 10), (500, 1_000), (25, 50), (9_000, 5_000)] as [(UInt32, UInt32)])
  func `a market gets twice its band as its limit`(band: UInt32, limit: UInt32) throws {
    var world = World(version: 23)
    world.begin(World.setUp() + (band > 0 ? [World.protect(at: 10_000, band: band)] : []))
    let early = world.run(World.slippageLimit(100)).rejection
    world.begin([World.upgrade])
    try world.restart()
    let stored = world.exchange.currentSymbol(World.first)
    let symbol = try #require(stored)
    let late = world.run(World.protect(at: 10_000, band: 500)).rejection
    #expect(symbol.filters.rules.slippageLimit == limit && symbol.filters.rules.volatilityBand == 0)
    #expect(symbol.selfTrade.standard == .expireMaker)
    #expect(early == .behaviourRefused && late == .invalidDefinition)
  }

  @Test(arguments: [
    SelfTradeRules(allowing: [.none, .decrement], standard: .none),
    SelfTradeRules(allowing: SelfTradePrevention.allCases, standard: .expireTaker),
  ])
  func `a chosen default mode stays`(rules: SelfTradeRules) {
    var world = World(version: 23)
    world.begin(
      World.setUp() + [
        .setSelfTradeRules(SetSelfTradeRules(symbol: World.first, rules: rules)), World.upgrade,
      ])
    let kept = world.exchange.currentSymbol(World.first)?.selfTrade
    #expect(kept == rules)
  }

  @Test func `a running halt ends with its auction, and its stop then waits outside the book`()
    throws
  {
    var world = World(version: 23)
    world.begin(
      World.setUp() + [
        World.limit(0, .buy, 200, at: 10_000, id: "a"), World.market(2, .sell, 100, id: "b"),
        World.protect(at: 10_000, band: 500), World.stop(.sell, 300, at: 9_700, id: "stop"),
        World.limit(0, .buy, 100, at: 9_700, id: "c"),
        World.limit(0, .buy, 100, at: 9_000, id: "d"),
        World.market(2, .sell, 200, id: "e"), World.upgrade,
      ])
    try world.restart()
    let calls = world.exchange.runningCalls
    let call = try #require(calls.first)
    world.stamp = call.ends
    world.begin([.uncross(call)])
    let (auction, asks) = (world.trades.map(\.price), world.exchange.queue(.sell, World.first))
    world.begin([World.limit(0, .buy, 200, at: 8_730, id: "f")])
    let (later, open) = (world.trades.map(\.quantity), world.exchange.openOrders)
    #expect(auction == [9_000] && asks == [] && later == [200] && open == 0)
  }
}
