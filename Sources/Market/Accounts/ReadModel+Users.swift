// ReadModel+Users: queries for user data that is not kept in memory: credentials, profiles and the
// audit log.
//
// Not here: users and sessions (Directory), decryption (Gateway), authorisation (Gateway, Admin).

import Schema
import Wire

extension ReadModel {
  /// Returns the user's stored credentials, or `nil` if the user is unknown or erased.
  public func secrets(of user: UserID) throws -> UserSecrets? {
    try rows.row(EngineRows.secretsKey(user)).map { value throws(WireError) in
      try EngineRows.decodeSecrets(value: value)
    }
  }

  /// Returns the user's encrypted profile, or `nil` if the user is unknown or erased.
  public func profile(of user: UserID) throws -> [UInt8]? {
    try rows.row(EngineRows.profileKey(user)).map { value throws(WireError) in
      try EngineRows.decodeProfile(value: value)
    }
  }

  /// Returns the number of attempts counted under the rate limit key `subject` and the time of the
  /// last one; `nil` if there are none.
  public func attempts(_ subject: ShortHash) throws -> (count: UInt32, last: Int64)? {
    guard let value = try rows.row(RowKeys.attempt(subject)) else { return nil }
    return try EngineRows.decodeAttempts(value: value)
  }

  /// Returns whether the user's links for this `User.version` were revoked rather than used.
  package func areLinksRevoked(of user: UserID, version: UInt32) throws -> Bool {
    let key = EngineRows.issuedLinkKey(user)
    guard let value = try rows.row(key) else { return false }
    return try EngineRows.decodeIssuedLink(key: key, value: value).revoked.contains(version)
  }

  /// Returns the commands that await approval, oldest first. Some may have expired.
  public func proposals() throws -> [Proposal] {
    try rows.collect(prefix: EngineRows.proposalPrefix, EngineRows.decodeProposal)
  }

  /// Returns the IP address and device that opened a session, encrypted with the user's key, or
  /// `nil` if there is no such record.
  public func device(of session: KeyID) throws -> [UInt8]? {
    guard session.isSession else { return nil }
    return try record(session.openingRecord)?.note.sealed
  }

  /// Returns the last audit record processed for email and the newest record, by number; `nil` if
  /// the audit log is empty.
  public func mailed() throws -> (upTo: UInt64, newest: UInt64)? {
    try rows.row(EngineRows.trailKey).map { value throws(WireError) in
      let (head, mailed, _) = try EngineRows.decodeTrail(value: value)
      return (mailed, head.number)
    }
  }

  var firstRecord: UInt64 { (catalog.directory.auditCut?.number ?? 0) + 1 }

  /// Returns an audit record, or `nil` if it does not exist or has expired.
  public func record(_ number: UInt64) throws -> AuditRecord? {
    guard number >= firstRecord else { return nil }
    return try rows.row(MarketRows.recordKey(number)).map { value throws(WireError) in
      try AuditCodec.decode(value)
    }
  }

  /// Returns up to `limit` audit records after number `after`, oldest first.
  public func records(after: UInt64, limit: Int) throws -> [AuditRecord] {
    try storedRecords(after: max(after, firstRecord - 1), limit: limit)
  }

  /// Returns up to `limit` audit records below number `before`, newest first.
  public func records(before: UInt64, limit: Int) throws -> [AuditRecord] {
    guard before > firstRecord else { return [] }
    return try rows.collect(
      from: MarketRows.recordKey(firstRecord), upTo: MarketRows.recordKey(before), reverse: true,
      limit: limit
    ) { _, value throws(WireError) in try AuditCodec.decode(value) }
  }

  /// Returns the number after which the newest `count` audit records follow.
  package func recordNumber(beforeLast count: Int) throws -> UInt64 {
    try records(before: .max, limit: count + 1).dropFirst(count).first?.number ?? firstRecord - 1
  }

  /// Returns the lowest number from which all audit records are at or after `time`.
  public func firstRecord(from time: Int64) throws -> UInt64 {
    var (low, high) = (firstRecord, (catalog.directory.auditHead?.number ?? 0) + 1)
    guard time <= stamp else { return high }
    while low < high {
      let middle = low + (high - low) / 2
      let next = try storedRecords(after: middle - 1, limit: 1).first
      if next?.stamp ?? 0 < time { low = middle + 1 } else { high = middle }
    }
    return low
  }

  func storedRecords(after: UInt64, limit: Int) throws -> [AuditRecord] {
    guard after < .max else { return [] }
    return try rows.collect(
      from: MarketRows.recordKey(after + 1),
      upTo: RowKey.after(RowKey.start(MarketRows.recordPrefix).bytes), reverse: false, limit: limit
    ) { _, value throws(WireError) in try AuditCodec.decode(value) }
  }

  /// Returns up to `limit` audit records in which the user is the subject or actor, newest first,
  /// starting below number `before` if it is given, and ending above number `after`.
  public func records(of user: UserID, after: UInt64 = 0, before: UInt64?, limit: Int) throws
    -> [AuditRecord]
  {
    try rows.auditRecords(
      of: user, from: max(firstRecord, after + 1), upTo: before ?? .max, limit: limit)
  }
}
