// EarlyCancelTests: a request's cancels never wait for its orders, and a new stop queues behind takers (guarantee 6).
//
// Not here: the other requests that wait (WorkBudgetTests).

import Schema
import TestSupport
import Testing
import Wire

@testable import Engine
@testable import EngineSupport

extension World {
  /// Returns a world in which account 3 bids at the top while 20 stops run.
  fileprivate static func crashing(bug: EngineBug? = nil, quotes: Int = 1) -> World {
    var world = World(entry: 8)
    world.exchange.injector = BugInjector(bug)
    world.crash(20)
    world.begin((0..<quotes).map { limit(3, .buy, 10_000, at: 9_860, id: "old\($0)") })
    return world
  }

  fileprivate static func order(_ command: Command) -> PlaceOrder {
    guard case .placeOrder(let order) = command else { preconditionFailure() }
    return order
  }

  fileprivate static func massQuote(_ orders: Command...) -> Command {
    var batch = BatchOrders(account: account(3), symbol: first, orders: orders.map(order))
    batch.cancelAll = text("c")
    return .batchOrders(batch)
  }

  fileprivate static func replace(_ mode: ReplaceMode, with command: Command) -> Command {
    guard case .cancelOrder(let cancel) = cancel(3, id: "old0") else { preconditionFailure() }
    return .cancelReplace(
      CancelReplace(cancel: cancel, order: order(command), mode: mode, overLimit: .doNothing))
  }

  /// Runs entries with a restart before each, until no work is left. Returns the replies and the trades.
  fileprivate mutating func drain() throws -> (replies: [Reply], trades: [Trade]) {
    var (replies, all) = ([Reply](), [Trade]())
    while isBusy {
      let injector = exchange.injector
      try restart()
      exchange.injector = injector
      replies += entry().map(\.reply)
      all += trades
    }
    return (replies, all)
  }
}

extension Reply {
  /// The number of orders that a batch or cancel-replace has cancelled, and why each new order failed.
  fileprivate var parts: (cancelled: Int, orders: [Rejection?])? {
    switch self {
    case .batch(let cancels, let orders):
      let counts = cancels.map { reply in
        if case .cancelledAll(let all, _) = reply {
          all.count
        } else {
          reply.cancelled == nil ? 0 : 1
        }
      }
      return (counts.reduce(0, +), orders.map(\.rejection))
    case .replaced(let both):
      guard case .cancelled = both.cancel else { return nil }
      if case .failed(let reason) = both.order { return (1, [reason]) }
      return (1, [both.order == .notAttempted ? .orderUnknown : nil])
    default: return nil
    }
  }
}

@Suite struct EarlyCancelTests {
  private static let taker = World.market(3, .sell, 100, id: "new")
  private static let requests: [Command] = [
    World.massQuote(taker), World.replace(.stopOnFailure, with: taker),
    World.replace(.allowFailure, with: taker),
    {
      guard case .cancelOrder(let cancel) = World.cancel(3, id: "old0") else {
        preconditionFailure()
      }
      return .batchOrders(
        BatchOrders(
          account: cancel.account, symbol: cancel.symbol, cancels: [cancel],
          orders: [World.order(taker)]))
    }(),
  ]

  @Test(arguments: requests, [nil, EngineBug.cancelsWait])
  func `the old bid leaves at once, and the new order waits`(request: Command, bug: EngineBug?)
    throws
  {
    var world = World.crashing(bug: bug)
    #expect(world.entry([request]).isEmpty)
    let (replies, trades) = try world.drain()
    #expect(trades.contains { $0.maker.account == World.account(3) } == (bug != nil))
    #expect(trades.last?.taker.clientOrderID.string == "new")
    #expect(replies.count == 1 && replies[0].parts ?? (0, []) == (1, [nil]))
  }

  @Test func `an all-or-nothing replacement waits as a whole`() throws {
    var world = World.crashing()
    world.entry([World.replace(.allOrNothing, with: Self.taker)])
    #expect(try world.drain().trades.first?.maker.account == World.account(3))
  }

  @Test func `a quote that crosses only the orders that it cancels does not wait`() {
    var world = World.crashing()
    let quote = World.massQuote(World.limit(3, .sell, 100, at: 9_855, id: "new"))
    #expect(world.entry([quote]).first?.reply.parts ?? (0, []) == (1, [nil]))
  }

