// ResponseSchemas: the schema of each endpoint's successful response.
//
// The schemas are used to generate clients, and tests validate real responses against them.
// Not here: writing responses (Handlers), shared schemas (SharedSchemas).

import Gateway

extension Endpoint {
  /// The response schema; `nil` if the endpoint is not served over REST.
  var responseSchema: JSONSchema? {
    switch self {
    case .unsupported, .retired, .session, .userStream: nil
    default:
      publicResponse ?? orderResponse ?? accountResponse ?? walletResponse ?? subAccountResponse
    }
  }

  // MARK: Public endpoints

  private var publicResponse: JSONSchema? {
    switch self {
    case .ping, .absentHistory, .endListening, .extendListening: .object([:])
    case .startListening: .object(["listenKey": .text])
    case .time: .object(["serverTime": .integer()])
    case .exchangeInfo:
      .object([
        "timezone": .text, "serverTime": .integer(), "rateLimits": .list(.shared("RateLimit")),
        "exchangeFilters": .list(.shared("Filter")), "symbols": .list(.shared("Symbol")),
      ])
    case .openAPI: .object(["openapi": .text, "paths": .map(.object([:]))])
    case .reserves: ReservesHandlers.summarySchema
    case .reservesProof: ReservesHandlers.proofSchema
    case .feeTiers: FeeTiers.scheduleSchema
    case .accountFeeTier: FeeTiers.standingSchema
    case .systemStatus: .object(["status": .integer(), "msg": .text])
    case .noSymbols: .object(["symbols": .list(.shared("Symbol"))])
    case .marginPairs, .absentList: .list(.object([:]))
    case .delistSchedule: .list(.object(["delistTime": .integer(), "symbols": .list(.text)]))
    default: marketResponse
    }
  }

  private var marketResponse: JSONSchema? {
    switch self {
    case .depth:
      .object([
        "lastUpdateId": .integer(), "bids": .list(.list(.decimal)), "asks": .list(.list(.decimal)),
      ])
    case .trades, .historicalTrades:
      .list(
        .object([
          "id": .integer(), "price": .decimal, "qty": .decimal, "quoteQty": .decimal,
          "time": .integer(), "isBuyerMaker": .flag, "isBestMatch": .flag,
        ]))
    case .aggTrades:
      .list(
        .object([
          "a": .integer(), "p": .decimal, "q": .decimal, "f": .integer(), "l": .integer(),
          "T": .integer(), "m": .flag, "M": .flag,
        ]))
    case .klines, .uiKlines: .list(.list(.either([.integer(), .decimal])))
    case .avgPrice:
      .object(["mins": .integer(), "price": .decimal, "closeTime": .integer()])
    case .ticker24h, .tickerWindow, .tradingDay: Self.oneOrMore("Ticker")
    case .tickerPrice: Self.oneOrMore("Price")
    case .bookTicker: Self.oneOrMore("BookTicker")
    case .executionRules: .object(["symbolRules": .list(.shared("SymbolRules"))])
    case .referencePrice:
      .object(["symbol": .text, "referencePrice": .decimal, "timestamp": .integer()])
    case .referenceCalculation:
      .object([
        "symbol": .text,
        "calculationType": .choice([ExecutionRules.volumeWeighted, ExecutionRules.lastPrice]),
        "bucketCount?": .integer(), "bucketWidthMs?": .integer(),
      ])
    default: nil
    }
  }

  /// One symbol returns an object, and several return an array.
  private static func oneOrMore(_ name: String) -> JSONSchema {
    .either([.shared(name), .list(.shared(name))])
  }

  // MARK: Orders

  private var orderResponse: JSONSchema? {
    switch self {
    case .newOrder: .shared("PlacedOrder")
    case .testOrder:
      .object([
        "standardCommissionForOrder?": .shared("Rates"),
        "specialCommissionForOrder?": .shared("Rates"), "taxCommissionForOrder?": .shared("Rates"),
        "discount?": .shared("Discount"),
      ])
    case .cancelOrder: Self.cancelled
    case .cancelOpenOrders: .list(Self.cancelled)
    case .cancelReplace:
      .object([
        "cancelResult": .text, "newOrderResult": .text, "cancelResponse": Self.cancelled,
        "newOrderResponse": .shared("PlacedOrder"),
      ])
    case .batchOrders:
      .object([
        "cancels": .list(
          .either([.shared("CancelledOrder"), .shared("OrderListReport"), .shared("Error")])),
        "orders": .list(.either([.shared("PlacedOrder"), .shared("Error")])),
      ])
    case .amendOrder:
      .object([
        "transactTime": .integer(), "executionId": .integer(),
        "amendedOrder": .shared("AmendedOrder"), "listStatus?": .shared("ListStatus"),
      ])
    case .newOCO, .newOTO, .newOTOCO, .newOPO, .newOPOCO, .legacyOCO, .cancelOrderList:
      .shared("OrderListReport")
    case .queryOrderList: .shared("OrderList")
    case .openOrderLists, .allOrderLists: .list(.shared("OrderList"))
    case .queryOrder: .shared("Order")
    case .openOrders, .allOrders: .list(.shared("Order"))
    case .pastOrders: .object(["orders": .list(.shared("Order")), "next": .nullable(.text)])
    case .countdownCancelAll: .object(["symbol?": .text, "countdownTime": .text])
    default: nil
    }
  }

  /// Cancelling one leg cancels its entire list.
  private static let cancelled = JSONSchema.either([
    .shared("CancelledOrder"), .shared("OrderListReport"),
  ])

  // MARK: Accounts

