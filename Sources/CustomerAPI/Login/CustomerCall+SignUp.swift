// CustomerCall+SignUp: sign-up (registration), password reset and changes of email address.
//
// Invariants: responses do not reveal whether a name is registered; no user is stored until the
// link is opened; a name gets at most three emails an hour across all nodes.
// Not here: email contents (MailComposer), links issued by operators (Admin).

import Gateway
import Market
import Schema
import Support
import Wire

extension CustomerCall {
  /// The response whether or not an email was sent.
  private static let accepted = Response(status: 202, body: Array("{}".utf8))

  /// Returns `{signUp, mail, openID, passkeySite, notice}`, which the page needs before login.
  func showVenue() -> Action {
    let (policy, notice) = (initialCatalog.directory.policy, initialCatalog.directory.notice)
    return .respond(
      .json {
        $0.object {
          $0.field("signUp", "\(policy.signUp)")
          $0.field("mail", api.composer != nil)
          $0.field("openID", optional: api.openID?.registration.label)
          $0.field("passkeySite", optional: api.relyingParty?.id)
          $0.key("notice")
          guard let notice, time < notice.ends else { return $0.null() }
          notice.write(to: &$0)
        }
      })
  }

  /// Continues unless the recipient's hourly limit has been reached, in which case it responds with 202.
  private func book(_ name: LoginName, then: @escaping @Sendable (ReadModel) throws -> Action)
    -> Action
  {
    steps.submit(.users(.bookMail(vault.mailSubject(of: name))), as: .edge) { [steps] reply, _ in
      steps.readState { model in
        guard reply == .wait(until: 0) else { return .respond(Self.accepted) }
        return try then(model)
      }
    }
  }

  static func accept(_ mail: Mail?) -> Action {
    guard let mail else { return .respond(accepted) }
    return .mail(mail, isAwaited: false) { _ in .respond(accepted) }
  }

  /// Continues three times an hour for each `subject` across all nodes, and otherwise responds with 429.
  func limit(_ subject: String, then: @escaping @Sendable () -> Action) -> Action {
    steps.submit(.users(.bookMail(ShortHash(SHA256.of(subject.utf8)))), as: .edge) { reply, stamp in
      guard case .wait(let until) = reply else { return UserSteps.fail(.unclear) }
      return until > stamp ? UserSteps.fail(.wait((until - stamp) / 1_000_000 + 1)) : then()
    }
  }

  /// Counts an anonymous request in `share`, and sends the email that `write` composes. The response does not depend on
  /// whether there is an email.
  private func mail(
    to name: LoginName, _ share: MailQuota.Share, of quota: MailQuota,
    _ write: @escaping @Sendable (ReadModel) throws -> Mail?
  ) -> Action {
    guard api.flow.slots.admitMail(at: time) else { return UserSteps.fail(.busy) }
    // Only a sign-up always causes an email, so only its refusal reveals nothing.
    let refusal = share == .signUps ? UserSteps.fail(.wait(MailQuota.wait(at: time))) : nil
    let send = book(name) { [steps] model in
      try quota.refresh(model)
      if !quota.take(share, at: steps.time), let refusal { return refusal }
      // The mail thread writes any note that `write` causes. Waiting for it would reveal the account.
      let note = quota.takeNote()
      let rest = Self.accept(try write(model))
      guard let note else { return rest }
      return steps.submit(.users(.note(note)), as: .edge) { _, _ in rest }
    }
    let level = quota.level(of: share, at: time)
    if level == .exhausted, let refusal { return refusal }
    // One client must not take the rest. Until now, the many customers behind one address were not limited.
    return level == .plenty
      ? send : limit("castle mail \(share.rawValue) \(request.address.group)") { send }
  }

  private func mailAddress(_ typed: String) throws(UserError) -> LoginName {
    guard let name = LoginName(typed), name.isMailAddress else { throw .input(.email) }
    return name
  }

  // MARK: Accounts

  /// Starts a sign-up: takes `{name}`, emails a link for choosing a password, and responds with
  /// 202. Without a mail server the body is `{name, password}`, and an operator must approve the
  /// unverified account.
  func signUp() throws(UserError) -> Action {
    let (typed, password) = try CustomerFields.read(request.body) { fields throws(UserError) in
      (try fields.text("name"), try fields.optionalText("password"))
    }
    try initialCatalog.checkSignUp()
    let name = try mailAddress(typed)
    guard let composer = api.composer else {
      guard let password else { throw .input(.missing("password")) }
      return try signUp(name, password)
    }
    guard password == nil else { throw .input(.passwordUnwanted) }
    return mail(to: name, .signUps, of: composer.quota) { [vault, time, language] model in
      vault.holder(of: name, in: model.catalog) == nil
        ? composer.signUp(name, in: language, at: model.stamp)
        : composer.known(name, in: language, at: time)
    }
  }

