// CustomerCall+Login: login, logout and actions authorised by a link.
//
// A link has no effect until the user presses a button on its page, so email scanners cannot
// trigger it.
// Not here: the login steps (LoginFlow), issuing links (Admin, CustomerCall+SignUp).

import Gateway
import Market
import Schema
import Support
import Wire

extension CustomerCall {
  var device: Device { Device(of: request) }

  /// Logs a customer in and sets the cookies: `{name, password, code?}` ->
  /// `{person, account, csrf, ends}`.
  func login() throws(UserError) -> Action {
    let (typed, password, code) = try CustomerFields.read(request.body) {
      fields throws(UserError) in
      (try fields.text("name"), try fields.text("password"), try fields.code())
    }
    // A malformed name gets the same error as an unknown one.
    guard let name = LoginName(typed), password.utf8.count <= PasswordRules.bytesMax else {
      throw .wrong
    }
    return api.flow.login(entry(name, password, code), at: time, render: loginResponse)
  }

  func entry(_ name: LoginName, _ password: String, _ code: LoginCode?) -> LoginFlow.Entry {
    var entry = LoginFlow.Entry(
      name: name, password: password, code: code, scope: .customer, device: device)
    entry.deviceCookie = api.cookies.device(headers)
    entry.before = api.cookies.token(headers)
    entry.passkey = passkeyRequest(in: .edge)
    return entry
  }

  var loginResponse: @Sendable (LoginFlow.Opened) -> Response {
    { [cookies = api.cookies] opened in
      var response = Response.json {
        $0.object {
          $0.field("person", opened.user.id.value)
          $0.field("account", opened.user.account.value)
          $0.field("csrf", opened.token.csrf)
          $0.field("ends", opened.end)
        }
      }
      response.headers = cookies.loginHeaders(opened.token, opened.device)
      return response
    }
  }

  /// Ends the session, on every node.
  func logout(_ caller: AuthenticatedUser) -> Action {
    let end = EndSessions(user: caller.user.id, which: .one(caller.session.id))
    return write(.users(.endSessions(end)), caller) { [cookies = api.cookies] _ in
      var response = Self.done
      response.headers = cookies.logoutHeaders
      return response
    }
  }

  /// Rejects a request whose session has ended. If a lock ended it, `GET me` says so, but only to a browser whose
  /// device cookie proves an earlier login of that customer.
  func explainEnd(of session: KeyID) -> Action {
    guard request.method == "GET", request.path == HTTPRequest.castlePrefix + "me",
      let cookie = api.cookies.device(headers)
    else { return UserSteps.fail(.login) }
    return steps.readState { [self] model in
      guard let opening = try model.record(session.openingRecord)?.note,
        let user = model.catalog.directory.user(opening.subject), user.state == .locked,
        let name = LoginName(try profile(of: user, model).login),
        DeviceCookie(cookie, for: name, vault) != nil
      else { throw UserError.login }
      throw UserError.lockedOut
    }
  }

  // MARK: Emailed links

