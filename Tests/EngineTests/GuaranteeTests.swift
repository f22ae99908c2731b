// GuaranteeTests: traders try to break the guarantees for stop orders and protected markets.
//
// Two accounts collude, the book is often empty or one-sided, the real price jumps in both directions, and the market
// maker comes and goes. Entries have a budget of work, and the engine restarts from its rows.
// Not here: the exact results (MarketModelTests, the scenarios).

import Engine
import Schema
import TestSupport
import Testing
import Wire

/// One market with a band of 5 % around 10,000.00, driven entry by entry as a replica does.
private struct Venue: ~Copyable {
  static let (maker, customer, poor, colluders) = (0, 1, 2, [3, 4])
  static let start: Int64 = 1_000_000

  var world = World()
  private(set) var checker: GuaranteeChecker
  private var orders = 0

  init(band: UInt32 = 500, hasLimits: Bool) {
    var filters = World.filters(tick: 10, step: 10)
    if hasLimits {
      filters.rules.percentPrice = PriceBand(up: 12_000, down: 8_000)
      filters.rules.executionBid = PriceBand(up: 11_000, down: 9_000)
      filters.rules.executionAsk = filters.rules.executionBid
    }
    checker = GuaranteeChecker(
      band: Int64(band), maker: World.account(Self.maker), poor: World.account(Self.poor))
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
    cross(at: Self.start)
    filters.rules.volatilityBand = band
    send([.setSymbolFilters(SetSymbolFilters(symbol: World.first, filters: filters))])
  }

  var anchor: Int64 { world.exchange.currentAnchor(World.first) }

  mutating func order(
    _ account: Int, _ side: Side, _ type: OrderType, _ quantity: Int64, at price: Int64 = 0
  )
    -> PlaceOrder
  {
    orders += 1
    return PlaceOrder(
      account: World.account(account), symbol: World.first, side: side, type: type,
      timeInForce: .gtc,
      quantity: quantity, quoteOrderQuantity: 0,
      price: type.working == .market ? 0 : max(10, price / 10 * 10),
      clientOrderID: World.text("o\(orders)"))
  }

  @discardableResult
  mutating func send(_ commands: [Command]) -> [Reply] {
    let replies = world.entry(commands).map(\.reply)
    checker.watch(world.lastEvents, anchor: anchor)
    return replies
  }

  /// Passes time with an entry per second, and ends the calls that are due.
  mutating func wait(_ seconds: Int) {
    for _ in 0..<seconds {
      world.stamp += 1_000_000
      send([])
      let stamp = world.stamp
      for call in world.exchange.runningCalls where call.ends <= stamp { send([.uncross(call)]) }
    }
  }

  mutating func cancelAll(_ account: Int) {
    send([
      .cancelAllOrders(
        CancelAllOrders(
          account: World.account(account), symbol: World.first, cancelClientOrderID: World.text("c")
        ))
    ])
  }

  /// Replaces the market maker's quotes.
  mutating func quote(_ sides: [Side], around price: Int64, _ quantity: Int64) {
    cancelAll(Self.maker)
    for side in sides {
      let spread = max(10, price / 200)
      send([
        .placeOrder(
          order(
            Self.maker, side, .limit, quantity, at: side == .buy ? price - spread : price + spread))
      ])
    }
  }

  /// Lets the colluders meet at a price.
  mutating func cross(at price: Int64, _ quantity: Int64 = 100, first: Side = .buy) {
    for (account, side) in zip(Self.colluders, [first, first.opposite]) {
      send([.placeOrder(order(account, side, .limit, quantity, at: price))])
    }
  }

  mutating func restart() throws {
    let (hash, limits, injector) = (
      world.collect(), world.exchange.workLimits, world.exchange.injector
    )
    world.exchange = try Exchange(loading: world.rows)
    (world.exchange.workLimits, world.exchange.injector) = (limits, injector)
    let (loaded, broken) = (world.exchange.stateHash, world.exchange.checkInvariants())
    try #require(loaded == hash && broken == [], "\(broken)")
  }
}

/// Seeded traders on one venue.
private struct Attack: ~Copyable {
  private var venue: Venue
  private var random: SeededRandom
  private var real = Venue.start

