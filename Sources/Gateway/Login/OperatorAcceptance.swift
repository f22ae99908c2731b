// OperatorAcceptance: lets an operator use a link to set a password and a confirmed second factor.
//
// Invariants: an operator never has a password without a second factor; nothing is stored before
// the last step, and the client holds the new secret in encrypted form until then; a password reset
// also requires a code, because the link alone may be stolen.
// Not here: customers' links (CustomerCall+Login), issuing links (Admin).

import Market
import Schema
import Support
import Wire

extension OperatorAuthenticator {
  /// A request to accept a link.
  public struct Acceptance: Sendable {
    public var token: String
    public var password: String
    public var code: LoginCode?
    /// The `setup` value from the first response, which `code` confirms.
    public var setup: String?
    /// The request, if a passkey may replace the code of a password reset.
    public var passkey: PasskeyRequest?

    public init(token: String, password: String, code: LoginCode?, setup: String?) {
      self.token = token
      self.password = password
      self.code = code
      self.setup = setup
    }
  }

  /// Accepts a link. The first call returns `{name, secret, uri, qr, setup}` for an authenticator
  /// app. A second call with `setup` and a code returns `{name, recoveryCodes}`. A password reset
  /// returns `{name}`.
  public func accept(_ sent: Acceptance, at time: Int64) -> Action {
    let steps = UserSteps(time: time)
    guard let link = Link(sent.token, vault, at: time),
      [.invitation, .password, .laterPassword].contains(link.purpose)
    else {
      return UserSteps.fail(.link)
    }
    guard let slot = flow.slots.take(isKnown: true) else { return UserSteps.fail(.busy) }
    return steps.readState { [self] model in
      try link.checkNotRevoked(model)
      guard let user = model.catalog.directory.user(link.user), link.isValid(for: user),
        let secrets = try model.secrets(of: user.id),
        let profile = try vault.profile(of: user.id, model), let name = LoginName(profile.login)
      else { throw UserError.link }
      guard user.isOperator else {
        throw UserError.operatorInput("This link is for a customer. Open it in a browser.")
      }
      guard user.heldUntil <= time else {
        throw UserError.operatorInput(
          "The admin token issued this invitation, so it can be accepted only from "
            + "\(CivilTime.text(user.heldUntil)) UTC.")
      }
      if let violation = PasswordRules.violation(to: sent.password, of: name, isOperator: true) {
        throw UserError.input(.password(violation))
      }
      let applicant = Applicant(link: link, user: user, secrets: secrets, name: name, slot: slot)
      if user.needsCode(at: time) {
        let passkeys = try sent.passkey.map {
          try PasskeyCheck($0, of: user, model, vault, at: time)
        }
        guard sent.code != nil || sent.passkey?.isSigned == true else {
          throw passkeys?.missingFactor ?? .code
        }
        return steps.book(BookAttempt(subject: link.subject.ofOperator)) {
          do throws(UserError) {
            let proof = try flow.proof(sent.code, or: passkeys, of: user, secrets, at: time)
            return choose(sent.password, applicant, proof, steps)
          } catch {
            return UserSteps.fail(error == .wrong ? .wrongCode : error)
          }
        }
      }
      guard let setup = sent.setup else { return begin(applicant, at: time) }
      return try confirm(setup, sent, applicant, steps)
    }
  }

  /// The operator who is accepting a link.
  private struct Applicant: Sendable {
    var link: Link
    var user: User
    var secrets: UserSecrets
    var name: LoginName
    var slot: LoginSlot
  }

  /// Generates a second factor and returns it for setup.
  private func begin(_ applicant: Applicant, at time: Int64) -> Action {
    let factor = TOTP.generate()
    let uri = factor.uri(venue: venue, name: applicant.name.text)
    let setup = OperatorFactor(user: applicant.user, secret: factor.secret, at: time)
    return .respond(
      .json(capacity: 4096) {
        $0.object {
          $0.field("name", applicant.name.text)
          $0.field("secret", factor.text)
          $0.field("uri", uri)
          $0.key("qr")
          $0.array { json in for row in QRCode(uri)?.rows ?? [] { json.string(row) } }
          $0.field("setup", setup.text(vault))
        }
      })
  }

