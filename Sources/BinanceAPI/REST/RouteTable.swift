// RouteTable: all known paths, including unsupported ones, with their weights and parameters.
//
// The parameters follow Binance's documentation, so real clients are not rejected for unknown
// parameters.
// Not here: variable weights (Frame/Weight), endpoint behaviour (Handlers).

import Gateway

/// Finds the route of a request.
public struct RouteTable: Sendable {
  /// The routes that share a path.
  struct Place: Sendable {
    let routes: [Route]
    /// Whether the path is public and readable from any origin.
    let isOpenData: Bool

    /// The methods for the `Allow` header.
    var methods: [String] {
      routes.flatMap { $0.method == "GET" ? ["GET", "HEAD"] : [$0.method] }
    }

    /// - Throws: 405 if the path does not support `method`.
    func route(_ method: String) throws(APIError) -> Route {
      guard let route = routes.first(where: { $0.method == method || $0.method == "*" }) else {
        throw .wrongMethod
      }
      return route
    }
  }

  private let places: [String: Place]

  /// The table of all known routes.
  public static let standard = RouteTable(
    general + market + trading + lists + account + listening + sapi + own + elsewhere)

  init(_ routes: [Route]) {
    places = Dictionary(grouping: routes, by: \.path).mapValues { routes in
      Place(
        routes: routes, isOpenData: routes.contains { $0.operation.endpoint.isOpenData })
    }
  }

  /// `nil` for an unknown path.
  func place(_ path: String) -> Place? { places[path] }

  /// All routes, in no particular order.
  var all: [Route] { places.values.flatMap(\.routes) }
}

private let general: [Route] = [
  Route("GET", "/api/v3/ping", .ping),
  Route("GET", "/api/v3/time", .time),
  Route(
    "GET", "/api/v3/exchangeInfo", .exchangeInfo, weight: 20,
    ["symbol", "symbols", "permissions", "showPermissionSets", "symbolStatus"]),
]

private let market: [Route] = [
  Route("GET", "/api/v3/depth", .depth, weight: 5, ["symbol", "limit", "symbolStatus"]),
  Route("GET", "/api/v3/trades", .trades, weight: 25, ["symbol", "limit"]),
  Route(
    "GET", "/api/v3/historicalTrades", .historicalTrades, weight: 25, ["symbol", "limit", "fromId"]),
  Route(
    "GET", "/api/v3/aggTrades", .aggTrades, weight: 4,
    ["symbol", "fromId", "startTime", "endTime", "limit"]),
  Route("GET", "/api/v3/klines", .klines, weight: 2, candleParameters),
  Route("GET", "/api/v3/uiKlines", .uiKlines, weight: 2, candleParameters),
  Route("GET", "/api/v3/avgPrice", .avgPrice, weight: 2, ["symbol"]),
  Route(
    "GET", "/api/v3/ticker/24hr", .ticker24h, weight: 2,
    ["symbol", "symbols", "type", "symbolStatus"]),
  Route(
    "GET", "/api/v3/ticker/price", .tickerPrice, weight: 2, ["symbol", "symbols", "symbolStatus"]),
  Route(
    "GET", "/api/v3/ticker/bookTicker", .bookTicker, weight: 2,
    ["symbol", "symbols", "symbolStatus"]),
  Route(
    "GET", "/api/v3/ticker", .tickerWindow, weight: 4,
    ["symbol", "symbols", "windowSize", "type", "symbolStatus"]),
  Route(
    "GET", "/api/v3/ticker/tradingDay", .tradingDay, weight: 4,
    ["symbol", "symbols", "timeZone", "type", "symbolStatus"]),
]

private let candleParameters: [StaticString] = [
  "symbol", "interval", "startTime", "endTime", "timeZone", "limit",
]

private let orderParameters: [StaticString] =
  ["symbol", "side", "quantity", "quoteOrderQty", "newOrderRespType", "selfTradePreventionMode"]
  + LegNames.order.all

private let trading: [Route] = [
  Route("POST", "/api/v3/order", .newOrder, .trade, orderParameters),
  Route(
    "POST", "/api/v3/order/test", .testOrder, .trade, orderParameters + ["computeCommissionRates"]),
  Route(
    "DELETE", "/api/v3/order", .cancelOrder, .trade,
    ["symbol", "orderId", "origClientOrderId", "newClientOrderId", "cancelRestrictions"]),
  Route("DELETE", "/api/v3/openOrders", .cancelOpenOrders, .trade, ["symbol"]),
  Route(
    "POST", "/api/v3/order/cancelReplace", .cancelReplace, .trade,
    orderParameters + [
      "cancelReplaceMode", "cancelNewClientOrderId", "cancelOrigClientOrderId", "cancelOrderId",
      "cancelRestrictions", "orderRateLimitExceededMode",
    ]),
  Route(
    "PUT", "/api/v3/order/amend/keepPriority", .amendOrder, .trade, weight: Weight.amendment,
    ["symbol", "orderId", "origClientOrderId", "newClientOrderId", "newQty"]),
]

