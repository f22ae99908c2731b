// SharedSchemas: the named schemas that responses refer to.
//
// Not here: each endpoint's response (ResponseSchemas).

import Gateway
import Schema

enum SharedSchemas {
  /// The schemas, in document order.
  static let all: KeyValuePairs<String, JSONSchema> = [
    "Error": .object(["code": .integer(), "msg": .text]),
    "RateLimit": .object([
      "rateLimitType": .text, "interval": .text, "intervalNum": .integer(), "limit": .integer(),
      "count?": .integer(),
    ]),
    "Filter": .object(["filterType": .text]),
    "Symbol": symbol,
    "SymbolRules": .object(["symbol": .text, "rules": .list(.shared("ExecutionRule"))]),
    "ExecutionRule": .object([
      "ruleType": .choice(["PRICE_RANGE"]), "bidLimitMultUp?": .decimal,
      "bidLimitMultDown?": .decimal, "askLimitMultUp?": .decimal, "askLimitMultDown?": .decimal,
    ]),
    "Ticker": ticker,
    "ProofLeaf": ReservesHandlers.leafSchema,
    "Price": .object(["symbol": .text, "price": .decimal]),
    "BookTicker": .object([
      "symbol": .text, "bidPrice": .decimal, "bidQty": .decimal, "askPrice": .decimal,
      "askQty": .decimal,
    ]),
    "Order": order,
    "PlacedOrder": placedOrder,
    "CancelledOrder": .object([
      "symbol": .text, "origClientOrderId": .text, "orderId": .integer(), "orderListId": .integer(),
      "clientOrderId": .text, "transactTime": .integer(), "price": .decimal, "origQty": .decimal,
      "executedQty": .decimal, "cummulativeQuoteQty": .decimal, "status": status, "type": type,
      "timeInForce": timeInForce, "side": side, "selfTradePreventionMode": .text,
    ]),
    "AmendedOrder": .object([
      "symbol": .text, "orderId": .integer(), "orderListId": .integer(), "origClientOrderId": .text,
      "clientOrderId": .text, "price": .decimal, "qty": .decimal, "executedQty": .decimal,
      "status": status, "type": type, "timeInForce": timeInForce, "side": side,
    ]),
    "OrderList": .object(list(reports: false)),
    "OrderListReport": .object(list(reports: true)),
    "ListStatus": .object([
      "orderListId": .integer(), "contingencyType": .text, "listOrderStatus": .text,
      "listClientOrderId": .text, "symbol": .text, "orders": legs,
    ]),
    "AccountTrade": .object([
      "symbol": .text, "id": .integer(), "orderId": .integer(), "orderListId": .integer(),
      "price": .decimal, "qty": .decimal, "quoteQty": .decimal, "commission": .decimal,
      "commissionAsset": .text, "time": .integer(), "isBuyer": .flag, "isMaker": .flag,
    ]),
    "PreventedMatch": .object([
      "symbol": .text, "preventedMatchId": .integer(), "takerOrderId": .integer(),
      "makerOrderId": .integer(), "tradeGroupId": .integer(), "selfTradePreventionMode": .text,
      "price": .decimal, "takerPreventedQuantity?": .decimal, "makerPreventedQuantity?": .decimal,
      "transactTime": .integer(),
    ]),
    "Amendment": .object([
      "symbol": .text, "orderId": .integer(), "executionId": .integer(), "origClientOrderId": .text,
      "newClientOrderId": .text, "origQty": .decimal, "newQty": .decimal, "time": .integer(),
    ]),
    "Account": .object([
      "makerCommission": .integer(), "takerCommission": .integer(), "buyerCommission": .integer(),
      "sellerCommission": .integer(), "canTrade": .flag, "canWithdraw": .flag, "canDeposit": .flag,
      "updateTime": .integer(), "accountType": .text,
      "balances": .list(.object(["asset": .text, "free": .decimal, "locked": .decimal])),
      "permissions": .list(.text), "uid": .integer(),
    ]),
    "Network": .object([
      "network": .text, "coin": .text, "isDefault": .flag, "depositEnable": .flag,
      "withdrawEnable": .flag, "withdrawFee": .decimal, "withdrawMin": .decimal,
      "withdrawMax": .decimal, "withdrawIntegerMultiple": .decimal, "minConfirm": .integer(),
      "addressRegex": .text, "memoRegex": .text,
    ]),
    "Rates": .object([
      "maker": .decimal, "taker": .decimal, "buyer?": .decimal, "seller?": .decimal,
    ]),
    "Discount": .object([
      "enabledForAccount": .flag, "enabledForSymbol": .flag, "discountAsset": .nullable(.text),
      "discount": .decimal,
    ]),
  ]