  static func run(
    seeds: Range<UInt64>, bug: EngineBug? = nil
  ) throws
    -> (violated: [Int: String], reached: Set<String>)
  {
    var (violated, reached) = ([Int: String](), Set<String>())
    for seed in seeds {
      var attack = Attack(
        venue: Venue(band: seed % 4 == 3 ? 0 : 500, hasLimits: seed % 3 == 0),
        random: SeededRandom(test: seed))
      attack.venue.world.exchange.injector = BugInjector(bug)
      if seed % 2 == 1 {
        attack.venue.world.exchange.workLimits.entry = 8
        attack.venue.world.exchange.workLimits.matches = 3
      }
      for step in 0..<400 {
        attack.act()
        if step % 7 == 0 { try attack.venue.restart() }
      }
      violated.merge(attack.venue.checker.violated.mapValues { "seed \(seed): \($0)" }) {
        first, _ in first
      }
      reached.formUnion(attack.venue.checker.reached)
    }
    return (violated, reached)
  }

  private mutating func side() -> Side { random.chance(50) ? .buy : .sell }
  private mutating func quantity() -> Int64 { random.pick(1...40) * 10 }
  private mutating func customer() -> Int { random.chance(70) ? Venue.customer : Venue.poor }

  /// Returns a price that lies some basis points from the last one.
  private mutating func price(_ points: ClosedRange<Int64>, above: Bool) -> Int64 {
    max(10, venue.checker.last * (10_000 + (above ? 1 : -1) * random.pick(points)) / 100_000 * 10)
  }

  private mutating func act() {
    let (side, colluder) = (side(), Venue.colluders[Int(random.pick(0...1))])
    switch random.pick(1...100) {
    case 1...22: send(.placeOrder(stop(customer(), side, quantity())))
    case 23...32: send(bracket(side))
    case 33...44:
      venue.quote(random.chance(75) ? [.buy, .sell] : [side], around: real, quantity() * 2)
    case 45...48: venue.cancelAll(Venue.maker)
    case 49...52:
      real = min(
        max(real * [50, 90, 97, 103, 110, 200][Int(random.pick(0...5))] / 100, 200_000), 5_000_000)
    case 53...62:
      venue.cross(
        at: price(random.chance(70) ? 0...480 : 500...9_000, above: random.chance(50)), 10,
        first: side)
    case 63...68:
      send(
        .placeOrder(
          venue.order(
            colluder, side, .limit, quantity(), at: price(0...1_500, above: side == .sell))))
    case 69...78: send(.placeOrder(taker(colluder, side)))
    case 79...82:
      let orders = [taker(colluder, side), taker(colluder, side)]
      send(
        .batchOrders(
          BatchOrders(
            account: World.account(colluder), symbol: World.first, cancels: [], orders: orders)))
    case 83...85: venue.cancelAll(random.chance(80) ? colluder : customer())
    case 86...87:
      send(
        .placeOrder(
          venue.order(customer(), side, .limit, 10, at: price(300...900, above: side == .sell))))
    default: venue.wait(venue.checker.status == .auction ? 125 : Int(random.pick(1...40)))
    }
  }

  private mutating func send(_ command: Command) { venue.send([command]) }

  private mutating func taker(_ account: Int, _ side: Side) -> PlaceOrder {
    var order = venue.order(
      account, side, random.chance(40) ? .market : .limit, quantity(),
      at: price(0...1_500, above: side == .buy))
    if order.type == .limit { order.timeInForce = [.gtc, .ioc, .fok][Int(random.pick(0...2))] }
    return order
  }

  private mutating func stop(_ account: Int, _ side: Side, _ quantity: Int64) -> PlaceOrder {
    let type: OrderType = random.chance(70) ? .stopLoss : .stopLossLimit
    var order = venue.order(
      account, side, type, quantity, at: price(0...1_900, above: side == .buy))
    if random.chance(25) {
      order.conditional.trailingDelta = UInt32(random.pick(20...400))
    } else {
      order.conditional.stopPrice = price(20...500, above: side == .buy)
    }
    if type == .stopLossLimit, random.chance(20) { order.timeInForce = .ioc }
    if type == .stopLossLimit, random.chance(10) {
      (order.conditional.peg, order.price) = (.market, 0)
    }
    order.selfTradePrevention = SelfTradePrevention.allCases.randomElement(using: &random)
    return order
  }

  /// Returns a bracket whose take profit can be beyond PERCENT_PRICE, or cross the book when it is placed.
  private mutating func bracket(_ side: Side) -> Command {
    let (account, quantity) = (customer(), quantity())
    let entry = venue.order(
      account, side, .limit, quantity,
      at: price(0...200, above: (side == .buy) == random.chance(30)))
    let profit = venue.order(
      account, side.opposite, .limitMaker, quantity,
      at: price(random.chance(50) ? 0...30 : 100...3_000, above: side == .buy))
    let exits = [profit, stop(account, side.opposite, quantity)]
    return .placeOrderList(
      PlaceOrderList(
        account: entry.account, symbol: World.first, kind: .otoco,
        clientListID: entry.clientOrderID,
        legs: [entry] + (side == .buy ? exits : exits.reversed())))
  }
}

