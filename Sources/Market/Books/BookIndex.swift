// BookIndex: the open records of the books, in memory and in the orders that queries need.
//
// Invariant: the contents follow the row changes. No dictionary is iterated.
// Not here: the queries (ReadModel+Books).

import Schema
import Wire

/// A position among an asset's bookings in transit.
package struct TransitPlace: Comparable, Sendable {
  let asset: AssetID
  let dueDay: UInt32
  let id: String

  package static func < (a: Self, b: Self) -> Bool {
    (a.asset, a.dueDay, a.id) < (b.asset, b.dueDay, b.id)
  }
}

struct BookIndex {
  /// The sums of an asset's confirmed items. Those of connectors are also summed apart.
  struct ItemSums {
    var incoming: Int128 = 0
    var outgoing: Int128 = 0
    var reportedIncoming: Int128 = 0
    var reportedOutgoing: Int128 = 0
  }

  private(set) var accounts = SortedMap<BankName, BankAccount>()
  private(set) var jobs: [BankName: JobProgress] = [:]
  private(set) var items = SortedMap<QueuePlace, UnassignedItem>()
  private(set) var itemSums: [AssetID: ItemSums] = [:]
  /// The part of `reportedIncoming` on each network.
  private(set) var ownerless: [BankName: Int128] = [:]
  private(set) var transit = SortedMap<TransitPlace, TransitBooking>()
  private(set) var transitSums: [BankName: Int128] = [:]
  /// The debts, by the hexadecimal keys of their rows.
  private(set) var debts = SortedMap<String, Debt>()
  private(set) var debtSums: [AssetID: Int128] = [:]
  private(set) var unborne: [AssetID: Int64] = [:]
  /// The indexed rows, by key.
  private(set) var rows: [[UInt8]: BookRow] = [:]

  static let kinds: [BookRow.Kind] = [.account, .transit, .item, .debt, .unborne, .job]

  mutating func note(_ key: [UInt8], _ value: [UInt8]?) throws(WireError) {
    guard Self.kinds.contains(where: { key.starts(with: $0.prefix) }) else { return }
    if let old = rows.removeValue(forKey: key) { index(old, isAdded: false) }
    guard let value else { return }
    let new = try BookRow(key: key, value: value)
    rows[key] = new
    index(new, isAdded: true)
  }

  private mutating func index(_ row: BookRow, isAdded: Bool) {
    func put<Key, Value>(_ value: Value, at key: Key, in map: inout SortedMap<Key, Value>) {
      if isAdded { map.set(key, value) } else { map.remove(key) }
    }
    let sign: Int128 = isAdded ? 1 : -1
    switch row {
    case .account(let account): put(account, at: account.name, in: &accounts)
    case .job(let progress): jobs[progress.job.bank] = isAdded ? progress : nil
    case .unborne(let asset, let amount): unborne[asset] = isAdded ? amount : nil
    case .debt(let debt):
      put(debt, at: Hex.encode(row.key), in: &debts)
      debtSums[debt.asset, default: 0] += sign * Int128(debt.amount)
    case .transit(let booking):
      let place = TransitPlace(asset: booking.bank.asset, dueDay: booking.dueDay, id: booking.id)
      put(booking, at: place, in: &transit)
      transitSums[booking.bank, default: 0] += sign * Int128(booking.amount)
    case .item(let item):
      put(item, at: QueuePlace(time: item.listedAt, id: item.id), in: &items)
      var sums = itemSums[item.transfer.asset] ?? ItemSums()
      let (incoming, outgoing) = (
        sign * Int128(max(0, item.counted)), sign * Int128(max(0, -item.counted))
      )
      (sums.incoming, sums.outgoing) = (sums.incoming + incoming, sums.outgoing + outgoing)
      if item.reason == .reported {
        sums.reportedIncoming += incoming
        sums.reportedOutgoing += outgoing
        ownerless[BankName(item.transfer.asset, item.transfer.network), default: 0] += incoming
      }
      itemSums[item.transfer.asset] = sums
    case .line, .closedItem, .part, .batch, .payout: break
    }
  }
}
