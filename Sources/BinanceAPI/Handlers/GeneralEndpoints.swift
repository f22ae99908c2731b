// GeneralEndpoints: ping, time and exchangeInfo, which advertises only supported features.
//
// Not here: market data (MarketRoutes).

import Gateway
import Market
import Schema
import Support

/// Endpoints about the exchange as a whole.
enum GeneralEndpoints {
  static func openAPI(_: Parameters, _: Catalog, _: GatewaySettings) -> HandlerResult {
    .respond(Response(body: OpenAPIDocument.standard))
  }

  static func time(_ parameters: Parameters, _: Catalog, _: GatewaySettings) -> HandlerResult {
    .respond(
      .json(capacity: 40) {
        $0.object { $0.time("serverTime", parameters.now, parameters.timeUnit) }
      })
  }

  /// Returns status 1 during a maintenance notice that announces downtime, and while a restored exchange is closed.
  static func systemStatus(_ parameters: Parameters, _ catalog: Catalog, _: GatewaySettings)
    -> HandlerResult
  {
    let notice = catalog.directory.notice
    let isStopped =
      notice.map { $0.stops && ($0.begins..<$0.ends).contains(parameters.now) } ?? false
    return isStopped || catalog.isClosed
      ? .constant("{\"status\":1,\"msg\":\"system_maintenance\"}")
      : .constant("{\"status\":0,\"msg\":\"normal\"}")
  }

  // MARK: exchangeInfo

  /// The symbols that a client requested.
  private enum Selection: Sendable {
    case all
    case symbols([SymbolID])
    case status(SymbolStatus)
    case none

    func symbols(in catalog: Catalog) -> [SymbolInfo] {
      switch self {
      case .all: catalog.symbols
      case .symbols(let ids): ids.compactMap { catalog.symbol($0) }
      case .status(let status): catalog.symbols.filter { $0.publishedStatus == status }
      case .none: []
      }
    }
  }

  private static let symbolsPerStep = 500

  static func exchangeInfo(_ parameters: Parameters, _ catalog: Catalog, _ gateway: GatewaySettings)
    throws(APIError) -> HandlerResult
  {
    let selection = try selection(parameters, catalog)
    let withSets = try parameters.flag("showPermissionSets") ?? true
    let unit = parameters.timeUnit
    let now = parameters.now
    let list = PublicList<SymbolInfo>(
      itemsPerStep: symbolsPerStep, itemBytes: 1536, items: { selection.symbols(in: $0.catalog) },
      write: { symbols, model, json in
        let disabled = try model.settings().disabledFeatures
        for symbol in symbols {
          SymbolJSON(symbol, model.catalog, disabled: disabled)
            .write(permissionSets: withSets, unit, into: &json)
        }
      },
      respond: { symbols, model in
        let settings = try model.settings()
        return .json(capacity: 1024 + symbols.count) {
          $0.object {
            $0.field("timezone", "UTC")
            $0.time("serverTime", now, unit)
            writeLimits(gateway, into: &$0)
            $0.key("exchangeFilters")
            $0.array { SymbolFiltersJSON.write(settings.limits, into: &$0) }
            $0.key("symbols")
            $0.raw(symbols)
          }
        }
      })
    let count = if case .symbols(let ids) = selection { ids.count } else { catalog.symbols.count }
    return .steps(list.action(expecting: count))
  }

  private static func selection(_ parameters: Parameters, _ catalog: Catalog) throws(APIError)
    -> Selection
  {
    let one = try parameters.symbolIfSent(catalog)
    let list = try parameters.symbolList(catalog)
    let status = try parameters.symbolStatus()
    let permissions = try permissions(parameters)
    let named = one != nil || list != nil
    if one != nil && list != nil || named && (status != nil || permissions != nil) {
      throw .combination
    }
    if let one { return .symbols([one.id]) }
    if let list { return .symbols(list.map(\.id)) }
    if let permissions, !permissions.contains("SPOT") { return .none }
    return status.map { .status($0) } ?? .all
  }

