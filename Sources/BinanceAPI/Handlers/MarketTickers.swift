// MarketTickers: the ticker endpoints, for one symbol, a list or all symbols.
//
// `symbol` returns an object; other forms return an array. `symbolStatus` filters a list, and
// rejects a single symbol that does not match.
// Not here: computing the statistics (Market).

import Gateway
import Market
import Schema
import Support

/// Handlers for ticker/24hr, ticker/price, ticker/bookTicker, ticker and ticker/tradingDay.
enum MarketTickers {
  /// Which symbols a request asks for.
  private enum Selection: Sendable {
    case one(SymbolInfo)
    case some([SymbolInfo], SymbolStatus?)
    case all(SymbolStatus?)
  }

  static func day(_ parameters: Parameters, _ catalog: Catalog) throws(APIError) -> Action {
    let selection = try select(parameters, catalog)
    let isMini = try isMini(parameters)
    let unit = parameters.timeUnit
    let now = parameters.now
    return respond(selection, catalog, cost: 4, capacity: 640) { symbol, model, json in
      guard let ticker = model.ticker24(symbol.id, now: now) else { return }
      json.object { ticker.write(symbol, model.catalog, isMini ? .mini : .full, unit, into: &$0) }
    }
  }

  private static func isMini(_ parameters: Parameters) throws(APIError) -> Bool {
    switch try parameters.word("type") {
    case nil, "FULL": false
    case "MINI": true
    default: throw .invalidTickerType
    }
  }

  // MARK: Other windows

  /// Returns statistics for the last `windowSize`, starting on a whole minute.
  static func window(_ parameters: Parameters, _ catalog: Catalog) throws(APIError) -> Action {
    let size = try parameters.text("windowSize") ?? "1d"
    guard let length = length(size) else { throw .invalid("windowSize") }
    return try span(parameters, catalog, since: parameters.now - length, end: nil)
  }

  /// Returns statistics for the current calendar day in `timeZone`.
  static func tradingDay(_ parameters: Parameters, _ catalog: Catalog) throws(APIError) -> Action {
    let offset = try MarketRoutes.timeZone(parameters)
    let start = Interval.day1.start(of: parameters.now, offset: offset)
    let end = Interval.day1.end(of: start, offset: offset) - 1
    return try span(parameters, catalog, since: start, end: end)
  }

  /// Parses a window size (`1m` to `59m`, `1h` to `23h` or `1d` to `7d`) into microseconds.
  private static func length(_ size: String) -> Int64? {
    let units: [Character: (length: Int64, most: Int64)] = [
      "m": (60_000_000, 59), "h": (3_600_000_000, 23), "d": (86_400_000_000, 7),
    ]
    guard let unit = size.last.flatMap({ units[$0] }), size.utf8.first != UInt8(ascii: "+"),
      let count = Int64(size.dropLast()), (1...unit.most).contains(count)
    else { return nil }
    return count * unit.length
  }

  /// Returns the selected symbols' statistics from `since` on. `end` is the close time to report,
  /// or `nil` for the current time.
  private static func span(
    _ parameters: Parameters, _ catalog: Catalog, since: Int64, end: Int64?
  ) throws(APIError) -> Action {
    let selection = try select(parameters, catalog)
    switch selection {
    case .all: throw .missing("symbol", or: "symbols")
    case .some(let symbols, _) where symbols.count > 100: throw .tooLargeValue("symbols", most: 100)
    default: break
    }
    let fields: TickerStatistics.Fields = try isMini(parameters) ? .mini : .span
    let unit = parameters.timeUnit
    let now = parameters.now
    return respond(selection, catalog, cost: StepCost.search, capacity: 480) {
      symbol, model, json in
      guard var ticker = try model.statistics(symbol.id, since: since, now: now) else { return }
      if let end { ticker.closeTime = end }
      json.object { ticker.write(symbol, model.catalog, fields, unit, into: &$0) }
    }
  }

  static func prices(_ parameters: Parameters, _ catalog: Catalog) throws(APIError) -> Action {
    respond(try select(parameters, catalog), catalog, cost: 1, capacity: 64) {
      symbol, model, json in
      let quote = model.catalog.quoteScale(symbol)
      json.object {
        $0.field("symbol", symbol.name)
        $0.field("price", decimal: model.lastPrice(symbol.id) ?? 0, scale: quote)
      }
    }
  }

