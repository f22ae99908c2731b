// OrderLists: the endpoints that place and cancel order lists.
//
// Not here: building the commands (CommandBuilder), responses (OrderListJSON), queries (OrderListQueries).

import Gateway
import Market
import Schema

/// POST and DELETE of order lists.
enum OrderLists {
  /// Places a list of this kind, or a legacy OCO if `kind` is `nil`.
  static func place(
    _ kind: OrderListKind?, _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> Draft {
    let builder = CommandBuilder(parameters, catalog, account: caller.account.id)
    let new: NewOrderList
    if let kind {
      new = try builder.placeOrderList(kind)
    } else {
      new = try builder.placeLegacyOCO()
    }
    let json = OrderListJSON(new.symbol, catalog, parameters.timeUnit)
    let assets = CommissionAssets(catalog)
    let responseType = new.responseType
    return .write(new.command, asked: .list(new.list.kind)) { reply in
      guard case .listPlaced(let placed) = reply else { return nil }
      var response = Response.json(capacity: 2048 + 160 * placed.fills.count) {
        json.placed(placed, responseType, commissionAsset: assets.find, into: &$0)
      }
      response.counts = placed.counts
      return response
    }
  }

  static func cancel(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> Draft {
    let cancel = try CommandBuilder(parameters, catalog, account: caller.account.id)
      .cancelOrderList()
    let json = OrderListJSON(cancel.symbol, catalog, parameters.timeUnit)
    return .write(cancel.command, asked: .cancel) { reply in
      guard case .cancelledList(let cancelled) = reply else { return nil }
      return .json(capacity: 2048) {
        json.cancelled(cancelled.list, cancelled.orders, into: &$0)
      }
    }
  }
}
