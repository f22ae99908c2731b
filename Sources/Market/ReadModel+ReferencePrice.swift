// ReadModel+ReferencePrice: the price that the engine's bands and execution range surround.
//
// Invariant: each price equals that of the engine at the same log index and time. They can differ by a
// fill's rounding while the period has a trade from before `Behaviour.takerRounding`.
// Not here: `avgPrice`, whose period is always five minutes (ReadModel+Market).

import Schema

/// A symbol's reference price at one time.
public struct ReferencePrice: Hashable, Sendable {
  /// The price in units of the quote asset; `nil` if the symbol has no last price.
  public var price: Int64?
  /// The cluster time for which the price was computed, in microseconds since 1970.
  public var time: Int64
}

extension ReadModel {
  /// Returns the volume-weighted average over the symbol's `averagePriceMinutes`, including the
  /// current minute, or the last price if that period has no trades. O(`averagePriceMinutes`).
  public func referencePrice(_ symbol: SymbolInfo, now: Int64) -> ReferencePrice {
    let time = max(now, stamp)
    return ReferencePrice(
      price: average(symbol, minutes: Int(symbol.filters.averagePriceMinutes), at: time), time: time
    )
  }

  /// Returns the volume-weighted average price of the last `count` minutes, or the last price if they had no trade.
  /// Trades before an auction or a relisting do not count.
  func average(_ symbol: SymbolInfo, minutes count: Int, at time: Int64) -> Int64? {
    guard let minutes = market.symbol(symbol.id)?.day.minutes, let last = lastPrice(symbol.id)
    else { return nil }
    let period = Int64(count) * 60_000_000
    let before = Interval.minute1.start(of: time) - period
    let first = symbol.schedule.firstPricedTrade
    var total = Candle(flatAt: 0, openTime: 0)
    for minute in minutes.reversed() {
      guard minute.openTime > before, minute.lastTrade >= first else { break }
      guard minute.firstTrade < first else {
        total.add(minute)
        continue
      }
      // The prices restarted within this minute. A call lasts at least a second, so no second has trades of both sides.
      let end = Interval.minute1.end(of: minute.openTime)
      let seconds = try? CandleRows.read(
        rows, symbol.id, .second1, from: minute.openTime, upTo: end)
      for second in seconds ?? [] where second.lastTrade >= first { total.add(second) }
    }
    return total.volume > 0 ? total.averagePrice(baseScale: catalog.baseScale(symbol)) : last
  }
}
