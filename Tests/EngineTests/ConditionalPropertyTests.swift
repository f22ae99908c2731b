// ConditionalPropertyTests: properties of conditional orders, order lists and market events, each
// with an injected bug that violates it.

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

@Suite struct ConditionalPropertyTests {
  static func run(_ seed: UInt64, _ bug: EngineBug?, steps: Int = 400) -> ConditionalRun {
    var run = ConditionalRun(seed)
    run.world.exchange.injector = BugInjector(bug)
    var commands = RandomCommands(seed: seed &+ 7_000, clientIDs: seed % 2 == 0 ? 60 : 400)
    var replaces = RandomCommands(seed: seed &+ 9_000)
    (commands.hasOutliers, replaces.hasOutliers) = (false, false)
    for step in 0..<steps {
      run.world.stamp += commands.pause()
      run.run(commands.random.chance(5) ? commands.movement() : commands.nextConditional())
      if commands.random.chance(15), let amend = run.amendment(commands.random.next()) {
        run.run(amend)
      }
      if replaces.random.chance(10), case let open = run.openOrders, !open.isEmpty {
        run.run(replaces.replacement(of: open))
      }
      if !run.violated.isEmpty, bug != .none { break }
      if bug == .none, step % 20 == 0 {
        let broken = run.world.exchange.checkInvariants()
        if !broken.isEmpty { run.violated[0] = "\(broken)" }
      }
    }
    return run
  }

  @Test(arguments: seeds(1...20))
  func `every property of conditional orders holds after every command`(seed: UInt64) {
    let run = Self.run(seed, .none)
    let violated = run.violated
    #expect(violated.isEmpty, "seed \(seed)")
  }

  @Test func `the random streams cover the cases that the properties check`() {
    var tally: [String: Int] = [:]
    for seed in UInt64(1)...12 {
      let run = Self.run(seed, .none)
      tally.merge(run.tally) { $0 + $1 }
    }
    for what in [
      "trades", "fired", "pending legs", "slices", "prevented", "amended", "improved",
      "failed cancels", "trails", "fired together", "whole replaces", "rejected replaces",
    ] {
      #expect(tally[what, default: 0] > 0, "\(what): \(tally)")
    }
  }

  @Test(arguments: [
    (EngineBug.improvementKept, 4), (.amendLosesPlace, 8), (.replaceContinues, 11),
    (.replaceUnchecked, 11),
    (.pendingAnyway, 12), (.stopLate, 13), (.trailingBack, 13), (.activationsReversed, 13),
    (.selfTradeAllowed, 14), (.sliceWhole, 16),
    (.transferMisdirected, 29), (.emptyLevelUnreported, 30), (.openIDTaken, 32),
  ])
  func `an injected bug violates its property`(bug: EngineBug, property: Int) {
    var found = false
    for seed in UInt64(1)...60 where !found {
      let run = Self.run(seed, bug)
      found = run.violated[property] != nil
    }
    #expect(found, "\(bug) was not seen by property \(property)")
  }

  /// Deposits up to the issuance limit and places orders at the limits of multiplication.
  static func extremes(_ seed: UInt64, _ bug: EngineBug?) -> ConditionalRun {
    var random = SeededRandom(test: seed)
    var run = ConditionalRun(seed)
    run.world.exchange.injector = BugInjector(bug)
    for step in 0..<60 {
      // Keep the total within 2^62, so that the injected bug does not itself trap.
      let amount = step < 3 ? Int64(1) << 60 : random.pick(1...1 << 55)
      run.run(
        .deposit(
          ManualMovement(
            account: World.account(step % 2), asset: step < 3 ? World.base : World.quote,
            amount: amount, id: "x\(step)")))
      run.run(
        World.limit(
          step % 2, random.chance(50) ? .buy : .sell, random.pick(1...1 << 60) / 10 * 10,
          at: Int64(1) << random.pick(0...62), id: "e\(step)"))
      run.run(
        .placeOrder(
          PlaceOrder(
            account: World.account(step % 2), symbol: World.first,
            side: random.chance(50) ? .buy : .sell, type: .stopLoss, timeInForce: .gtc,
            quantity: 10 << random.pick(0...57), quoteOrderQuantity: 0, price: 0,
            clientOrderID: World.text("s\(step)"),
            conditional: ConditionalTerms(
              stopPrice: random.chance(50) ? 0 : Int64(1) << random.pick(0...62),
              trailingDelta: UInt32(random.pick(0...9_999))))))
      let broken = run.world.exchange.checkInvariants()
      if !broken.isEmpty { run.violated[0] = "\(broken)" }
    }
    return run
  }

