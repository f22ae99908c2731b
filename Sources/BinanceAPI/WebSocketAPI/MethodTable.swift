// MethodTable: maps WebSocket API methods to operations.
//
// Invariant: operations shared with REST have their weight and parameters defined only in
// RouteTable.
// Not here: parsing (WebSocketRequest), session methods (WebSocketAPISession).

import Gateway
import Market

/// Finds the operation of a method.
struct MethodTable: Sendable {
  static let standard = MethodTable(RouteTable.all)

  /// All methods by name.
  let operations: [String: Operation]

  init(_ routes: [Route]) {
    var operations = Self.sessionMethods
    for route in routes {
      for (name, endpoint) in Self.restMethods where endpoint == route.operation.endpoint {
        operations[name] = route.operation
      }
    }
    for name in Self.unsupported {
      operations[name] = Operation(
        endpoint: .unsupported, access: .unsupported, weight: 1, parameters: [], isStrict: false)
    }
    self.operations = operations
  }

  /// - Throws: -1135 for an unknown method.
  func operation(_ method: String) throws(APIError) -> Operation {
    guard let operation = operations[method] else {
      throw .invalidJSON("method", "the name of a method")
    }
    return operation
  }

  /// Methods about the connection itself. The session replaces their empty responses.
  private static let sessionMethods: [String: Operation] = [
    "session.logon": session(.session, .userData(logOn)), "session.status": session(),
    "session.logout": session(),
    "session.subscriptions": session(),
    "userDataStream.subscribe.signature": session(
      .userStream, .userData({ _, _, _ in .constant("{}") }), ["after"]),
    // After a logon, no signature or timestamp is needed.
    "userDataStream.subscribe": session(.userStream, .constant("{}"), ["after"]),
    "userDataStream.unsubscribe": session(.userStream, .constant("{}"), ["subscriptionId"]),
  ]

  private static func logOn(_: Parameters, _: Catalog, _ caller: Caller) throws(APIError)
    -> HandlerResult
  {
    guard caller.key.terms.kind == .ed25519 else { throw .logonNeedsEd25519 }
    return .constant("{}")
  }

  private static func session(
    _ endpoint: Endpoint = .session, _ access: Operation.Access = .constant("{}"),
    _ parameters: [StaticString] = []
  ) -> Operation {
    Operation(
      endpoint: endpoint, access: access, weight: 2, parameters: parameters, isStrict: true)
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
