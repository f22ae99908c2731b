// Passkey: the replicated parts of a user's passkeys (WebAuthn credentials), and their rows.
//
// The rows follow the user's secrets row, because no row prefix is free: number 0 is the `PasskeyList`, and every other
// number holds one passkey's encrypted details.
// Not here: challenges and signatures (Gateway/Passkeys), the rules for changes (Engine's UserState+Credentials).

import Wire

/// A user's passkeys, without their encrypted details.
public struct PasskeyList: Hashable, Sendable {
  /// One passkey.
  public struct Entry: Hashable, Sendable {
    /// The `User.version` that adding the passkey produced, so it is never 0 and never reused.
    public var number: UInt32
    public var addedAt: Int64
    /// The time of the last accepted proof, or 0.
    public var usedAt: Int64
    /// The authenticator's signature counter. It stays 0 for passkeys that are synchronised between devices.
    public var signCount: UInt32
    /// Whether the passkey has ever verified its user, from `Behaviour.verifiedPasskeys` on. It is never cleared.
    public var verifiesUser = false

    public init(number: UInt32, addedAt: Int64, usedAt: Int64, signCount: UInt32) {
      self.number = number
      self.addedAt = addedAt
      self.usedAt = usedAt
      self.signCount = signCount
    }
  }

  /// The number of accepted proofs. A challenge includes it, so accepting one proof invalidates all earlier challenges.
  public var uses: UInt64
  /// The passkeys, oldest first.
  public var entries: [Entry]

  /// The maximum number of passkeys per user.
  public static let countMax = 10

  public init(uses: UInt64 = 0, entries: [Entry] = []) {
    self.uses = uses
    self.entries = entries
  }
}

/// A passkey that is about to be added.
public struct NewPasskey: Hashable, Sendable {
  /// Whether the user has no other second factor, in which case the command also sets recovery codes.
  public var isFirstFactor: Bool
  public var signCount: UInt32
  /// The credential id, public key, relying party and name, encrypted with the user's key.
  public var sealed: [UInt8]
  /// Whether the authenticator verified its user, with a PIN or a fingerprint. Needs `Behaviour.verifiedPasskeys`.
  public var isUserVerified = false

  /// The maximum size of `sealed`, in bytes.
  public static let sealedMax = 2_048

  public init(isFirstFactor: Bool, signCount: UInt32, sealed: [UInt8]) {
    self.isFirstFactor = isFirstFactor
    self.signCount = signCount
    self.sealed = sealed
  }
}

/// Evidence that a passkey has signed a challenge.
public struct PasskeyProof: Hashable, Sendable {
  /// The passkey's `PasskeyList.Entry.number`.
  public var number: UInt32
  /// The value of `PasskeyList.uses` when the challenge was issued.
  public var uses: UInt64
  public var signCount: UInt32
  /// Whether the authenticator verified its user, with a PIN or a fingerprint. Needs `Behaviour.verifiedPasskeys`.
  public var isUserVerified = false

  public init(number: UInt32, uses: UInt64, signCount: UInt32) {
    self.number = number
    self.uses = uses
    self.signCount = signCount
  }
}

// MARK: Layouts

extension PasskeyList: RowRecord {
  var rowID: Void { () }
  var rowVersion: UInt8 { entries.contains(where: \.verifiesUser) ? 2 : 1 }
  static var newestRowVersion: UInt8 { 2 }

  static func rowLayout(_ v: Self?, id: Void, _ c: inout FieldCoder) throws(WireError) -> Self {
    var list = try Self(uses: c.field(v?.uses), entries: c.list(v?.entries, countMax: countMax))
    guard c.version >= 2 else { return list }
    for index in list.entries.indices {
      list.entries[index].verifiesUser = try c.field(v?.entries[index].verifiesUser)
    }
    try c.check(list.rowVersion == 2, "verifying passkeys")
    return list
  }
}

extension PasskeyList.Entry: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      number: c.field(v?.number), addedAt: c.field(v?.addedAt), usedAt: c.field(v?.usedAt),
      signCount: c.field(v?.signCount))
  }
}

// The next two layouts have no field for `isUserVerified`: version 2 means that it is set.

extension NewPasskey: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var new = try Self(
      isFirstFactor: c.field(v?.isFirstFactor), signCount: c.field(v?.signCount),
      sealed: c.bytes(v?.sealed, limit: sealedMax))
    new.isUserVerified = c.version >= 2
    return new
  }
}

extension PasskeyProof: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var proof = try Self(
      number: c.field(v?.number), uses: c.field(v?.uses), signCount: c.field(v?.signCount))
    proof.isUserVerified = c.version >= 2
    return proof
  }
}

extension EngineRows {
  package static func passkeyListKey(_ user: UserID) -> [UInt8] { passkeyKey(user, 0) }

  package static func passkeyKey(_ user: UserID, _ number: UInt32) -> [UInt8] {
    RowKeys.of(RowKind.userSecrets, user.value, number)
  }

  /// Returns the user and the number in a passkey row's key, or `nil` for the key of a secrets row.
  package static func decodePasskeyKey(_ key: [UInt8]) throws(WireError) -> (UserID, UInt32)? {
    var k = ByteReader(key)
    try k.keyStart(RowKind.userSecrets)
    let user = UserID(try k.u64())
    guard k.left > 0 else { return nil }
    let number = try k.u32()
    try k.finish()
    return (user, number)
  }

  package static func row(_ list: PasskeyList) -> [UInt8] { list.rowValue }

  package static func decodePasskeyList(value: [UInt8]) throws(WireError) -> PasskeyList {
    try .decode(rowValue: value, id: ())
  }
}
