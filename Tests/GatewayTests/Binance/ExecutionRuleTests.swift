// ExecutionRuleTests: `executionRules`, `referencePrice` and its stream, compared with the engine's
// decisions.

import Market
import Schema
import Testing
import Wire

@testable import BinanceAPI
@testable import Gateway

@Suite struct ExecutionRuleTests {
  private static let minute: Int64 = 60_000_000

  /// Lists XBT, a second BTC/USDT market in which every price is a valid tick.
  private func venue(minutes: UInt32 = 5) throws -> Venue {
    let venue = try Venue()
    let filters = SymbolFilters(
      minPrice: 1, maxPrice: 0, tickSize: 1, minQuantity: 1, maxQuantity: 0, stepSize: 1,
      averagePriceMinutes: minutes)
    try venue.administer(
      .addSymbol(
        AddSymbol(
          name: "XBT", base: "BTC", quote: "USDT", filters: filters, makerRate: 0, takerRate: 0)))
    return venue
  }

  private func setRange(_ venue: Venue, bid: PriceBand, ask: PriceBand = .open) throws {
    let symbol = try #require(venue.model.catalog.symbol(named: "XBT"))
    var filters = symbol.filters
    filters.rules.executionBid = bid
    filters.rules.executionAsk = ask
    try venue.administer(.setSymbolFilters(SetSymbolFilters(symbol: symbol.id, filters: filters)))
  }

  /// Offers at `price`, tries to buy the offer, and returns the buy order's status.
  private func trade(_ venue: Venue, _ price: String, _ quantity: String = "0.001") -> String? {
    let order = "symbol=XBT&type=LIMIT&price=\(price)&quantity=\(quantity)"
    _ = venue.send("POST", "/api/v3/order", order + "&side=SELL&timeInForce=GTC", key: Venue.bobKey)
    return field(venue.send("POST", "/api/v3/order", order + "&side=BUY&timeInForce=IOC"), "status")
  }

  private func reference(_ venue: Venue) -> String? {
    field(venue.get("/api/v3/referencePrice", "symbol=XBT"), "referencePrice")
  }

  @Test func `executionRules lists only the enforced multipliers`() throws {
    let venue = try venue()
    func rules(_ query: String) -> String { venue.get("/api/v3/executionRules", query).text }
    let plain = #"{"symbol":"BTCUSDT","rules":[]}"#
    let start = #"{"symbol":"XBT","rules":[{"ruleType":"PRICE_RANGE","#
    try setRange(
      venue, bid: PriceBand(up: 20_000, down: 5000), ask: PriceBand(up: 10_001, down: 9999))
    let all =
      start + #""bidLimitMultUp":"2.0000","bidLimitMultDown":"0.5000","#
      + #""askLimitMultUp":"1.0001","askLimitMultDown":"0.9999"}]}"#
    #expect(rules("") == #"{"symbolRules":[\#(plain),\#(all)]}"#)
    #expect(rules("symbolStatus=TRADING") == rules(""))
    #expect(rules("symbolStatus=HALT") == #"{"symbolRules":[]}"#)
    #expect(rules(#"symbols=["XBT","BTCUSDT"]"#) == #"{"symbolRules":[\#(all),\#(plain)]}"#)
    try setRange(venue, bid: .open, ask: PriceBand(up: 0, down: 9000))
    #expect(rules("symbol=XBT") == #"{"symbolRules":[\#(start)"askLimitMultDown":"0.9000"}]}]}"#)
  }

