// CustomerCall+Credentials: lets users change their password, second factors (2FA, MFA) and recovery
// codes.
//
// Invariants: each change requires fresh authentication and ends all other sessions; a new second
// factor takes effect only after a code confirms it.
// Not here: the resulting withdrawal holds (Engine).

import Gateway
import Market
import Schema
import Wire

/// The credentials with which a logged-in user re-authenticates.
struct ProofFields: Sendable {
  var password: String?
  var code: LoginCode?

  init(_ fields: inout CustomerFields) throws(UserError) {
    password = try fields.optionalText("password")
    code = try fields.code()
  }

  init(password: String?, code: LoginCode?) {
    self.password = password
    self.code = code
  }
}

extension CustomerCall {
  /// Records an attempt, verifies the credentials, and continues with a single-use proof.
  ///
  /// For a customer without a password, a recent authentication by the provider replaces it.
  ///
  /// - Parameters:
  ///   - needsPassword: require the password even if the user has a second factor.
  ///   - needsVerification: see `PasskeyRequest.needsVerification`.
  func prove(
    _ sent: ProofFields, _ caller: AuthenticatedUser, needsPassword: Bool = false,
    needsVerification: Bool = false,
    then: @escaping @Sendable (Proof, User, UserSecrets) throws(UserError) -> Action
  ) throws(UserError) -> Action {
    // A missing field does not count as an attempt.
    let needsCode = caller.user.needsCode(at: time)
    if needsPassword || !needsCode, !caller.user.hasPassword { try requireFreshLogin(caller) }
    let request = passkeyRequest(in: caller.session.id, needsVerification: needsVerification)
    if needsCode, sent.code == nil, !request.isSigned {
      return api.flow.requireFactor(of: caller.user.id, request, steps)
    }
    let needsPassword = (needsPassword || !needsCode) && caller.user.hasPassword
    if needsPassword, sent.password == nil { throw .password }
    guard let slot = api.flow.slots.take(isKnown: true) else { throw .busy }
    return steps.book(BookAttempt(session: caller.session.id)) { [self] in
      steps.readState { model in
        guard let user = model.catalog.directory.user(caller.user.id),
          user.version == caller.user.version, let secrets = try model.secrets(of: user.id)
        else { throw UserError.outdated }
        let passkeys = try PasskeyCheck(request, of: user, model, vault, at: time)
        let proceed: @Sendable () -> Action = {
          do throws(UserError) {
            return try then(
              try api.flow.proof(sent.code, or: passkeys, of: user, secrets, at: time), user,
              secrets)
          } catch {
            guard error == .wrong || error == .used else { return UserSteps.fail(error) }
            return steps.fail(error, in: caller.session.id)
          }
        }
        guard needsPassword else { return proceed() }
        return try api.flow.compare(
          sent.password ?? "", secrets, slot, in: caller.session.id, steps, then: proceed)
      }
    }
  }

  /// Wraps a command with its proof, and with the device for notifications.
  func proven(_ command: Command, _ proof: Proof, _ secrets: UserSecrets) -> Command {
    .proven(
      ProvenCommand(
        proof: proof, command: command,
        device: PersonalDataCipher(secrets, vault)?.seal(device) ?? []))
  }

  private func change(
    _ change: SetCredentials.Change, _ proof: Proof, _ secrets: UserSecrets,
    _ caller: AuthenticatedUser
  ) -> Action {
    let set = SetCredentials(
      user: caller.user.id, version: proof.version, change: change, vault)
    return write(proven(.users(.setCredentials(set)), proof, secrets), caller) { _ in Self.done }
  }

  // MARK: Password

  /// Changes the password: `{current, new, code?}` -> `{}`. The first password needs no `current`.
  func setPassword(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let (sent, new) = try CustomerFields.read(request.body) { fields throws(UserError) in
      let current: String? =
        try caller.user.hasPassword ? fields.text("current") : fields.optionalText("current")
      return (ProofFields(password: current, code: try fields.code()), try fields.text("new"))
    }
    return steps.readState { [self] model in
      let name = LoginName(try profile(of: caller.user, model).login)
      if let violation = PasswordRules.violation(to: new, of: name) {
        throw UserError.input(.password(violation, field: "new"))
      }
      return try prove(sent, caller, needsPassword: true) {
        [self] proof, user, secrets throws(UserError) in
        guard let slot = api.flow.slots.take(isKnown: true) else { throw .busy }
        let job = PasswordJob.fresh(new, slot)
        return steps.hash(job) { hash in
          let verifier = PasswordVerifier(job, hash: hash, vault)
          let new = secrets.with(verifier, of: user, at: time)
          return change(.password(new), proof, new, caller)
        }
      }
    }
  }

  // MARK: Authenticator app

  /// Starts setting up a second factor: `{password, code?}` -> `{secret, uri, qr, setup}`. Nothing
  /// is stored yet: `setup` holds the encrypted secret until the client confirms it with a code.
  func beginFactor(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let sent = try CustomerFields.read(request.body, ProofFields.init)
    return try prove(sent, caller, needsPassword: true, needsVerification: true) {
      [self] proof, user, secrets throws(UserError) in
      let note = AuditNote(subject: user.id, action: "person.factorSetup", details: "")
      return steps.submit(proven(.users(.note(note)), proof, secrets), as: caller.session.id) {
        [self] _, _ in showNewFactor(caller, version: proof.version)
      }
    }
  }

