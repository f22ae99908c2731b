// NaiveUsers: a simple reference implementation of users, logins and permissions, used as a test
// oracle.
//
// It follows the specification, not the engine's code. It searches arrays linearly, copies the
// state before each command and restores it on rejection.
// Not here: orders and funds (NaiveExchange).

import Schema

struct NaiveUsers {
  private struct Rejected: Error {}

  struct Attempts: Equatable {
    var count = 0
    var last: Int64 = 0

    /// The earliest time at which another attempt is allowed.
    var until: Int64 {
      guard count > 0, count % 5 == 0 else { return last }
      let minutes: Int64 = count == 5 ? 1 : count == 10 ? 15 : count == 15 ? 60 : 1440
      return last + minutes * 60_000_000
    }
  }

  static let hour: Int64 = 3_600_000_000

  var persons: [Person] = []
  var sessions: [Session] = []
  var tries: [ShortHash: Attempts] = [:]
  var policy = PeoplePolicy.standard
  /// The number of audit records.
  var records: UInt64 = 0
  var accounts: [AccountID]
  var behaviour = Behaviour.people
  /// The account of each active key that can withdraw.
  var withdrawalKeys: [AccountID] = []
  var links: [(identity: ShortHash, owner: IdentityOwner, linkedAt: Int64)] = []

  /// Returns the reply, or `nil` if the command is rejected and the state is unchanged.
  mutating func apply(_ command: Command, _ key: KeyID, _ stamp: Int64) -> Reply? {
    let before = self
    do {
      return try run(command, key, stamp)
    } catch {
      self = before
      return nil
    }
  }

  private func check(_ isSo: Bool) throws { if !isSo { throw Rejected() } }

  private func at(_ id: PersonID) throws -> Int {
    guard let at = persons.firstIndex(where: { $0.id == id }) else { throw Rejected() }
    return at
  }

  private func owner(_ key: KeyID, _ stamp: Int64) throws -> Int? {
    guard key.isSession else { return nil }
    guard let session = sessions.first(where: { $0.id == key && $0.end > stamp }) else {
      throw Rejected()
    }
    return try at(session.person)
  }

  private mutating func run(_ all: Command, _ key: KeyID, _ stamp: Int64) throws -> Reply {
    var (command, proof) = (all, Proof?.none)
    if case .proven(let proven) = all { (command, proof) = (proven.command, proven.proof) }
    let actor = try owner(key, stamp)
    try checkPermit(command, key, actor, isProven: proof != nil)
    // A link has no session, so the code must belong to the link's user.
    var prover = actor
    if key == .edge, case .people(.setCredentials(let set)) = command {
      prover = try at(set.person)
    }
    if let proof {
      guard let prover else { throw Rejected() }
      if case .people(.setCredentials(let set)) = command, case .factor = set.change,
        set.confirmedStep != 0, proof.factor == .password
      {
        // The start of the setup consumed the old factor's code.
        try check(proof.version == persons[prover].version)
      } else {
        try checkProof(proof, persons[prover], stamp)
      }
    }
    let reply = try execute(command, key, actor, stamp)
    if let proof, let prover {
      use(proof, prover, stamp, command)
      tries[BookAttempt.subject(of: key)] = nil
    }
    if isRecorded(command, reply) { records += 1 }
    return reply
  }

  private func isRecorded(_ command: Command, _ reply: Reply) -> Bool {
    switch command {
    case .people(.useSession), .people(.bookMail), .people(.reseal), .people(.identity(.reseal)):
      false
    case .people(.bookAttempt(let book)):
      reply == .wait(until: 0) && (tries[book.subject]?.count ?? 1) % 5 == 0
    default: true
    }
  }

  // MARK: Who may

  private func checkPermit(
    _ command: Command, _ key: KeyID, _ actor: Int?, isProven: Bool
  ) throws {
    if key == .admin {
      guard policy.requiresPeople else { return }
      switch command {
      case .setSymbolStatus: return
      case .people(.addPerson(let add)) where add.roles == .admin:
        return try check(
          !persons.contains { $0.roles.contains(.admin) && $0.state == .active }
            || activeApprovers.count <= Int(policy.approvalsRequired))
      default: throw Rejected()
      }
    }
    let permit = Self.permit(command)
    if key == .edge { return try check(permit.edge) }
    guard let actor else { throw Rejected() }
    let person = persons[actor]
    if person.roles.isEmpty {
      try check(permit.customer && (isProven || !permit.customerCode))
    } else {
      let isService = person.roles == .custody || person.roles == .identity
      try check(!permit.roles.isDisjoint(with: person.roles))
      try check(isProven || isService || !permit.code)
      if behaviour >= Behaviour.strictApprovals { try checkStrictRoles(command, person) }
    }
  }

