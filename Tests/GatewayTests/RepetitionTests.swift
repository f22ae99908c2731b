// RepetitionTests: which writes are deduplicated when the same signed bytes are sent twice.

import Market
import Schema
import Testing

@testable import BinanceAPI
@testable import Gateway

@Suite struct RepetitionTests {
  /// A write, and whether a repeat of it is deduplicated.
  struct Case: CustomTestStringConvertible, Sendable {
    var method: String
    var path: String
    var parameters: String
    var isOne: Bool

    init(_ method: String, _ path: String, _ parameters: String, isOne: Bool) {
      self.method = method
      self.path = path
      self.parameters = parameters
      self.isOne = isOne
    }

    var testDescription: String { "\(method) \(path)?\(parameters)" }
  }

  static let order = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=60000"
  static let replace = order + "&cancelReplaceMode=ALLOW_FAILURE&cancelOrderId=7"
  static let oldOCO = "symbol=BTCUSDT&side=SELL&quantity=1&price=61000&stopPrice=59000"
  static let oto = OrderListTests.working + "&pendingQuantity=3&pendingType=MARKET"
  static let otoco = OrderListTests.working + "&pendingQuantity=3" + OrderListTests.pair
  static let opo = OrderListTests.working + "&pendingType=MARKET"
  static let opoco = OrderListTests.working + OrderListTests.pair

  /// Every supported signed write.
  static let cases: [Case] =
    [
      Case("POST", "/api/v3/order", order, isOne: false),
      Case("POST", "/api/v3/order", order + "&newClientOrderId=a", isOne: true),
      Case("POST", "/api/v3/order/cancelReplace", replace, isOne: false),
      Case(
        "POST", "/api/v3/order/cancelReplace", replace + "&cancelNewClientOrderId=a", isOne: false),
      Case("POST", "/api/v3/order/cancelReplace", replace + "&newClientOrderId=a", isOne: true),
      Case("DELETE", "/api/v3/order", "symbol=BTCUSDT&orderId=7", isOne: true),
      Case("DELETE", "/api/v3/openOrders", "symbol=BTCUSDT", isOne: true),
      Case("DELETE", "/api/v3/orderList", "symbol=BTCUSDT&orderListId=7", isOne: true),
      Case(
        "PUT", "/api/v3/order/amend/keepPriority", "symbol=BTCUSDT&orderId=7&newQty=1", isOne: true),
      Case("POST", "/sapi/v1/bnbBurn", "spotBNBBurn=true", isOne: true),
      Case("POST", "/castle/v1/countdownCancelAll", "countdownTime=5000", isOne: true),
    ]
    + lists("/api/v3/order/oco", oldOCO, ["limitClientOrderId", "stopClientOrderId"])
    + lists(
      "/api/v3/orderList/oco", OrderListTests.oco, ["aboveClientOrderId", "belowClientOrderId"])
    + lists("/api/v3/orderList/oto", oto, ["workingClientOrderId", "pendingClientOrderId"])
    + lists("/api/v3/orderList/opo", opo, ["workingClientOrderId", "pendingClientOrderId"])
    + lists(
      "/api/v3/orderList/otoco", otoco,
      ["workingClientOrderId", "pendingAboveClientOrderId", "pendingBelowClientOrderId"])
    + lists(
      "/api/v3/orderList/opoco", opoco,
      ["workingClientOrderId", "pendingAboveClientOrderId", "pendingBelowClientOrderId"])

  private static func lists(_ path: String, _ parameters: String, _ legs: [String]) -> [Case] {
    [Case("POST", path, parameters, isOne: false)]
      + (["listClientOrderId"] + legs).map {
        Case("POST", path, parameters + "&\($0)=a", isOne: true)
      }
  }

  @Test(arguments: cases)
  func `the same bytes are one request only under an id, or where twice is once`(
    _ sent: Case
  ) throws {
    var edge = Edge()
    let requests = try (0..<2).map { _ in
      let action = edge.signed(sent.method, sent.path, sent.parameters)
      return try #require(action.request, "\(action.response?.failure ?? "")")
    }
    #expect((requests[0].header.requestID == requests[1].header.requestID) == sent.isOne)
  }

  // Withdrawals need a customer with a login, so CapitalTests covers their repeats.
  @Test func `no signed write is left out`() {
    let known = Set(Self.cases.map { $0.method + $0.path })
    let writes = RouteTable.all.filter {
      ![.none, .key].contains($0.operation.security) && $0.method != "GET"
        && ![.testOrder, .userAssets, .fundingAssets, .withdraw].contains($0.operation.endpoint)
    }
    #expect(Set(writes.map { $0.method + $0.path }) == known)
  }

  @Test func `an empty id is refused, not taken for one`() {
    var edge = Edge()
    #expect(
      edge.signed("POST", "/api/v3/order", Self.order + "&newClientOrderId=").response?.failure
        == "400 -1105 Parameter 'newClientOrderId' was empty.")
    #expect(
      edge.signed(
        "POST", "/api/v3/orderList/oco", OrderListTests.oco + "&listClientOrderId="
      ).response?.failure == "400 -1105 Parameter 'listClientOrderId' was empty.")
  }

  /// A request that is handled again after a barrier must not have been submitted before it.
  @Test func `an order under a key that is new here is written once`() throws {
    var edge = Edge()
    let known = edge.catalog
    edge.catalog = Catalog()
    let request = Edge.request(
      "POST", "/api/v3/order", Edge.sign(Self.order + "&timestamp=\(edge.time / 1000)"))
    #expect(edge.handle(request).isBarrier)
    edge.catalog = known
    let written = try #require(edge.handle(request, isRetry: true).request)
    guard case .placeOrder(let order) = written.command else {
      Issue.record("not an order: \(written.command)")
      return
    }
    #expect(order.clientOrderID.count == 22)
  }
}
