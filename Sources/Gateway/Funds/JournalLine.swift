// JournalLine: a posting as the accounting journal lists it, from a snapshot or from the admin API.
//
// Not here: deriving postings (Market's PostingReader), sorting and writing the file (exctl).

import Market
import Schema
import Support
import Wire

/// One line of the journal.
package struct JournalLine: Sendable {
  package static let columns = [
    "time", "entry", "kind", "account", "asset", "debit", "credit", "network", "tx", "reference",
    "corrects",
  ]
  package static let orderBytes = 26

  /// The key by which the lines are sorted.
  package let order: [UInt8]
  /// The text of each column, without CSV escapes.
  package let cells: [String]

  package init(_ posting: Posting, _ catalog: Catalog) {
    var key = ByteWriter(capacity: Self.orderBytes)
    key.i64(posting.time)
    key.u8(posting.entry.source.rawValue)
    key.u64(posting.entry.major)
    key.u64(posting.entry.minor)
    key.u8(posting.kind.rawValue)
    order = key.bytes
    let (asset, entry) = (catalog.asset(posting.asset), posting.entry)
    let amount = CSV.decimal(abs(posting.amount), scale: Int(asset?.scale ?? 0))
    let source =
      entry.source == .movement
      ? String(entry.major) : catalog.symbol(SymbolID(UInt32(entry.major)))?.name ?? ""
    cells = [
      CivilTime.iso(posting.time), "\(entry.source)-\(source)-\(entry.minor)", "\(posting.kind)",
      String(posting.account.value), asset?.name ?? "", posting.amount < 0 ? amount : "",
      posting.amount > 0 ? amount : "", posting.network, posting.transaction, posting.reference,
      posting.corrects,
    ]
  }

  /// Reads the fields that `write` has written. Returns `nil` if one is missing or invalid.
  package init?(_ json: JSONValue) {
    cells = Self.columns.compactMap { json[$0]?.text }
    order = json["order"]?.text.flatMap { Hex.decode($0.utf8) } ?? []
    guard cells.count == Self.columns.count, order.count == Self.orderBytes else { return nil }
  }

  package func write(to w: inout JSONWriter) {
    w.field("order", Hex.encode(order))
    for (name, cell) in zip(Self.columns, cells) {
      w.key(dynamic: name)
      w.string(cell)
    }
  }

  package var time: Int64 { order.prefix(8).reduce(0) { $0 << 8 | Int64($1) } }
  package var account: String { cells[3] }
  package var asset: String { cells[4] }

  /// The credit less the debit, in units of 10^-8.
  package var change: Int128 { Self.units(cells[6]) &- Self.units(cells[5]) }

  /// Reads a decimal amount in units of 10^-8.
  package static func units(_ amount: String) -> Int128 {
    let parts = amount.split(separator: ".")
    let decimals = String(((parts.dropFirst().first ?? "") + "00000000").prefix(8))
    return parts.first.flatMap { Int128($0 + decimals) } ?? 0
  }
}
