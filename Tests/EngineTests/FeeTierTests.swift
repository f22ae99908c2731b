// FeeTierTests: fee tiers and rebates against the naive engine, and their limits.
// Not here: worked examples (Scenarios/fee-tiers*.txt), the fee account's balance (PropertyTests).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

@Suite struct FeeTierTests {
  private static let day: Int64 = 86_400_000_000

  private static func schedule(_ commands: inout RandomCommands) -> FeeSchedule {
    if commands.random.chance(8) { return .none }
    var volume: Int64 = commands.random.chance(70) ? 0 : 100
    var tiers: [FeeTier] = []
    for _ in 0..<commands.random.pick(2...6) {
      tiers.append(
        FeeTier(
          volume: volume, maker: commands.random.pick(-1_050_000...400_000),
          taker: commands.random.pick(1_000_000...3_000_000)))
      volume += commands.random.pick(1...1_500)
    }
    let named = commands.random.chance(25)
    return FeeSchedule(
      asset: commands.random.chance(75) ? World.quote : World.other, tiers: tiers,
      symbols: named ? [World.first] : [], isExclusion: !named || commands.random.chance(50))
  }

  /// Returns the next command of a stream that changes the schedule and the other rates.
  private static func next(
    _ commands: inout RandomCommands, _ naive: NaiveExchange, _ step: Int, _ seed: UInt64
  ) -> Command {
    if step == 5 || commands.random.chance(1) {
      return .setFeeSchedule(schedule(&commands))
    }
    if seed % 2 == 0, step < 5 || commands.random.chance(2) { return commands.discount(step) }
    let open = naive.symbols.flatMap { $0.orders.map(\.view) }
    if !open.isEmpty, commands.random.chance(5) { return commands.amendment(of: open) }
    return seed % 3 == 0 ? commands.nextConditional() : commands.next()
  }

  /// Runs a stream on both engines. Returns the number of rebates, or `nil` if the engines differ.
  private func compare(_ seed: UInt64, _ bug: EngineBug? = nil) throws -> Int? {
    let limits = OrderLimits(per10Seconds: 1_000, perDay: 1_000_000)
    var filters = World.filters(step: 10)
    filters.averagePriceMinutes = UInt32(seed % 3)
    var world = World()
    world.begin(
      World.setUp(accounts: 4, funds: 400_000, filters: filters, limits: limits).map {
        guard case .createAccount(var create) = $0, create.name == "account3" else { return $0 }
        create.parent = World.account(0)
        return .createAccount(create)
      } + World.bridge(accounts: 4, funds: 400_000, filters: filters))
    var naive = NaiveExchange(horizon: .standard)
    naive.mirror(world.rows, limits: limits)
    naive.parents[World.account(3)] = World.account(0)
    var commands = RandomCommands(seed: seed, clientIDs: 1_000_000)
    commands.symbols = 3
    var rebates = 0
    for step in 0..<500 {
      world.exchange.injector = BugInjector(bug)
      world.stamp += commands.pause()
      if commands.random.chance(4) { world.stamp += commands.random.pick(1...12) * Self.day / 2 }
      let command = Self.next(&commands, naive, step, seed)
      world.passTime()
      naive.passTime(world.stamp)
      let before = naive
      let (reply, wanted) = (world.run(command), naive.apply(command, world.stamp))
      if bug == nil {
        let place = "seed \(seed) step \(step): \(command)"
        #expect(reply == wanted, "\(place)")
        try OracleTests().expectSameEvents(world.lastEvents, &naive, before, place, of: command)
      }
      if reply != wanted { return nil }
      for case .trade(let trade) in world.lastEvents where trade.makerFee < 0 { rebates += 1 }
      guard step % 40 == 39 else { continue }
      #expect(world.exchange.checkInvariants() == [])
      let hash = world.collect()
      world.exchange = try Exchange(loading: world.rows)
      #expect(world.exchange.stateHash == hash, "seed \(seed) step \(step)")
    }
    return rebates
  }

