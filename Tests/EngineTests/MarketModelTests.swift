// MarketModelTests: compares the engine with the naive engine while operators change, halt, reopen and delist markets.

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

/// One seeded run of both engines.
private struct MarketRun: ~Copyable {
  private static let limits = OrderLimits(per10Seconds: 1_000, perDay: 1_000_000)
  /// The reasons for which an accepted order may fail on activation. All depend on the market or on the account.
  private static let marketReasons: Set<Rejection> = [
    .insufficientBalance, .wouldTakeImmediately, .liquidityTooLowForPeg, .auctionSelfTrade,
  ]

  private var world = World(horizon: OracleTests.horizon)
  private var naive = NaiveExchange(horizon: OracleTests.horizon)
  private var commands: RandomCommands
  private let (seed, bug): (UInt64, EngineBug?)
  /// Whether the prices are so far apart that the marks lag.
  private let isWild: Bool
  private var clock = SeededRandom(test: 0)
  /// The situations that the run has reached.
  private(set) var reached: Set<String> = []

  init(seed: UInt64, isWild: Bool = false, bug: EngineBug? = nil) {
    (self.isWild, clock) = (isWild, SeededRandom(test: seed))
    (self.seed, self.bug, commands) = (seed, bug, RandomCommands(seed: seed, clientIDs: 4_000))
    var filters = World.filters(tick: 10, step: 10)
    filters.averagePriceMinutes = UInt32(seed % 3 * 5)
    let funds: Int64 = seed % 4 == 0 ? (isWild ? 900 : 6_000) : 400_000
    world.begin(
      World.setUp(accounts: 4, funds: funds, filters: filters, limits: Self.limits)
        + World.bridge(accounts: 4, funds: funds, filters: filters))
    naive.mirror(world.rows, limits: Self.limits)
    (commands.symbols, commands.position) = (3, funds)
  }

  mutating func run() throws {
    for step in 0..<1_000 {
      let place = "seed \(seed) step \(step)"
      if step % 37 == 0 { try reload(place) }
      try pass(commands.pause(), place)
      for _ in 0..<(isWild && clock.chance(10) ? 3 : 0) { try pass(clock.pick(1...700_000), place) }
      // A longer pause is an outage, after which no call ends.
      for _ in 0..<(clock.chance(4) ? 31 : 0) { try pass(4_000_000, place) }
      let command = next(step)
      let before = naive
      let (hash, reply) = (world.collect(), world.run(command))
      try #require(reply == naive.apply(command, world.stamp), "\(place): \(command)")
      if let reason = reply.rejection {
        reached.insert("\(reason)")
        try #require(world.lastEvents.isEmpty && world.collect() == hash, "\(place)")
      }
      try check(before, place, isIndicated: false)
      world.stamp += 1
    }
  }

  /// Applies empty entries until no work is left at the new time.
  private mutating func pass(_ time: Int64, _ place: String) throws {
    world.stamp += time
    repeat {
      let before = naive
      world.passTime()
      naive.passTime(world.stamp)
      try check(before, place, isIndicated: true)
    } while world.exchange.nextDeadline == 0
  }

  private mutating func next(_ step: Int) -> Command {
    if step < 5 { return commands.discount(step) }
    if isWild, seed % 4 == 2, let command = withdrawalBehindStop(step) { return command }
    let symbols = naive.symbols.map(\.info)
    for symbol in symbols where symbol.status != .trading && commands.random.chance(10) {
      return commands.reopening(symbol, world.stamp)
    }
    return commands.random.chance(10)
      ? commands.operation(symbols, world.stamp) : commands.trading(naive, spread: isWild ? 15 : 1)
  }

  /// Withdraws the free funds of an account with a BUY stop, so that it cannot pay more than its trigger price.
  private func withdrawalBehindStop(_ step: Int) -> Command? {
    for symbol in naive.symbols {
      for view in symbol.orders.map(\.view)
      where view.side == .buy && view.type.isParked && view.type.working == .market {
        guard case let free = Int64(naive.free(view)), free > 0, step % 3 == 0 else { continue }
        return .withdraw(
          ManualMovement(
            account: view.account, asset: naive.held(view).asset, amount: free, id: "all\(step)"))
      }
    }
    return nil
  }

  private mutating func reload(_ place: String) throws {
    let (hash, deadline) = (world.collect(), world.exchange.nextDeadline)
    world.exchange = try Exchange(loading: world.rows, horizon: OracleTests.horizon)
    world.exchange.injector = BugInjector(bug)
    let isSame = world.exchange.stateHash == hash && world.exchange.nextDeadline == deadline
    try #require(isSame, "\(place)")
  }