  private func signUp(_ name: LoginName, _ password: String) throws(UserError) -> Action {
    if let violation = PasswordRules.violation(to: password, of: name) {
      throw .input(.password(violation))
    }
    guard let slot = api.flow.slots.take(isKnown: false) else { throw .busy }
    // Counted in the log, so that the limit applies across all nodes.
    let subject = ShortHash(SHA256.of("castle signup \(request.address.group)".utf8))
    return steps.book(BookAttempt(subject: subject)) { [self] in
      // An id derived from this body would let a reader of the log test guesses at the password.
      add(name, password, slot, .pending, level: 0, UserSteps(time: time), initialCatalog) { _ in
        .respond(Self.accepted)
      }
    }
  }

  /// Opens the account and logs in, given `{token, password}` from the emailed link. The link
  /// verifies the address, which grants verification level 1.
  func openAccount(_ link: Link, _ password: String) throws(UserError) -> Action {
    try initialCatalog.checkSignUp()
    guard let name = LoginName(link.name), name.isMailAddress else { throw .link }
    if let violation = PasswordRules.violation(to: password, of: name) {
      throw .input(.password(violation))
    }
    guard let slot = api.flow.slots.take(isKnown: false) else { throw .busy }
    return steps.readState { [self] model in
      try model.catalog.checkSignUp()
      let state = model.catalog.directory.policy.signUp == .open ? User.State.active : .pending
      guard try !wasReleased(name, since: link.start, model) else { throw UserError.link }
      return add(name, password, slot, state, level: 1, steps, model.catalog) { [self] user in
        guard let user else { return UserSteps.fail(.link) }
        return enter(user, entry(name, "", nil), .none)
      }
    }
  }

  /// Returns whether an account has given up `name` since `start`. A used sign-up must not work again once its account
  /// has moved to another address, or was closed or erased.
  func wasReleased(_ name: LoginName, since start: Int64, _ model: ReadModel) throws -> Bool {
    try vault.hashes(of: name).contains { try model.attempts($0.released)?.last ?? .min >= start }
      || vault.users(named: name, in: model.catalog.directory).contains {
        $0.isFormerCustomer && $0.createdAt >= start
      }
  }

  /// Adds a customer and an account. `then` receives `nil` if the name is taken.
  private func add(
    _ name: LoginName, _ password: String, _ slot: LoginSlot, _ state: User.State,
    level: UInt8, _ steps: UserSteps, _ catalog: Catalog,
    then: @escaping @Sendable (UserID?) -> Action
  ) -> Action {
    let job = PasswordJob.fresh(password, slot)
    return steps.hash(job) { [vault, language] hash in
      // During secret rotation, the name may be stored under a hash that `apply` does not check.
      guard vault.holder(of: name, in: catalog) == nil else { return then(nil) }
      let verifier = PasswordVerifier(job, hash: hash, vault)
      let (add, _) = AddUser.generate(
        name, .newAccount, state, [], level: level, password: verifier, language: language, vault)
      return steps.commit(
        .users(.addUser(add)), as: .edge, refused: { $0 == .userExists ? then(nil) : nil }
      ) { reply in
        guard case .user(let id, _) = reply else { return UserSteps.fail(.unclear) }
        return then(id)
      }
    }
  }

  // MARK: Passwords

  /// Starts a password reset: takes `{name}`, emails a reset link if the name is registered, and
  /// responds with 202 either way. Using the link also requires any second factor.
  func recover() throws(UserError) -> Action {
    let typed = try CustomerFields.read(request.body) { fields throws(UserError) in
      try fields.text("name")
    }
    guard let composer = api.composer else { throw .unavailable(.mail) }
    let name = try mailAddress(typed)
    return mail(to: name, .resetRequests, of: composer.quota) { [self] model in
      guard let user = vault.user(named: name, in: model.catalog.directory),
        !user.isOperator, user.state == .active || user.state == .pending
      else { return nil }
      var mail = composer.password(try profile(of: user, model), user, at: time)
      mail.exceedsQuota = !composer.quota.take(.links, at: time)
      return mail
    }
  }

  // MARK: Email addresses

