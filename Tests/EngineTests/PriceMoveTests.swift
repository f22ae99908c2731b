// PriceMoveTests: honest moves must execute stops, and momentary ones must not (guarantees 1, 4 and 5).
//
// Not here: random attacks (GuaranteeTests), exact results (MarketModelTests).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

private typealias Venue = GuaranteeVenue

extension Side {
  /// Returns the price that lies `points` basis points from the start, in the direction that triggers a stop loss.
  fileprivate func away(_ points: Int64) -> Int64 {
    Venue.start + Venue.start * points / 10_000 * (self == .sell ? -1 : 1)
  }
}

extension GuaranteeVenue {
  /// Takes the whole book down to one tick or up to ten times the start, and leaves an order for stops at their limits.
  fileprivate mutating func sweep(_ side: Side) {
    let (attacker, end) = (Self.colluders[0], side == .sell ? 1 : 10 * Self.start)
    var taker = order(attacker, side, .limit, 1 << 20 * 10, at: end)
    (taker.timeInForce, taker.selfTradePrevention) = (.ioc, SelfTradePrevention.none)
    var batch = BatchOrders(account: taker.account, symbol: World.first)
    batch.orders = [
      order(attacker, side.opposite, .limit, 10_000, at: end), taker,
      order(attacker, side.opposite, .limit, 10_000, at: side.away(1_500)),
    ]
    batch.cancelAll = World.text("c")
    send([.batchOrders(batch)])
  }
}

@Suite struct PriceMoveTests {
  /// A move's size in basis points, its duration in seconds, the slippage limit and the distance between stops.
  private static let moves: [[Int64]] = [
    [3_000, 300, 1_000, 500], [5_000, 600, 1_000, 500], [2_000, 60, 1_000, 500],
    [1_200, 60, 50, 100], [5_000, 40, 1_000, 500],
  ]

  /// A post-only maker quotes every second, one trader takes a tiny part, and a bot retries an order at the best quote.
  @Test(arguments: moves, Side.allCases)
  func `every stop trades near its trigger in an honest move`(move: [Int64], side: Side) throws {
    let (size, seconds, gap) = (move[0], move[1], move[3])
    var venue = Venue(limit: UInt32(move[2]))
    let triggers = stride(from: gap, to: size, by: Int(gap)).map(side.away)
    for price in triggers { venue.placeStop(side, at: price) }
    for second in 1...seconds {
      let price = side.away(size * second / seconds)
      let quotes = venue.quote(around: price)
      try #require(quotes.map(\.rejection) == [nil, nil], "second \(second)")
      let taken = venue.place(Venue.colluders[0], side, .market, 10)
      try #require(taken?.status == .filled, "second \(second)")
      if second % 10 == 0 {
        venue.cancelAll(Venue.colluders[1])
        venue.place(Venue.colluders[1], side, .limit, 10, at: venue.checker.last)
      }
      venue.wait(Venue.second)
    }
    let sales = venue.checker.trades.filter { $0.taker.type == .stopLoss }
    let step = Venue.start * (size / seconds + 10) / 10_000
    #expect(sales.map(\.taker.extras.terms.stopPrice) == triggers)
    #expect(sales.allSatisfy { abs($0.price - $0.taker.extras.terms.stopPrice) <= step })
    let violated = venue.checker.violated
    #expect(violated == [:])
  }

  @Test(arguments: seeds(1...8), Side.allCases)
  func `within two percent a second, the first trade at a stop's price triggers it`(
    seed: UInt64, side: Side
  ) throws {
    var venue = Venue()
    var random = SeededRandom(test: seed)
    let triggers = stride(from: Int64(100), to: 2_000, by: 37).map(side.away)
    for price in triggers { venue.placeStop(side, at: price) }
    var price = Venue.start
    for _ in 0..<600 {
      // At most 1.9 % a second, in steps of any length.
      let time = random.pick(1...100) * 1_000
      price += price * random.pick(-6...17) * time / 1_000_000_000 * (side == .sell ? -1 : 1)
      venue.wait(time)
      venue.quote(around: price, 1 << 20 * 10, points: 1)
      venue.place(Venue.colluders[0], random.chance(50) ? .buy : .sell, .market, 10)
      let prices = venue.checker.trades.map(\.price)
      let reached = triggers.count { side == .sell ? prices.min()! <= $0 : prices.max()! >= $0 }
      let triggered = venue.checker.triggered.count
      try #require(triggered == reached, "at \(price)")
    }
    let triggered = venue.checker.triggered.count
    #expect(triggered > 10)
  }

  /// Returns the stops that two minutes of sweeps have triggered, as basis points from the start.
  private func sweptStops(_ seed: UInt64, _ side: Side, bug: EngineBug? = nil)
    -> [Int64]
  {
    var venue = Venue(bug: bug)
    var random = SeededRandom(test: seed)
    venue.quote(around: Venue.start, 100)
    for points: Int64 in [100, 500, 1_000, 2_500] {
      venue.placeStop(side, at: side.away(points))
    }
    venue.placeStop(side, at: 0, delta: 500)
    for _ in 0..<120 {
      venue.sweep(side)
      venue.wait(random.chance(50) ? random.pick(1...999_999) : 999_999)
      venue.quote(around: Venue.start, 100)
      venue.wait(random.chance(50) ? 0 : random.pick(0...200_000))
    }
    return venue.checker.triggered.map {
      abs($0.extras.terms.stopPrice - Venue.start) * 10_000 / Venue.start
    }
  }

