// EventSchemas: the fields of the larger events.
//
// Not here: the objects that routes return too (ServiceSchemas).

import Gateway

enum EventSchemas {
  private static let permissions = JSONSchema.list(.choice(["trade", "withdraw", "transfer"]))

  static let account = JSONSchema.object([
    "accountId": .integer(), "name": .text, "permissions": permissions,
    "limits": .object(["per10Seconds": .integer(), "perDay": .integer()]), "createdAt": .time,
    "parentId?": .described("The main account of a sub-account", .integer()),
    "tradeGroup?": .integer(),
    "usesDiscount": .flag,
  ])

  static let key = JSONSchema.object([
    "apiKey": .described("Only the first eight characters", .text), "permissions": permissions,
    "revoked": .flag,
    "createdAt": .time, "kind": .text, "label": .text,
    "addresses": .described("The IP allowlist", .list(.text)),
    "until": .nullable(.time),
  ])

  static let order = JSONSchema.object([
    "accountId": .integer(),
    "order": .described("As in `GET /api/v3/order`, after the event", .object([:])),
  ])

  private static let side = JSONSchema.all([
    order,
    .object(["commission": .described("Negative for a rebate", .decimal), "commissionAsset": .text]
    ),
  ])

  static let trade = JSONSchema.object([
    "symbol": .text, "tradeId": .integer(), "price": .decimal, "qty": .decimal,
    "quoteQty": .decimal,
    "isBuyerMaker": .flag, "taker": side, "maker": side,
  ])

  private static let band = JSONSchema.described("The multipliers `up` and `down`", .map(.decimal))

  static let symbol = JSONSchema.object([
    "symbolId": .integer(), "name": .text, "base": .text, "quote": .text, "status": .text,
    "minPrice": .decimal,
    "maxPrice": .decimal, "tickSize": .decimal, "minQuantity": .decimal, "maxQuantity": .decimal,
    "stepSize": .decimal,
    "marketMinQuantity": .decimal, "marketMaxQuantity": .decimal, "marketStepSize": .decimal,
    "minNotional": .decimal,
    "maxNotional": .decimal, "maxPosition": .decimal, "makerFee": .decimal, "takerFee": .decimal,
    "slippageLimit": .decimal, "applyMinToMarket": .flag, "applyMaxToMarket": .flag,
    "offersDiscount": .flag,
    "averagePriceMinutes": .integer(), "maxOpenOrders": .integer(), "icebergParts": .integer(),
    "maxAlgoOrders": .integer(), "maxIcebergOrders": .integer(), "maxOrderLists": .integer(),
    "maxOrderAmends": .integer(), "percentPrice": band, "percentPriceBid": band,
    "percentPriceAsk": band,
    "executionBid": band, "executionAsk": band,
    "trailingDelta": .described(
      "`minAbove`, `maxAbove`, `minBelow` and `maxBelow`", .map(.integer())),
    "selfTrade": .object(["allowed": .list(.text), "standard": .text]),
    "auction": .nullable(
      .object([
        "reason": .text, "running": .flag, "startTime": .time, "endTime": .time,
      ])),
    "delistsAt": .nullable(.time),
  ])

  private static let rates = JSONSchema.described(
    "The rates `maker`, `taker`, `buyer` and `seller`", .map(.decimal))

  static let commission = JSONSchema.object([
    "symbol": .text, "account": .described("The account's name, or null for all", .nullable(.text)),
    "standard": rates, "tax": rates, "special": rates,
  ])

  static let discount = JSONSchema.object(["asset": .nullable(.text), "factor": .decimal])

  static let feeTiers = JSONSchema.object([
    "asset": .described("The asset in which volume is counted", .nullable(.text)),
    "days": .integer(),
    "symbols": .list(.text), "exceptSymbols": .list(.text), "allSymbols": .flag,
    "tiers": .list(
      .object(["tier": .integer(), "volume": .decimal, "maker": .decimal, "taker": .decimal])),
  ])

  static let settings = JSONSchema.object([
    "level": .described("The behaviour version", .integer()),
    "refused": .described("The disabled features", .list(.text)),
    "served": .described("The enabled features", .list(.text)),
    "limits": .object([
      "maxOrders": .integer(), "maxAlgoOrders": .integer(), "maxIcebergOrders": .integer(),
      "maxOrderLists": .integer(),
    ]), "discount": discount,
  ])

  static let restore = JSONSchema.object([
    "lastValidSequence": .described(
      "The `sequence` of the last event that was kept. If that has expired, an `INDEX-ORDINAL` between it and the lost ones",
      .text),
    "lastValidTime": .described("The time of the last log entry that was kept", .integer()),
    "lostSequence?": .described("Added by exctl: the last lost event that it has delivered", .text),
  ])
}
