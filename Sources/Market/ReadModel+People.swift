// ReadModel+People: what is stored about persons and not kept in memory: secrets, profiles, the trail.
//
// Not here: persons and sessions (Directory), opening what is sealed (Gateway), who may see it (Gateway, Admin).

import Schema
import Wire

extension ReadModel {
  /// What the person's login is compared with. `nil`: no such person, or one that was erased.
  public func secrets(of person: PersonID) throws -> PersonSecrets? {
    try rows.row(EngineRows.secretsKey(person)).map { value throws(WireError) in
      try EngineRows.decodeSecrets(value: value)
    }
  }

  /// The sealed profile. `nil`: no such person, or one that was erased.
  public func profile(of person: PersonID) throws -> [UInt8]? {
    try rows.row(EngineRows.profileKey(person)).map { value throws(WireError) in
      try EngineRows.decodeProfile(value: value)
    }
  }

  /// Returns the number of attempts counted under a subject and the time of the last one; `nil` if there are none.
  public func attempts(_ subject: ShortHash) throws -> (count: UInt32, last: Int64)? {
    guard let value = try rows.row(RowKeys.attempt(subject)) else { return nil }
    return try EngineRows.decodeAttempts(value: value)
  }

  /// The commands that wait for others to agree, oldest first; some may have ended.
  public func proposals() throws -> [Proposal] {
    try rows.collect(prefix: EngineRows.proposalPrefix, EngineRows.decodeProposal)
  }

  /// Address and device of who opened the session, sealed under the person's key; `nil`: there is no such record.
  public func device(of session: KeyID) throws -> [UInt8]? {
    guard session.isSession else { return nil }
    return try record(session.openingRecord)?.note.sealed
  }

  /// How far the trail was mailed, and the number of its newest line; `nil`: there is none.
  public func mailed() throws -> (upTo: UInt64, newest: UInt64)? {
    try rows.row(EngineRows.trailKey).map { value throws(WireError) in
      let (head, mailed, _) = try EngineRows.decodeTrail(value: value)
      return (mailed, head.number)
    }
  }

  private var firstRecord: UInt64 { (catalog.directory.trailCut?.number ?? 0) + 1 }

  /// A line of the trail; `nil` also for one that is past its time.
  public func record(_ number: UInt64) throws -> AuditRecord? {
    guard number >= firstRecord else { return nil }
    return try rows.row(MarketRows.recordKey(number)).map { value throws(WireError) in
      try AuditCodec.decode(value)
    }
  }

  /// The lines of the trail after number `after`, at most `limit`, in order.
  public func records(after: UInt64, limit: Int) throws -> [AuditRecord] {
    try storedRecords(after: max(after, firstRecord - 1), limit: limit)
  }

  func storedRecords(after: UInt64, limit: Int) throws -> [AuditRecord] {
    guard after < .max else { return [] }
    return try rows.collect(
      from: MarketRows.recordKey(after + 1),
      upTo: RowKey.after(RowKey.start(MarketRows.recordPrefix).bytes), reverse: false, limit: limit
    ) { _, value throws(WireError) in try AuditCodec.decode(value) }
  }

  /// What concerns the person, and what the person did: at most `limit` lines of the trail, the newest first, beginning
  /// below number `before`, or with the last.
  public func records(of person: PersonID, before: UInt64?, limit: Int) throws -> [AuditRecord] {
    let first = MarketRows.personRecordKey(person, firstRecord)
    let numbers = try rows.collect(
      from: first, upTo: MarketRows.personRecordKey(person, before ?? .max), reverse: true,
      limit: limit
    ) { key, _ throws(WireError) in
      UInt64(bitPattern: try MarketRows.number(key, at: first.count - 8))
    }
    return try numbers.compactMap { try record($0) }
  }
}