  @Test func `the reference price is weighted by volume and falls back to the last price`() throws {
    let venue = try venue(minutes: 2)
    #expect(
      venue.get("/api/v3/referencePrice", "symbol=XBT").failure
        == "400 -2043 This symbol doesn't have a reference price.")
    #expect(trade(venue, "100", "3") == "FILLED")
    venue.time += Self.minute
    #expect(trade(venue, "200", "0.5") == "FILLED")
    #expect(trade(venue, "300", "0.5") == "FILLED")
    #expect(
      venue.get("/api/v3/referencePrice", "symbol=XBT").text
        == #"{"symbol":"XBT","referencePrice":"137.50000000","timestamp":1499827379600}"#)
    venue.time += Self.minute
    #expect(reference(venue) == "250.00000000")
    venue.time += Self.minute
    #expect(reference(venue) == "300.00000000")
    venue.time += 3000 * Self.minute
    #expect(reference(venue) == "300.00000000")
  }

  /// With both multipliers at 1, the engine trades only at exactly its reference price.
  @Test(arguments: [UInt32(0), 1, 5, 60])
  func `the engine uses the published price`(minutes: UInt32) throws {
    let venue = try venue(minutes: minutes)
    var random = SeededRandom(UInt64(minutes) + 1)
    func below(_ bound: Int64) -> Int64 { Int64.random(in: 0..<bound, using: &random) }
    let period = Int64(minutes + 1) * Self.minute
    for step in 0..<40 {
      try setRange(venue, bid: .open)
      let price = "\(50_000 + below(20_000)).\(below(1000))"
      #expect(trade(venue, price, "0.00\(1 + below(99_999))") == "FILLED")
      venue.time += below(step % 8 == 7 ? 2 * period : period / 2)
      try setRange(venue, bid: PriceBand(up: 10_000, down: 10_000))
      let published = try #require(reference(venue))
      try #require(trade(venue, published) == "FILLED", "step \(step), price \(published)")
    }
    #expect(trade(venue, "49999") == "EXPIRED")
    let model = venue.model
    let symbol = try #require(model.catalog.symbol(named: "XBT"))
    let restarted = try ReadModel(
      rows: model.rows, appliedIndex: model.appliedIndex, stamp: model.stamp)
    #expect(restarted.referencePrice(symbol, now: 0) == model.referencePrice(symbol, now: 0))
  }

  @Test func `the calculation names the method`() throws {
    let path = "/api/v3/referencePrice/calculation"
    #expect(
      try venue(minutes: 7).get(path, "symbol=XBT&symbolStatus=TRADING").text
        == #"{"symbol":"XBT","calculationType":"VOLUME_WEIGHTED_MEAN","bucketCount":7,"#
        + #""bucketWidthMs":60000}"#)
    #expect(
      try venue(minutes: 0).get(path, "symbol=XBT").text
        == #"{"symbol":"XBT","calculationType":"LAST_PRICE"}"#)
  }

  @Test func `invalid parameters get Binance's codes`() throws {
    let venue = try venue()
    for (path, query, code) in [
      ("executionRules", "symbol=NOPE", "-1121"), ("executionRules", "symbolStatus=OPEN", "-1122"),
      ("executionRules", #"symbol=XBT&symbols=["XBT"]"#, "-1128"),
      ("executionRules", "symbol=XBT&symbolStatus=TRADING", "-1128"),
      ("executionRules", #"symbols=["XBT"]&symbolStatus=TRADING"#, "-1128"),
      ("referencePrice", "", "-1102"), ("referencePrice", "symbol=NOPE", "-1121"),
      ("referencePrice/calculation", "", "-1102"),
      ("referencePrice/calculation", "symbol=XBT&symbolStatus=HALT", "-1220"),
    ] {
      #expect(field(venue.get("/api/v3/" + path, query), "code") == code, "\(path)?\(query)")
    }
  }

  @Test func `weights match Binance's`() {
    let many = (0..<21).map { "\"S\($0)\"" }.joined(separator: ",")
    for (path, query, weight) in [
      ("executionRules", "symbol=A", 2), ("executionRules", #"symbols=["A","B","C"]"#, 6),
      ("executionRules", "symbols=[\(many)]", 40), ("executionRules", "symbolStatus=HALT", 40),
      ("executionRules", "", 40), ("referencePrice", "symbol=A", 2),
      ("referencePrice/calculation", "symbol=A", 2),
    ] {
      var fixture = RESTFixture()
      _ = fixture.get("/api/v3/" + path, query)
      #expect(fixture.limiter.charge(0, "1.2.3.4", at: fixture.time) == weight, "\(path)?\(query)")
    }
  }

  @Test func `the stream sends the price every second, and null before the first trade`() throws {
    let lines = try MarketScene(MarketScene.history).rendered(["btcusdt@referencePrice"])
    let start = #"btcusdt@referencePrice {"e":"referencePrice","s":"BTCUSDT","r":"#
    let expected = [
      #"null,"t":1499827319600}"#, #"null,"t":1499827320600}"#,
      #""60002.00000000","t":1499827321600}"#, #""60002.00000000","t":1499827322600}"#,
    ]
    #expect(lines == expected.map { start + $0 })
  }
}
