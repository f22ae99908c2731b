// CommandBuilder: converts the parameters of each trading operation into a command.
//
// Invariant: it depends on no transport and writes no JSON, so every protocol validates orders with the same checks in
// the same sequence.
// Not here: authentication and responses (BinanceAPI), errors for rejected commands (ErrorCode).

import Market
import Schema

/// A command that cancels or amends orders on one symbol.
package struct SymbolCommand: Sendable {
  package let command: Command
  package let symbol: SymbolInfo
}

/// A parsed cancel-replace.
package struct Replacement: Sendable {
  package let command: Command
  package let newOrder: NewOrder
  package let mode: ReplaceMode
}

/// A parsed change to the dead man's switch.
package struct CountdownChange: Sendable {
  package let command: Command
  /// The symbol whose orders the countdown cancels; `nil` for all symbols.
  package let symbol: SymbolInfo?
  /// The time until the orders are cancelled. A value of 0 stops the countdown.
  package let milliseconds: Int64
}

/// Builds an account's trading commands from parameters with Binance's names.
///
/// Each method throws Binance's error for the first invalid parameter.
@usableFromInline
package struct CommandBuilder {
  /// The parameters of a new order and of a cancel, alone or as items of a batch.
  package static let orderParameters: [ParameterName] =
    ["symbol", "side", "quantity", "quoteOrderQty", "newOrderRespType", "selfTradePreventionMode"]
    + LegNames.order.all
  package static let cancelParameters: [ParameterName] = [
    "symbol", "orderId", "origClientOrderId", "newClientOrderId", "cancelRestrictions",
  ]

  @usableFromInline var parser: OrderParser
  var parameters: Parameters { parser.parameters }
  var catalog: Catalog { parser.catalog }
  var account: AccountID { parser.account }

  /// Inlinable, so that callers need not copy the catalog.
  @inlinable
  package init(_ parameters: Parameters, _ catalog: Catalog, account: AccountID) {
    parser = OrderParser(parameters: parameters, catalog: catalog, account: account)
  }

  // MARK: Orders

  package func placeOrder() throws(APIError) -> NewOrder { try parser.parse() }

  package func cancelOrder() throws(APIError) -> SymbolCommand {
    let symbol = try parameters.symbol(catalog)
    let cancel = try cancel(
      OrderReference(parameters), on: symbol, id: parser.newClientOrderID(.newClientOrderID))
    return SymbolCommand(command: .cancelOrder(cancel), symbol: symbol)
  }

  package func cancelAllOrders() throws(APIError) -> SymbolCommand {
    let symbol = try parameters.symbol(catalog)
    let cancel = CancelAllOrders(
      account: account, symbol: symbol.id, cancelClientOrderID: OrderParser.generateClientOrderID())
    return SymbolCommand(command: .cancelAllOrders(cancel), symbol: symbol)
  }

  package func amendOrder() throws(APIError) -> SymbolCommand {
    let symbol = try parameters.symbol(catalog)
    let order = try OrderReference(parameters)
    let amend = AmendOrder(
      account: account, symbol: symbol.id, orderID: order.id,
      originalClientOrderID: order.clientID ?? .empty,
      quantity: try parser.quantity("newQty", symbol),
      clientOrderID: try parser.newClientOrderID(.newClientOrderID))
    return SymbolCommand(command: .amendOrder(amend), symbol: symbol)
  }

  package func cancelReplace() throws(APIError) -> Replacement {
    let new = try parser.parse()
    let old = try OrderReference(
      parameters, id: "cancelOrderId", clientID: "cancelOrigClientOrderId")
    let replace = CancelReplace(
      cancel: try cancel(
        old, on: new.symbol, id: parser.newClientOrderID("cancelNewClientOrderId")),
      order: new.order, mode: try mode(), overLimit: try overLimit())
    if replace.mode == .allOrNothing, replace.overLimit != .doNothing { throw .combination }
    return Replacement(command: .cancelReplace(replace), newOrder: new, mode: replace.mode)
  }

  package func setCountdown() throws(APIError) -> CountdownChange {
    let symbol = parameters.has("symbol") ? try parameters.symbol(catalog) : nil
    let longest = SetCountdown.durationMax / 1000
    guard let time = try parameters.integer("countdownTime", in: 0...longest) else {
      throw .missing("countdownTime")
    }
    let countdown = SetCountdown(account: account, symbol: symbol?.id, duration: time * 1000)
    return CountdownChange(command: .setCountdown(countdown), symbol: symbol, milliseconds: time)
  }

  // MARK: Order lists

  package func placeOrderList(_ kind: OrderListKind) throws(APIError) -> NewOrderList {
    try OrderListParser(order: parser).parse(kind)
  }

  /// Builds an OCO from the parameters of the deprecated `POST /api/v3/order/oco`.
  package func placeLegacyOCO() throws(APIError) -> NewOrderList {
    try OrderListParser(order: parser).parseLegacy()
  }

  package func cancelOrderList() throws(APIError) -> SymbolCommand {
    let symbol = try parameters.symbol(catalog)
    let list = try OrderListReference(parameters, clientID: "listClientOrderId")
    let cancel = CancelOrderList(
      account: account, symbol: symbol.id, list: list.id, clientListID: list.clientID ?? .empty,
      cancelClientOrderID: try parser.newClientOrderID(.newClientOrderID))
    return SymbolCommand(command: .cancelOrderList(cancel), symbol: symbol)
  }

  // MARK: Parameters

  /// Builds the command that cancels `order`. `id` is the client order id of the cancellation
  /// itself.
  func cancel(
    _ order: OrderReference, on symbol: SymbolInfo, id: ShortText
  ) throws(APIError) -> CancelOrder {
    CancelOrder(
      account: account, symbol: symbol.id, orderID: order.id,
      originalClientOrderID: order.clientID ?? .empty,
      cancelClientOrderID: id, restriction: try restriction())
  }

  private func restriction() throws(APIError) -> CancelRestriction {
    switch try parameters.word(.cancelRestrictions) {
    case nil: .none
    case "ONLY_NEW": .onlyNew
    case "ONLY_PARTIALLY_FILLED": .onlyPartiallyFilled
    default: throw .cancelRestrictions
    }
  }

  private func mode() throws(APIError) -> ReplaceMode {
    switch try parameters.word("cancelReplaceMode") {
    case nil: throw .missing("cancelReplaceMode")
    case "STOP_ON_FAILURE": .stopOnFailure
    case "ALLOW_FAILURE": .allowFailure
    case "ALL_OR_NOTHING": .allOrNothing
    default: throw .invalid("cancelReplaceMode")
    }
  }

  private func overLimit() throws(APIError) -> ReplaceOverLimit {
    switch try parameters.word("orderRateLimitExceededMode") {
    case nil, "DO_NOTHING": .doNothing
    case "CANCEL_ONLY": .cancelOnly
    default: throw .invalid("orderRateLimitExceededMode")
    }
  }
}
