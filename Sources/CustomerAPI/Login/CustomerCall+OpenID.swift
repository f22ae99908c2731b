// CustomerCall+OpenID: login, sign-up, linking and unlinking through an OpenID Connect provider.
//
//   POST openid/start      sets the attempt's cookie and returns the provider's URL
//   GET  openid/return     the redirect URI; passes the provider's response to the page
//   POST openid/callback   verifies the response and stores the identity in the cookie
//   POST openid/login, openid/signup or openid/link   uses the identity
//
// Invariants: an email address never selects an account. An attempt that was started for a link cannot log in, and
// the reverse.
// Not here: the protocol (Gateway/OpenID), single use and the rules for links (Engine).

import Gateway
import Market
import Schema
import Support

extension CustomerCall {
  /// The age up to which an authentication by the provider replaces the password, in microseconds.
  private static let freshLoginAge: Int64 = 300_000_000

  /// Rejects a customer without a password, unless the provider has recently checked their credentials.
  func requireFreshLogin(_ caller: AuthenticatedUser) throws(UserError) {
    if caller.needsPasswordLink { throw .openID(.unconfirmedLogin) }
    let ages = time - Self.freshLoginAge...time + Self.freshLoginAge
    guard ages.contains(caller.token.authenticatedAt) else { throw .openID(.staleLogin) }
  }

  /// `{}`: emails a link for choosing the first password, and responds with 202. Unlike a reset, it keeps the
  /// linked identity.
  func mailPasswordLink(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    try CustomerFields.read(request.body) { _ throws(UserError) in }
    guard let composer = api.composer else { throw .unavailable(.mail) }
    guard !caller.user.hasPassword else { throw .outdated }
    return limit("castle first password \(caller.user.id.value)") { [self] in
      readState(caller) { model, user in
        var mail = composer.password(try profile(of: user, model), user, .firstPassword, at: time)
        mail.exceedsQuota = !composer.quota.take(.links, at: time)
        return Self.accept(mail)
      }
    }
  }

  private func requireProvider() throws(UserError) -> OpenIDClient {
    guard let provider = api.openID else { throw .unavailable(.provider) }
    return provider
  }

  /// Runs `work` on a provider thread, and stores the attempt that it returns in the browser's cookie.
  private func callProvider(
    _ work: @escaping @Sendable () throws(UserError) -> (OpenIDAttempt, Response)
  ) -> Action {
    .offload(
      .provider,
      then: { [self] in
        do throws(UserError) {
          var (attempt, response) = try work()
          response.headers = [api.cookies.openIDHeader(attempt.text(vault))]
          return .respond(response)
        } catch {
          return UserSteps.fail(error)
        }
      }, failure: UserError.openID(.unavailable).response)
  }

  private func currentAttempt() throws(UserError) -> OpenIDAttempt {
    _ = try requireProvider()
    guard let text = api.cookies.openID(headers), let attempt = OpenIDAttempt(text, vault, at: time)
    else { throw .openID(.expired) }
    return attempt
  }

  /// Returns the verified attempt that `session` started, and its identity. Pass `.edge` for a login.
  private func verified(for session: KeyID) throws(UserError) -> (ProviderIdentity, OpenIDAttempt) {
    let attempt = try currentAttempt()
    guard let identity = attempt.identity, attempt.session == session else {
      throw .openID(.expired)
    }
    return (identity, attempt)
  }

  // MARK: Visiting the provider

  /// `{}` -> `{url}`: starts a login, or a link for `caller`.
  func startOpenID(for caller: AuthenticatedUser? = nil) throws(UserError) -> Action {
    try CustomerFields.read(request.body) { _ throws(UserError) in }
    let provider = try requireProvider()
    let attempt = OpenIDAttempt(for: caller?.session.id ?? .edge, at: time)
    return callProvider { [time] () throws(UserError) in
      let url = try provider.authorizationURL(for: attempt, at: time)
      return (attempt, .json { $0.object { $0.field("url", url) } })
    }
  }

  /// Redirects to the page with the query in the fragment. The provider's redirect is cross-site, so it carries no
  /// `SameSite=Strict` cookie, but the page's next request does.
  func returnFromProvider() -> Action {
    .respond(Self.redirect(to: "/#openid=\(percentEncoded(component: request.query))"))
  }

  /// `{state, code}` -> `{next, email}`, where `next` is `login` or `link`.
  func verifyOpenID() throws(UserError) -> Action {
    let (state, code) = try CustomerFields.read(request.body) { fields throws(UserError) in
      (try fields.text("state"), try fields.text("code"))
    }
    let (provider, attempt) = (try requireProvider(), try currentAttempt())
    guard attempt.identity == nil, attempt.matches(state: state) else { throw .openID(.expired) }
    return callProvider { [time] () throws(UserError) in
      let verified = try provider.redeem(code, for: attempt, at: time)
      let response = Response.json {
        $0.object {
          $0.field("next", attempt.session == .edge ? "login" : "link")
          $0.field("email", verified.identity?.email ?? "")
        }
      }
      return (verified, response)
    }
  }

  // MARK: Login and sign-up

  /// `{code?}`: logs in like `login`. Fails with `signup` if the identity is not linked but may open an account.
  func logInWithOpenID() throws(UserError) -> Action {
    let code = try CustomerFields.read(request.body) { fields throws(UserError) in
      try fields.code()
    }
    let (identity, attempt) = try verified(for: .edge)
    return logIn(identity, attempt, code)
  }

