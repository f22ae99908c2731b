// ReadModel+Candles: builds candles of any interval from the stored ones.
//
// Invariants: results have no gaps, because a period without trades is flat at the previous price;
// results lie between the first trade's period and the current one, or the last trade's in a market without a price.
// Not here: applying trades (SymbolMarket), period boundaries (Interval).

import Schema
import Wire

extension ReadModel {
  /// Returns up to `limit` candles in time order, including the current one. `start` and `end` are
  /// inclusive UTC bounds on the open time, following Binance's rules. `offset` is the time zone in
  /// microseconds east of UTC.
  ///
  /// - Complexity: O(stored candles read), about `Interval.rowsPerCandle` per result.
  public func klines(
    _ symbol: SymbolID, _ interval: Interval, start: Int64?, end: Int64?, offset: Int64 = 0,
    limit: Int, now: Int64
  ) throws -> [Candle] {
    let periods = try klinePeriods(
      symbol, interval, start: start, end: end, offset: offset, limit: limit, now: now)
    return try klines(symbol, interval, offset: offset, periods: periods[...])
  }

  /// Returns the open times of the candles that `klines` selects. It needs one seek.
  package func klinePeriods(
    _ symbol: SymbolID, _ interval: Interval, start: Int64?, end: Int64?, offset: Int64,
    limit: Int, now: Int64
  ) throws -> [Int64] {
    guard limit > 0,
      let oldest = try CandleRows.first(rows, symbol, interval.finest, from: 0)?.openTime
    else { return [] }
    let earliest = interval.start(of: oldest, offset: offset)
    let closedAt =
      lastPrice(symbol) == nil ? market.symbol(symbol)?.recent.last?.time : nil
    let last = interval.start(
      of: min(end ?? Int64.max, closedAt ?? max(now, stamp)), offset: offset)
    var first: Int64
    if let start {
      first = interval.start(of: max(start, earliest), offset: offset)
      if first < start { first = interval.end(of: first, offset: offset) }
    } else {
      first = last
      for _ in 1..<limit where first > earliest {
        first = interval.start(of: first - 1, offset: offset)
      }
    }
    guard first <= last, first >= earliest else { return [] }
    let periods = sequence(first: first) { interval.end(of: $0, offset: offset) }
    return Array(periods.prefix(limit).prefix { $0 <= last })
  }

  /// Returns the candles with these consecutive open times.
  package func klines(
    _ symbol: SymbolID, _ interval: Interval, offset: Int64, periods: ArraySlice<Int64>
  ) throws -> [Candle] {
    guard let first = periods.first, let last = periods.last else { return [] }
    let cuts = Array(periods) + [interval.end(of: last, offset: offset)]
    let parts = try CandleParts(rows, symbol, interval, offset: offset).read(cuts: cuts)
    let before = try CandleRows.last(rows, symbol, interval.finest, before: first)
    return Self.candles(cuts, parts, price: before?.close ?? 0)
  }

  /// Returns the candle that opened at `openTime`, flat if it had no trades. Returns `nil` if the
  /// symbol is unknown or first traded later.
  ///
  /// - Complexity: O(1) for the current and last closed period in UTC and UTC+8; otherwise as
  ///   `klines`.
  public func candle(
    _ symbol: SymbolID, _ interval: Interval, openTime: Int64, offset: Int64 = 0
  ) throws -> Candle? {
    guard let market = market.symbol(symbol), let last = market.recent.last else { return nil }
    if last.time < openTime { return Candle(flatAt: last.price, openTime: openTime) }
    if let known = market.candle(interval, openTime: openTime, offset: offset) { return known }
    return try klines(
      symbol, interval, start: openTime, end: openTime, offset: offset, limit: 1, now: openTime
    ).first
  }

  /// Merges the stored candles `parts` into one candle per period. `cuts` lists the period
  /// boundaries.
  private static func candles(_ cuts: [Int64], _ parts: [Candle], price: Int64) -> [Candle] {
    var price = price
    var next = parts.startIndex
    var result: [Candle] = []
    result.reserveCapacity(cuts.count - 1)
    for (openTime, end) in zip(cuts, cuts.dropFirst()) {
      var candle = Candle(flatAt: price, openTime: openTime)
      while next < parts.endIndex, parts[next].openTime < end {
        candle.add(parts[next])
        next += 1
      }
      price = candle.close
      result.append(candle)
    }
    return result
  }
}
