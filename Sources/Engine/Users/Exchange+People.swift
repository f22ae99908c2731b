// Exchange+People: adds, changes, locks, closes and erases users, and sets the user policy.
//
// Invariants: a command is fully validated before anything changes. An account's lock matches its
// owner's state. A user who cannot log in has no sessions.
// Not here: authorisation (Permits), logins (Exchange+Sessions).

import Schema
import Wire

extension Exchange {
  mutating func apply(
    _ command: PeopleCommand, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    switch command {
    case .bookAttempt(let book): return try self.book(book, stamp, &events)
    case .addPerson(let add): return try addPerson(add, actor, stamp, &events)
    case .addService(let add): return try addService(add, actor, stamp, &events)
    case .setCredentials(let set): return try setCredentials(set, actor, stamp, &events)
    case .openSession(let open): return try openSession(open, stamp, &events)
    case .useSession: return try useSession(actor.key, stamp, &events)
    case .endSessions(let end): return try endSessions(end, actor, &events)
    case .setPerson(let set): return try setPerson(set, actor, stamp, &events)
    case .setProfile(let id, let profile): return try setProfile(id, profile, actor)
    case .erasePerson(let id): return try erasePerson(id, stamp, &events)
    case .setPolicy(let policy): return try setPolicy(policy, &events)
    case .note(let note):
      guard note.isValid else { throw .invalidDefinition }
      return .done
    case .decide(let decide): return try self.decide(decide, actor, stamp, &events)
    case .bookMail(let subject): return book(mail: subject, stamp)
    case .noteMailed(let number):
      try noteMailed(number)
      return .done
    case .setNotice(let notice): return try setNotice(notice, &events)
    case .setSecret(let name): return try setSecret(name, &events)
    case .reseal(let reseal): return try self.reseal(reseal, &events)
    }
  }

  // MARK: Adding

  private mutating func addPerson(
    _ add: AddPerson, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard add.name != .none, add.secrets.isValid, add.profile.count <= PersonSecrets.profileMax,
      add.level <= Person.levelMax, add.roles.isValid, add.roles.isEmpty != (add.owner == .none),
      add.state == .invited || add.state == .pending || add.state == .active
    else { throw .invalidDefinition }
    try check(add.secret)
    guard people.find(add.name) == nil else { throw .personExists }
    guard people.count < UserTable.countMax else { throw .limitReached }
    var person = Person(
      id: people.nextPerson, name: add.name, state: add.state, roles: add.roles, level: add.level,
      createdAt: stamp)
    take(add.secrets, &person)
    if recoveryDelay > 0, isRecovery(add, actor) { person.heldUntil = stamp + recoveryDelay }
    switch add.owner {
    case .none: break
    case .account(let account):
      guard let index = customer(account), accounts.links[Int(index)].parent < 0 else {
        throw .accountUnknown
      }
      guard accounts.links[Int(index)].owner < 0 else { throw .personExists }
      person.account = account
    case .newAccount:
      guard accounts.count < AccountTable.countMax else { throw .limitReached }
      person.account = openAccount(of: person.id, stamp, &events)
    }
    people.add(person)
    write(EngineRows.personKey(person.id), EngineRows.row(person), replacing: 0)
    let index = Int32(people.count - 1)
    put(add.secrets, of: index)
    put(profile: add.profile, of: index)
    if let account = accounts.index(of: person.account), person.account != .operator {
      accounts.own(account, by: index, isLocked: person.state.isLocked)
    }
    events.append(.people(.personChanged(person)))
    return .person(person.id, person.account)
  }

  private mutating func addService(
    _ add: AddService, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard isAt(Behaviour.strictApprovals) else { throw .levelRefused }
    guard add.person.state == .active, !add.person.roles.isDisjoint(with: .services) else {
      throw .invalidDefinition
    }
    guard people.sessionCount < UserTable.sessionsMax else { throw .limitReached }
    let session = Session(
      id: KeyID(openedIn: actor.proposal ?? trail.number + 1), person: people.nextPerson,
      scope: .service, token: add.token, openedAt: stamp, usedAt: stamp)
    _ = try addPerson(add.person, actor, stamp, &events)
    return start(session, &events)
  }

  private mutating func openAccount(
    of person: PersonID, _ stamp: Int64, _ events: inout EventBatch
  ) -> AccountID {
    var name = "c\(person.value)"
    while accounts.isNameTaken(name) { name += "-" }
    let info = AccountInfo(
      id: accounts.nextAccount, name: name, permissions: [.trade, .withdraw, .transfer],
      limits: .standard, createdAt: stamp)
    add(info, &events)
    return info.id
  }

  // MARK: Changing

