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

  /// Reads the identifier of the secret that encrypted `sealed`. It follows a leading byte of 2.
  /// Returns `nil` if the value has no identifier.
  public init?(in sealed: [UInt8]) {
    guard sealed.first == 2, sealed.count > Self.bytes else { return nil }
    self.init(sealed[1...Self.bytes].reduce(0) { $0 << 8 | UInt32($1) })
  }

  public static let bytes = 4

  /// Eight hexadecimal digits.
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
    public var person: PersonID
    /// The `Person.version` at which the values were read.
    public var version: UInt32
    public var name: ShortHash
    public var secrets: PersonSecrets

    public init(person: PersonID, version: UInt32, name: ShortHash, secrets: PersonSecrets) {
      self.person = person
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

extension ByteWriter {
  mutating func reseal(_ reseal: Reseal) {
    u8(UInt8(clamping: reseal.keys.count))
    for key in reseal.keys {
      u64(key.id.value)
      blob16(key.sealedSecret)
    }
    u8(UInt8(clamping: reseal.logins.count))
    for login in reseal.logins {
      u64(login.person.value)
      u32(login.version)
      shortHash(login.name)
      secrets(login.secrets)
    }
  }
}

extension ByteReader {
  mutating func reseal() throws(WireError) -> Reseal {
    var reseal = Reseal()
    for _ in 0..<(try resealCount()) {
      reseal.keys.append(
        Reseal.Key(
          id: KeyID(try u64()), sealedSecret: try blob16(limit: CommandCodec.Limit.sealedSecret)))
    }
    for _ in 0..<(try resealCount()) {
      reseal.logins.append(
        Reseal.Login(
          person: PersonID(try u64()), version: try u32(), name: try shortHash(),
          secrets: try secrets()))
    }
    return reseal
  }

  private mutating func resealCount() throws(WireError) -> Int {
    let count = Int(try u8())
    guard count <= Reseal.countMax else { throw .invalid("sealed values") }
    return count
  }
}

extension EngineRows {
  /// The key of the current cluster secret's identifier. The row is absent until the first
  /// rotation.
  public static let secretKey = RowKeys.of(RowKind.secret)

  package static func row(_ secret: SecretName) -> [UInt8] { value { $0.u32(secret.value) } }

  public static func decodeSecret(value: [UInt8]) throws(WireError) -> SecretName {
    var r = ByteReader(value)
    try r.rowVersion()
    let secret = SecretName(try r.u32())
    try r.finish()
    return secret
  }
}
