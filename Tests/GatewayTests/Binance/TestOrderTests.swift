// TestOrderTests: order/test rejects the same orders as the engine, with the same errors.

import Schema
import Support
import TestSupport
import Testing
import Wire

@testable import Gateway

@Suite struct TestOrderTests {
  private static let limit =
    "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&price=100&quantity="

  /// The errors that depend on balances, the book or the order counts, which a test order does not check.
  private static let stateErrors = [
    "insufficient balance", "liquidity", "Not enough", "Too many new orders",
  ]

  @Test func `a test order is checked against MAX_ASSET`() throws {
    let venue = try Venue()
    try Self.limit(RESTFixture.btc, to: 2_0000_0000, venue)
    #expect(venue.send("POST", "/api/v3/order/test", Self.limit + "2").text == "{}")
    let tooLarge = "400 -2010 Filter failure: MAX_ASSET"
    #expect(venue.send("POST", "/api/v3/order/test", Self.limit + "2.1").failure == tooLarge)
    try Self.limit(RESTFixture.usdt, to: 150_000_000, venue)
    #expect(venue.send("POST", "/api/v3/order/test", Self.limit + "1.5").text == "{}")
    #expect(venue.send("POST", "/api/v3/order/test", Self.limit + "1.6").failure == tooLarge)
  }

  @Test func `a test order may not use a disabled feature`() throws {
    let venue = try Venue()
    let iceberg = Self.limit + "2&icebergQty=1"
    try venue.administer(.setFeatures(.icebergs))
    #expect(
      venue.send("POST", "/api/v3/order/test", iceberg).failure
        == "400 -2010 Iceberg orders are not supported for this symbol.")
    #expect(venue.send("POST", "/api/v3/order/test", Self.limit + "2").text == "{}")
    try venue.administer(.setFeatures([]))
    #expect(venue.send("POST", "/api/v3/order/test", iceberg).text == "{}")
  }

  @Test func `a test order and the engine agree on random orders and settings`() throws {
    var random = SeededRandom(31)
    var errors: Set<String> = []
    for round in 0..<60 {
      let venue = try Self.venue(&random)
      for _ in 0..<30 {
        let order = Self.order(&random)
        let test = venue.send("POST", "/api/v3/order/test", order)
        let real = venue.send("POST", "/api/v3/order", order)
        let error = real.error.flatMap {
          Self.stateErrors.contains(where: $0.message.contains) ? nil : $0
        }
        #expect(test.error == error, "seed 31, round \(round): \(order): \(real.text)")
        errors.insert(error?.message ?? "none")
      }
    }
    let filters = [
      "PRICE_FILTER", "LOT_SIZE", "NOTIONAL", "MAX_ASSET", "ICEBERG_PARTS", "TRAILING_DELTA",
    ]
    for expected in filters + ["none", "not supported", "self-trade"] {
      #expect(errors.contains { $0.contains(expected) }, "no order ended with \(expected)")
    }
  }

  private static func limit(_ asset: AssetInfo, to most: Int64, _ venue: Venue) throws {
    let id = try #require(venue.model.catalog.asset(named: asset.name)?.id)
    try venue.administer(.setAssetLimit(SetAssetLimit(asset: id, orderMax: most)))
  }

  /// Returns a venue with random limits and disabled features.
  private static func venue(_ random: inout SeededRandom) throws -> Venue {
    let venue = try Venue()
    let symbol = try #require(venue.model.catalog.symbol(named: "BTCUSDT"))
    var filters = symbol.filters
    filters.rules.icebergParts = random.oneIn(2) ? 5 : 0
    if random.oneIn(2) {
      filters.rules.trailing = TrailingBounds(
        minAbove: 10, maxAbove: 100, minBelow: 50, maxBelow: 500)
    }
    try venue.administer(.setSymbolFilters(SetSymbolFilters(symbol: symbol.id, filters: filters)))
    if random.oneIn(2) { try limit(RESTFixture.btc, to: 1_0000_0000, venue) }
    if random.oneIn(2) { try limit(RESTFixture.usdt, to: 1000_000_000, venue) }
    if random.oneIn(2) {
      let rules = SelfTradeRules(allowing: [.none, .expireTaker], standard: .none)
      try venue.administer(.setSelfTradeRules(SetSelfTradeRules(symbol: symbol.id, rules: rules)))
    }
    try venue.administer(
      .setFeatures(Features(rawValue: random.oneIn(3) ? 0 : 1 << (random.next() % 6))))
    return venue
  }

  /// Returns a BUY order, so that no trade ever sets a reference price.
  private static func order(_ random: inout SeededRandom) -> String {
    func pick(_ values: String...) -> String { values[Int(random.next() % UInt64(values.count))] }
    func price() -> String { pick("100", "100", "2000", "2000", "100.001", "9000000") }
    func amount() -> String { pick("0.1", "0.1", "1", "2", "0.001", "0.000001") }
    let type = pick("LIMIT", "LIMIT_MAKER", "MARKET", "STOP_LOSS", "TAKE_PROFIT_LIMIT")
    var parts = ["symbol=BTCUSDT&side=BUY&type=\(type)"]
    let isByValue = type == "MARKET" && random.oneIn(2)
    parts.append(isByValue ? "quoteOrderQty=\(pick("1", "100", "5000"))" : "quantity=\(amount())")
    if type.contains("LIMIT") {
      parts.append(random.oneIn(6) ? "pegPriceType=MARKET_PEG" : "price=\(price())")
      if type != "LIMIT_MAKER" { parts.append("timeInForce=\(pick("GTC", "GTC", "IOC"))") }
      if random.oneIn(3) { parts.append("icebergQty=\(amount())") }
    }
    if type.contains("_LOSS") || type.contains("_PROFIT") {
      parts.append(
        random.oneIn(2) ? "stopPrice=\(price())" : "trailingDelta=\(pick("20", "60", "400"))")
    }
    if random.oneIn(4) {
      parts.append("selfTradePreventionMode=\(pick("EXPIRE_TAKER", "EXPIRE_BOTH"))")
    }
    return parts.joined(separator: "&")
  }
}
