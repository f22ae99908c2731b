// UserCommands: commands that change users, credentials and sessions.
//
// All require `Behaviour.people`.
// Not here: encoding (PeopleCodec), execution and authorisation (Engine/Users).

import Wire

/// Evidence that a user has just authenticated.
///
/// The API layer verifies the code and `apply` consumes it, so each code works once across the
/// cluster.
public struct Proof: Hashable, Sendable {
  /// The credential that the user presented.
  public enum Factor: Hashable, Sendable {
    /// The password alone, for a user without a second factor.
    case password
    /// The authenticator code for this time step.
    case step(Int64)
    /// A recovery code, identified by its index in `PersonSecrets.codes`.
    case recovery(UInt8)
  }

  /// The `Person.version` at verification. The proof is rejected if the version has since changed.
  public var version: UInt32
  public var factor: Factor

  public init(version: UInt32, factor: Factor) {
    self.version = version
    self.factor = factor
  }
}

/// A command with the proof that it requires. The proof is consumed only if the command is
/// accepted.
public struct ProvenCommand: Hashable, Sendable {
  public var proof: Proof
  /// The wrapped command, which cannot itself be `proven`.
  public var command: Command
  /// The user's device details, encrypted with their key; at most `AuditNote.sealedMax` bytes. The
  /// audit log keeps them if the user is also the subject of the command.
  public var device: [UInt8]

  public init(proof: Proof, command: Command, device: [UInt8] = []) {
    self.proof = proof
    self.command = command
    self.device = device
  }
}

/// A command for users, sessions, policy or approvals.
public enum PeopleCommand: Hashable, Sendable {
  /// Counts a password or code attempt before it is verified. Returns `Reply.wait`.
  case bookAttempt(BookAttempt)
  /// Adds a user. Returns `Reply.person`.
  case addPerson(AddPerson)
  /// Adds a service and opens its session. Returns `Reply.key`. Needs `Behaviour.strictApprovals`.
  case addService(AddService)
  case setCredentials(SetCredentials)
  /// Opens a session. Returns `Reply.key` with the session id.
  case openSession(OpenSession)
  /// Updates the last-used time of the session in the header.
  case useSession
  case endSessions(EndSessions)
  case setPerson(SetPerson)
  /// Replaces a user's encrypted profile.
  case setProfile(PersonID, profile: [UInt8])
  /// Erases a user's personal data. The user must be closed and have no balances.
  case erasePerson(PersonID)
  case setPolicy(PeoplePolicy)
  /// Audits an action that changes no other state, such as viewing a profile or exporting a report.
  case note(AuditNote)
  /// Approves or rejects a proposal.
  case decide(Decide)
  /// Counts an email to a login name before it is sent. The limit is three per hour, whether or not
  /// the name is registered. Returns `Reply.wait`.
  case bookMail(ShortHash)
  /// Marks the notification emails for all audit records up to this number as sent or unnecessary.
  case noteMailed(UInt64)
  /// Sets the public notice, or removes it with `nil`.
  case setNotice(VenueNotice?)
  /// Selects the cluster secret that nodes encrypt with from now on.
  case setSecret(SecretName)
  case reseal(Reseal)
}

/// An attempt to authenticate with a password or code.
public struct BookAttempt: Hashable, Sendable {
  /// The rate limit key: a login name, or a known device of that login.
  public var subject: ShortHash
  /// The session in which a code is tried, or `.edge` for a login. Five wrong codes end the
  /// session.
  public var session: KeyID

  /// The number of failed attempts after which a login has to wait, or a session ends.
  public static let triesPerWait: UInt32 = 5

  /// Creates a login attempt.
  public init(subject: ShortHash) {
    self.subject = subject
    session = .edge
  }

  /// Creates a code attempt within a session.
  public init(session: KeyID) {
    subject = Self.subject(of: session)
    self.session = session
  }

  /// Returns the rate limit key for a session's attempts.
  public static func subject(of session: KeyID) -> ShortHash {
    ShortHash(bits: UInt128(session.value))
  }
}

/// Adds a user.
public struct AddPerson: Hashable, Sendable {
  /// The account that the new user owns.
  public enum Owner: Hashable, Sendable {
    /// No account, for an operator or service.
    case none
    /// A new account, named `c` followed by the user id.
    case newAccount
    /// An existing account that has no owner yet.
    case account(AccountID)
  }

