// AuditLog: numbers and hashes audit records, and truncates the log at the retention period.
//
// Invariants: only a restore leaves a gap in the numbers, and each hash covers the previous one. The number and
// hash of the last removed record are kept, so the remaining chain can still be verified.
// Not here: record contents (Exchange+AuditNotes), storing and deleting the records (Market).

import Schema
import Wire

/// The start of a day in the audit log, identified by the last record before it.
struct AuditLogDay: Equatable {
  /// Days since 1970.
  var day: UInt32
  var before: AuditLogHead

  static func of(_ stamp: Int64) -> UInt32 { UInt32(clamping: stamp / Attempt.day) }

  var key: [UInt8] { RowKeys.of(RowKind.trailDay, day) }

  var row: [UInt8] {
    EngineRows.value {
      $0.u64(before.number)
      $0.raw(before.hash)
    }
  }
}

/// The replicated state of the audit log.
struct AuditLog: ~Copyable {
  /// The number of the newest record, or 0 if there is none.
  private(set) var number: UInt64 = 0
  private(set) var hash = [UInt8](repeating: 0, count: AuditRecord.hashBytes)
  /// The record number up to which all notification emails have been sent or were not needed.
  private var mailed: UInt64 = 0
  /// The last record removed by retention.
  private var cut = AuditLogHead(
    number: 0, hash: [UInt8](repeating: 0, count: AuditRecord.hashBytes))
  /// The start of each retained day, oldest first.
  private var days: [AuditLogDay] = []

  var injector = BugInjector<EngineBug>()

  /// Appends a record to the audit log, giving it the next number above `skipped` and chaining its hash to the previous
  /// one.
  mutating func record(
    _ note: AuditNote, _ actor: Actor, _ stamp: Int64, after skipped: UInt64 = 0,
    _ writer: inout RowWriter, _ events: inout EventBatch
  ) {
    startDay(stamp, &writer)
    let old = number == 0 ? 0 : rowHash
    var record = AuditRecord(
      number: max(number, skipped) + (injector.has(.recordSkips) ? 2 : 1), stamp: stamp,
      actor: actor.key,
      user: actor.userID, note: note, hash: [])
    var digest = SHA256()
    digest.update(hash)
    digest.update(AuditCodec.body(record))
    record.hash = digest.finish()
    number = record.number
    hash = record.hash
    writer.write(EngineRows.trailKey, row, replacing: old)
    events.append(.users(.recorded(record)))
  }

  /// Records that notification emails have been handled for all records up to `position`. A late report from
  /// a slow leader never lowers the position.
  mutating func markMailed(_ position: UInt64, _ writer: inout RowWriter) throws(Rejection) {
    guard position <= number else { throw .invalidDefinition }
    guard position > mailed else { return }
    let old = rowHash
    mailed = position
    writer.write(EngineRows.trailKey, row, replacing: old)
  }

  /// Removes the whole days that are older than the retention period. A period of 0 keeps everything.
  mutating func truncate(
    retentionDays: UInt32, _ stamp: Int64, _ writer: inout RowWriter, _ events: inout EventBatch
  ) {
    let today = AuditLogDay.of(stamp)
    guard retentionDays > 0, today > retentionDays,
      let last = days.lastIndex(where: { $0.day <= today - retentionDays }),
      days[last].before.number > cut.number
    else { return }
    let old = rowHash
    cut = days[last].before
    for day in days[..<last] {
      writer.delete(day.key, hash: RowHash.of(key: day.key, value: day.row))
    }
    days.removeSubrange(..<last)
    writer.write(EngineRows.trailKey, row, replacing: old)
    events.append(.users(.trailCut(cut)))
    let note = AuditNote(
      subject: .nobody, action: AuditRecord.cutAction, details: AuditRecord.details(ofCut: cut))
    record(note, .node, stamp, &writer, &events)
  }

  /// Records the start of a day, before its first audit record.
  private mutating func startDay(_ stamp: Int64, _ writer: inout RowWriter) {
    let day = AuditLogDay(
      day: AuditLogDay.of(stamp), before: AuditLogHead(number: number, hash: hash))
    guard day.day > days.last?.day ?? 0 else { return }
    days.append(day)
    writer.write(day.key, day.row, replacing: 0)
  }

  // MARK: Rows

  private var rowHash: UInt128 { RowHash.of(key: EngineRows.trailKey, value: row) }

  private var row: [UInt8] {
    var w = ByteWriter(capacity: 48)
    w.u8(1)
    w.u64(number)
    w.raw(hash)
    w.u64(mailed)
    w.u64(cut.number)
    w.raw(cut.hash)
    return w.bytes
  }

  mutating func load(_ rows: any RowReader, _ writer: inout RowWriter) throws {
    writer.stateHash &+= try rows.sumHashes(RowKind.trailDay) { key, value, _ throws(WireError) in
      let day = try RowKeys.id32(key, RowKind.trailDay)
      var r = ByteReader(value)
      try r.rowVersion()
      let head = AuditLogHead(number: try r.u64(), hash: try r.raw(AuditRecord.hashBytes))
      try r.finish()
      days.append(AuditLogDay(day: day, before: head))
    }
    guard let value = try rows.row(EngineRows.trailKey) else { return }
    var r = ByteReader(value)
    try r.rowVersion()
    number = try r.u64()
    hash = try r.raw(AuditRecord.hashBytes)
    mailed = try r.u64()
    cut = AuditLogHead(number: try r.u64(), hash: try r.raw(AuditRecord.hashBytes))
    try r.finish()
    writer.stateHash &+= RowHash.of(key: EngineRows.trailKey, value: value)
  }
}
