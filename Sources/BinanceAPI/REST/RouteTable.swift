// RouteTable: the table of the REST API: method, path, security, handler, weight and parameters
// of every route, including unsupported ones.
//
// The parameters follow Binance's documentation, so real clients are not rejected for unknown
// parameters.
// Not here: variable weights (Weight), endpoint behaviour (Handlers).

import Gateway

/// The routes of the REST API. Paths are absolute.
enum RouteTable {
  static let all = [
    general, market, trading, lists, account, listenKeys, sapi, subAccounts, absentHistories,
    extensions, unavailable,
  ]
  .flatMap { $0 }

  static let router = Router(all)
}

private let general: [Route] = [
  Route("GET", "/api/v3/ping", .ping, .constant("{}")),
  Route("GET", "/api/v3/time", .time, .open(GeneralEndpoints.time)),
  Route(
    "GET", "/api/v3/exchangeInfo", .exchangeInfo, .open(GeneralEndpoints.exchangeInfo), weight: 20,
    ["symbol", "symbols", "permissions", "showPermissionSets", "symbolStatus"]),
]

private let market: [Route] = [
  Route(
    "GET", "/api/v3/depth", .depth, .market(MarketRoutes.depth), weight: 5,
    ["symbol", "limit", "symbolStatus"]),
  Route(
    "GET", "/api/v3/trades", .trades, .market(MarketRoutes.recentTrades), weight: 25,
    ["symbol", "limit"]),
  Route(
    "GET", "/api/v3/historicalTrades", .historicalTrades, .market(MarketRoutes.historicalTrades),
    weight: 25, ["symbol", "limit", "fromId"]),
  Route(
    "GET", "/api/v3/aggTrades", .aggTrades, .market(MarketRoutes.aggregateTrades), weight: 4,
    ["symbol", "fromId", "startTime", "endTime", "limit"]),
  Route(
    "GET", "/api/v3/klines", .klines, .market(MarketRoutes.candles), weight: 2, candleParameters),
  Route(
    "GET", "/api/v3/uiKlines", .uiKlines, .market(MarketRoutes.candles), weight: 2, candleParameters
  ),
  Route(
    "GET", "/api/v3/avgPrice", .avgPrice, .market(MarketRoutes.averagePrice), weight: 2, ["symbol"]),
  Route(
    "GET", "/api/v3/ticker/24hr", .ticker24h, .market(MarketTickers.day), weight: 2,
    ["symbol", "symbols", "type", "symbolStatus"]),
  Route(
    "GET", "/api/v3/ticker/price", .tickerPrice, .market(MarketTickers.prices), weight: 2,
    ["symbol", "symbols", "symbolStatus"]),
  Route(
    "GET", "/api/v3/ticker/bookTicker", .bookTicker, .market(MarketTickers.books), weight: 2,
    ["symbol", "symbols", "symbolStatus"]),
  Route(
    "GET", "/api/v3/ticker", .tickerWindow, .market(MarketTickers.window), weight: 4,
    ["symbol", "symbols", "windowSize", "type", "symbolStatus"]),
  Route(
    "GET", "/api/v3/ticker/tradingDay", .tradingDay, .market(MarketTickers.tradingDay), weight: 4,
    ["symbol", "symbols", "timeZone", "type", "symbolStatus"]),
  Route(
    "GET", "/api/v3/executionRules", .executionRules, .market(ExecutionRules.rules), weight: 2,
    ["symbol", "symbols", "symbolStatus"]),
  Route(
    "GET", "/api/v3/referencePrice", .referencePrice, .market(ExecutionRules.referencePrice),
    weight: 2, ["symbol"]),
  Route(
    "GET", "/api/v3/referencePrice/calculation", .referenceCalculation,
    .market(ExecutionRules.calculation), weight: 2, ["symbol", "symbolStatus"]),
]

private let candleParameters: [ParameterName] = [
  "symbol", "interval", "startTime", "endTime", "timeZone", "limit",
]