  @Test(arguments: seeds(1...6))
  func `extreme amounts are rejected or exact, and never overflow`(seed: UInt64) {
    let sound = Self.extremes(seed, .none)
    // The check of triggers needs prices within 2 %.
    let violated = sound.violated.filter { $0.key != 13 }
    #expect(violated.isEmpty, "seed \(seed)")
    let broken = Self.extremes(seed, .issueUnbounded)
    let found = broken.violated[18] != nil
    #expect(found, "seed \(seed)")
  }

  @Test func `amending an order that executes at market enforces NOTIONAL`() {
    for bug in [nil, EngineBug.amendUnchecked] {
      var filters = World.filters()
      filters.minNotional = 50
      filters.applyMinToMarket = true
      var world = World()
      world.begin(World.setUp(filters: filters))
      world.exchange.injector = BugInjector(bug)
      world.run(World.limit(0, .sell, 100, at: 10_000, id: "a"))
      world.run(World.limit(1, .buy, 100, at: 10_000, id: "b"))
      world.run(
        .placeOrder(
          PlaceOrder(
            account: World.account(0), symbol: World.first, side: .sell, type: .stopLoss,
            timeInForce: .gtc, quantity: 100, quoteOrderQuantity: 0, price: 0,
            clientOrderID: World.text("stop"), conditional: ConditionalTerms(stopPrice: 9_000))))
      let reply = world.run(
        .amendOrder(
          AmendOrder(
            account: World.account(0), symbol: World.first, orderID: nil,
            originalClientOrderID: World.text("stop"), quantity: 49,
            clientOrderID: World.text("stop"))))
      #expect((reply.rejection == .filterNotional) == (bug == .none))
    }
  }

  /// Returns a stream's balance and market events, with or without the optional client fields on
  /// its orders.
  static func outcome(_ seed: UInt64, plain: Bool, _ bug: EngineBug? = nil) -> [Event] {
    var world = World(horizon: .short)
    world.begin(World.setUp(accounts: 4, funds: 60_000))
    world.exchange.injector = BugInjector(bug)
    var commands = RandomCommands(seed: seed)
    var reported: [Event] = []
    for _ in 0..<300 {
      world.stamp += commands.pause()
      var command = commands.next()
      if plain, case .placeOrder(var order) = command {
        order.strategyID = 0
        order.strategyType = 0
        order.clientOrderID = World.text("x" + order.clientOrderID.string)
        order.selfTradePrevention = order.selfTradePrevention ?? .expireMaker
        command = .placeOrder(order)
      } else if plain, case .cancelOrder(var cancel) = command,
        !cancel.originalClientOrderID.isEmpty
      {
        cancel.originalClientOrderID = World.text("x" + cancel.originalClientOrderID.string)
        command = .cancelOrder(cancel)
      }
      world.run(command)
      reported += world.lastEvents.filter {
        switch $0 {
        case .levelChanged, .balanceChanged: true
        default: false
        }
      }
    }
    return reported
  }

  @Test(arguments: seeds(1...8))
  func `client order ids and other client options never affect matching`(seed: UInt64) {
    let named = Self.outcome(seed, plain: false)
    #expect(named.count > 100)
    #expect(named == Self.outcome(seed, plain: true), "seed \(seed)")
    let bug = EngineBug.strategyMatters
    #expect(Self.outcome(seed, plain: false, bug) != Self.outcome(seed, plain: true, bug))
  }

  @Test func `a client order id is reusable after its order closes, and ids do not leak state`() {
    var world = World(horizon: ClientIDHorizon(duration: 0, perAccountMax: 0, totalMax: 0))
    world.begin()
    var slabs: Set<Int> = []
    for round in 0..<2_000 {
      #expect(world.run(World.limit(0, .sell, 10, at: 10_000, id: "same")).placed != nil)
      #expect(
        world.run(World.limit(0, .sell, 10, at: 10_000, id: "same")).rejection
          == .duplicateClientOrderID)
      #expect(world.run(World.cancel(0, id: "same")).cancelled != nil)
      if round % 500 == 499 {
        world.collect()
        slabs.insert(world.rows.rows.values.count { !$0.isEmpty })
      }
    }
    #expect(slabs.count == 1, "rows grow with ids: \(slabs)")
    #expect(world.exchange.checkInvariants().isEmpty)
  }
}
