// Deprecated+Users: former names of the public declarations about users and funds, kept for programs that use
// CastleEngine.
//
// Enum cases such as `Command.people` and `Reply.person` have no new names, because an alias cannot be used as a
// pattern.

import Wire

@available(*, deprecated, renamed: "User")
public typealias Person = User

@available(*, deprecated, renamed: "UserID")
public typealias PersonID = UserID

@available(*, deprecated, renamed: "User.State")
public typealias PersonState = User.State

@available(*, deprecated, renamed: "UserSecrets")
public typealias PersonSecrets = UserSecrets

@available(*, deprecated, renamed: "UserCommand")
public typealias PeopleCommand = UserCommand

@available(*, deprecated, renamed: "UserEvent")
public typealias PeopleEvent = UserEvent

@available(*, deprecated, renamed: "UserPolicy")
public typealias PeoplePolicy = UserPolicy

@available(*, deprecated, renamed: "AddUser")
public typealias AddPerson = AddUser

@available(*, deprecated, renamed: "SetUser")
public typealias SetPerson = SetUser

@available(*, deprecated, renamed: "FundsCommand")
public typealias MoneyCommand = FundsCommand

@available(*, deprecated, renamed: "FundsEvent")
public typealias MoneyEvent = FundsEvent

@available(*, deprecated, renamed: "ManualMovement")
public typealias Funds = ManualMovement

extension Behaviour {
  @available(*, deprecated, renamed: "users")
  @inlinable public static var people: UInt32 { users }
}

extension EngineRows {
  @available(*, deprecated, renamed: "userPrefix")
  public static var personPrefix: [UInt8] { userPrefix }

  @available(*, deprecated, renamed: "userKey(_:)")
  public static func personKey(_ id: UserID) -> [UInt8] { userKey(id) }

  @available(*, deprecated, renamed: "decodeUser(key:value:)")
  public static func decodePerson(key: [UInt8], value: [UInt8]) throws(WireError) -> User {
    try decodeUser(key: key, value: value)
  }
}

extension FundsCommand {
  @available(*, deprecated, renamed: "payOut(_:)")
  public static func withdraw(_ request: PayOut) -> FundsCommand { .payOut(request) }
}

extension UserPolicy {
  @available(*, deprecated, renamed: "requiresUsers")
  public var requiresPeople: Bool {
    get { requiresUsers }
    set { requiresUsers = newValue }
  }

  @available(
    *, deprecated,
    renamed:
      "init(signUp:requiresFactor:requiresUsers:approvalsRequired:newAddressHours:retentionDays:auditDays:movementsMax:)"
  )
  public init(
    signUp: SignUp, requiresFactor: Bool, requiresPeople: Bool, approvalsRequired: UInt8,
    newAddressHours: UInt16, retentionDays: UInt16 = 0, auditDays: UInt16 = 0,
    movementsMax: UInt32 = 16_000_000
  ) {
    self.init(
      signUp: signUp, requiresFactor: requiresFactor, requiresUsers: requiresPeople,
      approvalsRequired: approvalsRequired, newAddressHours: newAddressHours,
      retentionDays: retentionDays, auditDays: auditDays, movementsMax: movementsMax)
  }
}

// MARK: `person` is now `user`

extension AddService {
  @available(*, deprecated, renamed: "user")
  public var person: AddUser {
    get { user }
    set { user = newValue }
  }

  @available(*, deprecated, renamed: "init(user:token:addresses:device:)")
  public init(person: AddUser, token: ShortHash, addresses: [AddressRange], device: [UInt8]) {
    self.init(user: person, token: token, addresses: addresses, device: device)
  }
}

extension AuditRecord {
  @available(*, deprecated, renamed: "user")
  public var person: UserID {
    get { user }
    set { user = newValue }
  }

  @available(*, deprecated, renamed: "users")
  public var persons: [UserID] { users }

