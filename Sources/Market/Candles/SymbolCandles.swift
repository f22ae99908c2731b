// SymbolCandles: a symbol's candle caches for all intervals and time zones.
//
// Until the next candle ends, all trades belong to the same candles. They are therefore summed once, instead of in each
// cache.
// Invariant: `unmerged` has trades only while every cache has a running candle, and they belong to all of these.
// Not here: storing candles (SymbolMarket).

import Schema
import Wire

/// The current and previous candles of one symbol.
struct SymbolCandles {
  private var caches = CandleCache.all
  /// The trades that the caches lack; `nil` if a cache has no running candle.
  private var unmerged: Candle?
  /// The earliest end of a running candle; `Int64.max` if there is none.
  private(set) var end = Int64.max

  init() {}

  /// Restores the candles that contain the last trade, unless they were closed at `stamp`.
  init(of symbol: SymbolID, lastTrade: Int64, at stamp: Int64, _ rows: any RowReader) throws {
    for at in caches.indices {
      let (interval, offset) = (caches[at].interval, caches[at].offset)
      let start = interval.start(of: lastTrade, offset: offset)
      let end = interval.end(of: start, offset: offset)
      guard stamp < end else { continue }
      var candle = Candle(flatAt: 0, openTime: start)
      let parts = try CandleParts(rows, symbol, interval, offset: offset)
      for part in try parts.read(cuts: [start, end]) { candle.add(part) }
      caches[at].begin(candle)
    }
    findEnd()
  }

  /// Returns an interval's current UTC candle.
  func running(_ interval: Interval) -> Candle? {
    merged(caches[Int(interval.rawValue) - 1]).running
  }

  /// Returns the candle that opened at `openTime`, if it is in memory.
  func candle(_ interval: Interval, openTime: Int64, offset: Int64) -> Candle? {
    // If the boundaries are the same in both time zones, only the UTC candle is kept.
    let own = caches.last { $0.interval == interval && ($0.offset == offset || $0.offset == 0) }
    guard let own, interval.start(of: openTime, offset: own.offset) == openTime else { return nil }
    return merged(own).candle(openTime)
  }

  /// Returns the caches with all trades so far.
  func current() -> some Sequence<CandleCache> { caches.lazy.map(merged) }

  /// Adds a trade from before `end`.
  mutating func add(_ trade: Trade) {
    guard unmerged?.add(trade) == nil else { return }
    for at in caches.indices { caches[at].add(trade) }
    unmerged = Candle(flatAt: 0, openTime: 0)
    findEnd()
  }

  /// Closes the candles that end at or before `stamp`, and returns their caches as they were before.
  mutating func close(at stamp: Int64) -> [CandleCache] {
    var ended: [CandleCache] = []
    for at in caches.indices {
      caches[at] = merged(caches[at])
      guard stamp >= caches[at].end else { continue }
      ended.append(caches[at])
      caches[at].close()
    }
    unmerged = nil
    findEnd()
    return ended
  }

  private func merged(_ cache: CandleCache) -> CandleCache {
    var cache = cache
    if let unmerged { cache.add(unmerged) }
    return cache
  }

  private mutating func findEnd() { end = caches.indices.reduce(.max) { min($0, caches[$1].end) } }
}
