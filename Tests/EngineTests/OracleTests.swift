// OracleTests: compares the engine with the naive engine on random streams, and checks invariants
// after every command.

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

@Suite struct OracleTests {
  static let filters = SymbolFilters(
    minPrice: 100, maxPrice: 50_000, tickSize: 1, minQuantity: 10, maxQuantity: 100_000,
    stepSize: 10, marketMinQuantity: 20, marketMaxQuantity: 2_000, marketStepSize: 20,
    minNotional: 15, applyMinToMarket: true, maxNotional: 560, applyMaxToMarket: false,
    averagePriceMinutes: 3, maxOpenOrders: 12)

  static let horizon = ClientIDHorizon(duration: 200_000_000, perAccountMax: 40, totalMax: 90)

  @Test(arguments: seeds(1...40))
  func `the engine agrees with the naive engine on a random stream`(seed: UInt64) throws {
    try compare(seed, filters: Self.filters, funds: 30_000, horizon: Self.horizon)
  }

  @Test(arguments: seeds(41...60))
  func `the engine agrees with the naive engine when funds and order limits run out`(
    seed: UInt64
  ) throws {
    try compare(
      seed, filters: World.filters(step: 10), funds: 700,
      horizon: ClientIDHorizon(duration: 0, perAccountMax: 0, totalMax: 0),
      limits: OrderLimits(per10Seconds: 25, perDay: 120))
  }

  @Test(arguments: seeds(61...90))
  func `the engine agrees with the naive engine on bands, positions and features`(
    seed: UInt64
  ) throws {
    var filters = World.filters(step: 10)
    filters.averagePriceMinutes = UInt32(seed % 3)
    try compare(
      seed, filters: filters, funds: 30_000, horizon: Self.horizon,
      limits: OrderLimits(per10Seconds: 40, perDay: 400), withSettings: true)
  }

  @Test(arguments: seeds(101...160))
  func `the engine agrees with the naive engine on conditional orders`(
    seed: UInt64
  ) throws {
    var filters = seed % 3 == 0 ? Self.filters : World.filters(step: 10)
    filters.averagePriceMinutes = UInt32(seed % 3)
    filters.maxOpenOrders = 0
    try compare(
      seed, filters: filters, funds: seed % 4 == 0 ? 3_000 : 400_000, horizon: Self.horizon,
      limits: OrderLimits(per10Seconds: 60, perDay: 4_000), withSettings: seed % 2 == 0,
      withConditionals: true)
  }

  @Test(arguments: seeds(201...240))
  func `the engine agrees with the naive engine on commissions in the discount asset`(
    seed: UInt64
  ) throws {
    var filters = World.filters(step: 10)
    filters.averagePriceMinutes = UInt32(seed % 3)
    try compare(
      seed, filters: filters, funds: seed % 4 == 0 ? 900 : 100_000, horizon: Self.horizon,
      withDiscounts: true, withConditionals: seed % 2 == 0)
  }

  @Test(arguments: seeds(401...420))
  func `the engine agrees with the naive engine on expiring countdowns`(
    seed: UInt64
  ) throws {
    try compare(
      seed, filters: World.filters(step: 10), funds: 400_000, horizon: Self.horizon,
      withConditionals: seed % 2 == 0, withCountdowns: true)
  }

  /// The cases that the streams must cover between them.
  struct Coverage {
    var amendedPairs = 0
    var shrunkIcebergs = 0
    var silentOrders = 0
    /// The batches in which some orders succeeded and others failed.
    var mixedBatches = 0
    /// The outcomes of all-or-nothing replaces.
    var replaces: Set<String> = []
  }