  @available(*, deprecated, renamed: "init(number:stamp:actor:user:note:hash:)")
  public init(
    number: UInt64, stamp: Int64, actor: KeyID, person: UserID, note: AuditNote, hash: [UInt8]
  ) {
    self.init(number: number, stamp: stamp, actor: actor, user: person, note: note, hash: hash)
  }
}

extension ConnectorBinding {
  @available(*, deprecated, renamed: "user")
  public var person: UserID {
    get { user }
    set { user = newValue }
  }

  @available(*, deprecated, renamed: "init(user:networks:)")
  public init(person: UserID, networks: [String]) {
    self.init(user: person, networks: networks)
  }
}

extension EndSessions {
  @available(*, deprecated, renamed: "user")
  public var person: UserID {
    get { user }
    set { user = newValue }
  }

  @available(*, deprecated, renamed: "init(user:which:)")
  public init(person: UserID, which: Which) {
    self.init(user: person, which: which)
  }
}

extension IdentityOwner {
  @available(*, deprecated, renamed: "user")
  public var person: UserID {
    get { user }
    set { user = newValue }
  }

  @available(*, deprecated, renamed: "init(user:usedAt:)")
  public init(person: UserID, usedAt: Int64) {
    self.init(user: person, usedAt: usedAt)
  }
}

extension OpenSession {
  @available(*, deprecated, renamed: "user")
  public var person: UserID {
    get { user }
    set { user = newValue }
  }

  @available(*, deprecated, renamed: "init(user:proof:scope:token:device:subject:replaced:)")
  public init(
    person: UserID, proof: Proof, scope: SessionScope, token: ShortHash, device: [UInt8],
    subject: ShortHash, replaced: KeyID = .edge
  ) {
    self.init(
      user: person, proof: proof, scope: scope, token: token, device: device, subject: subject,
      replaced: replaced)
  }
}

extension Proposal {
  @available(*, deprecated, renamed: "user")
  public var person: UserID {
    get { user }
    set { user = newValue }
  }

  @available(*, deprecated, renamed: "init(number:user:key:command:agreed:end:base:)")
  public init(
    number: UInt64, person: UserID, key: KeyID, command: Command, agreed: [UserID], end: Int64,
    base: ShortHash
  ) {
    self.init(
      number: number, user: person, key: key, command: command, agreed: agreed, end: end, base: base
    )
  }
}

extension Reseal.Login {
  @available(*, deprecated, renamed: "user")
  public var person: UserID {
    get { user }
    set { user = newValue }
  }

  @available(*, deprecated, renamed: "init(user:version:name:secrets:)")
  public init(person: UserID, version: UInt32, name: ShortHash, secrets: UserSecrets) {
    self.init(user: person, version: version, name: name, secrets: secrets)
  }
}

extension Session {
  @available(*, deprecated, renamed: "user")
  public var person: UserID {
    get { user }
    set { user = newValue }
  }

  @available(*, deprecated, renamed: "init(id:user:scope:token:openedAt:usedAt:)")
  public init(
    id: KeyID, person: UserID, scope: SessionScope, token: ShortHash, openedAt: Int64, usedAt: Int64
  ) {
    self.init(id: id, user: person, scope: scope, token: token, openedAt: openedAt, usedAt: usedAt)
  }
}

extension SetCredentials {
  @available(*, deprecated, renamed: "user")
  public var person: UserID {
    get { user }
    set { user = newValue }
  }

  @available(*, deprecated, renamed: "init(user:version:secret:change:)")
  public init(person: UserID, version: UInt32, secret: SecretName = .first, change: Change) {
    self.init(user: person, version: version, secret: secret, change: change)
  }
}

extension SetUser {
  @available(*, deprecated, renamed: "user")
  public var person: UserID {
    get { user }
    set { user = newValue }
  }

  @available(*, deprecated, renamed: "init(user:change:note:)")
  public init(person: UserID, change: Change, note: String = "") {
    self.init(user: person, change: change, note: note)
  }
}