  private mutating func check(_ before: NaiveExchange, _ place: String, isIndicated: Bool) throws {
    let (events, broken) = (world.lastEvents, world.exchange.checkInvariants())
    try #require(broken == [], "\(place)")
    try OracleTests().expectSameEvents(events, &naive, before, place)
    world.collect()
    for (old, new) in zip(before.symbols, naive.symbols) {
      let (info, filters) = (new.info, new.info.filters)
      let stored = world.exchange.currentSymbol(info.id)
      try #require(stored == info, "\(place)")
      try #require(
        new.orders.allSatisfy {
          $0.view.price % filters.tickSize == 0 && $0.left % Int128(filters.stepSize) == 0
        },
        "\(place)")
      if !old.info.status.takesOrders, !info.status.takesOrders {
        try #require(new.nextTrade == old.nextTrade, "\(place)")
      }
      if isIndicated, let row = world.rows.row(EngineRows.indicationKey(info.id)) {
        let (indication, stamp) = (try EngineRows.decodeIndication(value: row), world.stamp)
        try #require(stamp - indication.time < 1_000_000, "\(place)")
        // Countdowns cancel their orders, and stops join the call, after the indication.
        if indication.time == stamp, new.orders.map(\.state) == old.orders.map(\.state) {
          try #require(indication == new.clearing(stamp).result, "\(place)")
        }
      }
      note(old, new, events)
    }
    let reasons = naive.symbols.flatMap(\.disarmedBy)
    try #require(Self.marketReasons.isSuperset(of: reasons), "\(place)")
  }

  private mutating func note(_ old: NaiveSymbol, _ new: NaiveSymbol, _ events: [Event]) {
    if old.info.status == .auction, new.info.status == .trading {
      reached.insert(old.clearing(0).rule)
    }
    if old.info.filters.tickSize > new.info.filters.tickSize, !new.orders.isEmpty {
      reached.insert("finer")
    }
    if old.info.filters.tickSize < new.info.filters.tickSize { reached.insert("coarser") }
    noteProtection(old, new, events)
    for case .orderTriggered(let view) in events where view.symbol == new.info.id {
      if view.quantity < new.info.filters.minQuantity {
        reached.insert("triggered outside the filters")
      }
    }
    for case .orderClosed(let view, _) in events where view.expiryReason == .exchangeCanceled {
      reached.insert(view.extras.list == .none ? "delisted order" : "delisted list")
    }
  }

  private mutating func noteProtection(_ old: NaiveSymbol, _ new: NaiveSymbol, _ events: [Event]) {
    if new.hasCalledStops { reached.insert("called stop") }
    let unfilled = old.orders.filter { $0.state == .unfilled }.map(\.view.id)
    for event in events {
      switch event {
      case .orderClosed(let view, _): reached.insert("\(view.expiryReason)")
      case .orderTriggered(let view) where view.symbol == new.info.id && view.type.isParked:
        if events.first == event, old.info.status == .trading {
          reached.insert("triggered by time")
        }
      case .trade(let trade) where trade.symbol == new.info.id:
        if unfilled.contains(trade.taker.id) { reached.insert("unfilled \(trade.taker.side)") }
        if old.info.status == .auction, trade.maker.id > trade.taker.id {
          reached.insert("later maker")
        }
      default: break
      }
    }
  }
}

@Suite struct MarketModelTests {
  @Test(arguments: seeds(1...2))
  func `the engine agrees with the naive engine while operators change markets`(part: UInt64) throws
  {
    var missing: Set = [
      "volume", "surplus", "buying", "selling", "reference", "none",
      "finer", "coarser", "triggered outside the filters", "delisted order", "delisted list",
      "auctionOrderRefused",
      "auctionSelfTrade", "auctionRequired", "marketStateRefused", "invalidDefinition",
    ]
    for seed in part * 100..<part * 100 + 25 {
      var run = MarketRun(seed: seed)
      try run.run()
      missing.subtract(run.reached)
    }
    #expect(missing == [])
  }

  @Test func `the engine agrees with the naive engine while prices jump`() throws {
    var missing: Set = [
      "midpoint", "called stop", "triggered by time", "unfilled buy", "unfilled sell",
      "later maker",
      "executionRulePriceRangeExceeded", "insufficientFunds", "wouldTakeLiquidity",
      "countdownCanceled", "icebergSliceTooSmall",
    ]
    // Some of these situations are rare, so the search goes on until it has seen them.
    for seed: UInt64 in 400..<500 where seed < 425 || !missing.isEmpty {
      var run = MarketRun(seed: seed, isWild: true)
      try run.run()
      missing.subtract(run.reached)
    }
    #expect(missing == [])
  }

  @Test(arguments: [EngineBug.surplusIgnored, .referenceKept, .filtersRechecked, .ticksKept])
  func `the comparison finds an injected bug`(bug: EngineBug) {
    withKnownIssue {
      for seed: UInt64 in 100..<125 {
        var run = MarketRun(seed: seed, bug: bug)
        try run.run()
      }
    }
  }
}
