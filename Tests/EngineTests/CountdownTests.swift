// CountdownTests: the limit on countdown cancellations per entry, and the effect of a late
// heartbeat.
// Not here: the full set of cancelled orders (OracleTests, Scenarios/countdown.txt).

import Schema
import Testing
import Wire

@testable import Engine

@Suite struct CountdownTests {
  private static func world(orders: Int, _ bug: EngineBug? = nil) -> World {
    var world = World()
    world.begin(World.setUp() + [.setBehaviour(SetBehaviour(version: Behaviour.newest))])
    for number in 0..<orders {
      let symbol = number % 2 == 0 ? World.first : World.second
      world.run(World.limit(0, .buy, 100, at: 10_000, id: "o\(number)", symbol: symbol))
    }
    world.run(World.countdown(0, 1_000_000))
    world.exchange.injector = BugInjector(bug)
    return world
  }

  private static func closed(_ events: [Event]) -> Int {
    events.count { if case .orderClosed = $0 { true } else { false } }
  }

  @Test func `one entry cancels a bounded number of orders, and later entries cancel the rest`()
    throws
  {
    var world = Self.world(orders: 10)
    world.exchange.countdownCancelsMax = 4
    world.stamp += 1_000_000
    var closed: [Int] = []
    while let next = world.exchange.nextCountdown, next <= world.stamp {
      // Neither a late heartbeat nor a new order changes the pending cancellations.
      world.passTime()
      closed.append(Self.closed(world.lastEvents))
      world.run(World.limit(0, .buy, 100, at: 9_000, id: "new\(closed.count)"))
      if closed.count == 1 { world.run(World.countdown(0, 60_000_000)) }
      let hash = world.collect()
      world.exchange = try Exchange(loading: world.rows)
      world.exchange.countdownCancelsMax = 4
      let loaded = world.exchange.stateHash
      #expect(loaded == hash)
      try #require(closed.count < 20)
    }
    #expect(closed.reduce(0, +) == 10)
    #expect(closed.allSatisfy { $0 <= 4 })
    let (next, open) = (world.exchange.nextCountdown, world.exchange.orderSlots.open)
    #expect(next == world.stamp + 60_000_000)
    #expect(open == closed.count)
    let broken = world.exchange.checkInvariants()
    #expect(broken.isEmpty)
  }

  @Test func `one account cannot exhaust the countdown capacity`() throws {
    var countdowns = Countdowns()
    for symbol in 0..<Countdowns.perAccountMax {
      #expect(countdowns.hasCapacity(for: 1))
      countdowns.add(Countdown(deadline: 5, account: 1, symbol: symbol))
    }
    #expect(!countdowns.hasCapacity(for: 1))
    #expect(countdowns.hasCapacity(for: 2))
    countdowns.remove(try #require(countdowns.first))
    #expect(countdowns.hasCapacity(for: 1))
  }

  @Test func `a countdown that skips orders is detected`() {
    for bug in [nil, EngineBug.countdownSkipsSymbols] {
      var world = Self.world(orders: 6, bug)
      world.stamp += 1_000_000
      world.passTime()
      let open = world.exchange.orderSlots.open
      #expect((open == 0) == (bug == nil))
    }
  }

  @Test
  func `a countdown is rejected if too long, for another account, or below its behaviour version`()
  {
    var world = Self.world(orders: 0)
    #expect(world.run(World.countdown(0, -1)).rejection == .invalidDefinition)
    #expect(
      world.run(World.countdown(0, SetCountdown.durationMax + 1)).rejection == .invalidDefinition)
    #expect(world.run(World.countdown(0, 1, SymbolID(9))).rejection == .symbolUnknown)
    let other = world.run(World.countdown(0, 1), key: World.key(of: World.account(1)))
    #expect(other.rejection == .permissionMissing)
    #expect(world.run(World.countdown(0, 1), key: .admin).rejection == .permissionMissing)
    var old = World()
    old.begin()
    #expect(old.run(World.countdown(0, 1)).rejection == .levelRefused)
  }
}
