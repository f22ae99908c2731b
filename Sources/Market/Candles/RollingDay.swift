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
  /// The totals per hour of all minutes but the last. Only hours that start within the day are kept.
  private var hours: [Candle] = []
  /// The last price before the first retained minute; 0 if there was no earlier trade.
  private(set) var previousClose: Int64 = 0

  init() {}

  init(minutes: [Candle], previousClose: Int64) {
    self.minutes = minutes
    self.previousClose = previousClose
    guard let last = minutes.last else { return }
    for minute in minutes.dropLast() {
      addToHours(minute, since: Self.start(endingAt: last.openTime))
    }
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
    if let last = minutes.last { addToHours(last, since: start) }
    let old = minutes.prefix { $0.openTime < start }.count
    if old > 0 {
      previousClose = minutes[old - 1].close
      minutes.removeFirst(old)
    }
    minutes.append(Candle(first: trade, openTime: minute))
  }

  private mutating func addToHours(_ minute: Candle, since start: Int64) {
    let hour = Interval.hour1.start(of: minute.openTime)
    if hours.last?.openTime != hour { hours.append(Candle(flatAt: 0, openTime: hour)) }
    hours[hours.count - 1].add(minute)
    hours.removeFirst(hours.partitionPoint { $0.openTime < start })
  }

  /// Returns one candle for all trades since `start`, and the price before it. Adds at most 85 candles.
  func total(since start: Int64) -> (total: Candle, previousClose: Int64) {
    var total = Candle(flatAt: 0, openTime: start)
    let first = minutes.partitionPoint { $0.openTime < start }
    let whole = hours[hours.partitionPoint { $0.openTime < start }...]
    let end = whole.first?.openTime ?? .max
    for minute in minutes[first...].prefix(while: { $0.openTime < end }) { total.add(minute) }
    for hour in whole { total.add(hour) }
    if !whole.isEmpty, let last = minutes.last { total.add(last) }
    return (total, first > 0 ? minutes[first - 1].close : previousClose)
  }
}
