// MethodTable: maps WebSocket API methods to operations.
//
// Invariant: operations shared with REST have their weight and parameters defined only in
// RouteTable.
// Not here: parsing (WebSocketRequest), session methods (WebSocketAPISession).

import Gateway
import Market
import Wire

/// Finds the operation of a method.
struct MethodTable: Sendable {
  static let standard = MethodTable(RouteTable.all)

  /// All methods.
  let operations: [Operation]
  private let names: NameIndex

  init(_ routes: [Route]) {
    let shared = Self.restMethods.compactMap { name, endpoint in
      routes.last { $0.operation.endpoint == endpoint }?.operation.named(name)
    }
    let unsupported = Self.unsupported.map {
      Operation(.unsupported, .unsupported, name: $0, weight: 1, isStrict: false)
    }
    operations = Self.sessionMethods + shared + unsupported
    names = NameIndex(operations.map(\.name))
  }

  /// Returns the operation of a method, or `nil` if it is unknown.
  subscript(method: UnsafeRawBufferPointer) -> Operation? {
    names.position(of: method).map { operations[$0] }
  }

  /// Methods about the connection itself. The session replaces their empty responses.
  private static let sessionMethods = [
    session("session.logon", .session, .userData(logOn)), session("session.status"),
    session("session.logout"), session("session.subscriptions"),
    session(
      "userDataStream.subscribe.signature", .userStream, .userData({ _, _, _ in .constant("{}") }),
      ["after"]),
    // After a logon, no signature or timestamp is needed.
    session("userDataStream.subscribe", .userStream, .constant("{}"), ["after"]),
    session("userDataStream.unsubscribe", .userStream, .constant("{}"), ["subscriptionId"]),
  ]

  private static func logOn(_: Parameters, _: Catalog, _ caller: Caller) throws(APIError)
    -> HandlerResult
  {
    guard caller.key.terms.kind == .ed25519 else { throw .logonNeedsEd25519 }
    return .constant("{}")
  }

  private static func session(
    _ name: String, _ endpoint: Endpoint = .session, _ access: Operation.Access = .constant("{}"),
    _ parameters: [ParameterName] = []
  ) -> Operation {
    Operation(endpoint, access, name: name, weight: 2, parameters: parameters)
  }

  private static let restMethods: [(String, Endpoint)] = [
    ("ping", .ping), ("time", .time), ("exchangeInfo", .exchangeInfo),
    ("depth", .depth), ("trades.recent", .trades), ("trades.historical", .historicalTrades),
    ("trades.aggregate", .aggTrades), ("klines", .klines), ("uiKlines", .uiKlines),
    ("avgPrice", .avgPrice), ("ticker.24hr", .ticker24h), ("ticker.price", .tickerPrice),
    ("ticker.book", .bookTicker), ("ticker", .tickerWindow), ("ticker.tradingDay", .tradingDay),
    ("executionRules", .executionRules), ("referencePrice", .referencePrice),
    ("referencePrice.calculation", .referenceCalculation),
    ("order.place", .newOrder), ("order.test", .testOrder), ("order.cancel", .cancelOrder),
    ("order.cancelReplace", .cancelReplace), ("order.amend.keepPriority", .amendOrder),
    ("openOrders.cancelAll", .cancelOpenOrders), ("batchOrders.place", .batchOrders),
    ("countdownCancelAll", .countdownCancelAll),
    ("orderList.place", .legacyOCO), ("orderList.place.oco", .newOCO),
    ("orderList.place.oto", .newOTO), ("orderList.place.otoco", .newOTOCO),
    ("orderList.place.opo", .newOPO), ("orderList.place.opoco", .newOPOCO),
    ("orderList.cancel", .cancelOrderList),
    ("account.status", .account), ("account.commission", .accountCommission),
    ("account.rateLimits.orders", .rateLimitOrder),
    ("order.status", .queryOrder), ("openOrders.status", .openOrders), ("allOrders", .allOrders),
    ("orderList.status", .queryOrderList), ("openOrderLists.status", .openOrderLists),
    ("allOrderLists", .allOrderLists), ("myTrades", .myTrades),
    ("myPreventedMatches", .preventedMatches), ("order.amendments", .amendments),
    ("myFilters", .myFilters),
  ]

  private static let unsupported = [
    "blockTrades.historical", "sor.order.place", "sor.order.test", "myAllocations",
  ]
}
