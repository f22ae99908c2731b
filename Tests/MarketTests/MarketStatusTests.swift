// MarketStatusTests: prices through auctions and delistings, and volumes beyond 64 bits, from the real engine's events.

import Engine
import Schema
import Testing
import Wire

@testable import Market

private let symbol = SymbolID(1)
private let whole: Int64 = 100_000_000

extension Venue {
  fileprivate mutating func accept(_ command: Command, key: KeyID = .admin) {
    if case .rejected(let reason)? = run([(key, command)]).first {
      Issue.record("\(reason): \(command)")
    }
  }

  /// Places a sell and a buy that match.
  fileprivate mutating func cross(_ quantity: Int64, at price: Int64, seller: Int = 0) {
    for (trader, side) in [(traders[seller], Side.sell), (traders[1 - seller], .buy)] {
      let order = PlaceOrder(
        account: trader.account, symbol: symbol, side: side, type: .limit, timeInForce: .gtc,
        quantity: quantity, quoteOrderQuantity: 0, price: price,
        clientOrderID: ShortText("r\(requests)") ?? .empty)
      accept(.placeOrder(order), key: trader.key)
    }
  }

  fileprivate var reference: Int64? {
    publisher.model.catalog.symbol(symbol).flatMap {
      publisher.model.referencePrice($0, now: stamp).price
    }
  }
}

struct MarketStatusTests {
  @Test func `the reference price restarts at the auction price within a minute`() throws {
    var venue = try Venue()
    venue.cross(9 * whole, at: 100)
    venue.accept(
      .startAuction(StartAuction(symbol: symbol, period: CallPeriod(duration: 1_000_000))))
    venue.cross(whole, at: 200)
    var prices = [venue.reference]
    venue.stamp += 1_000_000
    venue.accept(.uncross(Uncross(symbol: symbol, ends: venue.stamp)), key: .edge)
    prices.append(venue.reference)
    venue.stamp += 60_000_000
    venue.cross(whole, at: 300)
    prices.append(venue.reference)
    #expect(prices == [100, 200, 250])
  }

  @Test func `only a delisting removes the price, and a relisting does not restore it`() throws {
    var venue = try Venue()
    venue.cross(whole, at: 100)
    for (status, price) in [
      (SymbolStatus.halt, 100), (.cancelOnly, 100), (.break, nil), (.trading, nil),
    ] as [(SymbolStatus, Int64?)] {
      venue.accept(.setSymbolStatus(SetSymbolStatus(symbol: symbol, status: status)))
      let found = [venue.reference, venue.publisher.model.lastPrice(symbol)]
      #expect(found == [price, price], "\(status)")
    }
    venue.stamp += 1_000_000
    venue.cross(whole, at: 7)
    let found = [
      venue.reference, venue.publisher.model.averagePrice(symbol, now: venue.stamp)?.price,
    ]
    #expect(found == [7, 7])
  }

  @Test(arguments: [Behaviour.wideVolumes - 1, Behaviour.newest], [0, 1_000_000] as [Int64])
  func `volumes beyond 64 bits are exact, also in rows that were stored narrow`(
    version: UInt32, pause: Int64
  ) throws {
    var venue = try Venue(version: version)
    let filters = SymbolFilters(
      minPrice: 1, maxPrice: 0, tickSize: 1, minQuantity: 1, maxQuantity: 0, stepSize: 1)
    venue.accept(.setSymbolFilters(SetSymbolFilters(symbol: symbol, filters: filters)))
    for (trader, asset) in [(0, 1), (0, 2), (1, 1), (1, 2)] as [(Int, UInt32)] {
      let account = venue.traders[trader].account
      venue.accept(
        .deposit(
          ManualMovement(
            account: account, asset: AssetID(asset), amount: 1 << 59, id: "d\(trader)\(asset)")))
    }
    for number in 0..<40 {
      venue.cross(1 << 58, at: whole, seller: number % 2)
      venue.stamp += pause
    }
    let (rows, now) = (venue.publisher.rows, venue.stamp)
    let stored = try CandleRows.last(rows, symbol, .minute1, before: now + 1)
    #expect(stored?.volume == (version < Behaviour.wideVolumes ? Int128(Int64.max) : 40 << 58))
    for model in [
      venue.publisher.model, try ReadModel(rows: rows, appliedIndex: venue.index, stamp: now),
    ] {
      for interval in Interval.allCases {
        let candles = try model.klines(symbol, interval, start: nil, end: nil, limit: 100, now: now)
        #expect(candles.reduce(Int128(0)) { $0 + $1.quoteVolume } == 40 << 58, "\(interval)")
      }
      #expect(model.averagePrice(symbol, now: now)?.price == whole)
    }
  }
}
