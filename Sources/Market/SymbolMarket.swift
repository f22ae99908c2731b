// SymbolMarket: one symbol's depth, recent trades, current candles and 24-hour statistics.
//
// Invariants: memory is bounded (the book's levels, 1,000 trades, 44 candles, 1,441 minutes);
// rebuilding from the stored rows gives identical results.
// Not here: account history (HistoryRows), queries (ReadModel).

import Schema
import Wire

/// The in-memory market data of one symbol.
struct SymbolMarket {
  static let recentTradesMax = 1000

  let id: SymbolID
  let base: AssetID
  let quote: AssetID
  var depth = Depth()
  var window = DepthWindow()
  /// The last update sent to `bookTicker` streams.
  var reportedTop: BookTicker
  var recent = Ring<TradeRecord>(capacity: recentTradesMax)
  /// The id of the next aggregate trade.
  var nextAggregate: Int64 = 1
  private var candles = SymbolCandles()
  var day = RollingDay()
  /// The next end time of a candle or depth window; `Int64.max` if none is open.
  private(set) var deadline = Int64.max
  /// The timestamp of the last entry that changed this symbol's market data.
  private(set) var lastStamp: Int64 = 0

  private var stateIsDirty = false
  private var candlesAreDirty = false
  /// Whether the last trade was at `Behaviour.wideVolumes`. The rows then do not depend on when they are written.
  private var storesWideVolumes = false
  private var dirtyLevels = DistinctNumbers()

  init(_ info: SymbolInfo) {
    id = info.id
    base = info.base
    quote = info.quote
    let nothing = PriceLevel(price: 0, quantity: 0)
    reportedTop = BookTicker(symbol: info.id, updateID: 0, bid: nothing, ask: nothing)
  }

  /// The current best bid and ask.
  var top: BookTicker {
    BookTicker(
      symbol: id, updateID: depth.lastUpdateID, bid: depth.best(.buy), ask: depth.best(.sell))
  }

  func runningCandle(_ interval: Interval) -> Candle? { candles.running(interval) }

  /// Returns the candle that opened at `openTime`, if it is in memory.
  func candle(_ interval: Interval, openTime: Int64, offset: Int64) -> Candle? {
    candles.candle(interval, openTime: openTime, offset: offset)
  }

  // MARK: Applying events

  /// Closes the depth window and candles that end at or before `stamp`.
  mutating func advance(
    to stamp: Int64, into rows: inout RowBatch, updates: inout [MarketUpdate]
  ) {
    guard stamp >= deadline else { return }
    touch(stamp)
    if window.isPending, stamp >= window.end {
      updates.append(.depth(window.close(id, depth)))
    }
    if stamp >= candles.end {
      for run in candles.close(at: stamp) where candlesAreDirty { put(run, into: &rows) }
    }
    findDeadline()
  }

  /// Applies a level change. Call `advance` with its entry's timestamp first.
  mutating func apply(_ change: LevelChange, stamp: Int64) {
    touch(stamp)
    depth.apply(change)
    window.note(change, stamp: stamp)
    deadline = min(deadline, window.end)
    dirtyLevels.insert(LevelKey(change.side, change.price).raw)
  }

  /// Applies a trade. Call `advance` with its entry's timestamp first.
  mutating func apply(_ trade: Trade, behaviour: UInt32, into rows: inout RowBatch) -> TradeRecord {
    storesWideVolumes = behaviour >= Behaviour.wideVolumes
    touch(trade.stamp)
    let record = TradeRecord(
      id: trade.id, price: trade.price, quantity: trade.quantity,
      quoteQuantity: trade.quoteQuantity, time: trade.stamp, buyerIsMaker: trade.buyerIsMaker)
    recent.append(record)
    rows.put(record) { $0.key(MarketRows.tradePrefix, id, trade.id.value) }
    day.add(trade)
    candlesAreDirty = true
    candles.add(trade)
    deadline = min(deadline, candles.end)
    return record
  }

  /// Moves the aggregate trade ids and depth update ids past those that a restore has lost.
  mutating func skipLostNumbers(_ restore: Restore, stamp: Int64) {
    guard restore.counterBase > 0 else { return }
    touch(stamp)
    nextAggregate = max(nextAggregate, restore.counterBase + 1)
    depth.lastUpdateID = max(depth.lastUpdateID, restore.counterBase)
  }

  /// Returns the best bid and ask if they have changed since they were last published.
  mutating func newTop() -> BookTicker? {
    let now = top
    guard now.bid != reportedTop.bid || now.ask != reportedTop.ask else { return nil }
    reportedTop = now
    return now
  }

  private mutating func touch(_ stamp: Int64) {
    lastStamp = stamp
    stateIsDirty = true
  }

  private mutating func findDeadline() {
    deadline = min(window.isPending ? window.end : Int64.max, candles.end)
  }

