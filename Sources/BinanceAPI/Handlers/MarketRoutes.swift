// MarketRoutes: the market data endpoints: order book snapshots (depth), trades and candlesticks
// (klines).
//
// Invariant: all validation happens before the read is queued, so the read fails only on a storage
// error.
// Not here: tickers (MarketTickers), paths (RouteTable).

import Gateway
import Market
import Schema

/// The market data handlers. Their reads are not linearizable; `X-Castle-Index` reports how fresh
/// they are.
enum MarketRoutes {
  /// Returns a read that converts failures into an error response.
  static func read(
    _ response: @escaping @Sendable (ReadModel) throws -> Response
  ) -> Action {
    .read(linearizable: false) { model in
      do { return try response(model) } catch { return .error(.unexpected) }
    }
  }

  // MARK: Book and trades

  static func depth(
    _ parameters: Parameters, _ catalog: Catalog
  ) throws(APIError) -> Action {
    let symbol = try parameters.symbol(catalog)
    let status = try parameters.symbolStatus()
    let limit = try parameters.limit(standard: 100, most: 5000)
    if let status, status != symbol.publishedStatus { throw .symbolStatusMismatch }
    let base = catalog.baseScale(symbol)
    let quote = catalog.quoteScale(symbol)
    return read { model in
      guard let depth = model.depth(symbol.id, limit: limit) else { return .error(.invalidSymbol) }
      return .json(capacity: 64 + 40 * (depth.bids.count + depth.asks.count)) {
        $0.object { $0.depth(depth, base: base, quote: quote) }
      }
    }
  }

  static func recentTrades(_ parameters: Parameters, _ catalog: Catalog) throws(APIError) -> Action
  {
    try trades(parameters, catalog, fromID: nil)
  }

  static func historicalTrades(_ parameters: Parameters, _ catalog: Catalog) throws(APIError)
    -> Action
  {
    try trades(parameters, catalog, fromID: try parameters.integer("fromId"))
  }

  private static func trades(
    _ parameters: Parameters, _ catalog: Catalog, fromID: Int64?
  ) throws(APIError) -> Action {
    let symbol = try parameters.symbol(catalog)
    let limit = try parameters.limit()
    let base = catalog.baseScale(symbol)
    let quote = catalog.quoteScale(symbol)
    let unit = parameters.timeUnit
    return read { model in
      let trades = try model.trades(symbol.id, fromID: fromID.map { TradeID($0) }, limit: limit)
      return .json(capacity: 16 + 160 * trades.count) {
        $0.array {
          for trade in trades {
            $0.object {
              $0.field("id", trade.id.value)
              $0.field("price", decimal: trade.price, scale: quote)
              $0.field("qty", decimal: trade.quantity, scale: base)
              $0.field("quoteQty", decimal: trade.quoteQuantity, scale: quote)
              $0.time("time", trade.time, unit)
              $0.field("isBuyerMaker", trade.buyerIsMaker)
              $0.field("isBestMatch", true)
            }
          }
        }
      }
    }
  }

  static func aggregateTrades(
    _ parameters: Parameters, _ catalog: Catalog
  ) throws(APIError) -> Action {
    let symbol = try parameters.symbol(catalog)
    let fromID = try parameters.integer("fromId")
    let start = try parameters.time("startTime")
    let end = try parameters.time("endTime")
    if fromID != nil, start != nil || end != nil { throw .combination }
    let limit = try parameters.limit()
    let base = catalog.baseScale(symbol)
    let quote = catalog.quoteScale(symbol)
    let unit = parameters.timeUnit
    return read { model in
      let trades = try model.aggregateTrades(
        symbol.id, fromID: fromID, start: start, end: inclusive(end), limit: limit)
      return .json(capacity: 16 + 128 * trades.count) {
        $0.array {
          for trade in trades {
            $0.object { $0.aggregateTrade(trade, base: base, quote: quote, unit) }
          }
        }
      }
    }
  }

  /// Extends an end time in whole milliseconds to include that millisecond, because clients copy it
  /// from truncated timestamps.
  static func inclusive(_ end: Int64?) -> Int64? {
    end.map { $0 % 1000 == 0 ? $0 + 999 : $0 }
  }

  // MARK: Candles

  static func candles(
    _ parameters: Parameters, _ catalog: Catalog
  ) throws(APIError) -> Action {
    let symbol = try parameters.symbol(catalog)
    guard let name = try parameters.text("interval") else { throw .missing("interval") }
    guard let interval = Interval(name: name) else { throw .invalidInterval }
    let start = try parameters.time("startTime")
    let end = try parameters.time("endTime")
    let offset = try timeZone(parameters)
    let limit = try parameters.limit()
    let base = catalog.baseScale(symbol)
    let quote = catalog.quoteScale(symbol)
    let unit = parameters.timeUnit
    let now = parameters.now
    return PublicList<Int64>(
      itemsPerStep: StepCost.step / interval.costPerCandle(offset: offset), itemBytes: 200,
      items: {
        try $0.klinePeriods(
          symbol.id, interval, start: start, end: end, offset: offset, limit: limit, now: now)
      },
      write: { periods, model, json in
        for candle in try model.klines(symbol.id, interval, offset: offset, periods: periods) {
          let closeTime = interval.end(of: candle.openTime, offset: offset) - 1
          json.candle(candle, closeTime: closeTime, base: base, quote: quote, unit)
        }
      }
    ).action(expecting: limit)
  }

  /// Parses `timeZone` (-12:00 to +14:00; sign and minutes optional) as microseconds east of UTC.
  /// Defaults to 0.
  static func timeZone(_ parameters: Parameters) throws(APIError) -> Int64 {
    guard let text = try parameters.text("timeZone") else { return 0 }
    var digits = text[...]
    let isNegative = digits.hasPrefix("-")
    // An unescaped `+` arrives as a space.
    if isNegative || digits.hasPrefix("+") || digits.hasPrefix(" ") { digits = digits.dropFirst() }
    let parts = digits.split(separator: ":", omittingEmptySubsequences: false)
    guard (1...2).contains(parts.count),
      parts.allSatisfy({ (1...2).contains($0.count) && $0.allSatisfy(\.isWholeNumber) }),
      let hours = Int64(parts[0]), let minutes = parts.count == 2 ? Int64(parts[1]) : 0,
      minutes < 60
    else { throw .invalid("timeZone") }
    let offset = (hours * 60 + minutes) * (isNegative ? -1 : 1)
    guard (-12 * 60...14 * 60).contains(offset) else { throw .invalid("timeZone") }
    return offset * 60_000_000
  }

  static func averagePrice(
    _ parameters: Parameters, _ catalog: Catalog
  ) throws(APIError) -> Action {
    let symbol = try parameters.symbol(catalog)
    let quote = catalog.quoteScale(symbol)
    let unit = parameters.timeUnit
    let now = parameters.now
    return read { model in
      guard let average = model.averagePrice(symbol.id, now: now) else {
        return .error(.invalidSymbol)
      }
      return .json(capacity: 96) {
        $0.object {
          $0.field("mins", average.minutes)
          $0.field("price", decimal: average.price, scale: quote)
          $0.time("closeTime", average.closeTime, unit)
        }
      }
    }
  }
}
