// User: a user, either a customer with one account or an operator with roles and no account.
//
// The API layer encrypts or hashes names, secrets and other personal data, so only a node with the
// cluster secret can read them from the replicated state. Raw values are stored: add new ones, but
// never renumber.
// Not here: authorisation (Engine/Users), encrypting and verifying secrets (Gateway).

import Wire

/// A user id. Ids start at 1 and are never reused; 0 means no user.
public struct UserID: Hashable, Comparable, Sendable {
  public let value: UInt64
  @inlinable public init(_ value: UInt64) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }

  /// The id that stands for no user. Real ids start at 1.
  public static let nobody = UserID(0)
}

extension User {
  /// The lifecycle state that determines whether a user can log in and trade.
  public enum State: UInt8, Sendable, CaseIterable {
    /// The user was invited by link and has not set a password yet.
    case invited = 1
    /// Awaiting operator approval. The user can log in, but cannot trade or withdraw.
    case pending = 2
    case active = 3
    /// The user is locked out. All sessions have ended, and API keys can cancel orders but cannot
    /// place orders or move funds.
    case locked = 4
    /// Permanently closed. Only operators can pay out remaining balances.
    case closed = 5
    /// Closed, with all personal data removed.
    case erased = 6

    /// Whether the user's accounts are barred from placing orders. An invited user's account keeps
    /// trading through its keys.
    package var isLocked: Bool { self != .active && self != .invited }
  }
}

/// The roles that grant privileges to an operator or service (see `Privilege`).
public struct Roles: OptionSet, Hashable, Sendable {
  public let rawValue: UInt16
  public init(rawValue: UInt16) { self.rawValue = rawValue }

  public static let support = Roles(rawValue: 1 << 0)
  public static let risk = Roles(rawValue: 1 << 1)
  public static let treasury = Roles(rawValue: 1 << 2)
  public static let admin = Roles(rawValue: 1 << 3)
  public static let auditor = Roles(rawValue: 1 << 4)
  /// The service role of a wallet connector.
  public static let custody = Roles(rawValue: 1 << 5)
  /// The service role of an identity verification provider.
  public static let identity = Roles(rawValue: 1 << 6)
  /// The service role of a system that only reads events and reports. Requires `Behaviour.customerEvents`.
  public static let reporting = Roles(rawValue: 1 << 7)

  /// All known roles.
  public static let all = Roles(rawValue: (1 << 8) - 1)

  /// The role names used by the admin API and `exctl`, in bit order.
  public static let names: [(Roles, String)] = [
    (.support, "support"), (.risk, "risk"), (.treasury, "treasury"), (.admin, "admin"),
    (.auditor, "auditor"), (.custody, "custody"), (.identity, "identity"),
    (.reporting, "reporting"),
  ]
}

/// A user's in-memory state.
///
/// It is kept small because there may be millions of users. Secrets are stored only in rows
/// (`UserSecrets`).
public struct User: Hashable, Sendable {
  public var id: UserID
  /// The customer's account, or `.operator` if the user has none.
  public var account: AccountID
  /// A keyed hash of the lower-case login name.
  public var name: ShortHash
  /// The time step of the last accepted authenticator code. Only later steps are accepted.
  public var lastStep: Int64 = 0
  /// The end of the withdrawal hold after a credential change, in microseconds since 1970. An
  /// invited operator cannot accept the invitation before this time.
  public var heldUntil: Int64 = 0
  /// The time at which a lost second factor is removed, or 0. Logging in with the factor cancels
  /// the removal.
  public var factorEnds: Int64 = 0
  public var createdAt: Int64
  /// Incremented on each change of name, password or second factor, and when an operator's link is issued or revoked.
  /// This invalidates earlier links and proofs.
  public var version: UInt32 = 1
  /// The roles of an operator or service. Empty for customers.
  public var roles: Roles
  /// The number of API keys that the user has created in total, and on `keysDay` (days since 1970).
  public var keysMade: UInt16 = 0
  public var keysDay: UInt16 = 0
  public var keysToday: UInt8 = 0
  /// The day the user was closed, in days since 1970, or 0.
  public var closedOn: UInt16 = 0
  public var state: User.State
  /// The identity verification (KYC) level, from 0 to `levelMax`. It determines the daily
  /// withdrawal limits, and `IdentityChecks` can require it.
  public var level: UInt8
  /// The day on which the verification level expires and drops by one, in days since 1970, or 0 for
  /// never.
  public var levelEnds: UInt16 = 0
  /// A bit mask of the unused recovery codes, indexed like `UserSecrets.codes`.
  public var codesLeft: UInt8 = 0
  public var hasPassword = false
  /// Whether an authenticator app or a passkey is stored. They may have expired; see `needsCode(at:)`.
  public var hasFactor = false
  /// Whether every withdrawal requires manual review.
  public var isWatched = false
  /// Whether the user has completed a withdrawal.
  public var hasWithdrawn = false

  public static let levelMax: UInt8 = 3

