// ReadModel+Market: queries for depth, trades and tickers.
//
// `now` is cluster time in microseconds; the last entry's timestamp replaces it if that is later. A
// period that ends now includes the current minute.
// Not here: candles (ReadModel+Candles), account queries (ReadModel+Accounts).

import Schema
import Wire

extension ReadModel {
  /// Returns the best `limit` levels of each side, or `nil` for an unknown symbol. O(limit).
  public func depth(_ symbol: SymbolID, limit: Int) -> DepthSnapshot? {
    guard let market = market.symbol(symbol) else { return nil }
    return DepthSnapshot(
      symbol: symbol, lastUpdateID: market.depth.lastUpdateID,
      bids: market.depth.top(.buy, limit: limit), asks: market.depth.top(.sell, limit: limit))
  }

  /// Returns the best bid and ask, or `nil` for an unknown symbol. O(1).
  public func bookTicker(_ symbol: SymbolID) -> BookTicker? { market.symbol(symbol)?.top }

  /// The price of the last trade; `nil` if the symbol is delisted or has not traded since it was listed. O(1).
  public func lastPrice(_ id: SymbolID) -> Int64? {
    guard let symbol = catalog.symbol(id), symbol.status != .break,
      let last = market.symbol(id)?.recent.last,
      last.id.value >= symbol.schedule.firstPricedTrade
    else { return nil }
    return last.price
  }

  /// Returns the indicative result of the symbol's call, or `nil` if none is running.
  public func indication(_ symbol: SymbolInfo) throws -> AuctionIndication? {
    guard symbol.status == .auction else { return nil }
    return try rows.row(EngineRows.indicationKey(symbol.id)).map(EngineRows.decodeIndication)
  }

  /// The listed symbols that traded after `stamp`, in id order. O(symbols).
  public func traded(after stamp: Int64) -> [SymbolInfo] {
    catalog.symbols.filter {
      $0.status != .break && (market.symbol($0.id)?.recent.last?.time ?? 0) > stamp
    }
  }

  /// Returns up to `limit` trades in id order, starting at `fromID`, or the latest trades without
  /// it. The last 1,000 trades are served from memory.
  public func trades(_ symbol: SymbolID, fromID: TradeID?, limit: Int) throws -> [TradeRecord] {
    guard let recent = market.symbol(symbol)?.recent, recent.count > 0 else { return [] }
    let oldest = recent[0].id.value
    if let fromID, fromID.value >= oldest {
      let from = (0..<recent.count).partitionPoint { recent[$0].id < fromID }
      return recent.part(from..<from + min(limit, recent.count - from))
    }
    if fromID == nil, limit <= recent.count || oldest == 1 {
      return recent.part(max(0, recent.count - limit)..<recent.count)
    }
    let window = HistoryWindow<TradeRecord>(
      rows: rows, prefix: MarketRows.key(MarketRows.tradePrefix, symbol).bytes,
      decode: { key, value throws(WireError) in try TradeRecord(key: key, value: value) },
      time: { $0.time })
    return try window.select(fromID: fromID?.value, start: nil, end: nil, limit: limit)
  }

  /// Returns up to `limit` aggregate trades in id order, selected by the rules of `HistoryWindow`.
  public func aggregateTrades(
    _ symbol: SymbolID, fromID: Int64?, start: Int64?, end: Int64?, limit: Int
  ) throws -> [AggregateTrade] {
    let window = HistoryWindow<AggregateTrade>(
      rows: rows, prefix: MarketRows.key(MarketRows.aggregatePrefix, symbol).bytes,
      decode: { key, value throws(WireError) in
        try AggregateTrade(symbol: symbol, key: key, value: value)
      },
      time: { $0.time })
    return try window.select(fromID: fromID, start: start, end: end, limit: limit)
  }

  /// Returns rolling 24-hour statistics, or `nil` for an unknown symbol.
  public func ticker24(_ symbol: SymbolID, now: Int64) -> TickerStatistics? {
    ticker(symbol, over: .day1, now: now)
  }

  /// Returns rolling statistics over `length`, capped at one day.
  public func ticker(
    _ symbol: SymbolID, over length: Interval, now: Int64
  ) -> TickerStatistics? {
    guard let market = market.symbol(symbol) else { return nil }
    let end = max(now, stamp)
    let start = max(
      RollingDay.start(endingAt: end),
      Interval.minute1.start(of: end - (length.length ?? RollingDay.length)))
    let (total, before) = market.day.total(since: start)
    return statistics(market, total: total, before: before, start: start, end: end)
  }

  /// Returns statistics from the minute that contains `since` until now, capped at eight days, or
  /// `nil` for an unknown symbol.
  public func statistics(
    _ symbol: SymbolID, since: Int64, now: Int64
  ) throws -> TickerStatistics? {
    guard let market = market.symbol(symbol) else { return nil }
    let end = max(now, stamp)
    let start = max(
      Interval.minute1.start(of: since), Interval.minute1.start(of: end - 8 * RollingDay.length))
    var total = Candle(flatAt: 0, openTime: start)
    let running = Interval.minute1.end(of: Interval.minute1.start(of: end))
    let parts = try CandleParts(rows, symbol, .day1, offset: 0)
    for part in try parts.read(cuts: [start, running]) { total.add(part) }
    let before = try CandleRows.last(rows, symbol, .minute1, before: start)?.close ?? 0
    return statistics(market, total: total, before: before, start: start, end: end)
  }

  private func statistics(
    _ market: SymbolMarket, total: Candle, before: Int64, start: Int64, end: Int64
  ) -> TickerStatistics {
    let (total, before) =
      lastPrice(market.id) == nil ? (Candle(flatAt: 0, openTime: start), 0) : (total, before)
    let traded = total.firstTrade >= 0
    let scale = catalog.symbol(market.id).map(catalog.baseScale) ?? 8
    let top = market.top
    return TickerStatistics(
      symbol: market.id, openTime: start, closeTime: end, open: total.open, high: total.high,
      low: total.low, last: traded ? total.close : before,
      lastQuantity: traded ? market.recent.last?.quantity ?? 0 : 0, previousClose: before,
      volume: total.volume, quoteVolume: total.quoteVolume,
      weightedAverage: total.averagePrice(baseScale: scale),
      firstTrade: total.firstTrade, lastTrade: total.lastTrade, count: total.count, bid: top.bid,
      ask: top.ask)
  }

  /// Returns the 5-minute average price, including the current minute, or `nil` for an unknown
  /// symbol.
  public func averagePrice(_ symbol: SymbolID, now: Int64) -> AveragePrice? {
    guard let info = catalog.symbol(symbol), let market = market.symbol(symbol) else { return nil }
    let minutes = 5
    let price = average(info, minutes: minutes, at: max(now, stamp))
    return AveragePrice(
      symbol: symbol, minutes: minutes, price: price ?? 0,
      closeTime: price == nil ? 0 : market.recent.last?.time ?? 0)
  }
}