  @Test(arguments: seeds(1...6), Side.allCases)
  func `sweeps that the maker answers within a second trigger no distant stop`(
    seed: UInt64, side: Side
  ) {
    #expect(sweptStops(seed, side) == [100])
  }

  @Test func `without the mark, a sweep triggers every stop`() {
    #expect(sweptStops(1, .sell, bug: .markIgnored).count == 5)
  }

  @Test func `the mark of a price of a few units moves by fractions of a unit`() {
    var world = World()
    var stop = PlaceOrder(
      account: World.account(2), symbol: World.first, side: .sell, type: .stopLoss,
      timeInForce: .gtc, quantity: 10_000, quoteOrderQuantity: 0, price: 0,
      clientOrderID: World.text("stop"))
    stop.conditional.stopPrice = 9
    world.begin(
      World.setUp() + [
        World.limit(0, .buy, 10_000, at: 10, id: "a"),
        World.limit(1, .sell, 10_000, at: 10, id: "b"),
        .placeOrder(stop), World.limit(0, .buy, 20_000, at: 8, id: "c"),
        World.limit(1, .sell, 10_000, at: 8, id: "d"),
      ])
    while let deadline = world.exchange.nextDeadline, world.exchange.openOrders > 0 {
      world.stamp = deadline
      world.passTime()
    }
    // Six steps of 2 % reach 9, and the limit of one tick reaches 8.
    let (seconds, open) = ((world.stamp - World.start) / Venue.second, world.exchange.openOrders)
    #expect(seconds == 5 && open == 0)
  }

  @Test(arguments: [(50, 29), (200, 29), (89, 0), (5, 143)])
  func `market orders follow quotes that jump, and limit orders at once`(
    percent: Int64, seconds: Int
  ) {
    var venue = Venue()
    let (price, side) = (Venue.start * percent / 100, percent < 100 ? Side.sell : .buy)
    venue.quote(around: price)
    let limit = price * (side == .buy ? 102 : 98) / 100
    let taken = venue.place(Venue.customer, side, .limit, 10, at: limit)
    var waited = 0
    while waited < 600, venue.place(Venue.customer, side, .market, 10)?.status != .filled {
      venue.wait(Venue.second)
      waited += 1
    }
    #expect(taken?.status == .filled && waited == seconds)
  }

  @Test func `price bands stop holding a market back once its period has no trade`() {
    var venue = Venue(hasBands: true)
    let early = venue.quote(around: Venue.start / 2)
    venue.wait(300 * Venue.second)
    let late = venue.quote(around: Venue.start / 2)
    let taken = venue.place(Venue.customer, .sell, .limit, 10, at: Venue.start / 3)
    #expect(early.allSatisfy { $0.rejection == .filterPercentPrice })
    #expect(late.map(\.rejection) == [nil, nil] && taken?.status == .filled)
  }

  @Test(arguments: [(450, true), (1_500, false)], Side.allCases)
  func `a market order crosses a spread within the limit`(spread: (Int64, Bool), side: Side) {
    var venue = Venue()
    venue.quote(around: Venue.start, points: spread.0)
    // This moves the mark to the other side's quote.
    venue.place(Venue.customer, side.opposite, .limit, 10, at: side.opposite.away(spread.0))
    venue.wait(60 * Venue.second)
    let order = venue.place(Venue.customer, side, .market, 10)
    #expect(
      order?.expiryReason == (spread.1 ? ExpiryReason.none : .executionRulePriceRangeExceeded))
  }

  @Test func `a tiny offer holds the mark down only until the maker takes it`() {
    var venue = Venue()
    venue.place(Venue.colluders[0], .sell, .limit, 10, at: Venue.start / 2)
    venue.placeStop(.sell, at: Side.sell.away(500))
    venue.wait(60 * Venue.second)
    let (blocked, low) = (venue.quote(around: Venue.start), venue.mark)
    let untouched = venue.checker.triggered.isEmpty
    venue.quote(around: Venue.start, 10_000, .limit)
    venue.wait(60 * Venue.second)
    let (sale, high) = (venue.checker.last, venue.mark)
    #expect(blocked.first?.rejection == .wouldTakeImmediately && low.contains(Venue.start / 2))
    // The trade with the offer triggers the stop, which sells to the maker.
    #expect(untouched && sale == 999_500 && high.contains(sale))
  }

  @Test func `the mark stands still while a market is halted`() {
    var venue = Venue()
    venue.placeStop(.sell, at: Side.sell.away(500))
    venue.sweep(.sell)
    venue.send([.setSymbolStatus(SetSymbolStatus(symbol: World.first, status: .halt))])
    venue.wait(600 * Venue.second)
    venue.send([.setSymbolStatus(SetSymbolStatus(symbol: World.first, status: .trading))])
    venue.quote(around: Venue.start)
    let triggered = venue.checker.triggered
    #expect(triggered == [])
  }

  @Test(arguments: [false, true])
  func `the mark stands still while a restored exchange is closed`(isClosed: Bool) {
    var venue = Venue()
    venue.placeStop(.sell, at: Side.sell.away(500))
    venue.sweep(.sell)
    let mark = RestoreMark(
      lineage: 1, choices: RestoreChoices(isClosed: isClosed), formerVoters: [], foundingID: 0)
    venue.world.beginRestore(at: venue.world.stamp, mark: mark)
    var triggers = 0
    for _ in 0..<10 {
      venue.world.stamp += Venue.second
      venue.world.passTime()
      triggers += venue.world.lastEvents.count {
        if case .orderTriggered = $0 { true } else { false }
      }
    }
    let isBusy = venue.world.isBusy
    #expect(triggers == (isClosed ? 0 : 1) && !isBusy)
  }
}
