// CommandBuilder+Batch: converts the parameters of a batch into a command.
//
// Invariants: each item passes through the parser of the single request. One invalid item rejects
// the batch, with an error that names the item.
// Not here: the JSON arrays (ItemReader), the response (BinanceAPI).

import Market
import Schema

/// A parsed batch.
package struct NewBatch: Sendable {
  package let batch: BatchOrders
  package let symbol: SymbolInfo
  /// The response type of each order.
  package let responseTypes: [ResponseType]
}

extension CommandBuilder {
  private static let orderNames = ParameterSet(orderParameters)
  private static let cancelNames = ParameterSet(cancelParameters)

  package func batchOrders() throws(APIError) -> NewBatch {
    let symbol = try parameters.symbol(catalog)
    let responseType = try parser.responseType()
    let cancelsAll = try parameters.flag("cancelAll") == true
    // As in a mass cancel, the cancels share one generated id.
    let cancelID =
      cancelsAll || parameters.has("cancels") ? OrderParser.generateClientOrderID() : .empty
    let cancels = try items("cancels", Self.cancelNames, symbol) { item throws(APIError) in
      try item.cancel(
        OrderReference(item.parameters), on: symbol,
        id: item.parameters.clientOrderID(.newClientOrderID) ?? cancelID)
    }
    var responseTypes: [ResponseType] = []
    responseTypes.reserveCapacity(BatchOrders.itemsMax)
    let orders = try items("batchOrders", Self.orderNames, symbol) { item throws(APIError) in
      // Retries are always deduplicated, which is only safe if the client names its orders.
      guard item.parameters.has(.newClientOrderID) else { throw .missing("newClientOrderId") }
      let (order, type) = try item.parser.order(on: symbol, responseType: responseType)
      responseTypes.append(type)
      return order
    }
    let batch = BatchOrders(
      account: account, symbol: symbol.id, cancelAll: cancelsAll ? cancelID : nil, cancels: cancels,
      orders: orders)
    guard batch.count > 0 else { throw .emptyBatch }
    guard !cancelsAll || cancels.isEmpty else { throw .cancelsWithCancelAll }
    return NewBatch(batch: batch, symbol: symbol, responseTypes: responseTypes)
  }

  /// Parses each object in the JSON array `name`. `parse` receives a builder for its parameters.
  private func items<Item>(
    _ name: ParameterName, _ known: ParameterSet, _ symbol: SymbolInfo,
    _ parse: (CommandBuilder) throws(APIError) -> Item
  ) throws(APIError) -> [Item] {
    guard let array = try parameters.bytes(name) else { return [] }
    var item = self
    guard var reader = ItemReader(array, known: known) else {
      throw .notAnArray(name)
    }
    var items: [Item] = []
    items.reserveCapacity(BatchOrders.itemsMax)
    do throws(APIError) {
      while try reader.advance() {
        guard items.count < BatchOrders.itemsMax else { throw .tooManyItems }
        try reader.read(into: &item.parser.parameters)
        if let own = try item.parameters.symbolIfSent(catalog), own.id != symbol.id {
          throw .otherSymbol(own.name, expected: symbol.name)
        }
        items.append(try parse(item))
      }
    } catch {
      throw APIError(error.status, error.code, "\(name)[\(items.count)]: \(error.message)")
    }
    return items
  }
}

extension APIError {
  fileprivate static let emptyBatch = APIError(
    400, -1102, "The batch is empty; send 'batchOrders', 'cancels' or 'cancelAll'.")
  fileprivate static let cancelsWithCancelAll = APIError(
    400, -1128, "Send either 'cancels' or 'cancelAll', not both.")
  fileprivate static let tooManyItems = APIError(
    400, -1130, "Too many items; the limit is \(BatchOrders.itemsMax).")

  fileprivate static func notAnArray(_ name: ParameterName) -> APIError {
    APIError(400, -1130, "Parameter '\(name)' must be a JSON array of objects.")
  }

  fileprivate static func otherSymbol(_ name: String, expected: String) -> APIError {
    APIError(400, -1130, "Symbol '\(name)' differs from the batch's symbol '\(expected)'.")
  }
}
