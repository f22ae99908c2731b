// CommissionTests: expiry of commission terms and the state that remains afterwards.

import Engine
import Schema
import Testing

@testable import EngineSupport

@Suite struct CommissionTests {
  private static func terms(_ commission: Commission) -> Command {
    .setCommission(
      AccountCommission(account: World.account(0), symbol: World.first, commission: commission))
  }

  @Test func `removed commission rates leave nothing in memory or in rows`() throws {
    var world = World()
    world.begin()
    // Every command adds to the audit log.
    func state() -> [[UInt8]: [UInt8]] {
      world.collect()
      return world.rows.rows.filter { $0.key[0] != RowKind.trail }
    }
    let before = state()
    #expect(world.run(Self.terms(.ended)) == .done)
    #expect(state() == before)
    let own = Commission(standard: CommissionRates(maker: 1, taker: 2))
    #expect(world.run(Self.terms(own)) == .done)
    #expect(state() != before)
    #expect(world.run(Self.terms(.ended)) == .done)
    #expect(state() == before)
    #expect(world.exchange.currentCommission(World.account(0), World.first) == nil)
    let hash = world.collect()
    let rebuilt = try Exchange(loading: world.rows, horizon: .standard)
    #expect(rebuilt.stateHash == hash && world.rows.hash == hash)
  }
}
