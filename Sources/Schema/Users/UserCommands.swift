// UserCommands: the bodies of the commands in `UserCommand`, and authentication proofs.
//
// Tags are replicated: add new ones, but never renumber.
// Not here: the policy (UserPolicy), execution and authorisation (Engine/Users).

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
    /// A recovery code, identified by its index in `UserSecrets.codes`.
    case recovery(UInt8)
    /// A passkey's signature. Needs `Behaviour.passkeys`.
    case passkey(PasskeyProof)
  }

  /// The `User.version` at verification. The proof is rejected if the version has since changed.
  public var version: UInt32
  public var factor: Factor

  public init(version: UInt32, factor: Factor) {
    self.version = version
    self.factor = factor
  }

  /// The lowest behaviour version at which the proof may enter the log.
  var behaviour: UInt32 {
    guard case .passkey(let signed) = factor else { return Behaviour.users }
    return signed.isUserVerified ? Behaviour.verifiedPasskeys : Behaviour.passkeys
  }
}

extension Proof: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(version: c.field(v?.version), factor: c.field(v?.factor))
  }
}

extension Proof.Factor: BinaryCodable {
  private enum Tag: UInt8 {
    case password = 0
    case step = 1
    case recovery = 2
    case passkey = 3
    /// `passkey` in layout version 2.
    case verifiedPasskey = 4
  }

  func encode(into w: inout ByteWriter) {
    switch self {
    case .password: w.tagged(Tag.password)
    case .step(let step): w.tagged(Tag.step, step)
    case .recovery(let index): w.tagged(Tag.recovery, index)
    case .passkey(let proof):
      w.tagged(proof.isUserVerified ? Tag.verifiedPasskey : .passkey, proof)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    switch try r.tag("proof") as Tag {
    case .password: .password
    case .step: try .step(r.read())
    case .recovery: try .recovery(r.read())
    case .passkey: try .passkey(r.read())
    case .verifiedPasskey: try .passkey(.decode(&r, version: 2))
    }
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

extension ProvenCommand: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    let proof = try c.field(v?.proof)
    let device = try c.bytes(v?.device, limit: AuditNote.sealedMax)
    return Self(proof: proof, command: try c.field(v?.command), device: device)
  }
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

extension BookAttempt: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var attempt = try Self(subject: c.field(v?.subject))
    attempt.session = try c.field(v?.session)
    return attempt
  }
}

/// Adds a user.
public struct AddUser: Hashable, Sendable {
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
  public var state: User.State
  public var roles: Roles
  public var level: UInt8
  /// The cluster secret that protects `name` and `secrets`.
  public var secret: SecretName
  public var name: ShortHash
  public var secrets: UserSecrets
  /// The profile, encrypted with the user's key.
  public var profile: [UInt8]

  public init(
    owner: Owner, state: User.State, roles: Roles, level: UInt8, secret: SecretName = .first,
    name: ShortHash, secrets: UserSecrets, profile: [UInt8]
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

extension AddUser: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      owner: c.field(v?.owner), state: c.tag(v?.state, "user state"), roles: c.field(v?.roles),
      level: c.field(v?.level), secret: c.field(v?.secret), name: c.field(v?.name),
      secrets: c.field(v?.secrets), profile: c.bytes(v?.profile, limit: UserSecrets.profileMax))
  }
}

extension AddUser.Owner: BinaryCodable {
  private enum Tag: UInt8 {
    case none = 0
    case newAccount = 1
    case account = 2
  }

  func encode(into w: inout ByteWriter) {
    switch self {
    case .none: w.tagged(Tag.none)
    case .newAccount: w.tagged(Tag.newAccount)
    case .account(let account): w.tagged(Tag.account, account)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    switch try r.tag("owner") as Tag {
    case .none: .none
    case .newAccount: .newAccount
    case .account: try .account(r.read())
    }
  }
}

/// Adds a service together with its session, so that one proposal covers both.
///
/// The session id is derived from the audit record of the request, or of the proposal if there is one.
/// The requester can therefore receive the token at once, although it works only after the command has
/// run.
public struct AddService: Hashable, Sendable {
  /// An active user with one service role and no account.
  public var user: AddUser
  /// The hash of the service's session token (`Session.token`).
  public var token: ShortHash
  /// The IP ranges that the token is restricted to, shown to approvers. Empty if it is unrestricted.
  public var addresses: [AddressRange]
  /// The same ranges, encrypted like `OpenSession.device`.
  public var device: [UInt8]

