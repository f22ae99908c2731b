// CandleCache: caches a symbol's latest candles for one interval, so streams need not read storage.
//
// Invariants: `running` contains the last trade; there are no trades between `latest` and
// `running`.
// Not here: deciding when a period ends (SymbolCandles), older candles (ReadModel+Candles).

import Schema

/// The current and previous candle of one interval and time zone.
struct CandleCache {
  let interval: Interval
  /// The time zone offset; see `Interval.start`.
  let offset: Int64
  /// The current candle; `nil` if its period has no trades yet.
  private(set) var running: Candle?
  /// When the running candle ends; `Int64.max` if there is none.
  private(set) var end = Int64.max
  /// The last closed candle with trades; `nil` if none has closed since startup.
  private(set) var latest: Candle?

  /// The caches kept per symbol: every interval in UTC, ordered by raw value, followed by the
  /// intervals whose boundaries differ in UTC+8.
  static let all =
    Interval.allCases.map { CandleCache(interval: $0, offset: 0) }
    + Interval.allCases.filter { $0.start(of: 0, offset: Interval.utcPlus8) != $0.start(of: 0) }
    .map { CandleCache(interval: $0, offset: Interval.utcPlus8) }

  private init(interval: Interval, offset: Int64) {
    (self.interval, self.offset) = (interval, offset)
  }

  /// Adds the next trade.
  mutating func add(_ trade: Trade) {
    guard running?.add(trade) == nil else { return }
    begin(Candle(first: trade, openTime: interval.start(of: trade.stamp, offset: offset)))
  }

  /// Adds later trades of the current candle.
  mutating func add(_ part: Candle) { running?.add(part) }

  /// Closes the current candle.
  mutating func close() {
    latest = running
    running = nil
    end = .max
  }

  /// Makes `candle`, which must contain trades, the current candle.
  mutating func begin(_ candle: Candle) {
    running = candle
    end = interval.end(of: candle.openTime, offset: offset)
  }

  /// Returns the cached candle that opened at `openTime`, or `nil` if it must be read from storage.
  /// `openTime` must not be later than the last trade.
  func candle(_ openTime: Int64) -> Candle? {
    if let running, running.openTime == openTime { return running }
    guard let latest, latest.openTime <= openTime else { return nil }
    return latest.openTime == openTime
      ? latest : Candle(flatAt: latest.close, openTime: openTime)
  }
}
