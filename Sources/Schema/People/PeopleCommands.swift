// PeopleCommands: what changes persons, their credentials and their sessions, as values.
//
// All of them need `Behaviour.people`.
// Not here: their bytes (PeopleCodec), what they do and who may (Engine/People).

import Wire

/// That somebody has just proven who they are. The edge compares, `apply` consumes: a code works once in the cluster.
public struct Proof: Hashable, Sendable {
  /// What was shown.
  public enum Factor: Hashable, Sendable {
    /// The password alone, from who has no second factor.
    case password
    /// The code of this time step.
    case step(Int64)
    /// A recovery code, by its place in `PersonSecrets.codes`.
    case recovery(UInt8)
  }

  /// `Person.version` at which it was compared; refused if that has changed since.
  public var version: UInt32
  public var factor: Factor

  public init(version: UInt32, factor: Factor) {
    self.version = version
    self.factor = factor
  }
}

/// A command together with the proof that it takes: the proof is used up only if the command is accepted.
public struct ProvenCommand: Hashable, Sendable {
  public var proof: Proof
  /// Anything but another proven one.
  public var command: Command
  /// From where it was proven, sealed under the person's key, at most `AuditNote.sealedMax` bytes. The trail keeps it
  /// where the command is about the person's own things.
  public var device: [UInt8]

  public init(proof: Proof, command: Command, device: [UInt8] = []) {
    self.proof = proof
    self.command = command
    self.device = device
  }
}

/// Everything about persons.
public enum PeopleCommand: Hashable, Sendable {
  /// A try at a secret, counted before it is compared. Answers `Reply.wait`.
  case bookAttempt(BookAttempt)
  /// Answers `Reply.person`.
  case addPerson(AddPerson)
  /// Adds a service and opens its session. Returns `Reply.key`. Needs `Behaviour.strictApprovals`.
  case addService(AddService)
  case setCredentials(SetCredentials)
  /// Answers `Reply.key` with the id of the session.
  case openSession(OpenSession)
  /// The session in the header is in use.
  case useSession
  case endSessions(EndSessions)
  case setPerson(SetPerson)
  /// Another sealed profile.
  case setProfile(PersonID, profile: [UInt8])
  /// Only closed ones without balances.
  case erasePerson(PersonID)
  case setPolicy(PeoplePolicy)
  /// Puts into the trail what changes nothing else: a profile was opened, a report was exported.
  case note(AuditNote)
  /// Agrees to what another operator proposed, or refuses it.
  case decide(Decide)
  /// A mail to a login name, counted before it is sent: three an hour, whether somebody has the name or not. Answers
  /// `Reply.wait`.
  case bookMail(ShortHash)
  /// All records of the trail up to this number were mailed, or need no mail.
  case noteMailed(UInt64)
  /// What the venue tells everybody; `nil`: nothing any more.
  case setNotice(VenueNotice?)
  /// Under which secret of the cluster nodes seal from now on.
  case setSecret(SecretName)
  case reseal(Reseal)
}

/// A try at a password or a code.
public struct BookAttempt: Hashable, Sendable {
  /// Whose tries count together: a login name, or a device that is known for it.
  public var subject: ShortHash
  /// For codes within a session: it ends after five wrong ones; `.edge`: none.
  public var session: KeyID

  /// The number of failed attempts after which a login has to wait, or a session ends.
  public static let triesPerWait: UInt32 = 5

  /// A try to log in.
  public init(subject: ShortHash) {
    self.subject = subject
    session = .edge
  }

  /// A try at a code within a session.
  public init(session: KeyID) {
    subject = Self.subject(of: session)
    self.session = session
  }

  /// Under what the tries of a session count.
  public static func subject(of session: KeyID) -> ShortHash {
    ShortHash(bits: UInt128(session.value))
  }
}

/// Adds a person.
public struct AddPerson: Hashable, Sendable {
  /// Whose account it is.
  public enum Owner: Hashable, Sendable {
    /// An operator or a service.
    case none
    /// A customer with a new account, called `c` and the person's number.
    case newAccount
    /// A customer who gets an account that has no person yet.
    case account(AccountID)
  }

  public var owner: Owner
  /// `invited`, `pending` or `active`.
  public var state: PersonState
  public var roles: Roles
  public var level: UInt8
  /// Under which secret of the cluster `name` and `secrets` are.
  public var secret: SecretName
  public var name: ShortHash
  public var secrets: PersonSecrets
  /// Sealed under the person's key.
  public var profile: [UInt8]

  public init(
    owner: Owner, state: PersonState, roles: Roles, level: UInt8, secret: SecretName = .first,
    name: ShortHash, secrets: PersonSecrets, profile: [UInt8]
  ) {
    self.secret = secret
    self.owner = owner
    self.state = state
    self.roles = roles
    self.level = level
    self.name = name
    self.secrets = secrets
    self.profile = profile
  }
}

/// Adds a service together with its session, so that both can wait in one proposal.
///
/// The session is numbered after the audit record of the request: the proposal's, if there is one. The requester can
/// therefore receive the token at once, although it works only after the command has run.
public struct AddService: Hashable, Sendable {
  /// An active user with one service role and no account.
  public var person: AddPerson
  /// `Session.token`.
  public var token: ShortHash
  /// The ranges that the token is bound to, shown to approvers; empty if it works everywhere.
  public var addresses: [AddressRange]
  /// The same ranges, encrypted like `OpenSession.device`.
  public var device: [UInt8]

  public init(person: AddPerson, token: ShortHash, addresses: [AddressRange], device: [UInt8]) {
    self.person = person
    self.token = token
    self.addresses = addresses
    self.device = device
  }
}

