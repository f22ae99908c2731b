// OrderCall: translates an order entry message into the REST endpoint and parameters that mean the
// same.
//
// Invariant: only combinations that REST cannot express are rejected here. Every trading rule is
// checked later, by the code that serves REST.
// Not here: order lists (OrderCall+Lists), answers (OrderResponses).

import BinanceAPI
import Gateway
import Schema

/// A request in the terms of the REST API.
struct OrderCall {
  var endpoint = Endpoint.newOrder
  var parameters: ParameterBuilder

  init(_ type: MessageType, _ fields: Fields) throws(FIXError) {
    parameters = ParameterBuilder(fields)
    parameters.add("symbol", fields, .symbol)
    switch type {
    case .newOrder: try addOrder(fields)
    case .cancelReplace: try addReplacement(fields)
    case .cancel: try addCancel(fields)
    case .newOrderList: try addList(fields)
    case .massCancel: endpoint = .cancelOpenOrders
    case .amend:
      endpoint = .amendOrder
      parameters.add("orderId", fields, .orderID)
      parameters.add("origClientOrderId", fields, .origClOrdID)
      parameters.add("newClientOrderId", fields, .clOrdID)
      parameters.add("newQty", fields, .orderQty)
    default: preconditionFailure("not an order entry message")
    }
  }

  private mutating func addOrder(_ order: Fields) throws(FIXError) {
    guard order.choice(.sor) != "Y" else {
      throw .value(.sor, "must be N, because smart order routing is not supported", code: -1020)
    }
    parameters.add("newClientOrderId", order, .clOrdID)
    parameters.add("quoteOrderQty", order, .cashOrderQty)
    addSideAndQuantity(order)
    addSelfTradePrevention(order)
    try addTerms(order)
  }

  private mutating func addReplacement(_ fields: Fields) throws(FIXError) {
    endpoint = .cancelReplace
    try addOrder(fields)
    let stops = fields.choice(.orderCancelRequestAndNewOrderSingleMode) == "1"
    parameters.add("cancelReplaceMode", word: stops ? "STOP_ON_FAILURE" : "ALLOW_FAILURE")
    if fields.choice(.orderRateLimitExceededMode) == "2" {
      parameters.add("orderRateLimitExceededMode", word: "CANCEL_ONLY")
    }
    parameters.add("cancelOrderId", fields, .orderID)
    parameters.add("cancelOrigClientOrderId", fields, .origClOrdID)
    parameters.add("cancelNewClientOrderId", fields, .cancelClOrdID)
    addRestriction(fields)
  }

  private mutating func addCancel(_ fields: Fields) throws(FIXError) {
    parameters.add("newClientOrderId", fields, .clOrdID)
    guard fields.has(.listID) || fields.has(.origClListID) else {
      endpoint = .cancelOrder
      parameters.add("orderId", fields, .orderID)
      parameters.add("origClientOrderId", fields, .origClOrdID)
      return addRestriction(fields)
    }
    for tag in [FIXTag.orderID, .origClOrdID, .cancelRestrictions] where fields.has(tag) {
      throw .combination(tag, "cannot be sent with ListID (66) or OrigClListID (25015)")
    }
    endpoint = .cancelOrderList
    parameters.add("orderListId", fields, .listID)
    parameters.add("listClientOrderId", fields, .origClListID)
  }

  // MARK: Parts

  private mutating func addRestriction(_ fields: Fields) {
    guard let choice = fields.choice(.cancelRestrictions) else { return }
    parameters.add("cancelRestrictions", word: choice == "1" ? "ONLY_NEW" : "ONLY_PARTIALLY_FILLED")
  }

  mutating func addSideAndQuantity(_ order: Fields) {
    parameters.add("side", word: order.choice(.side) == "1" ? "BUY" : "SELL")
    parameters.add("quantity", order, .orderQty)
  }

  mutating func addSelfTradePrevention(_ order: Fields) {
    guard let digit = order[.selfTradePreventionMode]?.number,
      let mode = SelfTradePrevention(rawValue: UInt8(digit - 1))
    else { return }
    parameters.add("selfTradePreventionMode", text: mode.text)
  }

  /// Adds the parameters that single orders and legs have in common.
  mutating func addTerms(_ order: Fields) throws(FIXError) {
    parameters.add("type", text: try Self.orderType(order).text)
    if let choice = order.choice(.timeInForce) {
      parameters.add("timeInForce", word: choice == "1" ? "GTC" : choice == "3" ? "IOC" : "FOK")
    }
    parameters.add("price", order, .price)
    parameters.add("icebergQty", order, .maxFloor)
    parameters.add("stopPrice", order, .triggerPrice)
    parameters.add("trailingDelta", order, .triggerTrailingDeltaBips)
    parameters.add("strategyId", order, .strategyID)
    parameters.add("strategyType", order, .targetStrategy)
    if let choice = order.choice(.pegPriceType) {
      parameters.add("pegPriceType", word: choice == "4" ? "MARKET_PEG" : "PRIMARY_PEG")
    }
    if order.has(.pegOffsetType) { parameters.add("pegOffsetType", word: "PRICE_LEVEL") }
    parameters.add("pegOffsetValue", order, .pegOffsetValue)
  }

  /// Derives Binance's order type from OrdType, ExecInst, Side and the trigger fields.
  static func orderType(_ order: Fields) throws(FIXError) -> OrderType {
    let code = order.choice(.ordType)
    if code == "P", !order.has(.pegPriceType) { throw .missing(.pegPriceType) }
    let hasTrigger = order.has(.triggerPrice) || order.has(.triggerTrailingDeltaBips)
    let waits = code == "3" || code == "4" || code == "P" && hasTrigger
    if order.has(.execInst), waits || code == "1" {
      throw .combination(.execInst, "is only allowed on a limit order without a trigger")
    }
    guard waits else {
      if order.has(.triggerPriceDirection) {
        throw .combination(.triggerPriceDirection, "requires OrdType (40) 3 or 4")
      }
      return code == "1" ? .market : order.has(.execInst) ? .limitMaker : .limit
    }
    let direction = order.choice(.triggerPriceDirection)
    if direction == nil, order.has(.triggerPrice) { throw .missing(.triggerPriceDirection) }
    let isStopLoss = direction == (order.choice(.side) == "1" ? "U" : "D")
    if code == "3" { return isStopLoss ? .stopLoss : .takeProfit }
    return isStopLoss ? .stopLossLimit : .takeProfitLimit
  }
}
