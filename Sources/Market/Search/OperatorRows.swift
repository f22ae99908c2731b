// OperatorRows: writes the rows that only operators' queries read.
//
// Not here: their layouts (MarketFees, OrderOwners).

import Schema
import Wire

extension MarketRows {
  static let marketFeePrefix: UInt8 = 0x78  // day, symbol, asset
  static let orderOwnerPrefix: UInt8 = 0x79  // symbol, order id / 64
}

/// Fees per symbol, and the account of each order id.
struct OperatorRows {
  private var fees: MarketFees
  private var owners: OrderOwners

  init(rows: any RowReader, catalog: Catalog) throws {
    fees = try MarketFees(rows: rows)
    owners = try OrderOwners(rows: rows, symbols: catalog.symbols)
  }

  /// Records some events of a batch. `behaviour` is the version in effect when they occurred.
  mutating func note(
    _ events: EventBatch, _ positions: Range<Int>, behaviour: UInt32, into rows: inout RowBatch
  ) {
    guard behaviour >= Behaviour.marketReports else { return }
    for position in positions {
      events.read(
        position, accepted: { owners.note($0.id, $0.symbol, of: $0.account, into: &rows) },
        trade: { fees.note($0, into: &rows) })
    }
  }

  /// Writes the rows that changed since the last call.
  mutating func store(into rows: inout RowBatch) {
    fees.store(into: &rows)
    owners.store(into: &rows)
  }
}
