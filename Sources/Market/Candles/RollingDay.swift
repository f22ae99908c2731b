// RollingDay: a symbol's one-minute candles for the last 24 hours.
//
// Invariants: it holds at most 1,441 candles in time order, all with trades; `previousClose` is the
// last price before the first of them.
// Not here: other intervals (SymbolMarket).

import Schema

/// Minute candles of the last day.
struct RollingDay: Equatable, Sendable {
  static let length: Int64 = 86_400_000_000

  private(set) var minutes: [Candle] = []
  /// The last price before the first retained minute; 0 if there was no earlier trade.
  private(set) var previousClose: Int64 = 0

  init() {}

  init(minutes: [Candle], previousClose: Int64) {
    self.minutes = minutes
    self.previousClose = previousClose
  }

  /// Returns the start of the 24 hours ending at `time`, rounded down to a whole minute.
  static func start(endingAt time: Int64) -> Int64 { Interval.minute1.start(of: time - length) }

  mutating func add(_ trade: Trade) {
    let minute = Interval.minute1.start(of: trade.stamp)
    if let last = minutes.indices.last, minutes[last].openTime == minute {
      minutes[last].add(trade)
      return
    }
    let start = Self.start(endingAt: trade.stamp)
    let old = minutes.prefix { $0.openTime < start }.count
    if old > 0 {
      previousClose = minutes[old - 1].close
      minutes.removeFirst(old)
    }
    minutes.append(Candle(first: trade, openTime: minute))
  }

  /// Returns one candle for all trades since `start`, and the price before it. O(minutes).
  func total(since start: Int64) -> (total: Candle, previousClose: Int64) {
    var total = Candle(flatAt: 0, openTime: start)
    var before = previousClose
    for minute in minutes {
      if minute.openTime < start {
        before = minute.close
      } else {
        total.add(minute)
      }
    }
    return (total, before)
  }
}
