// RowIndexes: in-memory indexes of the engine's rows that are deleted often, or that queries count.
//
// Invariant: the indexes follow the row changes, because not every change has an event.
// Not here: withdrawals and deposits (FundsQueues), the queries (the ReadModel extensions).

import Schema
import Wire

/// The indexes of one read model. No dictionary or set is iterated.
struct RowIndexes {
  private(set) var orders = OpenItems()
  /// The open reversals, and their number by main account.
  private(set) var reversals = SortedMap<QueuePlace, DepositReversal>()
  private(set) var reversalCounts: [AccountID: Int] = [:]
  /// The hashes of the row keys of each network's unused addresses.
  private(set) var stock: [String: Set<UInt128>] = [:]
  /// The screening queue and the connector bindings, by row key in hexadecimal.
  private(set) var screening = SortedMap<String, ScreeningItem>()
  private(set) var bindings = SortedMap<String, ConnectorBinding>()
  private(set) var books = BookIndex()
  private var reversalTimes: [String: Int64] = [:]

  private static let unusedPrefix = RowKeys.of(RowKind.address, AccountID.operator.value)

  init(rows: any RowReader, catalog: Catalog) throws {
    try rows.scan(prefix: EngineRows.openOrders) { key, _ in
      if let order = key.withUnsafeBytes(OpenKey.init(row:)) { orders.set(order, 0) }
      return true
    }
    for prefix in [
      EngineRows.reversalPrefix, Self.unusedPrefix, EngineRows.screeningPrefix,
      EngineRows.bindingPrefix,
    ] + BookIndex.kinds.map(\.prefix) {
      try rows.visit(from: prefix, upTo: RowKey.after(prefix)) {
        try note($0, $1, catalog)
        return true
      }
    }
  }

  mutating func note(_ rows: RowBatch, at index: UInt64, _ catalog: Catalog) {
    rows.forEachChange { key, value in
      switch key.first {
      case RowKind.openOrder:
        guard let order = OpenKey(row: key) else { return }
        if value == nil { orders.remove(order) } else { orders.set(order, index) }
      case RowKind.reversal, RowKind.address, RowKind.screening, RowKind.binding, RowKind.books:
        // The engine has just encoded the row.
        try? note(Array(key), value.map { Array($0) }, catalog)
      default: return
      }
    }
  }

  @inline(never) private mutating func note(_ key: [UInt8], _ value: [UInt8]?, _ catalog: Catalog)
    throws
  {
    switch (key[0], value) {
    case (RowKind.reversal, let value?):
      note(try EngineRows.decodeReversal(key: key, value: value), catalog)
    case (RowKind.address, _) where key.starts(with: Self.unusedPrefix):
      var reader = ByteReader(key, in: Self.unusedPrefix.count..<key.count)
      let (network, hash) = (try reader.text(), RowHash.chained(key: key, value: []))
      if value == nil {
        stock[network]?.remove(hash)
      } else {
        stock[network, default: []].insert(hash)
      }
    case (RowKind.books, _): try books.note(key, value)
    case (RowKind.screening, nil): screening.remove(Hex.encode(key))
    case (RowKind.screening, let value?):
      screening.set(Hex.encode(key), try EngineRows.decodeScreening(key: key, value: value))
    case (RowKind.binding, nil): bindings.remove(Hex.encode(key))
    case (RowKind.binding, let value?):
      bindings.set(Hex.encode(key), try EngineRows.decodeBinding(key: key, value: value))
    default: break
    }
  }

  private mutating func note(_ reversal: DepositReversal, _ catalog: Catalog) {
    let main = catalog.mainAccount(of: reversal.account)
    if let time = reversalTimes.removeValue(forKey: reversal.id) {
      reversals.remove(QueuePlace(time: time, id: reversal.id))
      reversalCounts[main, default: 0] -= 1
    }
    guard !reversal.isCleared else { return }
    reversalTimes[reversal.id] = reversal.reportedAt
    reversals.set(QueuePlace(time: reversal.reportedAt, id: reversal.id), reversal)
    reversalCounts[main, default: 0] += 1
  }
}