  /// Starts a change of email address: takes `{name, password, code?}`, emails a confirmation link
  /// to the new address, and responds with 202. Without a mail server the change applies
  /// immediately, unverified, and the response is `{}`.
  func setAddress(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let (typed, sent) = try CustomerFields.read(request.body) { fields throws(UserError) in
      (try fields.text("name"), try ProofFields(&fields))
    }
    let name = try mailAddress(typed)
    return try prove(sent, caller, needsPassword: true) {
      [self] proof, user, secrets throws(UserError) in
      // The limit keeps a customer from probing for other users, and from using up the quota.
      limit("castle address \(user.id.value)") { [self] in
        guard let composer = api.composer else { return rename(caller, name, proof) }
        // Consumes the code and notifies the old address.
        let note = AuditNote(subject: user.id, action: "person.address", details: "")
        let command = proven(.users(.note(note)), proof, secrets)
        return steps.submit(command, as: caller.session.id) { [self] _, _ in
          book(name) { [self] model in
            // A credentials change in the meantime cancels this request.
            guard let user = model.catalog.directory.user(user.id), user.version == proof.version,
              vault.holder(of: name, in: model.catalog) == nil
            else { return .respond(Self.accepted) }
            return Self.accept(composer.address(name, user, in: language, at: time))
          }
        }
      }
    }
  }

  private func rename(_ caller: AuthenticatedUser, _ name: LoginName, _ proof: Proof) -> Action {
    change(caller.user.id, at: proof.version, to: name) { [self] change in
      write(.proven(ProvenCommand(proof: proof, command: change)), caller) { _ in Self.done }
    }
  }

  /// Confirms a new email address with `{token, password?}` from the emailed link, and ends all
  /// sessions. A mistyped address may belong to a stranger, so this requires the user's session or
  /// password.
  func confirmAddress() throws(UserError) -> Action {
    let (token, password) = try CustomerFields.read(request.body) { fields throws(UserError) in
      (try fields.text("token"), try fields.optionalText("password"))
    }
    guard let link = Link(token, vault, at: time), link.purpose == .address,
      let name = LoginName(link.name), name.isMailAddress
    else { throw .link }
    let confirm: @Sendable () -> Action = { [self] in
      change(link.user, at: link.version, to: name) { [steps] change in
        steps.commit(
          change, as: .edge, refused: { $0 == .proofOutdated ? UserSteps.fail(.link) : nil }
        ) { _ in .respond(Self.done) }
      }
    }
    if let token = api.cookies.token(headers), authenticate(token)?.user.id == link.user {
      try api.site.check(request.method, headers, token)
      return confirm()
    }
    // A customer without a password confirms the address from a session.
    if initialCatalog.directory.user(link.user)?.hasPassword == false { throw .login }
    guard let password else { throw .password }
    return try compare(password, of: link, then: confirm)
  }

  /// Continues if `password` belongs to the link's user.
  private func compare(
    _ password: String, of link: Link, then: @escaping @Sendable () -> Action
  ) throws(UserError) -> Action {
    guard let slot = api.flow.slots.take(isKnown: false) else { throw .busy }
    return steps.book(BookAttempt(subject: link.subject)) { [steps, vault] in
      steps.readState { model in
        try link.checkNotRevoked(model)
        guard let user = model.catalog.directory.user(link.user), link.isValid(for: user),
          let verifier = PasswordVerifier(stored: try model.secrets(of: user.id)?.verifier ?? [])
        else { throw UserError.link }
        return steps.hash(PasswordJob(password, against: verifier, slot)) { hash in
          verifier.matches(hash, vault) ? then() : UserSteps.fail(.wrong)
        }
      }
    }
  }

  /// Builds the command that changes the login name, and passes it to `then`.
  private func change(
    _ id: UserID, at version: UInt32, to name: LoginName,
    then: @escaping @Sendable (Command) -> Action
  ) -> Action {
    steps.readState { [vault, device] model in
      if try model.areLinksRevoked(of: id, version: version) { throw UserError.linkRevoked }
      guard let user = model.catalog.directory.user(id), user.version == version,
        let seal = PersonalDataCipher(try model.secrets(of: id), vault),
        let sealed = try model.profile(of: id)
      else { throw UserError.link }
      var (profile, device) = (seal.profile(sealed), device)
      device.formerLogin = profile.login
      profile.login = name.text
      guard profile.bytes.count <= Profile.bytesMax else { throw UserError.input(.profile) }
      let secret = vault.secrets.named
      let change = SetCredentials.Change.name(
        vault.hash(of: name), profile: seal.seal(profile), before: seal.seal(device))
      let set = SetCredentials(user: id, version: version, secret: secret, change: change)
      return then(.users(.setCredentials(set)))
    }
  }
}

extension Catalog {
  func checkSignUp() throws(UserError) {
    guard directory.policy.signUp != .off else { throw .unavailable(.signUp) }
  }
}
