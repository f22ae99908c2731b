// Endpoints: dispatches each endpoint to its handler.
//
// Not here: common checks (CallFrame), market data (MarketRoutes).

import Gateway
import Market

extension CallFrame {
  func draft(
    _ endpoint: Endpoint, _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller?
  ) throws(APIError) -> Draft {
    switch endpoint {
    case .ping, .userStream: return .constant("{}")
    case .session:
      if let caller, caller.key.terms.kind != .ed25519 { throw .logonNeedsEd25519 }
      return .constant("{}")
    case .time: return general.time(parameters)
    case .openAPI: return .respond(Response(body: OpenAPIDocument.standard))
    case .exchangeInfo: return try general.exchangeInfo(parameters, catalog)
    case .noSymbols: return .constant("{\"symbols\":[]}")
    case .systemStatus: return general.systemStatus(parameters, catalog)
    case .marginPairs, .delistSchedule: return .constant("[]")
    default: break
    }
    guard let caller else { throw .unexpected }
    return try own(endpoint, parameters, catalog, caller)
  }

  private func own(
    _ endpoint: Endpoint, _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> Draft {
    switch endpoint {
    case .newOrder: try Orders.place(parameters, catalog, caller)
    case .testOrder: try Orders.test(parameters, catalog, caller)
    case .cancelOrder: try Orders.cancel(parameters, catalog, caller)
    case .cancelOpenOrders: try Orders.cancelAll(parameters, catalog, caller)
    case .cancelReplace: try OrderChanges.replace(parameters, catalog, caller)
    case .amendOrder: try OrderChanges.amend(parameters, catalog, caller)
    case .newOCO: try OrderLists.place(.oco, parameters, catalog, caller)
    case .newOTO: try OrderLists.place(.oto, parameters, catalog, caller)
    case .newOTOCO: try OrderLists.place(.otoco, parameters, catalog, caller)
    case .newOPO: try OrderLists.place(.opo, parameters, catalog, caller)
    case .newOPOCO: try OrderLists.place(.opoco, parameters, catalog, caller)
    case .oldOCO: try OrderLists.place(nil, parameters, catalog, caller)
    case .cancelOrderList: try OrderLists.cancel(parameters, catalog, caller)
    case .countdownCancelAll: try Orders.countDown(parameters, catalog, caller)
    case .queryOrderList: try OrderListQueries.list(parameters, catalog, caller)
    case .openOrderLists: OrderListQueries.open(parameters, caller)
    case .allOrderLists: try OrderListQueries.all(parameters, caller)
    case .preventedMatches: try OrderListQueries.preventedMatches(parameters, catalog, caller)
    case .amendments: try OrderListQueries.amendments(parameters, catalog, caller)
    case .myFilters: try AccountQueries.filters(parameters, catalog)
    case .queryOrder: try OrderQueries.order(parameters, catalog, caller)
    case .openOrders: try OrderQueries.openOrders(parameters, catalog, caller)
    case .allOrders: try OrderQueries.allOrders(parameters, catalog, caller)
    case .myTrades: try OrderQueries.trades(parameters, catalog, caller)
    case .pastOrders: try HistoryQueries.orders(parameters, catalog, caller)
    case .pastTrades: try HistoryQueries.trades(parameters, catalog, caller)
    case .account: try AccountQueries.account(parameters, caller)
    case .accountCommission: try AccountQueries.commission(parameters, catalog, caller)
    case .rateLimitOrder: AccountQueries.orderCounts(parameters, caller)
    case .allCoins: Coins.all(caller)
    case .withdraw: try Capital.withdraw(parameters, catalog, caller)
    case .payees: try Capital.payees(catalog, caller)
    case .withdrawalQuota: try Capital.quota(catalog, caller)
    case .depositAddress: try Capital.depositAddress(parameters, catalog, caller)
    case .tradeFee: try SAPI.tradeFees(parameters, catalog, caller)
    case .apiRestrictions: SAPI.restrictions(caller)
    case .discountSwitch: SAPI.discount(caller)
    case .setDiscountSwitch: try SAPI.setDiscount(parameters, caller)
    case .accountStatus: SAPI.accountStatus(caller, catalog)
    case .apiTradingStatus: SAPI.tradingStatus(parameters)
    case .depositHistory: try FundsHistory(parameters, caller).deposits()
    case .withdrawHistory: try FundsHistory(parameters, caller).withdrawals()
    case .userAssets: try Wallet.assets(parameters, catalog, caller)
    case .fundingAssets: .constant("[]")
    case .walletBalance: try Wallet.worth(parameters, catalog, caller)
    case .assetDetail: try Wallet.details(parameters, catalog, caller)
    default: throw .unexpected
    }
  }
}
