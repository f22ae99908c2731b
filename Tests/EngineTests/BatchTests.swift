// BatchTests: batches compared with single commands, their limits, and their largest encodings.
//
// Not here: the comparison with the naive engine (OracleTests), worked examples (batch.txt).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

@Suite struct BatchTests {
  private static func world(accounts: Int = 3, funds: Int64 = 1_000_000_000) -> World {
    var world = World()
    world.begin(World.setUp(accounts: accounts, funds: funds, filters: World.filters(step: 10)))
    return world
  }

  private static func batch(_ account: Int, _ items: [Command]) -> BatchOrders {
    var batch = BatchOrders(account: World.account(account), symbol: World.first)
    for case .cancelOrder(let cancel) in items { batch.cancels.append(cancel) }
    for case .placeOrder(let order) in items { batch.orders.append(order) }
    return batch
  }

  @Test(arguments: seeds(1...6))
  func `a batch has the replies, events and state of its single commands`(seed: UInt64) {
    var whole = Self.world(accounts: 4, funds: 40_000)
    var single = Self.world(accounts: 4, funds: 40_000)
    var commands = RandomCommands(seed: seed)
    var open: [OrderView] = []
    var (accepted, rejected) = (0, 0)
    for step in 0..<150 {
      whole.stamp += commands.pause()
      single.stamp = whole.stamp
      guard commands.random.chance(40) else {
        let command = commands.nextConditional()
        #expect(whole.run(command) == single.run(command))
        continue
      }
      let batch = commands.batch(of: open)
      var (replies, events) = ([Reply](), [Event]())
      for item in batch.items {
        replies.append(single.run(item))
        events += single.lastEvents
      }
      #expect(whole.run(.batchOrders(batch)) == batch.reply(replies), "seed \(seed) step \(step)")
      #expect(whole.lastEvents == events, "seed \(seed) step \(step)")
      #expect(whole.collect() == single.collect(), "seed \(seed) step \(step)")
      open = (open + replies.compactMap { $0.placed?.order }).suffix(60)
      accepted += replies.count { $0.rejection == nil }
      rejected += replies.count { $0.rejection != nil }
    }
    #expect(accepted > 20 && rejected > 20, "seed \(seed)")
  }