  public init(user: AddUser, token: ShortHash, addresses: [AddressRange], device: [UInt8]) {
    self.user = user
    self.token = token
    self.addresses = addresses
    self.device = device
  }
}

extension AddService: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      user: c.field(v?.user), token: c.field(v?.token),
      addresses: c.list(v?.addresses, countMax: KeyTerms.rangesMax),
      device: c.bytes(v?.device, limit: AuditNote.sealedMax))
  }
}

/// Changes a user's credentials. Sent by the user with a proof, or by a node for the holder of a
/// valid link.
public struct SetCredentials: Hashable, Sendable {
  /// The credential to change.
  public enum Change: Hashable, Sendable {
    /// Sets a new password. The value holds all of the user's secrets. An invited user becomes
    /// active and may also set a second factor.
    case password(UserSecrets)
    /// Sets a new authenticator app and recovery codes, or removes the app. The value holds all of
    /// the user's secrets.
    case factor(UserSecrets)
    /// Sets new recovery codes. The value holds all of the user's secrets.
    case codes(UserSecrets)
    /// A new login name and the profile that contains it. `before` is the old name, encrypted for
    /// the audit log.
    case name(ShortHash, profile: [UInt8], before: [UInt8])
    /// Adds a passkey. The first value holds all of the user's other secrets. Needs `Behaviour.passkeys`.
    case addPasskey(UserSecrets, NewPasskey)
    /// Removes a passkey. The first value holds all of the user's other secrets. Needs `Behaviour.passkeys`.
    case removePasskey(UserSecrets, number: UInt32)
  }

  public var user: UserID
  /// The expected `User.version`. A mismatch is rejected, so concurrent changes are not
  /// overwritten.
  public var version: UInt32
  /// The cluster secret that protects the values in `change`.
  public var secret: SecretName
  public var change: Change
  /// The time step of the code that confirmed a new second factor, or 0. It prevents reuse of that
  /// code. Requires `Behaviour.accountRecovery`.
  public var confirmedStep: Int64 = 0

  public init(
    user: UserID, version: UInt32, secret: SecretName = .first, change: Change
  ) {
    self.secret = secret
    self.user = user
    self.version = version
    self.change = change
  }

  /// The lowest behaviour version at which the command may enter the log.
  var behaviour: UInt32 {
    switch change {
    case .addPasskey(_, let new) where new.isUserVerified: Behaviour.verifiedPasskeys
    case .addPasskey, .removePasskey: Behaviour.passkeys
    case .password, .factor, .codes, .name:
      confirmedStep == 0 ? Behaviour.users : Behaviour.accountRecovery
    }
  }
}

extension SetCredentials: Record {
  var layoutVersion: UInt16 { confirmedStep == 0 ? 1 : 2 }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var set = try Self(
      user: c.field(v?.user), version: c.field(v?.version), secret: c.field(v?.secret),
      change: c.field(v?.change))
    if c.version >= 2 {
      set.confirmedStep = try c.field(v?.confirmedStep)
      try c.check(set.confirmedStep > 0, "confirmed time step")
    }
    return set
  }
}

extension SetCredentials.Change: BinaryCodable {
  private enum Tag: UInt8 {
    case password = 1
    case factor = 2
    case codes = 3
    case name = 4
    case addPasskey = 5
    case removePasskey = 6
    /// `addPasskey` with the passkey in layout version 2.
    case addVerifiedPasskey = 7
  }

  func encode(into w: inout ByteWriter) {
    switch self {
    case .password(let secrets): w.tagged(Tag.password, secrets)
    case .factor(let secrets): w.tagged(Tag.factor, secrets)
    case .codes(let secrets): w.tagged(Tag.codes, secrets)
    case .name(let name, let profile, let before):
      w.tagged(Tag.name, name)
      w.blob16(clamping: profile)
      w.blob16(clamping: before)
    case .addPasskey(let secrets, let new):
      w.tagged(new.isUserVerified ? Tag.addVerifiedPasskey : .addPasskey, secrets, new)
    case .removePasskey(let secrets, let number): w.tagged(Tag.removePasskey, secrets, number)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    switch try r.tag("credentials") as Tag {
    case .password: try .password(r.read())
    case .factor: try .factor(r.read())
    case .codes: try .codes(r.read())
    case .name:
      try .name(
        r.read(), profile: r.blob16(limit: UserSecrets.profileMax),
        before: r.blob16(limit: AuditNote.sealedMax))
    case .addPasskey: try .addPasskey(r.read(), r.read())
    case .addVerifiedPasskey: try .addPasskey(r.read(), .decode(&r, version: 2))
    case .removePasskey: try .removePasskey(r.read(), number: r.read())
    }
  }
}

/// Opens a session. A node sends this after verifying a login.
public struct OpenSession: Hashable, Sendable {
  public var user: UserID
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
    user: UserID, proof: Proof, scope: SessionScope, token: ShortHash, device: [UInt8],
    subject: ShortHash, replaced: KeyID = .edge
  ) {
    self.user = user
    self.proof = proof
    self.scope = scope
    self.token = token
    self.device = device
    self.subject = subject
    self.replaced = replaced
  }
}

