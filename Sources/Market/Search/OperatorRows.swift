// OperatorRows: writes the rows that only operators' queries read.
//
// Not here: their layouts (MarketFees, OrderOwners).

import Schema
import Wire

extension MarketRows {
  static let marketFeePrefix: UInt8 = 0x78  // day, symbol, asset
  static let orderOwnerPrefix: UInt8 = 0x79  // symbol, order id / 64
  static let tradeOwnerPrefix: UInt8 = 0x7A  // symbol, trade id / 32
}

/// Fees per symbol, and the accounts of each order and trade.
struct OperatorRows {
  private var fees: MarketFees
  private var owners: OrderOwners
  private var parties: OrderOwners

  init(rows: any RowReader, catalog: Catalog) throws {
    fees = try MarketFees(rows: rows)
    owners = try OrderOwners(MarketRows.orderOwnerPrefix, rows: rows, symbols: catalog.symbols)
    parties = try OrderOwners(MarketRows.tradeOwnerPrefix, rows: rows, symbols: catalog.symbols)
  }

  /// Records some events of a batch. `behaviour` is the version in effect when they occurred.
  mutating func note(
    _ events: EventBatch, _ positions: Range<Int>, behaviour: UInt32, into rows: inout RowBatch
  ) {
    guard behaviour >= Behaviour.marketReports else { return }
    for position in positions {
      events.read(
        position, accepted: { owners.note($0.id.value, $0.symbol, of: $0.account, into: &rows) },
        trade: {
          fees.note($0, into: &rows)
          guard behaviour >= Behaviour.corrections else { return }
          let maker = OrderOwners.slot($0.id, $0.maker.side)
          parties.note(maker, $0.symbol, of: $0.maker.account, into: &rows)
          parties.note(maker ^ 1, $0.symbol, of: $0.taker.account, into: &rows)
        })
    }
  }

  /// Writes the rows that changed since the last call.
  mutating func store(into rows: inout RowBatch) {
    fees.store(into: &rows)
    owners.store(into: &rows)
    parties.store(into: &rows)
  }
}
