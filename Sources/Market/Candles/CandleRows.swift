// CandleRows: reads stored candles, and provides helpers that scan and decode rows.
//
// Not here: writing candles (SymbolMarket), building coarser ones (ReadModel+Candles).

import Schema
import Wire

/// Reads candles of the stored intervals. Only periods with trades have a row.
enum CandleRows {
  /// Returns up to `limit` candles with `from <= openTime < upTo`, oldest first.
  static func read(
    _ rows: any RowReader, _ symbol: SymbolID, _ interval: Interval, from: Int64, upTo: Int64,
    limit: Int = .max
  ) throws -> [Candle] {
    guard max(0, from) < upTo else { return [] }
    return try rows.collect(
      from: MarketRows.candleKey(symbol, interval, max(0, from)),
      upTo: MarketRows.candleKey(symbol, interval, upTo), reverse: false, limit: limit
    ) { key, value throws(WireError) in try Candle(key: key, value: value) }
    .map { try restoringVolumes(of: $0, rows, symbol, interval) }
  }

  /// The newest candle with `openTime < before`, for its prices.
  static func last(
    _ rows: any RowReader, _ symbol: SymbolID, _ interval: Interval, before: Int64
  ) throws -> Candle? {
    guard before > 0 else { return nil }
    return try rows.collect(
      from: MarketRows.candleKey(symbol, interval, 0),
      upTo: MarketRows.candleKey(symbol, interval, before), reverse: true, limit: 1
    ) { key, value throws(WireError) in try Candle(key: key, value: value) }.first
  }

  /// The oldest candle with `openTime >= from`.
  static func first(
    _ rows: any RowReader, _ symbol: SymbolID, _ interval: Interval, from: Int64
  ) throws -> Candle? {
    try read(rows, symbol, interval, from: from, upTo: Int64.max, limit: 1).first
  }
}
