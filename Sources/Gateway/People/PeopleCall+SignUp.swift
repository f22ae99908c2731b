// PeopleCall+SignUp: who wants an account, has forgotten the password, or has another address.
//
// Invariants: what is answered does not depend on whose name it is; there is no row of who has not opened the link; a
// name gets three mails an hour, however many nodes are asked.
// Not here: what the mails say (Letters), the links of operators (Admin).

import Market
import Schema
import Wire

extension PeopleCall {
  /// Done, or not: the mailbox tells.
  private static let accepted = Response(status: 202, body: Array("{}".utf8))

  /// `{signUp, mail, notice}`: what a page has to know before a login.
  func showVenue() -> Action {
    let (policy, notice) = (catalog.directory.policy, catalog.directory.notice)
    return .respond(
      .json {
        $0.object {
          $0.field("signUp", "\(policy.signUp)")
          $0.field("mail", api.letters != nil)
          $0.key("notice")
          guard let notice, time < notice.ends else { return $0.null() }
          notice.write(to: &$0)
        }
      })
  }

  /// Sends what `write` makes of the state, if the name may get a mail now, and answers 202 in any case.
  private func mail(
    to name: LoginName, _ write: @escaping @Sendable (ReadModel) throws -> Mail?
  ) -> Action {
    guard api.flow.places.takeMail(at: time) else { return PeopleSteps.fail(.busy) }
    return steps.submit(.people(.bookMail(vault.mailSubject(of: name))), as: .edge) {
      [steps] reply, _ in
      steps.look { model in
        guard reply == .wait(until: 0), let mail = try write(model) else {
          return .respond(Self.accepted)
        }
        return .mail(mail, isAwaited: false) { _ in .respond(Self.accepted) }
      }
    }
  }

  private func mailAddress(_ typed: String) throws(PeopleError) -> LoginName {
    guard let name = LoginName(typed), name.isMailAddress else {
      throw .input("name must be an e-mail address.")
    }
    return name
  }

  // MARK: An account

  /// `{name}` -> 202: a link goes there, by which its reader chooses a password. Without a mail server `{name,
  /// password}`: nobody has proven the address, so an operator looks at each.
  func signUp() throws(PeopleError) -> Action {
    let (typed, password) = try PeopleFields.read(request.body) { fields throws(PeopleError) in
      (try fields.text("name"), try fields.optionalText("password"))
    }
    try checkSignUp()
    let name = try mailAddress(typed)
    guard let letters = api.letters else {
      guard let password else { throw .input("password is missing.") }
      return try signUp(name, password)
    }
    guard password == nil else {
      throw .input("The password is chosen behind the link that comes by mail.")
    }
    return mail(to: name) { [vault, time] model in
      vault.person(named: name, in: model.catalog.directory) == nil
        ? letters.signUp(name, at: model.stamp) : letters.known(name, at: time)
    }
  }

  private func checkSignUp() throws(PeopleError) {
    guard catalog.directory.policy.signUp != .off else {
      throw .unavailable("The exchange opens accounts by invitation. Write to it.")
    }
  }

  private func signUp(_ name: LoginName, _ password: String) throws(PeopleError) -> Action {
    if let objection = PasswordRules.objection(to: password, of: name) { throw .input(objection) }
    guard let place = api.flow.places.take(isKnown: false) else { throw .busy }
    // Counted in the log, so that asking other nodes opens no more accounts.
    let subject = ShortHash(SHA256.of("castle signup \(request.address.group)".utf8))
    return steps.book(BookAttempt(subject: subject)) { [self] in
      add(name, password, place, .pending, level: 0) { _ in .respond(Self.accepted) }
    }
  }

  /// `{token, password}` of the mailed link -> as a login. Who reads the mails of an address has proven it: level 1.
  func openAccount(_ link: Link, _ password: String) throws(PeopleError) -> Action {
    try checkSignUp()
    guard let name = LoginName(link.name), name.isMailAddress else { throw .link }
    if let objection = PasswordRules.objection(to: password, of: name) { throw .input(objection) }
    guard let place = api.flow.places.take(isKnown: false) else { throw .busy }
    let state = catalog.directory.policy.signUp == .open ? PersonState.active : .pending
    return steps.look { [self] model in
      // A used link must not work again once its account has moved to another address or was erased.
      for hash in vault.hashes(of: name) {
        if let released = try model.attempts(hash.released)?.last, link.start <= released {
          throw PeopleError.link
        }
      }
      return add(name, password, place, state, level: 1) { [self] person in
        guard let person else { return PeopleSteps.fail(.link) }
        return enter(person, entry(name, "", nil), .none)
      }
    }
  }

  /// Adds a customer with an account; `then` gets `nil` if somebody has the name.
  private func add(
    _ name: LoginName, _ password: String, _ place: VaultPlace, _ state: PersonState,
    level: UInt8, then: @escaping @Sendable (PersonID?) -> Action
  ) -> Action {
    let job = PasswordJob.fresh(password, place)
    return steps.hash(job) { [steps, vault, catalog] hash in
      // While the cluster's secret changes, `apply` may know the name under the other one.
      guard vault.person(named: name, in: catalog.directory) == nil else { return then(nil) }
      let verifier = PasswordVerifier(job, hash: hash, vault)
      let (add, _) = AddPerson.draw(
        name, .newAccount, state, [], level: level, password: verifier, vault)
      return steps.submit(
        .people(.addPerson(add)), as: .edge, refused: { $0 == .personExists ? then(nil) : nil }
      ) { reply, _ in
        guard case .person(let id, _) = reply else { return PeopleSteps.fail(.unclear) }
        return then(id)
      }
    }
  }

  // MARK: A password

