// HistoryWindow: applies Binance's `fromId`, `startTime`, `endTime` and `limit` rules to rows in id
// order.
//
// With a start time, a query returns the oldest matching rows; without one, the newest. Bounds are
// inclusive, and results are ascending.
// Invariant: ids and timestamps increase together, so rows can be binary searched by time.
// Not here: the parameter combinations that each route allows (BinanceAPI).

import Schema
import Wire

/// Queries rows whose keys consist of a prefix, an 8-byte id and an optional suffix.
struct HistoryWindow<Value> {
  let rows: any RowReader
  let prefix: [UInt8]
  let decode: (_ key: [UInt8], _ value: [UInt8]) throws(WireError) -> Value
  let time: (Value) -> Int64

  /// Returns the rows that match the parameters.
  ///
  /// - Complexity: O(limit) row reads, and O(log ids) seeks for each bound in time.
  func select(fromID: Int64?, start: Int64?, end: Int64?, limit: Int) throws -> [Value] {
    if let fromID {
      return try ascending(from: max(0, fromID), start: start, end: end, limit: limit)
    }
    if let start {
      return try ascending(from: try first(atOrAfter: start), start: nil, end: end, limit: limit)
    }
    let upTo = try end.map { $0 == Int64.max ? Int64.max : try first(atOrAfter: $0 + 1) }
    let newest = try rows.collect(
      from: prefix, upTo: upTo.map(key) ?? RowKey.after(prefix), reverse: true, limit: limit, decode
    )
    return newest.reversed()
  }

  private func ascending(
    from id: Int64, start: Int64?, end: Int64?, limit: Int
  ) throws -> [Value] {
    var from = id
    if let start { from = max(from, try first(atOrAfter: start)) }
    let values = try rows.collect(
      from: key(from), upTo: RowKey.after(prefix), reverse: false, limit: limit, decode)
    guard let end else { return values }
    return Array(values.prefix { time($0) <= end })
  }

  /// Returns the smallest id from which all rows have `time >= moment`, or the last id plus one.
  func first(atOrAfter moment: Int64) throws -> Int64 {
    let last = try rows.collect(
      from: prefix, upTo: RowKey.after(prefix), reverse: true, limit: 1
    ) { key, value throws(WireError) in
      (try MarketRows.number(key, at: prefix.count), try decode(key, value))
    }.first
    guard let last, time(last.1) >= moment else { return (last?.0 ?? 0) + 1 }
    // At most one archive block lies between two local rows, so the search fetches only that block.
    var first = try firstLocal(atOrAfter: moment, upTo: last.0)
    var failure: WireError?
    try rows.scan(from: key(first), upTo: RowKey.after(prefix), reverse: false) { key, value in
      do throws(WireError) {
        guard time(try decode(key, value)) < moment else { return false }
        first = try MarketRows.number(key, at: prefix.count) + 1
      } catch {
        failure = error
      }
      return failure == nil
    }
    if let failure { throw failure }
    return first
  }

  /// Like `first(atOrAfter:)`, but searches local rows only. Row `last` must be at or after
  /// `moment`.
  private func firstLocal(atOrAfter moment: Int64, upTo last: Int64) throws -> Int64 {
    var low: Int64 = 0
    var high = last
    while low < high {
      let middle = low + (high - low) / 2
      let next = try rows.collect(
        from: key(middle), upTo: RowKey.after(prefix), reverse: false, limit: 1, isLocal: true,
        decode)
      if let value = next.first, time(value) < moment {
        low = middle + 1
      } else {
        high = middle
      }
    }
    return low
  }

  func key(_ id: Int64) -> [UInt8] {
    var writer = ByteWriter(capacity: prefix.count + 8)
    writer.raw(prefix)
    writer.i64(id)
    return writer.bytes
  }
}
