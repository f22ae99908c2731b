// RecoverUser: the command that returns a locked account to its owner after a takeover.
//
// Not here: its effects (Engine's UserState+Recovery).

import Wire

/// Gives a locked customer a new login name and voids all credentials. Requires `Behaviour.corrections`.
public struct RecoverUser: Hashable, Sendable {
  public var user: UserID
  /// The expected `User.version`.
  public var version: UInt32
  /// The cluster secret that protects `name` and `key`.
  public var secret: SecretName
  public var name: ShortHash
  /// `UserSecrets.key`, the only secret that remains.
  public var key: [UInt8]
  /// The profile with the new name, and the old name for the audit log. Both are encrypted with the user's key.
  public var profile: [UInt8]
  public var before: [UInt8]
  /// Whether the new name is the account's first one in the audit log. Approvers see this.
  public var isFirstName = false
  /// The reason, for the audit log.
  public var note = ""

  /// The action of the audit record.
  public static let action = "person.recover"

  public init(
    user: UserID, version: UInt32, secret: SecretName = .first, name: ShortHash, key: [UInt8],
    profile: [UInt8], before: [UInt8]
  ) {
    (self.user, self.version, self.secret, self.name) = (user, version, secret, name)
    (self.key, self.profile, self.before) = (key, profile, before)
  }
}

extension RecoverUser: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var recover = try Self(
      user: c.field(v?.user), version: c.field(v?.version), secret: c.field(v?.secret),
      name: c.field(v?.name), key: c.bytes(v?.key, limit: UserSecrets.keyMax),
      profile: c.bytes(v?.profile, limit: UserSecrets.profileMax),
      before: c.bytes(v?.before, limit: AuditNote.sealedMax))
    recover.isFirstName = try c.field(v?.isFirstName)
    recover.note = try c.text(v?.note, limit: Limit.address)
    return recover
  }
}
