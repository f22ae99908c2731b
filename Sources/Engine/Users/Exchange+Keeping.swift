// Exchange+Keeping: enforces retention by erasing closed customers and truncating the audit log.
//
// Each audited command checks one closed customer and the oldest audit days. This bounds the work
// per command, and all replicas do it in the same entry.
// Invariant: the audit log records the number and hash of the last removed record, so the remaining
// chain can still be verified.
// Not here: retention periods (PeoplePolicy), deleting the records (Market).

import Schema
import Wire

/// The start of a day in the audit log, identified by the last record before it.
struct AuditLogDay: Equatable {
  /// Days since 1970.
  var day: UInt32
  var before: TrailHead

  static func of(_ stamp: Int64) -> UInt32 { UInt32(clamping: stamp / Attempt.day) }

  var key: [UInt8] { RowKeys.of(RowKind.trailDay, day) }

  var row: [UInt8] {
    EngineRows.value {
      $0.u64(before.number)
      $0.raw(before.hash)
    }
  }
}

extension Exchange {
  /// The actor for automatic retention actions.
  private static let keeper = Actor(key: .edge, acting: .edge)

  /// The maximum number of accounts that a customer may have for automatic erasure. It bounds the
  /// work per audit record.
  private static let autoErasureAccountsMax = 50

  mutating func enforceRetention(_ stamp: Int64, _ events: inout EventBatch) {
    eraseNext(stamp, &events)
    cutTrail(stamp, &events)
  }

  /// Returns whether a closed user's data is still within its retention period.
  func isKept(_ person: Person, _ stamp: Int64) -> Bool {
    AuditLogDay.of(stamp) < UInt32(person.closedOn) + UInt32(policy.keepDays)
  }

  private mutating func eraseNext(_ stamp: Int64, _ events: inout EventBatch) {
    guard policy.keepDays > 0, !people.closed.isEmpty else { return }
    let index = Int(trail.number % UInt64(people.closed.count))
    let id = people[people.closed[index]].id
    // A user with a balance is kept until it is paid out. A user with many accounts must be erased
    // manually.
    guard (try? erasePerson(id, stamp, accountsMax: Self.autoErasureAccountsMax, &events)) != nil
    else {
      return
    }
    let note = AuditNote(
      subject: id, action: "person.erase", details: "keepDays=\(policy.keepDays)")
    record(note, Self.keeper, stamp, &events)
  }

  private mutating func cutTrail(_ stamp: Int64, _ events: inout EventBatch) {
    let today = AuditLogDay.of(stamp)
    guard policy.auditDays > 0, today > UInt32(policy.auditDays),
      let last = trailDays.lastIndex(where: { $0.day <= today - UInt32(policy.auditDays) }),
      trailDays[last].before.number > trail.cut.number
    else { return }
    let cut = trailDays[last].before
    for day in trailDays[..<last] {
      stateHash &-= RowHash.of(key: day.key, value: day.row)
      written.delete(day.key)
    }
    trailDays.removeSubrange(..<last)
    let old = RowHash.of(key: EngineRows.trailKey, value: trail.row)
    trail.cut = cut
    write(EngineRows.trailKey, trail.row, replacing: old)
    events.append(.people(.trailCut(cut)))
    let note = AuditNote(
      subject: .nobody, action: AuditRecord.cutAction,
      details: AuditRecord.details(ofCut: cut))
    record(note, Self.keeper, stamp, &events)
  }

  /// Records the start of a day, before its first audit record.
  mutating func noteDay(_ stamp: Int64) {
    let day = AuditLogDay(
      day: AuditLogDay.of(stamp), before: TrailHead(number: trail.number, hash: trail.hash))
    guard day.day > trailDays.last?.day ?? 0 else { return }
    trailDays.append(day)
    write(day.key, day.row, replacing: 0)
  }

  mutating func loadTrailDays(_ rows: any RowReader) throws {
    try each(rows, RowKind.trailDay) { exchange, key, value, _ throws(WireError) in
      let day = try RowKeys.id32(key, RowKind.trailDay)
      var r = ByteReader(value)
      try r.rowVersion()
      let head = TrailHead(number: try r.u64(), hash: try r.raw(AuditRecord.hashBytes))
      try r.finish()
      exchange.trailDays.append(AuditLogDay(day: day, before: head))
    }
  }
}
