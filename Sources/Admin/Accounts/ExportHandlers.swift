// ExportHandlers: the exports that a regulator or a breach requires: all customers, and one market's orders.
//
// Invariant: each page is in the audit log before it is read.
// Not here: sorting and writing the files (exctl).

import Gateway
import Market
import Schema
import Support

/// The routes for exports. Each takes `after?` and returns `{rows, next}`, where every value is a string.
struct ExportHandlers: AdminHandlers {
  let context: AdminContext

  private typealias Row = KeyValuePairs<StaticString, String>

  private static let rowsMax = 10_000

  /// Lists the main accounts and their owners, in id order.
  func listCustomers() throws(AdminRequestError) -> Action {
    let after = try context.readBody { fields throws(AdminFailure) in
      try fields.optionalText("after")
    }
    let start = try cursor(after, count: 1).map { AccountID($0[0]) }
    let list = SteppedList<Row, AccountID>(name: "rows", cursor: start, limit: Self.rowsMax) {
      model, after, _ in
      let page = model.catalog.directory.accounts(after: after, limit: 200)
      return ListPage(
        items: try page.filter { $0.parent == .operator }.map { try row($0, model) },
        next: page.last?.id)
    } write: {
      Self.write($0, to: &$2)
    } rest: {
      $1.field("next", optional: $0.map { String($0.value) })
    }
    return audited(action: "report.customers", "after=\(start?.value ?? 0)") { try list.start($0) }
  }

  private func row(_ account: AccountInfo, _ model: ReadModel) throws -> Row {
    let owner = model.catalog.directory.user(owning: account.id)
    let profile = try owner.flatMap { try context.vault?.profile(of: $0.id, model) }
    return [
      "account": String(account.id.value), "accountName": account.name,
      "email": profile?.login ?? "",
      "name": profile?.name ?? "", "language": profile?.language ?? "",
      "state": owner?.state.text ?? "",
      "level": owner.map { String($0.level(at: model.stamp)) } ?? "",
      "reference": DepositTag.of(account.id),
      "createdAt": CivilTime.iso(account.createdAt),
    ]
  }

  /// Lists the orders that were placed on `{symbol, from, to}`, by account.
  func listOrders() throws(AdminRequestError) -> Action {
    let (name, from, to, after) = try context.readBody { fields throws(AdminFailure) in
      guard let from = try fields.moment("from", isEnd: false),
        let to = try fields.moment("to", isEnd: true), from < to
      else { throw AdminFailure(400, "from and to are required, and from must be before to") }
      return (try fields.text("symbol"), from, to, try fields.optionalText("after"))
    }
    let symbol = try context.symbol(name)
    // The last account that is finished, and the first order of the next.
    let start = try cursor(after, count: 2)
    let list = SteppedList<Row, [UInt64]>(
      name: "rows", cursor: start, limit: Self.rowsMax, stepsMax: 500
    ) {
      model, cursor, _ in
      var (rows, done, first) = (
        [Row](), AccountID(cursor?[0] ?? 0), Int64(clamping: cursor?[1] ?? 0)
      )
      let accounts = model.catalog.directory.accounts(after: done, limit: 100)
      for account in accounts {
        let found = try model.allOrders(
          account.id, symbol.id, fromID: OrderID(first), start: from, end: to - 1, limit: 500)
        rows += found.map { Self.row($0, symbol, model.catalog) }
        if let last = found.last, found.count == 500 {
          return ListPage(items: rows, next: [done.value, UInt64(last.id.value) + 1])
        }
        (done, first) = (account.id, 0)
        if rows.count >= 500 { break }
      }
      return ListPage(items: rows, next: accounts.isEmpty ? nil : [done.value, 0])
    } write: {
      Self.write($0, to: &$2)
    } rest: {
      $1.field("next", optional: $0?.map(String.init).joined(separator: "-"))
    }
    let details =
      "symbol=\(symbol.name) from=\(CivilTime.iso(from)) to=\(CivilTime.iso(to)) after=\(start?[0] ?? 0)"
    return audited(action: "report.orders", details) { try list.start($0) }
  }

  private static func row(_ order: OrderView, _ symbol: SymbolInfo, _ catalog: Catalog) -> Row {
    func base(_ amount: Int64) -> String { CSV.decimal(amount, scale: catalog.baseScale(symbol)) }
    func quote(_ amount: Int64) -> String { CSV.decimal(amount, scale: catalog.quoteScale(symbol)) }
    return [
      "order": String(order.id.value), "time": CivilTime.iso(order.createdAt),
      "account": String(order.account.value),
      "accountName": catalog.accountName(order.account),
      "clientOrderId": order.clientOrderID.string,
      "side": order.side.text, "type": order.type.text,
      "timeInForce": order.timeInForce.text, "price": quote(order.price),
      "stopPrice": quote(order.extras.terms.stopPrice), "quantity": base(order.quantity),
      "quoteOrderQuantity": quote(order.quoteOrderQuantity), "status": order.status.text,
      "executed": base(order.executed), "executedQuote": quote(order.executedQuote),
      "updatedAt": CivilTime.iso(order.updatedAt),
    ]
  }

  private static func write(_ row: Row, to w: inout JSONWriter) {
    for (name, value) in row { w.field(name, value) }
  }

  private func cursor(_ text: String?, count: Int) throws(AdminRequestError) -> [UInt64]? {
    guard let numbers = text?.split(separator: "-").compactMap({ UInt64($0) }) else { return nil }
    guard numbers.count == count else {
      throw .failure(AdminFailure(400, "after must be the value of next in the previous page"))
    }
    return numbers
  }

  private func audited(
    action: String, _ details: String, then: @escaping @Sendable (ReadModel) throws -> Action
  ) -> Action {
    context.submit(.users(.note(AuditNote(subject: .nobody, action: action, details: details)))) {
      _, _ in .step(then)
    }
  }
}
