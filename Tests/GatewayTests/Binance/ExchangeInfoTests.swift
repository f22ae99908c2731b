// ExchangeInfoTests: the exact exchangeInfo response and its symbol selection.

import Market
import Schema
import Support
import Testing

@testable import BinanceAPI
@testable import Engine
@testable import Gateway

@Suite struct ExchangeInfoTests {
  static let switches =
    "\"icebergAllowed\":true,\"ocoAllowed\":true,\"otoAllowed\":true,\"opoAllowed\":true,"
    + "\"quoteOrderQtyMarketAllowed\":true,\"allowTrailingStop\":true,"
    + "\"cancelReplaceAllowed\":true,\"amendAllowed\":true,\"pegInstructionsAllowed\":true,"
    + "\"isSpotTradingAllowed\":true,\"isMarginTradingAllowed\":false,"
  static let types =
    "\"orderTypes\":[\"LIMIT\",\"LIMIT_MAKER\",\"MARKET\",\"STOP_LOSS\",\"STOP_LOSS_LIMIT\","
    + "\"TAKE_PROFIT\",\"TAKE_PROFIT_LIMIT\"],"
  static let tail =
    "\"defaultSelfTradePreventionMode\":\"NONE\",\"allowedSelfTradePreventionModes\":["
    + "\"NONE\",\"EXPIRE_TAKER\",\"EXPIRE_MAKER\",\"EXPIRE_BOTH\",\"DECREMENT\",\"TRANSFER\"]}"

  static let btcusdt: String =
    "{\"symbol\":\"BTCUSDT\",\"status\":\"TRADING\",\"baseAsset\":\"BTC\",\"baseAssetPrecision\":8,"
    + "\"quoteAsset\":\"USDT\",\"quotePrecision\":6,\"quoteAssetPrecision\":6,"
    + "\"baseCommissionPrecision\":8,\"quoteCommissionPrecision\":6," + types + switches
    + "\"filters\":[{\"filterType\":\"PRICE_FILTER\",\"minPrice\":\"0.01000000\","
    + "\"maxPrice\":\"1000000.00000000\",\"tickSize\":\"0.01000000\"},"
    + "{\"filterType\":\"LOT_SIZE\",\"minQty\":\"0.00001000\",\"maxQty\":\"9000.00000000\","
    + "\"stepSize\":\"0.00001000\"},"
    + "{\"filterType\":\"NOTIONAL\",\"minNotional\":\"5.00000000\",\"applyMinToMarket\":true,"
    + "\"maxNotional\":\"2000000000000.00000000\",\"applyMaxToMarket\":false,\"avgPriceMins\":5},"
    + "{\"filterType\":\"MAX_NUM_ORDERS\",\"maxNumOrders\":200}," + enforced
    + "\"permissions\":[],\"permissionSets\":[[\"SPOT\"]]," + tail

  static let ltcbtcFilters =
    "\"filters\":[{\"filterType\":\"PRICE_FILTER\",\"minPrice\":\"0.00000001\","
    + "\"maxPrice\":\"20000000000.00000000\",\"tickSize\":\"0.00000001\"},"
    + "{\"filterType\":\"LOT_SIZE\",\"minQty\":\"0.00000001\",\"maxQty\":\"20000000000.00000000\","
    + "\"stepSize\":\"0.00000001\"},"
    + "{\"filterType\":\"MARKET_LOT_SIZE\",\"minQty\":\"0.00000001\",\"maxQty\":\"1.00000000\","
    + "\"stepSize\":\"0.00000001\"},"
    + "{\"filterType\":\"NOTIONAL\",\"minNotional\":\"0.00000000\",\"applyMinToMarket\":true,"
    + "\"maxNotional\":\"20000000000.00000000\",\"applyMaxToMarket\":false,\"avgPriceMins\":5},"
    + "{\"filterType\":\"MAX_NUM_ORDERS\",\"maxNumOrders\":40000}," + enforced

  /// The engine's built-in limits, which apply when the operator sets none.
  static let enforced =
    "{\"filterType\":\"ICEBERG_PARTS\",\"limit\":100},"
    + "{\"filterType\":\"MAX_NUM_ORDER_AMENDS\",\"maxNumOrderAmends\":10000},"
    + "{\"filterType\":\"TRAILING_DELTA\",\"minTrailingAboveDelta\":1,"
    + "\"maxTrailingAboveDelta\":9999,\"minTrailingBelowDelta\":1,"
    + "\"maxTrailingBelowDelta\":9999}],"

  func info(_ query: String = "") throws -> Response? {
    var fixture = RESTFixture()
    let action = fixture.get("/api/v3/exchangeInfo", query)
    return action.result(from: try fixture.model()) ?? action.response
  }

  /// Returns the symbol names in the response to `query`.
  func names(_ query: String) throws -> [String] {
    let body = try #require(try info(query)).body
    return try JSONValue.parse(body)["symbols"]?.elements?.compactMap { $0["symbol"]?.text } ?? []
  }

