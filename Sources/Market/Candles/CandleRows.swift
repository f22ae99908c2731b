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

extension RowReader {
  /// Returns up to `limit` decoded rows with `from <= key < upTo`, in key order or reversed.
  /// `isLocal` restricts the scan to the rows that `scanLocal` returns.
  func collect<Value>(
    from: [UInt8], upTo: [UInt8], reverse: Bool, limit: Int, isLocal: Bool = false,
    _ decode: (_ key: [UInt8], _ value: [UInt8]) throws(WireError) -> Value
  ) throws -> [Value] {
    var values: [Value] = []
    var failure: WireError?
    guard limit > 0 else { return values }
    func take(_ key: [UInt8], _ value: [UInt8]) -> Bool {
      do throws(WireError) {
        values.append(try decode(key, value))
        return values.count < limit
      } catch {
        failure = error
        return false
      }
    }
    if isLocal {
      try scanLocal(from: from, upTo: upTo, reverse: reverse, take)
    } else {
      try scan(from: from, upTo: upTo, reverse: reverse, take)
    }
    if let failure { throw failure }
    return values
  }

  /// Decodes and returns all rows whose key starts with `prefix`, in key order.
  func collect<Value>(
    prefix: [UInt8], limit: Int = .max,
    _ decode: (_ key: [UInt8], _ value: [UInt8]) throws(WireError) -> Value
  ) throws -> [Value] {
    try collect(from: prefix, upTo: RowKey.after(prefix), reverse: false, limit: limit, decode)
  }

  /// Decodes all rows whose key starts with `prefix`, one after another.
  func each<Value>(
    _ prefix: [UInt8], _ decode: (_ key: [UInt8], _ value: [UInt8]) throws(WireError) -> Value,
    _ body: (Value) throws(WireError) -> Void
  ) throws {
    var failure: WireError?
    try scan(prefix: prefix) { key, value in
      do throws(WireError) {
        try body(decode(key, value))
        return true
      } catch {
        failure = error
        return false
      }
    }
    if let failure { throw failure }
  }
}
