// TradingTests: request sequences with the real engine. Queries must reflect the client's writes.

import Market
import Schema
import Support
import Testing
import Wire

@testable import Gateway

@Suite struct TradingTests {
  static let sell = "symbol=BTCUSDT&side=SELL&type=LIMIT&timeInForce=GTC&quantity=0.5&price=60000"
  static let buy = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=IOC&quantity=0.2&price=60000"

  @Test func `an account shows free and locked balances`() throws {
    let venue = try Venue()
    #expect(venue.send("POST", "/api/v3/order", Self.sell).status == 200)
    let head =
      "{\"makerCommission\":10,\"takerCommission\":15,\"buyerCommission\":0,\"sellerCommission\":0,"
      + "\"commissionRates\":{\"maker\":\"0.00100000\",\"taker\":\"0.00150000\","
      + "\"buyer\":\"0.00000000\",\"seller\":\"0.00000000\"},\"canTrade\":true,\"canWithdraw\":false,"
      + "\"canDeposit\":true,\"brokered\":false,\"requireSelfTradePrevention\":false,"
      + "\"preventSor\":false,\"updateTime\":1499827319600,\"accountType\":\"SPOT\",\"balances\":["
    let balances =
      "{\"asset\":\"BTC\",\"free\":\"9.50000000\",\"locked\":\"0.50000000\"},"
      + "{\"asset\":\"USDT\",\"free\":\"1000000.00000000\",\"locked\":\"0.00000000\"}],"
      + "\"permissions\":[\"SPOT\"],\"uid\":1001}"
    let response = venue.send("GET", "/api/v3/account")
    #expect(response.text == head + balances)
    #expect(response.header("X-Castle-Index") == "\(venue.model.appliedIndex)")
  }

