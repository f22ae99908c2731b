// QueryTests: responses and parameter validation of order and trade queries.

import Market
import Schema
import Support
import Testing

@testable import Gateway

@Suite struct QueryTests {
  static let client = ShortText("mine-1") ?? .empty

  static func order(
    _ id: Int64, _ status: OrderStatus, executed: Int64 = 0, quote: Int64 = 0,
    client: ShortText = client,
    side: Side = .buy, created: Int64 = RESTFixture.start + 1_000_000
  ) -> OrderView {
    OrderView(
      symbol: RESTFixture.btcusdt.id, id: OrderID(id), account: RESTFixture.account,
      clientOrderID: client,
      side: side, type: .limit, timeInForce: .gtc, status: status, price: 60_000_000_000,
      quantity: 100_000_000, executed: executed, executedQuote: quote, createdAt: created,
      updatedAt: created, workingAt: created)
  }

  /// Order 1 rests and is completely filled by order 2 from another account.
  static let history: [[Event]] = {
    let maker = order(1, .filled, executed: 100_000_000, quote: 60_000_000_000)
    var taker = order(
      2, .filled, executed: 100_000_000, quote: 60_000_000_000,
      client: ShortText("theirs") ?? .empty, side: .sell, created: RESTFixture.start + 2_000_000)
    taker.account = AccountID(1002)
    var fresh = taker
    fresh.status = .new
    fresh.executed = 0
    fresh.executedQuote = 0
    let trade = Trade(
      symbol: RESTFixture.btcusdt.id, id: TradeID(1), price: 60_000_000_000, quantity: 100_000_000,
      quoteQuantity: 60_000_000_000, maker: maker, taker: taker, makerFee: 100_000,
      takerFee: 90_000_000, makerFeeAsset: RESTFixture.btcusdt.base,
      takerFeeAsset: RESTFixture.btcusdt.quote, stamp: RESTFixture.start + 2_000_000)
    return [[.orderAccepted(order(1, .new))], [.orderAccepted(fresh), .trade(trade)]]
  }()