@Suite struct GuaranteeTests {
  @Test(arguments: seeds(0...3))
  func `no trader breaks a guarantee`(part: UInt64) throws {
    let (violated, reached) = try Attack.run(seeds: part * 24..<part * 24 + 24)
    #expect(violated == [:])
    let expected: Set = [
      "buy stop", "sell stop", "buy stop in an auction", "sell stop in an auction", "edge", "halt",
      "insufficientFunds", "insufficientLiquidity", "wouldTakeLiquidity",
    ]
    #expect(expected.subtracting(reached) == [])
  }

  @Test(arguments: [
    (EngineBug.pairFailsTogether, 1), (.takerOvertakes, 2), (.stopUnbounded, 1), (.bandTooWide, 5),
  ])
  func `the traders find an injected bug`(bug: EngineBug, guarantee: Int) throws {
    #expect(try Attack.run(seeds: 0..<12, bug: bug).violated[guarantee] != nil)
  }

  /// Returns the minutes until a customer can trade at the market maker's new price, or `nil` after three hours.
  private func minutesToFollow(_ price: Int64, withTakers: Bool, bug: EngineBug? = nil) -> Int? {
    var venue = Venue(hasLimits: true)
    venue.world.exchange.injector = BugInjector(bug)
    let side: Side = price < Venue.start ? .sell : .buy
    for step in 0..<180 * 6 {
      venue.quote([.buy, .sell], around: price, 1_000)
      if withTakers, venue.checker.status == .trading || step % 6 == 0 {
        venue.cancelAll(Venue.colluders[0])
        let limit = price * (side == .buy ? 102 : 98) / 100
        venue.send([.placeOrder(venue.order(Venue.colluders[0], side, .limit, 100, at: limit))])
      }
      let reply = venue.send([.placeOrder(venue.order(Venue.customer, side, .market, 100))]).first
      if reply?.placed?.order.status == .filled { return step / 6 }
      venue.wait(10)
    }
    return nil
  }

  @Test(arguments: [(94, 0, 2), (50, 16, 11), (200, 17, 11), (5, 63, 17), (2_000, 66, 17)])
  func `the market follows a move of any size`(percent: Int64, byQuotes: Int, byAuction: Int) {
    let price = Venue.start * percent / 100
    #expect(minutesToFollow(price, withTakers: false) == byQuotes)
    #expect(minutesToFollow(price, withTakers: true) == byAuction)
  }

  @Test func `a market whose anchor ignores the quotes does not follow them`() {
    #expect(minutesToFollow(Venue.start / 2, withTakers: false, bug: .quotesIgnored) == nil)
  }

  @Test func `one offer does not move the anchor`() {
    var venue = Venue(hasLimits: false)
    venue.send([
      .placeOrder(venue.order(Venue.colluders[0], .sell, .limit, 10, at: Venue.start / 2))
    ])
    venue.send([
      .placeOrder(venue.order(Venue.colluders[1], .buy, .limit, 10, at: Venue.start / 100))
    ])
    venue.wait(1_200)
    let anchor = venue.anchor
    #expect(anchor == Venue.start)
  }

  @Test(arguments: [nil, EngineBug.haltWithoutOrder])
  func `an order that joins no call halts nothing`(bug: EngineBug?) {
    var venue = Venue(hasLimits: false)
    venue.world.exchange.injector = BugInjector(bug)
    venue.send([.placeOrder(venue.order(Venue.colluders[0], .sell, .limit, 10, at: 1_060_000))])
    venue.send([.placeOrder(venue.order(Venue.colluders[1], .buy, .market, 10))])
    let status = venue.checker.status
    #expect(status == (bug == nil ? .trading : .auction))
  }

  @Test(arguments: [(true, 720), (false, 7)])
  func `colluders close a market for twelve minutes at most`(stayCrossed: Bool, seconds: Int) {
    var venue = Venue(hasLimits: false)
    venue.cross(at: Venue.start * 100)
    if !stayCrossed { venue.cancelAll(Venue.colluders[1]) }
    var closed = 0
    while venue.checker.status == .auction, closed < 3_600 {
      venue.wait(1)
      closed += 1
    }
    #expect(closed == seconds)
  }
}