  @Test(arguments: seeds(0...3))
  func `the engine agrees with the naive engine on tiers and rebates`(part: UInt64) throws {
    var rebates = 0
    for seed in part * 6..<part * 6 + 6 { rebates += try #require(try compare(seed)) }
    #expect(rebates > 20)
  }

  @Test func `the naive engine detects volume counted within one main account`() throws {
    #expect(try (1...20).contains { try compare($0, .ownVolumeCounted) == nil })
  }

  private static func world(_ tiers: [FeeTier], funds: Int64 = 1_000_000_000) -> World {
    var world = World()
    let schedule = FeeSchedule(asset: World.quote, tiers: tiers)
    world.begin(World.setUp(funds: funds) + [.setFeeSchedule(schedule)])
    return world
  }

  /// Two accounts trade at arbitrary prices. The coin is really worth `fair`, at which it has traded before.
  @Test(arguments: seeds(1...12))
  func `volume costs commission in proportion at any price`(seed: UInt64) throws {
    let limits = OrderLimits(per10Seconds: 1_000_000, perDay: 1_000_000)
    var world = World()
    world.begin(World.setUp(funds: 1_000_000_000_000_000))
    var naive = NaiveExchange(horizon: .standard)
    naive.mirror(world.rows, limits: limits)
    var random = RandomCommands(seed: seed).random
    let (fair, rate, asset): (Int64, Int64, AssetID) = (
      1_000_000, 1_000_000, seed % 2 == 0 ? World.quote : World.base
    )
    let schedule = FeeSchedule(asset: asset, tiers: [FeeTier(volume: 0, maker: 0, taker: rate)])
    var (cost, volume): (Int128, Int64) = (0, 0)
    let command = Command.setFeeSchedule(schedule)
    #expect(world.run(command) == naive.apply(command, world.stamp))
    for step in 0..<100 {
      let price =
        step == 0 ? fair : [10_000, 600_000, fair, 3_000_000, 900_000_000][Int(random.pick(0...4))]
      // One side pays its commission in the inflated asset, so the traders prefer it.
      let side: Side = random.chance(95) == (asset == World.quote) ? .buy : .sell
      let quantity = random.pick(1...50) * 10_000
      for (account, side) in [(0, side.opposite), (1, side)] {
        let order = World.limit(account, side, quantity, at: price, id: "o\(step)")
        #expect(world.run(order) == naive.apply(order, world.stamp))
      }
      for case .trade(let trade) in world.lastEvents {
        let (fee, worth) = (Int128(trade.takerFee), Int128(fair) / 10_000)
        cost +=
          trade.takerFeeAsset == asset ? fee : asset == World.quote ? fee * worth : fee / worth
      }
      world.collect()
      world.exchange = try Exchange(loading: world.rows)
      let row = try #require(world.rows.row(EngineRows.orderCounts(account: World.account(1))))
      volume = try EngineRows.decodeActivity(row).volume?.amount ?? 0
      #expect(
        Int128(volume) == naive.tiers.trades.reduce(0) { $0 + $1.value } / 2,
        "seed \(seed) step \(step)")
    }
    let proportional = Int128(volume) * Int128(rate) / Int128(Amounts.rateUnit)
    #expect(volume > 0 && proportional <= 5 * cost, "seed \(seed)")
  }

  @Test(
    arguments: [
      (0, 0, 0), (-10_000, 10_000, 0), (-10_000, 20_000, 1_000_000), (10_000, 0, 1_000_000),
    ] as [(Int64, Int64, Int64)])
  func `a trade counts only if the exchange earns commission`(
    maker: Int64, taker: Int64, volume: Int64
  ) throws {
    var world = Self.world([FeeTier(volume: 0, maker: maker, taker: taker)])
    world.begin([
      World.limit(0, .buy, 1_000_000, at: 10_000, id: "a"),
      World.limit(1, .sell, 1_000_000, at: 10_000, id: "b"),
    ])
    let row = try #require(world.rows.row(EngineRows.orderCounts(account: World.account(1))))
    #expect((try EngineRows.decodeActivity(row).volume?.amount ?? 0) == volume)
  }

