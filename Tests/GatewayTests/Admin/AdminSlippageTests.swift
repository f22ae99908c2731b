// AdminSlippageTests: a market's slippage limit and default rules in the admin API, with the real engine behind it.
//
// Not here: how the limit affects orders (EngineTests).

import Market
import Raft
import Replica
import Schema
import Support
import Testing

@testable import Admin
@testable import Gateway

@Suite struct AdminSlippageTests {
  private let admin: AdminFixture

  init() throws { admin = try AdminFixture() }

  private func setFilters(_ body: String) -> Response {
    admin.post("symbols/BTCUSDT/filters", body)
  }

  private func add(_ name: String, _ more: String = "") -> Response {
    admin.post(
      "symbols",
      #"{"name":"\#(name)","base":"BTC","quote":"USDT","tickSize":"1","stepSize":"1"\#(more)}"#)
  }

  /// Returns the slippage limit, the three limits and the self-trade mode.
  private func settings(_ symbol: Response) -> String {
    let numbers = ["slippageLimit", "maxAlgoOrders", "maxIcebergOrders", "maxOrderLists"]
      .map { field(symbol, $0).flatMap { Double($0) }.map { "\($0)" } ?? "-" }
    return (numbers + [field(symbol, "selfTrade", "standard") ?? symbol.text]).joined(
      separator: " ")
  }

  private func place(_ side: String, at price: Int, key: String = RESTFixture.apiKey) {
    let order = "symbol=BTCUSDT&side=\(side)&type=LIMIT&timeInForce=GTC&quantity=1&price=\(price)"
    #expect(admin.venue.send("POST", "/api/v3/order", order, key: key).status == 200)
  }

  private func quoteWarnings() throws -> [String] {
    let status = NodeStatus(ReplicaStatus(id: NodeID(1), incarnation: 1))
    return try Checklist(status, admin.venue.model, mailFailure: nil, at: admin.venue.time).items
      .filter { $0.topic == .quotes && $0.severity == .warning }.map(\.problem)
  }

  @Test func `a new market gets the defaults, or the operator's values`() {
    #expect(settings(add("ONE")) == "0.1 25.0 10.0 25.0 EXPIRE_MAKER")
    let own = add("TWO", #","slippageLimit":"0.005","maxAlgoOrders":7"#)
    #expect(settings(own) == "0.005 7.0 10.0 25.0 EXPIRE_MAKER")
  }

  @Test func `a change of other filters keeps the limit, and the audit log has both values`() {
    #expect(field(setFilters(#"{"slippageLimit":"0.5"}"#), "slippageLimit") == "0.50000000")
    let details = field(admin.get("audit/search?limit=1"), "records", "0", "details") ?? ""
    #expect(details.contains("slippageLimit=0.5") && details.contains("old.slippageLimit=0.1"))
    #expect(field(setFilters(#"{"maxAlgoOrders":3}"#), "slippageLimit") == "0.50000000")
  }

  @Test func `the response to a change shows the whole symbol`() {
    let shown = setFilters(
      #"{"percentPriceBid":{"up":"1.2","down":0.8},"trailingDelta":{"minAbove":1,"maxAbove":2,"minBelow":3,"maxBelow":4}}"#
    )
    #expect(field(shown, "percentPriceBid", "up") == "1.20000000")
    #expect(field(shown, "executionAsk", "down") == "0.00000000")
    #expect(field(shown, "trailingDelta", "maxBelow") == "4")
    #expect(shown.text.contains(#""name":"BTCUSDT""#))
    let added = add("ONE")
    #expect(field(added, "symbolId") == "2" && field(added, "tickSize") == "1.00000000")
  }

  @Test(arguments: [
    (#""slippageLimit":"0""#, "slippageLimit must be a fraction from 0.001 to 0.5"),
    (#""slippageLimit":"10""#, "such as 0.1 for 10 %, not 10"),
    (#""protect":{"price":"80"}"#, "unknown field protect"),
    (#""volatilityBand":"0.05""#, "unknown field volatilityBand"),
  ])
  func `rejects a mistake, and lists nothing`(fields: String, error: String) {
    let response = add("ONE", "," + fields)
    #expect(response.status == 400 && response.text.contains(error), "\(response.text)")
    #expect(admin.get("symbols/ONE").status == 404)
  }

  @Test func `the checklist warns until a market has quotes`() throws {
    #expect(try quoteWarnings().count == 2)
    place("BUY", at: 79)
    #expect(try quoteWarnings().map { $0.contains("no offers on BTCUSDT") } == [true])
    place("SELL", at: 81)
    #expect(add("CLOSED", #","halted":true"#).status == 200)
    #expect(try quoteWarnings() == [])
    for number in 1...23 { #expect(add("M\(number)").status == 200) }
    #expect(try quoteWarnings().map { $0.contains("M19, M20 and 3 more, so") } == [true, true])
  }
}