  private var accountResponse: JSONSchema? {
    switch self {
    case .account: .shared("Account")
    case .accountCommission:
      .object([
        "symbol": .text, "standardCommission": .shared("Rates"),
        "specialCommission": .shared("Rates"), "taxCommission": .shared("Rates"),
        "discount": .shared("Discount"),
      ])
    case .myTrades: .list(.shared("AccountTrade"))
    case .pastTrades:
      .object(["trades": .list(.shared("AccountTrade")), "next": .nullable(.text)])
    case .pastTransfers:
      .object([
        "transfers": .list(
          .object(["id": .text, "asset": .text, "amount": .decimal, "time": .integer()])),
        "next": .nullable(.text),
      ])
    case .taxExport: .text
    case .rateLimitOrder: .list(.shared("RateLimit"))
    case .preventedMatches: .list(.shared("PreventedMatch"))
    case .amendments: .list(.shared("Amendment"))
    case .myFilters:
      .object([
        "exchangeFilters": .list(.shared("Filter")), "symbolFilters": .list(.shared("Filter")),
        "assetFilters": .list(.shared("Filter")),
      ])
    case .tradeFee:
      .list(
        .object(["symbol": .text, "makerCommission": .decimal, "takerCommission": .decimal]))
    case .apiRestrictions:
      .object([
        "ipRestrict": .flag, "createTime": .integer(), "enableReading": .flag,
        "enableSpotAndMarginTrading": .flag, "enableWithdrawals": .flag,
        "tradingAuthorityExpirationTime?": .integer(),
      ])
    case .accountStatus: .object(["data": .text])
    case .apiTradingStatus:
      .object(["data": .object(["isLocked": .flag, "updateTime": .integer()])])
    case .discountSwitch, .setDiscountSwitch:
      .object(["spotBNBBurn": .flag, "interestBNBBurn": .flag])
    default: nil
    }
  }

  private var subAccountResponse: JSONSchema? {
    switch self {
    case .subAccounts:
      .object([
        "subAccounts": .list(
          .object(["email": .text, "isFreeze": .flag, "createTime": .integer()]))
      ])
    case .subAccountAssets:
      .object(["balances": .list(.object(["asset": .text, "free": .decimal, "locked": .decimal]))])
    case .subAccountAssetsV3:
      .object(["balances": .list(.object(["asset": .text, "free": .number, "locked": .number]))])
    case .subAccountTransfer: .object(["tranId": .integer(), "clientTranId": .text])
    case .transferToMain: .object(["txnId": .text])
    case .universalTransfers:
      .object([
        "result": .list(
          .object([
            "tranId": .integer(), "fromEmail": .text, "toEmail": .text, "asset": .text,
            "amount": .decimal,
            "createTimeStamp": .integer(), "status": .text, "clientTranId": .text,
          ])), "totalCount": .integer(),
      ])
    case .subAccountTransfers:
      .list(
        .object([
          "from": .text, "to": .text, "asset": .text, "qty": .decimal, "status": .text,
          "tranId": .integer(),
          "time": .integer(),
        ]))
    case .ownTransfers:
      .list(
        .object([
          "counterParty": .text, "email": .text, "type": .integer(), "asset": .text,
          "qty": .decimal, "status": .text,
          "tranId": .integer(), "time": .integer(),
        ]))
    default: nil
    }
  }

  private var walletResponse: JSONSchema? {
    switch self {
    case .allCoins:
      .list(
        .object([
          "coin": .text, "name": .text, "free": .decimal, "locked": .decimal,
          "withdrawing": .decimal, "networkList": .list(.shared("Network")),
        ]))
    case .userAssets:
      .list(
        .object([
          "asset": .text, "free": .decimal, "locked": .decimal, "btcValuation?": .decimal,
        ]))
    case .fundingAssets: .list(.object([:]))
    case .walletBalance:
      .list(.object(["activate": .flag, "balance": .decimal, "walletName": .text]))
    case .assetDetail:
      .map(
        .object([
          "minWithdrawAmount": .decimal, "depositStatus": .flag, "withdrawFee": .decimal,
          "withdrawStatus": .flag,
        ]))
    case .depositHistory:
      .list(
        .object([
          "id": .text, "amount": .decimal, "coin": .text, "network": .text, "status": .integer(),
          "address": .text, "addressTag": .text, "txId": .text, "confirmTimes": .text,
          "insertTime": .integer(), "completeTime?": .integer(), "sourceAddress?": .text,
        ]))
    case .withdrawHistory:
      .list(
        .object([
          "id": .text, "amount": .decimal, "transactionFee": .decimal, "coin": .text,
          "status": .integer(), "address": .text, "txId": .text, "network": .text,
          "addressTag": .text, "applyTime": .text, "completeTime?": .text,
          "withdrawOrderId?": .text,
        ]))
    case .fiatOrders:
      .object([
        "code": .text, "message": .text, "total": .integer(), "success": .flag,
        "data": .list(
          .object([
            "orderNo": .text, "fiatCurrency": .text, "indicatedAmount": .decimal,
            "amount": .decimal, "totalFee": .decimal, "method": .text,
            "status": .choice(["Processing", "Successful", "Failed", "Refunded"]),
            "createTime": .integer(), "updateTime": .integer(),
          ])),
      ])
    case .withdraw: .object(["id": .text])
    case .payees:
      .list(
        .object([
          "address": .text, "addressTag": .text, "coin": .text, "network": .text,
          "whiteStatus": .flag,
        ]))
    case .withdrawalQuota: .object(["wdQuota": .decimal, "usedWdQuota": .decimal])
    case .depositAddress:
      .object(["address": .text, "coin": .text, "tag": .text, "url": .text])
    default: nil
    }
  }
}