  public var owner: Owner
  /// The initial state: `invited`, `pending` or `active`.
  public var state: PersonState
  public var roles: Roles
  public var level: UInt8
  /// The cluster secret that protects `name` and `secrets`.
  public var secret: SecretName
  public var name: ShortHash
  public var secrets: PersonSecrets
  /// The profile, encrypted with the user's key.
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

/// Changes a user's credentials. Sent by the user with a proof, or by a node for the holder of a
/// valid link.
public struct SetCredentials: Hashable, Sendable {
  /// The credential to change.
  public enum Change: Hashable, Sendable {
    /// All secrets, with a new password. An invited user becomes active and may also set a second
    /// factor.
    case password(PersonSecrets)
    /// All secrets, with a new second factor and recovery codes, or with the factor removed.
    case factor(PersonSecrets)
    /// All secrets, with new recovery codes.
    case codes(PersonSecrets)
    /// A new login name and the profile that contains it. `before` is the old name, encrypted for
    /// the audit log.
    case name(ShortHash, profile: [UInt8], before: [UInt8])
  }

  public var person: PersonID
  /// The expected `Person.version`. A mismatch is rejected, so concurrent changes are not
  /// overwritten.
  public var version: UInt32
  /// The cluster secret that protects the values in `change`.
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

/// Opens a session. A node sends this after verifying a login.
public struct OpenSession: Hashable, Sendable {
  public var person: PersonID
  public var proof: Proof
  public var scope: SessionScope
  public var token: ShortHash
  /// The IP address and client software, encrypted with the user's key for the audit log.
  public var device: [UInt8]
  /// The `BookAttempt.subject` whose failed attempts are cleared.
  public var subject: ShortHash
  /// The browser's previous session, which is ended, or `.edge` if there is none.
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

/// Ends a user's sessions.
public struct EndSessions: Hashable, Sendable {
  /// The sessions to end.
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

/// Changes one attribute of a user. Sent by an operator, or by customers to lock or close
/// themselves.
public struct SetPerson: Hashable, Sendable {
  /// The attribute to change.
  public enum Change: Hashable, Sendable {
    case state(PersonState)
    case roles(Roles)
    /// Sets the verification level. `ends` is `Person.levelEnds`.
    case level(UInt8, ends: UInt16 = 0)
    /// Blocks withdrawals until this time, replacing any current hold, even a longer one.
    case heldUntil(Int64)
    case isWatched(Bool)
    /// `true` schedules a lost second factor for removal a day later; `false` cancels the removal.
    case factorEnds(Bool)
  }

  public var person: PersonID
  public var change: Change
  /// The reason for the audit log: 0 to 128 printable ASCII characters.
  public var note: String

  public init(person: PersonID, change: Change, note: String = "") {
    self.person = person
    self.change = change
    self.note = note
  }
}

/// The exchange's policy for sign-up, authentication, approvals and retention.
public struct PeoplePolicy: Hashable, Sendable {
  /// Whether customers can register themselves.
  public enum SignUp: UInt8, Sendable, CaseIterable {
    case off = 0
    /// An operator must approve each sign-up.
    case approval = 1
    case open = 2
  }

  public var signUp: SignUp
  /// Whether every customer must have a second factor.
  public var requiresFactor: Bool
  /// Whether operators must use personal logins. If set, the admin token keeps only the privileges
  /// that `Privilege` grants it.
  public var requiresPeople: Bool
  /// The number of additional operators, 0 to 2, who must approve sensitive actions (see
  /// `Privilege`).
  public var others: UInt8
  /// The delay before a new payee becomes usable, from 0 to 168 hours.
  public var newAddressHours: UInt16
  /// The retention period in days for closed customers' data. The data cannot be erased earlier,
  /// and is erased automatically afterwards. 0 keeps it until it is erased manually.
  public var keepDays: UInt16
  /// The retention period of the audit log in days, or 0 to keep records forever.
  public var auditDays: UInt16
  /// The maximum total number of funds movements. Every node keeps each movement's id in memory.
  public var movementsMax: UInt32

  /// The shortest audit log retention. Emails and proposals refer to records that are days old.
  public static let auditDaysMin: UInt16 = 30
  /// The valid range of `movementsMax`.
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
