// LoginFlow: logs in customers and operators.
//
// The steps are: acquire a hashing slot, record the attempt in the log, look up the user, verify
// the password, verify the code or passkey, and open the session. `apply` consumes it. Recording
// attempts provides brute-force protection: repeated failures cause a temporary lockout.
// Invariant: an unknown name goes through the same steps and gets the same response as a wrong
// password.
// Not here: cookies and bearer tokens (CustomerService, Admin), delays between attempts (Engine).

import Market
import Schema
import Support

/// Authenticates users. Safe to share; its only state is the concurrency limit.
public struct LoginFlow: Sendable {
  public let vault: Vault
  public let slots: LoginConcurrencyLimit

  public init(vault: Vault, slots: LoginConcurrencyLimit = LoginConcurrencyLimit()) {
    self.vault = vault
    self.slots = slots
  }

  /// A login request.
  public struct Entry: Sendable {
    public var name: LoginName
    public var password: String
    public var code: LoginCode?
    public var scope: SessionScope
    public var device: Device
    /// The browser's device cookie, if any.
    public var deviceCookie: String?
    /// The browser's previous session, if any.
    public var before: SessionToken?
    /// Replaces the password in a login through the OpenID Connect provider.
    public var identity: IdentityProof?
    /// With `identity`: see `OpenIDAttempt.authenticatedAt`.
    package var authenticatedAt: Int64 = 0
    /// The request, if a passkey may replace the code.
    public var passkey: PasskeyRequest?

    public init(
      name: LoginName, password: String, code: LoginCode?, scope: SessionScope, device: Device
    ) {
      self.name = name
      self.password = password
      self.code = code
      self.scope = scope
      self.device = device
    }
  }

  /// A session that was just opened.
  public struct Opened: Sendable {
    public var user: User
    public var token: SessionToken
    /// The session's absolute expiry, in microseconds.
    public var end: Int64
    /// The new device cookie.
    package var device: DeviceCookie
  }

  /// Logs in, and responds with the result of `render`.
  public func login(
    _ entry: Entry, at time: Int64, render: @escaping @Sendable (Opened) -> Response
  ) -> Action {
    let steps = UserSteps(time: time)
    let device = entry.deviceCookie.flatMap { DeviceCookie($0, for: entry.name, vault) }
    guard device != nil || slots.admitsStranger(at: time),
      let slot = slots.take(isKnown: device != nil)
    else { return UserSteps.fail(.busy) }
    var entry = entry
    // Operators' clients keep no device cookie.
    entry.device.isNew = device == nil && entry.scope == .customer
    let name = vault.hash(of: entry.name)
    let subject = device?.subject ?? (entry.scope == .customer ? name : name.ofOperator)
    return steps.book(BookAttempt(subject: subject)) { [entry] in
      steps.readState { model in
        let directory = model.catalog.directory
        let found = vault.user(named: entry.name, in: directory)
        let user = found.flatMap { Self.belongs($0, entry.scope) ? $0 : nil }
        let secrets = try model.secrets(of: user?.id ?? .nobody)
        let verifier = secrets.flatMap { PasswordVerifier(stored: $0.verifier) }
        let job = PasswordJob(entry.password, against: verifier ?? .placeholder, slot)
        let before = Self.previousSession(entry, in: directory)
        let passkeys = try user.flatMap {
          try self.passkeys(entry.passkey, of: $0, model, at: time)
        }
        return steps.hash(job) { hash in
          guard let user, let secrets, let verifier, verifier.matches(hash, vault) else {
            if device == nil { slots.noteFailure(at: time) }
            return UserSteps.fail(.wrong)
          }
          return admit(
            user, secrets, passkeys, entry, subject: subject, replaced: before, steps, render)
        }
      }
    }
  }

  /// Logs in a customer whom the OpenID Connect provider has authenticated. A code shares the lockout of password
  /// logins, so the provider gives no further guesses at it.
  package func login(
    _ entry: Entry, as user: User, _ secrets: UserSecrets, _ passkeys: PasskeyCheck,
    in directory: Directory,
    at time: Int64, render: @escaping @Sendable (Opened) -> Response
  ) -> Action {
    let steps = UserSteps(time: time)
    let device = entry.deviceCookie.flatMap { DeviceCookie($0, for: entry.name, vault) }
    var entry = entry
    entry.device.isNew = device == nil
    let subject = device?.subject ?? vault.hash(of: entry.name)
    let before = Self.previousSession(entry, in: directory)
    // Without a code there is no secret to guess, so a stranger's wrong passwords must not block the login.
    guard user.needsCode(at: time) else {
      return admit(
        user, secrets, passkeys, entry, subject: subject, replaced: before, steps, render)
    }
    guard let slot = slots.take(isKnown: device != nil) else { return UserSteps.fail(.busy) }
    return steps.book(BookAttempt(subject: subject)) { [entry] in
      withExtendedLifetime(slot) {
        admit(user, secrets, passkeys, entry, subject: subject, replaced: before, steps, render)
      }
    }
  }

  private func passkeys(
    _ request: PasskeyRequest?, of user: User, _ model: ReadModel, at time: Int64
  ) throws -> PasskeyCheck? {
    try request.map { try PasskeyCheck($0, of: user, model, vault, at: time) }
  }

  /// Returns the session that the login replaces, or `.edge`.
  private static func previousSession(_ entry: Entry, in directory: Directory) -> KeyID {
    guard let token = entry.before, let session = directory.session(token.session),
      token.matches(session)
    else { return .edge }
    return session.id
  }

