// OrderHandlers: admin routes that list and cancel customers' open orders.
//
// Locking a customer leaves their orders in the book until they are cancelled.
// Not here: permission to cancel (Engine), customers' own order routes (BinanceAPI).

import Gateway
import Market
import Schema
import Support
import Wire

/// The routes for customers' open orders.
struct OrderHandlers: AdminHandlers {
  private typealias Position = (group: Int, after: OrderID?)

  let context: AdminContext

  private static let ordersPerPageMax: Int64 = 1_000

  /// Lists open orders: `?account=A&symbol=S&after=ID&limit=N`. Each has its account and the format
  /// of `GET /api/v3/order`. `next` is the account id to pass as `after` for the next page.
  func listOrders() throws(AdminRequestError) -> Action {
    let (accountName, symbolName) = (context.queryText("account"), context.queryText("symbol"))
    let account = accountName == nil ? nil : try context.account(accountName ?? "")
    let symbol = symbolName == nil ? nil : try context.symbol(symbolName ?? "")
    let after = try context.queryInteger("after", in: 0...Int64.max).map { AccountID(UInt64($0)) }
    let limit = Int(
      try context.queryInteger("limit", in: 1...Self.ordersPerPageMax) ?? Self.ordersPerPageMax)
    return .step { model in
      let (groups, next) =
        account.map {
          (model.orderGroups(of: $0.id).filter { $0.symbol == symbol?.id ?? $0.symbol }, nil)
        } ?? model.orderGroups(on: symbol?.id, after: after, limit: limit)
      return try SteppedList<OrderView, Position>(name: "orders") {
        try Self.orders(in: groups, from: $1 ?? (0, nil), limit: $2, $0)
      } write: {
        Self.write($0, $1.catalog, to: &$2)
      } rest: {
        $1.field("next", optional: next?.value)
      }.start(model)
    }
  }

  private static func orders(
    in groups: [OrderGroup], from start: Position, limit: Int, _ model: ReadModel
  ) throws -> ListPage<OrderView, Position> {
    var found: [OrderView] = []
    for position in start.group..<groups.count {
      found += try model.openOrders(
        in: groups[position], after: position == start.group ? start.after : nil,
        limit: limit - found.count)
      if found.count == limit { return ListPage(items: found, next: (position, found.last?.id)) }
    }
    return ListPage(items: found)
  }

  /// Like `listOrders`, but a page can end within an account: `?account=A&symbol=S&from=CURSOR&limit=N`.
  /// A page may be short or empty; only a null `next` marks the end.
  func listPage() throws(AdminRequestError) -> Action {
    let (accountName, symbolName) = (context.queryText("account"), context.queryText("symbol"))
    let account = accountName == nil ? nil : try context.account(accountName ?? "").id
    let symbol = symbolName == nil ? nil : try context.symbol(symbolName ?? "").id
    guard let from = Hex.decode((context.queryText("from") ?? "").utf8), from.count <= 64 else {
      throw .failure(AdminFailure(400, "from must be the value of next from the previous page"))
    }
    let limit = try context.pageSize()
    return .reading { model in
      let page = try model.openOrderPage(account, symbol, from: from, limit: limit)
      return AdminResponse.page(
        "orders", page.orders, next: page.next.map { Hex.encode($0) }, at: model.appliedIndex
      ) { Self.write($0, model.catalog, to: &$1) }
    }
  }

  private static func write(_ order: OrderView, _ catalog: Catalog, to w: inout JSONWriter) {
    w.field("accountId", order.account.value)
    w.field("account", catalog.accountName(order.account))
    w.key("order")
    OperatorOrderJSON.write(order, catalog, into: &w)
  }

  /// `{account, symbol?, orderId?}`: cancels one order, or all open orders of an account on one symbol
  /// or on all -> `{account, cancelled}`.
  func cancelOrders() throws(AdminRequestError) -> Action {
    let (accountName, symbolName, order) = try context.readBody { fields throws(AdminFailure) in
      let symbol = try fields.optionalText("symbol")
      let order = try fields.optionalInteger("orderId", in: 1...Int64.max)
      guard order == nil || symbol != nil else {
        throw fields.invalid("orderId", "requires symbol")
      }
      return (try fields.accountName("account"), symbol, order)
    }
    let account = try context.account(accountName)
    let respond: @Sendable (Int) -> Action = { Self.cancelled($0, of: account) }
    if let symbolName {
      let symbol = try context.symbol(symbolName).id
      if let order { return cancel(OrderID(order), symbol, of: account) }
      return cancel([OrderGroup(account: account.id, symbol: symbol)], then: respond)
    }
    return .readState(
      then: { cancel($0.orderGroups(of: account.id)[...], then: respond) },
      failure: AdminResponse.error(
        AdminFailure(503, "not executed: the open orders could not be read")))
  }

  // MARK: Cancelling

  private static func cancelled(_ count: Int, of account: AccountInfo) -> Action {
    .respond(
      .json { w in
        w.object { w in
          w.field("account", account.name)
          w.field("cancelled", count)
        }
      })
  }

  /// Cancels one order. The engine also cancels the other orders of its list.
  private func cancel(_ order: OrderID, _ symbol: SymbolID, of account: AccountInfo) -> Action {
    // A retry is recognised only if it makes the same command.
    let name = context.request.browser?.idempotencyKey.map {
      Hex.encode(SHA256.of($0.utf8).prefix(11))
    }
    let cancel = CancelOrder(
      account: account.id, symbol: symbol, orderID: order, originalClientOrderID: .empty,
      cancelClientOrderID: ShortText(name ?? Random.alphanumeric(22)) ?? .empty, restriction: .none)
    let closed = AdminFailure(
      404, "\(account.name) has no open order \(order.value) on this symbol")
    return context.submit(
      .cancelOrder(cancel),
      rejected: { $0 == .orderUnknown ? .respond(AdminResponse.error(closed)) : nil },
      then: { _, _ in Self.cancelled(1, of: account) })
  }

  /// Cancels one target at a time, and continues with the number of cancelled orders.
  private func cancel(
    _ targets: ArraySlice<OrderGroup>, count: Int = 0, then: @escaping @Sendable (Int) -> Action
  ) -> Action {
    guard let target = targets.first else { return then(count) }
    let cancel = CancelAllOrders(
      account: target.account, symbol: target.symbol,
      cancelClientOrderID: ShortText(Random.alphanumeric(22)) ?? .empty)
    return context.submit(
      .cancelAllOrders(cancel),
      rejected: {
        // The orders were filled or cancelled in the meantime.
        $0 == .noOpenOrders ? self.cancel(targets.dropFirst(), count: count, then: then) : nil
      },
      then: { reply, _ in
        guard case .cancelledAll(let orders, _) = reply else {
          return .respond(AdminResponse.unreadable)
        }
        return Self.unfinished(
          self.cancel(targets.dropFirst(), count: count + orders.count, then: then))
      })
  }

  /// Returns steps that follow a change. They cannot end as "not executed".
  private static func unfinished(_ rest: Action) -> Action {
    let failure = AdminFailure(
      504, "partly executed: some orders may still be open; repeat the request")
    return rest.mapResponse { $0.status == 503 ? AdminResponse.error(failure) : $0 }
  }
}