  /// Only risk and admin choose a level, and only an admin acts on another operator or a service.
  private func checkStrictRoles(_ command: Command, _ actor: Person) throws {
    let target: PersonID
    switch command {
    case .people(.addPerson(let add)) where add.level > 0:
      return try check(!actor.roles.isDisjoint(with: [.risk, .admin]))
    case .people(.endSessions(let end)): target = end.person
    case .people(.setPerson(let set)):
      if case .isWatched = set.change { return }
      target = set.person
    default: return
    }
    try check(
      target == actor.id || persons[try at(target)].roles.isEmpty || actor.roles.contains(.admin))
  }

  private typealias Rule = (
    roles: Roles, code: Bool, customer: Bool, customerCode: Bool, edge: Bool
  )

  private static func permit(_ command: Command) -> Rule {
    let desk: Roles = [.support, .risk, .admin]
    switch command {
    case .setSymbolStatus: return ([.risk, .admin], false, false, false, false)
    case .deposit: return (.treasury, true, false, false, false)
    case .createKey: return (.admin, true, true, true, false)
    case .people(.bookAttempt), .people(.bookMail), .people(.openSession),
      .people(.identity(.signUp)), .people(.identity(.logIn)):
      return ([], false, false, false, true)
    case .people(.useSession): return (.all, false, true, false, true)
    case .people(.endSessions): return (.all, false, true, false, true)
    case .people(.addPerson(let add)):
      return add.owner == .newAccount
        ? (desk, false, false, false, true) : (.admin, true, false, false, false)
    case .people(.identity(.link)), .people(.identity(.unlink)):
      return ([], true, true, true, false)
    case .people(.setCredentials): return (.all, true, true, true, true)
    case .people(.erasePerson), .people(.setPolicy): return (.admin, true, false, false, false)
    case .people(.setPerson(let set)):
      switch set.change {
      case .state(.locked): return (desk, false, true, false, true)
      case .state(.closed): return (desk, true, true, true, false)
      case .roles: return (.admin, true, false, false, false)
      case .level: return ([.risk, .admin, .identity], false, false, false, false)
      case .isWatched: return ([.risk, .admin], false, false, false, false)
      default: return (desk, true, false, false, false)
      }
    default: return ([], false, false, false, false)
    }
  }

  /// Only the accounts from the setup are ever funded.
  private func isEmpty(_ person: Person) -> Bool {
    accounts.prefix(3).allSatisfy { $0 != person.account }
  }

  /// The users who can approve a proposal.
  private var activeApprovers: [Person] {
    persons.filter {
      $0.state == .active && $0.lastStep > 0
        && !$0.roles.isDisjoint(with: [.risk, .treasury, .admin])
    }
  }

  private func hasFactor(_ person: Person, _ stamp: Int64) -> Bool {
    person.hasFactor && (person.factorEnds == 0 || person.factorEnds > stamp)
  }

  private func checkProof(_ proof: Proof, _ person: Person, _ stamp: Int64) throws {
    try check(proof.version == person.version)
    switch proof.factor {
    case .password:
      try check(!hasFactor(person, stamp))
    case .step(let step):
      try check(person.hasFactor && step > person.lastStep && step <= stamp / 30_000_000 + 2)
    case .recovery(let number): try check(person.codesLeft & (1 << number) != 0)
    }
  }

  private mutating func use(
    _ proof: Proof, _ actor: Int, _ stamp: Int64, _ command: Command? = nil
  ) {
    var hasOtherCodes = false
    if case .people(.setCredentials(let set)) = command {
      switch set.change {
      case .factor, .codes: hasOtherCodes = true
      default: break
      }
    }
    switch proof.factor {
    case .password: break
    case .step(let step): persons[actor].lastStep = max(step, persons[actor].lastStep)
    case .recovery(let number):
      if !hasOtherCodes { persons[actor].codesLeft &= ~(1 << number) }
      hold(actor, 72, stamp)
    }
  }

  private mutating func hold(_ at: Int, _ hours: Int64, _ stamp: Int64) {
    guard persons[at].roles.isEmpty else { return }
    persons[at].heldUntil = max(persons[at].heldUntil, stamp + hours * Self.hour)
  }

