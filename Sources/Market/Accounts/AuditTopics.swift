// AuditTopics: audit records that a node reads back as state.
//
// The audit log is indexed by subject. A topic is a subject id that no user can have, so its records are
// found without a scan. Every release stores and indexes them alike.
// Not here: writing the records (Admin, Gateway).

import Schema
import Wire

extension UserID {
  /// The subject of records about deposits without a valid tag.
  package static let untaggedDeposits = UserID(4_294_967_296)
  /// The subject of records that end a console ticket.
  package static let endedTickets = UserID(4_294_967_297)
  /// The subject of the daily records of each asset's liabilities and holdings.
  package static let dailyReserves = UserID(4_294_967_298)
  /// The subject of the records of verified backups.
  package static let restoreTests = UserID(4_294_967_299)
  /// The subject of the records of how far customers have been told about their orders.
  package static let orderMails = UserID(4_294_967_300)
  /// The subject of the records that count emails against the provider's quota.
  package static let mailQuota = UserID(4_294_967_301)
  /// The subject of the records of notifications that later ones have overtaken.
  package static let postponedMails = UserID(4_294_967_302)
}

/// The console tickets that were most recently ended.
struct EndedTickets {
  static let countMax = 256

  /// Oldest first.
  private var records: [(details: String, stamp: Int64)] = []

  mutating func note(_ record: AuditRecord) {
    guard record.note.subject == .endedTickets else { return }
    if records.count == Self.countMax { records.removeFirst() }
    records.append((record.note.details, record.stamp))
  }

  /// A ticket that is older than a full list counts as ended, because its record may have been dropped.
  func contains(_ details: String, issuedAt: Int64) -> Bool {
    if records.count == Self.countMax, issuedAt <= records[0].stamp { return true }
    return records.contains { $0.details == details }
  }
}

extension RowReader {
  /// Returns up to `limit` audit records of a subject or actor with numbers from `first` to below `end`,
  /// newest first.
  func auditRecords(of user: UserID, from first: UInt64, upTo end: UInt64, limit: Int) throws
    -> [AuditRecord]
  {
    let start = MarketRows.userRecordKey(user, first)
    let numbers = try collect(
      from: start, upTo: MarketRows.userRecordKey(user, end), reverse: true, limit: limit
    ) { key, _ throws(WireError) in
      UInt64(bitPattern: try MarketRows.number(key, at: start.count - 8))
    }
    return try numbers.compactMap { try row(MarketRows.recordKey($0)) }.map {
      try AuditCodec.decode($0)
    }
  }
}