  func call(
    _ path: String, _ parameters: String, timeUnit: String? = nil, events: [[Event]] = history
  ) throws -> Response? {
    var fixture = RESTFixture()
    let action = fixture.signed("GET", path, parameters, timeUnit: timeUnit)
    if case .read(let linearizable, _, _) = action { #expect(linearizable) }
    return action.result(from: try fixture.model(events)) ?? action.response
  }

  static let filled =
    "{\"symbol\":\"BTCUSDT\",\"orderId\":1,\"orderListId\":-1,\"clientOrderId\":\"mine-1\","
    + "\"price\":\"60000.00000000\",\"origQty\":\"1.00000000\",\"executedQty\":\"1.00000000\","
    + "\"cummulativeQuoteQty\":\"60000.00000000\",\"status\":\"FILLED\",\"timeInForce\":\"GTC\","
    + "\"type\":\"LIMIT\",\"side\":\"BUY\",\"stopPrice\":\"0.00000000\",\"icebergQty\":\"0.00000000\","
    + "\"time\":1499827320600,\"updateTime\":1499827320600,\"isWorking\":true,"
    + "\"workingTime\":1499827320600,\"origQuoteOrderQty\":\"0.00000000\","
    + "\"selfTradePreventionMode\":\"NONE\"}"

  @Test func `an order is found by id, by client id and by both`() throws {
    for name in ["orderId=1", "origClientOrderId=mine-1", "orderId=1&origClientOrderId=mine-1"] {
      let response = try call("/api/v3/order", "symbol=BTCUSDT&" + name)
      #expect(response?.text == Self.filled, "\(name)")
      #expect(response?.header("X-Castle-Index") == "3")
    }
  }

  @Test(arguments: [
    ("orderId=9", "400 -2013 Order does not exist."),
    ("orderId=2", "400 -2013 Order does not exist."),
    ("origClientOrderId=none", "400 -2013 Order does not exist."),
    (
      "orderId=1&origClientOrderId=other",
      "400 -2039 Client order ID is not correct for this order ID."
    ),
    (
      "recvWindow=5000",
      "400 -1102 Param 'origClientOrderId' or 'orderId' must be sent, but both were empty/null!"
    ),
    (
      "orderId=x",
      "400 -1100 Illegal characters found in parameter 'orderId'; legal range is '^[0-9]{1,20}$'."
    ),
  ])
  func `does not return a missing order or another account's order`(
    _ name: String, _ expected: String
  ) throws {
    #expect(try call("/api/v3/order", "symbol=BTCUSDT&" + name)?.failure == expected)
  }

  @Test func `allOrders lists only the caller's orders`() throws {
    #expect(try call("/api/v3/allOrders", "symbol=BTCUSDT")?.text == "[\(Self.filled)]")
    #expect(try call("/api/v3/allOrders", "symbol=BTCUSDT&orderId=2")?.text == "[]")
    #expect(try call("/api/v3/allOrders", "symbol=LTCBTC")?.text == "[]")
    let micro = try call("/api/v3/allOrders", "symbol=BTCUSDT", timeUnit: "MICROSECOND")
    #expect(micro?.text.contains("\"time\":1499827320600000,") == true)
  }

  @Test func `trades show the caller's side and commission`() throws {
    let trade =
      "[{\"symbol\":\"BTCUSDT\",\"id\":1,\"orderId\":1,\"orderListId\":-1,"
      + "\"price\":\"60000.00000000\",\"qty\":\"1.00000000\",\"quoteQty\":\"60000.00000000\","
      + "\"commission\":\"0.00100000\",\"commissionAsset\":\"BTC\",\"time\":1499827321600,"
      + "\"isBuyer\":true,\"isMaker\":true,\"isBestMatch\":true}]"
    #expect(try call("/api/v3/myTrades", "symbol=BTCUSDT")?.text == trade)
    #expect(try call("/api/v3/myTrades", "symbol=BTCUSDT&orderId=1")?.text == trade)
    #expect(try call("/api/v3/myTrades", "symbol=BTCUSDT&orderId=1&fromId=2")?.text == "[]")
    #expect(try call("/api/v3/myTrades", "symbol=BTCUSDT&fromId=1&limit=1")?.text == trade)
  }

  @Test(
    arguments: [
      (
        "/api/v3/myTrades", "symbol=BTCUSDT&orderId=1&startTime=1499827300000",
        "400 -1128 Combination of optional parameters invalid."
      ),
      (
        "/api/v3/myTrades", "symbol=BTCUSDT&fromId=1&endTime=1499827300000",
        "400 -1128 Combination of optional parameters invalid."
      ),
      (
        "/api/v3/myTrades", "symbol=BTCUSDT&startTime=1499700000000&endTime=1499786400001",
        "400 -1127 More than 24 hours between startTime and endTime."
      ),
      (
        "/api/v3/allOrders", "symbol=BTCUSDT&startTime=1499700000000&endTime=1499786400001",
        "400 -1127 More than 24 hours between startTime and endTime."
      ),
      (
        "/api/v3/allOrders", "symbol=BTCUSDT&startTime=1499700000001&endTime=1499700000000",
        "400 -1130 Data sent for parameter 'endTime' is not valid."
      ),
      (
        "/api/v3/allOrders", "limit=1",
        "400 -1102 Mandatory parameter 'symbol' was not sent, was empty/null, or malformed."
      ),
    ] as [(String, String, String)])
  func `list queries reject the same parameters as Binance`(
    _ path: String, _ query: String, _ expected: String
  ) throws {
    #expect(try call(path, query)?.failure == expected)
  }

  @Test func `lists closed orders and trades across all markets`() throws {
    let place = "00055406ac2a1e80" + "00000001" + "0000000000000001"
    #expect(
      try call("/castle/v1/orders", "")?.text == "{\"orders\":[\(Self.filled)],\"next\":null}")
    for (query, isFound) in [
      ("symbol=btcusdt&side=buy&status=filled&limit=1", true), ("status=CANCELED", false),
      ("side=SELL", false), ("symbol=LTCBTC", false), ("endTime=1499827320600", true),
      ("endTime=1499827320599", false), ("startTime=1499827320601", false),
      ("before=\(place)", false),
    ] {
      let text = try call("/castle/v1/orders", query)?.text
      #expect(text == "{\"orders\":[\(isFound ? Self.filled : "")],\"next\":null}", "\(query)")
    }
    let trades = try #require(try call("/api/v3/myTrades", "symbol=BTCUSDT")?.text)
    #expect(try call("/castle/v1/trades", "")?.text == "{\"trades\":\(trades),\"next\":null}")
    #expect(try call("/castle/v1/trades", "side=SELL")?.text == "{\"trades\":[],\"next\":null}")
  }

