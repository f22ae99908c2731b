// OrderOwners: finds the account of an order from its symbol and id.
//
// A symbol's order ids are consecutive, so one row lists the accounts of 64 orders, as ordinals of 4 bytes.
// Recording starts at `Behaviour.marketReports`.
// Invariants: the rows depend only on the log, regardless of batching; each symbol keeps the rows of
// its latest 2^24 orders, and as many from before each restore.
// Not here: the orders themselves (HistoryRows).

import Schema
import Wire

/// Writes the rows that map order ids to accounts.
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

  private var newest: [Row] = []
  /// The symbols of `newest`.
  private var symbols = DistinctNumbers()

  init(rows: any RowReader, symbols: [SymbolInfo]) throws {
    for symbol in symbols {
      let all = MarketRows.key(MarketRows.orderOwnerPrefix, symbol.id).bytes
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

  /// Records a new order.
  mutating func note(
    _ id: OrderID, _ symbol: SymbolID, of account: AccountID, into rows: inout RowBatch
  ) {
    guard id.value >= 0 else { return }
    let number = id.value / Self.ordersPerRow
    let at = symbols.insert(Int64(symbol.value))
    if at == newest.count {
      newest.append(Row(symbol: symbol, number: number))
    } else if number > newest[at].number {
      store(at, into: &rows)
      newest[at] = Row(symbol: symbol, number: number)
      if number >= Self.rowsKept { rows.delete(Self.key(symbol, number - Self.rowsKept)) }
    }
    guard number == newest[at].number else { return }
    newest[at].accounts[Int(id.value % Self.ordersPerRow)] = UInt32(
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
    rows.put(Self.key(newest[at].symbol, newest[at].number), value.bytes)
  }

  fileprivate static func key(_ symbol: SymbolID, _ number: Int64) -> [UInt8] {
    MarketRows.key(MarketRows.orderOwnerPrefix, symbol, number)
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
    guard id.value >= 0 else { return nil }
    let (number, offset) = id.value.quotientAndRemainder(dividingBy: OrderOwners.ordersPerRow)
    guard let value = try rows.row(OrderOwners.key(symbol, number)) else { return nil }
    let ordinal = UInt64(try OrderOwners.accounts(value)[Int(offset)])
    if ordinal == 0 { return nil }
    return catalog.restore.epoch == 0
      ? AccountID(ordinal) : catalog.directory.accountID(ordinal: ordinal)
  }
}
