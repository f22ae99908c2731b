// UserRows: row encodings for users, sessions and audit records.
//
// Invariants: decoding never traps, and rejects trailing bytes.
// Not here: writing rows (Engine/Users, Market).

import Wire

extension EngineRows {
  /// The key prefix of all users, in id order.
  public static let personPrefix = RowKeys.of(RowKind.person)
  /// The key prefix of all open sessions, in id order.
  public static let sessionPrefix = RowKeys.of(RowKind.session)
  /// The key of the user policy. The row is absent until the policy is first changed.
  public static let policyKey = RowKeys.of(RowKind.policy)
  /// The key of the audit log's head and its email notification progress.
  public static let trailKey = RowKeys.of(RowKind.trail)
  /// The key of the public notice. The row is absent while there is no notice.
  public static let noticeKey = RowKeys.of(RowKind.notice)

  public static func personKey(_ id: PersonID) -> [UInt8] { RowKeys.of(RowKind.person, id.value) }
  public static func secretsKey(_ id: PersonID) -> [UInt8] {
    RowKeys.of(RowKind.personSecrets, id.value)
  }
  public static func profileKey(_ id: PersonID) -> [UInt8] {
    RowKeys.of(RowKind.profile, id.value)
  }
  public static func sessionKey(_ id: KeyID) -> [UInt8] { RowKeys.of(RowKind.session, id.value) }

  /// Decodes the number of attempts under one subject and the time of the last one.
  package static func decodeAttempts(
    value: [UInt8]
  ) throws(WireError) -> (count: UInt32, last: Int64) {
    var r = ByteReader(value)
    try r.rowVersion()
    let attempts = (count: try r.u32(), last: try r.i64())
    try r.finish()
    return attempts
  }

  package static func row(_ person: Person) -> [UInt8] {
    var w = ByteWriter(capacity: 96)
    w.u8(1)
    w.u64(person.account.value)
    w.shortHash(person.name)
    w.i64(person.lastStep)
    w.i64(person.heldUntil)
    w.i64(person.factorEnds)
    w.i64(person.createdAt)
    w.u32(person.version)
    w.u16(person.roles.rawValue)
    w.u16(person.keysMade)
    w.u16(person.keysDay)
    w.u16(person.closedOn)
    w.u16(person.levelEnds)
    w.u8(person.keysToday)
    w.u8(person.state.rawValue)
    w.u8(person.level)
    w.u8(person.codesLeft)
    w.bool(person.hasPassword)
    w.bool(person.hasFactor)
    w.bool(person.isWatched)
    w.bool(person.hasWithdrawn)
    return w.bytes
  }

  public static func decodePerson(key: [UInt8], value: [UInt8]) throws(WireError) -> Person {
    let id = PersonID(try RowKeys.id64(key, RowKind.person))
    var r = ByteReader(value)
    try r.rowVersion()
    let account = AccountID(try r.u64())
    let name = try r.shortHash()
    let times = (try r.i64(), try r.i64(), try r.i64())
    let createdAt = try r.i64()
    let version = try r.u32()
    let roles = Roles(rawValue: try r.u16())
    let keys = (try r.u16(), try r.u16())
    let days = (try r.u16(), try r.u16())
    let keysToday = try r.u8()
    var person = Person(
      id: id, account: account, name: name, state: try r.personState(), roles: roles,
      level: try r.u8(), createdAt: createdAt)
    (person.lastStep, person.heldUntil, person.factorEnds) = times
    (person.keysMade, person.keysDay) = keys
    (person.closedOn, person.levelEnds) = days
    person.keysToday = keysToday
    person.version = version
    person.codesLeft = try r.u8()
    person.hasPassword = try r.bool()
    person.hasFactor = try r.bool()
    person.isWatched = try r.bool()
    person.hasWithdrawn = try r.bool()
    try r.finish()
    return person
  }

  package static func row(_ secrets: PersonSecrets) -> [UInt8] {
    var w = ByteWriter(capacity: 512)
    w.u8(1)
    w.secrets(secrets)
    return w.bytes
  }

  public static func decodeSecrets(value: [UInt8]) throws(WireError) -> PersonSecrets {
    var r = ByteReader(value)
    try r.rowVersion()
    let secrets = try r.secrets()
    try r.finish()
    return secrets
  }

  package static func row(profile: [UInt8]) -> [UInt8] { [1] + profile }

  public static func decodeProfile(value: [UInt8]) throws(WireError) -> [UInt8] {
    var r = ByteReader(value)
    try r.rowVersion()
    return try r.raw(r.left)
  }

  package static func row(_ session: Session) -> [UInt8] {
    var w = ByteWriter(capacity: 48)
    w.u8(1)
    w.u64(session.person.value)
    w.u8(session.scope.rawValue)
    w.shortHash(session.token)
    w.i64(session.openedAt)
    w.i64(session.usedAt)
    return w.bytes
  }

  public static func decodeSession(key: [UInt8], value: [UInt8]) throws(WireError) -> Session {
    let id = KeyID(try RowKeys.id64(key, RowKind.session))
    var r = ByteReader(value)
    try r.rowVersion()
    let session = Session(
      id: id, person: PersonID(try r.u64()), scope: try r.sessionScope(),
      token: try r.shortHash(), openedAt: try r.i64(), usedAt: try r.i64())
    try r.finish()
    return session
  }

  public static func decodePolicy(value: [UInt8]) throws(WireError) -> PeoplePolicy {
    var r = ByteReader(value)
    try r.rowVersion()
    let policy = try r.policy()
    try r.finish()
    return policy
  }

  /// Decodes the audit log's state. `mailed` is the last record processed for email, and `cut` is
  /// the last record removed by retention. Each is 0 if there is none.
  public static func decodeTrail(
    value: [UInt8]
  ) throws(WireError) -> (head: TrailHead, mailed: UInt64, cut: TrailHead) {
    var r = ByteReader(value)
    try r.rowVersion()
    let head = TrailHead(number: try r.u64(), hash: try r.raw(AuditRecord.hashBytes))
    let mailed = try r.u64()
    let cut = TrailHead(number: try r.u64(), hash: try r.raw(AuditRecord.hashBytes))
    try r.finish()
    return (head, mailed, cut)
  }

  package static func row(_ policy: PeoplePolicy) -> [UInt8] {
    var w = ByteWriter(capacity: 16)
    w.u8(1)
    w.policy(policy)
    return w.bytes
  }
}

/// Encodes and decodes audit records.
public enum AuditCodec {
  /// Returns the bytes that are hashed after the previous record's hash.
  public static func body(_ record: AuditRecord) -> [UInt8] {
    var w = ByteWriter(capacity: 256)
    w.u8(1)
    w.u64(record.number)
    w.i64(record.stamp)
    w.u64(record.actor.value)
    w.u64(record.person.value)
    w.auditNote(record.note)
    return w.bytes
  }

  /// Returns the record's body followed by its hash.
  public static func encode(_ record: AuditRecord) -> [UInt8] { body(record) + record.hash }

  public static func decode(_ bytes: [UInt8]) throws(WireError) -> AuditRecord {
    var r = ByteReader(bytes)
    try r.rowVersion()
    let record = AuditRecord(
      number: try r.u64(), stamp: try r.i64(), actor: KeyID(try r.u64()),
      person: PersonID(try r.u64()),
      note: try r.auditNote(detailsMax: AuditNote.recordedDetailsMax),
      hash: try r.raw(AuditRecord.hashBytes))
    try r.finish()
    return record
  }
}
