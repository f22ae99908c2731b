// ParameterName: the name of a request parameter, and sets of such names.
//
// The parameters of single orders, cancels and signatures each have a column in `ParameterTable`, so that a request
// finds them without a search. A string literal looks up its column each time, so the order path uses constants.
// Invariant: the columns are in the order in which the WebSocket API signs them.
// Not here: values (ParameterTable, Parameters).

import Wire

/// The name of a parameter.
public struct ParameterName: Sendable, ExpressibleByStringLiteral, CustomStringConvertible {
  /// The names that have a column, sorted.
  static let columns: [StaticString] = [
    "apiKey", "cancelRestrictions", "icebergQty", "newClientOrderId", "newOrderRespType", "orderId",
    "origClientOrderId", "pegOffsetType", "pegOffsetValue", "pegPriceType", "price", "quantity",
    "quoteOrderQty", "recvWindow", "returnRateLimits", "selfTradePreventionMode", "side",
    "signature", "stopPrice", "strategyId", "strategyType", "symbol", "timeInForce", "timeUnit",
    "timestamp", "trailingDelta", "type",
  ]
  private static let index = NameIndex(columns.map(\.description))

  let text: StaticString
  let column: UInt8?

  public init(stringLiteral text: StaticString) {
    self.text = text
    column = Self.column(of: text.bytes)
  }

  public var description: String { text.description }

  /// Returns the column of a name that a client has sent, if it has one.
  static func column(of name: UnsafeRawBufferPointer) -> UInt8? {
    index.position(of: name).map { UInt8(truncatingIfNeeded: $0) }
  }
}

extension ParameterName {
  package static let apiKey: Self = "apiKey"
  package static let cancelRestrictions: Self = "cancelRestrictions"
  package static let newClientOrderID: Self = "newClientOrderId"
  package static let newOrderResponseType: Self = "newOrderRespType"
  package static let orderID: Self = "orderId"
  package static let originalClientOrderID: Self = "origClientOrderId"
  package static let price: Self = "price"
  package static let quantity: Self = "quantity"
  package static let quoteOrderQuantity: Self = "quoteOrderQty"
  package static let receiveWindow: Self = "recvWindow"
  package static let returnRateLimits: Self = "returnRateLimits"
  package static let selfTradePreventionMode: Self = "selfTradePreventionMode"
  package static let side: Self = "side"
  package static let signature: Self = "signature"
  package static let symbol: Self = "symbol"
  package static let timeUnit: Self = "timeUnit"
  package static let timestamp: Self = "timestamp"
}

/// A list of distinct parameter names, with a bit mask of their columns.
package struct ParameterSet: Sendable {
  package let names: [ParameterName]
  let columns: UInt32
  /// The names without a column.
  let others: [StaticString]

  package init(_ names: [ParameterName]) {
    precondition(Set(names.map(\.description)).count == names.count, "a parameter is listed twice")
    self.names = names
    columns = names.compactMap(\.column).reduce(0) { $0 | 1 << UInt32($1) }
    others = names.filter { $0.column == nil }.map(\.text)
  }
}

extension StaticString {
  var bytes: UnsafeRawBufferPointer {
    UnsafeRawBufferPointer(start: utf8Start, count: utf8CodeUnitCount)
  }
}