  static func books(_ parameters: Parameters, _ catalog: Catalog) throws(APIError) -> Action {
    respond(try select(parameters, catalog), catalog, cost: 1, capacity: 160) {
      symbol, model, json in
      guard let top = model.bookTicker(symbol.id) else { return }
      let base = model.catalog.baseScale(symbol)
      let quote = model.catalog.quoteScale(symbol)
      json.object {
        $0.field("symbol", symbol.name)
        $0.field("bidPrice", decimal: top.bid.price, scale: quote)
        $0.field("bidQty", decimal: top.bid.quantity, scale: base)
        $0.field("askPrice", decimal: top.ask.price, scale: quote)
        $0.field("askQty", decimal: top.ask.quantity, scale: base)
      }
    }
  }

  private static func select(
    _ parameters: Parameters, _ catalog: Catalog
  ) throws(APIError) -> Selection {
    if parameters.has("symbol"), parameters.has("symbols") { throw .combination }
    let status = try parameters.symbolStatus()
    if let symbol = try parameters.symbolIfSent(catalog) {
      if let status, status != symbol.publishedStatus { throw .symbolStatusMismatch }
      return .one(symbol)
    }
    guard let symbols = try parameters.symbolList(catalog) else { return .all(status) }
    return .some(symbols, status)
  }

  /// - Parameter cost: the work for one symbol, in the units of `StepCost`.
  private static func respond(
    _ selection: Selection, _ catalog: Catalog, cost: Int, capacity: Int,
    _ write: @escaping @Sendable (SymbolInfo, ReadModel, inout JSONWriter) throws -> Void
  ) -> Action {
    let listed: [SymbolInfo]?
    let wanted: SymbolStatus?
    switch selection {
    case .one(let symbol):
      return MarketRoutes.read { model in
        var json = JSONWriter(capacity: capacity)
        try write(symbol, model, &json)
        return Response(body: json.bytes)
      }
    case .some(let list, let status): (listed, wanted) = (list, status)
    case .all(let status): (listed, wanted) = (nil, status)
    }
    return PublicList<SymbolInfo>(
      itemsPerStep: StepCost.step / cost, itemBytes: capacity,
      items: { listed ?? $0.catalog.symbols },
      write: { symbols, model, json in
        for symbol in symbols {
          // The status may have changed since the request was read.
          let now = model.catalog.symbol(symbol.id) ?? symbol
          if wanted == nil || wanted == now.publishedStatus { try write(now, model, &json) }
        }
      }
    ).action(expecting: (listed ?? catalog.symbols).count)
  }
}

extension TickerStatistics {
  /// The set of fields to write.
  fileprivate enum Fields {
    /// The FULL format for the last 24 hours, including the best bid and ask.
    case full
    /// The FULL format for other windows.
    case span
    case mini
  }

  fileprivate func write(
    _ symbol: SymbolInfo, _ catalog: Catalog, _ fields: Fields, _ unit: TimeUnit,
    into json: inout JSONWriter
  ) {
    let base = catalog.baseScale(symbol)
    let quote = catalog.quoteScale(symbol)
    json.field("symbol", symbol.name)
    if fields != .mini {
      json.field("priceChange", decimal: change, scale: quote)
      json.key("priceChangePercent")
      json.decimal(sum: changePercent, scale: 3, decimals: 3)
      json.field("weightedAvgPrice", decimal: weightedAverage, scale: quote)
    }
    if fields != .full {
      prices(quote, into: &json)
      json.field("lastPrice", decimal: last, scale: quote)
    } else {
      json.field("prevClosePrice", decimal: previousClose, scale: quote)
      json.field("lastPrice", decimal: last, scale: quote)
      json.field("lastQty", decimal: lastQuantity, scale: base)
      json.field("bidPrice", decimal: bid.price, scale: quote)
      json.field("bidQty", decimal: bid.quantity, scale: base)
      json.field("askPrice", decimal: ask.price, scale: quote)
      json.field("askQty", decimal: ask.quantity, scale: base)
      prices(quote, into: &json)
    }
    json.field("volume", sum: volume, scale: base)
    json.field("quoteVolume", sum: quoteVolume, scale: quote)
    json.time("openTime", openTime, unit)
    json.time("closeTime", closeTime, unit)
    json.field("firstId", firstTrade)
    json.field("lastId", lastTrade)
    json.field("count", count)
  }

  private func prices(_ quote: Int, into json: inout JSONWriter) {
    json.field("openPrice", decimal: open, scale: quote)
    json.field("highPrice", decimal: high, scale: quote)
    json.field("lowPrice", decimal: low, scale: quote)
  }
}
