// ArchivableRows: finds order, trade and candle rows that are final and can leave the state store.
//
// Invariants: rows of these kinds are never deleted; leaving a row in the state store is harmless. So
// is archiving the row of a client order id that is later reused, because the state store takes
// precedence.
// Not here: where rows are moved (Storage), the age threshold (Node).

import Schema
import Wire

/// Iterates in batches over the rows of closed orders, trades and candles before a cutoff time.
public final class ArchivableRows {
  /// The number of rows scanned per batch.
  private static let rowsPerBatch = 2000

  /// The cutoff, in microseconds since 1970.
  private let end: Int64
  /// The row prefixes that remain to be scanned.
  private var kinds = ArchivableRows.kinds[...]
  private var next: [UInt8] = []
  /// The newest order id per symbol placed before `end`. Ids increase with time.
  private var orders: [SymbolID: Int64] = [:]
  private var lastList: Int64 = 0

  public init(before end: Int64) { self.end = end }

  /// The prefixes in ascending order, so orders are scanned before the rows that refer to them.
  static let kinds = [
    MarketRows.tradePrefix, MarketRows.aggregatePrefix, MarketRows.candlePrefix,
    MarketRows.orderPrefix, MarketRows.clientIDPrefix, MarketRows.accountTradePrefix,
    MarketRows.orderTradePrefix,
    MarketRows.listPrefix, MarketRows.listNamePrefix, MarketRows.preventedPrefix,
    MarketRows.orderPreventedPrefix, MarketRows.amendmentPrefix,
  ]

  /// Returns the series (a group of rows that are archived together) that the row with this key
  /// belongs to. Returns `nil` for candles: startup and streams must read them without waiting, and
  /// their number grows only with time.
  public static func series(of key: [UInt8]) -> RowSeries? {
    switch key.first {
    case MarketRows.candlePrefix: nil
    case MarketRows.tradePrefix, MarketRows.aggregatePrefix:
      RowSeries(prefix: key.prefix(MarketRows.afterSymbol))
    case MarketRows.listPrefix: RowSeries(prefix: key.prefix(MarketRows.afterAccount))
    case MarketRows.listNamePrefix:
      RowSeries(prefix: key.prefix(MarketRows.afterAccount), isByName: true)
    case MarketRows.clientIDPrefix:
      RowSeries(prefix: key.prefix(MarketRows.afterAccountAndSymbol), isByName: true)
    default: RowSeries(prefix: key.prefix(MarketRows.afterAccountAndSymbol))
    }
  }

  /// Returns whether a row is that of an open order or order list, which must be readable without
  /// the archive.
  public static func isOpen(key: [UInt8], value: [UInt8]) -> Bool {
    switch key.first {
    case MarketRows.orderPrefix: (try? ReadModel.orderView(value))?.status.isOpen == true
    case MarketRows.listPrefix: (try? ReadModel.list(value))?.status == .executing
    default: false
    }
  }

  /// Returns the next batch of final rows in key order, which may be empty, or `nil` at the end.
  public func next(in rows: any RowReader) throws -> [RowChange]? {
    guard let prefix = kinds.first else { return nil }
    let start = RowKey.start(prefix).bytes
    let found = try rows.collect(
      from: next.isEmpty ? start : next, upTo: RowKey.after(start), reverse: false,
      limit: Self.rowsPerBatch
    ) { key, value in (key: key, value: value) }
    if let last = found.last, found.count == Self.rowsPerBatch {
      next = last.key + [0]
    } else {
      next = []
      kinds.removeFirst()
    }
    var past: [RowChange] = []
    for row in found where try includes(prefix, row.key, row.value) {
      past.append(RowChange(key: row.key, value: row.value))
    }
    return past
  }

  private func includes(
    _ prefix: UInt8, _ key: [UInt8], _ value: [UInt8]
  ) throws(WireError) -> Bool {
    switch prefix {
    case MarketRows.tradePrefix: return try TradeRecord(key: key, value: value).time < end
    case MarketRows.aggregatePrefix:
      return try AggregateTrade(symbol: SymbolID(0), key: key, value: value).time < end
    case MarketRows.candlePrefix: return try Candle(key: key, value: value).openTime < end
    case MarketRows.orderPrefix:
      let order = try ReadModel.orderView(value)
      if order.createdAt < end {
        orders[order.symbol] = max(orders[order.symbol] ?? 0, order.id.value)
      }
      return order.updatedAt < end && !order.status.isOpen
    case MarketRows.clientIDPrefix:
      var reader = try MarketRows.open(value)
      return try isPast(try reader.i64(), key)
    case MarketRows.accountTradePrefix:
      return try AccountTrade(symbol: SymbolID(0), key: key, value: value).time < end
    case MarketRows.listPrefix:
      let list = try ReadModel.list(value)
      if list.createdAt < end { lastList = max(lastList, list.id.value) }
      return list.updatedAt < end && list.status != .executing
    case MarketRows.listNamePrefix:
      var reader = try MarketRows.open(value)
      return try reader.i64() <= lastList
    case MarketRows.preventedPrefix:
      return try AccountPreventedMatch(symbol: SymbolID(0), key: key, value: value).time < end
    default:
      return try isPast(try MarketRows.number(key, at: MarketRows.afterAccountAndSymbol), key)
    }
  }

  /// Returns whether `order`, on the symbol in `key`, was placed before the cutoff.
  private func isPast(_ order: Int64, _ key: [UInt8]) throws(WireError) -> Bool {
    order <= orders[try MarketRows.symbol(key)] ?? 0
  }
}
