// BatchOrderTests: batch orders over REST and the WebSocket API: responses, weights and bad input.

import Market
import Schema
import Support
import Testing
import Wire

@testable import BinanceAPI
@testable import Gateway

@Suite struct BatchOrderTests {
  private static let path = "/castle/v1/batchOrders"

  private let venue: Venue

  init() throws {
    venue = try Venue()
  }

  private static func sell(_ id: String, _ quantity: String = "0.5", _ more: String = "") -> String
  {
    #"{"side":"SELL","type":"LIMIT","timeInForce":"GTC","quantity":"\#(quantity)","#
      + #""price":"60000","newClientOrderId":"\#(id)"\#(more)}"#
  }

  private static func array(_ items: [String]) -> String { "[\(items.joined(separator: ","))]" }

  private func send(_ parameters: String, key: String = RESTFixture.apiKey) -> Response {
    venue.send("POST", Self.path, "symbol=BTCUSDT&" + parameters, key: key)
  }

  private func send(orders: String...) -> Response { send("batchOrders=" + Self.array(orders)) }

  // MARK: Responses

  @Test func `each item has the response of the single request`() throws {
    let twin = try Venue()
    let order = "symbol=BTCUSDT&side=SELL&type=LIMIT&timeInForce=GTC&price=60000"
    let bid = order.replacing("SELL", with: "BUY") + "&quantity=0.1&newClientOrderId=bid"
    for each in [venue, twin] {
      #expect(each.send("POST", "/api/v3/order", bid, key: Venue.bobKey).status == 200)
      let high = order.replacing("60000", with: "70000") + "&quantity=1&newClientOrderId=old"
      #expect(each.send("POST", "/api/v3/order", high).status == 200)
    }
    let cancels = ["origClientOrderId=old&newClientOrderId=c", "orderId=9"].map {
      twin.send("DELETE", "/api/v3/order", "symbol=BTCUSDT&" + $0).text
    }
    let orders = [("a", "0.5"), ("b", "50"), ("a", "1"), ("d", "1")].map {
      twin.send("POST", "/api/v3/order", order + "&quantity=\($1)&newClientOrderId=\($0)").text
    }
    let response = send(
      #"cancels=[{"origClientOrderId":"old","newClientOrderId":"c"},{"orderId":9}]&batchOrders="#
        + Self.array([
          Self.sell("a"), Self.sell("b", "50"), Self.sell("a", "1"), Self.sell("d", "1"),
        ]))
    #expect(
      response.text == #"{"cancels":\#(Self.array(cancels)),"orders":\#(Self.array(orders))}"#)
    #expect(response.status == 200 && field(response, "orders", "0", "fills", "0", "qty") != nil)
    #expect(response.weight == 3, "only the failed items have a weight")
    #expect(response.counts == OrderCounts(in10Seconds: 2, inDay: 2))
  }

  @Test func `a mass quote cancels orders and lists, and succeeds with nothing to cancel`() {
    let first = send("cancelAll=true&batchOrders=" + Self.array([Self.sell("a")]))
    #expect(first.text.hasPrefix(#"{"cancels":[],"orders":[{"symbol""#) && first.weight == 0)
    let oco = "symbol=BTCUSDT&side=SELL&quantity=1&price=61000&stopPrice=59000"
    #expect(venue.send("POST", "/api/v3/order/oco", oco).status == 200)
    let second = send("cancelAll=TRUE&cancels=[]&batchOrders=" + Self.array([Self.sell("b")]))
    #expect(field(second, "cancels", "0", "origClientOrderId") == "a")
    #expect(field(second, "cancels", "1", "listOrderStatus") == "ALL_DONE")
    #expect(field(second, "orders", "0", "status") == "NEW")
  }

