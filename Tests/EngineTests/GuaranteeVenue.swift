// GuaranteeVenue: one market that has traded at 10,000.00, driven entry by entry as a replica does.
//
// Not here: the traders' strategies (GuaranteeTests, PriceMoveTests).

import Schema
import Testing
import Wire

@testable import Engine
@testable import EngineSupport

struct GuaranteeVenue: ~Copyable {
  static let (maker, customer, poor, colluders) = (0, 1, 2, [3, 4])
  static let start: Int64 = 1_000_000
  static let second: Int64 = 1_000_000

  var world = World()
  private(set) var checker: GuaranteeChecker
  private let tick: Int64 = 10
  private var orders = 0

  /// With `hasBands`, the market also has PERCENT_PRICE and an execution range.
  init(limit: UInt32 = 1_000, hasBands: Bool = false, bug: EngineBug? = nil) {
    var filters = World.filters(tick: tick, step: 10)
    filters.rules.slippageLimit = limit
    if hasBands {
      filters.rules.percentPrice = PriceBand(up: 12_000, down: 8_000)
      filters.rules.executionBid = PriceBand(up: 11_000, down: 9_000)
      filters.rules.executionAsk = filters.rules.executionBid
    }
    checker = GuaranteeChecker(limit: Int64(limit), tick: tick, poor: World.account(Self.poor))
    world.begin(World.setUp(accounts: 5, funds: 0, filters: filters))
    for account in 0..<5 {
      let (base, quote): (Int64, Int64) = account == Self.poor ? (150, 25_000) : (1 << 40, 1 << 50)
      world.begin(
        [(World.base, base), (World.quote, quote)].map { asset, amount in
          .deposit(
            ManualMovement(
              account: World.account(account), asset: asset, amount: amount,
              id: "\(account).\(asset.value)"))
        })
    }
    world.exchange.injector = BugInjector(bug)
    cross(at: Self.start)
  }

  /// The mark, rounded outwards.
  var mark: ClosedRange<Int64> {
    let price = world.exchange.symbols.marks[0].price
    return price.roundedDown...price.roundedUp
  }

  private var isIdle: Bool { world.exchange.nextDeadline ?? .max > world.stamp }

  /// Returns an order whose price is rounded to the side on which it rests.
  mutating func order(
    _ account: Int, _ side: Side, _ type: OrderType, _ quantity: Int64, at price: Int64 = 0
  ) -> PlaceOrder {
    orders += 1
    let rounded = max(tick, (price + (side == .sell ? tick - 1 : 0)) / tick * tick)
    return PlaceOrder(
      account: World.account(account), symbol: World.first, side: side, type: type,
      timeInForce: .gtc, quantity: quantity, quoteOrderQuantity: 0,
      price: type.isMarket ? 0 : rounded, clientOrderID: World.text("o\(orders)"))
  }

  @discardableResult
  mutating func send(_ commands: [Command]) -> [Reply] {
    var marks = mark
    // Earlier work of the same entry can move the mark by one step.
    let isFirst = commands.count == 1 && commands[0].tradedSymbol != nil && isIdle
    if !isFirst { marks = marks.lowerBound * 49 / 50...marks.upperBound * 50 / 49 + 1 }
    let replies = world.entry(commands).map(\.reply)
    let isOperator = commands.contains { World.key(for: $0) == .admin }
    checker.watch(world.lastEvents, marks: marks, isOperator: isOperator, isIdle: isIdle)
    return replies
  }

  @discardableResult
  mutating func place(
    _ account: Int, _ side: Side, _ type: OrderType, _ quantity: Int64, at price: Int64 = 0
  ) -> OrderView? {
    send([.placeOrder(order(account, side, type, quantity, at: price))]).last?.placed?.order
  }

  mutating func placeStop(_ side: Side, at price: Int64, delta: UInt32 = 0) {
    var stop = order(Self.customer, side, .stopLoss, 100)
    (stop.conditional.stopPrice, stop.conditional.trailingDelta) = (price / tick * tick, delta)
    let replies = send([.placeOrder(stop)])
    #expect(replies.map(\.rejection) == [nil])
  }

  /// Passes time as a leader does: with an entry at each deadline, and with the end of each call that is due.
  mutating func wait(_ time: Int64) {
    let end = world.stamp + time
    repeat {
      world.stamp = max(world.stamp, min(world.exchange.nextDeadline ?? end, end))
      send([])
      let stamp = world.stamp
      for call in world.exchange.runningCalls where call.ends <= stamp { send([.uncross(call)]) }
    } while world.stamp < end
  }

  mutating func cancelAll(_ account: Int) {
    let all = CancelAllOrders(
      account: World.account(account), symbol: World.first, cancelClientOrderID: World.text("c"))
    send([.cancelAllOrders(all)])
  }

  /// Replaces the market maker's quotes with a mass quote. Each lies `points` basis points from the price.
  @discardableResult
  mutating func quote(
    _ sides: [Side] = [.buy, .sell], around price: Int64, _ quantity: Int64 = 10_000,
    points: Int64 = 5, _ type: OrderType = .limitMaker
  ) -> [Reply] {
    var batch = BatchOrders(account: World.account(Self.maker), symbol: World.first)
    batch.cancelAll = World.text("c")
    for side in sides {
      let distance = max(1, price * points / 10_000) * (side == .buy ? -1 : 1)
      batch.orders.append(order(Self.maker, side, type, quantity, at: price + distance))
    }
    guard case .batch(_, let replies)? = send([.batchOrders(batch)]).last else { return [] }
    return replies
  }

  /// Lets the colluders meet at a price.
  mutating func cross(at price: Int64, _ quantity: Int64 = 100, first: Side = .buy) {
    for (account, side) in zip(Self.colluders, [first, first.opposite]) {
      place(account, side, .limit, quantity, at: price / tick * tick)
    }
  }

  mutating func restart() throws {
    let (hash, limits, injector) = (
      world.collect(), world.exchange.workLimits, world.exchange.injector
    )
    world.exchange = try Exchange(loading: world.rows)
    (world.exchange.workLimits, world.exchange.injector) = (limits, injector)
    let (loaded, broken) = (world.exchange.stateHash, world.exchange.checkInvariants())
    try #require(loaded == hash && (broken == [] || injector.bug != nil), "\(broken)")
  }
}