  /// `{token, password, code?}`: sets the password from an invitation or reset link, and logs in.
  ///
  /// A user with a second factor must also prove it, so that access to the mailbox alone is not
  /// enough. This request consumes the code, so the response is `{}` and the user logs in with the
  /// next code.
  func choosePassword() throws(UserError) -> Action {
    let (token, password, code) = try CustomerFields.read(request.body) {
      fields throws(UserError) in
      (try fields.text("token"), try fields.text("password"), try fields.code())
    }
    guard let link = Link(token, vault, at: time) else { throw .link }
    if link.purpose == .signUp { return try openAccount(link, password) }
    guard [.invitation, .password, .laterPassword, .firstPassword].contains(link.purpose) else {
      throw .link
    }
    let caller = api.cookies.token(headers).flatMap(authenticate)
    let session =
      link.purpose == .firstPassword && caller?.user.id == link.user ? caller?.session : nil
    guard link.start <= time else { return link.reject(.input(.earlyLink(link.start)), steps) }
    guard let slot = api.flow.slots.take(isKnown: false) else { throw .busy }
    let choose: @Sendable () -> Action = { [self] in
      steps.readState { model in
        try link.checkNotRevoked(model)
        guard let user = model.catalog.directory.user(link.user), link.isValid(for: user),
          !user.isOperator, let secrets = try model.secrets(of: user.id),
          let profile = try vault.profile(of: user.id, model), let name = LoginName(profile.login)
        else { throw UserError.link }
        guard user.state != .locked else { throw UserError.locked }
        if let violation = PasswordRules.violation(to: password, of: name) {
          throw UserError.input(.password(violation))
        }
        let passkeys = try PasskeyCheck(passkeyRequest(in: .edge), of: user, model, vault, at: time)
        let proof = try api.flow.proof(code, or: passkeys, of: user, secrets, at: time)
        let job = PasswordJob.fresh(password, slot)
        return steps.hash(job) { hash in
          let verifier = PasswordVerifier(job, hash: hash, vault)
          let change = SetCredentials(
            user: user.id, version: user.version,
            change: .password(secrets.with(verifier, of: user, at: time)), vault)
          let command = proven(.users(.setCredentials(change)), proof, secrets)
          let refused: @Sendable (Rejection) -> Action? = { link.reject(.init($0), steps) }
          return steps.commit(command, as: session?.id ?? .edge, refused: refused) { _ in
            guard proof.factor == .password else { return .respond(Self.done) }
            return enter(user.id, entry(name, "", nil), link.subject)
          }
        }
      }
    }
    return steps.book(BookAttempt(subject: link.subject), then: choose)
  }

  /// Returns a login that follows a change. If it fails, the response is `{}`, because the change itself was made.
  static func optionalLogin(_ login: Action) -> Action {
    login.mapResponse { $0.status < 400 ? $0 : done }
  }

  /// Opens a session for a user who has just set a password and has no second factor.
  func enter(_ id: UserID, _ entry: LoginFlow.Entry, _ subject: ShortHash) -> Action {
    let login = steps.readState { [flow = api.flow, steps, loginResponse] model in
      guard let user = model.catalog.directory.user(id),
        let secrets = try model.secrets(of: id)
      else { throw UserError.link }
      return flow.open(
        user, secrets, Proof(version: user.version, factor: .password), entry,
        subject: subject, replaced: .edge, steps, loginResponse)
    }
    return Self.optionalLogin(login)
  }

  /// `{token}` from a notification: locks the account immediately, without a login.
  func freeze() throws(UserError) -> Action {
    let token = try CustomerFields.read(request.body) { fields throws(UserError) in
      try fields.text("token")
    }
    guard let link = Link(token, vault, at: time), link.purpose == .freeze else { throw .link }
    // Accept a link for an older credentials version, because an attacker may already have changed
    // the credentials.
    let lock = SetUser(user: link.user, change: .state(.locked))
    // The links from before a recovery went to the thief.
    let recoveries = AuditScan(of: link.user, since: link.start, limit: 1) { record in
      record.note.action == RecoverUser.action && record.note.subject == link.user
        ? record.note.details.dropFirst("version=".count).prefix(while: \.isNumber) : nil
    }
    return recoveries.run(failure: UserError.busy.response, unreadable: UserSteps.fail(.busy)) {
      [steps] versions, _ in
      guard link.version > versions.first.flatMap({ UInt32($0) }) ?? 0 else {
        return UserSteps.fail(.link)
      }
      return steps.submit(.users(.setUser(lock)), as: .edge) { _, _ in .respond(Self.done) }
    }
  }
}

extension UserSecrets {
  /// Replaces the password. Removes an expired second factor, which would otherwise apply again.
  func with(_ verifier: PasswordVerifier, of user: User, at time: Int64) -> UserSecrets {
    var secrets = self
    if !user.needsCode(at: time) { (secrets.factor, secrets.codes) = ([], []) }
    secrets.verifier = verifier.stored
    return secrets
  }
}