  /// Revokes withdrawal keys and removes a suspect identity. Each change gets an audit record.
  private mutating func recover(_ at: Int, _ stamp: Int64, isReset: Bool = false) {
    guard behaviour >= Behaviour.accountRecovery else { return }
    if let link = link(of: persons[at].id), persons[at].hasPassword {
      let time = links[link].linkedAt
      if isReset || time != persons[at].createdAt && stamp - time < 168 * Self.hour {
        links.remove(at: link)
        records += 1
      }
    }
    let account = persons[at].account
    records += UInt64(withdrawalKeys.count { $0 == account })
    withdrawalKeys.removeAll { $0 == account }
  }

  // MARK: What is done

  private mutating func execute(
    _ command: Command, _ key: KeyID, _ actor: Int?, _ stamp: Int64
  ) throws -> Reply {
    switch command {
    case .setSymbolStatus: return .done
    case .deposit: return .funds(free: 0, repeated: false)
    case .createKey(let create):
      try check(accounts.contains(create.account))
      if let actor, persons[actor].roles.isEmpty {
        let day = UInt16(stamp / 24 / Self.hour)
        if persons[actor].keysDay != day { persons[actor].keysToday = 0 }
        persons[actor].keysDay = day
        persons[actor].keysToday += 1
        persons[actor].keysMade += 1
        try check(
          persons[actor].account == create.account && persons[actor].state == .active
            && persons[actor].keysToday <= 10)
      }
      if create.permissions.contains(.withdraw) {
        // The accounts from the setup may only trade, so their keys cannot withdraw.
        try check(!accounts.prefix(3).contains(create.account))
        withdrawalKeys.append(create.account)
      }
      return .key(.admin)
    case .people(let command): return try execute(command, key, actor, stamp)
    default: throw Rejected()
    }
  }

  private mutating func execute(
    _ command: PeopleCommand, _ key: KeyID, _ actor: Int?, _ stamp: Int64
  ) throws -> Reply {
    switch command {
    case .setSecret, .reseal: return .done
    case .identity(let command): return try execute(identity: command, key, actor, stamp)
    case .bookAttempt(let book): return try self.book(book, stamp)
    case .addPerson(let add): return try self.add(add, stamp)
    case .openSession(let open): return try self.open(open, stamp)
    case .useSession:
      guard let at = sessions.firstIndex(where: { $0.id == key }) else { throw Rejected() }
      if let life = sessions[at].scope.life, stamp - sessions[at].usedAt >= life.idle / 10 {
        sessions[at].usedAt = stamp
      }
    case .endSessions(let end):
      let at = try at(end.person)
      if let actor, actor != at {
        try check(!persons[actor].roles.isDisjoint(with: [.support, .risk, .admin]))
      }
      if case .allBut(let kept) = end.which {
        sessions.removeAll { $0.person == end.person && $0.id != kept }
      } else {
        sessions.removeAll { $0.person == end.person }
      }
    case .setCredentials(let set): try change(set, key, actor, stamp)
    case .setPerson(let set): try change(set, actor, stamp)
    case .erasePerson(let id):
      let at = try at(id)
      if persons[at].state == .erased { return .done }
      try check(persons[at].state == .closed && isEmpty(persons[at]))
      var erased = Person(
        id: id, account: persons[at].account, name: .none, state: .erased,
        roles: persons[at].roles, level: persons[at].level, createdAt: persons[at].createdAt)
      erased.version = persons[at].version + 1
      (erased.closedOn, erased.levelEnds) = (persons[at].closedOn, persons[at].levelEnds)
      erased.heldUntil = persons[at].heldUntil
      erased.factorEnds = persons[at].factorEnds
      (erased.keysMade, erased.keysDay) = (persons[at].keysMade, persons[at].keysDay)
      erased.keysToday = persons[at].keysToday
      erased.isWatched = persons[at].isWatched
      persons[at] = erased
      links.removeAll { $0.owner.person == id }
      if behaviour >= Behaviour.accountRecovery {
        withdrawalKeys.removeAll { $0 == erased.account }
      }
    case .setPolicy(let new):
      if new.requiresPeople, new != policy {
        try check(
          activeApprovers.contains { $0.roles.contains(.admin) }
            && activeApprovers.count > Int(new.approvalsRequired))
      }
      policy = new
    case .bookMail(let subject):
      var sent = tries[subject] ?? Attempts()
      if sent.last + Self.hour <= stamp { sent = Attempts() }
      if sent.count == 3 { return .wait(until: sent.last + Self.hour) }
      tries[subject] = Attempts(count: sent.count + 1, last: stamp)
      return .wait(until: 0)
    case .addService, .setProfile, .note, .decide, .noteMailed, .setNotice: throw Rejected()
    }
    return .done
  }

  private func link(of person: PersonID) -> Int? { links.firstIndex { $0.owner.person == person } }