  /// Parses the `permissions` parameter, which is a name or a JSON array of names.
  private static func permissions(_ parameters: Parameters) throws(APIError) -> [String]? {
    guard let text = try parameters.word("permissions") else { return nil }
    if text.hasPrefix("[") {
      return try parameters.nameList("permissions")?.map { $0.uppercased() }
    }
    guard
      text.utf8.allSatisfy({
        $0 == 0x5F || (0x30...0x39).contains($0) || (0x41...0x5A).contains($0)
      })
    else { throw .invalid("permissions") }
    return [text]
  }

  private static func writeLimits(_ settings: GatewaySettings, into json: inout JSONWriter) {
    func limit(
      _ type: String, _ interval: String, _ count: Int, _ limit: Int, into json: inout JSONWriter
    ) {
      json.object {
        $0.field("rateLimitType", type)
        $0.field("interval", interval)
        $0.field("intervalNum", count)
        $0.field("limit", limit)
      }
    }
    json.key("rateLimits")
    json.array {
      limit("REQUEST_WEIGHT", "MINUTE", 1, settings.weightPerMinute, into: &$0)
      limit("ORDERS", "SECOND", 10, Int(OrderLimits.standard.per10Seconds), into: &$0)
      limit("ORDERS", "DAY", 1, Int(OrderLimits.standard.perDay), into: &$0)
      limit("RAW_REQUESTS", "MINUTE", 5, settings.rawRequestsPer5Minutes, into: &$0)
    }
  }
}

/// Writes a symbol as exchangeInfo shows it.
struct SymbolJSON {
  let symbol: SymbolInfo
  let status: SymbolStatus
  /// The features that an operator has disabled.
  let disabled: Features
  let base: AssetInfo?
  let quote: AssetInfo?
  let baseScale: Int
  let quoteScale: Int

  init(_ symbol: SymbolInfo, _ catalog: Catalog, disabled: Features) {
    self.symbol = symbol
    self.disabled = disabled
    status = symbol.publishedStatus
    base = catalog.asset(symbol.base)
    quote = catalog.asset(symbol.quote)
    baseScale = catalog.baseScale(symbol)
    quoteScale = catalog.quoteScale(symbol)
  }

  func write(permissionSets: Bool, _ unit: TimeUnit, into json: inout JSONWriter) {
    json.object {
      $0.field("symbol", symbol.name)
      $0.field("status", status.text)
      $0.field("baseAsset", base?.name ?? "")
      $0.field("baseAssetPrecision", baseScale)
      $0.field("quoteAsset", quote?.name ?? "")
      $0.field("quotePrecision", quoteScale)
      $0.field("quoteAssetPrecision", quoteScale)
      $0.field("baseCommissionPrecision", baseScale)
      $0.field("quoteCommissionPrecision", quoteScale)
      strings("orderTypes", orderTypes, into: &$0)
      switches(into: &$0)
      $0.key("filters")
      filters(into: &$0)
      strings("permissions", [], into: &$0)
      if permissionSets {
        $0.key("permissionSets")
        $0.array { $0.array { $0.string("SPOT") } }
      }
      $0.field("defaultSelfTradePreventionMode", symbol.selfTrade.standard.text)
      let modes = SelfTradePrevention.allCases.filter { symbol.selfTrade.allows($0) }
      strings("allowedSelfTradePreventionModes", modes.map(\.text), into: &$0)
      extensions(unit, into: &$0)
    }
  }

  /// Writes the fields that Binance lacks. Each appears only while it applies.
  private func extensions(_ unit: TimeUnit, into json: inout JSONWriter) {
    if let call = symbol.schedule.auction {
      json.key("auction")
      json.object { AuctionJSON.write(call, of: symbol, unit, to: &$0) }
    }
    if symbol.schedule.delistsAt != 0 { json.time("delistTime", symbol.schedule.delistsAt, unit) }
    let limit = symbol.filters.rules.slippageLimit
    if limit != 0 { json.field("slippageLimit", decimal: Int64(limit), scale: 4) }
  }