  @Test func `an invalid schedule is rejected and changes nothing`() {
    let tier = FeeTier(volume: 0, maker: 0, taker: 10)
    var world = Self.world([tier])
    let hash = world.collect()
    let invalid: [[FeeTier]] = [
      [], [tier, tier], (0...16).map { FeeTier(volume: $0, maker: 0, taker: 0) },
      [FeeTier(volume: -1, maker: 0, taker: 0)], [FeeTier(volume: .max, maker: 0, taker: 0)],
      [FeeTier(volume: 0, maker: .min, taker: 0)], [FeeTier(volume: 0, maker: 0, taker: .min)],
      [FeeTier(volume: 0, maker: Amounts.rateMax + 1, taker: 0)],
      [FeeTier(volume: 0, maker: 0, taker: Amounts.rateMax + 1)],
      [tier, FeeTier(volume: 1, maker: -11, taker: 20)],
    ]
    let cases: [(FeeSchedule, Rejection)] =
      invalid.map { (FeeSchedule(asset: World.quote, tiers: $0), .invalidDefinition) } + [
        (FeeSchedule(asset: AssetID(9), tiers: [tier]), .assetUnknown),
        (FeeSchedule(asset: World.quote, tiers: [tier], symbols: [SymbolID(9)]), .symbolUnknown),
        (
          FeeSchedule(asset: World.quote, tiers: [tier], symbols: [World.first, World.first]),
          .invalidDefinition
        ),
      ]
    for (schedule, reason) in cases {
      #expect(world.run(.setFeeSchedule(schedule)).rejection == reason, "\(schedule)")
    }
    #expect(world.collect() == hash)
  }