  private mutating func execute(
    identity command: IdentityCommand, _ key: KeyID, _ actor: Int?, _ stamp: Int64
  ) throws -> Reply {
    try check(behaviour >= Behaviour.openID)
    switch command {
    case .signUp(let person, let new):
      try check(policy.signUp == .open || policy.signUp == .approval && person.state == .pending)
      try check(!links.contains { $0.identity == new.proof.identity })
      let id = PersonID(UInt64(persons.count) + 1)
      links.append((new.proof.identity, IdentityOwner(person: id, usedAt: 0), stamp))
      return try add(person, stamp)
    case .logIn(let session, let proof):
      guard let at = link(of: session.person) else { throw Rejected() }
      try check(links[at].identity == proof.identity && links[at].owner.usedAt < proof.startedAt)
      links[at].owner.usedAt = proof.startedAt
      return try open(session, stamp, needsPassword: false)
    case .link(let id, let new):
      try check(link(of: id) == nil && !links.contains { $0.identity == new.proof.identity })
      let owner = IdentityOwner(person: id, usedAt: new.proof.startedAt)
      links.append((new.proof.identity, owner, stamp))
      try changeOwnLink(id, key, actor, stamp)
    case .unlink(let id):
      guard let link = link(of: id), persons[try at(id)].hasPassword else { throw Rejected() }
      links.remove(at: link)
      try changeOwnLink(id, key, actor, stamp)
    case .reseal: break
    }
    return .done
  }

  private mutating func changeOwnLink(_ id: PersonID, _ key: KeyID, _ actor: Int?, _ stamp: Int64)
    throws
  {
    guard let actor, persons[actor].id == id else { throw Rejected() }
    persons[actor].version += 1
    hold(actor, 24, stamp)
    sessions.removeAll { $0.person == id && $0.id != key }
  }

  private mutating func book(_ book: BookAttempt, _ stamp: Int64) throws -> Reply {
    var own = tries[book.subject] ?? Attempts()
    if own.until + 24 * Self.hour <= stamp { own = Attempts() }
    if book.session != .edge {
      try check(sessions.contains { $0.id == book.session && $0.end > stamp })
      if own.count >= 5 {
        sessions.removeAll { $0.id == book.session }
        tries[book.subject] = nil
        return .wait(until: .max)
      }
    }
    if own.until > stamp { return .wait(until: own.until) }
    tries[book.subject] = Attempts(count: own.count + 1, last: stamp)
    return .wait(until: 0)
  }

  private mutating func add(_ add: AddPerson, _ stamp: Int64) throws -> Reply {
    try check(!persons.contains { $0.name == add.name })
    var account = AccountID.operator
    switch add.owner {
    case .none: try check(!add.roles.isEmpty)
    case .newAccount:
      account = AccountID(1001 + UInt64(accounts.count))
      accounts.append(account)
    case .account(let own):
      try check(accounts.contains(own) && !persons.contains { $0.account == own })
      account = own
    }
    var person = Person(
      id: PersonID(UInt64(persons.count) + 1), account: account, name: add.name, state: add.state,
      roles: add.roles, level: add.level, createdAt: stamp)
    take(add.secrets, &person)
    persons.append(person)
    return .person(person.id, account)
  }

  private func take(_ secrets: PersonSecrets, _ person: inout Person) {
    person.hasPassword = secrets.verifier != []
    person.hasFactor = secrets.factor != []
    person.codesLeft = secrets.codes.isEmpty ? 0 : 255
  }

  private mutating func open(_ open: OpenSession, _ stamp: Int64, needsPassword: Bool = true) throws
    -> Reply
  {
    let at = try at(open.person)
    let person = persons[at]
    try check(person.state == .active || person.state == .pending)
    switch open.scope {
    case .customer: try check(person.roles.isEmpty && (person.hasPassword || !needsPassword))
    case .operator:
      try check(
        !person.roles.isDisjoint(with: [.support, .risk, .treasury, .admin, .auditor])
          && person.hasPassword && hasFactor(person, stamp))
    case .service: try check(person.roles == .custody || person.roles == .identity)
    }
    try checkProof(open.proof, person, stamp)
    use(open.proof, at, stamp)
    if case .recovery = open.proof.factor { recover(at, stamp) }
    if open.proof.factor != .password, person.factorEnds > stamp { persons[at].factorEnds = 0 }
    tries[open.subject] = nil
    // Whether expired sessions are removed now or later is not observable.
    let own = sessions.filter { $0.person == person.id }
    if own.count >= 10,
      let stalest = own.min(by: { ($0.end, $0.usedAt, $0.id) < ($1.end, $1.usedAt, $1.id) })
    {
      sessions.removeAll { $0.id == stalest.id }
    }
    let session = Session(
      id: KeyID(openedIn: records + 1), person: person.id, scope: open.scope, token: open.token,
      openedAt: stamp, usedAt: stamp)
    sessions.append(session)
    return .key(session.id)
  }