  @Test(arguments: seeds(1...6))
  func `a repeated mass quote keeps its open orders and never places a closed id again`(
    seed: UInt64
  ) throws {
    var world = Self.world(accounts: 4, funds: 4_000_000)
    var commands = RandomCommands(seed: seed, clientIDs: 1_000_000_000)
    var (kept, closed) = (0, 0)
    for step in 0..<100 {
      world.stamp += commands.pause()
      var quote = commands.batch(of: [])
      quote.cancelAll = World.text("all")
      guard case .batch(_, let first) = world.run(.batchOrders(quote)) else { continue }
      // Failed items could succeed now, and trade with the others.
      let placed = zip(quote.orders, first).compactMap { item, reply in
        reply.placed.map { (item, $0.order) }
      }
      guard !placed.isEmpty else { continue }
      quote.orders = placed.map(\.0)
      let (hash, open) = (world.collect(), world.exchange.openOrders)
      guard case .batch(let cancels, let second) = world.run(.batchOrders(quote)) else {
        throw ScenarioError("\(world.lastReply)")
      }
      #expect(cancels == [.rejected(.noOpenOrders)], "seed \(seed) step \(step)")
      #expect(
        world.lastEvents == [] && world.collect() == hash && world.exchange.openOrders == open)
      for (original, reply) in zip(placed.map(\.1), second) {
        #expect(
          reply.placed?.order.id == original.id || reply.rejection != nil,
          "seed \(seed) step \(step)")
        if reply.placed == nil { closed += 1 } else { kept += 1 }
      }
    }
    #expect(kept > 20 && closed > 5, "seed \(seed)")
  }

  @Test func `a mass quote cancels an order whose id it repeats with other terms`() throws {
    var world = Self.world()
    let same = World.limit(0, .buy, 10, at: 9_000, id: "same")
    for order in [same, World.limit(0, .buy, 10, at: 9_001, id: "changed")] { world.run(order) }
    var quote = Self.batch(0, [same, World.limit(0, .buy, 20, at: 9_001, id: "changed"), same])
    quote.cancelAll = World.text("all")
    guard case .batch(let cancels, let orders) = world.run(.batchOrders(quote)),
      case .cancelledAll(let cancelled, _) = cancels.first
    else { throw ScenarioError("\(world.lastReply)") }
    #expect(cancelled.map(\.order.id) == [OrderID(2)])
    #expect(orders.map(\.rejection) == [nil, .duplicateClientOrderID, .duplicateClientOrderID])
    #expect(world.exchange.openOrders == 1)
    world.run(.setSymbolStatus(SetSymbolStatus(symbol: World.first, status: .halt)))
    world.run(.batchOrders(quote))
    #expect(world.exchange.openOrders == 0)
  }

  @Test func `an inconsistent batch or a wrong key is rejected without any change`() {
    var world = Self.world()
    let order = World.limit(0, .buy, 10, at: 10_000, id: "a")
    var both = Self.batch(0, [World.cancel(0, order: 1), order])
    both.cancelAll = World.text("all")
    var unknown = Self.batch(0, [order])
    unknown.symbol = SymbolID(9)
    let hash = world.collect()
    for (batch, reason) in [
      (Self.batch(0, []), Rejection.combinationNotSupported), (both, .combinationNotSupported),
      (Self.batch(0, Array(repeating: order, count: 21)), .combinationNotSupported),
      (Self.batch(0, [order, World.cancel(1, order: 1)]), .combinationNotSupported),
      (
        Self.batch(0, [order, World.limit(1, .buy, 10, at: 10_000, id: "b")]),
        .combinationNotSupported
      ),
      (
        Self.batch(
          0, [order, World.limit(0, .buy, 10, at: 10_000, id: "b", symbol: World.second)]),
        .combinationNotSupported
      ), (unknown, .symbolUnknown),
    ] {
      #expect(world.run(.batchOrders(batch)) == .rejected(reason))
    }
    for key in [KeyID.admin, World.key(of: World.account(1))] {
      #expect(
        world.run(.batchOrders(Self.batch(0, [order])), key: key) == .rejected(.permissionMissing))
    }
    #expect(world.collect() == hash)
  }

  @Test func `an engine fault in one order halts the symbol for the rest of the batch`() {
    var world = Self.world()
    world.exchange.injector = BugInjector(.fault)
    world.exchange.injectedSymbol = World.first
    let orders = ["a", "b"].map { World.limit(0, .sell, 10, at: 10_000, id: $0) }
    #expect(
      world.run(.batchOrders(Self.batch(0, orders)))
        == .batch(cancels: [], orders: [.rejected(.engineFault), .rejected(.marketClosed)]))
  }

  @Test func `the orders of a batch share the limit on listed fills`() throws {
    var world = Self.world()
    let half = Exchange.fillsPerReplyMax / 2 + 1
    for number in 0..<2 * half {
      world.run(World.limit(0, .sell, 10, at: 10_000, id: "m\(number)"))
    }
    let takers = ["a", "b"].map { World.limit(1, .buy, Int64(half) * 10, at: 10_000, id: $0) }
    guard case .batch(_, let orders) = world.run(.batchOrders(Self.batch(1, takers))) else {
      throw ScenarioError("\(world.lastReply)")
    }
    #expect(orders.map { $0.placed?.order.status } == [.filled, .filled])
    #expect(orders.map { $0.placed?.fills.count } == [half, Exchange.fillsPerReplyMax - half])
  }

  // MARK: Sizes

  private static let longest = World.text(String(repeating: "i", count: ShortText.countMax))
  private static let terms = ConditionalTerms(
    stopPrice: .max, trailingDelta: .max, icebergQuantity: .max, peg: .market, pegLevels: .max)

  @Test func `the largest batch can be decoded, and one more item cannot`() {
    let (account, symbol) = (World.account(0), World.first)
    let cancel = CancelOrder(
      account: account, symbol: symbol, orderID: OrderID(1), originalClientOrderID: Self.longest,
      cancelClientOrderID: Self.longest, restriction: .onlyNew)
    let order = PlaceOrder(
      account: account, symbol: symbol, side: .buy, type: .stopLossLimit, timeInForce: .gtc,
      quantity: 1, quoteOrderQuantity: 0, price: 1, clientOrderID: Self.longest,
      selfTradePrevention: .transfer, conditional: Self.terms)
    func roundTrips(cancels: Int, orders: Int) -> Bool {
      let batch = BatchOrders(
        account: account, symbol: symbol, cancels: Array(repeating: cancel, count: cancels),
        orders: Array(repeating: order, count: orders))
      let header = CommandHeader(
        requestID: RequestID(0, 0, 0, 0), key: KeyID(1), timestamp: 0, deadline: 0)
      return CommandCodec.roundTrips(Request(header: header, command: .batchOrders(batch)))
    }
    #expect(roundTrips(cancels: 20, orders: 20))
    #expect(!roundTrips(cancels: 21, orders: 0) && !roundTrips(cancels: 0, orders: 21))
  }

  @Test func `the largest mass quote has a reply that can be stored`() {
    var view = OrderView(
      symbol: SymbolID(.max), id: OrderID(.max), account: AccountID(.max),
      clientOrderID: Self.longest, side: .buy, type: .stopLossLimit, timeInForce: .gtc,
      selfTradePrevention: .transfer, status: .canceled, price: .max, quantity: .max,
      quoteOrderQuantity: .max, createdAt: .max, updatedAt: 0, workingAt: 0,
      makerRate: 10_000_000, takerRate: 10_000_000, strategyID: .max, strategyType: .max)
    (view.executed, view.executedQuote, view.extras.terms) = (.max, .max, Self.terms)
    (view.extras.sentPrice, view.extras.trailingSince, view.extras.prevented) = (.max, .max, .max)
    (view.extras.preventedMatch, view.extras.list) = (PreventedMatchID(.max), OrderListID(.max))
    view.extras.amendments = .max
    view.extras.discount = DiscountTerms(maker: 10_000_000, taker: 10_000_000)
    let cancelled = Cancelled(order: view, cancelClientOrderID: Self.longest)
    let leg = ListLeg(order: view.id, clientOrderID: Self.longest)
    let list = OrderListView(
      id: OrderListID(1), account: view.account, symbol: view.symbol, kind: .oco,
      statusType: .allDone, status: .allDone, clientListID: Self.longest, createdAt: 0,
      updatedAt: 0, legs: [leg, leg])
    func size(_ reply: Reply) -> Int { ReplyCodec.encode(reply, at: 0).count }
    let pair = size(.cancelledAll([cancelled, cancelled], lists: [list]))
    let placed = size(
      .placed(Placed(order: view, fills: [], counts: OrderCounts(in10Seconds: .max, inDay: .max))))
    // A fill or a prevented match needs at most 44 bytes.
    let most =
      pair * Int(SymbolFilters.openOrdersMax) / 2 + placed * BatchOrders.itemsMax
      + 2 * 44 * Exchange.fillsPerReplyMax
    #expect(most <= ReplyCodec.bytesMax)
  }
}
