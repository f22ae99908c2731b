// OrderListQueries: linearizable queries for order lists, prevented matches and amendments.
//
// Not here: list formats (OrderListJSON), range selection (Market's ReadModel).

import Gateway
import Market
import Schema
import Support

/// Handlers for order list, prevented match and amendment queries.
enum OrderListQueries {
  static func list(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let account = caller.account.id
    let name = try OrderListReference(parameters, clientID: "origClientOrderId")
    let unit = parameters.timeUnit
    return .read(linearizable: true) { model in
      var found: OrderListView?
      if let id = name.id {
        found = try model.orderList(account, id: id)
        if let clientID = name.clientID, found?.clientListID != clientID { found = nil }
      } else if let clientID = name.clientID {
        found = try model.orderList(account, clientListID: clientID)
      }
      guard let found, let symbol = model.catalog.symbol(found.symbol) else {
        return .error(.noSuchList)
      }
      let list = try stopFirst(found, model)
      return .json { OrderListJSON(symbol, model.catalog, unit).queried(list, into: &$0) }
    }
  }

  static func open(_ parameters: Parameters, _: Catalog, _ caller: Caller) -> HandlerResult {
    let account = caller.account.id
    let unit = parameters.timeUnit
    let reader = OpenItemReader(
      listsOf: account, limit: OrderQueries.openOrdersMax + 1, arrange: stopFirst)
    return .list(reader, of: account) { write($0, $1, unit, into: &$2) }
  }

  static func all(_ parameters: Parameters, _: Catalog, _ caller: Caller) throws(APIError)
    -> HandlerResult
  {
    let account = caller.account.id
    let fromID = try parameters.integer("fromId").map { OrderListID($0) }
    let window = try OrderQueries.window(parameters)
    if fromID != nil, window.start != nil || window.end != nil { throw .combination }
    let limit = try parameters.limit()
    let unit = parameters.timeUnit
    return .read(linearizable: true) { model in
      let lists = try model.allOrderLists(
        account, fromID: fromID, start: window.start, end: window.end, limit: limit
      ).map { try stopFirst($0, model) }
      return .json(capacity: 16 + 512 * lists.count) {
        $0.array { for list in lists { write(list, model.catalog, unit, into: &$0) } }
      }
    }
  }

  private static func write(
    _ list: OrderListView, _ catalog: Catalog, _ unit: TimeUnit, into json: inout JSONWriter
  ) {
    guard let symbol = catalog.symbol(list.symbol) else { return }
    OrderListJSON(symbol, catalog, unit).queried(list, into: &json)
  }

  private static func stopFirst(
    _ list: OrderListView, _ model: ReadModel
  ) throws -> OrderListView {
    try list.stopFirst { try model.order(list.account, list.symbol, id: $0)?.side }
  }

  // MARK: Prevented matches and amendments

  static func preventedMatches(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let symbol = try parameters.symbol(catalog)
    let account = caller.account.id
    let id = try parameters.integer("preventedMatchId").map { PreventedMatchID($0) }
    let order = try parameters.integer("orderId").map { OrderID($0) }
    let from = try parameters.integer("fromPreventedMatchId").map { PreventedMatchID($0) }
    let hasLimit = parameters.has("limit")
    let limit = try parameters.limit()
    switch (id, order) {
    case (nil, nil): throw .missing("preventedMatchId", or: "orderId")
    case (.some, .some): throw .combination
    case (.some, nil): if from != nil || hasLimit { throw .combination }
    case (nil, .some): if hasLimit, from == nil { throw .combination }
    }
    let json = OrderJSON(symbol, catalog, parameters.timeUnit)
    return .read(linearizable: true) { model in
      var matches: [AccountPreventedMatch] = []
      if let id {
        if let match = try model.preventedMatch(account, symbol.id, id: id) { matches = [match] }
      } else if let order {
        matches = try model.preventedMatches(
          account, symbol.id, of: order, fromID: from ?? PreventedMatchID(0), limit: limit)
      }
      return .json(capacity: 16 + 320 * matches.count) {
        $0.array { for match in matches { write(match, json, into: &$0) } }
      }
    }
  }

  private static func write(
    _ match: AccountPreventedMatch, _ orders: OrderJSON, into json: inout JSONWriter
  ) {
    json.object {
      $0.field("symbol", orders.name)
      $0.field("preventedMatchId", match.id.value)
      $0.field("takerOrderId", match.taker.value)
      $0.field("makerSymbol", orders.name)
      $0.field("makerOrderId", match.maker.value)
      $0.field("tradeGroupId", match.group.value)
      $0.field("selfTradePreventionMode", match.mode.text)
      $0.field("price", decimal: match.price, scale: orders.quoteScale)
      for (name, quantity) in OrderJSON.preventedQuantities(
        match.takerQuantity, match.makerQuantity)
      {
        $0.field(name, decimal: quantity, scale: orders.baseScale)
      }
      $0.time("transactTime", match.time, orders.unit)
    }
  }

  static func amendments(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let symbol = try parameters.symbol(catalog)
    let account = caller.account.id
    guard let id = try parameters.integer("orderId") else { throw .missing("orderId") }
    let from = try parameters.integer("fromExecutionId") ?? 0
    let limit = try parameters.limit()
    let orders = OrderJSON(symbol, catalog, parameters.timeUnit)
    return .read(linearizable: true) { model in
      let amendments = try model.amendments(
        account, symbol.id, of: OrderID(id), fromID: ExecutionID(from), limit: limit)
      return .json(capacity: 16 + 320 * amendments.count) {
        $0.array { for amendment in amendments { write(amendment, orders, into: &$0) } }
      }
    }
  }

  private static func write(
    _ amendment: AccountAmendment, _ orders: OrderJSON, into json: inout JSONWriter
  ) {
    json.object {
      $0.field("symbol", orders.name)
      $0.field("orderId", amendment.order.value)
      $0.field("executionId", amendment.execution.value)
      $0.field("origClientOrderId", amendment.originalClientOrderID)
      $0.field("newClientOrderId", amendment.newClientOrderID)
      $0.field("origQty", decimal: amendment.originalQuantity, scale: orders.baseScale)
      $0.field("newQty", decimal: amendment.newQuantity, scale: orders.baseScale)
      $0.time("time", amendment.time, orders.unit)
    }
  }
}
