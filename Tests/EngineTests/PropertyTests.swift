// PropertyTests: properties that hold after every random command, each with an injected bug that
// violates it. Also covers snapshots and quarantine.

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

@Suite struct PropertyTests {
  /// Runs a stream with a bug injected after the setup. Returns the violated properties.
  static func violations(
    _ seed: UInt64, _ bug: EngineBug?, steps: Int = 400, movements: Int64 = 8
  ) throws -> [Int: String] {
    var run = PropertyRun()
    run.world.exchange.injector = BugInjector(bug)
    run.world.exchange.injectedSymbol = World.first
    var commands = RandomCommands(seed: seed)
    for step in 0..<4 * steps {
      if step >= steps, bug != .none || run.trades >= 20 && run.rebates > 0 { break }
      run.world.stamp += commands.pause()
      run.run(commands.random.chance(movements) ? commands.movement() : commands.next())
      if commands.random.chance(4), let cancel = run.cancellation(commands.random.next()) {
        run.run(cancel)
      }
      if step % 10 == 0 { try run.checkHolds() }
    }
    if bug == .none, run.trades < 20 || run.paidSo == 0 || run.rebates == 0 {
      return [0: "a stream without trades, discounts or rebates tests nothing"]
    }
    return run.violated
  }

  @Test(arguments: seeds(1...20))
  func `every property holds after every command`(seed: UInt64) throws {
    let violated = try Self.violations(seed, .none)
    #expect(violated.isEmpty, "seed \(seed)")
  }

  @Test(arguments: [
    (EngineBug.feeLost, 1), (.feeLost, 17), (.cancelKeepsHold, 3), (.holdKept, 3),
    (.tradeIDSkips, 5), (.stepIgnored, 6), (.bookCrossed, 7), (.cancelReportedTwice, 9),
    (.cancelRefused, 10), (.fokPartial, 15), (.overspends, 15), (.depositForgotten, 19),
    (.rangeIgnored, 25), (.statusIgnored, 26), (.countsNotLowered, 27), (.failedIsPosted, 28),
    (.discountUntaken, 17), (.discountOnTax, 33), (.rebateUnpaid, 17),
  ])
  func `an injected bug violates its property`(bug: EngineBug, property: Int) throws {
    var found = false
    for seed in 1...40 where !found {
      found =
        try Self.violations(UInt64(seed), bug, movements: property == 28 ? 80 : 8)[property]
        != nil
    }
    #expect(found, "\(bug) was not seen by property \(property)")
  }

  @Test func `a taker whose commission uses its own order's funds traps`() async {
    await #expect(processExitsWith: .failure) {
      Self.spendAll(.discountPromised)
    }
    Self.spendAll(.none)
  }

  // An account spends all of its 10,000 units of the discount asset in two trades.
  private static func spendAll(_ bug: EngineBug?) {
    var world = World()
    world.begin(World.setUp(accounts: 2, funds: 10_000))
    for command: Command in [
      .setDiscount(DiscountSettings(asset: World.quote, factor: 50_000_000)),
      .setSymbolDiscount(SetSymbolDiscount(symbol: World.first, isOffered: true)),
      .setAccountDiscount(SetAccountDiscount(account: World.account(0), isUsed: true)),
      World.limit(1, .buy, 10, at: 9_999, id: "bid"),
      World.limit(1, .sell, 5_000, at: 10_000, id: "a"),
      World.limit(1, .sell, 5_000, at: 10_000, id: "b"),
    ] {
      #expect(world.run(command).rejection == nil)
    }
    world.exchange.injector = BugInjector(bug)
    let placed = world.run(World.market(0, .buy, 10_000, id: "c")).placed
    #expect(placed?.fills.map(\.commissionAsset) == [World.base, World.base])
    #expect(world.balance(0, World.quote).free == 0)
  }

  @Test func `an overdrawn account traps`() async {
    await #expect(processExitsWith: .failure) {
      var run = PropertyRun()
      run.world.exchange.injector = BugInjector(.overdraft)
      run.run(
        .withdraw(
          ManualMovement(account: World.account(0), asset: World.quote, amount: 60_001, id: "x")))
    }
  }

  @Test(arguments: seeds(1...6))
  func `replicas that collect rows at different times have the same hash, unless one has a bug`(
    seed: UInt64
  ) {
    var worlds: [UInt128] = []
    for (often, bug) in [(true, EngineBug?.none), (false, nil), (false, .tradeIDSkips)] {
      var world = World()
      world.begin(World.setUp(accounts: 4, funds: 60_000))
      world.exchange.injector = BugInjector(bug)
      var commands = RandomCommands(seed: seed)
      for _ in 0..<500 {
        world.stamp += commands.pause()
        world.run(commands.next())
        if often { world.collect() }
      }
      worlds.append(world.collect())
    }
    #expect(worlds[0] == worlds[1] && worlds[0] != worlds[2], "seed \(seed)")
  }

  @Test func `a fault rejects its command on all replicas and halts only its symbol`() throws {
    var hashes: Set<UInt128> = []
    for collects in [true, false] {
      var world = World()
      world.begin()
      world.run(World.limit(0, .sell, 100, at: 10_000, id: "a"))
      if collects { world.collect() }
      world.exchange.injector = BugInjector(.fault)
      world.exchange.injectedSymbol = World.first
      #expect(
        world.run(World.limit(1, .buy, 50, at: 10_000, id: "b")).rejection == .engineFault)
      #expect(world.lastEvents.count == 1, "the symbol is halted, and nothing else happened")
      world.exchange.injector = BugInjector()
      #expect(
        world.run(World.limit(1, .buy, 50, at: 10_000, id: "c")).rejection == .marketClosed)
      let other = World.limit(1, .buy, 100, at: 10_000, id: "d", symbol: World.second)
      #expect(world.run(other).placed != nil)
      #expect(world.run(World.cancel(0, order: 1)).cancelled != nil)
      #expect(world.exchange.checkInvariants().isEmpty)
      world.run(.setSymbolStatus(SetSymbolStatus(symbol: World.first, status: .trading)))
      #expect(world.run(World.limit(1, .buy, 50, at: 10_000, id: "b")).placed != nil)
      hashes.insert(world.collect())
    }
    #expect(hashes.count == 1)
  }
}
