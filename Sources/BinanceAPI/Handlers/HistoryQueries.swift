// HistoryQueries: pages through an account's closed orders and trades across all markets, which Binance
// offers only per market, and through its transfers.
//
// Not here: Binance's queries (OrderQueries), merging markets (Market's HistoryPages).

import Gateway
import Market
import Schema
import Support
import Wire

/// Handlers for `GET /castle/v1/orders`, `trades` and `transfers`.
enum HistoryQueries {
  /// Returns `{orders, next}` with orders in Binance's format, most recently placed first. Pass
  /// `before=next` for the next page.
  static func orders(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let filter = try filter(parameters, catalog)
    let status = try word("status", parameters) { OrderStatus(text: $0) }
    let (account, unit) = (caller.account.id, parameters.timeUnit)
    return read(HistoryPageReader(ordersOf: account, filter, status: status)) { page, catalog in
      respond("orders", page, size: 640) { order, json in
        guard let symbol = catalog.symbol(order.symbol) else { return }
        OrderJSON(symbol, catalog, unit).queried(order, into: &json)
      }
    }
  }

  /// Returns `{trades, next}`, paged like `orders`.
  static func trades(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let filter = try filter(parameters, catalog)
    let (account, unit) = (caller.account.id, parameters.timeUnit)
    return read(HistoryPageReader(tradesOf: account, filter)) { page, catalog in
      respond("trades", page, size: 320) { trade, json in
        guard let symbol = catalog.symbol(trade.symbol) else { return }
        let asset = catalog.asset(trade.commissionAsset)
        OrderJSON(symbol, catalog, unit).trade(trade, commissionAsset: asset, into: &json)
      }
    }
  }

  /// Returns `{transfers: [{id, asset, amount, time}], next}`, paged like `orders`: the transfers between this account
  /// and others. The amount is negative if the account paid.
  static func transfers(
    _ parameters: Parameters, _: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let before = try word("before", parameters) { HistoryPosition(text: $0) }
    let (account, limit, unit) = (caller.account.id, try parameters.limit(), parameters.timeUnit)
    return .read(linearizable: true) { model in
      let page = try model.movements(account, before: before, limit: limit) {
        if case .account = $0 { true } else { false }
      }
      return respond("transfers", page, size: 160) { entry, json in
        guard let asset = model.catalog.asset(entry.transfer.asset) else { return }
        json.object {
          $0.field("id", entry.transfer.id)
          $0.field("asset", asset.name)
          $0.field("amount", decimal: entry.transfer.amount, scale: Int(asset.scale))
          $0.time("time", entry.transfer.time, unit)
        }
      }
    }
  }

  /// Returns the trades and funds movements as CSV for tax tools. `X-Castle-Next` holds the next page's parameters.
  static func export(
    _ parameters: Parameters, _: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let end = MarketRoutes.inclusive(try parameters.time("endTime"))
    let start = try parameters.time("startTime") ?? 0
    let after = try parameters.integer("after") ?? start
    guard start <= end ?? .max else { throw .invalid("endTime") }
    let period = try parameters.text("endTime").map { "&endTime=\($0)" } ?? ""
    let (account, from, to) = (caller.account.id, max(start, after), end.map { $0 + 1 } ?? .max)
    return .readState { model in
      let reader = try StatementReader(of: account, from: from, to: to, start: from, model)
      return .steps(
        try StatementTable.page(reader, as: .koinly, model, next: { "after=\($0)" + period }) {
          step in
          .readState(
            then: { (try? step($0)) ?? .respond(.error(.unexpected)) },
            failure: .error(ErrorCode.noLeader))
        })
    }
  }

  /// Reads a page in steps. The response names the index of the `first` step, because the page lacks later rows.
  private static func read<Value>(
    _ reader: HistoryPageReader<Value>, since first: UInt64? = nil,
    _ render: @escaping @Sendable (HistoryPage<Value>, Catalog) -> Response
  ) -> HandlerResult {
    .readState(isSameQuery: first != nil) { model in
      var reader = reader
      let index = first ?? model.appliedIndex
      guard let page = try reader.read(model) else { return read(reader, since: index, render) }
      var response = render(page, model.catalog)
      response.index = index
      return .respond(response)
    }
  }

  private static func respond<Value>(
    _ name: StaticString, _ page: HistoryPage<Value>, size: Int,
    _ write: (Value, inout JSONWriter) -> Void
  ) -> Response {
    .json(capacity: 64 + size * page.entries.count) {
      $0.object { json in
        json.key(name)
        json.array { for entry in page.entries { write(entry, &$0) } }
        json.key("next")
        if let next = page.next { json.string(next.text) } else { json.null() }
      }
    }
  }

  // MARK: Parameters

  private static func filter(
    _ parameters: Parameters, _ catalog: Catalog
  ) throws(APIError) -> HistoryFilter {
    var filter = HistoryFilter()
    filter.symbol = try parameters.symbolIfSent(catalog)?.id
    filter.side = try word("side", parameters) { Side(text: $0) }
    filter.start = try parameters.time("startTime") ?? .min
    filter.limit = try parameters.limit()
    filter.before = try word("before", parameters) { HistoryPosition(text: $0) }
    if let end = MarketRoutes.inclusive(try parameters.time("endTime")) {
      guard end >= filter.start else { throw .invalid("endTime") }
      let position = HistoryPosition(time: end + 1)
      filter.before = min(filter.before ?? position, position)
    }
    return filter
  }

  private static func word<Value>(
    _ name: ParameterName, _ parameters: Parameters, _ read: (String) -> Value?
  ) throws(APIError) -> Value? {
    guard let text = try parameters.word(name) else { return nil }
    guard let value = read(PlainText.trimmed(text)) else { throw .invalid(name) }
    return value
  }
}