  // MARK: Rows

  /// Writes the current candle of `run` to `rows`. Does nothing unless it is a UTC candle of one of
  /// the stored intervals.
  private func put(_ run: CandleCache, into rows: inout RowBatch) {
    guard let candle = run.running, run.offset == 0, Interval.bases.contains(run.interval) else {
      return
    }
    rows.put(storesWideVolumes ? candle : candle.narrowed) {
      $0.candleKey(id, run.interval, candle.openTime)
    }
  }

  /// Writes the rows that changed since the last call.
  mutating func store(into rows: inout RowBatch, behaviour: UInt32) {
    guard stateIsDirty else { return }
    stateIsDirty = false
    if behaviour >= Behaviour.boundedWork { window.storeParts(of: id, into: &rows) }
    rows.add(
      atMost: MarketRows.rowBytesMax + window.encodedBytes,
      key: { $0.key(MarketRows.statePrefix, id.value) },
      value: {
        $0.u8(MarketRows.version)
        $0.i64(lastStamp)
        $0.i64(depth.lastUpdateID)
        $0.i64(nextAggregate)
        window.encode(into: &$0)
      })
    for raw in dirtyLevels.numbers {
      let name = LevelKey(raw: raw)
      let quantity = depth.quantity(name)
      if quantity == 0 {
        rows.delete(atMost: MarketRows.keyBytesMax) { $0.key(MarketRows.levelPrefix, id, name.raw) }
      } else {
        rows.add(
          atMost: MarketRows.rowBytesMax, key: { $0.key(MarketRows.levelPrefix, id, name.raw) },
          value: {
            $0.u8(MarketRows.version)
            $0.i64(quantity)
          })
      }
    }
    dirtyLevels.removeAll()
    guard candlesAreDirty else { return }
    candlesAreDirty = false
    for run in candles.current() { put(run, into: &rows) }
  }

  /// Rebuilds a symbol's market data from its rows.
  init(_ info: SymbolInfo, rows: any RowReader) throws {
    self.init(info)
    guard let value = try rows.row(MarketRows.key(MarketRows.statePrefix, id).bytes) else { return }
    var reader = try MarketRows.open(value)
    lastStamp = try reader.i64()
    let lastUpdateID = try reader.i64()
    nextAggregate = try reader.i64(in: .counters)
    window = try DepthWindow(from: &reader, parts: DepthWindow.parts(of: id, rows))
    try reader.finish()
    depth = Depth(levels: try Self.levels(of: id, rows), lastUpdateID: lastUpdateID)
    reportedTop = top
    for record in try Self.lastTrades(of: id, rows) { recent.append(record) }
    if let lastTrade = recent.last {
      candles = try SymbolCandles(of: id, lastTrade: lastTrade.time, at: lastStamp, rows)
      try restoreDay(lastTrade: lastTrade.time, rows)
    }
    findDeadline()
  }

  private static func levels(
    of symbol: SymbolID, _ rows: any RowReader
  ) throws -> [(name: LevelKey, quantity: Int64)] {
    try rows.collect(prefix: MarketRows.key(MarketRows.levelPrefix, symbol).bytes) {
      key, value throws(WireError) in
      var reader = try MarketRows.open(value)
      let name = LevelKey(
        raw: try MarketRows.number(key, at: MarketRows.afterSymbol, in: .signedAmounts))
      return (name, try reader.i64())
    }
  }

  /// Returns the latest consecutive trades that can be read at startup. The archive may be
  /// unavailable, and a block of older trades may be damaged.
  private static func lastTrades(
    of symbol: SymbolID, _ rows: any RowReader
  ) throws -> [TradeRecord] {
    let prefix = MarketRows.key(MarketRows.tradePrefix, symbol).bytes
    var newest: [TradeRecord] = []
    do {
      _ = try rows.collect(
        from: prefix, upTo: RowKey.after(prefix), reverse: true, limit: recentTradesMax,
        isLocal: true
      ) { key, value throws(WireError) in newest.append(try TradeRecord(key: key, value: value)) }
    } catch {
      // Only the last trade is required. Queries read older ones from the store.
      if newest.isEmpty || error is WireError { throw error }
    }
    let unbroken = newest.enumerated().prefix { $1.id.value == newest[0].id.value - Int64($0) }
    return unbroken.reversed().map(\.element)
  }

  private mutating func restoreDay(lastTrade: Int64, _ rows: any RowReader) throws {
    let start = RollingDay.start(endingAt: Interval.minute1.start(of: lastTrade))
    let minutes = try CandleRows.read(rows, id, .minute1, from: start, upTo: Int64.max)
    let before = try CandleRows.last(rows, id, .minute1, before: start)
    day = RollingDay(minutes: minutes, previousClose: before?.close ?? 0)
  }
}
