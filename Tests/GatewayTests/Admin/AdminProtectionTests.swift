// AdminProtectionTests: protecting a market through the admin API, with the real engine behind it.
//
// Not here: how a protected market trades (EngineTests).

import Market
import Raft
import Replica
import Schema
import Support
import Testing

@testable import Admin
@testable import Gateway

@Suite struct AdminProtectionTests {
  private let admin: AdminFixture

  init() throws { admin = try AdminFixture() }

  private func protect(_ body: String = "{}") -> Response {
    admin.post("symbols/BTCUSDT/protect", body)
  }

  private func setFilters(_ body: String) -> Response {
    admin.post("symbols/BTCUSDT/filters", body)
  }

  private func add(_ name: String, _ more: String = "") -> Response {
    admin.post(
      "symbols",
      #"{"name":"\#(name)","base":"BTC","quote":"USDT","tickSize":"1","stepSize":"1"\#(more)}"#)
  }

  /// Returns the anchor, the band, the three limits and the self-trade mode.
  private func settings(_ symbol: Response) -> String {
    let numbers = [
      "anchorPrice", "volatilityBand", "maxAlgoOrders", "maxIcebergOrders", "maxOrderLists",
    ]
    .map { field(symbol, $0).flatMap { Double($0) }.map { "\($0)" } ?? "-" }
    return (numbers + [field(symbol, "selfTrade", "standard") ?? symbol.text]).joined(
      separator: " ")
  }

  private func place(_ side: String, at price: Int, key: String = RESTFixture.apiKey) {
    let order = "symbol=BTCUSDT&side=\(side)&type=LIMIT&timeInForce=GTC&quantity=1&price=\(price)"
    #expect(admin.venue.send("POST", "/api/v3/order", order, key: key).status == 200)
  }

  private func warnings(_ topic: Checklist.Topic, of admin: AdminFixture? = nil) throws -> [String]
  {
    let status = NodeStatus(ReplicaStatus(id: NodeID(1), incarnation: 1))
    let venue = (admin ?? self.admin).venue
    let items = try Checklist(status, venue.model, mailFailure: nil, at: venue.time).items
      .filter { $0.topic == topic && $0.severity == .warning }
    return items.map { "\($0.problem) \($0.remedy)" }
  }

  @Test func `sets the defaults, and later keeps the operator's values`() {
    #expect(field(admin.get("symbols/BTCUSDT"), "anchorPrice") == nil)
    #expect(settings(protect(#"{"price":"80"}"#)) == "80.0 0.05 25.0 10.0 25.0 EXPIRE_MAKER")
    let modes = #"{"allowed":["EXPIRE_BOTH"],"standard":"EXPIRE_BOTH"}"#
    #expect(admin.post("symbols/BTCUSDT/self-trade", modes).status == 200)
    let own = #"{"volatilityBand":"0.1","maxAlgoOrders":3,"maxIcebergOrders":4,"maxOrderLists":5}"#
    #expect(settings(setFilters(own)) == "80.0 0.1 3.0 4.0 5.0 EXPIRE_BOTH")
    #expect(settings(protect(#"{"price":"90"}"#)) == "90.0 0.1 3.0 4.0 5.0 EXPIRE_BOTH")
    #expect(settings(protect()) == "90.0 0.1 3.0 4.0 5.0 EXPIRE_BOTH")
  }

  @Test func `needs a price until the market has traded`() {
    #expect(protect().status == 400 && protect().text.contains("price is missing, and BTCUSDT"))
    place("BUY", at: 70)
    place("SELL", at: 70, key: Venue.bobKey)
    #expect(settings(protect()).hasPrefix("70.0 0.05 "))
  }

  @Test func `lists a protected market`() {
    let listed = add("ONE", #","maxAlgoOrders":7,"protect":{"price":"80"}"#)
    #expect(settings(listed) == "80.0 0.05 7.0 10.0 25.0 EXPIRE_MAKER")
    #expect(settings(add("TWO")) == "- 0.0 0.0 0.0 0.0 NONE")
  }

  @Test(arguments: [
    (#""protect":{}"#, "protect.price is missing"),
    (#""protect":{"price":"0"}"#, "protect.price must be at least the lowest price, 1, not 0"),
    (#""maxPrice":"50","protect":{"price":"80"}"#, "at most maxPrice, 50, not 80"),
    (#""protect":{"price":"80","band":"0.1"}"#, "unknown field protect.band"),
    (
      #""executionAsk":{"up":"1.1","down":"0.95"},"protect":{"price":"80"}"#,
      "executionAsk is 1.1:0.95, which is not wider than the volatility band of 0.05"
    ),
  ])
  func `rejects a mistake, and lists nothing`(fields: String, error: String) {
    let response = add("ONE", "," + fields)
    #expect(response.status == 400 && response.text.contains(error), "\(response.text)")
    #expect(admin.get("symbols/ONE").status == 404)
  }

  @Test func `the audit record has the new and the replaced values`() {
    for price in [80, 90] { #expect(protect(#"{"price":"\#(price)"}"#).status == 200) }
    let found = admin.get("audit/search?limit=1")
    #expect(field(found, "records", "0", "action") == "symbol.protect")
    let values =
      "volatilityBand=0.05 standard=expireMaker maxAlgoOrders=25 maxIcebergOrders=10 maxOrderLists=25"
    #expect(
      field(found, "records", "0", "details")
        == "symbol=BTCUSDT anchorPrice=90 \(values) old.anchorPrice=80")
    #expect(add("ONE", #","protect":{"price":"80"}"#).status == 200)
    #expect(admin.get("audit/search?limit=1").text.contains("anchorPrice=80 \(values)"))
  }

  @Test func `an event shows whether a halt is extended`() throws {
    var symbol = try #require(admin.venue.model.catalog.symbols.first)
    for (cause, isExtended) in [(CallAuction.Cause.volatility, false), (.extendedVolatility, true)]
    {
      symbol.schedule.auction = CallAuction(cause: cause, begins: 1, ends: 2)
      let event = Response.json { w in
        w.object {
          MarketHandlers.write(
            definitionOf: symbol, base: RESTFixture.btc, quote: RESTFixture.usdt, to: &$0)
        }
      }
      #expect(field(event, "auction", "extended") == "\(isExtended)")
    }
  }

  @Test func `a preview measures the price bands from the anchor`() {
    place("BUY", at: 50)
    #expect(protect(#"{"price":"80"}"#).status == 200)
    let preview = setFilters(#"{"percentPrice":{"up":"1.2","down":"0.8"},"dryRun":true}"#)
    #expect(field(preview, "outside") == "1")
  }

  @Test func `warns of a band that keeps the market from trading`() throws {
    func warning(at price: Int) -> Bool {
      field(protect(#"{"price":"\#(price)"}"#), "warning")?.contains("market orders expire") == true
    }
    place("BUY", at: 79)
    place("SELL", at: 81)
    #expect(try warning(at: 800) && warnings(.protection).count == 1)
    #expect(try !warning(at: 80) && warnings(.protection) == [])
    #expect(field(add("CHEAP", #","protect":{"price":"19"}"#), "warning") != nil)
    #expect(field(add("DEAR", #","protect":{"price":"20"}"#), "warning") == nil)
  }

  @Test func `the checklist warns until a market has a band, an anchor and quotes`() throws {
    #expect(try warnings(.protection).map { $0.contains("on BTCUSDT can trade at any") } == [true])
    #expect(setFilters(#"{"volatilityBand":"0.05"}"#).status == 200)
    #expect(try warnings(.protection).map { $0.hasPrefix("No anchor is set on BTCUSDT") } == [true])
    #expect(protect(#"{"price":"80"}"#).status == 200)
    #expect(try warnings(.protection) == [] && warnings(.quotes).count == 2)
    place("BUY", at: 79)
    #expect(try warnings(.quotes).map { $0.contains("no offers on BTCUSDT") } == [true])
    place("SELL", at: 81)
    #expect(add("CLOSED", #","halted":true"#).status == 200)
    #expect(try warnings(.protection) + warnings(.quotes) == [])
    for number in 1...23 { #expect(add("M\(number)").status == 200) }
    #expect(try warnings(.protection).map { $0.contains("M19, M20 and 3 more can") } == [true])
  }
}
