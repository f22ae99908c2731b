// AuditLogState: the head of the audit log: the number and hash of the newest record, on which all replicas
// agree.
//
// Invariant: records are numbered without gaps, and each hash covers the previous one.
// Not here: record contents (Exchange+AuditNotes), storage (Market).

import Schema
import Wire

/// The replicated state of the audit log.
struct AuditLogState: Equatable {
  /// The number of the newest record, or 0 if there is none.
  var number: UInt64 = 0
  var hash = [UInt8](repeating: 0, count: AuditRecord.hashBytes)
  /// Notification emails are sent or unnecessary for all records up to this number.
  var mailed: UInt64 = 0
  /// The last record removed by retention.
  var cut = TrailHead(number: 0, hash: [UInt8](repeating: 0, count: AuditRecord.hashBytes))

  var row: [UInt8] {
    var w = ByteWriter(capacity: 48)
    w.u8(1)
    w.u64(number)
    w.raw(hash)
    w.u64(mailed)
    w.u64(cut.number)
    w.raw(cut.hash)
    return w.bytes
  }

  init() {}

  init(row: [UInt8]) throws(WireError) {
    var r = ByteReader(row)
    try r.rowVersion()
    number = try r.u64()
    hash = try r.raw(AuditRecord.hashBytes)
    mailed = try r.u64()
    cut = TrailHead(number: try r.u64(), hash: try r.raw(AuditRecord.hashBytes))
    try r.finish()
  }
}

extension Exchange {
  mutating func record(
    _ note: AuditNote, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) {
    noteDay(stamp)
    let old = trail.number == 0 ? 0 : RowHash.of(key: EngineRows.trailKey, value: trail.row)
    var record = AuditRecord(
      number: trail.number + (injector.has(.recordSkips) ? 2 : 1), stamp: stamp, actor: actor.key,
      person: actor.person >= 0 ? people[actor.person].id : .nobody, note: note, hash: [])
    var hash = SHA256()
    hash.update(trail.hash)
    hash.update(AuditCodec.body(record))
    record.hash = hash.finish()
    trail.number = record.number
    trail.hash = record.hash
    write(EngineRows.trailKey, trail.row, replacing: old)
    events.append(.people(.recorded(record)))
  }

  /// Advances the email position. A late report from a slow leader never moves it back.
  mutating func noteMailed(_ number: UInt64) throws(Rejection) {
    guard number <= trail.number else { throw .invalidDefinition }
    guard number > trail.mailed else { return }
    let old = RowHash.of(key: EngineRows.trailKey, value: trail.row)
    trail.mailed = number
    write(EngineRows.trailKey, trail.row, replacing: old)
  }

  /// The number and hash of the newest audit record. Both are zero if the log is empty.
  public var trailHead: (number: UInt64, hash: [UInt8]) { (trail.number, trail.hash) }
}