  private func logIn(_ identity: ProviderIdentity, _ attempt: OpenIDAttempt, _ code: LoginCode?)
    -> Action
  {
    steps.readState { [self] model in
      let (directory, startedAt) = (model.catalog.directory, attempt.startedAt)
      guard let (hash, owner) = try vault.link(of: identity, in: model) else {
        _ = try newLoginName(identity, startedAt, model)
        throw UserError.openID(.noAccount)
      }
      guard startedAt > owner.usedAt, let user = directory.user(owner.user),
        let secrets = try model.secrets(of: user.id),
        let name = LoginName(try profile(of: user, model).login)
      else { throw UserError.openID(.expired) }
      guard user.state != .closed else { throw UserError.openID(.closed) }
      var entry = entry(name, "", code)
      let request = passkeyRequest(in: .edge)
      let passkeys = try PasskeyCheck(request, of: user, model, vault, at: time)
      // A missing code does not count as an attempt.
      if user.state != .locked, user.needsCode(at: time), code == nil, !request.isSigned {
        throw passkeys.missingFactor
      }
      entry.identity = IdentityProof(identity: hash, startedAt: startedAt)
      entry.authenticatedAt = attempt.authenticatedAt
      return api.flow.login(entry, as: user, secrets, passkeys, in: directory, at: time) {
        withoutAttempt(loginResponse($0))
      }
    }
  }

  private func withoutAttempt(_ response: Response) -> Response {
    var response = response
    response.headers.append(api.cookies.openIDHeader(nil))
    return response
  }

  /// `{}`: opens an account for the identity's verified email address, and logs in if it can.
  func signUpWithOpenID() throws(UserError) -> Action {
    try CustomerFields.read(request.body) { _ throws(UserError) in }
    let (identity, attempt) = try verified(for: .edge)
    let enter: @Sendable () -> Action = { [self] in logIn(identity, attempt, nil) }
    return steps.readState { [self] model in
      // A retry finds the account that the first request opened.
      guard try vault.link(of: identity, in: model) == nil else { return enter() }
      let name = try newLoginName(identity, attempt.startedAt, model)
      let state: User.State = model.catalog.directory.policy.signUp == .open ? .active : .pending
      let (add, seal) = AddUser.generate(
        name, .newAccount, state, [], level: 1, language: language, vault)
      let new = NewIdentity(identity, startedAt: attempt.startedAt, seal, vault)
      return steps.commit(
        .users(.identity(.signUp(add, new))), as: .edge,
        refused: { $0 == .userExists ? enter() : nil }, then: { _ in Self.optionalLogin(enter()) }
      )
    }
  }

  /// Returns the login name of a new account for the identity, or throws the reason why it cannot have one.
  private func newLoginName(
    _ identity: ProviderIdentity, _ startedAt: Int64, _ model: ReadModel
  ) throws -> LoginName {
    let name = LoginName(identity.email).flatMap {
      identity.isEmailVerified && $0.isMailAddress ? $0 : nil
    }
    // Only the verified owner of an address learns whether it has an account.
    if let name, vault.holder(of: name, in: model.catalog) != nil {
      throw UserError.openID(.emailTaken)
    }
    try model.catalog.checkSignUp()
    guard let name else { throw UserError.openID(.unverified) }
    guard try !wasReleased(name, since: startedAt, model) else { throw UserError.openID(.expired) }
    return name
  }

  // MARK: Links

  /// `{password, code?}` -> `{}`: links the identity that this session has just verified.
  func linkIdentity(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let sent = try CustomerFields.read(request.body, ProofFields.init)
    let (identity, attempt) = try verified(for: caller.session.id)
    return readState(caller) { [self] model, user in
      if let owner = try vault.link(of: identity, in: model)?.owner {
        // A retry finds the link that the first request made.
        guard owner.user == user.id else { throw UserError.openID(.identityTaken) }
        return .respond(withoutAttempt(Self.done))
      }
      guard try model.identityDetails(of: user.id) == nil else {
        throw UserError.openID(.alreadyLinked)
      }
      return try prove(sent, caller, needsPassword: true) {
        [self] proof, user, secrets throws(UserError) in
        guard let seal = PersonalDataCipher(secrets, vault) else { throw .outdated }
        let new = NewIdentity(identity, startedAt: attempt.startedAt, seal, vault)
        return write(
          proven(.users(.identity(.link(user.id, new))), proof, secrets), caller,
          errors: [
            .userExists: .openID(.identityTaken), .userStateRefused: .openID(.alreadyLinked),
          ]
        ) { _ in withoutAttempt(Self.done) }
      }
    }
  }

  /// `{password, code?}` -> `{}`: removes the link, even if the provider is no longer configured.
  func unlinkIdentity(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let sent = try CustomerFields.read(request.body, ProofFields.init)
    return readState(caller) { [self] model, user in
      guard try model.identityDetails(of: user.id) != nil else {
        throw UserError.openID(.notLinked)
      }
      guard user.hasPassword else { throw UserError.openID(.onlyLogin) }
      return try prove(sent, caller, needsPassword: true) {
        [self] proof, user, secrets throws(UserError) in
        let unlink = Command.users(.identity(.unlink(user.id)))
        return write(
          proven(unlink, proof, secrets), caller, errors: [.userStateRefused: .openID(.notLinked)]
        ) { _ in Self.done }
      }
    }
  }
}

extension AuthenticatedUser {
  /// Whether only an emailed link can authorise the first password, because the provider reported no recent check
  /// of the customer's credentials.
  var needsPasswordLink: Bool { !user.hasPassword && token.authenticatedAt == 0 }
}