private let orderParameters = CommandBuilder.orderParameters

private let trading: [Route] = [
  Route("POST", "/api/v3/order", .newOrder, .trade(Orders.place), orderParameters),
  Route(
    "POST", "/api/v3/order/test", .testOrder, .trade(Orders.test),
    orderParameters + ["computeCommissionRates"]),
  Route(
    "DELETE", "/api/v3/order", .cancelOrder, .trade(Orders.cancel),
    CommandBuilder.cancelParameters),
  Route("DELETE", "/api/v3/openOrders", .cancelOpenOrders, .trade(Orders.cancelAll), ["symbol"]),
  Route(
    "POST", "/api/v3/order/cancelReplace", .cancelReplace, .trade(OrderChanges.replace),
    orderParameters + [
      "cancelReplaceMode", "cancelNewClientOrderId", "cancelOrigClientOrderId", "cancelOrderId",
      "cancelRestrictions", "orderRateLimitExceededMode",
    ]),
  Route(
    "PUT", "/api/v3/order/amend/keepPriority", .amendOrder, .trade(OrderChanges.amend),
    weight: Weight.amendment,
    ["symbol", "orderId", "origClientOrderId", "newClientOrderId", "newQty"]),
]

private let listParameters: [ParameterName] = [
  "symbol", "listClientOrderId", "newOrderRespType", "selfTradePreventionMode",
]
private let workingParameters: [ParameterName] =
  listParameters + ["workingSide", "workingQuantity", "pendingSide", "pendingQuantity"]
  + LegNames.working.plain
private let pendingPairParameters: [ParameterName] =
  workingParameters + LegNames.pendingAbove.all + LegNames.pendingBelow.all

private let lists: [Route] = [
  Route(
    "POST", "/api/v3/orderList/oco", .newOCO, .trade(OrderLists.place(.oco)),
    listParameters + ["side", "quantity"] + LegNames.above.all + LegNames.below.all),
  Route(
    "POST", "/api/v3/orderList/oto", .newOTO, .trade(OrderLists.place(.oto)),
    workingParameters + LegNames.pending.all),
  Route(
    "POST", "/api/v3/orderList/otoco", .newOTOCO, .trade(OrderLists.place(.otoco)),
    pendingPairParameters),
  Route(
    "POST", "/api/v3/orderList/opo", .newOPO, .trade(OrderLists.place(.opo)),
    workingParameters + LegNames.pending.all),
  Route(
    "POST", "/api/v3/orderList/opoco", .newOPOCO, .trade(OrderLists.place(.opoco)),
    pendingPairParameters),
  Route(
    "POST", "/api/v3/order/oco", .legacyOCO, .trade(OrderLists.placeLegacyOCO),
    listParameters + [
      "side", "quantity", "price", "limitClientOrderId", "limitStrategyId", "limitStrategyType",
      "limitIcebergQty", "trailingDelta", "stopClientOrderId", "stopPrice", "stopStrategyId",
      "stopStrategyType", "stopLimitPrice", "stopIcebergQty", "stopLimitTimeInForce",
    ]),
  Route(
    "DELETE", "/api/v3/orderList", .cancelOrderList, .trade(OrderLists.cancel),
    ["symbol", "orderListId", "listClientOrderId", "newClientOrderId"]),
  Route(
    "GET", "/api/v3/orderList", .queryOrderList, .userData(OrderListQueries.list), weight: 4,
    ["orderListId", "origClientOrderId"]),
  Route(
    "GET", "/api/v3/allOrderList", .allOrderLists, .userData(OrderListQueries.all), weight: 20,
    ["fromId", "startTime", "endTime", "limit"]),
  Route(
    "GET", "/api/v3/openOrderList", .openOrderLists, .userData(OrderListQueries.open), weight: 6),
]

