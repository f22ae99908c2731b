// OrderOwners: finds the account of an order, or of one side of a trade, from its symbol and id.
//
// A symbol's ids are consecutive, so one row lists the accounts of 64 orders or 32 trades, as ordinals of 4 bytes.
// Recording starts at `Behaviour.marketReports` for orders, and at `Behaviour.corrections` for trades.
// Invariants: the rows depend only on the log, regardless of batching; each symbol keeps the rows of
// its latest 2^24 orders and 2^23 trades, and as many from before each restore.
// Not here: the orders themselves (HistoryRows).

import Schema
import Wire

/// Writes the rows that map order ids, or the sides of trades, to accounts.
struct OrderOwners {
  static let ordersPerRow: Int64 = 64
  static let rowsKept: Int64 = (1 << 24) / ordersPerRow

  /// A symbol's newest row.
  private struct Row {
    var symbol: SymbolID
    var number: Int64
    /// The `SerialID` ordinals of the accounts, or 0 for an order that was not recorded.
    var accounts = [UInt32](repeating: 0, count: Int(OrderOwners.ordersPerRow))
    var isChanged = false
  }

  private let prefix: UInt8
  private var newest: [Row] = []
  /// The symbols of `newest`.
  private var symbols = DistinctNumbers()

  init(_ prefix: UInt8, rows: any RowReader, symbols: [SymbolInfo]) throws {
    self.prefix = prefix
    for symbol in symbols {
      let all = MarketRows.key(prefix, symbol.id).bytes
      let last = try rows.collect(from: all, upTo: RowKey.after(all), reverse: true, limit: 1) {
        key, value throws(WireError) in
        Row(
          symbol: symbol.id, number: try MarketRows.number(key, at: MarketRows.afterSymbol),
          accounts: try Self.accounts(value))
      }
      guard let row = last.first else { continue }
      self.symbols.insert(Int64(symbol.id.value))
      newest.append(row)
    }
  }

  /// Returns the number under which one side of a trade is recorded.
  static func slot(_ trade: TradeID, _ side: Side) -> Int64 {
    2 &* trade.value &+ (side == .buy ? 0 : 1)
  }

  /// Records the account of a new order's id, or of a `slot`.
  mutating func note(
    _ id: Int64, _ symbol: SymbolID, of account: AccountID, into rows: inout RowBatch
  ) {
    guard id >= 0 else { return }
    let number = id / Self.ordersPerRow
    let at = symbols.insert(Int64(symbol.value))
    if at == newest.count {
      newest.append(Row(symbol: symbol, number: number))
    } else if number > newest[at].number {
      store(at, into: &rows)
      newest[at] = Row(symbol: symbol, number: number)
      if number >= Self.rowsKept {
        rows.delete(MarketRows.key(prefix, symbol, number - Self.rowsKept))
      }
    }
    guard number == newest[at].number else { return }
    newest[at].accounts[Int(id % Self.ordersPerRow)] = UInt32(
      SerialID.ordinal(of: account.value))
    newest[at].isChanged = true
  }

  /// Writes the rows that changed since the last call.
  mutating func store(into rows: inout RowBatch) {
    for at in newest.indices { store(at, into: &rows) }
  }

  private mutating func store(_ at: Int, into rows: inout RowBatch) {
    guard newest[at].isChanged else { return }
    newest[at].isChanged = false
    var value = MarketRows.start(capacity: 1 + 4 * Int(Self.ordersPerRow))
    for account in newest[at].accounts { value.u32(account) }
    rows.put(MarketRows.key(prefix, newest[at].symbol, newest[at].number), value.bytes)
  }

  fileprivate static func accounts(_ value: [UInt8]) throws(WireError) -> [UInt32] {
    var reader = try MarketRows.open(value)
    var accounts: [UInt32] = []
    for _ in 0..<ordersPerRow { accounts.append(try reader.u32()) }
    try reader.finish()
    return accounts
  }
}

extension ReadModel {
  /// Returns the account that placed an order, or `nil` if the order is unknown or was not recorded.
  public func account(ofOrder id: OrderID, _ symbol: SymbolID) throws -> AccountID? {
    try owner(MarketRows.orderOwnerPrefix, id.value, symbol)
  }

  /// Returns the buyer or the seller of a trade, or `nil` if the trade is unknown or was not recorded.
  public func account(ofTrade id: TradeID, _ side: Side, _ symbol: SymbolID) throws -> AccountID? {
    guard (0..<Int64.max / 2).contains(id.value) else { return nil }
    return try owner(MarketRows.tradeOwnerPrefix, OrderOwners.slot(id, side), symbol)
  }

  private func owner(_ prefix: UInt8, _ id: Int64, _ symbol: SymbolID) throws -> AccountID? {
    guard id >= 0 else { return nil }
    let (number, offset) = id.quotientAndRemainder(dividingBy: OrderOwners.ordersPerRow)
    guard let value = try rows.row(MarketRows.key(prefix, symbol, number)) else { return nil }
    let ordinal = UInt64(try OrderOwners.accounts(value)[Int(offset)])
    if ordinal == 0 { return nil }
    return catalog.restore.epoch == 0
      ? AccountID(ordinal) : catalog.directory.accountID(ordinal: ordinal)
  }
}
