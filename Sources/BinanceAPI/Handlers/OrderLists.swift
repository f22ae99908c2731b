// OrderLists: the endpoints that place and cancel order lists.
//
// Not here: building the commands (CommandBuilder), responses (OrderListJSON), queries (OrderListQueries).

import Gateway
import Market
import Schema

/// Handlers that place and cancel order lists.
enum OrderLists {
  /// Returns the handler that places a list of this kind.
  static func place(_ kind: OrderListKind) -> Operation.SignedHandler {
    { (parameters, catalog, caller) throws(APIError) in
      let builder = CommandBuilder(parameters, catalog, account: caller.account.id)
      return write(try builder.placeOrderList(kind), parameters, catalog)
    }
  }

  static func placeLegacyOCO(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let builder = CommandBuilder(parameters, catalog, account: caller.account.id)
    return write(try builder.placeLegacyOCO(), parameters, catalog)
  }

  private static func write(_ new: NewOrderList, _ parameters: Parameters, _ catalog: Catalog)
    -> HandlerResult
  {
    let json = OrderListJSON(new.symbol, catalog, parameters.timeUnit)
    let responseType = new.responseType
    return .write(new.command, kind: .list(new.list.kind)) { reply in
      guard case .listPlaced(let placed) = reply else { return nil }
      var response = Response.json(capacity: 2048 + 160 * placed.fills.count) {
        json.placed(placed, responseType, into: &$0)
      }
      response.counts = placed.counts
      return response
    }
  }

  static func cancel(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let cancel = try CommandBuilder(parameters, catalog, account: caller.account.id)
      .cancelOrderList()
    let json = OrderListJSON(cancel.symbol, catalog, parameters.timeUnit)
    return .write(cancel.command, kind: .cancel) { reply in
      guard case .cancelledList(let cancelled) = reply else { return nil }
      return .json(capacity: 2048) {
        json.cancelled(cancelled.list, cancelled.orders, into: &$0)
      }
    }
  }
}
