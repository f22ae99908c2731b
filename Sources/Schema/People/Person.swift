// Person: who logs in: a customer, who owns one account, or an operator, who has roles and no account.
//
// Names, secrets and whatever else tells who somebody is are sealed or hashed at the edge: the replicated state holds
// bytes that only a node with the cluster's secret can read.
// Raw values are stored: never renumber, only add.
// Not here: what persons may do (Engine/People), how secrets are sealed and compared (Gateway).

import Wire

/// A person. Counted from 1, never reused; 0 is nobody.
public struct PersonID: Hashable, Comparable, Sendable {
  public let value: UInt64
  @inlinable public init(_ value: UInt64) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }

  public static let nobody = PersonID(0)
}

/// Whether a person may log in and trade.
public enum PersonState: UInt8, Sendable, CaseIterable {
  /// Has no password yet: was invited by a link.
  case invited = 1
  /// Waits for an operator's approval: logs in, but neither trades nor withdraws.
  case pending = 2
  case active = 3
  /// Sessions have ended; API keys may cancel orders, and nothing else.
  case locked = 4
  /// For good. Only what is owed is still paid out, by operators.
  case closed = 5
  /// Closed, and without anything that tells who it was.
  case erased = 6
}

/// What an operator, or a service that logs in, may do (`Privilege`).
public struct Roles: OptionSet, Hashable, Sendable {
  public let rawValue: UInt16
  public init(rawValue: UInt16) { self.rawValue = rawValue }

  public static let support = Roles(rawValue: 1 << 0)
  public static let risk = Roles(rawValue: 1 << 1)
  public static let treasury = Roles(rawValue: 1 << 2)
  public static let admin = Roles(rawValue: 1 << 3)
  public static let auditor = Roles(rawValue: 1 << 4)
  /// A service: the wallets' connector.
  public static let custody = Roles(rawValue: 1 << 5)
  /// A service: who checks identities.
  public static let identity = Roles(rawValue: 1 << 6)

  /// All that are known.
  public static let all = Roles(rawValue: (1 << 7) - 1)

  /// Their names, in the order of their bits, as the admin port and `exctl` spell them.
  public static let names: [(Roles, String)] = [
    (.support, "support"), (.risk, "risk"), (.treasury, "treasury"), (.admin, "admin"),
    (.auditor, "auditor"), (.custody, "custody"), (.identity, "identity"),
  ]
}

/// A person as every replica knows one: small, because there may be millions. What is sealed or hashed stands in rows
/// only (`PersonSecrets`).
public struct Person: Hashable, Sendable {
  public var id: PersonID
  /// The account that a customer owns; `.operator`: none.
  public var account: AccountID
  /// A keyed hash of the login name in lower case.
  public var name: ShortHash
  /// The time step of the last code that was taken. Only codes of later ones are.
  public var lastStep: Int64 = 0
  /// Withdrawals are refused before this time, in microseconds since 1970, because login details changed.
  /// An invited operator cannot accept the invitation before it.
  public var heldUntil: Int64 = 0
  /// When the second factor ends because its owner has lost it; 0: it stays. A login with it keeps it.
  public var factorEnds: Int64 = 0
  public var createdAt: Int64
  /// Grows with each change of name, password or factor. What was proven at another version does not count: older
  /// links and proofs end with it.
  public var version: UInt32 = 1
  /// Empty for customers.
  public var roles: Roles
  /// How many API keys the person has made; how many of them on `keysDay`, in days since 1970.
  public var keysMade: UInt16 = 0
  public var keysDay: UInt16 = 0
  public var keysToday: UInt8 = 0
  /// When they left, in days since 1970; 0: they have not.
  public var closedOn: UInt16 = 0
  public var state: PersonState
  /// How well the venue knows the customer, 0 to `levelMax`; allowances go by it.
  public var level: UInt8
  /// The first day on which only the level below it holds, in days since 1970; 0: it does not end.
  public var levelEnds: UInt16 = 0
  /// A bit for each recovery code that was not used, by its place in `PersonSecrets.codes`.
  public var codesLeft: UInt8 = 0
  public var hasPassword = false
  /// Whether there is a second factor; it may have ended (`needsCode`).
  public var hasFactor = false
  /// Each withdrawal is looked at.
  public var isWatched = false
  /// One of their withdrawals has arrived.
  public var hasWithdrawn = false

  public static let levelMax: UInt8 = 3

  public init(
    id: PersonID, account: AccountID = .operator, name: ShortHash, state: PersonState,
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

  /// The unit of `levelEnds`, in microseconds.
  public static let day: Int64 = 86_400_000_000

  /// The level that holds at `time`.
  public func level(at time: Int64) -> UInt8 {
    levelEnds != 0 && time / Self.day >= levelEnds && level > 0 ? level - 1 : level
  }

  /// Operators and services have roles, customers an account.
  public var isOperator: Bool { !roles.isEmpty }

  /// Whether a proof takes a code at `time`, or the password alone is enough.
  public func needsCode(at time: Int64) -> Bool {
    hasFactor && (factorEnds == 0 || time < factorEnds)
  }
}

/// What a login is compared with, and the key of all that is sealed about the person.
public struct PersonSecrets: Hashable, Sendable {
  /// The sealed hash of the password with its parameters, at most `verifierMax` bytes; empty: none yet.
  public var verifier: [UInt8]
  /// The sealed secret of the second factor (TOTP), at most `factorMax` bytes; empty: none.
  public var factor: [UInt8]
  /// Hashes of the recovery codes, used ones too, at most `codesMax`.
  public var codes: [ShortHash]
  /// The person's own key, sealed, at most `keyMax` bytes: name, mail address and devices are sealed under it, so that
  /// nobody can read them once it is deleted.
  public var key: [UInt8]

  public static let verifierMax = 128
  public static let factorMax = 96
  public static let codesMax = 8
  public static let keyMax = 80
  /// Of a profile, which is sealed under `key`.
  public static let profileMax = 480

  public init(
    verifier: [UInt8] = [], factor: [UInt8] = [], codes: [ShortHash] = [], key: [UInt8]
  ) {
    self.verifier = verifier
    self.factor = factor
    self.codes = codes
    self.key = key
  }

  /// Whether all fields are within their bounds. Recovery codes stand in for a factor.
  public var isValid: Bool {
    verifier.count <= Self.verifierMax && factor.count <= Self.factorMax
      && codes.count <= Self.codesMax && key.count <= Self.keyMax
      && (codes.isEmpty || !factor.isEmpty)
  }
}
