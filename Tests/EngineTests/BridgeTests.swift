// BridgeTests: commission in the discount asset priced through a third asset (property 33).
// Not here: a discount asset with a direct market (PropertyRun) and the naive engine (OracleTests).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import Engine
@testable import EngineSupport

@Suite struct BridgeTests {
  static let horizon = ClientIDHorizon.standard

  /// FOURTHBASE accepts commission in OTHER, which is priced through BASEQUOTE and OTHERQUOTE. Two
  /// of the three accounts opt in and hold enough OTHER.
  struct Run: ~Copyable {
    var world = World()
    var random: SeededRandom
    /// Price and minute of the last trade, by symbol.
    var last: [SymbolID: (price: Int64, minute: Int64)] = [:]
    var paidInOther = 0
    var paidAsReceived = 0
    var stale = 0
    var violations: [String] = []
    private var number = 0
    private var totals: [OrderID: [AssetID: Int128]] = [:]

    init(_ seed: UInt64, _ bug: EngineBug?) {
      random = SeededRandom(test: seed)
      var filters = World.filters()
      filters.averagePriceMinutes = 1
      let funds: Int64 = 1 << 50
      world.begin(
        World.setUp(accounts: 3, funds: funds, filters: filters)
          + World.bridge(accounts: 3, funds: funds, filters: filters) + [
            .setDiscount(DiscountSettings(asset: World.other, factor: 75_000_000)),
            .setAccountDiscount(SetAccountDiscount(account: World.account(0), isUsed: true)),
            .setAccountDiscount(SetAccountDiscount(account: World.account(1), isUsed: true)),
          ])
      world.exchange.injector = BugInjector(bug)
    }

    /// Runs each command in a separate minute, so that the average price equals the last price.
    mutating func step() {
      world.stamp += random.chance(2) ? random.pick(1_435...1_445) * 60_000_000 : 61_000_000
      number += 1
      let symbols = [World.first, World.second, World.third]
      let symbol = symbols[Int(random.chance(60) ? 2 : random.pick(0...1))]
      world.run(
        World.limit(
          Int(random.pick(0...2)), random.chance(50) ? .buy : .sell,
          random.pick(1...1_000_000), at: random.pick(9_990...10_010), id: "o\(number)", .gtc,
          symbol: symbol))
      for case .trade(let trade) in world.lastEvents {
        if trade.symbol == World.third { watch(trade) }
        last[trade.symbol] = (trade.price, trade.stamp / 60_000_000)
      }
    }

    private mutating func watch(_ trade: Trade) {
      watch(trade, trade.maker, 75_000, trade.makerFee, trade.makerFeeAsset)
      watch(trade, trade.taker, 133_337, trade.takerFee, trade.takerFeeAsset)
    }

    private mutating func watch(
      _ trade: Trade, _ order: OrderView, _ rate: Int64, _ fee: Int64, _ asset: AssetID
    ) {
      let minute = trade.stamp / 60_000_000
      // The exact commission, in hundred-millionths of a unit.
      var exact = Int128((order.side == .buy ? trade.quantity : trade.quoteQuantity) * rate)
      var currency = order.side == .buy ? AssetID(4) : World.base
      if order.account != World.account(2), let base = last[World.first],
        let other = last[World.second]
      {
        if minute - base.minute <= 1_440, minute - other.minute <= 1_440 {
          // The discounted rate is 75 %, and OTHER has scale 2.
          let share = Int128(trade.quoteQuantity * base.price) * Int128(rate * 3 / 4) / 10_000
          (exact, currency) = (share * 100 / Int128(other.price), World.other)
        } else {
          stale += 1
        }
      }
      let before = totals[order.id, default: [:]][currency] ?? 0
      totals[order.id, default: [:]][currency] = before + exact
      func units(_ total: Int128) -> Int64 { Int64((total + 99_999_999) / 100_000_000) }
      let wanted = (fee: units(before + exact) - units(before), asset: currency)
      if asset == World.other { paidInOther += 1 } else { paidAsReceived += 1 }
      if fee != wanted.fee || asset != wanted.asset {
        violations.append("trade \(trade.id): \(fee) of \(asset) in place of \(wanted)")
      }
    }
  }

  private static func run(_ seed: UInt64, _ bug: EngineBug? = nil) -> Run {
    var run = Run(seed, bug)
    for _ in 0..<400 { run.step() }
    return run
  }

  @Test(arguments: seeds(1...10))
  func `commission is converted through a third asset at prices from the last day`(seed: UInt64) {
    let run = Self.run(seed)
    let violations = run.violations
    #expect(violations.isEmpty, "seed \(seed)")
    let counts = [run.paidInOther, run.paidAsReceived, run.stale]
    #expect(counts.allSatisfy { $0 > 0 }, "seed \(seed): \(counts) tests nothing")
  }

  @Test(arguments: [EngineBug.discountUnbridged, .discountStale])
  func `an injected conversion bug is detected`(bug: EngineBug) {
    let found = (1...10).contains { !Self.run(UInt64($0), bug).violations.isEmpty }
    #expect(found, "\(bug)")
  }

  @Test func `conversion tries an asset's symbols in order, including those of the discount asset`()
  {
    var world = World()
    world.begin(World.setUp(accounts: 0) + World.bridge(accounts: 0, funds: 0))
    func bridges(_ discounted: AssetID) -> [[Int32]] {
      world.run(.setDiscount(DiscountSettings(asset: discounted, factor: 1)))
      return (1...4).map { world.exchange.discount.routes.bridges(from: AssetID($0)).map(\.value) }
    }
    // Indexes 0, 1 and 2 are BASEQUOTE, OTHERQUOTE and FOURTHBASE.
    #expect(bridges(World.other) == [[0], [], [], []])
    #expect(bridges(World.quote) == [[0], [], [1], []])
    #expect(bridges(World.base) == [[], [], [1], [2]])
  }
}