  @Test(arguments: seeds(301...304))
  func `the engine agrees with the naive engine on amended legs`(part: UInt64) throws {
    var reached = Coverage()
    for seed in (part * 10)..<(part * 10 + 10) {
      var filters = seed % 3 == 0 ? Self.filters : World.filters(step: 10)
      filters.averagePriceMinutes = UInt32(seed % 3)
      filters.maxOpenOrders = 0
      try compare(
        seed, filters: filters, funds: 40_000, horizon: Self.horizon,
        limits: OrderLimits(per10Seconds: 1_000, perDay: 1_000_000), withSettings: seed % 2 == 0,
        withDiscounts: false, withConditionals: true, withAmendments: true, &reached)
    }
    #expect(
      reached.amendedPairs > 0 && reached.shrunkIcebergs > 0, "\(reached)")
  }

  @Test(arguments: seeds(51...53))
  func `the engine agrees with the naive engine on all-or-nothing replaces`(part: UInt64) throws {
    var reached = Coverage()
    for seed in (part * 10)..<(part * 10 + 8) {
      var filters = World.filters(step: 10)
      filters.maxOpenOrders = seed % 3 == 0 ? 5 : 0
      let unretained = ClientIDHorizon(duration: 0, perAccountMax: 0, totalMax: 0)
      try compare(
        seed, filters: filters, funds: seed % 4 < 2 ? 1_500 : 40_000,
        horizon: seed % 4 == 0 ? unretained : Self.horizon,
        limits: OrderLimits(per10Seconds: 60, perDay: 1_000_000), withSettings: seed % 2 == 0,
        withDiscounts: false, withConditionals: true, withAmendments: false, withReplaces: true,
        &reached)
    }
    let expected: Set = [
      "order", "list", "insufficientBalance", "duplicateClientOrderID",
      "wouldTakeImmediately", "wouldTriggerImmediately", "liquidityTooLowForPeg",
    ]
    #expect(expected.subtracting(reached.replaces) == [])
  }

  @Test(arguments: seeds(601...606))
  func `the engine agrees with the naive engine on batches`(seed: UInt64) throws {
    var reached = Coverage()
    try compare(
      seed, filters: World.filters(step: 10), funds: seed % 3 == 0 ? 3_000 : 40_000,
      horizon: Self.horizon, limits: OrderLimits(per10Seconds: 60, perDay: 1_000_000),
      withSettings: true, withDiscounts: false, withConditionals: true,
      withAmendments: false, withBatches: true, &reached)
    #expect(reached.mixedBatches > 0)
  }

  private func compare(
    _ seed: UInt64, filters: SymbolFilters, funds: Int64, horizon: ClientIDHorizon,
    limits: OrderLimits = OrderLimits(per10Seconds: 1_000, perDay: 1_000_000),
    withSettings: Bool = false, withDiscounts: Bool = false, withConditionals: Bool = false,
    withCountdowns: Bool = false
  ) throws {
    var reached = Coverage()
    try compare(
      seed, filters: filters, funds: funds, horizon: horizon, limits: limits,
      withSettings: withSettings, withDiscounts: withDiscounts, withConditionals: withConditionals,
      withAmendments: false, withCountdowns: withCountdowns, &reached)
    #expect(reached.silentOrders > 0 || !withCountdowns)
  }

  private func compare(
    _ seed: UInt64, filters: SymbolFilters, funds: Int64, horizon: ClientIDHorizon,
    limits: OrderLimits, withSettings: Bool, withDiscounts: Bool, withConditionals: Bool,
    withAmendments: Bool, withCountdowns: Bool = false, withReplaces: Bool = false,
    withBatches: Bool = false, _ reached: inout Coverage
  ) throws {
    var world = World(horizon: horizon)
    world.begin(World.setUp(accounts: 4, funds: funds, filters: filters, limits: limits))
    if withDiscounts { world.begin(World.bridge(accounts: 4, funds: funds, filters: filters)) }
    var naive = NaiveExchange(horizon: horizon)
    naive.mirror(world.rows, limits: limits)
    var commands = RandomCommands(seed: seed)
    commands.symbols = withDiscounts ? 3 : 2
    commands.position = funds
    var (trades, paidSo) = (0, 0)
    var rejections: [String: Int] = [:]
    let enough = withSettings || withConditionals ? 5 : 20
    // Extend a quiet stream until it has produced enough trades.
    for step in 0..<2_000 {
      if step >= 500, trades > enough { break }
      // Trading sometimes pauses for a day or two.
      if withDiscounts, commands.random.chance(1) {
        world.stamp += commands.random.pick(1_430...2_900) * 60_000_000
      }
      let command =
        withCountdowns && commands.random.chance(6)
        ? commands.countdown()
        : (withReplaces ? replacement(&commands, naive) : nil)
          ?? (withBatches ? batch(&commands, naive) : nil)
          ?? next(
            &commands, naive, step, withSettings: withSettings, withDiscounts: withDiscounts,
            withConditionals: withConditionals, withAmendments: withAmendments)
      world.stamp += commands.pause()
      reached.silentOrders += try passTime(&world, &naive, "seed \(seed) before step \(step)")
      let hash = world.collect()
      let before = naive
      let reply = world.run(command)
      let wanted = naive.apply(command, world.stamp)
      #expect(reply == wanted, "seed \(seed) step \(step): \(command)")
      if reply.rejection != nil {
        #expect(world.lastEvents.isEmpty)
        #expect(world.collect() == hash, "seed \(seed) step \(step): a rejection changed state")
      }
      try expectSameEvents(world.lastEvents, &naive, before, "seed \(seed) #\(step)", of: command)
      let broken = world.exchange.checkInvariants()
      #expect(broken.isEmpty, "seed \(seed) step \(step): \(broken)")
      if let reason = reply.rejection { rejections["\(reason)", default: 0] += 1 }
      reached.note(command, reply, world.lastEvents, naive)
      for case .trade(let trade) in world.lastEvents {
        trades += 1
        if trade.makerFee + trade.takerFee > 0, trade.isDiscounted(naive) { paidSo += 1 }
      }
      if step % 50 == 49 {
        // A replica loaded from rows must behave like one that never stopped.
        let hash = world.collect()
        world.exchange = try Exchange(loading: world.rows, horizon: horizon)
        #expect(world.exchange.stateHash == hash, "seed \(seed) step \(step)")
      }
      if reply != wanted || !broken.isEmpty { return }
    }
    #expect(trades > enough, "seed \(seed) tests nothing without trades: \(rejections)")
    #expect(paidSo > 0 || !withDiscounts, "seed \(seed): nobody paid in the discount asset")
    world.collect()
    #expect(world.exchange.stateHash == world.rows.hash)
  }

  /// Advances both engines to the world's timestamp and returns the number of resulting events.
  private func passTime(
    _ world: inout World, _ naive: inout NaiveExchange, _ place: String
  ) throws -> Int {
    let before = naive
    world.passTime()
    naive.passTime(world.stamp)
    try expectSameEvents(world.lastEvents, &naive, before, place)
    return naive.events.count
  }

  private func replacement(
    _ commands: inout RandomCommands, _ naive: NaiveExchange
  ) -> Command? {
    let open = naive.symbols.flatMap { $0.orders.map { $0.view } }
    return !open.isEmpty && commands.random.chance(30) ? commands.replacement(of: open) : nil
  }

  private func batch(
    _ commands: inout RandomCommands, _ naive: NaiveExchange
  ) -> Command? {
    guard commands.random.chance(20) else { return nil }
    return .batchOrders(commands.batch(of: naive.symbols.flatMap { $0.orders.map { $0.view } }))
  }

  private func next(
    _ commands: inout RandomCommands, _ naive: NaiveExchange, _ step: Int, withSettings: Bool,
    withDiscounts: Bool, withConditionals: Bool, withAmendments: Bool
  ) -> Command {
    let open = withAmendments ? naive.symbols.flatMap { $0.orders.map { $0.view } } : []
    if !open.isEmpty, commands.random.chance(12) { return commands.amendment(of: open) }
    if withDiscounts, step < 5 || commands.random.chance(8) { return commands.discount(step) }
    if withSettings, commands.random.chance(6) {
      return commands.setting(naive.symbols.map { $0.info })
    }
    if withSettings, commands.random.chance(10) {
      let movement = commands.movement()
      guard case .moveWithdrawal(var move) = movement else { return movement }
      if step % 2 == 0 { move.note = "note\(step)" }
      return .moveWithdrawal(move)
    }
    return withConditionals ? commands.nextConditional() : commands.next()
  }

  // Compares orders and trades in sequence, but levels and balances as sets, because the naive
  // engine derives those by diffing its state.
  func expectSameEvents(
    _ events: [Event], _ naive: inout NaiveExchange, _ before: NaiveExchange, _ place: String,
    of command: Command? = nil
  ) throws {
    // Each item of a batch reports its own balances.
    let isBatch = if case .batchOrders? = command { true } else { false }
    var orders: [Event] = []
    var levels: [[NaiveLevel: Int128]] = naive.symbols.map { _ in [:] }
    var balances: [NaiveName: NaiveBalance] = [:]
    for event in events {
      switch event {
      case .orderAccepted, .trade, .orderClosed, .matchPrevented, .orderTriggered, .orderAmended,
        .orderRejected, .listChanged:
        orders.append(event)
      case .levelChanged(let change):
        let s = Int(change.symbol.value) - 1
        naive.symbols[s].depthUpdate += 1
        #expect(change.updateID == naive.symbols[s].depthUpdate, "\(place)")
        levels[s][NaiveLevel(side: change.side, price: change.price)] = Int128(change.quantity)
      case .balanceChanged(let change):
        let name = NaiveName(account: change.account, asset: change.asset)
        #expect(isBatch || balances[name] == nil, "\(place): two events for a balance")
        balances[name] = NaiveBalance(free: Int128(change.free), locked: Int128(change.locked))
      case .withdrawalChanged(let withdrawal):
        #expect(withdrawal == naive.withdrawals[withdrawal.id], "\(place)")
      default: break
      }
    }
    #expect(orders == naive.events, "\(place)")
    // The engine also reports a level that changed and changed back within one command.
    for s in levels.indices {
      let (old, new) = (before.symbols[s].levels(), naive.symbols[s].levels())
      var changed = levels[s].filter { level, quantity in old[level] ?? 0 == quantity }
      for (level, quantity) in new where old[level] != quantity { changed[level] = quantity }
      for level in old.keys where new[level] == nil { changed[level] = 0 }
      #expect(levels[s] == changed, "\(place)")
    }
    let moved = naive.balances.filter { $0.value != before.balances[$0.key] ?? NaiveBalance() }
    for (name, balance) in moved { #expect(balances[name] == balance, "\(place): \(name)") }
    for (name, balance) in balances { #expect(naive.balances[name] == balance, "\(place)") }
  }
}

extension OracleTests.Coverage {
  mutating func note(_ command: Command, _ reply: Reply, _ events: [Event], _ naive: NaiveExchange)
  {
    if case .cancelReplace(let replace) = command, replace.mode == .allOrNothing {
      if case .replaced(let both) = reply, case .cancelledList = both.cancel {
        replaces.insert("list")
      } else {
        replaces.insert(reply.rejection.map { "\($0)" } ?? "order")
      }
    }
    if case .batch(_, let orders) = reply, Set(orders.map { $0.rejection == nil }).count == 2 {
      mixedBatches += 1
    }
    for case .orderAmended(let amendment) in events {
      let view = amendment.order
      if view.status == .pendingNew, naive.partner(view) != nil { amendedPairs += 1 }
      if view.extras.terms.icebergQuantity > view.quantity { shrunkIcebergs += 1 }
    }
  }
}

extension Trade {
  /// Returns whether either side paid commission in an asset that it did not receive.
  func isDiscounted(_ naive: NaiveExchange) -> Bool {
    let info = naive.symbols[Int(symbol.value) - 1].info
    let isTaken = taker.side == .buy
    return takerFeeAsset != (isTaken ? info.base : info.quote)
      || makerFeeAsset != (isTaken ? info.quote : info.base)
  }
}

extension NaiveExchange {
  /// Copies the symbols and balances that the setup created.
  mutating func mirror(_ rows: RowTable, limits: OrderLimits) {
    rows.scan(prefix: EngineRows.symbolPrefix) { key, value in
      if let info = try? EngineRows.decodeSymbol(key: key, value: value) {
        symbols.append(NaiveSymbol(info: info, unit: info.id == World.first ? 10_000 : 100))
      }
      return true
    }
    for account in [AccountID.custody, .fees] + (0..<4).map(World.account) {
      self.limits[account] = limits
      rows.scan(prefix: EngineRows.balancePrefix(account: account)) { key, value in
        if let balance = try? EngineRows.decodeBalance(key: key, value: value) {
          balances[NaiveName(account: account, asset: balance.asset)] = NaiveBalance(
            free: Int128(balance.free), locked: Int128(balance.locked))
        }
        return true
      }
    }
  }
}