  /// Allows the user themselves, the admin token, nodes, and operators with one of `roles`.
  func checkOwn(
    _ index: Int32, _ actor: Actor, orAnyOf roles: Roles = []
  ) throws(Rejection) {
    guard actor.person >= 0, actor.person != index else { return }
    guard !people[actor.person].roles.isDisjoint(with: roles) else { throw .roleMissing }
  }

  private mutating func setCredentials(
    _ set: SetCredentials, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let index = people.index(of: set.person) else { throw .personUnknown }
    try checkOwn(index, actor)
    var person = people[index]
    guard person.state.mayLogIn || person.state == .invited else { throw .personStateRefused }
    guard set.version == person.version else { throw .proofOutdated }
    guard !person.isOperator || person.heldUntil <= stamp else { throw .invitationDelayed }
    try check(set.secret)
    let old = person
    person.version += 1
    try use(confirmedStep: set.confirmedStep, &person, stamp)
    var new = set.change
    if case .password(let secrets) = new, person.hasFactor, !person.needsCode(at: stamp),
      !person.isOperator
    {
      // The lost second factor has expired, and a password change must not bring it back. Operators
      // are exempt because they enrol a new factor along with the password.
      new = .password(PersonSecrets(verifier: secrets.verifier, key: secrets.key))
    }
    switch new {
    case .password(let secrets):
      guard secrets.isValid, !secrets.verifier.isEmpty else { throw .invalidDefinition }
      if person.needsCode(at: stamp) {
        // Keep the second factor and the remaining recovery codes.
        guard !secrets.factor.isEmpty else { throw .invalidDefinition }
        person.hasPassword = true
      } else {
        take(secrets, &person)
        begin(factorOf: &person, stamp)
      }
      guard !person.isOperator || person.hasFactor else { throw .proofMissing }
      if person.state == .invited {
        person.state = .active
      } else {
        // A reset by link proves only access to the mailbox, so it blocks withdrawals for longer.
        hold(&person, for: actor.key == .edge ? 72 : 24, stamp)
      }
    case .factor(let secrets):
      guard secrets.isValid else { throw .invalidDefinition }
      guard !secrets.factor.isEmpty || !person.isOperator else { throw .proofMissing }
      take(secrets, &person)
      begin(factorOf: &person, stamp)
      if old.hasFactor || stamp - person.createdAt >= Attempt.day { hold(&person, for: 24, stamp) }
    case .codes(let secrets):
      guard secrets.isValid, person.hasFactor, !secrets.factor.isEmpty else {
        throw .invalidDefinition
      }
      take(secrets, &person)
    case .name(let name, let profile, _):
      guard name != .none, profile.count <= PersonSecrets.profileMax else {
        throw .invalidDefinition
      }
      guard people.find(name).map({ $0 == index }) ?? true else { throw .personExists }
      person.name = name
      hold(&person, for: 72, stamp)
    }
    store(new, of: person, at: index, actor, stamp, &events)
    return .done
  }

  /// Stores checked credentials, and revokes the access that the old ones gave.
  private mutating func store(
    _ new: SetCredentials.Change, of person: Person, at index: Int32, _ actor: Actor,
    _ stamp: Int64, _ events: inout EventBatch
  ) {
    let old = people[index]
    switch new {
    case .password(let secrets), .factor(let secrets), .codes(let secrets): put(secrets, of: index)
    case .name(_, let profile, _): put(profile: profile, of: index)
    }
    change(index, person, &events)
    if case .codes = new { return }
    endSessions(of: index, but: actor.person == index ? actor.key : .edge, &events)
    if old.name != person.name { release(name: old.name, stamp) }
    if case .password = new, old.state != .invited {
      secureAccount(of: index, after: actor.key == .edge ? .reset : .password, stamp, &events)
    }
  }

  /// Marks the code that confirmed a new second factor as used.
  private func use(
    confirmedStep step: Int64, _ person: inout Person, _ stamp: Int64
  ) throws(Rejection) {
    guard step != 0 else { return }
    guard isAt(Behaviour.accountRecovery) else { throw .levelRefused }
    guard step <= stamp / Self.stepLength + 2 else { throw .proofUsed }
    person.lastStep = max(person.lastStep, step)
  }

