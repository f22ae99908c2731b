// ParameterSchemas: the schemas of the parameters in the route table.
//
// The legs of order lists use a single order's parameter names with a prefix, so the suffix
// determines the schema. The endpoint resolves ambiguous names.
// Not here: parsing (Parameters and the handlers).

import Gateway
import Market
import Schema

/// Looks up parameter schemas.
enum ParameterSchemas {
  /// Returns the schema of an endpoint's parameter, or `nil` if it has none.
  static func form(_ name: String, of endpoint: Endpoint) -> JSONSchema? {
    switch (name, endpoint) {
    case ("type", .ticker24h), ("type", .tickerWindow), ("type", .tradingDay):
      return .choice(["FULL", "MINI"])
    case ("status", .pastOrders): return .choice(OrderStatus.allCases.map(\.text))
    case ("type", .ownTransfers): return .integer(from: 1)
    default: break
    }
    if let form = named[name] { return form }
    let lower = name.lowercased()
    return endings.first { lower.hasSuffix($0.key) }?.value
  }

  private static let named: [String: JSONSchema] = [
    "symbol": .pattern("^[A-Z0-9._-]{1,50}$"),
    "symbols": .pattern("^\\[\"[A-Z0-9._-]{1,50}\"(,\"[A-Z0-9._-]{1,50}\")*\\]$"),
    "symbolStatus": .choice(SymbolStatus.allPublished.map(\.text)),
    "permissions": .text,
    "interval": .choice(Interval.allCases.map(\.name)),
    "windowSize": .pattern("^([1-5]?[0-9]m|1?[0-9]h|2[0-3]h|[1-7]d)$"),
    "timeZone": .pattern("^[+-]?[0-9]{1,2}(:[0-5][0-9])?$"),
    "limit": .integer(from: 1),
    "startTime": .integer(from: 0),
    "endTime": .integer(from: 0),
    "before": .pattern("^([0-9a-f]{40}|[0-9a-f]{42})$"),
    "countdownTime": .integer(from: 0),
    "batchOrders": .text,
    "cancels": .text,
    "cancelAll": .flag,
    "asset": .text,
    "coin": .text,
    "network": .text,
    "address": .text,
    "addressTag": .text,
    "amount": .decimal,
    "withdrawOrderId": .text,
    "idList": .text,
    "txId": .text,
    "includeSource": .flag,
    "name": .text,
    "transactionFeeFlag": .flag,
    "walletType": .integer(from: 0),
    "status": .integer(from: 0),
    "offset": .integer(from: 0),
    "quoteAsset": .text,
    "after": .integer(from: 0),
    "page": .integer(from: 1),
    "rows": .integer(from: 1),
    "beginTime": .integer(from: 0),
    "transactionType": .integer(from: 0),
    "isFreeze": .flag,
    "clientTranId": .pattern("^[!-~]{1,36}$"),
    "listenKey": .text,
    "showPermissionSets": .flag,
    "omitZeroBalances": .flag,
    "computeCommissionRates": .flag,
    "needBtcValuation": .flag,
    "spotBNBBurn": .flag,
    "interestBNBBurn": .flag,
    "newOrderRespType": .choice(["ACK", "RESULT", "FULL"]),
    "selfTradePreventionMode": .choice(SelfTradePrevention.allCases.map(\.text)),
    "cancelReplaceMode": .choice(["STOP_ON_FAILURE", "ALLOW_FAILURE", "ALL_OR_NOTHING"]),
    "cancelRestrictions": .choice(["ONLY_NEW", "ONLY_PARTIALLY_FILLED"]),
    "orderRateLimitExceededMode": .choice(["DO_NOTHING", "CANCEL_ONLY"]),
  ]

  /// Schemas by name suffix. The first match wins.
  private static let endings: KeyValuePairs<String, JSONSchema> = [
    "email": .text,
    "accounttype": .choice(["SPOT"]),
    "pegpricetype": .choice(PegPrice.allCases.compactMap(\.text)),
    "pegoffsettype": .choice(["PRICE_LEVEL"]),
    "pegoffsetvalue": .integer(from: 0),
    "timeinforce": .choice(TimeInForce.allCases.map(\.text)),
    "strategytype": .integer(from: 1_000_000),
    "trailingdelta": .integer(from: 1),
    "clientorderid": .pattern("^[a-zA-Z0-9_-]{1,36}$"),
    "id": .integer(from: 0),
    "type": .choice(OrderType.allCases.map(\.text)),
    "side": .choice(Side.allCases.map(\.text)),
    "price": .decimal,
    "quantity": .decimal,
    "qty": .decimal,
  ]
}