  /// `{name}` -> 202: who has the name gets a link. It takes a code, too, if there is a second factor.
  func recover() throws(PeopleError) -> Action {
    let typed = try PeopleFields.read(request.body) { fields throws(PeopleError) in
      try fields.text("name")
    }
    guard let letters = api.letters else {
      throw .unavailable(
        "This exchange sends no mails. Ask it for a link to choose another password.")
    }
    let name = try mailAddress(typed)
    return mail(to: name) { [self] model in
      guard let person = vault.person(named: name, in: model.catalog.directory),
        !person.isOperator, person.state == .active || person.state == .pending
      else { return nil }
      return letters.password(try profile(of: person, model), person, at: time)
    }
  }

  // MARK: An address

  /// `{name, password, code?}` -> 202: a link goes to the new address. Without a mail server nobody can prove one: it
  /// counts at once, and the answer is `{}`.
  func setAddress(_ visitor: Visitor) throws(PeopleError) -> Action {
    let (typed, sent) = try PeopleFields.read(request.body) { fields throws(PeopleError) in
      (try fields.text("name"), try ProofFields(&fields))
    }
    let name = try mailAddress(typed)
    return try prove(sent, visitor, needsPassword: true) {
      [self] proof, person, secrets throws(PeopleError) in
      guard let letters = api.letters else { return rename(visitor, name, proof) }
      // Uses the code up, and is told to the old address.
      let note = AuditNote(subject: person.id, action: "person.address", details: "")
      let command = proven(.people(.note(note)), proof, secrets)
      return steps.submit(command, as: visitor.session.id) { [self] _, _ in
        mail(to: name) { [self] model in
          let directory = model.catalog.directory
          // Whoever has changed the credentials since has ended this, too.
          guard let person = directory.person(person.id), person.version == proof.version,
            vault.person(named: name, in: directory) == nil
          else { return nil }
          return letters.address(name, person, at: time)
        }
      }
    }
  }

  /// Three tries an hour, or a customer could ask who else is one.
  private func rename(_ visitor: Visitor, _ name: LoginName, _ proof: Proof) -> Action {
    let subject = ShortHash(SHA256.of("castle address \(visitor.person.id.value)".utf8))
    return steps.submit(.people(.bookMail(subject)), as: .edge) { [self] reply, stamp in
      guard case .wait(let until) = reply, until <= stamp else {
        return PeopleSteps.fail(.wait(3_600))
      }
      return change(visitor.person.id, at: proof.version, to: name) { [steps] change in
        steps.submit(
          .proven(ProvenCommand(proof: proof, command: change)), as: visitor.session.id
        ) { _, _ in .respond(Self.done) }
      }
    }
  }

  /// `{token, password?}` of the mailed link -> `{}`. All sessions end. Whoever reads the mail may be a stranger to
  /// whom a mistyped address belongs: it takes the browser in which its person is logged in, or the password.
  func confirmAddress() throws(PeopleError) -> Action {
    let (token, password) = try PeopleFields.read(request.body) { fields throws(PeopleError) in
      (try fields.text("token"), try fields.optionalText("password"))
    }
    guard let link = Link(token, vault, at: time), link.purpose == .address,
      let name = LoginName(link.name), name.isMailAddress
    else { throw .link }
    let confirm: @Sendable () -> Action = { [self] in
      change(link.person, at: link.version, to: name) { [steps] change in
        steps.submit(
          change, as: .edge, refused: { $0 == .proofOutdated ? PeopleSteps.fail(.link) : nil }
        ) { _, _ in .respond(Self.done) }
      }
    }
    if let token = api.cookies.token(headers), visitor(token)?.person.id == link.person {
      try api.site.check(request.method, headers, token)
      return confirm()
    }
    guard let password else { throw .password }
    return try compare(password, of: link, then: confirm)
  }

  /// Goes on if it is the password of whom the link is for.
  private func compare(
    _ password: String, of link: Link, then: @escaping @Sendable () -> Action
  ) throws(PeopleError) -> Action {
    guard let place = api.flow.places.take(isKnown: false) else { throw .busy }
    return steps.book(BookAttempt(subject: link.subject)) { [steps, vault] in
      steps.look { model in
        guard let person = model.catalog.directory.person(link.person), link.holds(for: person),
          let verifier = PasswordVerifier(stored: try model.secrets(of: person.id)?.verifier ?? [])
        else { throw PeopleError.link }
        return steps.hash(PasswordJob(password, against: verifier, place)) { hash in
          verifier.fits(hash, vault) ? then() : PeopleSteps.fail(.wrong)
        }
      }
    }
  }

  /// Goes on with the command by which the person logs in with another name.
  private func change(
    _ id: PersonID, at version: UInt32, to name: LoginName,
    then: @escaping @Sendable (Command) -> Action
  ) -> Action {
    steps.look { [vault, device] model in
      guard let person = model.catalog.directory.person(id), person.version == version,
        let seal = PersonSeal(try model.secrets(of: id), vault),
        let sealed = try model.profile(of: id)
      else { throw PeopleError.link }
      var (profile, device) = (seal.profile(sealed), device)
      device.formerLogin = profile.login
      profile.login = name.text
      guard profile.bytes.count <= Profile.bytesMax else {
        throw PeopleError.input("The profile is too long.")
      }
      let secret = vault.secrets.named
      let change = SetCredentials.Change.name(
        vault.hash(of: name), profile: seal.seal(profile), before: seal.seal(device))
      let set = SetCredentials(person: id, version: version, secret: secret, change: change)
      return then(.people(.setCredentials(set)))
    }
  }
}

extension VenueNotice {
  /// As customers' pages and operators read it.
  public func write(to w: inout JSONWriter) {
    w.object {
      $0.field("text", text)
      $0.field("begins", begins)
      $0.field("ends", ends)
      $0.field("stops", stops)
    }
  }
}
