// WorkBudgetTests: the limit of matches, work that spans entries, and the requests that wait for it.
//
// Not here: duplicates, deadlines and failovers (the simulator).

import Schema
import TestSupport
import Testing
import Wire

@testable import Engine
@testable import EngineSupport

@Suite struct WorkBudgetTests {
  @Test(arguments: [
    (World.limit(1, .buy, 500, at: 20_000, id: "t"), 3), (World.market(1, .buy, 500, id: "t"), 3),
    (World.market(1, .buy, 0, quote: 500, id: "t"), 3),
    (World.limit(1, .buy, 400, at: 20_000, id: "t", .fok), 0),
  ])
  func `an order expires at the limit of matches`(command: Command, fills: Int) throws {
    var world = World(matches: 3)
    world.offer(levels: 9)
    let placed = try #require(world.run(command).placed)
    #expect(placed.fills.count == fills && placed.order.expiryReason == .matchLimitReached)
    #expect(
      world.run(World.limit(1, .buy, 300, at: 20_000, id: "fits", .fok)).placed?.order.status
        == .filled)
    try world.restart()
  }

  @Test func `the orders of a batch share the limit of matches`() {
    var world = World(matches: 3)
    world.offer(levels: 9)
    var batch = BatchOrders(account: World.account(1), symbol: World.first, orders: [])
    for case .placeOrder(let order) in (0..<3).map({ World.market(1, .buy, 200, id: "t\($0)") }) {
      batch.orders.append(order)
    }
    world.run(.batchOrders(batch))
    let takers = world.trades.map(\.taker.clientOrderID.string)
    #expect(takers == ["t0", "t0", "t1"])
  }

  @Test func `a stop continues beyond the limit of matches, ahead of later stops`() throws {
    var world = World(entry: 2, matches: 2)
    world.offer(levels: 9)
    world.begin([
      World.stop(.buy, 500, at: 10_000, id: "a"), World.stop(.buy, 100, at: 10_000, id: "b"),
    ])
    let steps = try world.finish(World.market(2, .buy, 100, id: "m")).map {
      switch $0 {
      case .trade(let trade): trade.taker.clientOrderID.string
      case .orderTriggered: "!"
      default: ""
      }
    }
    #expect(steps.joined() == "m!aaaaa!b")
  }

  @Test func `a later item of a batch does not trade ahead of the stops that it finds`() throws {
    var world = World(entry: 2)
    world.offer(levels: 9)
    world.begin((0..<4).map { World.stop(.buy, 100, at: 10_000, id: "s\($0)") })
    var batch = BatchOrders(account: World.account(2), symbol: World.first, orders: [])
    let items = [
      World.market(2, .buy, 100, id: "first"), World.market(2, .buy, 100, id: "late"),
      World.limit(2, .buy, 100, at: 9_000, id: "quote"),
    ]
    for case .placeOrder(let order) in items { batch.orders.append(order) }
    guard case .batch(_, let replies)? = world.entry([.batchOrders(batch)]).first?.reply else {
      throw ScenarioError("the batch did not run")
    }
    #expect(replies.map(\.rejection) == [nil, .stopsUnfinished, nil])
  }

  @Test(arguments: [rounds(3_000), rounds(30_000)])
  func `stops join a call within the budget, and before it can end`(count: Int) throws {
    var world = World(entry: 200)
    // Self-trade prevention would visit all of the account's orders, which have no limit here.
    world.begin([.setSelfTradeRules(SetSelfTradeRules(symbol: World.first, rules: .all))])
    world.crash(count, isBid: false)
    world.entry([Self.call])
    var (entries, most) = (0, world.exchange.entryWork)
    while world.isBusy {
      let calls = world.exchange.runningCalls
      #expect(calls.isEmpty)
      world.entry()
      (entries, most) = (entries + 1, max(most, world.exchange.entryWork))
    }
    try world.restart()
    let joined = world.exchange.symbols.calls[0].all.stops
    #expect(joined == count && entries > count / 100)
    #expect(most <= 202)
    // They use none of the call's capacity, also for their own account.
    #expect(world.run(World.limit(1, .sell, 100, at: 20_000, id: "more")).placed != nil)
  }

  @Test(arguments: [rounds(3_000), rounds(30_000)])
  func `no entry of a cascade exceeds its budget`(count: Int) {
    var world = World(entry: 200)
    world.crash(count)
    var (trades, most) = (0, (work: 0, rows: 0))
    while true {
      var rows = RowBatch()
      world.exchange.collectRows(into: &rows)
      trades += world.trades.count
      most = (max(most.work, world.exchange.entryWork), max(most.rows, rows.count))
      guard world.isBusy else { break }
      world.entry()
    }
    #expect(trades == count + 1 && most.work <= 101 && most.rows <= 120, "\(trades) \(most)")
  }

  @Test func `a rising sweep writes no row per trailing stop`() {
    let costs = [10, 10_100].map { count in
      var world = World(entry: 200)
      var rows = RowBatch()
      world.offer(levels: 50)
      world.begin((0..<count).map { World.stop(.sell, 100, delta: 100, id: "s\($0)") })
      world.run(World.market(2, .buy, 5_000, id: "sweep"))
      world.exchange.collectRows(into: &rows)
      return [rows.count, world.exchange.entryWork]
    }
    #expect(costs[0] == costs[1])
  }

  @Test func `takers wait behind stops, while cancels, quotes and other markets proceed`() throws {
    var world = World(entry: 8)
    world.begin([
      World.limit(3, .buy, 100, at: 1_000, id: "old"),
      World.limit(0, .buy, 100, at: 900, id: "o", symbol: World.second),
    ])
    world.crash(20)
    let waiting = [
      World.limit(3, .sell, 100, at: 5_000, id: "late"), World.cancel(3, id: "late"),
      World.market(2, .sell, 100, id: "later"),
    ]
    let proceeding = [
      World.cancel(3, id: "old"), World.limit(0, .sell, 100, at: 20_000, id: "quote"),
      World.limit(3, .sell, 100, at: 900, id: "other", symbol: World.second),
    ]
    let first = world.entry(waiting + proceeding)
    #expect(first.map(\.command) == proceeding && first.allSatisfy { $0.reply.rejection == nil })
    var (ran, takers) = ([Command](), [String]())
    while world.isBusy {
      try world.restart()
      ran += world.entry().map(\.command)
      takers += world.trades.map(\.taker.clientOrderID.string)
    }
    #expect(ran == waiting && takers == (0..<20).map { "s\($0)" } + ["late", "later"])
  }

  @Test(
    arguments: [
      World.countdown(3, 5),
      .cancelAllOrders(
        CancelAllOrders(account: World.account(3), symbol: World.first, cancelClientOrderID: .empty)
      ),
    ], [0, 1_000])
  func `a countdown or a mass cancel also stops the account's waiting orders`(
    cancel: Command, cancelsPerEntry: Int
  ) throws {
    var world = World(entry: 8)
    world.begin([World.limit(3, .buy, 100, at: 1_000, id: "quote")])
    world.crash(20)
    let other = World.market(2, .sell, 100, id: "other")
    let first = world.entry([World.market(3, .sell, 100, id: "late"), other, cancel])
    #expect(first.map(\.command) == [cancel])
    world.stamp += 5
    var ran: [Command] = []
    while world.exchange.hasUnfinishedWork {
      world.exchange.countdownCancelsMax = cancelsPerEntry
      ran += world.entry().map(\.command)
      try world.restart()
    }
    #expect(ran == [other])
  }

  @Test(arguments: 1...UInt64(rounds(60)))
  func `the budget does not change what a command causes`(seed: UInt64) throws {
    var whole = World(matches: 2, funds: 40_000)
    var split = World(entry: 2, matches: 2, funds: 40_000)
    var (commands, triggered) = (RandomCommands(seed: seed, clientIDs: 4_000), 0)
    for step in 0..<600 {
      let command = commands.nextConditional()
      let (wanted, events) = (try whole.finish(command), try split.finish(command))
      let hashes = [whole.hashWithoutCounters(), split.hashWithoutCounters()]
      try #require(events == wanted && hashes[0] == hashes[1], "seed \(seed) step \(step)")
      triggered += events.count { if case .orderTriggered = $0 { true } else { false } }
    }
    #expect(triggered > 5)
  }

  @Test(arguments: 1...UInt64(rounds(60)))
  func `a restart does not change work that is interleaved with requests`(seed: UInt64) throws {
    let (budget, funds): (Int, Int64) = (2 + Int(seed % 3) * 2, seed % 2 == 0 ? 3_000 : 400_000)
    var steady = World(entry: budget, matches: 2, funds: funds)
    var restarted = World(entry: budget, matches: 2, funds: funds)
    var (commands, busy) = (RandomCommands(seed: seed, clientIDs: 4_000), 0)
    for step in 0..<600 {
      var entry: [Command] = (0..<commands.random.pick(0...(steady.isBusy ? 1 : 4))).map { _ in
        commands.random.chance(8)
          ? .batchOrders(commands.batch(of: [])) : commands.nextConditional()
      }
      if seed % 4 < 2, step >= 300 {
        (steady.stamp, restarted.stamp) = (steady.stamp + 4_000_000, steady.stamp + 4_000_000)
        entry +=
          step == 300
          ? [World.slippageLimit(10, World.filters(step: 10)), Self.call]
          : steady.exchange.runningCalls.map { .uncross($0) }
      }
      let replies = [steady.entry(entry).map(\.reply), restarted.entry(entry).map(\.reply)]
      let isSame =
        steady.lastEvents == restarted.lastEvents && steady.collect() == restarted.collect()
      try #require(isSame && replies[0] == replies[1], "seed \(seed) step \(step)")
      guard steady.isBusy else { continue }
      busy += 1
      try restarted.restart()
    }
    #expect(busy > 10)
  }

  private static let call = Command.startAuction(
    StartAuction(symbol: World.first, period: CallPeriod(duration: 1_000_000)))

  @Test(arguments: 1...UInt64(rounds(30)))
  func `a call that spans entries has the result of one that does not`(seed: UInt64) throws {
    var whole = World(funds: 400_000)
    var split = World(entry: 2, funds: 400_000)
    var (commands, trades) = (RandomCommands(seed: seed, clientIDs: 4_000), 0)
    for step in 1...600 {
      var command = step % 100 == 40 ? Self.call : commands.nextConditional()
      if step % 100 >= 98 {
        command = World.limit(
          step % 2, step % 2 == 0 ? .buy : .sell, 100, at: 10_000, id: "x\(step)")
      }
      if step % 100 == 0, let uncross = whole.exchange.runningCalls.first {
        (command, whole.stamp, split.stamp) = (.uncross(uncross), uncross.ends, uncross.ends)
      }
      let (wanted, events) = (try whole.finish(command), try split.finish(command))
      let hashes = [whole.hashWithoutCounters(), split.hashWithoutCounters()]
      try #require(events == wanted && hashes[0] == hashes[1], "seed \(seed) step \(step)")
      if case .uncross = command { trades += whole.trades.count }
    }
    #expect(trades > 0)
  }

  @Test(arguments: [30, 300])
  func `a market waits for the end of its call, within the budget`(count: Int) throws {
    var world = World(entry: 16)
    world.begin(
      [Self.call]
        + (0..<count).map {
          World.limit($0 % 2, $0 % 2 == 0 ? .buy : .sell, 100, at: 10_000, id: "o\($0)")
        })
    world.stamp += 1_000_000
    let halt = Command.setSymbolStatus(SetSymbolStatus(symbol: World.first, status: .halt))
    let late = [World.cancel(1, order: Int64(count)), World.market(2, .buy, 100, id: "late")]
    let uncross = Command.uncross(Uncross(symbol: World.first, ends: world.stamp))
    #expect(
      world.entry([uncross, halt] + late).map(\.reply) == [.done, .rejected(.auctionUnfinished)])
    var (rejections, trades) = ([Rejection?](), 0)
    while world.isBusy {
      try world.restart()
      rejections += world.entry().map(\.reply.rejection)
      trades += world.trades.count
      #expect(world.exchange.entryWork <= 16)
    }
    #expect(trades == count / 2 && rejections == [.orderUnknown, nil])
  }

  @Test func `a cancel waits for an auction only if its orders can trade in it`() throws {
    var world = World(entry: 16)
    func list(_ name: String, _ side: Side, at price: Int64) -> Command {
      var list = PlaceOrderList(
        account: World.account(3), symbol: World.first, kind: .oto,
        clientListID: World.text(name), legs: [])
      for case .placeOrder(let leg) in [
        World.limit(3, side, 100, at: price, id: "\(name)1"),
        World.limit(3, .sell, 100, at: 30_000, id: "\(name)2"),
      ] { list.legs.append(leg) }
      return .placeOrderList(list)
    }
    func cancel(list name: String) -> Command {
      .cancelOrderList(
        CancelOrderList(
          account: World.account(3), symbol: World.first, list: nil,
          clientListID: World.text(name), cancelClientOrderID: .empty))
    }
    func batch(_ ids: String...) -> Command {
      var batch = BatchOrders(account: World.account(2), symbol: World.first)
      for case .cancelOrder(let cancel) in ids.map({ World.cancel(2, id: $0) }) {
        batch.cancels.append(cancel)
      }
      return .batchOrders(batch)
    }
    world.begin(
      [
        list("far", .buy, at: 5_000), list("near", .sell, at: 10_000),
        World.limit(2, .buy, 100, at: 9_999, id: "book"),
        World.stop(.sell, 100, at: 9_000, id: "stop"), Self.call,
        World.limit(2, .sell, 100, at: 10_001, id: "call"),
        World.limit(2, .sell, 100, at: 10_002, id: "kept"),
      ]
        + (0..<61).map {
          World.limit($0 % 2, $0 % 2 == 0 ? .buy : .sell, 100, at: 10_000, id: "o\($0)")
        } + [
          World.limit(2, .buy, 100, at: 10_000, id: "last"),
          World.limit(1, .sell, 100, at: 10_000, id: "pair"),
        ])
    world.stamp += 1_000_000
    let uncross = Command.uncross(Uncross(symbol: World.first, ends: world.stamp))
    let waiting = [
      cancel(list: "near"), World.cancel(3, id: "near2"), World.cancel(2, id: "last"),
      batch("kept", "last"),
    ]
    let proceeding = [
      World.cancel(2, id: "book"), batch("call"), World.cancel(1, id: "stop"), cancel(list: "far"),
    ]
    var (ran, trades) = (world.entry([uncross] + waiting + proceeding).dropFirst(), 0)
    #expect(ran.map(\.command) == proceeding)
    #expect(ran.allSatisfy { $0.reply.rejection == nil })
    while true {
      trades += world.trades.count
      guard world.isBusy else { break }
      try world.restart()
      ran += world.entry()
    }
    #expect(trades == 32 && ran.count == 8)
  }

  @Test func `a mass cancel beyond the budget waits, and no later taker meets its orders`() throws {
    var world = World(entry: 8)
    world.begin((0..<30).map { World.limit($0 % 3, .sell, 100, at: 10_000, id: "o\($0)") })
    let commands =
      (0..<3).map {
        Command.cancelAllOrders(
          CancelAllOrders(
            account: World.account($0), symbol: World.first, cancelClientOrderID: .empty))
      } + [World.market(3, .buy, 100, id: "late")]
    var entries = [world.entry(commands).map(\.command)]
    while world.isBusy {
      try world.restart()
      entries.append(world.entry().map(\.command))
      #expect(world.trades.isEmpty)
    }
    #expect(entries == commands.map { [$0] })
  }

  @Test func `one account cannot fill the queue of waiting requests`() {
    var world = World(entry: 2)
    (world.exchange.workLimits.deferred, world.exchange.workLimits.deferredPerAccount) = (3, 2)
    world.crash(20)
    let replies = world.entry(
      [2, 2, 2, 3, 3].enumerated().map { World.market($1, .sell, 100, id: "t\($0)") })
    #expect(replies.map(\.reply.rejection) == [.tooManyWaitingRequests, .waitingRequestsFull])
  }

  @Test func `a full queue of orders does not keep a cancel out`() {
    var world = World(entry: 2)
    world.exchange.workLimits.deferred = 1
    world.begin([World.limit(3, .buy, 100, at: 1_000, id: "quote")])
    world.offer(levels: 3)
    let cancel = Command.cancelAllOrders(
      CancelAllOrders(account: World.account(3), symbol: World.first, cancelClientOrderID: .empty))
    let first = world.entry((0..<3).map { World.market(2, .buy, 100, id: "t\($0)") } + [cancel])
    #expect(first.map(\.reply.rejection) == [nil, .waitingRequestsFull])
    #expect(world.entry().map(\.command) == [cancel])
  }

  @Test(arguments: [nil, EngineBug.takerOvertakes, .deferralUnstored])
  func `a late taker trades last after a restart, unless a bug is injected`(bug: EngineBug?) throws
  {
    var world = World(entry: 8)
    world.crash(20)
    world.exchange.injector = BugInjector(bug)
    let takers = try world.finish(World.market(2, .sell, 100, id: "late")).compactMap {
      if case .trade(let trade) = $0 { trade.taker.clientOrderID.string } else { nil }
    }
    #expect((takers.last == "late") == (bug == nil))
  }
}