  @Test func `a page includes the cursor of the next one`() throws {
    let events =
      Self.history + [
        [.orderClosed(Self.order(3, .canceled), cancelClientOrderID: .empty)]
      ]
    let first = try call("/castle/v1/orders", "limit=1", events: events)
    let page = try JSONValue.parse(try #require(first).body)
    #expect(page["orders"]?.elements?.map { $0["orderId"]?.integer } == [3])
    let next = try #require(page["next"]?.text)
    let second = try call("/castle/v1/orders", "limit=1&before=\(next)", events: events)
    #expect(second?.text == "{\"orders\":[\(Self.filled)],\"next\":null}")
  }

  @Test(arguments: [
    ("before=12", "400 -1130 Data sent for parameter 'before' is not valid."),
    ("side=LEFT", "400 -1130 Data sent for parameter 'side' is not valid."),
    ("status=GONE", "400 -1130 Data sent for parameter 'status' is not valid."),
    ("symbol=NONE", "400 -1121 Invalid symbol."),
    (
      "startTime=1499827320601&endTime=1499827320600",
      "400 -1130 Data sent for parameter 'endTime' is not valid."
    ),
  ])
  func `the all-market history rejects invalid parameters`(
    _ query: String, _ expected: String
  ) throws {
    #expect(try call("/castle/v1/orders", query)?.failure == expected)
  }

  @Test func `accepts a range of exactly one day`() throws {
    let day = "symbol=BTCUSDT&startTime=1499700000000&endTime=1499786400000"
    #expect(try call("/api/v3/allOrders", day)?.status == 200)
    #expect(try call("/api/v3/myTrades", day)?.status == 200)
  }

  @Test func `an end time in milliseconds includes that whole millisecond`() throws {
    // The trade in `history` is at ...321600000 microseconds. This one is 250 microseconds later.
    var late = Self.order(3, .filled, executed: 1_000_000, created: RESTFixture.start + 2_000_250)
    late.clientOrderID = ShortText("late") ?? .empty
    var other = late
    other.account = AccountID(1002)
    other.id = OrderID(4)
    other.side = .sell
    let trade = Trade(
      symbol: RESTFixture.btcusdt.id, id: TradeID(2), price: 60_000_000_000, quantity: 1_000_000,
      quoteQuantity: 600_000_000, maker: late, taker: other, makerFee: 1, takerFee: 1,
      makerFeeAsset: RESTFixture.btcusdt.base, takerFeeAsset: RESTFixture.btcusdt.quote,
      stamp: RESTFixture.start + 2_000_250)
    let events = Self.history + [[.orderAccepted(late), .trade(trade)]]
    func ids(_ path: String, _ end: String) throws -> [Int64?] {
      let query = "symbol=BTCUSDT&endTime=\(end)"
      let response = try #require(try call(path, query, events: events))
      guard case .array(let list) = try JSONValue.parse(response.body) else { return [] }
      return list.map { $0["orderId"]?.integer }
    }
    for path in ["/api/v3/myTrades", "/api/v3/allOrders"] {
      #expect(try ids(path, "1499827321600") == [1, 3], "\(path)")
      #expect(try ids(path, "1499827321600250") == [1, 3], "\(path)")
      #expect(try ids(path, "1499827321600249") == [1], "\(path)")
      #expect(try ids(path, "1499827321599").contains(3) == false, "\(path)")
    }
  }

  @Test func `returns the symbol's commission rates`() throws {
    #expect(
      try call("/api/v3/account/commission", "symbol=BTCUSDT")?.text
        == "{\"symbol\":\"BTCUSDT\",\"standardCommission\":{\"maker\":\"0.00100000\","
        + "\"taker\":\"0.00150000\",\"buyer\":\"0.00000000\",\"seller\":\"0.00000000\"},"
        + "\"specialCommission\":{\"maker\":\"0.00000000\",\"taker\":\"0.00000000\","
        + "\"buyer\":\"0.00000000\",\"seller\":\"0.00000000\"},"
        + "\"taxCommission\":{\"maker\":\"0.00000000\",\"taker\":\"0.00000000\","
        + "\"buyer\":\"0.00000000\",\"seller\":\"0.00000000\"},"
        + "\"discount\":{\"enabledForAccount\":false,\"enabledForSymbol\":false,"
        + "\"discountAsset\":null,\"discount\":\"0.00000000\"}}")
    #expect(
      try call("/sapi/v1/asset/tradeFee", "symbol=LTCBTC")?.text
        == "[{\"symbol\":\"LTCBTC\",\"makerCommission\":\"0.00100000\",\"takerCommission\":\"0.00100000\"}]"
    )
    #expect(try call("/sapi/v1/asset/tradeFee", "")?.text.contains("BTCUSDT") == true)
  }

  @Test func `keys and accounts report their permissions`() throws {
    #expect(
      try call("/sapi/v1/account/apiRestrictions", "")?.text
        == "{\"ipRestrict\":false,\"createTime\":1483300000123,\"enableReading\":true,"
        + "\"enableSpotAndMarginTrading\":true,\"enableWithdrawals\":false,"
        + "\"enableInternalTransfer\":false,\"enableMargin\":false,\"enableFutures\":false,"
        + "\"permitsUniversalTransfer\":false,\"enableVanillaOptions\":false,"
        + "\"enablePortfolioMarginTrading\":false,\"enableFixApiTrade\":false,\"enableFixReadOnly\":false}"
    )
    #expect(try call("/sapi/v1/account/status", "")?.text == "{\"data\":\"Normal\"}")
    #expect(try call("/sapi/v1/account/apiTradingStatus", "")?.status == 200)
  }
}