private let account: [Route] = [
  Route(
    "GET", "/api/v3/order", .queryOrder, .userData(OrderQueries.order), weight: 4,
    ["symbol", "orderId", "origClientOrderId"]),
  Route(
    "GET", "/api/v3/openOrders", .openOrders, .userData(OrderQueries.openOrders), weight: 6,
    ["symbol"]),
  Route(
    "GET", "/api/v3/allOrders", .allOrders, .userData(OrderQueries.allOrders), weight: 20,
    ["symbol", "orderId", "startTime", "endTime", "limit"]),
  Route(
    "GET", "/api/v3/myTrades", .myTrades, .userData(OrderQueries.trades), weight: 20,
    ["symbol", "orderId", "startTime", "endTime", "fromId", "limit"]),
  Route(
    "GET", "/api/v3/account", .account, .userData(AccountQueries.account), weight: 20,
    ["omitZeroBalances"]),
  Route(
    "GET", "/api/v3/account/commission", .accountCommission, .userData(AccountQueries.commission),
    weight: 20, ["symbol"]),
  Route(
    "GET", "/api/v3/rateLimit/order", .rateLimitOrder, .userData(AccountQueries.orderCounts),
    weight: 40),
  Route(
    "GET", "/api/v3/myPreventedMatches", .preventedMatches,
    .userData(OrderListQueries.preventedMatches), weight: 2,
    ["symbol", "preventedMatchId", "orderId", "fromPreventedMatchId", "limit"]),
  Route(
    "GET", "/api/v3/order/amendments", .amendments, .userData(OrderListQueries.amendments),
    weight: 4,
    ["symbol", "orderId", "fromExecutionId", "limit"]),
  Route(
    "GET", "/api/v3/myFilters", .myFilters, .userData(AccountQueries.filters), weight: 40,
    ["symbol"]),
]

/// The listen key routes. Clients from before 2026 use either the v1 or the v3 path.
private let listenKeys: [Route] = ["/api/v3/userDataStream", "/api/v1/userDataStream"].flatMap {
  [
    Route("POST", $0, .startListening, .key(ListenKeyRoutes.create), weight: 2),
    Route("PUT", $0, .extendListening, .key(ListenKeyRoutes.keepAlive), weight: 2, ["listenKey"]),
    Route("DELETE", $0, .endListening, .key(ListenKeyRoutes.close), weight: 2, ["listenKey"]),
  ]
}

private let historyParameters: [ParameterName] = [
  "coin", "status", "startTime", "endTime", "offset", "limit",
]

