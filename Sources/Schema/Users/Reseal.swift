// Reseal: values re-encrypted by the API layer during cluster secret rotation.
//
// Invariant: these types hold only ciphertext, keyed hashes and secret identifiers, never a secret.
// Not here: encryption (Gateway), applying the new values (Engine/Users).

import Wire

/// Identifies a cluster secret without revealing it.
public struct SecretName: Hashable, Sendable, CustomStringConvertible {
  public let value: UInt32
  public init(_ value: UInt32) { self.value = value }

  /// The exchange's original secret, in effect until the first rotation.
  public static let first = SecretName(0)

  /// Reads the identifier of the secret that encrypted `sealed`. The identifier comes after the
  /// first byte, if that byte is 2. Returns `nil` if the value has no identifier.
  public init?(in sealed: [UInt8]) {
    guard sealed.first == 2, sealed.count > Self.bytes else { return nil }
    self.init(sealed[1...Self.bytes].reduce(0) { $0 << 8 | UInt32($1) })
  }

  public static let bytes = 4

  /// The identifier as eight hexadecimal digits.
  public var description: String { Hex.encode(value) }
}

/// A batch of re-encrypted values. Entries that have changed since they were read are skipped.
public struct Reseal: Hashable, Sendable {
  /// The secret of an API key.
  public struct Key: Hashable, Sendable {
    public var id: KeyID
    public var sealedSecret: [UInt8]

    public init(id: KeyID, sealedSecret: [UInt8]) {
      self.id = id
      self.sealedSecret = sealedSecret
    }
  }

  /// The parts of a user that depend on the cluster secret.
  public struct Login: Hashable, Sendable {
    public var user: UserID
    /// The `User.version` at which the values were read.
    public var version: UInt32
    public var name: ShortHash
    public var secrets: UserSecrets

    public init(user: UserID, version: UInt32, name: ShortHash, secrets: UserSecrets) {
      self.user = user
      self.version = version
      self.name = name
      self.secrets = secrets
    }
  }

  public var keys: [Key]
  public var logins: [Login]

  /// The maximum number of keys, and of logins, in one command.
  public static let countMax = 64

  public init(keys: [Key] = [], logins: [Login] = []) {
    self.keys = keys
    self.logins = logins
  }
}

extension Reseal: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      keys: c.list(v?.keys, countMax: countMax), logins: c.list(v?.logins, countMax: countMax))
  }
}

extension Reseal.Key: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(id: c.field(v?.id), sealedSecret: c.bytes(v?.sealedSecret, limit: Limit.sealedSecret))
  }
}

extension Reseal.Login: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      user: c.field(v?.user), version: c.field(v?.version), name: c.field(v?.name),
      secrets: c.field(v?.secrets))
  }
}

extension EngineRows {
  /// The key of the current cluster secret's identifier. The row is absent until the first
  /// rotation.
  public static let secretKey = RowKeys.of(RowKind.secret)

  package static func row(_ secret: SecretName) -> [UInt8] { value(of: secret) }

  public static func decodeSecret(value: [UInt8]) throws(WireError) -> SecretName {
    try read(value)
  }
}