  /// Checks the user's state and second factor, and opens the session.
  private func admit(
    _ user: User, _ secrets: UserSecrets, _ passkeys: PasskeyCheck?, _ entry: Entry,
    subject: ShortHash, replaced: KeyID,
    _ steps: UserSteps, _ render: @escaping @Sendable (Opened) -> Response
  ) -> Action {
    guard user.state == .active || user.state == .pending else {
      return UserSteps.fail(user.state == .locked ? .locked : .wrong)
    }
    do throws(UserError) {
      let proof = try proof(entry.code, or: passkeys, of: user, secrets, at: steps.time)
      return open(
        user, secrets, proof, entry, subject: subject, replaced: replaced, steps, render)
    } catch {
      guard error == .wrong else { return UserSteps.fail(error) }
      return recordWrongCode(user, secrets, entry, steps)
    }
  }

  private static func belongs(_ user: User, _ scope: SessionScope) -> Bool {
    user.isOperator == (scope != .customer)
  }

  /// Verifies the second factor, if the user has one, and returns the proof.
  ///
  /// - Throws: `.code` or `.challenge` if it is missing, `.wrong` if it is incorrect, `.used` if it was used.
  public func proof(
    _ code: LoginCode?, or passkeys: PasskeyCheck? = nil, of user: User, _ secrets: UserSecrets,
    at time: Int64
  ) throws(UserError) -> Proof {
    guard user.needsCode(at: time) else {
      return Proof(version: user.version, factor: .password)
    }
    switch code {
    case nil:
      guard let passkeys else { throw .code }
      return try passkeys.proof()
    case .digits(let digits):
      guard let secret = vault.personalData.open(secrets.factor),
        let step = TOTP(secret: secret).step(of: digits, at: time)
      else { throw .wrong }
      guard step > user.lastStep else { throw .used }
      return Proof(version: user.version, factor: .step(step))
    case .recovery(let text):
      guard let index = RecoveryCodes.index(of: text, in: secrets.codes) else {
        throw .wrong
      }
      guard user.codesLeft >> index & 1 == 1 else { throw .used }
      return Proof(version: user.version, factor: .recovery(index))
    }
  }

  /// Rejects a request that lacks a second factor, with a challenge if the user has a passkey. This does not count
  /// as an attempt.
  public func requireFactor(of id: UserID, _ request: PasskeyRequest, _ steps: UserSteps) -> Action
  {
    steps.readState { [vault] model in
      guard let user = model.catalog.directory.user(id) else { throw UserError.login }
      throw try PasskeyCheck(request, of: user, model, vault, at: steps.time).missingFactor
    }
  }

  /// Continues with `then` if a logged-in user has entered their password.
  package func compare(
    _ password: String, _ secrets: UserSecrets, _ slot: LoginSlot, in session: KeyID,
    _ steps: UserSteps, then: @escaping @Sendable () -> Action
  ) throws(UserError) -> Action {
    guard let verifier = PasswordVerifier(stored: secrets.verifier) else { throw .outdated }
    return steps.hash(PasswordJob(password, against: verifier, slot)) { [vault] hash in
      verifier.matches(hash, vault) ? then() : steps.fail(.wrong, in: session)
    }
  }

  /// Opens a session for an authenticated user.
  package func open(
    _ user: User, _ secrets: UserSecrets, _ proof: Proof, _ entry: Entry, subject: ShortHash,
    replaced: KeyID, _ steps: UserSteps, _ response: @escaping @Sendable (Opened) -> Response
  ) -> Action {
    guard let seal = PersonalDataCipher(secrets, vault) else { return UserSteps.fail(.state()) }
    // A second factor shows that the customer is present, whatever the provider reports.
    let authenticatedAt = proof.factor == .password ? entry.authenticatedAt : steps.time
    let secret =
      entry.identity == nil
      ? SessionToken.generateSecret()
      : SessionToken.generateSecret(authenticatedAt: authenticatedAt)
    let command = OpenSession(
      user: user.id, proof: proof, scope: entry.scope, token: SessionToken.hash(of: secret),
      device: seal.seal(entry.device), subject: subject, replaced: replaced)
    let open: UserCommand =
      entry.identity.map { .identity(.logIn(command, $0)) } ?? .openSession(command)
    let refused: @Sendable (Rejection) -> Action? = {
      let isSpent = entry.identity != nil && ($0 == .proofOutdated || $0 == .userUnknown)
      return isSpent ? UserSteps.fail(.openID(.expired)) : nil
    }
    return steps.submit(.users(open), as: .edge, refused: refused) { reply, stamp in
      guard case .key(let id) = reply else { return UserSteps.fail(.unclear) }
      return .respond(
        response(
          Opened(
            user: user, token: SessionToken(session: id, secret: secret),
            end: entry.scope.life.map { stamp + $0.most } ?? .max,
            device: DeviceCookie(for: entry.name, vault))))
    }
  }

  /// Records a correct password or identity with a wrong code, so that the user is warned.
  private func recordWrongCode(
    _ user: User, _ secrets: UserSecrets, _ entry: Entry, _ steps: UserSteps
  ) -> Action {
    let note = AuditNote(
      subject: user.id, action: "login.code", details: entry.identity == nil ? "" : "via=openid",
      sealed: PersonalDataCipher(secrets, vault)?.seal(entry.device) ?? [])
    return steps.submit(.users(.note(note)), as: .edge) { _, _ in UserSteps.fail(.wrong) }
  }
}