  @Test func `an order's response type overrides the batch's`() {
    let orders = [Self.sell("a"), Self.sell("b", "1", #","newOrderRespType":"RESULT""#)]
    let response = send("newOrderRespType=ACK&batchOrders=" + Self.array(orders))
    #expect(field(response, "orders", "0", "orderId") == "1")
    #expect(field(response, "orders", "0", "status") == nil)
    #expect(field(response, "orders", "1", "status") == "NEW" && !response.text.contains("fills"))
  }

  @Test func `spacing, case, numbers, escapes and nulls do not change the command`() throws {
    let loose =
      #" [ { "symbol" : "BTCUSDT", "side": "sell", "type": "Limit", "timeInForce": "gtc", "#
      + #""quantity": 0.5, "price": 60000, "stopPrice": null, "newClient\u004frderId": "\u0061" } ]%0A"#
    let commands = try [Self.array([Self.sell("a")]), loose].map {
      try #require(venue.action("POST", Self.path, "symbol=BTCUSDT&batchOrders=" + $0).request)
        .command
    }
    #expect(commands[0] == commands[1])
  }

  @Test func `the largest batch fits in a request`() {
    func encoded(_ items: [String]) -> String {
      Self.array(items).utf8.map { byte in
        Array(#"[]{}":,"#.utf8).contains(byte)
          ? "%" + Hex.encode([byte]) : String(UnicodeScalar(byte))
      }.joined()
    }
    let ids = (10..<30).map { String(repeating: "\($0)", count: 18) }
    let orders = ids.map {
      #"{"symbol":"BTCUSDT","side":"SELL","type":"TAKE_PROFIT_LIMIT","timeInForce":"GTC","#
        + #""quantity":"0.10000000","price":"70000.00000000","stopPrice":"70000.00000000","#
        + #""trailingDelta":"100","icebergQty":"0.05000000","strategyId":"9223372036854775807","#
        + #""strategyType":"9223372036854775807","selfTradePreventionMode":"EXPIRE_MAKER","#
        + #""pegPriceType":"PRIMARY_PEG","pegOffsetType":"PRICE_LEVEL","pegOffsetValue":"100","#
        + #""newOrderRespType":"RESULT","newClientOrderId":"\#($0)"}"#
    }
    let cancels = ids.map {
      #"{"symbol":"BTCUSDT","orderId":"9223372036854775807","origClientOrderId":"\#($0)","#
        + #""newClientOrderId":"\#($0)","cancelRestrictions":"ONLY_PARTIALLY_FILLED"}"#
    }
    let parameters = "symbol=BTCUSDT&cancels=\(encoded(cancels))&batchOrders=\(encoded(orders))"
    let request = venue.action("POST", Self.path, parameters).request
    #expect(request.map(CommandCodec.roundTrips) == true, "\(parameters.utf8.count) bytes")
  }

  // MARK: Bad input

  @Test(arguments: [
    (
      #"{"side":"SELL","type":"MARKET","quantity":"1"}"#, "-1102",
      "Mandatory parameter 'newClientOrderId'"
    ),
    (sell("a b"), "-1100", "Illegal characters found in parameter 'newClientOrderId'"),
    (sell("b", "0.000000001"), "-1111", "Parameter 'quantity' has too much precision."),
    (sell("b", "0"), "-1013", "Price * QTY is zero or less."),
    (
      sell("b", "1", #","stopPrice":"1""#), "-1106", "Parameter 'stopPrice' sent when not required."
    ),
    (sell("b", "1", #","qty":"1""#), "-1103", "Unknown parameter 'qty'."),
    (sell("b", "1", #","price":"1""#), "-1101", "Duplicate values for parameter 'price'."),
    (sell("b", "1", #","symbol":"ETHUSDT""#), "-1121", "Invalid symbol."),
    (sell("b", "1", #","icebergQty":[1]"#), "-1130", "Invalid JSON at byte 225: expected a string"),
    ("{}", "-1102", "Mandatory parameter"),
    ("7", "-1130", "Invalid JSON at byte 108: expected an object."),
    (#"{"side":"SELL"#, "-1130", "Invalid JSON at byte 122: unterminated string."),
  ])
  func `a malformed order rejects the batch, and the error names it`(
    item: String, code: String, message: String
  ) {
    let entries = venue.runs.count
    let failure = send(orders: Self.sell("a"), item).failure
    #expect(failure.hasPrefix("400 \(code) batchOrders[1]: \(message)"), "\(failure)")
    #expect(venue.runs.count == entries)
  }

  @Test func `a malformed batch is rejected with its cause`() {
    let cancel = #"{"orderId":1}"#
    for (parameters, expected) in [
      ("batchOrders=[]&cancelAll=false", "-1102 The batch is empty; send"),
      ("batchOrders=", "-1105 Parameter 'batchOrders' was empty."),
      ("batchOrders=" + Self.sell("a"), "-1130 Parameter 'batchOrders' must be a JSON array"),
      ("cancels=[\(cancel)]x", "-1130 cancels[1]: Invalid JSON at byte 15: trailing characters."),
      ("cancels=[\(cancel)", "-1130 cancels[1]: Invalid JSON at byte 14: expected `,` or `]`."),
      ("cancels=[{}]", "-1102 cancels[0]: Param 'origClientOrderId' or 'orderId' must be sent"),
      ("cancels=[\(cancel)]&cancelAll=true", "-1128 Send either 'cancels' or 'cancelAll'"),
      ("cancels=[\(cancel)]&newOrderRespType=ALL", "-1130 Data sent for parameter 'newOrderResp"),
      (
        "cancels=" + Self.array(Array(repeating: cancel, count: 21)),
        "-1130 cancels[20]: Too many items; the limit is 20."
      ),
    ] {
      let failure = send(parameters).failure
      #expect(failure.hasPrefix("400 " + expected), "\(failure)")
    }
  }

  @Test func `every truncation or changed byte of an array gets a response or a valid command`() {
    let bytes = Array(Self.array([Self.sell("a", "1", #","stopPrice":null"#)]).utf8)
    for at in bytes.indices {
      let changed = #"{]",\n"#.utf8.map { Array(bytes[..<at] + [$0] + bytes[(at + 1)...]) }
      for input in changed + [Array(bytes[..<at])] {
        let text = "symbol=BTCUSDT&batchOrders=" + String(decoding: input, as: UTF8.self)
        let action = venue.action("POST", Self.path, text)
        #expect(action.request.map(CommandCodec.roundTrips) ?? (action.response?.status == 400))
      }
    }
  }

  @Test func `a batch needs one symbol and trade permission`() {
    var fixture = RESTFixture()
    let parameters = "symbol=BTCUSDT&batchOrders=" + Self.array([Self.sell("a"), Self.sell("b")])
    let refused = fixture.signed("POST", Self.path, parameters.replacing("SELL", with: "HOLD"))
    #expect(refused.response?.status == 400)
    #expect(refused.response?.weight == 2, "a rejected batch weighs as much as its items")
    #expect(fixture.signed("POST", Self.path, parameters).request != nil)
    let denied = fixture.signed("POST", Self.path, parameters, key: RESTFixture.readOnlyKey)
    #expect(denied.response?.status == 401)
    let other = #"symbol=BTCUSDT&cancels=[{"symbol":"LTCBTC","orderId":1}]"#
    #expect(
      fixture.signed("POST", Self.path, other).response?.failure
        == "400 -1130 cancels[0]: Symbol 'LTCBTC' differs from the batch's symbol 'BTCUSDT'.")
  }

  // MARK: WebSocket API

  @Test func `the signature covers an array as sent, or the contents of a string`() throws {
    var connection = try APIConnection("returnRateLimits=false")
    let orders = "[ \(Self.sell("a")) ]"
    let parameters = "symbol=BTCUSDT&batchOrders=" + orders
    let message = connection.signed("batchOrders.place", parameters)
    let quoted = message.replacing(orders, with: "\"\(orders.replacing("\"", with: "\\\""))\"")
    let expected = try #require(connection.fixture.signed("POST", Self.path, parameters).request)
    let requests = try [message, quoted].map { try #require(connection.take($0).action.request) }
    #expect(requests[0] == requests[1] && requests[0].command == expected.command)
    #expect(connection.call(message.replacing("0.5", with: "0.6")).contains("-1022"))
    #expect(connection.call(message.replacing(" ]", with: ",]")).contains("-1135"))
    let (action, number) = connection.take(message)
    let reply = Reply.batch(cancels: [], orders: [.rejected(.duplicateClientOrderID)])
    let response = try #require(action.rendered(.reply(reply, index: 1, stamp: 0)))
    #expect(
      connection.end(number, response)
        == #"{"id":1,"status":200,"result":{"cancels":[],"#
        + #""orders":[{"code":-2010,"msg":"Duplicate order sent."}]}}"#)
  }
}
