// ArchivableRows: says how the rows of history are grouped in the archive, and which stay on local disk.
//
// Invariant: rows of these kinds are never deleted. Archiving the row of a client order id that is later
// reused is harmless, because newer files take precedence.
// Not here: the archive (Storage), the age threshold (Node).

import Schema
import Wire

/// The rules for archiving orders, trades and candles.
public enum ArchivableRows {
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
}