  /// Generates a second factor that can be confirmed while the credentials are at `version`.
  private func showNewFactor(_ caller: AuthenticatedUser, version: UInt32) -> Action {
    let factor = TOTP.generate()
    let setup = FactorSetup(
      session: caller.session.id, version: version, end: time + FactorSetup.life,
      secret: factor.secret)
    return read(caller) { [self] model, user in
      let login = try profile(of: user, model).login
      let uri = factor.uri(venue: api.venue, name: login)
      return .json(capacity: 4096) {
        $0.object {
          $0.field("secret", factor.text)
          $0.field("uri", uri)
          $0.key("qr")
          $0.array { json in for row in QRCode(uri)?.rows ?? [] { json.string(row) } }
          $0.field("setup", setup.text(vault))
        }
      }
    }
  }

  /// Confirms and enables the new second factor: `{setup, code}` -> `{recoveryCodes}`. The codes
  /// are shown only once.
  func confirmFactor(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let (text, code) = try CustomerFields.read(request.body) { fields throws(UserError) in
      (try fields.text("setup"), try fields.code())
    }
    guard let setup = FactorSetup(text, vault), setup.session == caller.session.id,
      time < setup.end
    else { throw .link }
    guard case .digits(let digits) = code else { throw .code }
    return steps.book(BookAttempt(session: caller.session.id)) { [self] in
      guard let step = TOTP(secret: setup.secret).step(of: digits, at: time) else {
        return steps.fail(.wrong, in: caller.session.id)
      }
      let proof = Proof(version: setup.version, factor: .password)
      return replace(caller, proof, confirmedStep: step) { secrets, codes in
        secrets.factor = vault.personalData.seal(setup.secret)
        secrets.codes = codes.hashes
        return .factor(secrets)
      }
    }
  }

  /// Removes the authenticator app: `{password, code}` -> `{}`. The recovery codes stay only if a passkey does.
  func endFactor(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let sent = try CustomerFields.read(request.body, ProofFields.init)
    return readState(caller) { [self] model, user in
      guard user.version == caller.user.version else { throw UserError.outdated }
      guard try model.secrets(of: user.id)?.factor.isEmpty == false else {
        throw UserError.state(.noApp)
      }
      let isLast = try StoredPasskeys(of: user, model, vault, at: time).count == 0
      if isLast, model.catalog.directory.policy.requiresFactor { throw UserError.lastFactor }
      return try prove(sent, caller, needsPassword: true) {
        [self] proof, _, secrets throws(UserError) in
        var secrets = secrets
        secrets.factor = []
        if isLast { secrets.codes = [] }
        return change(.factor(secrets), proof, secrets, caller)
      }
    }
  }

  /// Replaces the recovery codes with new ones: `{password, code}` -> `{recoveryCodes}`.
  func regenerateRecoveryCodes(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let sent = try CustomerFields.read(request.body, ProofFields.init)
    guard caller.user.needsCode(at: time) else { throw .state(.factor) }
    return try prove(sent, caller, needsPassword: true, needsVerification: true) {
      [self] proof, _, _ throws(UserError) in
      replace(caller, proof) { secrets, codes in
        secrets.codes = codes.hashes
        return .codes(secrets)
      }
    }
  }

  /// Generates recovery codes, stores them through `change`, and returns them.
  private func replace(
    _ caller: AuthenticatedUser, _ proof: Proof, confirmedStep: Int64 = 0,
    _ change: @escaping @Sendable (inout UserSecrets, RecoveryCodes) -> SetCredentials.Change
  ) -> Action {
    steps.readState { [self] model in
      guard var secrets = try model.secrets(of: caller.user.id) else {
        throw UserError.outdated
      }
      let codes = RecoveryCodes.generate()
      var set = SetCredentials(
        user: caller.user.id, version: proof.version, change: change(&secrets, codes), vault)
      set.confirmedStep = confirmedStep
      let command = proven(.users(.setCredentials(set)), proof, secrets)
      let response = Response.json {
        $0.object {
          $0.key("recoveryCodes")
          $0.array { json in for text in codes.texts { json.string(text) } }
        }
      }
      return write(command, caller, showing: response) { model, _ in
        try model.secrets(of: caller.user.id)?.codes == codes.hashes
      }
    }
  }
}

/// An unconfirmed second factor, encrypted and bound to the requesting session.
private struct FactorSetup {
  /// The time allowed for confirming the setup: ten minutes, in microseconds.
  static let life: Int64 = 600_000_000
  /// Unused bytes of the format, which nodes of two releases share during an upgrade.
  private static let padding = [UInt8](repeating: 0, count: 9)

  var session: KeyID
  /// The `User.version` when the setup began.
  var version: UInt32
  var end: Int64
  var secret: [UInt8]

  init(session: KeyID, version: UInt32, end: Int64, secret: [UInt8]) {
    self.session = session
    self.version = version
    self.end = end
    self.secret = secret
  }

  func text(_ vault: Vault) -> String {
    var w = ByteWriter(capacity: 64)
    w.u64(session.value)
    w.u32(version)
    w.raw(Self.padding)
    w.i64(end)
    w.raw(secret)
    return Base64URL.encode(vault.personalData.seal(w.bytes))
  }

  init?(_ text: String, _ vault: Vault) {
    guard let sealed = Base64URL.decode(text), let bytes = vault.personalData.open(sealed) else {
      return nil
    }
    var r = ByteReader(bytes)
    guard let session = try? r.u64(), let version = try? r.u32(),
      (try? r.raw(Self.padding.count)) == Self.padding, let end = try? r.i64(),
      let secret = try? r.raw(20)
    else { return nil }
    self.init(session: KeyID(session), version: version, end: end, secret: secret)
  }
}