  private static let status = JSONSchema.choice(OrderStatus.allCases.map(\.text))
  private static let type = JSONSchema.choice(OrderType.allCases.map(\.text))
  private static let timeInForce = JSONSchema.choice(TimeInForce.allCases.map(\.text))
  private static let side = JSONSchema.choice(Side.allCases.map(\.text))

  private static let symbol = JSONSchema.object([
    "symbol": .text, "status": .choice(SymbolStatus.allPublished.map(\.text)), "baseAsset": .text,
    "baseAssetPrecision": .integer(), "quoteAsset": .text, "quoteAssetPrecision": .integer(),
    "orderTypes": .list(type), "icebergAllowed": .flag, "ocoAllowed": .flag, "otoAllowed": .flag,
    "opoAllowed": .flag, "quoteOrderQtyMarketAllowed": .flag, "allowTrailingStop": .flag,
    "cancelReplaceAllowed": .flag, "amendAllowed": .flag, "pegInstructionsAllowed": .flag,
    "isSpotTradingAllowed": .flag, "filters": .list(.shared("Filter")),
    "defaultSelfTradePreventionMode": .text, "allowedSelfTradePreventionModes": .list(.text),
    "auction?": .object([
      "reason": .text, "running": .flag, "startTime": .integer(), "endTime": .integer(),
    ]),
    "delistTime?": .integer(), "slippageLimit?": .decimal,
  ])

  private static let ticker = JSONSchema.object([
    "symbol": .text, "priceChange?": .decimal, "priceChangePercent?": .decimal,
    "weightedAvgPrice?": .decimal, "prevClosePrice?": .decimal, "lastPrice": .decimal,
    "lastQty?": .decimal, "bidPrice?": .decimal, "bidQty?": .decimal, "askPrice?": .decimal,
    "askQty?": .decimal, "openPrice": .decimal, "highPrice": .decimal, "lowPrice": .decimal,
    "volume": .decimal, "quoteVolume": .decimal, "openTime": .integer(), "closeTime": .integer(),
    "firstId": .integer(), "lastId": .integer(), "count": .integer(),
  ])

  private static let order = JSONSchema.object([
    "symbol": .text, "orderId": .integer(), "orderListId": .integer(), "clientOrderId": .text,
    "price": .decimal, "origQty?": .decimal, "executedQty": .decimal,
    "cummulativeQuoteQty": .decimal, "status": status, "timeInForce": timeInForce, "type": type,
    "side": side, "stopPrice": .decimal, "icebergQty": .decimal, "time": .integer(),
    "updateTime": .integer(), "isWorking": .flag, "workingTime": .integer(),
    "origQuoteOrderQty": .decimal, "selfTradePreventionMode": .text,
  ])

  /// An ACK response ends with `transactTime`, and a RESULT response ends before `fills`.
  private static let placedOrder = JSONSchema.object([
    "symbol": .text, "orderId": .integer(), "orderListId": .integer(), "clientOrderId": .text,
    "transactTime": .integer(), "price?": .decimal, "origQty?": .decimal, "executedQty?": .decimal,
    "origQuoteOrderQty?": .decimal, "cummulativeQuoteQty?": .decimal, "status?": status,
    "timeInForce?": timeInForce, "type?": type, "side?": side, "workingTime?": .integer(),
    "selfTradePreventionMode?": .text,
    "fills?": .list(
      .object([
        "price": .decimal, "qty": .decimal, "commission": .decimal, "commissionAsset": .text,
        "tradeId": .integer(),
      ])),
  ])

  private static let legs = JSONSchema.list(
    .object(["symbol": .text, "orderId": .integer(), "clientOrderId": .text]))

  private static func list(reports: Bool) -> KeyValuePairs<String, JSONSchema> {
    [
      "orderListId": .integer(), "contingencyType": .text, "listStatusType": .text,
      "listOrderStatus": .text, "listClientOrderId": .text, "transactionTime": .integer(),
      "symbol": .text, "orders": legs,
      reports ? "orderReports" : "orderReports?": .list(.shared("PlacedOrder")),
    ]
  }
}