/// Routes outside the trading API. They ignore unknown parameters, because clients send many that
/// do not apply to spot trading.
private let sapi: [Route] = [
  Route("GET", "/sapi/v1/system/status", .systemStatus, .open(GeneralEndpoints.systemStatus)),
  Route("GET", "/sapi/v1/capital/config/getall", .allCoins, .userData(Coins.all), weight: 10),
  Route("GET", "/sapi/v1/margin/allPairs", .marginPairs, .constant("[]"), ["symbol"]),
  Route(
    "GET", "/sapi/v1/margin/isolated/allPairs", .marginPairs, .userData(SAPI.emptyList), ["symbol"]),
  Route("GET", "/sapi/v1/asset/tradeFee", .tradeFee, .userData(SAPI.tradeFees), ["symbol"]),
  Route("GET", "/sapi/v1/account/apiRestrictions", .apiRestrictions, .userData(SAPI.restrictions)),
  Route("GET", "/sapi/v1/account/status", .accountStatus, .userData(SAPI.accountStatus)),
  Route(
    "GET", "/sapi/v1/account/apiTradingStatus", .apiTradingStatus, .userData(SAPI.tradingStatus)),
  Route("GET", "/sapi/v1/bnbBurn", .discountSwitch, .userData(SAPI.discount)),
  Route(
    "POST", "/sapi/v1/bnbBurn", .setDiscountSwitch, .trade(SAPI.setDiscount),
    ["spotBNBBurn", "interestBNBBurn"]),
  Route("GET", "/sapi/v1/spot/delist-schedule", .delistSchedule, .open(SAPI.delistSchedule)),
  Route(
    "GET", "/sapi/v1/capital/deposit/hisrec", .depositHistory, .userData(FundsHistory.deposits),
    historyParameters + ["txId", "includeSource"]),
  Route(
    "GET", "/sapi/v1/capital/withdraw/history", .withdrawHistory,
    .userData(FundsHistory.withdrawals),
    historyParameters + ["withdrawOrderId", "idList"]),
  Route(
    "GET", "/sapi/v1/fiat/orders", .fiatOrders, .userData(FiatOrders.list),
    ["transactionType", "beginTime", "endTime", "page", "rows"]),
  Route(
    "GET", "/sapi/v1/capital/deposit/address", .depositAddress, .userData(Capital.depositAddress),
    weight: 10,
    ["coin", "network", "amount"]),
  Route(
    "POST", "/sapi/v1/capital/withdraw/apply", .withdraw, .userData(Capital.withdraw), weight: 20,
    [
      "coin", "network", "address", "addressTag", "amount", "withdrawOrderId",
      "transactionFeeFlag", "walletType", "name",
    ]),
  Route(
    "GET", "/sapi/v1/capital/withdraw/address/list", .payees, .userData(Capital.payees), weight: 10),
  Route(
    "GET", "/sapi/v1/capital/withdraw/quota", .withdrawalQuota, .userData(Capital.quota), weight: 10
  ),
  Route(
    "POST", "/sapi/v3/asset/getUserAsset", .userAssets, .userData(Wallet.assets), weight: 5,
    ["asset", "needBtcValuation"]),
  Route(
    "POST", "/sapi/v1/asset/get-funding-asset", .fundingAssets, .userData(SAPI.emptyList),
    ["asset", "needBtcValuation"]),
  Route(
    "GET", "/sapi/v1/asset/wallet/balance", .walletBalance, .userData(Wallet.balance), weight: 60,
    ["quoteAsset"]),
  Route("GET", "/sapi/v1/asset/assetDetail", .assetDetail, .userData(Wallet.details), ["asset"]),
]

private let transferParameters: [ParameterName] = ["asset", "amount", "clientTranId"]
private let transferHistoryParameters: [ParameterName] = [
  "asset", "startTime", "endTime", "page", "limit",
]

/// A transfer weighs much, because its id is stored for ever.
private let subAccounts: [Route] = [
  Route(
    "GET", "/sapi/v1/sub-account/list", .subAccounts, .userData(SubAccounts.list), weight: 20,
    ["email", "isFreeze", "page", "limit"]),
  Route(
    "GET", "/sapi/v3/sub-account/assets", .subAccountAssetsV3,
    .userData(SubAccounts.assets(version: 3)), weight: 20, ["email"]),
  Route(
    "GET", "/sapi/v4/sub-account/assets", .subAccountAssets,
    .userData(SubAccounts.assets(version: 4)), weight: 20, ["email"]),
  Route(
    "POST", "/sapi/v1/sub-account/universalTransfer", .subAccountTransfer,
    .userData(SubAccounts.transfer), weight: 100,
    transferParameters + ["fromEmail", "toEmail", "fromAccountType", "toAccountType"]),
  Route(
    "POST", "/sapi/v1/sub-account/transfer/subToMaster", .transferToMain,
    .userData(SubAccounts.transferToMain), weight: 100, transferParameters),
  Route(
    "GET", "/sapi/v1/sub-account/universalTransfer", .universalTransfers,
    .userData(SubAccountHistory.universal), weight: 100,
    transferHistoryParameters + ["fromEmail", "toEmail", "clientTranId"]),
  Route(
    "GET", "/sapi/v1/sub-account/sub/transfer/history", .subAccountTransfers,
    .userData(SubAccountHistory.spot), weight: 100,
    transferHistoryParameters + ["fromEmail", "toEmail"]),
  Route(
    "GET", "/sapi/v1/sub-account/transfer/subUserHistory", .ownTransfers,
    .userData(SubAccountHistory.own), weight: 100, transferHistoryParameters + ["type"]),
]

