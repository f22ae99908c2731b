// OperatorOrderJSON: writes orders and lists for operators, in the customer format with microsecond times.
//
// Not here: the fields (OrderJSON, OrderListJSON).

import Market
import Schema
import Support

/// Writes orders outside the Binance API.
public enum OperatorOrderJSON {
  /// Writes an order in the format of `GET /api/v3/order`, or an empty object if its symbol is unknown.
  public static func write(_ order: OrderView, _ catalog: Catalog, into json: inout JSONWriter) {
    guard let symbol = catalog.symbol(order.symbol) else { return json.object { _ in } }
    OrderJSON(symbol, catalog, .microsecond).queried(order, into: &json)
  }

  /// Writes a list in the format of `GET /api/v3/orderList`.
  public static func write(_ list: OrderListView, _ catalog: Catalog, into json: inout JSONWriter) {
    guard let symbol = catalog.symbol(list.symbol) else { return json.object { _ in } }
    OrderListJSON(symbol, catalog, .microsecond).queried(list, into: &json)
  }
}