  private mutating func setPerson(
    _ set: SetPerson, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let index = people.index(of: set.person) else { throw .personUnknown }
    var person = people[index]
    let isOwn = actor.person == index
    if !isOwn, actor.person >= 0, !people[actor.person].isOperator { throw .roleMissing }
    guard person.state != .erased else { throw .personStateRefused }
    guard Self.isPrintable(set.note, 0...CommandCodec.Limit.address) else {
      throw .invalidDefinition
    }
    switch set.change {
    case .state(let state):
      // Only admins may change another operator's state. Otherwise any operator could lock out all
      // approvers.
      if !isOwn, actor.person >= 0, person.isOperator {
        guard people[actor.person].roles.contains(.admin) else { throw .roleMissing }
      }
      guard person.state.leads(to: state) else { throw .personStateRefused }
      if isOwn, !person.isOperator, state == .closed { try checkEmpty(person) }
      // Users cannot reactivate themselves.
      guard !isOwn || state != .active else { throw .roleMissing }
      person.state = state
      if state == .closed, people[index].state != .closed {
        person.closedOn = UInt16(clamping: stamp / Attempt.day)
      }
      // Closing an unaccepted invitation frees the account: its keys keep working, and it can get
      // another owner.
      if state == .closed, !person.hasPassword { person.account = .operator }
    case .roles(let roles):
      guard roles.isValid, !roles.isEmpty, person.isOperator else { throw .invalidDefinition }
      guard !isOwn else { throw .roleMissing }
      person.roles = roles
    case .level(let level, let ends):
      guard level <= Person.levelMax, !person.isOperator,
        ends == 0 || Int64(ends) > stamp / Attempt.day
      else { throw .invalidDefinition }
      (person.level, person.levelEnds) = (level, ends)
    case .heldUntil(let time):
      guard time >= 0, !person.isOperator else { throw .invalidDefinition }
      person.heldUntil = time
    case .isWatched(let isWatched): person.isWatched = isWatched
    case .factorEnds(let ends):
      guard person.hasFactor || !ends else { throw .personStateRefused }
      guard !isOwn || !ends else { throw .roleMissing }
      person.factorEnds = ends ? stamp + Attempt.day : 0
      if ends { hold(&person, for: 24 + 72, stamp) }
    }
    let old = people[index]
    if person == old { return .done }
    change(index, person, &events)
    // A change of roles requires a new login.
    if !person.state.mayLogIn || person.roles != old.roles {
      endSessions(of: index, but: .edge, &events)
    }
    if person.state.isLocked, !old.state.isLocked { cancelWithdrawals(of: index, stamp, &events) }
    if let cause = RecoveryCause(from: old, to: person) {
      secureAccount(of: index, after: cause, stamp, &events)
    }
    return .done
  }

  private mutating func setProfile(
    _ id: PersonID, _ profile: [UInt8], _ actor: Actor
  ) throws(Rejection) -> Reply {
    guard let index = people.index(of: id) else { throw .personUnknown }
    try checkOwn(index, actor)
    guard people[index].state != .erased else { throw .personStateRefused }
    guard profile.count <= PersonSecrets.profileMax else { throw .invalidDefinition }
    put(profile: profile, of: index)
    return .done
  }

  /// Erases a user's personal data, keeping the account and its history. Rejects a user with more
  /// than `accountsMax` accounts.
  mutating func erasePerson(
    _ id: PersonID, _ stamp: Int64, accountsMax: Int = .max, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let index = people.index(of: id) else { throw .personUnknown }
    if people[index].state == .erased { return .done }
    guard people[index].state == .closed else { throw .personStateRefused }
    guard !isKept(people[index], stamp) else { throw .personKept }
    try checkEmpty(people[index], accountsMax)
    release(name: people[index].name, stamp)
    erase(index, &events)
    if isAt(Behaviour.accountRecovery) { eraseKeys(of: index, &events) }
    return .done
  }

  /// Reapplies an erasure after restoring a state from before it. Orders and balances in the
  /// restored account remain, but the user cannot access them.
  package mutating func erase(
    again id: PersonID, stamp: Int64, _ events: inout EventBatch
  ) -> Bool {
    guard let index = people.index(of: id) else { return false }
    // At every behaviour version: a restore replays no entry here, and all versions read the resulting rows.
    let hadKeys = eraseKeys(of: index, &events)
    guard people[index].state != .erased else { return hadKeys }
    erase(index, &events)
    endSessions(of: index, but: .edge, &events)
    cancelWithdrawals(of: index, stamp, &events)
    return true
  }

  private mutating func erase(_ index: Int32, _ events: inout EventBatch) {
    var person = people[index]
    let id = person.id
    person.state = .erased
    person.name = .none
    person.hasPassword = false
    person.hasFactor = false
    person.codesLeft = 0
    person.lastStep = 0
    person.version += 1
    delete(EngineRows.secretsKey(id), hash: people.secretsHashes[Int(index)])
    people.secretsHashes[Int(index)] = 0
    delete(EngineRows.profileKey(id), hash: people.profileHashes[Int(index)])
    people.profileHashes[Int(index)] = 0
    removePayees(of: person.account)
    change(index, person, &events)
  }

