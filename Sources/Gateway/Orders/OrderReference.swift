// OrderReference: the parameters that identify an existing order or order list.

import Schema

/// Identifies an order by id, client order id or both.
package struct OrderReference: Sendable {
  package let id: OrderID?
  package let clientID: ShortText?

  /// - Throws: -1102 if neither parameter was sent.
  package init(
    _ parameters: Parameters, id idName: StaticString = "orderId",
    clientID clientIDName: StaticString = "origClientOrderId"
  ) throws(APIError) {
    id = try parameters.integer(idName).map { OrderID($0) }
    clientID = try parameters.clientOrderID(clientIDName)
    if id == nil, clientID == nil { throw .missing(clientIDName, or: idName) }
  }
}

/// Identifies an order list by id, client id or both.
package struct OrderListReference: Sendable {
  package let id: OrderListID?
  package let clientID: ShortText?

  /// Reads the list's id and client id. The name of the client id parameter varies by endpoint.
  ///
  /// - Throws: -1102 if neither parameter was sent.
  package init(_ parameters: Parameters, clientID clientIDName: StaticString) throws(APIError) {
    id = try parameters.integer("orderListId").map { OrderListID($0) }
    clientID = try parameters.clientOrderID(clientIDName)
    if id == nil, clientID == nil { throw .missing("orderListId", or: clientIDName) }
  }
}

extension Parameters {
  /// Parses a client order id, or returns `nil` if absent.
  func clientOrderID(_ name: StaticString) throws(APIError) -> ShortText? {
    guard let bytes = try self.bytes(name) else { return nil }
    guard bytes.allSatisfy(Self.isClientOrderIDByte), let id = ShortText(bytes) else {
      throw .illegal(name, range: "^[a-zA-Z0-9-_]{1,36}$")
    }
    return id
  }

  private static func isClientOrderIDByte(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
      UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"):
      true
    default: false
    }
  }
}