  private var orderTypes: [String] {
    var types: [OrderType] = []
    if serves(.limitOrders) { types += [.limit, .limitMaker] }
    if serves(.marketOrders) { types.append(.market) }
    if serves(.stopOrders) {
      types += [.stopLoss, .stopLossLimit, .takeProfit, .takeProfitLimit]
    }
    return types.map(\.text)
  }

  private func serves(_ feature: Features) -> Bool { disabled.isDisjoint(with: feature) }

  private func switches(into json: inout JSONWriter) {
    // Every OCO has a leg with a trigger price.
    let pairs = serves([.orderLists, .stopOrders])
    json.field("icebergAllowed", serves(.icebergs))
    json.field("ocoAllowed", pairs)
    json.field("otoAllowed", serves([.orderLists, .limitOrders]))
    json.field("opoAllowed", serves([.orderLists, .limitOrders]))
    json.field("quoteOrderQtyMarketAllowed", serves(.marketOrders))
    json.field("allowTrailingStop", serves([.trailingStops, .stopOrders]))
    json.field("cancelReplaceAllowed", serves(.cancelReplace))
    json.field("amendAllowed", serves(.amendments))
    json.field("pegInstructionsAllowed", serves(.peggedOrders))
    json.field("isSpotTradingAllowed", true)
    json.field("isMarginTradingAllowed", false)
  }

  /// PRICE_FILTER, LOT_SIZE and NOTIONAL are always included, because hummingbot skips a symbol that lacks one of them.
  func filters(into json: inout JSONWriter) {
    let filters = symbol.filters
    json.array {
      $0.object {
        $0.field("filterType", "PRICE_FILTER")
        $0.field("minPrice", decimal: filters.minPrice, scale: quoteScale)
        $0.field("maxPrice", decimal: upper(filters.maxPrice, quoteScale), scale: quoteScale)
        $0.field("tickSize", decimal: filters.tickSize, scale: quoteScale)
      }
      lot(
        "LOT_SIZE", filters.minQuantity, filters.maxQuantity, filters.stepSize, into: &$0)
      if filters.marketMinQuantity != 0 || filters.marketMaxQuantity != 0
        || filters.marketStepSize != 0
      {
        lot(
          "MARKET_LOT_SIZE", filters.marketMinQuantity, filters.marketMaxQuantity,
          filters.marketStepSize, into: &$0)
      }
      $0.object {
        $0.field("filterType", "NOTIONAL")
        $0.field("minNotional", decimal: filters.minNotional, scale: quoteScale)
        $0.field("applyMinToMarket", filters.applyMinToMarket)
        $0.field("maxNotional", decimal: upper(filters.maxNotional, quoteScale), scale: quoteScale)
        $0.field("applyMaxToMarket", filters.applyMaxToMarket)
        $0.field("avgPriceMins", filters.averagePriceMinutes)
      }
      SymbolFiltersJSON(rules: filters.rules, filters: filters, baseScale: baseScale).write(
        into: &$0)
    }
  }

  private func lot(
    _ type: String, _ least: Int64, _ most: Int64, _ step: Int64, into json: inout JSONWriter
  ) {
    json.object {
      $0.field("filterType", type)
      $0.field("minQty", decimal: least, scale: baseScale)
      $0.field("maxQty", decimal: upper(most, baseScale), scale: baseScale)
      $0.field("stepSize", decimal: step, scale: baseScale)
    }
  }

  private func upper(_ bound: Int64, _ scale: Int) -> Int64 {
    bound == 0 ? DisabledLimit.shown(scale: scale) : bound
  }

  private func strings(_ name: StaticString, _ values: [String], into json: inout JSONWriter) {
    json.key(name)
    json.array { for value in values { $0.string(value) } }
  }
}
