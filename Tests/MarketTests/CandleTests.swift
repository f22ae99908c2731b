// CandleTests: candles, tickers and averages against plain sums over the venue's trades.

import Schema
import Testing
import Wire

@testable import Market

@Suite struct CandleTests {
  static let start: Int64 = 1_795_237_445_123_456
  static let hour: Int64 = 3_600_000_000

  /// Aggregates the trades of a period directly.
  static func naive(
    _ trades: [Trade], _ symbol: UInt32, from: Int64, upTo: Int64
  ) -> Candle {
    let before = trades.last { $0.symbol.value == symbol && $0.stamp < from }
    let inside = trades.filter {
      $0.symbol.value == symbol && $0.stamp >= from && $0.stamp < upTo
    }
    var candle = Candle(flatAt: before?.price ?? 0, openTime: from)
    guard let first = inside.first, let last = inside.last else { return candle }
    candle.open = first.price
    candle.close = last.price
    candle.high = inside.map(\.price).max() ?? 0
    candle.low = inside.map(\.price).min() ?? 0
    candle.volume = inside.reduce(0) { $0 + Int128($1.quantity) }
    candle.quoteVolume = inside.reduce(0) { $0 + Int128($1.quoteQuantity) }
    let bought = inside.filter { !$0.buyerIsMaker }
    candle.takerBuyVolume = bought.reduce(0) { $0 + Int128($1.quantity) }
    candle.takerBuyQuoteVolume = bought.reduce(0) { $0 + Int128($1.quoteQuantity) }
    candle.firstTrade = first.id.value
    candle.lastTrade = last.id.value
    return candle
  }

  private static func venue(
    seed: UInt64, step: Int64, entries: Int
  ) throws -> (Publisher, ReferenceExchange) {
    let publisher = try Publisher()
    _ = publisher.run(Fixture.definitions(stamp: start))
    var venue = ReferenceExchange(seed: seed, start: start, step: step)
    for _ in 0..<entries / 10 { _ = publisher.run(venue.run(entries: 10)) }
    return (publisher, venue)
  }