  /// Stores password, second factor and recovery codes in one command.
  private func confirm(
    _ setup: String, _ sent: Acceptance, _ applicant: Applicant, _ steps: UserSteps
  ) throws(UserError) -> Action {
    guard let factor = OperatorFactor(setup, vault), factor.user == applicant.user.id,
      factor.version == applicant.user.version, steps.time < factor.end
    else { throw .link }
    guard case .digits(let digits) = sent.code else { throw .code }
    guard let step = TOTP(secret: factor.secret).step(of: digits, at: steps.time) else {
      throw .wrongCode
    }
    var applicant = applicant
    let codes = RecoveryCodes.generate()
    applicant.secrets.factor = vault.personalData.seal(factor.secret)
    applicant.secrets.codes = codes.hashes
    let proof = Proof(version: applicant.user.version, factor: .password)
    return choose(sent.password, applicant, proof, steps, codes: codes.texts, confirmedStep: step)
  }

  private func choose(
    _ password: String, _ applicant: Applicant, _ proof: Proof, _ steps: UserSteps,
    codes: [String] = [], confirmedStep: Int64 = 0
  ) -> Action {
    let job = PasswordJob.fresh(password, applicant.slot)
    return steps.hash(job) { [vault] hash in
      var secrets = applicant.secrets
      secrets.verifier = PasswordVerifier(job, hash: hash, vault).stored
      var set = SetCredentials(
        user: applicant.user.id, version: applicant.user.version, change: .password(secrets),
        vault)
      set.confirmedStep = confirmedStep
      let command = ProvenCommand(proof: proof, command: .users(.setCredentials(set)))
      let refused: @Sendable (Rejection) -> Action? = { applicant.link.reject(.init($0), steps) }
      return steps.submit(.proven(command), as: .edge, refused: refused) { _, _ in
        .respond(
          .json {
            $0.object {
              $0.field("name", applicant.name.text)
              guard !codes.isEmpty else { return }
              $0.key("recoveryCodes")
              $0.array { json in for text in codes { json.string(text) } }
            }
          })
      }
    }
  }
}

extension UserError {
  /// A specific error for users with a session or link, where there is no account name to conceal.
  static let wrongCode = UserError.operatorInput(
    "This code is wrong or has expired. Enter the latest one.")
}

/// An unconfirmed second factor, which the client holds in encrypted form.
private struct OperatorFactor {
  /// The time allowed for confirming the setup, in microseconds. Half an hour is long enough to
  /// install an authenticator app.
  private static let life: Int64 = 1_800_000_000
  private static let mark = Array("operator factor".utf8)

  let user: UserID
  let version: UInt32
  let end: Int64
  let secret: [UInt8]

  init(user: User, secret: [UInt8], at time: Int64) {
    self.user = user.id
    version = user.version
    end = time + Self.life
    self.secret = secret
  }

  func text(_ vault: Vault) -> String {
    var w = ByteWriter(capacity: 64)
    w.raw(Self.mark)
    w.u64(user.value)
    w.u32(version)
    w.i64(end)
    w.raw(secret)
    return Base64URL.encode(vault.personalData.seal(w.bytes))
  }

  init?(_ text: String, _ vault: Vault) {
    guard let sealed = Base64URL.decode(text), let bytes = vault.personalData.open(sealed) else {
      return nil
    }
    var r = ByteReader(bytes)
    guard (try? r.raw(Self.mark.count)) == Self.mark, let user = try? r.u64(),
      let version = try? r.u32(), let end = try? r.i64(), let secret = try? r.raw(r.left),
      !secret.isEmpty
    else { return nil }
    self.user = UserID(user)
    self.version = version
    self.end = end
    self.secret = secret
  }
}
