// ReadModel+ReferencePrice: the price that the engine's bands and execution range surround.
//
// Invariant: it equals `SymbolTable.referencePrice` in the engine at the same log index and time,
// unless the volume of a single minute exceeds 2^63 units, at which candles saturate.
// Not here: `avgPrice`, whose period is always five minutes (ReadModel+Market).

import Schema

/// A symbol's reference price at one time.
public struct ReferencePrice: Hashable, Sendable {
  /// The price in units of the quote asset; `nil` before the symbol's first trade.
  public var price: Int64?
  /// The cluster time for which the price was computed, in microseconds since 1970.
  public var time: Int64
}

extension ReadModel {
  /// Returns the volume-weighted average over the symbol's `averagePriceMinutes`, including the
  /// current minute, or the last price if that period has no trades. O(`averagePriceMinutes`).
  public func referencePrice(_ symbol: SymbolInfo, now: Int64) -> ReferencePrice {
    let time = max(now, stamp)
    guard let minutes = market.symbol(symbol.id)?.day.minutes, let last = minutes.last?.close else {
      return ReferencePrice(price: nil, time: time)
    }
    let period = Int64(symbol.filters.averagePriceMinutes) * 60_000_000
    let before = Interval.minute1.start(of: time) - period
    var (quote, base): (UInt128, UInt128) = (0, 0)
    for minute in minutes.reversed() {
      guard minute.openTime > before else { break }
      quote += UInt128(minute.quoteVolume)
      base += UInt128(minute.volume)
    }
    let unit = UInt128(Amounts.unit(scale: UInt8(catalog.baseScale(symbol))))
    let (product, overflow) = quote.multipliedReportingOverflow(by: unit)
    let average = base > 0 && !overflow ? Int64(exactly: product / base) : nil
    return ReferencePrice(price: average ?? last, time: time)
  }
}