  @Test(arguments: Interval.allCases)
  func `candles match naive sums over the trades for every interval and time zone`(
    interval: Interval
  ) throws {
    let step = max(200_000, (interval.length ?? 30 * 24 * Self.hour) / 6)
    let seed = UInt64(interval.rawValue)
    let (publisher, venue) = try Self.venue(seed: seed, step: step, entries: 300)
    let quarters = 5 * Self.hour + 45 * 60_000_000
    for offset in [
      0, Self.hour, Interval.utcPlus8, -12 * Self.hour, quarters, Self.hour / 2, -420_000_000,
    ] {
      let candles = try publisher.model.klines(
        SymbolID(1), interval, start: nil, end: nil, offset: offset, limit: 1000, now: venue.stamp)
      let first = try #require(venue.trades.first { $0.symbol.value == 1 })
      if candles.count < 1000 {
        #expect(candles.first?.openTime == interval.start(of: first.stamp, offset: offset))
      }
      #expect(candles.last?.openTime == interval.start(of: venue.stamp, offset: offset))
      for (position, candle) in candles.enumerated() {
        let end = interval.end(of: candle.openTime, offset: offset)
        let expected = Self.naive(venue.trades, 1, from: candle.openTime, upTo: end)
        #expect(candle == expected, "\(interval.name) offset \(offset) seed \(seed)")
        let alone = try publisher.model.candle(
          SymbolID(1), interval, openTime: candle.openTime, offset: offset)
        #expect(alone == expected, "\(interval.name) offset \(offset) seed \(seed)")
        if position + 1 < candles.count { #expect(candles[position + 1].openTime == end) }
      }
    }
  }

  @Test func `time windows and limits select candles by open time`() throws {
    let (publisher, venue) = try Self.venue(seed: 5, step: 5_000_000, entries: 400)
    let model = publisher.model
    func times(_ start: Int64?, _ end: Int64?, _ limit: Int) throws -> [Int64] {
      try model.klines(
        SymbolID(1), .minute1, start: start, end: end, limit: limit, now: venue.stamp
      ).map(\.openTime)
    }
    let all = try times(nil, nil, 1000)
    #expect(all.count > 20)
    #expect(try times(nil, nil, 5) == Array(all.suffix(5)))
    #expect(try times(0, nil, 1) == [all[0]])
    #expect(try times(all[3], nil, 4) == Array(all[3...6]))
    #expect(try times(all[3] + 1, nil, 2) == Array(all[4...5]))
    #expect(try times(all[3], all[6], 1000) == Array(all[3...6]))
    #expect(try times(all[3], all[6] - 1, 1000) == Array(all[3...5]))
    #expect(try times(nil, all[6] + 5, 3) == Array(all[4...6]))
    #expect(try times(nil, all[1], 500) == Array(all[0...1]))
    #expect(try times(nil, all[0] - 1, 500).isEmpty)
    #expect(try times(venue.stamp + 60_000_000, nil, 5).isEmpty)
    #expect(try times(all[6], all[3], 5).isEmpty)
    #expect(try times(nil, nil, 0).isEmpty)
    #expect(try times(Int64.min, Int64.max, 1000) == all)
  }

  @Test func `a symbol without trades has no candles`() throws {
    let publisher = try Publisher()
    _ = publisher.run(Fixture.definitions(stamp: Self.start))
    let candles = try publisher.model.klines(
      SymbolID(1), .minute1, start: nil, end: nil, limit: 10, now: Self.start)
    #expect(candles.isEmpty)
    #expect(try publisher.model.candle(SymbolID(1), .minute1, openTime: 0) == nil)
  }

  @Test func `an idle market produces flat candles at the last price`() throws {
    let (publisher, venue) = try Self.venue(seed: 6, step: 100_000, entries: 100)
    let price = try #require(venue.trades.last { $0.symbol.value == 1 }).price
    let candles = try publisher.model.klines(
      SymbolID(1), .minute1, start: nil, end: nil, limit: 3, now: venue.stamp + Self.hour)
    #expect(candles.count == 3)
    for candle in candles {
      #expect(candle == Candle(flatAt: price, openTime: candle.openTime))
      #expect(candle.count == 0)
    }
  }

  @Test(arguments: [UInt64(41), 42, 43])
  func `24-hour statistics match naive sums as the window fills and advances`(
    seed: UInt64
  ) throws {
    let publisher = try Publisher()
    _ = publisher.run(Fixture.definitions(stamp: Self.start))
    var venue = ReferenceExchange(seed: seed, start: Self.start, step: 400_000_000)
    for round in 0..<60 {
      _ = publisher.run(venue.run(entries: 10))
      let now = venue.stamp + (round % 3 == 0 ? 0 : Int64(round) * Self.hour / 3)
      let ticker = try #require(publisher.model.ticker24(SymbolID(1), now: now))
      let from = Interval.minute1.start(of: now - 24 * Self.hour)
      let day = Self.naive(venue.trades, 1, from: from, upTo: .max)
      #expect(ticker.openTime == from)
      #expect(ticker.closeTime == now)
      #expect(ticker.count == day.count, "seed \(seed) round \(round)")
      #expect(ticker.volume == day.volume)
      #expect(ticker.quoteVolume == day.quoteVolume)
      #expect(ticker.firstTrade == day.firstTrade && ticker.lastTrade == day.lastTrade)
      #expect(ticker.last == day.close)
      guard day.count > 0 else { continue }
      #expect([ticker.open, ticker.high, ticker.low] == [day.open, day.high, day.low])
      let before = venue.trades.last { $0.symbol.value == 1 && $0.stamp < from }
      #expect(ticker.previousClose == before?.price ?? 0)
      let since = try #require(
        try publisher.model.statistics(SymbolID(1), since: now - 24 * Self.hour, now: now))
      #expect(since == ticker)
      let week = try #require(
        try publisher.model.statistics(SymbolID(1), since: now - 7 * 24 * Self.hour, now: now))
      let traded = venue.trades.filter { $0.symbol.value == 1 && $0.stamp >= week.openTime }
      #expect(Int(week.count) == traded.count, "seed \(seed) round \(round)")
      #expect(week.volume == traded.reduce(0) { $0 + $1.quantity })
      #expect(week.firstTrade == traded.first?.id.value ?? -1)
    }
  }

  @Test func `the 24-hour window holds at most 1,441 minutes`() {
    var day = RollingDay()
    let order = Fixture.order(1, .buy, price: 5, quantity: 5, at: 0)
    for minute in 0..<4000 as Range<Int64> {
      day.add(
        Trade(
          symbol: SymbolID(1), id: TradeID(minute + 1), price: minute + 1, quantity: 1,
          quoteQuantity: 1, maker: order, taker: order, makerFee: 0, takerFee: 0,
          makerFeeAsset: AssetID(1), takerFeeAsset: AssetID(1),
          stamp: Self.start + minute * 60_000_000))
      guard minute % 37 == 0 else { continue }
      let start = RollingDay.start(endingAt: Self.start + (minute + minute % 1_500) * 60_000_000)
      var total = Candle(flatAt: 0, openTime: start)
      for part in day.minutes where part.openTime >= start { total.add(part) }
      #expect(day.total(since: start).total == total)
      #expect(day == RollingDay(minutes: day.minutes, previousClose: day.previousClose))
    }
    #expect(day.minutes.count == 1441)
    #expect(day.previousClose == 4000 - 1441)
  }

  @Test func `the percentage change rounds half away from zero`() {
    func percent(_ open: Int64, _ last: Int64) -> Int128 {
      var ticker = Self.ticker
      (ticker.open, ticker.last) = (open, last)
      return ticker.changePercent
    }
    #expect(percent(100_000, 101_000) == 1000)
    #expect(percent(100_000, 99_000) == -1000)
    #expect(percent(3, 4) == 33_333)
    #expect(percent(200_000, 200_001) == 1)
    #expect(percent(200_001, 200_002) == 0)
    #expect(percent(0, 5) == 0)
    #expect(percent(1, Int64.max) == Int128(Int64.max - 1) * 100_000)
  }

  static let ticker = TickerStatistics(
    symbol: SymbolID(1), openTime: 0, closeTime: 0, open: 0, high: 0, low: 0, last: 0,
    lastQuantity: 0, previousClose: 0, volume: 0, quoteVolume: 0, weightedAverage: 0,
    firstTrade: 1, lastTrade: 1, count: 1, bid: PriceLevel(price: 0, quantity: 0),
    ask: PriceLevel(price: 0, quantity: 0))

  @Test func `the average price is volume-weighted over five minutes, with a fallback`() throws {
    let (publisher, venue) = try Self.venue(seed: 8, step: 2_000_000, entries: 300)
    let model = publisher.model
    let from = Interval.minute1.start(of: venue.stamp) - 240_000_000
    let recent = Self.naive(venue.trades, 1, from: from, upTo: .max)
    let expected = Int128(recent.quoteVolume) * 100_000_000 / Int128(recent.volume)
    let average = try #require(model.averagePrice(SymbolID(1), now: venue.stamp))
    #expect(Int128(average.price) == expected)
    let last = try #require(venue.trades.last { $0.symbol.value == 1 })
    #expect(average.closeTime == last.stamp)
    let later = try #require(model.averagePrice(SymbolID(1), now: venue.stamp + Self.hour))
    #expect(later.price == last.price)
  }

  @Test func `an average price stays within the candle's prices`() {
    func average(_ quote: Int128, _ volume: Int128) -> Int64 {
      var candle = Candle(flatAt: 200_000_000, openTime: 0)
      (candle.high, candle.quoteVolume, candle.volume) = (400_000_000, quote, volume)
      return candle.averagePrice(baseScale: 8)
    }
    #expect(average(5, 0) == 0 && average(3 << 120, 1 << 120) == 300_000_000)
    #expect(average(0, 1) == 200_000_000 && average(5, 1) == 400_000_000)
  }
}