  @Test func `a schedule needs an admin, a code and a second operator`() throws {
    let venue = try ApprovalVenue()
    let tier = FeeTier(volume: 0, maker: -1, taker: 1)
    let command = Command.setFeeSchedule(FeeSchedule(asset: World.quote, tiers: [tier]))
    #expect(try venue.send(command, as: ApprovalVenue.support) == .rejected(.roleMissing))
    #expect(
      try venue.send(command, as: ApprovalVenue.insider, withCode: false)
        == .rejected(.proofMissing))
    guard case .proposed(let number) = try venue.send(command, as: ApprovalVenue.insider) else {
      Issue.record("the schedule was not proposed")
      return
    }
    venue.world.collect()
    #expect(venue.world.rows.row(EngineRows.feeScheduleKey) == nil)
    let approval = Command.users(.decide(Decide(proposal: number, agrees: true)))
    #expect(try venue.send(approval, as: ApprovalVenue.admin) == .done)
    venue.world.collect()
    #expect(venue.world.rows.row(EngineRows.feeScheduleKey) != nil)
  }

  @Test func `a proposal cannot revert a schedule that changed after it was made`() throws {
    let venue = try ApprovalVenue()
    var approvals: [Command] = []
    for asset in [World.quote, World.base] {
      let schedule = FeeSchedule(asset: asset, tiers: [FeeTier(volume: 0, maker: 0, taker: 1)])
      let reply = try venue.send(.setFeeSchedule(schedule), as: ApprovalVenue.insider)
      guard case .proposed(let number) = reply else { continue }
      approvals.append(.users(.decide(Decide(proposal: number, agrees: true))))
    }
    try #require(approvals.count == 2)
    #expect(try venue.send(approvals[1], as: ApprovalVenue.admin) == .done)
    #expect(try venue.send(approvals[0], as: ApprovalVenue.admin) == .rejected(.proposalOutdated))
  }

  @Test(arguments: [(7, 0), (8, 100)] as [(Int64, Int64)])
  func `a sub-account adds no volume by trading within its main account's group`(
    group: Int64, volume: Int64
  ) throws {
    var world = Self.world([FeeTier(volume: 0, maker: 0, taker: 1_000_000)])
    let child = CreateAccount(
      name: "child", permissions: .trade, limits: .standard, apiKey: "key3", sealedSecret: [3],
      parent: World.account(0))
    world.begin([
      .createAccount(child),
      .deposit(
        ManualMovement(account: World.account(3), asset: World.base, amount: 100, id: "child")),
      .setTradeGroup(SetTradeGroup(account: World.account(0), group: TradeGroupID(7))),
      .setTradeGroup(SetTradeGroup(account: World.account(1), group: TradeGroupID(group))),
      World.limit(3, .sell, 100, at: 10_000, id: "a"),
      World.limit(1, .buy, 100, at: 10_000, id: "b"),
    ])
    #expect(world.exchange.openOrders == 0)
    let row = try #require(world.rows.row(EngineRows.orderCounts(account: World.account(1))))
    #expect((try EngineRows.decodeActivity(row).volume?.amount ?? 0) == volume)
  }

  @Test func `the largest schedule fits into a proposal`() {
    let schedule = FeeSchedule(
      asset: World.quote,
      tiers: (0..<FeeSchedule.tiersMax).map { FeeTier(volume: Int64($0), maker: 0, taker: 0) },
      symbols: (1...FeeSchedule.symbolsMax).map { SymbolID(UInt32($0)) })
    var writer = ByteWriter()
    CommandCodec.encode(inner: .setFeeSchedule(schedule), into: &writer)
    #expect(schedule.problem == nil && writer.count <= Proposal.commandMax)
  }

  @Test func `a tier and a tax together never exceed the highest rate`() throws {
    let most = Amounts.rateMax
    var world = Self.world([FeeTier(volume: 0, maker: most, taker: most)])
    let terms = Commission(standard: .none, tax: CommissionRates(maker: 5, taker: 7, buyer: 1))
    world.run(
      .setCommission(AccountCommission(account: .operator, symbol: World.first, commission: terms)))
    let order = try #require(
      world.run(World.limit(0, .buy, 100, at: 10_000, id: "a")).placed?.order)
    #expect(order.makerRate == most && order.takerRate == most)
    let hash = world.collect()
    #expect(try Exchange(loading: world.rows).stateHash == hash)
  }

  @Test func `a volume can exceed 64 bits, and an account keeps at most 31 days of it`() throws {
    var world = Self.world(
      [FeeTier(volume: Amounts.amountMax, maker: -6, taker: 7)], funds: 1 << 59)
    for number in 0..<120 {
      if number >= 40 { world.stamp += Self.day }
      let seller = number % 2
      world.run(World.limit(seller, .sell, 1 << 58, at: 10_000, id: "s\(number)"))
      let bought = world.run(World.limit(1 - seller, .buy, 1 << 58, at: 10_000, id: "b\(number)"))
      #expect(bought.placed?.order.status == .filled)
      #expect(bought.placed?.order.takerRate == (number < 40 ? 133_337 : 7))
      guard number == 40 else { continue }
      world.collect()
      let row = try #require(world.rows.row(EngineRows.pastVolumesKey(World.account(0))))
      let quote = try #require(bought.placed?.order.executedQuote)
      let volumes = try EngineRows.decodePastVolumes(row).map { Int128($0.amount) + $0.excess }
      #expect(volumes == [40 * Int128(quote)] && volumes[0] > Int64.max)
    }
    world.collect()
    let row = try #require(world.rows.row(EngineRows.pastVolumesKey(World.account(0))))
    #expect(try EngineRows.decodePastVolumes(row).count == 30)
    #expect(world.exchange.checkInvariants() == [])
  }
}
