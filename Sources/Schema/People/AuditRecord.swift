// AuditRecord: one line of the trail: who did what to whom.
//
// Each record's hash covers the one before it, and the newest hash is replicated state: nobody can take a line out of
// the trail of one node.
// Invariant: `details` holds no secret and no personal data; those stand in `sealed`, under the key of `subject`.
// Not here: which commands are recorded (Engine/People), where records are stored (Market).

import Wire

/// Something to be put into the trail.
public struct AuditNote: Hashable, Sendable {
  /// Whom it concerns; `.nobody`: no person.
  public var subject: PersonID
  /// What happened, `thing.verb` in lower case, 1 to `actionMax` bytes, for example `withdrawal.approve`.
  public var action: String
  /// `name=value` with spaces between, printable ASCII, at most `detailsMax` bytes in a command and
  /// `recordedDetailsMax` in a record.
  public var details: String
  /// Sealed under the subject's key, at most `sealedMax` bytes.
  public var sealed: [UInt8]

  public static let actionMax = 40
  public static let detailsMax = 300
  /// Fits the complete description of any command, recorded from `Behaviour.strictApprovals` on.
  public static let recordedDetailsMax = 2_048
  public static let sealedMax = 512

  public init(subject: PersonID, action: String, details: String, sealed: [UInt8] = []) {
    self.subject = subject
    self.action = action
    self.details = details
    self.sealed = sealed
  }

  /// Whether all is within its bounds, and the text plain.
  public var isValid: Bool {
    let isPlain = (action + details).utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7F }
    return isPlain && (1...Self.actionMax).contains(action.utf8.count)
      && details.utf8.count <= Self.detailsMax && sealed.count <= Self.sealedMax
  }
}

/// The end of the trail, which all replicas agree on.
public struct TrailHead: Hashable, Sendable {
  /// Of the newest record.
  public var number: UInt64
  public var hash: [UInt8]

  public init(number: UInt64, hash: [UInt8]) {
    self.number = number
    self.hash = hash
  }
}

/// A line of the trail.
public struct AuditRecord: Hashable, Sendable {
  /// Counted from 1, without gaps.
  public var number: UInt64
  public var stamp: Int64
  /// Who: `.admin` is the token, `.edge` a node, else an API key or a session.
  public var actor: KeyID
  /// The person behind the actor; `.nobody`: none.
  public var person: PersonID
  public var note: AuditNote
  /// SHA-256 over the hash of the record before it (32 zero bytes for the first) and `AuditCodec.body` of this one.
  public var hash: [UInt8]

  public static let hashBytes = 32

  /// What the record does that says where the trail was cut.
  public static let cutAction = "trail.cut"

  public static func details(ofCut cut: TrailHead) -> String {
    "number=\(cut.number) hash=\(Hex.encode(cut.hash))"
  }

  /// Whom it concerns and who did it, in id order.
  public var persons: [PersonID] {
    let all = note.subject == person ? [person] : [note.subject, person].sorted()
    return all.filter { $0 != .nobody }
  }

  public init(
    number: UInt64, stamp: Int64, actor: KeyID, person: PersonID, note: AuditNote, hash: [UInt8]
  ) {
    self.number = number
    self.stamp = stamp
    self.actor = actor
    self.person = person
    self.note = note
    self.hash = hash
  }
}