/// Changes what a login is compared with. By the person, with a proof; or by the edge, for who holds a valid link.
public struct SetCredentials: Hashable, Sendable {
  /// What is new.
  public enum Change: Hashable, Sendable {
    /// All secrets, with another password. An invited person may get a second factor with it, and is active.
    case password(PersonSecrets)
    /// All secrets, with another second factor and its codes, or without one.
    case factor(PersonSecrets)
    /// All secrets, with other recovery codes.
    case codes(PersonSecrets)
    /// Another login name, and the profile that holds it in full. `before`: the old one, sealed, for the trail.
    case name(ShortHash, profile: [UInt8], before: [UInt8])
  }

  public var person: PersonID
  /// Refused if `Person.version` is another one: so nothing is written over a change that was not seen.
  public var version: UInt32
  /// Under which secret of the cluster everything in `change` is.
  public var secret: SecretName
  public var change: Change
  /// The time step of the code that confirmed a new second factor, so that it cannot be used again; 0: none. Requires
  /// `Behaviour.accountRecovery`.
  public var confirmedStep: Int64 = 0

  public init(
    person: PersonID, version: UInt32, secret: SecretName = .first, change: Change
  ) {
    self.secret = secret
    self.person = person
    self.version = version
    self.change = change
  }
}

/// Opens a session, by the edge for who has logged in.
public struct OpenSession: Hashable, Sendable {
  public var person: PersonID
  public var proof: Proof
  public var scope: SessionScope
  public var token: ShortHash
  /// Address and program, sealed under the person's key: for the trail.
  public var device: [UInt8]
  /// Whose tries are forgotten with it (`BookAttempt.subject`).
  public var subject: ShortHash
  /// The session that the browser had before, which ends; `.edge`: none.
  public var replaced: KeyID

  public init(
    person: PersonID, proof: Proof, scope: SessionScope, token: ShortHash, device: [UInt8],
    subject: ShortHash, replaced: KeyID = .edge
  ) {
    self.person = person
    self.proof = proof
    self.scope = scope
    self.token = token
    self.device = device
    self.subject = subject
    self.replaced = replaced
  }
}

/// Ends sessions of a person.
public struct EndSessions: Hashable, Sendable {
  /// Which of them.
  public enum Which: Hashable, Sendable {
    case one(KeyID)
    case all
    case allBut(KeyID)
  }

  public var person: PersonID
  public var which: Which

  public init(person: PersonID, which: Which) {
    self.person = person
    self.which = which
  }
}

/// Changes one thing about a person, by an operator; a customer may lock and close their own.
public struct SetPerson: Hashable, Sendable {
  /// What is new.
  public enum Change: Hashable, Sendable {
    case state(PersonState)
    case roles(Roles)
    /// `ends`: `Person.levelEnds`.
    case level(UInt8, ends: UInt16 = 0)
    /// Until when withdrawals are refused; only later than before, but by who may lift it.
    case heldUntil(Int64)
    case isWatched(Bool)
    /// Ends the second factor of who has lost it, a day later; `false`: it stays.
    case factorEnds(Bool)
  }

  public var person: PersonID
  public var change: Change
  /// Why, for the trail: 0 to 128 printable ASCII characters.
  public var note: String

  public init(person: PersonID, change: Change, note: String = "") {
    self.person = person
    self.change = change
    self.note = note
  }
}

/// What the venue asks of persons.
public struct PeoplePolicy: Hashable, Sendable {
  /// Whether people can sign up by themselves.
  public enum SignUp: UInt8, Sendable, CaseIterable {
    case off = 0
    /// An operator approves each.
    case approval = 1
    case open = 2
  }

  public var signUp: SignUp
  /// Every customer needs a second factor.
  public var requiresFactor: Bool
  /// The admin token may only do what `Privilege` leaves it: people do the rest.
  public var requiresPeople: Bool
  /// How many more people agree to what is listed in `Privilege`; 0 to 2.
  public var others: UInt8
  /// How long after its entry an address of the address book can be used; 0 to 168.
  public var newAddressHours: UInt16
  /// For how many days data is kept about those who have left: nobody can erase it before, and then it goes by itself.
  /// 0: until somebody erases it.
  public var keepDays: UInt16
  /// For how many days lines of the trail are kept; 0: for ever.
  public var auditDays: UInt16
  /// How many movements of money the exchange books in all. Every node keeps the id of each in memory.
  public var movementsMax: UInt32

  /// Mails and proposals look back for days.
  public static let auditDaysMin: UInt16 = 30
  /// What `movementsMax` may be.
  public static let movementsRange: ClosedRange<Int64> = 1...1_000_000_000

  public static let standard = PeoplePolicy(
    signUp: .off, requiresFactor: false, requiresPeople: false, others: 0, newAddressHours: 24)

  public init(
    signUp: SignUp, requiresFactor: Bool, requiresPeople: Bool, others: UInt8,
    newAddressHours: UInt16, keepDays: UInt16 = 0, auditDays: UInt16 = 0,
    movementsMax: UInt32 = 16_000_000
  ) {
    self.signUp = signUp
    self.requiresFactor = requiresFactor
    self.requiresPeople = requiresPeople
    self.others = others
    self.newAddressHours = newAddressHours
    self.keepDays = keepDays
    self.auditDays = auditDays
    self.movementsMax = movementsMax
  }

  public var isValid: Bool {
    others <= 2 && newAddressHours <= 168 && (auditDays == 0 || auditDays >= Self.auditDaysMin)
      && Self.movementsRange.contains(Int64(movementsMax))
  }
}