private func empty(_ json: StaticString, _ paths: [String]) -> [Route] {
  let endpoint: Endpoint = json.description == "[]" ? .absentList : .absentHistory
  return paths.map {
    Route("GET", "/sapi/v1/" + $0, endpoint, .userData { _, _, _ in .constant(json) })
  }
}

/// The histories of products that Castle lacks. Portfolio trackers abandon their import if one of them fails.
private let absentHistories: [Route] = [
  empty(
    #"{"code":"000000","message":"success","data":[],"total":0,"success":true}"#,
    ["fiat/payments", "pay/transactions", "c2c/orderMatch/listUserOrderHistory"]),
  empty(#"{"list":[],"moreData":false}"#, ["convert/tradeFlow"]),
  empty(#"{"total":0,"userAssetDribblets":[]}"#, ["asset/dribblet"]),
  empty(
    #"{"rows":[],"total":0}"#,
    [
      "asset/assetDividend", "asset/transfer", "margin/interestHistory", "margin/borrow-repay",
      "simple-earn/flexible/history/rewardsRecord", "simple-earn/locked/history/rewardsRecord",
    ]),
  empty("[]", ["margin/myTrades"]),
].flatMap { $0 }

private let pastParameters: [ParameterName] = [
  "symbol", "side", "startTime", "endTime", "before", "limit",
]

/// Castle's extensions. The countdown and batches use the names from Binance Futures.
private let extensions: [Route] = [
  Route(
    "POST", "/castle/v1/countdownCancelAll", .countdownCancelAll, .trade(Orders.setCountdown),
    ["symbol", "countdownTime"]),
  Route(
    "POST", "/castle/v1/batchOrders", .batchOrders, .trade(OrderBatches.place),
    ["symbol", "batchOrders", "cancels", "cancelAll", "newOrderRespType"]),
  Route("GET", "/castle/v1/openapi.json", .openAPI, .open(GeneralEndpoints.openAPI)),
  Route(
    "GET", "/castle/v1/orders", .pastOrders, .userData(HistoryQueries.orders), weight: 20,
    pastParameters + ["status"]),
  Route(
    "GET", "/castle/v1/trades", .pastTrades, .userData(HistoryQueries.trades), weight: 20,
    pastParameters),
  Route(
    "GET", "/castle/v1/transfers", .pastTransfers, .userData(HistoryQueries.transfers), weight: 20,
    ["before", "limit"]),
  Route(
    "GET", "/castle/v1/export", .taxExport, .userData(HistoryQueries.export), weight: 100,
    ["startTime", "endTime", "after"]),
  Route("GET", "/castle/v1/feeTiers", .feeTiers, .open(FeeTiers.schedule)),
  Route(
    "GET", "/castle/v1/account/feeTier", .accountFeeTier, .userData(FeeTiers.standing), weight: 20),
  Route("GET", "/castle/v1/reserves", .reserves, .open(ReservesHandlers.summary), weight: 5),
  Route(
    "GET", "/castle/v1/reserves/proof", .reservesProof, .userData(ReservesHandlers.proof),
    weight: 20,
    ["accountId"]),
]

private func unsupported(_ method: String, _ paths: [String]) -> [Route] {
  paths.map { Route(method, $0, .unsupported, .unsupported) }
}

private let unavailable: [Route] =
  [
    Route("GET", "/fapi/v1/exchangeInfo", .noSymbols, .constant(#"{"symbols":[]}"#)),
    Route("GET", "/dapi/v1/exchangeInfo", .noSymbols, .constant(#"{"symbols":[]}"#)),
    // Matches all other methods.
    Route("*", "/api/v3/userDataStream", .retired, .retired),
  ]
  + unsupported(
    "POST",
    ["/api/v3/sor/order", "/api/v3/sor/order/test", "/sapi/v1/sub-account/transfer/subToSub"])
  + unsupported(
    "GET",
    ["/api/v3/historicalBlockTrades", "/api/v3/myAllocations", "/sapi/v1/accountSnapshot"])
