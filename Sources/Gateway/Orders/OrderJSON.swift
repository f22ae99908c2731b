// OrderJSON: writes orders, fills and trades in Binance's field order.
//
// Each order reserves its space once, and its keys are literals.
// Not here: choosing the format (Orders, OrderQueries).

import Market
import Schema
import Support
import Wire

/// Writes the orders of one symbol.
package struct OrderJSON: Sendable {
  package let name: String
  package let baseScale: Int
  package let quoteScale: Int
  package let unit: TimeUnit
  /// The assets in which commission may be charged. These are all assets, because the discount asset may change before
  /// an order is applied.
  private let assets: [AssetInfo]

  package init(_ symbol: SymbolInfo, _ catalog: Catalog, _ unit: TimeUnit) {
    name = symbol.name
    baseScale = catalog.baseScale(symbol)
    quoteScale = catalog.quoteScale(symbol)
    self.unit = unit
    assets = catalog.assets
  }

  /// The space for an order or a trade with every optional field, if its names must be escaped.
  private var orderBytesMax: Int { 1536 + Packer.quotedBytesMax(name.utf8.count) }

  /// Returns the space for a new order with its fills and prevented matches.
  func bytesMax(of placed: Placed) -> Int {
    let itemBytes = 256 + Packer.quotedBytesMax(CommandCodec.Limit.asset)
    return orderBytesMax + itemBytes * (placed.fills.count + placed.preventions.count)
  }

  // MARK: Write responses

  /// Writes a new order in the ACK, RESULT or FULL format.
  package func placed(
    _ placed: Placed, _ response: ResponseType, group: TradeGroupID = .none,
    into json: inout JSONWriter
  ) {
    json.value(atMost: bytesMax(of: placed)) {
      self.placed(placed, response, group: group, to: &$0)
    }
  }

  func placed(
    _ placed: Placed, _ response: ResponseType, group: TradeGroupID, to json: inout Packer
  ) {
    defer { json.literal("}") }
    head(placed.order, to: &json)
    json.field("clientOrderId", placed.order.clientOrderID)
    json.time("transactTime", placed.order.createdAt, unit)
    guard response != .ack else { return }
    outcome(placed.order, to: &json)
    json.time("workingTime", placed.order.workingAt, unit)
    json.field("selfTradePreventionMode", word: placed.order.selfTradePrevention.text)
    if response == .full, !placed.preventions.isEmpty, group != .none {
      json.field("tradeGroupId", Int64(group.value))
    }
    trailer(placed.order, to: &json)
    guard response == .full else { return }
    json.array("fills", placed.fills, fill)
    if !placed.preventions.isEmpty {
      json.array("preventedMatches", placed.preventions, prevention)
    }
  }

  /// Writes a cancelled order.
  package func cancelled(_ cancelled: Cancelled, into json: inout JSONWriter) {
    json.value(atMost: orderBytesMax) {
      self.cancelled(cancelled.order, by: cancelled.cancelClientOrderID, to: &$0)
    }
  }

  func cancelled(_ order: OrderView, by cancelID: ShortText, to json: inout Packer) {
    open(&json)
    json.field("origClientOrderId", order.clientOrderID)
    json.field("orderId", order.id.value)
    json.field("orderListId", order.extras.list.value)
    json.field("clientOrderId", cancelID)
    json.time("transactTime", order.updatedAt, unit)
    outcome(order, to: &json)
    json.field("selfTradePreventionMode", word: order.selfTradePrevention.text)
    prevented(order, to: &json)
    json.literal("}")
  }

  /// Writes an order whose quantity was reduced.
  package func amended(_ amendment: Amendment, into writer: inout JSONWriter) {
    let order = amendment.order
    writer.value(atMost: orderBytesMax) { json in
      head(order, to: &json)
      json.field("origClientOrderId", amendment.originalClientOrderID)
      json.field("clientOrderId", order.clientOrderID)
      price(order, to: &json)
      json.field("qty", decimal: order.quantity, scale: baseScale)
      json.field("executedQty", decimal: order.executed, scale: baseScale)
      json.field("preventedQty", decimal: order.extras.prevented, scale: baseScale)
      json.field("quoteOrderQty", decimal: order.quoteOrderQuantity, scale: quoteScale)
      json.field("cumulativeQuoteQty", decimal: order.executedQuote, scale: quoteScale)
      terms(order, to: &json)
      conditional(order, to: &json)
      if order.workingAt >= 0 { json.time("workingTime", order.workingAt, unit) }
      json.field("selfTradePreventionMode", word: order.selfTradePrevention.text)
      if order.expiryReason != .none { json.field("expiryReason", word: order.expiryReason.text) }
      json.literal("}")
    }
  }

  // MARK: Query responses

  /// Writes an order for a query response.
  package func queried(_ order: OrderView, into writer: inout JSONWriter) {
    writer.value(atMost: orderBytesMax) { json in
      head(order, to: &json)
      json.field("clientOrderId", order.clientOrderID)
      price(order, to: &json)
      quantity(order, to: &json)
      json.field("executedQty", decimal: order.executed, scale: baseScale)
      json.field("cummulativeQuoteQty", decimal: order.executedQuote, scale: quoteScale)
      terms(order, to: &json)
      json.field("stopPrice", decimal: order.extras.terms.stopPrice, scale: quoteScale)
      trailing(order, to: &json)
      json.field("icebergQty", decimal: order.extras.terms.icebergQuantity, scale: baseScale)
      json.time("time", order.createdAt, unit)
      json.time("updateTime", order.updatedAt, unit)
      json.field("isWorking", order.workingAt >= 0)
      json.time("workingTime", order.workingAt, unit)
      json.field("origQuoteOrderQty", decimal: order.quoteOrderQuantity, scale: quoteScale)
      strategy(order, to: &json)
      json.field("selfTradePreventionMode", word: order.selfTradePrevention.text)
      trailer(order, to: &json)
      json.literal("}")
    }
  }

  /// Writes one of the account's trades.
  package func trade(
    _ trade: AccountTrade, commissionAsset: AssetInfo?, into writer: inout JSONWriter
  ) {
    writer.value(atMost: orderBytesMax) { json in
      open(&json)
      json.field("id", trade.id.value)
      json.field("orderId", trade.order.value)
      json.field("orderListId", trade.list.value)
      json.field("price", decimal: trade.price, scale: quoteScale)
      json.field("qty", decimal: trade.quantity, scale: baseScale)
      json.field("quoteQty", decimal: trade.quoteQuantity, scale: quoteScale)
      json.field(
        "commission", decimal: trade.commission, scale: commissionAsset.map { Int($0.scale) } ?? 8)
      json.field("commissionAsset", commissionAsset?.name ?? "")
      json.time("time", trade.time, unit)
      json.field("isBuyer", trade.isBuyer)
      json.field("isMaker", trade.isMaker)
      json.field("isBestMatch", true)
      json.literal("}")
    }
  }

  // MARK: Parts

  /// Opens an object with the symbol.
  private func open(_ json: inout Packer) {
    json.literal(#"{"symbol":"#)
    json.quoted(name)
  }

  private func head(_ order: OrderView, to json: inout Packer) {
    open(&json)
    json.field("orderId", order.id.value)
    json.field("orderListId", order.extras.list.value)
  }

  private func outcome(_ order: OrderView, to json: inout Packer) {
    price(order, to: &json)
    quantity(order, to: &json)
    json.field("executedQty", decimal: order.executed, scale: baseScale)
    json.field("origQuoteOrderQty", decimal: order.quoteOrderQuantity, scale: quoteScale)
    json.field("cummulativeQuoteQty", decimal: order.executedQuote, scale: quoteScale)
    terms(order, to: &json)
    conditional(order, to: &json)
  }

  /// Writes an order's price. A pegged order shows both the client's price and the assigned price.
  private func price(_ order: OrderView, to json: inout Packer) {
    guard let peg = order.extras.terms.peg.text else {
      json.field("price", decimal: order.price, scale: quoteScale)
      return
    }
    json.field("price", decimal: order.extras.sentPrice, scale: quoteScale)
    json.field("pegPriceType", peg)
    if let levels = order.extras.terms.pegLevels {
      json.field("pegOffsetType", "PRICE_LEVEL")
      json.field("pegOffsetValue", Int64(levels))
    }
    if order.price > 0 { json.field("peggedPrice", decimal: order.price, scale: quoteScale) }
  }

  /// Writes an order's quantity, except for a pending order that will sell the proceeds of another.
  private func quantity(_ order: OrderView, to json: inout Packer) {
    if order.quantity == 0, order.quoteOrderQuantity == 0, order.extras.list != .none { return }
    json.field("origQty", decimal: order.quantity, scale: baseScale)
  }

  private func terms(_ order: OrderView, to json: inout Packer) {
    json.field("status", word: order.status.text)
    json.field("timeInForce", word: order.timeInForce.text)
    json.field("type", word: order.type.text)
    json.field("side", word: order.side.text)
  }

  /// Writes the optional fields of an order response, each only if it applies to the order.
  private func conditional(_ order: OrderView, to json: inout Packer) {
    let terms = order.extras.terms
    // The stop price is 0 for a trailing order without one.
    if order.type.waitsForPrice {
      json.field("stopPrice", decimal: terms.stopPrice, scale: quoteScale)
    }
    trailing(order, to: &json)
    if terms.icebergQuantity != 0 {
      json.field("icebergQty", decimal: terms.icebergQuantity, scale: baseScale)
    }
    strategy(order, to: &json)
  }

  private func trailing(_ order: OrderView, to json: inout Packer) {
    guard order.extras.terms.trailingDelta != 0 else { return }
    json.field("trailingDelta", Int64(order.extras.terms.trailingDelta))
    json.time("trailingTime", order.extras.trailingSince, unit)
  }

  private func strategy(_ order: OrderView, to json: inout Packer) {
    if order.strategyID != 0 { json.field("strategyId", order.strategyID) }
    if order.strategyType != 0 { json.field("strategyType", order.strategyType) }
  }

  private func trailer(_ order: OrderView, to json: inout Packer) {
    prevented(order, to: &json)
    if order.expiryReason != .none { json.field("expiryReason", word: order.expiryReason.text) }
  }

  private func prevented(_ order: OrderView, to json: inout Packer) {
    guard order.extras.prevented != 0 else { return }
    json.field("preventedMatchId", order.extras.preventedMatch.value)
    json.field("preventedQuantity", decimal: order.extras.prevented, scale: baseScale)
  }

  private func fill(_ fill: Fill, to json: inout Packer) {
    let asset = assets.asset(fill.commissionAsset)
    json.literal(#"{"price":"#)
    json.quoted(decimal: fill.price, scale: quoteScale, decimals: 8)
    json.field("qty", decimal: fill.quantity, scale: baseScale)
    json.field("commission", decimal: fill.commission, scale: asset.map { Int($0.scale) } ?? 8)
    json.field("commissionAsset", asset?.name ?? "")
    json.field("tradeId", fill.trade.value)
    json.literal("}")
  }

  private func prevention(_ prevention: Prevention, to json: inout Packer) {
    json.literal(#"{"preventedMatchId":"#)
    json.number(prevention.id.value)
    json.field("makerOrderId", prevention.maker.value)
    json.field("price", decimal: prevention.price, scale: quoteScale)
    for (name, quantity) in Self.preventedQuantities(
      prevention.takerQuantity, prevention.makerQuantity)
    {
      json.field(name, decimal: quantity, scale: baseScale)
    }
    json.literal("}")
  }

  /// Returns the field for each side's prevented quantity, unless it is zero.
  package static func preventedQuantities(_ taker: Int64, _ maker: Int64) -> [(StaticString, Int64)]
  {
    [("takerPreventedQuantity", taker), ("makerPreventedQuantity", maker)].filter { $1 != 0 }
  }
}

extension Packer {
  @inline(__always) fileprivate mutating func field(_ name: StaticString, _ value: ShortText) {
    key(name)
    value.withBytes { quoted(utf8: $0) }
  }

  @inline(__always)
  fileprivate mutating func time(_ name: StaticString, _ microseconds: Int64, _ unit: TimeUnit) {
    field(name, unit.print(microseconds))
  }

  @inline(__always) fileprivate mutating func array<Element>(
    _ name: StaticString, _ elements: [Element], _ write: (Element, inout Packer) -> Void
  ) {
    key(name)
    literal("[")
    for position in elements.indices {
      if position > 0 { literal(",") }
      write(elements[position], &self)
    }
    literal("]")
  }
}
