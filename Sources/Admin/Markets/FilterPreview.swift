// FilterPreview: counts a symbol's open orders that new filters would not accept, before an operator sets them.
//
// Invariant: one step reads a bounded number of rows, so the count does not delay market data. It is approximate
// while the market trades.
// Not here: the change itself (SymbolHandlers).

import Gateway
import Market
import Schema

/// A count that is read in several steps.
struct FilterPreview: Sendable {
  let symbol: SymbolInfo
  let filters: SymbolFilters
  var open = 0
  var outside = 0

  /// Responds with `{name, openOrders, outside}`, or with `rejection` if there is one and any order is open.
  func count(from cursor: [UInt8] = [], rejection: Response?) -> Action {
    .withState { model in
      var preview = self
      let page = try model.openOrderPage(nil, symbol.id, from: cursor, limit: 2_000)
      if let rejection, !page.orders.isEmpty { return .respond(rejection) }
      let reference = model.referencePrice(symbol, now: 0).price
      let unit = Amounts.unit(scale: UInt8(model.catalog.baseScale(symbol)))
      preview.open += page.orders.count
      preview.outside += page.orders.count { !accepts($0, unit, reference) }
      if let next = page.next { return preview.count(from: next, rejection: rejection) }
      let response = Response.json { w in
        w.object { w in
          w.field("name", symbol.name)
          w.field("openOrders", preview.open)
          w.field("outside", preview.outside)
        }
      }
      return .respond(AdminResponse.at(model.appliedIndex, response))
    }
  }

  /// Returns whether an order with these terms would pass the filters and price bands now.
  private func accepts(_ open: OrderView, _ baseUnit: Int64, _ reference: Int64?) -> Bool {
    // The limit of a triggered stop-market order is not one of its terms.
    let price = open.type.working == .market ? 0 : open.price
    var order = PlaceOrder(
      account: open.account, symbol: open.symbol, side: open.side, type: open.type,
      timeInForce: open.timeInForce, quantity: open.quantity, quoteOrderQuantity: 0,
      price: price, clientOrderID: open.clientOrderID, conditional: open.extras.terms)
    do {
      if open.quantity == 0 {
        try filters.checkWithoutQuantity(order)
      } else {
        order.conditional.icebergQuantity = min(order.conditional.icebergQuantity, open.quantity)
        try filters.check(order, baseUnit: baseUnit, referencePrice: reference)
      }
    } catch { return false }
    guard price > 0, let reference, reference > 0 else { return true }
    let rules = filters.rules
    return [rules.percentPrice, open.side == .buy ? rules.percentPriceBid : rules.percentPriceAsk]
      .allSatisfy { $0.range(around: reference).contains(price) }
  }
}
