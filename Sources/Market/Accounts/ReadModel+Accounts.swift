// ReadModel+Accounts: queries for one account's orders, trades and balances.
//
// Not here: authorisation (Gateway), deposits and withdrawals (ReadModel+Movements), the engine's row
// layouts (EngineRows).

import Schema
import Wire

extension ReadModel {
  /// Returns the latest state of an open or closed order, or `nil` if the account has no such
  /// order.
  public func order(_ account: AccountID, _ symbol: SymbolID, id: OrderID) throws -> OrderView? {
    let key = MarketRows.key(MarketRows.orderPrefix, account, symbol, id.value)
    return try rows.row(key).map(Self.orderView)
  }

  /// Returns the newest order with this client order id.
  public func order(
    _ account: AccountID, _ symbol: SymbolID, clientOrderID: ShortText
  ) throws -> OrderView? {
    let key = MarketRows.clientIDKey(account, symbol, clientOrderID)
    guard let value = try rows.row(key) else { return nil }
    var reader = try MarketRows.open(value)
    return try order(account, symbol, id: OrderID(try reader.i64()))
  }

  /// Returns orders of any status in id (creation) order, selected by the rules of `HistoryWindow`.
  public func allOrders(
    _ account: AccountID, _ symbol: SymbolID, fromID: OrderID?, start: Int64?, end: Int64?,
    limit: Int
  ) throws -> [OrderView] {
    let window = HistoryWindow<OrderView>(
      rows: rows, prefix: MarketRows.key(MarketRows.orderPrefix, account, symbol).bytes,
      decode: { _, value throws(WireError) in try Self.orderView(value) },
      time: { $0.createdAt })
    return try window.select(fromID: fromID?.value, start: start, end: end, limit: limit)
  }

  /// Returns up to `limit` orders of any status, newest first, starting below id `before` if it is
  /// given.
  public func orders(
    _ account: AccountID, _ symbol: SymbolID, before: OrderID?, limit: Int
  ) throws -> [OrderView] {
    try rows.collect(
      from: MarketRows.key(MarketRows.orderPrefix, account, symbol).bytes,
      upTo: MarketRows.key(MarketRows.orderPrefix, account, symbol, before?.value ?? .max),
      reverse: true, limit: limit
    ) { _, value throws(WireError) in try Self.orderView(value) }
  }

  /// Returns the account's trades with ids below `before`, newest first. A page may exceed `limit` by one to keep
  /// both sides of a self-trade together.
  public func accountTrades(
    _ account: AccountID, _ symbol: SymbolID, before: TradeID?, limit: Int
  ) throws -> [AccountTrade] {
    var page = try rows.collect(
      from: MarketRows.key(MarketRows.accountTradePrefix, account, symbol).bytes,
      upTo: MarketRows.key(MarketRows.accountTradePrefix, account, symbol, before?.value ?? .max),
      reverse: true, limit: limit + 1
    ) { key, value throws(WireError) in try AccountTrade(symbol: symbol, key: key, value: value) }
    if page.count > limit, page[limit].id != page[limit - 1].id { page.removeLast() }
    return page
  }

  /// Returns the account's trades in id order, for one order or by the rules of `HistoryWindow`. A
  /// self-trade is listed once per side. A page may exceed `limit` by one to keep both sides
  /// together, because the next page starts at the next id.
  public func accountTrades(
    _ account: AccountID, _ symbol: SymbolID, orderID: OrderID?, fromID: TradeID?, start: Int64?,
    end: Int64?, limit: Int
  ) throws -> [AccountTrade] {
    if let orderID {
      return try trades(account, symbol, of: orderID, fromID: fromID ?? TradeID(0), limit: limit)
    }
    let window = HistoryWindow<AccountTrade>(
      rows: rows, prefix: MarketRows.key(MarketRows.accountTradePrefix, account, symbol).bytes,
      decode: { key, value throws(WireError) in
        try AccountTrade(symbol: symbol, key: key, value: value)
      },
      time: { $0.time })
    var page = try window.select(fromID: fromID?.value, start: start, end: end, limit: limit)
    if page.count == limit, let last = page.last, last.isBuyer {
      let other = MarketRows.accountTradeKey(account, symbol, last.id.value, .sell)
      if let value = try rows.row(other) {
        page.append(try AccountTrade(symbol: symbol, key: other, value: value))
      }
    }
    return page
  }

  private func trades(
    _ account: AccountID, _ symbol: SymbolID, of order: OrderID, fromID: TradeID, limit: Int
  ) throws -> [AccountTrade] {
    var prefix = MarketRows.key(MarketRows.orderTradePrefix, account, symbol)
    prefix.i64(order.value)
    var from = prefix
    from.i64(max(0, fromID.value))
    let keys = try rows.collect(
      from: from.bytes, upTo: RowKey.after(prefix.bytes), reverse: false, limit: limit
    ) { key, _ throws(WireError) in key }
    return try keys.compactMap { key in
      guard let sideByte = key.last, let side = Side(rawValue: sideByte) else { return nil }
      let id = try MarketRows.number(key, at: prefix.count)
      let tradeKey = MarketRows.accountTradeKey(account, symbol, id, side)
      return try rows.row(tradeKey).map { value throws(WireError) in
        try AccountTrade(symbol: symbol, key: tradeKey, value: value)
      }
    }
  }

  /// Returns the exchange-wide settings.
  public func settings() throws -> ExchangeSettings {
    try rows.row(EngineRows.settingsKey).map(EngineRows.decodeSettings) ?? ExchangeSettings()
  }

  /// Returns the account's stored balances, in asset order.
  public func balances(_ account: AccountID) throws -> [BalanceChange] {
    try rows.collect(
      prefix: EngineRows.balancePrefix(account: account), EngineRows.decodeBalance)
  }

  /// Returns the number of orders placed in the rate limit windows that contain `time`.
  public func orderCounts(_ account: AccountID, at time: Int64) throws -> OrderCounts {
    guard let value = try rows.row(EngineRows.orderCounts(account: account)) else {
      return OrderWindows.none.counts(at: time)
    }
    return try EngineRows.decodeOrderCounts(value).counts(at: time)
  }

  static func orderView(_ value: [UInt8]) throws(WireError) -> OrderView {
    var reader = try MarketRows.open(value)
    let order = try OrderViewCodec.decode(&reader)
    try reader.finish()
    return order
  }
}
