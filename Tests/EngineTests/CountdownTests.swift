// CountdownTests: the limit on countdown cancellations per entry, and the effect of a late
// heartbeat.
// Not here: the full set of cancelled orders (OracleTests, Scenarios/countdown.txt).

import Schema
import TestSupport
import Testing
import Wire

@testable import Engine
@testable import EngineSupport

@Suite struct CountdownTests {
  private static func world(orders: Int, _ bug: EngineBug? = nil) -> World {
    var world = World()
    world.begin()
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

  /// Sessions log on, renew, log out and fall silent at random. The orders must be cancelled exactly when the last
  /// session that has not logged out has expired.
  @Test(arguments: seeds(1...8))
  func `the orders are protected while any protected session exists`(seed: UInt64) throws {
    var world = Self.world(orders: 0)
    world.run(World.countdown(0, 0))
    var random = RandomCommands(seed: seed).random
    var deadlines: [UInt64: Int64] = [:]
    var cancellations = 0
    for step in 0..<300 {
      if world.exchange.orderSlots.open == 0 {
        world.run(World.limit(0, .buy, 100, at: 10_000, id: "o\(step)"))
      }
      let (session, duration) = (
        UInt64(random.pick(1...3)), random.chance(30) ? 0 : Int64(5_000_000)
      )
      #expect(world.run(World.countdown(0, duration, session: session)) == .done)
      deadlines[session] = duration == 0 ? nil : world.stamp + duration
      world.collect()
      world.exchange = try Exchange(loading: world.rows)
      world.stamp += random.pick(0...4) * 1_000_000
      world.passTime()
      let (now, open) = (world.stamp, world.exchange.orderSlots.open)
      let hasExpired = deadlines.values.max().map { $0 <= now } ?? false
      #expect(open == (hasExpired ? 0 : 1), "seed \(seed) step \(step)")
      deadlines = deadlines.filter { $0.value > now }
      if hasExpired { cancellations += 1 }
    }
    #expect(cancellations > 5)
  }

  @Test func `the long countdown of a dead session does not delay that of its successor`() {
    var world = Self.world(orders: 1)
    world.run(World.countdown(0, 0))
    world.run(World.countdown(0, 180_000_000, session: 1))
    world.stamp += 1
    world.run(World.countdown(0, 15_000_000, session: 2))
    world.stamp += 15_000_000
    world.passTime()
    #expect(Self.closed(world.lastEvents) == 1)
  }

  @Test func `one account cannot exhaust the countdown capacity`() throws {
    var countdowns = Countdowns()
    for symbol in 0..<Countdowns.perAccountMax {
      #expect(countdowns.hasCapacity(for: AccountIndex(1)))
      countdowns.add(Countdown(deadline: 5, account: AccountIndex(1), symbol: SymbolIndex(symbol)))
    }
    #expect(!countdowns.hasCapacity(for: AccountIndex(1)))
    #expect(countdowns.hasCapacity(for: AccountIndex(2)))
    countdowns.remove(try #require(countdowns.first))
    #expect(countdowns.hasCapacity(for: AccountIndex(1)))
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
  func `a countdown is rejected if too long, or for another account`() {
    var world = Self.world(orders: 0)
    #expect(world.run(World.countdown(0, -1)).rejection == .invalidDefinition)
    #expect(
      world.run(World.countdown(0, SetCountdown.durationMax + 1)).rejection == .invalidDefinition)
    #expect(world.run(World.countdown(0, 1, SymbolID(9))).rejection == .symbolUnknown)
    let other = world.run(World.countdown(0, 1), key: World.key(of: World.account(1)))
    #expect(other.rejection == .permissionMissing)
    #expect(world.run(World.countdown(0, 1), key: .admin).rejection == .permissionMissing)
  }
}
