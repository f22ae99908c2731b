// WalletTests: balances, valuations and order filters in the wallet endpoints, with the real
// engine.

import Schema
import Support
import Testing

@testable import Gateway

@Suite struct WalletTests {
  /// Returns a venue in which Alice sold 0.5 of her 10 BTC at 60,000 and has 1 BTC in an open
  /// order.
  private func venue() throws -> Venue {
    let venue = try Venue()
    _ = venue.send("POST", "/api/v3/order", AdvancedTradingTests.sell)
    let bought = venue.send("POST", "/api/v3/order", AdvancedTradingTests.buy, key: Venue.bobKey)
    #expect(field(bought, "status") == "FILLED")
    let order = "symbol=BTCUSDT&side=SELL&type=LIMIT&timeInForce=GTC&quantity=1&price=70000"
    #expect(venue.send("POST", "/api/v3/order", order).status == 200)
    return venue
  }

  @Test func `getUserAsset lists balances, and their value on request`() throws {
    let venue = try venue()
    let path = "/sapi/v3/asset/getUserAsset"
    let all = venue.send("POST", path, "needBtcValuation=true")
    #expect(field(all, "0", "asset") == "BTC")
    #expect(field(all, "0", "free") == "8.50000000")
    #expect(field(all, "0", "locked") == "1.00000000")
    #expect(field(all, "0", "btcValuation") == "9.50000000")
    // 1,000,000 USDT plus 30,000 less 0.1 % commission, valued at 60,000 per BTC.
    #expect(field(all, "1", "btcValuation") == "17.16616666")
    let one = venue.send("POST", path, "asset=usdt")
    #expect(field(one, "0", "asset") == "USDT")
    #expect(try JSONValue.parse(one.body).elements?.count == 1)
    #expect(field(one, "0", "btcValuation") == "0.00000000")
    #expect(venue.send("POST", path, "asset=").text == venue.send("POST", path).text)
    #expect(venue.send("POST", path, "asset=XYZ").failure.hasPrefix("400 -1130 "))
    #expect(venue.send("POST", "/sapi/v1/asset/get-funding-asset").text == "[]")
  }

  @Test func `wallet/balance totals the balances in any asset`() throws {
    let venue = try venue()
    let path = "/sapi/v1/asset/wallet/balance"
    let spot = venue.send("GET", path)
    #expect(field(spot, "0", "walletName") == "Spot")
    #expect(field(spot, "0", "balance") == "26.66616666")
    #expect(field(venue.send("GET", path, "quoteAsset=USDT"), "0", "balance") == "1599970.00000000")
    #expect(field(venue.send("GET", "/sapi/v1/asset/assetDetail"), "BTC", "withdrawFee") != nil)
  }

  @Test func `myFilters shows the filters of exchangeInfo and the asset limits`() throws {
    let venue = try venue()
    let bitcoin = try #require(venue.model.catalog.asset(named: "BTC")?.id)
    try venue.administer(.setAssetLimit(SetAssetLimit(asset: bitcoin, orderMax: 300_000_000)))
    let response = try JSONValue.parse(
      venue.send("GET", "/api/v3/myFilters", "symbol=BTCUSDT").body)
    let info = try JSONValue.parse(venue.get("/api/v3/exchangeInfo").body)
    #expect(response["symbolFilters"] == info["symbols"]?.elements?.first?["filters"])
    #expect(response["exchangeFilters"] == info["exchangeFilters"])
    let limits = response["assetFilters"]?.elements ?? []
    #expect(limits.map { $0["asset"]?.text } == ["BTC"])
    #expect(limits.first?["limit"]?.text == "3.00000000")
  }
}