  private mutating func change(
    _ set: SetCredentials, _ key: KeyID, _ actor: Int?, _ stamp: Int64
  ) throws {
    let at = try at(set.person)
    try check(actor == nil || actor == at)
    let old = persons[at]
    try check([.active, .pending, .invited].contains(old.state) && set.version == old.version)
    try check(set.confirmedStep == 0 || behaviour >= Behaviour.accountRecovery)
    persons[at].version += 1
    defer { persons[at].lastStep = max(persons[at].lastStep, set.confirmedStep) }
    switch set.change {
    case .password(let secrets):
      try check(secrets.verifier != [])
      if hasFactor(old, stamp) {
        try check(secrets.factor != [])
        persons[at].hasPassword = true
      } else {
        take(secrets, &persons[at])
        // A lost second factor stays disabled. Only operators enrol a new one.
        if old.hasFactor, old.roles.isEmpty {
          persons[at].hasFactor = false
          persons[at].codesLeft = 0
        }
        persons[at].factorEnds = 0
        if persons[at].hasFactor { persons[at].lastStep = max(old.lastStep, stamp / 30_000_000) }
      }
      try check(old.roles.isEmpty || persons[at].hasFactor)
      if old.state == .invited {
        persons[at].state = .active
      } else {
        hold(at, key == .edge ? 72 : 24, stamp)
        recover(at, stamp, isReset: key == .edge)
      }
    case .factor(let secrets):
      try check(old.roles.isEmpty || secrets.factor != [])
      take(secrets, &persons[at])
      if secrets.factor != [] { persons[at].lastStep = max(old.lastStep, stamp / 30_000_000) }
      persons[at].factorEnds = 0
      if old.hasFactor || stamp - old.createdAt >= 24 * Self.hour { hold(at, 24, stamp) }
    case .codes(let secrets):
      try check(old.hasFactor && secrets.factor != [])
      take(secrets, &persons[at])
      return
    case .name(let name, _, _):
      try check(!persons.contains { $0.name == name && $0.id != old.id })
      persons[at].name = name
      hold(at, 72, stamp)
    }
    sessions.removeAll { $0.person == old.id && (actor == nil || $0.id != key) }
  }

  private mutating func change(_ set: SetPerson, _ actor: Int?, _ stamp: Int64) throws {
    let at = try at(set.person)
    let (old, isOwn) = (persons[at], actor == at)
    if let actor, !isOwn { try check(!persons[actor].roles.isEmpty) }
    try check(old.state != .erased)
    switch set.change {
    case .state(let state):
      let next: [PersonState: [PersonState]] = [
        .invited: [.closed], .pending: [.active, .locked, .closed], .active: [.locked, .closed],
        .locked: [.active, .closed],
      ]
      try check(state == old.state || next[old.state, default: []].contains(state))
      try check(!isOwn || state != .active)
      if let actor, !isOwn, !old.roles.isEmpty {
        try check(persons[actor].roles.contains(.admin))
      }
      if isOwn, state == .closed { try check(isEmpty(old)) }
      persons[at].state = state
      if state != old.state, state == .locked || old.state == .locked && state == .active {
        recover(at, stamp)
      }
      if state == .closed, old.state != .closed {
        persons[at].closedOn = UInt16(stamp / (24 * Self.hour))
      }
      // The account was never used.
      if state == .closed, !old.hasPassword, link(of: old.id) == nil {
        persons[at].account = .operator
      }
      if state == .locked || state == .closed { sessions.removeAll { $0.person == old.id } }
    case .roles(let roles):
      try check(!old.roles.isEmpty && !isOwn)
      if roles != old.roles { sessions.removeAll { $0.person == old.id } }
      persons[at].roles = roles
    case .level(let level, let ends):
      try check(old.roles.isEmpty)
      (persons[at].level, persons[at].levelEnds) = (level, ends)
    case .heldUntil(let time):
      try check(old.roles.isEmpty)
      persons[at].heldUntil = time
    case .isWatched(let isWatched): persons[at].isWatched = isWatched
    case .factorEnds(let ends):
      try check(!ends || (old.hasFactor && !isOwn))
      persons[at].factorEnds = ends ? stamp + 24 * Self.hour : 0
      if ends { hold(at, 96, stamp) }
      if persons[at].factorEnds > old.factorEnds { recover(at, stamp) }
    }
  }
}