  public init(
    id: UserID, account: AccountID = .operator, name: ShortHash, state: User.State,
    roles: Roles = [], level: UInt8 = 0, createdAt: Int64
  ) {
    self.id = id
    self.account = account
    self.name = name
    self.state = state
    self.roles = roles
    self.level = level
    self.createdAt = createdAt
  }

  /// One day in microseconds, the unit of `levelEnds`.
  public static let day: Int64 = 86_400_000_000

  /// Returns the verification level in effect at `time`.
  public func level(at time: Int64) -> UInt8 {
    levelEnds != 0 && time / Self.day >= levelEnds && level > 0 ? level - 1 : level
  }

  /// Whether the user is an operator or service rather than a customer.
  public var isOperator: Bool { !roles.isEmpty }

  /// Whether the user is a closed customer who is not erased yet. A closed operator stays attributable by name for as
  /// long as the audit log is kept, so it neither releases that name nor is erased automatically.
  package var isFormerCustomer: Bool { state == .closed && !isOperator }

  /// The maximum number of users with one login name.
  package static let namesakesMax = 20

  /// Returns the user whom a login name denotes, of all who have it: a former customer only if there is no other.
  package static func current(among namesakes: [User]) -> User? {
    namesakes.first { !$0.isFormerCustomer } ?? namesakes.max { $0.id < $1.id }
  }

  /// Returns the user who keeps another from taking a login name, of all who have it.
  package static func holder(among namesakes: [User], at behaviour: UInt32) -> User? {
    let isReleased = behaviour >= Behaviour.releasedNames && namesakes.count < namesakesMax
    return current(among: namesakes).flatMap { $0.isFormerCustomer && isReleased ? nil : $0 }
  }

  /// Returns whether authentication at `time` requires a code or a passkey in addition to the password.
  public func needsCode(at time: Int64) -> Bool {
    hasFactor && (factorEnds == 0 || time < factorEnds)
  }
}

extension User: RowRecord {
  var rowID: UserID { id }

  static func rowLayout(_ v: Self?, id: UserID, _ c: inout FieldCoder) throws(WireError) -> Self {
    var user = Self(id: id, name: .none, state: .invited, createdAt: 0)
    user.account = try c.field(v?.account)
    user.name = try c.field(v?.name)
    user.lastStep = try c.field(v?.lastStep)
    user.heldUntil = try c.field(v?.heldUntil)
    user.factorEnds = try c.field(v?.factorEnds)
    user.createdAt = try c.field(v?.createdAt)
    user.version = try c.field(v?.version)
    user.roles = try c.field(v?.roles)
    user.keysMade = try c.field(v?.keysMade)
    user.keysDay = try c.field(v?.keysDay)
    user.closedOn = try c.field(v?.closedOn)
    user.levelEnds = try c.field(v?.levelEnds)
    user.keysToday = try c.field(v?.keysToday)
    user.state = try c.tag(v?.state, "user state")
    user.level = try c.field(v?.level)
    user.codesLeft = try c.field(v?.codesLeft)
    user.hasPassword = try c.field(v?.hasPassword)
    user.hasFactor = try c.field(v?.hasFactor)
    user.isWatched = try c.field(v?.isWatched)
    user.hasWithdrawn = try c.field(v?.hasWithdrawn)
    return user
  }
}

/// A user's credentials and the key that encrypts their personal data.
public struct UserSecrets: Hashable, Sendable {
  /// The encrypted password hash and its parameters, at most `verifierMax` bytes. Empty if unset.
  public var verifier: [UInt8]
  /// The encrypted TOTP secret, at most `factorMax` bytes. Empty without an authenticator app.
  public var factor: [UInt8]
  /// Hashes of up to `codesMax` recovery codes, including used ones.
  public var codes: [ShortHash]
  /// The user's encrypted data key, at most `keyMax` bytes. It protects the name, email address and
  /// device details, so deleting it makes them unreadable.
  public var key: [UInt8]

  public static let verifierMax = 128
  public static let factorMax = 96
  public static let codesMax = 8
  public static let keyMax = 80
  /// The maximum size in bytes of a profile encrypted with `key`.
  public static let profileMax = 480

  public init(
    verifier: [UInt8] = [], factor: [UInt8] = [], codes: [ShortHash] = [], key: [UInt8]
  ) {
    self.verifier = verifier
    self.factor = factor
    self.codes = codes
    self.key = key
  }

  /// Whether the secrets are valid for a user without passkeys.
  public var isValid: Bool { isValid(hasPasskeys: false) }

  /// Returns whether all fields are within their limits. Recovery codes require a second factor.
  public func isValid(hasPasskeys: Bool) -> Bool {
    verifier.count <= Self.verifierMax && factor.count <= Self.factorMax
      && codes.count <= Self.codesMax && key.count <= Self.keyMax
      && (codes.isEmpty || !factor.isEmpty || hasPasskeys)
  }
}

extension UserSecrets: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      verifier: c.bytes(v?.verifier, limit: verifierMax),
      factor: c.bytes(v?.factor, limit: factorMax), codes: c.list(v?.codes, countMax: codesMax),
      key: c.bytes(v?.key, limit: keyMax))
  }
}
