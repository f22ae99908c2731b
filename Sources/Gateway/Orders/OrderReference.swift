// OrderReference: the parameters that identify an existing order or order list.

import Schema
import Wire

/// Identifies an order by id, client order id or both.
package struct OrderReference: Sendable {
  package let id: OrderID?
  package let clientID: ShortText?

  /// - Throws: -1102 if neither parameter was sent.
  package init(
    _ parameters: Parameters, id idName: ParameterName = .orderID,
    clientID clientIDName: ParameterName = .originalClientOrderID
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
  package init(_ parameters: Parameters, clientID clientIDName: ParameterName) throws(APIError) {
    id = try parameters.integer("orderListId").map { OrderListID($0) }
    clientID = try parameters.clientOrderID(clientIDName)
    if id == nil, clientID == nil { throw .missing("orderListId", or: clientIDName) }
  }
}

extension Parameters {
  /// Parses a client order id, or returns `nil` if absent.
  func clientOrderID(_ name: ParameterName) throws(APIError) -> ShortText? {
    try read(name) { bytes, _ throws(APIError) in
      guard !bytes.hasByte(where: Self.isIllegalInID), let id = ShortText(bytes) else {
        throw .illegal(name, range: "^[a-zA-Z0-9-_]{1,36}$")
      }
      return id
    }
  }

  @inline(__always) private static func isIllegalInID(_ word: ByteWord) -> UInt64 {
    ByteWord.all ^ (word.alphanumeric | word.equal(ascii: "-") | word.equal(ascii: "_"))
  }
}