  @Test func `zero balances can be left out`() throws {
    let venue = try Venue()
    let all = "symbol=BTCUSDT&side=SELL&type=LIMIT&timeInForce=GTC&quantity=10&price=60000"
    _ = venue.send("POST", "/api/v3/order", all)
    venue.quote(.buy, at: 59_000)
    let buy = "symbol=BTCUSDT&side=BUY&type=MARKET&quantity=10"
    #expect(
      field(venue.send("POST", "/api/v3/order", buy, key: Venue.bobKey), "status") == "FILLED")
    #expect(venue.send("GET", "/api/v3/account").text.contains("\"asset\":\"BTC\""))
    let omitted = venue.send("GET", "/api/v3/account", "omitZeroBalances=true").text
    #expect(!omitted.contains("\"asset\":\"BTC\""))
    #expect(omitted.contains("\"asset\":\"USDT\",\"free\":\"1599400.00000000\""))
  }

  @Test func `a resting order is listed, partly filled, and cancelled`() throws {
    let venue = try Venue()
    let placed = venue.send("POST", "/api/v3/order", Self.sell + "&newClientOrderId=s1")
    #expect(field(placed, "status") == "NEW")
    #expect(placed.header("X-MBX-ORDER-COUNT-10S") == "1")
    let taken = venue.send("POST", "/api/v3/order", Self.buy, key: Venue.bobKey)
    #expect(field(taken, "status") == "FILLED")
    #expect(field(taken, "fills", "0", "commission") == "0.00030000")
    #expect(field(taken, "fills", "0", "commissionAsset") == "BTC")
    let open = venue.send("GET", "/api/v3/openOrders", "symbol=BTCUSDT")
    #expect(field(open, "0", "clientOrderId") == "s1")
    #expect(field(open, "0", "executedQty") == "0.20000000")
    #expect(venue.send("GET", "/api/v3/openOrders").text == open.text)
    #expect(venue.send("GET", "/api/v3/openOrders", key: Venue.bobKey).text == "[]")
    let cancelled = venue.send(
      "DELETE", "/api/v3/order", "symbol=BTCUSDT&origClientOrderId=s1&newClientOrderId=c1")
    #expect(field(cancelled, "status") == "CANCELED")
    #expect(field(cancelled, "origClientOrderId") == "s1")
    #expect(field(cancelled, "clientOrderId") == "c1")
    #expect(venue.send("GET", "/api/v3/openOrders").text == "[]")
    let order = venue.send("GET", "/api/v3/order", "symbol=BTCUSDT&origClientOrderId=s1")
    #expect(field(order, "status") == "CANCELED")
    #expect(
      venue.send("DELETE", "/api/v3/order", "symbol=BTCUSDT&origClientOrderId=s1").failure
        == "400 -2011 Unknown order sent.")
  }

  @Test func `cancel all returns every order, or an error if there is none`() throws {
    let venue = try Venue()
    for number in 1...3 {
      _ = venue.send("POST", "/api/v3/order", Self.sell + "&newClientOrderId=s\(number)")
    }
    let cancelled = venue.send("DELETE", "/api/v3/openOrders", "symbol=BTCUSDT")
    #expect((0..<3).map { field(cancelled, "\($0)", "origClientOrderId") } == ["s1", "s2", "s3"])
    #expect(
      venue.send("DELETE", "/api/v3/openOrders", "symbol=BTCUSDT&recvWindow=1").failure
        == "400 -2011 Unknown order sent.")
  }

  @Test func `order counts and coins are those of the caller`() throws {
    let venue = try Venue()
    _ = venue.send("POST", "/api/v3/order", Self.sell)
    _ = venue.send("POST", "/api/v3/order", Self.sell + "&recvWindow=1")
    #expect(
      venue.send("GET", "/api/v3/rateLimit/order").text
        == "[{\"rateLimitType\":\"ORDERS\",\"interval\":\"SECOND\",\"intervalNum\":10,\"limit\":100,"
        + "\"count\":2},{\"rateLimitType\":\"ORDERS\",\"interval\":\"DAY\",\"intervalNum\":1,"
        + "\"limit\":200000,\"count\":2}]")
    let coins = venue.send("GET", "/sapi/v1/capital/config/getall")
    #expect(field(coins, "0", "coin") == "BTC")
    #expect(field(coins, "0", "free") == "9.00000000")
    #expect(field(coins, "0", "locked") == "1.00000000")
  }

  @Test(
    arguments: [
      (
        "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=0.001",
        "400 -1013 Filter failure: PRICE_FILTER"
      ),
      (
        "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.000001&price=60000",
        "400 -1013 Filter failure: LOT_SIZE"
      ),
      (
        "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.00001&price=60000",
        "400 -1013 Filter failure: NOTIONAL"
      ),
      (
        "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=100&price=60000",
        "400 -2010 Account has insufficient balance for requested action."
      ),
    ] as [(String, String)])
  func `the engine's rejections reach the client`(_ order: String, _ expected: String) throws {
    #expect(try Venue().send("POST", "/api/v3/order", order).failure == expected)
  }

  @Test func `rejects a maker order that would take, and a duplicate client id`() throws {
    let venue = try Venue()
    _ = venue.send("POST", "/api/v3/order", Self.sell + "&newClientOrderId=s1")
    #expect(
      venue.send(
        "POST", "/api/v3/order", "symbol=BTCUSDT&side=BUY&type=LIMIT_MAKER&quantity=1&price=60000",
        key: Venue.bobKey
      ).failure == "400 -2010 Order would immediately match and take.")
    #expect(
      venue.send("POST", "/api/v3/order", Self.sell + "&newClientOrderId=s1&recvWindow=1").failure
        == "400 -2010 Duplicate order sent.")
  }

  @Test func `a test order and the engine agree on filters`() throws {
    var generator = SeededRandom(21)
    var rejected = 0
    for round in 0..<400 {
      let venue = try Venue()
      let price = Int64.random(in: 0...2_000_000_000_000, using: &generator) >> Int64(round % 40)
      let quantity = Int64.random(in: 1...1_000_000_000_000, using: &generator) >> Int64(round % 37)
      let coarse = Bool.random(using: &generator)
      let amount = Decimal.text(coarse ? max(1000, quantity / 1000 * 1000) : quantity, scale: 8)
      let worth = Decimal.text(coarse ? price / 10_000 * 10_000 : price, scale: 6, decimals: 6)
      let order =
        round.isMultiple(of: 4)
        ? "symbol=BTCUSDT&side=SELL&type=MARKET&quantity=\(amount)"
        : "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=\(amount)&price=\(worth)"
      let dry = venue.send("POST", "/api/v3/order/test", order)
      let real = venue.send("POST", "/api/v3/order", order)
      // Skip successful responses, whose random order id could contain the words below.
      let words = real.status == 200 ? "" : real.failure
      let filtered = words.contains("Filter") || words.contains("QTY")
      if filtered { rejected += 1 }
      #expect(
        dry.status == (filtered ? 400 : 200), "seed 21, round \(round): \(order): \(real.text)")
      if filtered { #expect(dry.failure == real.failure, "seed 21, round \(round): \(order)") }
    }
    #expect(rejected > 50 && rejected < 350, "the generator is one-sided: \(rejected)")
  }

  @Test func `an expired countdown cancels the account's open orders`() throws {
    let venue = try Venue()
    let path = "/castle/v1/countdownCancelAll"
    let order = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=60000"
    func open(_ key: String) -> Int {
      (try? JSONValue.parse(venue.send("GET", "/api/v3/openOrders", key: key).body))?.elements?
        .count ?? -1
    }
    for key in [RESTFixture.apiKey, Venue.bobKey] {
      #expect(venue.send("POST", "/api/v3/order", order, key: key).status == 200)
    }
    #expect(venue.send("POST", path, "countdownTime=5000").text == "{\"countdownTime\":\"5000\"}")
    #expect(
      venue.send("POST", path, "symbol=BTCUSDT&countdownTime=0").text
        == "{\"symbol\":\"BTCUSDT\",\"countdownTime\":\"0\"}")
    venue.time += 4_999_000
    _ = venue.send("POST", "/api/v3/order", order, key: Venue.bobKey)
    #expect(open(RESTFixture.apiKey) == 1)
    venue.time += 1_000
    _ = venue.send("POST", "/api/v3/order", order, key: Venue.bobKey)
    #expect(open(RESTFixture.apiKey) == 0 && open(Venue.bobKey) == 3)
    #expect(
      field(venue.send("GET", "/api/v3/order", "symbol=BTCUSDT&orderId=1"), "status") == "CANCELED")
    for (wrong, code) in [
      ("", -1102), ("countdownTime=-1", -1100), ("countdownTime=2592000001", -1130),
      ("countdownTime=5&symbl=BTCUSDT", -1104), ("countdownTime=5&symbol=NONE", -1121),
    ] {
      #expect(venue.send("POST", path, wrong).failure.hasPrefix("400 \(code) "), "\(wrong)")
    }
  }
}