  @Test func `shows a symbol's supported features and required filters`() throws {
    let response = try #require(try info("symbol=BTCUSDT"))
    #expect(
      response.text
        == "{\"timezone\":\"UTC\",\"serverTime\":1499827319600,\"rateLimits\":["
        + "{\"rateLimitType\":\"REQUEST_WEIGHT\",\"interval\":\"MINUTE\",\"intervalNum\":1,\"limit\":6000},"
        + "{\"rateLimitType\":\"ORDERS\",\"interval\":\"SECOND\",\"intervalNum\":10,\"limit\":100},"
        + "{\"rateLimitType\":\"ORDERS\",\"interval\":\"DAY\",\"intervalNum\":1,\"limit\":200000},"
        + "{\"rateLimitType\":\"RAW_REQUESTS\",\"interval\":\"MINUTE\",\"intervalNum\":5,\"limit\":300000}],"
        + "\"exchangeFilters\":[],\"symbols\":[" + Self.btcusdt + "]}")
    #expect(response.header("X-Castle-Index") == "1")
  }

  @Test func `shows the operator's current features, limits and rules`() throws {
    let venue = try Venue()
    var rules = SymbolRules()
    rules.percentPriceBid = PriceBand(up: 50_000, down: 2_000)
    rules.percentPriceAsk = PriceBand(up: 12_345, down: 0)
    rules.icebergParts = 10
    rules.maxAlgoOrders = 5
    rules.maxIcebergOrders = 6
    rules.maxOrderLists = 20
    rules.maxOrderAmends = 7
    rules.maxPosition = 1_000_000_000
    rules.trailing = TrailingBounds(minAbove: 10, maxAbove: 2000, minBelow: 11, maxBelow: 2001)
    var filters = RESTFixture.btcusdt.filters
    filters.rules = rules
    let id = try #require(venue.model.catalog.symbol(named: "BTCUSDT")?.id)
    try venue.administer(.setSymbolFilters(SetSymbolFilters(symbol: id, filters: filters)))
    try venue.administer(
      .setSelfTradeRules(
        SetSelfTradeRules(
          symbol: id,
          rules: SelfTradeRules(allowing: [.expireTaker, .decrement], standard: .decrement))))
    try venue.administer(
      .setExchangeLimits(
        ExchangeLimits(maxOrders: 1, maxAlgoOrders: 2, maxIcebergOrders: 3, maxOrderLists: 4)))
    try venue.administer(.setFeatures([.stopOrders, .amendments]))
    let text = venue.get("/api/v3/exchangeInfo").text
    for part in [
      "\"exchangeFilters\":[{\"filterType\":\"EXCHANGE_MAX_NUM_ORDERS\",\"maxNumOrders\":1},"
        + "{\"filterType\":\"EXCHANGE_MAX_NUM_ALGO_ORDERS\",\"maxNumAlgoOrders\":2},"
        + "{\"filterType\":\"EXCHANGE_MAX_NUM_ICEBERG_ORDERS\",\"maxNumIcebergOrders\":3},"
        + "{\"filterType\":\"EXCHANGE_MAX_NUM_ORDER_LISTS\",\"maxNumOrderLists\":4}]",
      "\"orderTypes\":[\"LIMIT\",\"LIMIT_MAKER\",\"MARKET\"],\"icebergAllowed\":true,"
        + "\"ocoAllowed\":false,\"otoAllowed\":true,\"opoAllowed\":true,"
        + "\"quoteOrderQtyMarketAllowed\":true,\"allowTrailingStop\":false,"
        + "\"cancelReplaceAllowed\":true,\"amendAllowed\":false,\"pegInstructionsAllowed\":true",
      "{\"filterType\":\"PERCENT_PRICE_BY_SIDE\",\"bidMultiplierUp\":\"5\","
        + "\"bidMultiplierDown\":\"0.2\",\"askMultiplierUp\":\"1.2345\","
        + "\"askMultiplierDown\":\"0\",\"avgPriceMins\":5},"
        + "{\"filterType\":\"ICEBERG_PARTS\",\"limit\":10},"
        + "{\"filterType\":\"MAX_NUM_ALGO_ORDERS\",\"maxNumAlgoOrders\":5},"
        + "{\"filterType\":\"MAX_NUM_ICEBERG_ORDERS\",\"maxNumIcebergOrders\":6},"
        + "{\"filterType\":\"MAX_NUM_ORDER_LISTS\",\"maxNumOrderLists\":20},"
        + "{\"filterType\":\"MAX_NUM_ORDER_AMENDS\",\"maxNumOrderAmends\":7},"
        + "{\"filterType\":\"MAX_POSITION\",\"maxPosition\":\"10.00000000\"},"
        + "{\"filterType\":\"TRAILING_DELTA\",\"minTrailingAboveDelta\":10,"
        + "\"maxTrailingAboveDelta\":2000,\"minTrailingBelowDelta\":11,"
        + "\"maxTrailingBelowDelta\":2001}]",
      "\"defaultSelfTradePreventionMode\":\"DECREMENT\","
        + "\"allowedSelfTradePreventionModes\":[\"EXPIRE_TAKER\",\"DECREMENT\"]",
    ] {
      #expect(text.contains(part), "\(part) in \(text)")
    }
  }

  @Test(arguments: 0...Amounts.scaleMax)
  func `shows a disabled maximum as a large value that clients can hold`(scale: UInt8) {
    let whole = DisabledLimit.shown(scale: Int(scale)) / Amounts.unit(scale: scale)
    #expect((20_000_000_000...10_000_000_000_000).contains(whole))
    #expect(DisabledLimit.shown(scale: Int(scale)) <= Amounts.amountMax)
  }

  @Test func `shows MARKET_LOT_SIZE if any of its values is set`() throws {
    let venue = try Venue()
    let id = try #require(venue.model.catalog.symbol(named: "BTCUSDT")?.id)
    #expect(!venue.get("/api/v3/exchangeInfo").text.contains("MARKET_LOT_SIZE"))
    for value: WritableKeyPath<SymbolFilters, Int64> in [
      \.marketMinQuantity, \.marketMaxQuantity, \.marketStepSize,
    ] {
      var filters = RESTFixture.btcusdt.filters
      filters[keyPath: value] = 100_000
      try venue.administer(.setSymbolFilters(SetSymbolFilters(symbol: id, filters: filters)))
      #expect(venue.get("/api/v3/exchangeInfo").text.contains("MARKET_LOT_SIZE"))
    }
  }

  @Test func `the advertised limit on amendments matches the engine's`() {
    #expect(SymbolFiltersJSON.amendmentsMax == UInt32(Exchange.amendmentsMax))
  }

  @Test func `prints a disabled upper bound as the largest number, not as zero`() throws {
    let text = try #require(try info("symbol=LTCBTC")).text
    #expect(text.contains(Self.ltcbtcFilters))
  }

  @Test func `symbols are selected by name, list, permission and status`() throws {
    #expect(try names("") == ["BTCUSDT", "LTCBTC"])
    #expect(try names("symbols=%5B%22LTCBTC%22%5D") == ["LTCBTC"])
    #expect(try names("permissions=SPOT") == ["BTCUSDT", "LTCBTC"])
    #expect(try names("permissions=%5B%22spot%22%5D") == ["BTCUSDT", "LTCBTC"])
    #expect(try names("permissions=%5B%22MARGIN%22,%22SPOT%22%5D") == ["BTCUSDT", "LTCBTC"])
    #expect(try names("permissions=MARGIN") == [])
    #expect(try names("symbolStatus=trading") == ["BTCUSDT", "LTCBTC"])
    #expect(try names("symbolStatus=HALT") == [])
  }

  @Test func `permission sets can be left out`() throws {
    let text = try #require(try info("symbol=BTCUSDT&showPermissionSets=false")).text
    #expect(!text.contains("permissionSets"))
    #expect(text.contains("\"permissions\":[],\"defaultSelf"))
  }

  @Test(arguments: [
    ("symbol=NOPE", "400 -1121 Invalid symbol."),
    ("symbol=BTCUSDT&permissions=SPOT", "400 -1128 Combination of optional parameters invalid."),
    ("symbol=BTCUSDT&symbolStatus=HALT", "400 -1128 Combination of optional parameters invalid."),
    (
      "symbol=BTCUSDT&symbols=[\"LTCBTC\"]", "400 -1128 Combination of optional parameters invalid."
    ),
    ("symbolStatus=OPEN", "400 -1122 Invalid symbolStatus."),
    ("permissions=SP%20OT", "400 -1130 Data sent for parameter 'permissions' is not valid."),
    ("showPermissionSets=", "400 -1105 Parameter 'showPermissionSets' was empty."),
  ])
  func `rejects an invalid selection`(_ query: String, _ expected: String) throws {
    #expect(try info(query)?.failure == expected)
  }

  @Test func `the configured weight limit is advertised`() throws {
    var fixture = RESTFixture(
      settings: GatewaySettings(weightPerMinute: 1200, rawRequestsPer5Minutes: 6100))
    let text = fixture.get("/api/v3/exchangeInfo").result(from: try fixture.model())?.text ?? ""
    #expect(
      text.contains("\"REQUEST_WEIGHT\",\"interval\":\"MINUTE\",\"intervalNum\":1,\"limit\":1200"))
    #expect(
      text.contains("\"RAW_REQUESTS\",\"interval\":\"MINUTE\",\"intervalNum\":5,\"limit\":6100"))
  }
}
