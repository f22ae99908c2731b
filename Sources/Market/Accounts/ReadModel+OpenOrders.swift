// ReadModel+OpenOrders: lists the open orders of all accounts, for operators.
//
// Not here: one account's orders (ReadModel+Accounts), aggregated price levels (Depth).

import Schema
import Wire

extension ReadModel {
  /// The maximum number of accounts scanned per page.
  private static let accountsPerPage = 10_000

  /// Returns open orders on one or all symbols, grouped by account, starting after account `after`.
  /// A page ends with the account that reaches `limit`. `next` is the next cursor, or `nil` at the
  /// end.
  public func openOrders(
    on symbol: SymbolID?, after: AccountID?, limit: Int
  ) throws -> (orders: [OrderView], next: AccountID?) {
    var (orders, last): ([OrderView], AccountID?) = ([], after)
    for _ in 0..<Self.accountsPerPage {
      guard let account = try accountWithOrders(after: last) else { return (orders, nil) }
      orders += try openOrders(account, symbol, limit: Int.max)
      last = account
      if orders.count >= limit { break }
    }
    return (orders, last)
  }

  private func accountWithOrders(after: AccountID?) throws -> AccountID? {
    let all = EngineRows.openOrders
    return try rows.collect(
      from: after.map { RowKey.after(EngineRows.openOrderPrefix(account: $0)) } ?? all,
      upTo: RowKey.after(all), reverse: false, limit: 1
    ) { key, value throws(WireError) in
      try EngineRows.decodeOpenOrder(key: key, value: value).account
    }.first
  }
}
