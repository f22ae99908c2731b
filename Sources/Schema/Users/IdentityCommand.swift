// IdentityCommand: the commands and rows that link customers to identities at an OpenID Connect provider.
//
// An identity is an issuer and a subject. The replicated state holds a keyed hash of both, and a copy encrypted with
// the customer's key. Tags are replicated: add new ones, but never renumber.
// Not here: verifying the provider's tokens (Gateway/OpenID), execution (Engine's UserState+Identities).

import Wire

/// A command for linked identities. Needs `Behaviour.openID`.
public enum IdentityCommand: Hashable, Sendable {
  /// Adds a customer who has an identity instead of a password. Returns `Reply.user`.
  case signUp(AddUser, NewIdentity)
  /// Opens a customer's session. Returns `Reply.key` with the session id.
  case logIn(OpenSession, IdentityProof)
  /// Links an identity. Sent by the customer, with a proof.
  case link(UserID, NewIdentity)
  /// Removes the link. Sent by the customer, with a proof.
  case unlink(UserID)
  /// Replaces hashes during cluster secret rotation. Holds at most `Reseal.countMax` entries.
  case reseal([IdentityRehash])
}

/// Evidence that the provider has just authenticated an identity.
public struct IdentityProof: Hashable, Sendable {
  /// The keyed hash of the issuer and the subject.
  public var identity: ShortHash
  /// The time at which the browser was sent to the provider. An identity accepts only increasing times, so each
  /// authentication works once across the cluster.
  public var startedAt: Int64

  public init(identity: ShortHash, startedAt: Int64) {
    self.identity = identity
    self.startedAt = startedAt
  }
}

/// An identity that is about to be linked.
public struct NewIdentity: Hashable, Sendable {
  public var proof: IdentityProof
  /// The cluster secret under which the identity was hashed.
  public var secret: SecretName
  /// The value for `IdentityDetails.sealed`.
  public var sealed: [UInt8]

  public init(proof: IdentityProof, secret: SecretName = .first, sealed: [UInt8]) {
    self.proof = proof
    self.secret = secret
    self.sealed = sealed
  }
}

/// An identity's hash under the previous and the current cluster secret.
public struct IdentityRehash: Hashable, Sendable {
  public var old: ShortHash
  public var new: ShortHash

  public init(old: ShortHash, new: ShortHash) {
    self.old = old
    self.new = new
  }
}

/// The row under an identity's hash.
public struct IdentityOwner: Hashable, Sendable {
  public var user: UserID
  /// The newest `IdentityProof.startedAt` that was accepted, or 0.
  public var usedAt: Int64

  public init(user: UserID, usedAt: Int64) {
    self.user = user
    self.usedAt = usedAt
  }
}

/// The row under the id of a customer who has a linked identity.
public struct IdentityDetails: Hashable, Sendable {
  public var linkedAt: Int64
  /// The issuer, subject and email address, encrypted with the customer's key. At most `sealedMax` bytes.
  public var sealed: [UInt8]

  public static let sealedMax = 1_024

  public init(linkedAt: Int64, sealed: [UInt8]) {
    self.linkedAt = linkedAt
    self.sealed = sealed
  }
}

// MARK: Layouts

extension IdentityCommand: BinaryCodable {
  private enum Tag: UInt8 {
    case signUp = 1
    case logIn = 2
    case link = 3
    case unlink = 4
    case reseal = 5
  }

  func encode(into w: inout ByteWriter) {
    switch self {
    case .signUp(let add, let identity): w.tagged(Tag.signUp, add, identity)
    case .logIn(let open, let proof): w.tagged(Tag.logIn, open, proof)
    case .link(let user, let identity): w.tagged(Tag.link, user, identity)
    case .unlink(let user): w.tagged(Tag.unlink, user)
    case .reseal(let hashes):
      w.tagged(Tag.reseal)
      w.list(hashes)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    switch try r.tag("identity command") as Tag {
    case .signUp: try .signUp(r.read(), r.read())
    case .logIn: try .logIn(r.read(), r.read())
    case .link: try .link(r.read(), r.read())
    case .unlink: try .unlink(r.read())
    case .reseal: try .reseal(r.list(countMax: Reseal.countMax))
    }
  }
}

extension IdentityProof: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(identity: c.field(v?.identity), startedAt: c.field(v?.startedAt))
  }
}

extension NewIdentity: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      proof: c.field(v?.proof), secret: c.field(v?.secret),
      sealed: c.bytes(v?.sealed, limit: IdentityDetails.sealedMax))
  }
}

extension IdentityRehash: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(old: c.field(v?.old), new: c.field(v?.new))
  }
}

extension IdentityOwner: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(user: c.field(v?.user), usedAt: c.field(v?.usedAt))
  }
}

extension IdentityDetails: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(linkedAt: c.field(v?.linkedAt), sealed: c.bytes(v?.sealed, limit: sealedMax))
  }
}

extension EngineRows {
  package static func identityOwnerKey(_ identity: ShortHash) -> [UInt8] {
    var writer = RowKey.start(RowKind.identityOwner)
    writer.u128(identity.bits)
    return writer.bytes
  }

  package static func identityDetailsKey(_ user: UserID) -> [UInt8] {
    RowKeys.of(RowKind.identityDetails, user.value)
  }

  package static func row(_ owner: IdentityOwner) -> [UInt8] { value(of: owner) }
  package static func row(_ details: IdentityDetails) -> [UInt8] { value(of: details) }

  package static func decodeIdentityOwner(value: [UInt8]) throws(WireError) -> IdentityOwner {
    try read(value)
  }

  package static func decodeIdentityDetails(value: [UInt8]) throws(WireError) -> IdentityDetails {
    try read(value)
  }
}
