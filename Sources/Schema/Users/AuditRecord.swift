// AuditRecord: an entry in the audit log, recording who did what to whom.
//
// Records form a hash chain whose newest hash is replicated state, so removing a record from one
// node is detectable.
// Invariant: `details` contains no secrets or personal data. Those belong in `sealed`, encrypted
// with the key of `subject`.
// Not here: which commands are audited (Engine/Users), storage (Market).

import Wire

/// The content of an audit record.
public struct AuditNote: Hashable, Sendable {
  /// The affected user, or `.nobody`.
  public var subject: UserID
  /// The action as lower-case `noun.verb`, such as `withdrawal.approve`. 1 to `actionMax` bytes.
  public var action: String
  /// Space-separated `name=value` pairs in printable ASCII. At most `detailsMax` bytes in a command
  /// and `recordedDetailsMax` in a record.
  public var details: String
  /// Data encrypted with the subject's key, at most `sealedMax` bytes.
  public var sealed: [UInt8]

  public static let actionMax = 40
  public static let detailsMax = 300
  /// The maximum size of `details` in a record, in bytes. It is large enough for the complete
  /// description of any command, which is recorded from `Behaviour.strictApprovals` on.
  public static let recordedDetailsMax = 2_048
  public static let sealedMax = 512

  public init(subject: UserID, action: String, details: String, sealed: [UInt8] = []) {
    self.subject = subject
    self.action = action
    self.details = details
    self.sealed = sealed
  }

  /// Whether all fields are within their limits and the text is printable ASCII.
  public var isValid: Bool {
    let isPlain = (action + details).utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7F }
    return isPlain && (1...Self.actionMax).contains(action.utf8.count)
      && details.utf8.count <= Self.detailsMax && sealed.count <= Self.sealedMax
  }
}

extension AuditNote: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try layout(v, detailsMax: detailsMax, &c)
  }

  fileprivate static func layout(_ v: Self?, detailsMax: Int, _ c: inout FieldCoder)
    throws(WireError) -> Self
  {
    try Self(
      subject: c.field(v?.subject), action: c.text(v?.action, limit: actionMax),
      details: c.text(v?.details, limit: detailsMax), sealed: c.bytes(v?.sealed, limit: sealedMax))
  }
}

/// A position in the audit log's hash chain, on which all replicas agree.
public struct AuditLogHead: Hashable, Sendable {
  /// The number of the last record up to this position.
  public var number: UInt64
  public var hash: [UInt8]

  public init(number: UInt64, hash: [UInt8]) {
    self.number = number
    self.hash = hash
  }
}

/// A record in the audit log.
public struct AuditRecord: Hashable, Sendable {
  /// The sequence number, starting at 1. Only a record with `restoreAction` follows a gap.
  public var number: UInt64
  public var stamp: Int64
  /// The sender: `.admin` for the admin token, `.edge` for a node, otherwise an API key or session.
  public var actor: KeyID
  /// The user behind `actor`, or `.nobody`.
  public var user: UserID
  public var note: AuditNote
  /// The SHA-256 of the previous record's hash (32 zero bytes for the first record) followed by
  /// this record's `AuditCodec.body`.
  public var hash: [UInt8]

  public static let hashBytes = 32

  /// The action of the record that marks where the audit log was truncated.
  public static let cutAction = "trail.cut"

  /// The action of the first record after a restore or forced recovery.
  public static let restoreAction = "cluster.restore"

  public static func details(ofCut cut: AuditLogHead) -> String {
    "number=\(cut.number) hash=\(Hex.encode(cut.hash))"
  }

  /// The subject and the acting user, in id order.
  public var users: [UserID] {
    let all = note.subject == user ? [user] : [note.subject, user].sorted()
    return all.filter { $0 != .nobody }
  }

  public init(
    number: UInt64, stamp: Int64, actor: KeyID, user: UserID, note: AuditNote, hash: [UInt8]
  ) {
    self.number = number
    self.stamp = stamp
    self.actor = actor
    self.user = user
    self.note = note
    self.hash = hash
  }
}

extension AuditRecord: Record {
  /// Encodes or decodes every field except `hash`, which is computed over these fields.
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      number: c.field(v?.number), stamp: c.field(v?.stamp), actor: c.field(v?.actor),
      user: c.field(v?.user),
      note: AuditNote.layout(v?.note, detailsMax: AuditNote.recordedDetailsMax, &c), hash: [])
  }
}
