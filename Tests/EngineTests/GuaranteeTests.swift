// GuaranteeTests: traders try to break the guarantees for stop and market orders.
//
// Two accounts collude, the book is often empty or one-sided, the real price jumps in both directions, and the market
// maker comes and goes. Entries have a budget of work, and the engine restarts from its rows.
// Not here: honest moves and sweeps (PriceMoveTests), the exact results (MarketModelTests, the scenarios).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

private typealias Venue = GuaranteeVenue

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
        venue: Venue(limit: seed % 4 == 3 ? 50 : 1_000, hasBands: seed % 3 == 0, bug: bug),
        random: SeededRandom(test: seed))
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
    case 1...20: send(.placeOrder(stop(customer(), side, quantity())))
    case 21...22:
      // The funds cover the stop price, but not the limit.
      var order = stop(Venue.poor, .buy, 0)
      let free = venue.world.balance(Venue.poor, World.quote).free
      order.quantity = free * 1_000 / max(order.conditional.stopPrice, venue.checker.last, 1) * 10
      send(.placeOrder(order))
    case 23...32: send(bracket(side))
    case 33...44:
      venue.quote(
        random.chance(75) ? [.buy, .sell] : [side], around: real, quantity() * 2,
        points: random.chance(80) ? 50 : 1_500, random.chance(50) ? .limit : .limitMaker)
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
    case 88:
      send(
        .startAuction(StartAuction(symbol: World.first, period: CallPeriod(duration: 5_000_000))))
    default:
      venue.wait(random.chance(50) ? random.pick(1...999_999) : random.pick(1...40) * Venue.second)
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
      "buy stop", "sell stop", "buy stop in an auction", "sell stop in an auction",
      "buy stop after a wait", "sell stop after a wait", "executionRulePriceRangeExceeded",
      "insufficientFunds", "insufficientLiquidity", "wouldTakeLiquidity",
    ]
    #expect(expected.subtracting(reached) == [])
  }

  @Test(arguments: [
    (EngineBug.stopForgotten, 1), (.pairFailsTogether, 2), (.stopUnbounded, 2), (.stopRests, 2),
    (.marketUnbounded, 3),
  ])
  func `the traders find an injected bug`(bug: EngineBug, guarantee: Int) throws {
    #expect(try Attack.run(seeds: 0..<12, bug: bug).violated[guarantee] != nil)
  }
}
