// DeduplicationTests: which writes are deduplicated when the same signed bytes are sent twice.

import Market
import Schema
import Testing

@testable import BinanceAPI
@testable import Gateway

@Suite struct DeduplicationTests {
  /// A write, and whether a repeat of it is deduplicated.
  struct Case: CustomTestStringConvertible, Sendable {
    var method: String
    var path: String
    var parameters: String
    var isDeduplicated: Bool

    init(_ method: String, _ path: String, _ parameters: String, isDeduplicated: Bool) {
      self.method = method
      self.path = path
      self.parameters = parameters
      self.isDeduplicated = isDeduplicated
    }

    var testDescription: String { "\(method) \(path)?\(parameters)" }
  }

  static let order = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=60000"
  static let replace = order + "&cancelReplaceMode=ALLOW_FAILURE&cancelOrderId=7"
  static let legacyOCO = "symbol=BTCUSDT&side=SELL&quantity=1&price=61000&stopPrice=59000"
  static let oto = OrderListTests.working + "&pendingQuantity=3&pendingType=MARKET"
  static let otoco = OrderListTests.working + "&pendingQuantity=3" + OrderListTests.pair
  static let opo = OrderListTests.working + "&pendingType=MARKET"
  static let opoco = OrderListTests.working + OrderListTests.pair

  /// Every supported signed write.
  static let cases: [Case] =
    [
      Case("POST", "/api/v3/order", order, isDeduplicated: false),
      Case("POST", "/api/v3/order", order + "&newClientOrderId=a", isDeduplicated: true),
      Case("POST", "/api/v3/order/cancelReplace", replace, isDeduplicated: false),
      Case(
        "POST", "/api/v3/order/cancelReplace", replace + "&cancelNewClientOrderId=a",
        isDeduplicated: false),
      Case(
        "POST", "/api/v3/order/cancelReplace", replace + "&newClientOrderId=a", isDeduplicated: true
      ),
      Case("DELETE", "/api/v3/order", "symbol=BTCUSDT&orderId=7", isDeduplicated: true),
      Case("DELETE", "/api/v3/openOrders", "symbol=BTCUSDT", isDeduplicated: true),
      Case("DELETE", "/api/v3/orderList", "symbol=BTCUSDT&orderListId=7", isDeduplicated: true),
      Case(
        "PUT", "/api/v3/order/amend/keepPriority", "symbol=BTCUSDT&orderId=7&newQty=1",
        isDeduplicated: true),
      Case("POST", "/sapi/v1/bnbBurn", "spotBNBBurn=true", isDeduplicated: true),
      Case("POST", "/castle/v1/countdownCancelAll", "countdownTime=5000", isDeduplicated: true),
      Case("POST", "/castle/v1/batchOrders", "symbol=BTCUSDT&cancelAll=true", isDeduplicated: true),
    ]
    + lists("/api/v3/order/oco", legacyOCO, ["limitClientOrderId", "stopClientOrderId"])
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
    [Case("POST", path, parameters, isDeduplicated: false)]
      + (["listClientOrderId"] + legs).map {
        Case("POST", path, parameters + "&\($0)=a", isDeduplicated: true)
      }
  }

  @Test(arguments: cases)
  func `deduplicates identical bytes only with a client id or for idempotent operations`(
    _ sent: Case
  ) throws {
    var fixture = RESTFixture()
    let requests = try (0..<2).map { _ in
      let action = fixture.signed(sent.method, sent.path, sent.parameters)
      return try #require(action.request, "\(action.response?.failure ?? "")")
    }
    let ids = requests.map(\.header.requestID)
    // Each copy of a mass cancel is executed, and shares only its stored reply with the others.
    let isMassCancel = sent.path.hasSuffix("/openOrders") || sent.parameters.contains("cancelAll=")
    #expect((ids[0] == ids[1]) == (sent.isDeduplicated && !isMassCancel))
    #expect(ids[0].sharedID == ids[1].sharedID && (ids[0].sharedID != nil) == isMassCancel)
  }

  // Withdrawals need a customer with a login, so CapitalTests covers their repeats. Transfers need sub-accounts, so
  // Tests/Cluster/test_accounts.py covers theirs.
  @Test func `every signed write has a deduplication case`() {
    let known = Set(Self.cases.map { $0.method + $0.path })
    let writes = RouteTable.all.filter {
      ![.none, .key].contains($0.operation.security) && $0.method != "GET"
        && ![
          .testOrder, .userAssets, .fundingAssets, .withdraw, .subAccountTransfer, .transferToMain,
        ].contains($0.operation.endpoint)
    }
    #expect(Set(writes.map { $0.method + $0.path }) == known)
  }

  @Test func `rejects an empty client id`() {
    var fixture = RESTFixture()
    #expect(
      fixture.signed("POST", "/api/v3/order", Self.order + "&newClientOrderId=").response?.failure
        == "400 -1105 Parameter 'newClientOrderId' was empty.")
    #expect(
      fixture.signed(
        "POST", "/api/v3/orderList/oco", OrderListTests.oco + "&listClientOrderId="
      ).response?.failure == "400 -1105 Parameter 'listClientOrderId' was empty.")
  }

  /// A request that is handled again after a barrier must not have been submitted before it.
  @Test func `an order with a key that is new to this node is submitted once`() throws {
    var fixture = RESTFixture()
    let known = fixture.catalog
    fixture.catalog = Catalog()
    let request = RESTFixture.request(
      "POST", "/api/v3/order", RESTFixture.sign(Self.order + "&timestamp=\(fixture.time / 1000)"))
    #expect(fixture.handle(request).isBarrier)
    fixture.catalog = known
    let written = try #require(fixture.handle(request, isRetry: true).request)
    guard case .placeOrder(let order) = written.command else {
      Issue.record("not an order: \(written.command)")
      return
    }
    #expect(order.clientOrderID.count == 22)
  }
}
