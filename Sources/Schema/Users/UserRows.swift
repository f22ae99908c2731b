// UserRows: row encodings for users, sessions and audit records.
//
// Invariants: decoding never traps, and rejects trailing bytes.
// Not here: writing rows (Engine/Users, Market).

import Wire

extension EngineRows {
  /// The key prefix of all users, in id order.
  public static let userPrefix = RowKeys.of(RowKind.user)
  /// The key prefix of all open sessions, in id order.
  public static let sessionPrefix = RowKeys.of(RowKind.session)
  /// The key of the user policy. The row is absent until the policy is first changed.
  public static let policyKey = RowKeys.of(RowKind.policy)
  /// The key of the audit log's head and its email notification progress.
  public static let trailKey = RowKeys.of(RowKind.trail)
  /// The key of the public notice. The row is absent while there is no notice.
  public static let noticeKey = RowKeys.of(RowKind.notice)

  public static func userKey(_ id: UserID) -> [UInt8] { RowKeys.of(RowKind.user, id.value) }
  public static func secretsKey(_ id: UserID) -> [UInt8] {
    RowKeys.of(RowKind.userSecrets, id.value)
  }
  public static func profileKey(_ id: UserID) -> [UInt8] {
    RowKeys.of(RowKind.profile, id.value)
  }
  public static func sessionKey(_ id: KeyID) -> [UInt8] { RowKeys.of(RowKind.session, id.value) }

  /// Decodes the number of authentication attempts counted under one rate limit key, and the time
  /// of the last one.
  package static func decodeAttempts(
    value: [UInt8]
  ) throws(WireError) -> (count: UInt32, last: Int64) {
    var r = ByteReader(value)
    try r.rowVersion()
    let attempts = (count: try r.u32(), last: try r.i64())
    try r.finish()
    return attempts
  }

  package static func row(_ user: User) -> [UInt8] { user.rowValue }

  public static func decodeUser(key: [UInt8], value: [UInt8]) throws(WireError) -> User {
    try .decode(rowValue: value, id: UserID(RowKeys.id64(key, RowKind.user)))
  }

  package static func row(_ secrets: UserSecrets) -> [UInt8] { value(of: secrets) }

  public static func decodeSecrets(value: [UInt8]) throws(WireError) -> UserSecrets {
    try read(value)
  }

  /// Returns the row of a profile or a passkey, which the engine cannot decrypt.
  package static func row(profile: [UInt8]) -> [UInt8] { [1] + profile }

  public static func decodeProfile(value: [UInt8]) throws(WireError) -> [UInt8] {
    var r = ByteReader(value)
    try r.rowVersion()
    return try r.raw(r.left)
  }

  package static func row(_ session: Session) -> [UInt8] { session.rowValue }

  public static func decodeSession(key: [UInt8], value: [UInt8]) throws(WireError) -> Session {
    try .decode(rowValue: value, id: KeyID(RowKeys.id64(key, RowKind.session)))
  }

  package static func row(_ policy: UserPolicy) -> [UInt8] { policy.rowValue }

  public static func decodePolicy(value: [UInt8]) throws(WireError) -> UserPolicy {
    try .decode(rowValue: value, id: ())
  }

  /// Decodes the audit log's state. `mailed` is the last record processed for email, and `cut` is
  /// the last record removed by retention. Each is 0 if there is none.
  public static func decodeTrail(
    value: [UInt8]
  ) throws(WireError) -> (head: AuditLogHead, mailed: UInt64, cut: AuditLogHead) {
    var r = ByteReader(value)
    try r.rowVersion()
    let head = AuditLogHead(number: try r.u64(), hash: try r.raw(AuditRecord.hashBytes))
    let mailed = try r.u64()
    let cut = AuditLogHead(number: try r.u64(), hash: try r.raw(AuditRecord.hashBytes))
    try r.finish()
    return (head, mailed, cut)
  }
}

/// Encodes and decodes audit records.
public enum AuditCodec {
  /// Returns the bytes that are hashed after the previous record's hash.
  public static func body(_ record: AuditRecord) -> [UInt8] { EngineRows.value(of: record) }

  /// Returns the record's body followed by its hash.
  public static func encode(_ record: AuditRecord) -> [UInt8] { body(record) + record.hash }

  public static func decode(_ bytes: [UInt8]) throws(WireError) -> AuditRecord {
    var r = ByteReader(bytes)
    try r.rowVersion()
    var record: AuditRecord = try r.read()
    record.hash = try r.raw(AuditRecord.hashBytes)
    try r.finish()
    return record
  }
}