extension OpenSession: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      user: c.field(v?.user), proof: c.field(v?.proof), scope: c.tag(v?.scope, "session scope"),
      token: c.field(v?.token), device: c.bytes(v?.device, limit: AuditNote.sealedMax),
      subject: c.field(v?.subject), replaced: c.field(v?.replaced))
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

  public var user: UserID
  public var which: Which

  public init(user: UserID, which: Which) {
    self.user = user
    self.which = which
  }
}

extension EndSessions: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(user: c.field(v?.user), which: c.field(v?.which))
  }
}

extension EndSessions.Which: BinaryCodable {
  private enum Tag: UInt8 {
    case all = 0
    case one = 1
    case allBut = 2
  }

  func encode(into w: inout ByteWriter) {
    switch self {
    case .all: w.tagged(Tag.all)
    case .one(let session): w.tagged(Tag.one, session)
    case .allBut(let session): w.tagged(Tag.allBut, session)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    switch try r.tag("sessions") as Tag {
    case .all: .all
    case .one: try .one(r.read())
    case .allBut: try .allBut(r.read())
    }
  }
}

/// Changes one attribute of a user. Sent by an operator, or by customers to lock or close
/// themselves.
public struct SetUser: Hashable, Sendable {
  /// The attribute to change.
  public enum Change: Hashable, Sendable {
    case state(User.State)
    case roles(Roles)
    /// Sets the verification level. `ends` is `User.levelEnds`.
    case level(UInt8, ends: UInt16 = 0)
    /// Blocks withdrawals until this time, replacing any current hold, even a longer one.
    case heldUntil(Int64)
    case isWatched(Bool)
    /// `true` schedules a lost second factor for removal a day later; `false` cancels the removal.
    case factorEnds(Bool)
  }

  public var user: UserID
  public var change: Change
  /// The reason for the audit log, of at most 128 bytes. Below `Behaviour.readableAudit`, it must be printable ASCII
  /// without spaces.
  public var note: String

  /// The hash of the balances that a customer gives up to close the account, or `.none`. If any balance has changed,
  /// the command is rejected. Requires `Behaviour.forfeits`.
  package var forfeited = ShortHash.none

  public init(user: UserID, change: Change, note: String = "") {
    self.user = user
    self.change = change
    self.note = note
  }
}

extension SetUser: Record {
  var layoutVersion: UInt16 { forfeited == .none ? 1 : 2 }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var set = try Self(
      user: c.field(v?.user), change: c.field(v?.change),
      note: c.text(v?.note, limit: Limit.address))
    if c.version >= 2 {
      set.forfeited = try c.field(v?.forfeited)
      try c.check(set.forfeited != .none, "forfeited balances")
    }
    return set
  }
}

extension SetUser.Change: BinaryCodable {
  private enum Tag: UInt8 {
    case state = 1
    case roles = 2
    case level = 3
    case heldUntil = 4
    case isWatched = 5
    case factorEnds = 6
  }

  func encode(into w: inout ByteWriter) {
    switch self {
    case .state(let state): w.tagged(Tag.state, state.rawValue)
    case .roles(let roles): w.tagged(Tag.roles, roles)
    case .level(let level, let ends): w.tagged(Tag.level, level, ends)
    case .heldUntil(let time): w.tagged(Tag.heldUntil, time)
    case .isWatched(let isWatched): w.tagged(Tag.isWatched, isWatched)
    case .factorEnds(let ends): w.tagged(Tag.factorEnds, ends)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    switch try r.tag("user change") as Tag {
    case .state: try .state(r.tag("user state"))
    case .roles: try .roles(r.read())
    case .level: try .level(r.read(), ends: r.read())
    case .heldUntil: try .heldUntil(r.read())
    case .isWatched: try .isWatched(r.read())
    case .factorEnds: try .factorEnds(r.read())
    }
  }
}
