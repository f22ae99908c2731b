// ReadModel+OpenOrders: queries for open orders and order lists.
//
// Not here: their index (OpenItems), closed orders (ReadModel+Accounts), aggregated price levels (Depth).

import Schema
import Wire

/// The open orders of one account on one symbol.
package struct OrderGroup: Sendable {
  package let account: AccountID
  package let symbol: SymbolID

  package init(account: AccountID, symbol: SymbolID) {
    (self.account, self.symbol) = (account, symbol)
  }
}

extension OpenItemReader<OrderView> {
  /// Prepares to read up to `limit` orders on one or all symbols, sorted by symbol and id.
  package init(ordersOf account: AccountID, on symbol: SymbolID?, limit: Int) {
    self.init(
      list: { $0.indexes.orders.items(of: account, on: symbol, limit: limit) },
      load: { try $1.openOrder($0) })
  }
}

extension OpenItemReader<OrderListView> {
  /// Prepares to read up to `limit` lists in id order, and to pass each through `arrange`.
  package init(
    listsOf account: AccountID, limit: Int,
    arrange: @escaping @Sendable (OrderListView, ReadModel) throws -> OrderListView
  ) {
    self.init(
      list: { $0.openLists.items(of: account, on: nil, limit: limit) },
      load: { key, model in
        try model.orderList(account, id: OrderListID(key.id)).map { try arrange($0, model) }
      })
  }
}

extension ReadModel {
  /// The number of other symbols' orders that a page passes over, in memory.
  private static let skippedOrdersMax = 500_000

  /// Returns up to `limit` open orders of one or all accounts, starting at the cursor `from`, which is
  /// empty for the first page. A page may be short, and `next` is `nil` at the end.
  public func openOrderPage(
    _ account: AccountID?, _ symbol: SymbolID?, from: [UInt8], limit: Int
  ) throws -> (orders: [OrderView], next: [UInt8]?) {
    let prefix = account.map { EngineRows.openOrderPrefix(account: $0) } ?? EngineRows.openOrders
    let padded = (prefix + from + repeatElement(0, count: MarketRows.afterOrder)).prefix(
      MarketRows.afterOrder)
    guard let start = padded.withUnsafeBytes(OpenKey.init(row:)) else { return ([], nil) }
    var (keys, skipped, next): ([OpenKey], Int, OpenKey?) = ([], 0, nil)
    indexes.orders.each(from: start) { key, _ in
      guard account == nil || key.account == account else { return false }
      let isWanted = symbol == nil || key.symbol == symbol
      if isWanted ? keys.count == limit : skipped == Self.skippedOrdersMax {
        next = key
      } else if isWanted {
        keys.append(key)
      } else {
        skipped += 1
      }
      return next == nil
    }
    return (try keys.compactMap(openOrder), next.map { Array($0.orderRow.dropFirst(prefix.count)) })
  }

  /// Returns the groups of the accounts after `after`, on one or all symbols. A page ends with the account that reaches
  /// `limit` orders, or earlier. `next` is `nil` at the end.
  package func orderGroups(on symbol: SymbolID?, after: AccountID?, limit: Int) -> (
    groups: [OrderGroup], next: AccountID?
  ) {
    var (groups, count, skipped, last) = ([OrderGroup](), 0, 0, after)
    var isFull: Bool { count >= limit || skipped >= Self.skippedOrdersMax }
    indexes.orders.each(from: OpenKey(after ?? .operator, SymbolID(.max), id: .max)) { key, _ in
      if isFull, key.account != last { return false }
      last = key.account
      guard symbol == nil || key.symbol == symbol else {
        skipped += 1
        return true
      }
      if groups.last?.account != key.account || groups.last?.symbol != key.symbol {
        groups.append(OrderGroup(account: key.account, symbol: key.symbol))
      }
      count += 1
      return true
    }
    return (groups, isFull ? last : nil)
  }

  /// Returns an account's groups, in symbol order.
  package func orderGroups(of account: AccountID) -> [OrderGroup] {
    var (groups, last) = ([OrderGroup](), OpenKey(account))
    while let key = indexes.orders.page(after: last, limit: 1).first?.key, key.account == account {
      groups.append(OrderGroup(account: account, symbol: key.symbol))
      last = OpenKey(account, key.symbol, id: .max)
    }
    return groups
  }

  /// Returns up to `limit` orders of a group whose ids are greater than `after`.
  package func openOrders(in group: OrderGroup, after: OrderID?, limit: Int) throws -> [OrderView] {
    var keys: [OpenKey] = []
    indexes.orders.each(
      from: OpenKey(group.account, group.symbol, id: after.map { $0.value + 1 } ?? 0)
    ) { key, _ in
      guard keys.count < limit, key.account == group.account, key.symbol == group.symbol else {
        return false
      }
      keys.append(key)
      return true
    }
    return try keys.compactMap(openOrder)
  }

  func openOrder(_ key: OpenKey) throws -> OrderView? {
    let row = key.orderRow
    return try rows.row(row).map { try EngineRows.decodeOpenOrder(key: row, value: $0) }
  }

  func loadOpenLists() throws {
    let prefix = RowKey.start(MarketRows.openListPrefix).bytes
    try rows.visit(from: prefix, upTo: RowKey.after(prefix)) { key, _ in
      let account = AccountID(UInt64(try MarketRows.number(key, at: prefix.count)))
      openLists.set(
        OpenKey(account, id: try MarketRows.number(key, at: MarketRows.afterAccount)), 0)
      return true
    }
  }

  func note(_ list: OrderListView, at index: UInt64) {
    let key = OpenKey(list.account, id: list.id.value)
    if list.status == .executing { openLists.set(key, index) } else { openLists.remove(key) }
  }
}
