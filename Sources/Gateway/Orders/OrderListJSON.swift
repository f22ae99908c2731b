// OrderListJSON: writes order lists in Binance's field order.
//
// As at Binance, OTOCO, OPO and OPOCO are reported as "OTO", and a pair's stop order comes first.
// Not here: individual orders (OrderJSON).

import Market
import Schema
import Support

/// Writes the lists of one symbol.
package struct OrderListJSON: Sendable {
  package let orders: OrderJSON

  package init(_ orders: OrderJSON) { self.orders = orders }

  package init(_ symbol: SymbolInfo, _ catalog: Catalog, _ unit: TimeUnit) {
    orders = OrderJSON(symbol, catalog, unit)
  }

  /// Writes a new list with its orders.
  package func placed(_ placed: ListPlaced, _ response: ResponseType, into json: inout JSONWriter) {
    let list = placed.list.stopFirst { id in placed.orders.first { $0.id == id }?.side }
    json.object {
      fields(list, into: &$0)
      $0.key("orderReports")
      $0.array {
        for leg in list.legs {
          guard let order = placed.orders.first(where: { $0.id == leg.order }) else { continue }
          // Only the command's first order can trade before the response.
          let isFirst = order.id == placed.orders.first?.id
          let report = Placed(
            order: order, fills: isFirst ? placed.fills : [], counts: placed.counts,
            preventions: isFirst ? placed.preventions : [])
          orders.placed(report, response, into: &$0)
        }
      }
    }
  }

  /// Writes a cancelled list and the orders that were closed.
  package func cancelled(
    _ list: OrderListView, _ reports: [Cancelled], into json: inout JSONWriter
  ) {
    let list = list.stopFirst { id in reports.first { $0.order.id == id }?.order.side }
    json.object {
      fields(list, into: &$0)
      $0.key("orderReports")
      $0.array {
        for leg in list.legs {
          guard let report = reports.first(where: { $0.order.id == leg.order }) else { continue }
          orders.cancelled(report, into: &$0)
        }
      }
    }
  }

  /// Writes a list for a query, keeping the order of its legs.
  package func queried(_ list: OrderListView, into json: inout JSONWriter) {
    json.object { fields(list, into: &$0) }
  }

  /// Writes a list for the response to an amendment of `order`.
  package func status(_ list: OrderListView, _ order: OrderView, into json: inout JSONWriter) {
    // Pending orders close the working order's position, so they are on the opposite side.
    let isWorking = list.kind.hasPendingLegs && order.id == list.legs.first?.order
    let list = list.stopFirst { _ in isWorking ? order.side.opposite : order.side }
    json.object {
      $0.field("orderListId", list.id.value)
      $0.field("contingencyType", list.kind.contingency)
      $0.field("listOrderStatus", list.status.text)
      $0.field("listClientOrderId", list.clientListID)
      legs(list, into: &$0)
    }
  }

  private func fields(_ list: OrderListView, into json: inout JSONWriter) {
    json.field("orderListId", list.id.value)
    json.field("contingencyType", list.kind.contingency)
    json.field("listStatusType", list.statusType.text)
    json.field("listOrderStatus", list.status.text)
    json.field("listClientOrderId", list.clientListID)
    json.time("transactionTime", list.updatedAt, orders.unit)
    legs(list, into: &json)
  }

  private func legs(_ list: OrderListView, into json: inout JSONWriter) {
    json.field("symbol", orders.name)
    json.key("orders")
    json.array {
      for leg in list.legs {
        $0.object {
          $0.field("symbol", orders.name)
          $0.field("orderId", leg.order.value)
          $0.field("clientOrderId", leg.clientOrderID)
        }
      }
    }
  }
}

extension OrderListView {
  /// Returns the list with the pair's stop order first. The engine stores the upper leg first, but
  /// a sell pair's stop is the lower leg.
  ///
  /// - Parameter side: returns the side of a leg.
  package func stopFirst(_ side: (OrderID) throws -> Side?) rethrows -> OrderListView {
    guard kind.hasPair, let last = legs.last, try side(last.order) == .sell else { return self }
    var list = self
    list.legs.swapAt(legs.count - 2, legs.count - 1)
    return list
  }
}
