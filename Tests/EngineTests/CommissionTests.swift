// CommissionTests: expiry of commission terms and the state that remains afterwards.

import Engine
import Schema
import Testing

@Suite struct CommissionTests {
  private static func terms(_ commission: Commission) -> Command {
    .setCommission(
      AccountCommission(account: World.account(0), symbol: World.first, commission: commission))
  }

  @Test func `removed commission rates leave nothing in memory or in rows`() throws {
    var world = World()
    world.begin()
    world.run(.setBehaviour(SetBehaviour(version: Behaviour.endedTerms)))
    let before = world.collect()
    #expect(world.run(Self.terms(.ended)) == .done)
    #expect(world.collect() == before)
    let own = Commission(standard: CommissionRates(maker: 1, taker: 2))
    #expect(world.run(Self.terms(own)) == .done)
    #expect(world.collect() != before)
    #expect(world.run(Self.terms(.ended)) == .done)
    #expect(world.collect() == before)
    #expect(world.rows.hash == before)
    let rebuilt = try Exchange(loading: world.rows, horizon: .standard)
    #expect(rebuilt.stateHash == before)
  }

  @Test
  func `removing commission rates is rejected below its behaviour version, as in older binaries`() {
    var world = World()
    world.begin()
    world.run(.setBehaviour(SetBehaviour(version: Behaviour.endedTerms - 1)))
    world.run(Self.terms(Commission(standard: .none)))
    let before = world.collect()
    #expect(world.run(Self.terms(.ended)).rejection == .invalidDefinition)
    #expect(world.collect() == before)
  }
}
