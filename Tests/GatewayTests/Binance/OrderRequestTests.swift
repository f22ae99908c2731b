// OrderRequestTests: the command for each order request, and the exact error for each invalid one.

import Market
import Schema
import Testing

@testable import Gateway

@Suite struct OrderRequestTests {
  static let base = "symbol=BTCUSDT&side=BUY"

  func command(_ parameters: String, inBody: Bool = false) -> PlaceOrder? {
    var fixture = RESTFixture()
    let action = fixture.signed("POST", "/api/v3/order", parameters, inBody: inBody)
    guard case .placeOrder(let order) = action.request?.command else { return nil }
    return order
  }

  func failure(_ parameters: String) -> String {
    var fixture = RESTFixture()
    return fixture.signed("POST", "/api/v3/order", parameters).response?.failure ?? "none"
  }

  @Test func `a limit order keeps every field`() {
    let order = command(
      "symbol=BTCUSDT&side=SELL&type=LIMIT&timeInForce=IOC&quantity=0.001&price=60000.01"
        + "&newClientOrderId=x-TKT5PX2F0123456789abcdef012345&strategyId=7&strategyType=1000000"
        + "&newOrderRespType=ACK&selfTradePreventionMode=NONE")
    #expect(
      order
        == PlaceOrder(
          account: RESTFixture.account, symbol: RESTFixture.btcusdt.id, side: .sell, type: .limit,
          timeInForce: .ioc, quantity: 100_000, quoteOrderQuantity: 0, price: 60_000_010_000,
          clientOrderID: ShortText("x-TKT5PX2F0123456789abcdef012345") ?? .empty,
          selfTradePrevention: SelfTradePrevention.none, strategyID: 7,
          strategyType: 1_000_000))
  }

  @Test func `accepts orders as real clients send them`() {
    // python-binance sends sorted parameters in the body. binance-sdk sends floats in the query.
    // ccxt sends market buys by quote quantity.
    let sorted = command(
      "price=60000&quantity=0.001&recvWindow=10000&side=BUY&symbol=BTCUSDT&timeInForce=GTC"
        + "&timestamp=\(RESTFixture.timestamp)&type=LIMIT", inBody: true)
    #expect(sorted?.price == 60_000_000_000)
    let floats = command(Self.base + "&type=LIMIT&timeInForce=GTC&quantity=1.0&price=60000.0")
    #expect(floats?.quantity == 100_000_000)
    let market = command(
      Self.base
        + "&newClientOrderId=x-TKT5PX2F1&newOrderRespType=FULL&type=MARKET&quoteOrderQty=100")
    #expect(market?.quoteOrderQuantity == 100_000_000)
    #expect(market?.quantity == 0)
    #expect(market?.timeInForce == .gtc)
    let maker = command(Self.base + "&type=LIMIT_MAKER&quantity=1&price=1")
    #expect(maker?.type == .limitMaker)
    #expect(command(Self.base + "&type=MARKET&quantity=1&icebergQty=0")?.type == .market)
  }

  @Test func `accepts enumerated values in any case`() {
    let order = command(
      "symbol=BTCUSDT&side=sell&type=Limit&timeInForce=gtc&quantity=1&price=60000&newOrderRespType=ack"
        + "&selfTradePreventionMode=expire_taker&pegPriceType=primary_peg&pegOffsetType=price_level"
        + "&pegOffsetValue=1")
    #expect(order?.side == .sell)
    #expect(order?.type == .limit)
    #expect(order?.timeInForce == .gtc)
    #expect(order?.selfTradePrevention == .expireTaker)
    #expect(order?.conditional == ConditionalTerms(peg: .primary, pegLevels: 1))
    var fixture = RESTFixture()
    let replace = fixture.signed(
      "POST", "/api/v3/order/cancelReplace",
      Self.base + "&type=market&quantity=1&cancelOrderId=1&cancelReplaceMode=allow_failure"
        + "&cancelRestrictions=only_new&orderRateLimitExceededMode=cancel_only")
    guard case .cancelReplace(let both) = replace.request?.command else {
      Issue.record("rejected: \(replace.response?.failure ?? "")")
      return
    }
    #expect(both.mode == .allowFailure)
    #expect(both.cancel.restriction == .onlyNew)
    #expect(both.overLimit == .cancelOnly)
  }

  @Test func `an order without a client id gets one of 22 alphanumerics`() {
    let text = Self.base + "&type=MARKET&quantity=1"
    let first = command(text)?.clientOrderID
    #expect(first?.count == 22)
    #expect(first?.string.first == "x", "nautilus_trader mistakes ids that begin with an O")
    #expect(first != command(text)?.clientOrderID)
  }

  static let invalid: [(String, String)] = [
    ("", "-1102 Mandatory parameter 'symbol' was not sent, was empty/null, or malformed."),
    (
      "symbol=BTCUSDT",
      "-1102 Mandatory parameter 'side' was not sent, was empty/null, or malformed."
    ),
    ("\(base)", "-1102 Mandatory parameter 'type' was not sent, was empty/null, or malformed."),
    ("symbol=BTCUSDT&side=LONG&type=MARKET", "-1117 Invalid side."),
    ("\(base)&type=STOP", "-1116 Invalid orderType."),
    (
      "symbol=btcusdt&side=BUY&type=MARKET",
      "-1100 Illegal characters found in parameter 'symbol'; legal range is '^[\\w\\-._&&[^a-z]]{1,50}$'."
    ),
    ("\(base)&type=", "-1105 Parameter 'type' was empty."),
    (
      "\(base)&type=LIMIT&quantity=1&price=1",
      "-1102 Mandatory parameter 'timeInForce' was not sent, was empty/null, or malformed."
    ),
    ("\(base)&type=LIMIT&timeInForce=GTX&quantity=1&price=1", "-1115 Invalid timeInForce."),
    (
      "\(base)&type=LIMIT&timeInForce=GTC&price=1",
      "-1102 Mandatory parameter 'quantity' was not sent, was empty/null, or malformed."
    ),
    (
      "\(base)&type=LIMIT&timeInForce=GTC&quantity=1",
      "-1102 Mandatory parameter 'price' was not sent, was empty/null, or malformed."
    ),
    (
      "\(base)&type=LIMIT&timeInForce=GTC&quantity=1&price=1&quoteOrderQty=1",
      "-1106 Parameter 'quoteOrderQty' sent when not required."
    ),
    (
      "\(base)&type=LIMIT&timeInForce=GTC&quantity=1&price=1&stopPrice=1",
      "-1106 Parameter 'stopPrice' sent when not required."
    ),
    (
      "\(base)&type=LIMIT&timeInForce=GTC&quantity=1&price=1&trailingDelta=10",
      "-1106 Parameter 'trailingDelta' sent when not required."
    ),
    (
      "\(base)&type=MARKET&quantity=1&timeInForce=GTC",
      "-1106 Parameter 'timeInForce' sent when not required."
    ),
    (
      "\(base)&type=LIMIT_MAKER&quantity=1&price=1&timeInForce=GTC",
      "-1106 Parameter 'timeInForce' sent when not required."
    ),
    ("\(base)&type=MARKET&quantity=1&price=1", "-1106 Parameter 'price' sent when not required."),
    (
      "\(base)&type=MARKET",
      "-1102 Param 'quantity' or 'quoteOrderQty' must be sent, but both were empty/null!"
    ),
    (
      "\(base)&type=MARKET&quantity=1&quoteOrderQty=1",
      "-1128 Combination of optional parameters invalid."
    ),
    ("\(base)&type=MARKET&quantity=0", "-1013 Price * QTY is zero or less."),
    ("\(base)&type=MARKET&quoteOrderQty=0.000", "-1013 Price * QTY is zero or less."),
    (
      "\(base)&type=MARKET&quantity=0.000000001",
      "-1111 Parameter 'quantity' has too much precision."
    ),
    (
      "\(base)&type=LIMIT&timeInForce=GTC&quantity=1&price=0.0000001",
      "-1111 Parameter 'price' has too much precision."
    ),
    (
      "\(base)&type=MARKET&quoteOrderQty=0.0000001",
      "-1111 Parameter 'quoteOrderQty' has too much precision."
    ),
    ("\(base)&type=MARKET&quantity=99999999999999999999", "-1108 Parameter 'quantity' overflowed."),
    (
      "\(base)&type=MARKET&quantity=1e-5",
      "-1100 Illegal characters found in parameter 'quantity'; legal range is '^([0-9]{1,20})(\\.[0-9]{1,20})?$'."
    ),
    (
      "\(base)&type=MARKET&quantity=1&newClientOrderId=a%20b",
      "-1100 Illegal characters found in parameter 'newClientOrderId'; legal range is '^[a-zA-Z0-9-_]{1,36}$'."
    ),
    (
      "\(base)&type=MARKET&quantity=1&newClientOrderId=0123456789012345678901234567890123456",
      "-1100 Illegal characters found in parameter 'newClientOrderId'; legal range is '^[a-zA-Z0-9-_]{1,36}$'."
    ),
    (
      "\(base)&type=MARKET&quantity=1&newClientOrderId=",
      "-1105 Parameter 'newClientOrderId' was empty."
    ),
    (
      "\(base)&type=MARKET&quantity=1&newOrderRespType=SHORT",
      "-1130 Data sent for parameter 'newOrderRespType' is not valid."
    ),
    (
      "\(base)&type=MARKET&quantity=1&strategyType=999999",
      "-1134 strategyType was less than 1000000."
    ),
    (
      "\(base)&type=MARKET&quantity=1&selfTradePreventionMode=NEVER",
      "-1130 Data sent for parameter 'selfTradePreventionMode' is not valid."
    ),
    (
      "\(base)&type=STOP_LOSS&quantity=1",
      "-1102 Param 'stopPrice' or 'trailingDelta' must be sent, but both were empty/null!"
    ),
  ]

  @Test(arguments: invalid)
  func `an invalid order gets Binance's code and message`(_ parameters: String, _ expected: String)
  {
    #expect(failure(parameters) == "400 " + expected)
  }

  @Test func `reports errors other than syntax only after verifying the signature`() {
    var fixture = RESTFixture()
    let stop = Self.base + "&type=MARKET&quantity=0&timestamp=\(RESTFixture.timestamp)"
    #expect(
      fixture.handle(RESTFixture.request("POST", "/api/v3/order", stop + "&signature=00")).response?
        .failure
        == "400 -1022 Signature for this request is not valid.")
  }

  @Test func `cancels an order by id, by client id or by both`() {
    var fixture = RESTFixture()
    func cancel(_ text: String) -> CancelOrder? {
      guard
        case .cancelOrder(let cancel) = fixture.signed(
          "DELETE", "/api/v3/order", text, inBody: true
        )
        .request?.command
      else { return nil }
      return cancel
    }
    #expect(
      cancel("symbol=LTCBTC&orderId=7&newClientOrderId=mine&cancelRestrictions=ONLY_NEW")
        == CancelOrder(
          account: RESTFixture.account, symbol: RESTFixture.ltcbtc.id, orderID: OrderID(7),
          originalClientOrderID: .empty, cancelClientOrderID: ShortText("mine") ?? .empty,
          restriction: .onlyNew))
    let byBoth = cancel("symbol=LTCBTC&orderId=7&origClientOrderId=theirs")
    #expect(byBoth?.orderID == OrderID(7))
    #expect(byBoth?.originalClientOrderID == ShortText("theirs"))
    #expect(byBoth?.cancelClientOrderID.count == 22)
    #expect(cancel("symbol=LTCBTC&origClientOrderId=theirs")?.orderID == nil)
    #expect(
      fixture.signed("DELETE", "/api/v3/order", "symbol=LTCBTC").response?.failure
        == "400 -1102 Param 'origClientOrderId' or 'orderId' must be sent, but both were empty/null!"
    )
    #expect(
      fixture.signed("DELETE", "/api/v3/order", "symbol=LTCBTC&orderId=1&cancelRestrictions=ALL")
        .response?.failure == "400 -1145 Invalid cancelRestrictions")
  }

  @Test func `cancel all applies to the given symbol`() {
    var fixture = RESTFixture()
    let action = fixture.signed("DELETE", "/api/v3/openOrders", "symbol=LTCBTC")
    guard case .cancelAllOrders(let cancel) = action.request?.command else {
      Issue.record("not a cancel of all orders")
      return
    }
    #expect(cancel.account == RESTFixture.account)
    #expect(cancel.symbol == RESTFixture.ltcbtc.id)
    #expect(cancel.cancelClientOrderID.count == 22)
  }

  @Test func `a test order validates, and returns rates on request`() throws {
    var fixture = RESTFixture()
    let order = Self.base + "&type=LIMIT&timeInForce=GTC&quantity=1&price=60000"
    #expect(fixture.signed("POST", "/api/v3/order/test", order).response?.text == "{}")
    let model = try fixture.model()
    #expect(
      fixture.signed("POST", "/api/v3/order/test", order + "&computeCommissionRates=true")
        .result(from: model)?.text
        == "{\"standardCommissionForOrder\":{\"maker\":\"0.00100000\",\"taker\":\"0.00150000\"},"
        + "\"specialCommissionForOrder\":{\"maker\":\"0.00000000\",\"taker\":\"0.00000000\"},"
        + "\"taxCommissionForOrder\":{\"maker\":\"0.00000000\",\"taker\":\"0.00000000\"},"
        + "\"discount\":{\"enabledForAccount\":false,\"enabledForSymbol\":false,"
        + "\"discountAsset\":null,\"discount\":\"0.00000000\"}}")
    #expect(
      fixture.signed("POST", "/api/v3/order/test", Self.base + "&type=MARKET").response?.status
        == 400)
    #expect(
      fixture.signed("POST", "/api/v3/order/test", order, key: RESTFixture.readOnlyKey).response?
        .status
        == 401)
  }
}