  @Test(arguments: requests)
  func `the reply reports the cancels if the deadline passes`(command: Command) throws {
    var world = World.crashing()
    var events = EventBatch()
    let header = CommandHeader(
      requestID: RequestID(1, 1, 1, 1), key: World.key(for: command), timestamp: world.stamp,
      deadline: world.stamp)
    world.entry()
    events.begin(index: 1_000, stamp: world.stamp)
    let deferral = world.exchange.deferIfNeeded(
      Request(header: header, command: command), index: 1_000, position: 0, stamp: world.stamp,
      &events)
    let hasCancelled = world.exchange.hasCancelled(deferred: header.requestID)
    world.stamp += 1
    #expect(deferral == .waits && hasCancelled)
    #expect(try world.drain().replies.first?.parts ?? (0, []) == (1, [.deadlinePassed]))
  }

  @Test(arguments: requests)
  func `a full queue rejects only the orders`(command: Command) {
    var world = World.crashing()
    world.exchange.workLimits.deferred = 0
    #expect(world.entry([command]).first?.reply.parts ?? (0, []) == (1, [.waitingRequestsFull]))
  }

  @Test func `the next mass quote replaces one that waits`() throws {
    var world = World.crashing()
    world.entry([Self.requests[0]])
    let next = world.entry([World.massQuote(World.limit(3, .buy, 100, at: 9_000, id: "next"))])
    #expect(next.first?.reply.parts ?? (1, []) == (0, [nil]))
    #expect(try world.drain().replies.first?.parts ?? (0, []) == (1, [.overtakenByCancel]))
  }

  @Test func `a mass cancel overtakes a mass quote that has cancelled the last open order`() throws
  {
    var world = World.crashing()
    let all = CancelAllOrders(
      account: World.account(3), symbol: World.first, cancelClientOrderID: .empty)
    world.entry([Self.requests[0], .cancelAllOrders(all)])
    #expect(try world.drain().replies.first?.parts ?? (0, []) == (1, [.overtakenByCancel]))
  }

  @Test func `a mass quote reports an order that it keeps, although it rejects the others`() {
    var world = World.crashing(quotes: 2)
    world.exchange.workLimits.deferred = 0
    let quote = World.massQuote(World.limit(3, .buy, 10_000, at: 9_860, id: "old1"), Self.taker)
    #expect(world.entry([quote]).first?.reply.parts ?? (0, []) == (1, [nil, .waitingRequestsFull]))
  }

  @Test(
    arguments: [(9_855, nil), (9_865, Rejection.wouldTriggerImmediately)] as [(Int64, Rejection?)])
  func `a stop that waits is judged by the price at its arrival`(price: Int64, reason: Rejection?)
    throws
  {
    var world = World(entry: 8)
    world.crash(20)
    world.begin([World.limit(0, .buy, 1_000, at: 9_860, id: "better")])
    while !world.trades.contains(where: { $0.price == 9_860 }) { world.entry() }
    world.entry([Self.taker, World.stop(.sell, 100, at: price, id: "late")])
    let (replies, trades) = try world.drain()
    #expect(replies.map(\.rejection) == [nil, reason])
    #expect(trades.last?.taker.clientOrderID.string == (reason == nil ? "late" : "new"))
  }

  @Test
  func `a large mass quote cancels as soon as there is budget, and its reply survives restarts`()
    throws
  {
    var world = World.crashing(quotes: 3_000)
    world.begin((0..<5).map { World.limit(2, .buy, 100, at: 1_000, id: "far\($0)") })
    let usesBudget = Command.cancelAllOrders(
      CancelAllOrders(account: World.account(2), symbol: World.first, cancelClientOrderID: .empty))
    world.entry([usesBudget, Self.requests[0]])
    let wasDue = world.exchange.hasOpenOrders(of: World.account(3), on: World.first)
    try world.restart()
    world.entry()
    let (isOpen, hash) = (
      world.exchange.hasOpenOrders(of: World.account(3), on: World.first), world.collect()
    )
    let chunks = world.rows.rows.count { $0.key[0] == RowKind.deferredRequest }
    #expect(wasDue && !isOpen && chunks > 1 && hash == world.rows.hash)
    #expect(try world.drain().replies.first?.parts ?? (0, []) == (3_000, [nil]))
  }

  @Test(arguments: [nil, EngineBug.stopOvertakes])
  func `a later stop does not overtake a waiting market order`(bug: EngineBug?) throws {
    var world = World(entry: 8)
    world.exchange.injector = BugInjector(bug)
    world.crash(20)
    world.begin([World.limit(0, .buy, 1_000, at: 9_870, id: "better")])
    world.entry()
    while world.trades.isEmpty { world.entry() }
    world.entry([Self.taker, World.stop(.sell, 100, at: 9_860, id: "late")])
    let takers = try world.drain().trades.map(\.taker.clientOrderID.string)
    #expect(takers.drop { $0 != "late" }.contains("new") == (bug != nil))
  }
}
