// BookRows: the rows of `RowKind.books`.
//
// Invariants: each value holds its whole record. Decoding never traps, and rejects a record under another key.
// Not here: writing rows (Engine's BookTables), queries (Market).

import Wire

/// A row of the books. The second part of its key is `Kind`.
package enum BookRow: Hashable, Sendable {
  case account(BankAccount)
  case line(BankName, StatementLine)
  case transit(TransitBooking)
  case item(UnassignedItem)
  /// A connector's item that is settled without a deposit. Further reports must not list it again.
  case closedItem(UnassignedItem)
  case debt(Debt)
  /// The part of an asset's debts that the fee account has not borne yet.
  case unborne(AssetID, Int64)
  case job(JobProgress)
  case part(JobPart)
  case batch(PayoutBatch)
  case payout(batch: UInt64, position: UInt32, withdrawal: String)

  /// Raw values are stored.
  package enum Kind: UInt8 {
    case account = 1
    case line, transit, item, closedItem, debt, unborne, job, part, batch, payout

    package var prefix: [UInt8] { RowKeys.of(RowKind.books) + [rawValue] }
  }

  package var key: [UInt8] {
    switch self {
    case .account(let account): Self.key(.account, account.name)
    case .line(let bank, let line): Self.key(.line, bank, line.day, line.position)
    case .transit(let booking): Self.key(.transit, booking.bank.asset) + booking.id.utf8
    case .item(let item): Kind.item.prefix + item.id.utf8
    case .closedItem(let item): Self.closedItemKey(item.id)
    case .debt(let debt): Self.key(.debt, debt.account, debt.asset)
    case .unborne(let asset, _): Self.key(.unborne, asset)
    case .job(let progress): Self.key(.job, progress.job.bank)
    case .part(let part): Self.key(.part, part.job.bank, part.number)
    case .batch(let batch): Self.batchKey(batch.number)
    case .payout(let batch, let position, _): Self.payoutKey(batch, position)
    }
  }

  package var value: [UInt8] {
    EngineRows.value { w in
      switch self {
      case .account(let account): w.write(account)
      case .line(let bank, let line):
        w.write(bank)
        w.write(line)
      case .transit(let booking): w.write(booking)
      case .item(let item), .closedItem(let item): w.write(item)
      case .debt(let debt): w.write(debt)
      case .unborne(let asset, let amount):
        w.write(asset)
        w.write(amount)
      case .job(let progress): w.write(progress)
      case .part(let part): w.write(part)
      case .batch(let batch): w.write(batch)
      case .payout(let batch, let position, let id):
        w.write(batch)
        w.write(position)
        w.text(clamping: id)
      }
    }
  }

  package init(key: [UInt8], value: [UInt8]) throws(WireError) {
    var (k, r) = (ByteReader(key), ByteReader(value))
    try k.keyStart(RowKind.books)
    try r.rowVersion()
    self =
      switch try k.tag("kind of a row of the books") as Kind {
      case .account: try .account(r.read())
      case .line: try .line(r.read(), r.read())
      case .transit: try .transit(r.read())
      case .item: try .item(r.read())
      case .closedItem: try .closedItem(r.read())
      case .debt: try .debt(r.read())
      case .unborne: try .unborne(r.read(), r.read())
      case .job: try .job(r.read())
      case .part: try .part(r.read())
      case .batch: try .batch(r.read())
      case .payout:
        try .payout(batch: r.read(), position: r.read(), withdrawal: r.text(limit: Limit.evidence))
      }
    try r.finish()
    guard self.key == key else { throw .invalid("row of the books") }
  }

  /// Returns the key prefix of a day's lines.
  package static func linePrefix(_ bank: BankName, day: UInt32) -> [UInt8] { key(.line, bank, day) }

  package static func closedItemKey(_ id: String) -> [UInt8] { Kind.closedItem.prefix + id.utf8 }

  package static func batchKey(_ number: UInt64) -> [UInt8] { key(.batch, number) }

  package static func payoutKey(_ batch: UInt64, _ position: UInt32) -> [UInt8] {
    key(.payout, batch, position)
  }

  private static func key(_ kind: Kind, _ fields: any BinaryCodable...) -> [UInt8] {
    var w = RowKey.start(RowKind.books)
    w.u8(kind.rawValue)
    for field in fields { field.encode(into: &w) }
    return w.bytes
  }
}