private let listParameters: [StaticString] = [
  "symbol", "listClientOrderId", "newOrderRespType", "selfTradePreventionMode",
]
private let workingParameters: [StaticString] =
  listParameters + ["workingSide", "workingQuantity", "pendingSide", "pendingQuantity"]
  + LegNames.working.plain
private let pendingPairParameters: [StaticString] =
  workingParameters + LegNames.pendingAbove.all + LegNames.pendingBelow.all

private let lists: [Route] = [
  Route(
    "POST", "/api/v3/orderList/oco", .newOCO, .trade,
    listParameters + ["side", "quantity"] + LegNames.above.all + LegNames.below.all),
  Route(
    "POST", "/api/v3/orderList/oto", .newOTO, .trade, workingParameters + LegNames.pending.all),
  Route("POST", "/api/v3/orderList/otoco", .newOTOCO, .trade, pendingPairParameters),
  Route(
    "POST", "/api/v3/orderList/opo", .newOPO, .trade, workingParameters + LegNames.pending.all),
  Route("POST", "/api/v3/orderList/opoco", .newOPOCO, .trade, pendingPairParameters),
  Route(
    "POST", "/api/v3/order/oco", .oldOCO, .trade,
    listParameters + [
      "side", "quantity", "price", "limitClientOrderId", "limitStrategyId", "limitStrategyType",
      "limitIcebergQty", "trailingDelta", "stopClientOrderId", "stopPrice", "stopStrategyId",
      "stopStrategyType", "stopLimitPrice", "stopIcebergQty", "stopLimitTimeInForce",
    ]),
  Route(
    "DELETE", "/api/v3/orderList", .cancelOrderList, .trade,
    ["symbol", "orderListId", "listClientOrderId", "newClientOrderId"]),
  Route(
    "GET", "/api/v3/orderList", .queryOrderList, .userData, weight: 4,
    ["orderListId", "origClientOrderId"]),
  Route(
    "GET", "/api/v3/allOrderList", .allOrderLists, .userData, weight: 20,
    ["fromId", "startTime", "endTime", "limit"]),
  Route("GET", "/api/v3/openOrderList", .openOrderLists, .userData, weight: 6),
]

private let account: [Route] = [
  Route(
    "GET", "/api/v3/order", .queryOrder, .userData, weight: 4,
    ["symbol", "orderId", "origClientOrderId"]),
  Route("GET", "/api/v3/openOrders", .openOrders, .userData, weight: 6, ["symbol"]),
  Route(
    "GET", "/api/v3/allOrders", .allOrders, .userData, weight: 20,
    ["symbol", "orderId", "startTime", "endTime", "limit"]),
  Route(
    "GET", "/api/v3/myTrades", .myTrades, .userData, weight: 20,
    ["symbol", "orderId", "startTime", "endTime", "fromId", "limit"]),
  Route("GET", "/api/v3/account", .account, .userData, weight: 20, ["omitZeroBalances"]),
  Route(
    "GET", "/api/v3/account/commission", .accountCommission, .userData, weight: 20, ["symbol"]),
  Route("GET", "/api/v3/rateLimit/order", .rateLimitOrder, .userData, weight: 40),
  Route(
    "GET", "/api/v3/myPreventedMatches", .preventedMatches, .userData, weight: 2,
    ["symbol", "preventedMatchId", "orderId", "fromPreventedMatchId", "limit"]),
  Route(
    "GET", "/api/v3/order/amendments", .amendments, .userData, weight: 4,
    ["symbol", "orderId", "fromExecutionId", "limit"]),
  Route("GET", "/api/v3/myFilters", .myFilters, .userData, weight: 40, ["symbol"]),
]

/// Clients from before 2026 use either version of the path.
private let listening: [Route] = ["/api/v3/userDataStream", "/api/v1/userDataStream"].flatMap {
  [
    Route("POST", $0, .startListening, .key, weight: 2),
    Route("PUT", $0, .extendListening, .key, weight: 2, ["listenKey"]),
    Route("DELETE", $0, .endListening, .key, weight: 2, ["listenKey"]),
  ]
}