  /// Checks that the user's account and sub-accounts have no balances or pending deposits.
  private func checkEmpty(_ person: Person, _ accountsMax: Int = .max) throws(Rejection) {
    guard person.account != .operator, let own = accounts.index(of: person.account) else { return }
    var (account, looks) = (own, 0)
    while account >= 0 {
      looks += 1
      guard looks <= accountsMax else { throw .limitReached }
      guard ledger.isEmpty(account), !money.expectsDeposit(accounts.id(account)) else {
        throw .personStateRefused
      }
      account =
        account == own ? accounts.links[Int(own)].newestChild : accounts.links[Int(account)].sibling
    }
  }

  /// The active operators who hold an approving role and have logged in.
  var activeApprovers: [Person] {
    people.operators.map { people[$0] }.filter {
      $0.state == .active && $0.lastStep > 0 && !$0.roles.isDisjoint(with: .deciding)
    }
  }

  private mutating func setPolicy(
    _ policy: PeoplePolicy, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard policy.isValid else { throw .invalidDefinition }
    if policy == self.policy { return .done }
    // Prevent a lockout: an admin and enough approvers must have logged in.
    if policy.requiresPeople {
      let able = activeApprovers
      guard able.contains(where: { $0.roles.contains(.admin) }), able.count > Int(policy.others)
      else { throw .personStateRefused }
    }
    self.policy = policy
    policyHash = write(EngineRows.policyKey, EngineRows.row(policy), replacing: policyHash)
    events.append(.people(.policyChanged(policy)))
    return .done
  }

  private mutating func setNotice(
    _ notice: VenueNotice?, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard notice?.isValid ?? true else { throw .invalidDefinition }
    if notice == self.notice { return .done }
    stateHash &-= noticeHash
    noticeHash = 0
    if let notice {
      noticeHash = write(EngineRows.noticeKey, EngineRows.row(notice), replacing: 0)
    } else {
      written.delete(EngineRows.noticeKey)
    }
    self.notice = notice
    events.append(.people(.noticeChanged(notice)))
    return .done
  }

  /// Completes a change of second factor and cancels any scheduled removal.
  private func begin(factorOf person: inout Person, _ stamp: Int64) {
    person.factorEnds = 0
    // Also consume the code that confirmed the new factor.
    if person.hasFactor { person.lastStep = max(person.lastStep, stamp / Self.stepLength) }
  }

  // MARK: Rows

  /// Copies the flags that describe `secrets` into the user's in-memory state.
  private func take(_ secrets: PersonSecrets, _ person: inout Person) {
    person.hasPassword = !secrets.verifier.isEmpty
    person.hasFactor = !secrets.factor.isEmpty
    person.codesLeft = UInt8(truncatingIfNeeded: (1 << secrets.codes.count) - 1)
  }

  mutating func change(_ index: Int32, _ person: Person, _ events: inout EventBatch) {
    let key = EngineRows.personKey(person.id)
    let old = RowHash.of(key: key, value: EngineRows.row(people[index]))
    if person.account == .operator, let account = customer(people[index].account) {
      accounts.own(account, by: -1, isLocked: false)
    }
    people.change(index, person)
    write(key, EngineRows.row(person), replacing: old)
    if person.account != .operator, let account = accounts.index(of: person.account) {
      accounts.own(account, by: index, isLocked: person.state.isLocked)
    }
    events.append(.people(.personChanged(person)))
  }

  mutating func put(_ secrets: PersonSecrets, of index: Int32) {
    people.secretsHashes[Int(index)] = write(
      EngineRows.secretsKey(people[index].id), EngineRows.row(secrets),
      replacing: people.secretsHashes[Int(index)])
  }

  private mutating func put(profile: [UInt8], of index: Int32) {
    people.profileHashes[Int(index)] = write(
      EngineRows.profileKey(people[index].id), EngineRows.row(profile: profile),
      replacing: people.profileHashes[Int(index)])
  }

  private mutating func delete(_ key: [UInt8], hash: UInt128) {
    stateHash &-= hash
    written.delete(key)
  }
}

extension PersonState {
  var mayLogIn: Bool { self == .active || self == .pending }
  /// Whether the user's accounts are barred from placing orders. An invited user's account keeps
  /// trading through its keys.
  var isLocked: Bool { self != .active && self != .invited }

  func leads(to next: PersonState) -> Bool {
    switch (self, next) {
    case (.pending, .active), (.active, .locked), (.pending, .locked), (.locked, .active),
      (.invited, .closed), (.pending, .closed), (.active, .closed), (.locked, .closed):
      true
    default: self == next
    }
  }
}

extension Roles {
  /// Whether all roles are known and a service role is not combined with another role.
  var isValid: Bool {
    Roles.all.isSuperset(of: self)
      && (isDisjoint(with: .services) || self == .custody || self == .identity)
  }
}