private let historyParameters: [StaticString] = [
  "coin", "status", "startTime", "endTime", "offset", "limit",
]

/// Routes outside the trading API. They ignore unknown parameters, because clients send many that
/// do not apply to spot trading.
private let sapi: [Route] = [
  Route("GET", "/sapi/v1/system/status", .systemStatus),
  Route("GET", "/sapi/v1/capital/config/getall", .allCoins, .userData, weight: 10),
  Route("GET", "/sapi/v1/margin/allPairs", .marginPairs, .none, ["symbol"]),
  Route("GET", "/sapi/v1/margin/isolated/allPairs", .marginPairs, .userData, ["symbol"]),
  Route("GET", "/sapi/v1/asset/tradeFee", .tradeFee, .userData, ["symbol"]),
  Route("GET", "/sapi/v1/account/apiRestrictions", .apiRestrictions, .userData),
  Route("GET", "/sapi/v1/account/status", .accountStatus, .userData),
  Route("GET", "/sapi/v1/account/apiTradingStatus", .apiTradingStatus, .userData),
  Route("GET", "/sapi/v1/bnbBurn", .discountSwitch, .userData),
  Route(
    "POST", "/sapi/v1/bnbBurn", .setDiscountSwitch, .trade, ["spotBNBBurn", "interestBNBBurn"]),
  Route("GET", "/sapi/v1/spot/delist-schedule", .delistSchedule),
  Route(
    "GET", "/sapi/v1/capital/deposit/hisrec", .depositHistory, .userData,
    historyParameters + ["txId", "includeSource"]),
  Route(
    "GET", "/sapi/v1/capital/withdraw/history", .withdrawHistory, .userData,
    historyParameters + ["withdrawOrderId", "idList"]),
  Route(
    "GET", "/sapi/v1/capital/deposit/address", .depositAddress, .userData, weight: 10,
    ["coin", "network", "amount"]),
  Route(
    "POST", "/sapi/v1/capital/withdraw/apply", .withdraw, .userData, weight: 20,
    [
      "coin", "network", "address", "addressTag", "amount", "withdrawOrderId",
      "transactionFeeFlag", "walletType", "name",
    ]),
  Route("GET", "/sapi/v1/capital/withdraw/address/list", .payees, .userData, weight: 10),
  Route("GET", "/sapi/v1/capital/withdraw/quota", .withdrawalQuota, .userData, weight: 10),
  Route(
    "POST", "/sapi/v3/asset/getUserAsset", .userAssets, .userData, weight: 5,
    ["asset", "needBtcValuation"]),
  Route(
    "POST", "/sapi/v1/asset/get-funding-asset", .fundingAssets, .userData,
    ["asset", "needBtcValuation"]),
  Route(
    "GET", "/sapi/v1/asset/wallet/balance", .walletBalance, .userData, weight: 60, ["quoteAsset"]),
  Route("GET", "/sapi/v1/asset/assetDetail", .assetDetail, .userData, ["asset"]),
]

private let pastParameters: [StaticString] = [
  "symbol", "side", "startTime", "endTime", "before", "limit",
]

/// Castle's extensions. The countdown uses the name from Binance Futures.
private let own: [Route] = [
  Route(
    "POST", "/castle/v1/countdownCancelAll", .countdownCancelAll, .trade,
    ["symbol", "countdownTime"]),
  Route("GET", "/castle/v1/openapi.json", .openAPI),
  Route(
    "GET", "/castle/v1/orders", .pastOrders, .userData, weight: 20, pastParameters + ["status"]),
  Route("GET", "/castle/v1/trades", .pastTrades, .userData, weight: 20, pastParameters),
]

private func unsupported(_ method: String, _ paths: [String]) -> [Route] {
  paths.map { Route(method, $0, .unsupported) }
}

private let elsewhere: [Route] =
  [
    Route("GET", "/fapi/v1/exchangeInfo", .noSymbols),
    Route("GET", "/dapi/v1/exchangeInfo", .noSymbols),
    // Matches all other methods.
    Route("*", "/api/v3/userDataStream", .retired),
  ]
  + unsupported(
    "POST",
    ["/api/v3/sor/order", "/api/v3/sor/order/test"])
  + unsupported(
    "GET",
    [
      "/api/v3/executionRules", "/api/v3/historicalBlockTrades", "/api/v3/referencePrice",
      "/api/v3/referencePrice/calculation", "/api/v3/myAllocations",
      "/sapi/v1/accountSnapshot",
    ])
