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

  var users: [User] = []
  var sessions: [Session] = []
  var tries: [ShortHash: Attempts] = [:]
  var policy = UserPolicy.standard
  /// The number of audit records.
  var records: UInt64 = 0
  /// Whether the last command has a record only if the engine still held a session that had expired.
  var isRecordOptional = false
  var accounts: [AccountID]
  /// The active keys.
  var keys: [(account: AccountID, canWithdraw: Bool, createdAt: Int64)] = []
  var links: [(identity: ShortHash, owner: IdentityOwner, linkedAt: Int64)] = []

  /// Returns the reply, or `nil` if the command is rejected. A rejection changes only its session's attempts.
  mutating func apply(_ command: Command, _ key: KeyID, _ stamp: Int64) -> Reply? {
    let before = self
    do {
      return try run(command, key, stamp)
    } catch {
      self = before
      let subject = BookAttempt.subject(of: key)
      if case .proven = command, key.isSession, let count = tries[subject]?.count {
        tries[subject]?.count = count - 1
        if count == 1 { tries[subject] = nil }
      }
      return nil
    }
  }

  private func check(_ isSo: Bool) throws { if !isSo { throw Rejected() } }

  private func at(_ id: UserID) throws -> Int {
    guard let at = users.firstIndex(where: { $0.id == id }) else { throw Rejected() }
    return at
  }

  private func owner(_ key: KeyID, _ stamp: Int64) throws -> Int? {
    guard key.isSession else { return nil }
    guard let session = sessions.first(where: { $0.id == key && $0.end > stamp }) else {
      throw Rejected()
    }
    return try at(session.user)
  }

  private mutating func run(_ all: Command, _ key: KeyID, _ stamp: Int64) throws -> Reply {
    var (command, proof) = (all, Proof?.none)
    if case .proven(let proven) = all { (command, proof) = (proven.command, proven.proof) }
    let actor = try owner(key, stamp)
    try checkPermit(command, key, actor, isProven: proof != nil)
    // A link has no session, so the code must belong to the link's user.
    var prover = actor
    if key == .edge, case .users(.setCredentials(let set)) = command {
      prover = try at(set.user)
    }
    if let proof {
      guard let prover else { throw Rejected() }
      if case .users(.setCredentials(let set)) = command, case .factor = set.change,
        set.confirmedStep != 0, proof.factor == .password
      {
        // The start of the setup consumed the old factor's code.
        try check(proof.version == users[prover].version)
      } else {
        try checkProof(proof, users[prover], stamp)
      }
    }
    let before = sessions
    let reply = try execute(command, key, actor, stamp)
    if let proof, let prover {
      use(proof, prover, stamp, command)
      tries[BookAttempt.subject(of: key)] = nil
    }
    // A customer's request that ends no session and uses up no code leaves no record.
    if case .users(.endSessions) = command, let actor, users[actor].roles.isEmpty,
      proof == nil || proof?.factor == .password
    {
      let ended = before.filter { !sessions.contains($0) }
      if ended.isEmpty { return reply }
      isRecordOptional = ended.allSatisfy { $0.end <= stamp }
    }
    if isRecorded(command, reply) { records += 1 }
    return reply
  }

  private func isRecorded(_ command: Command, _ reply: Reply) -> Bool {
    switch command {
    case .users(.useSession), .users(.bookMail), .users(.reseal), .users(.identity(.reseal)):
      false
    case .users(.bookAttempt(let book)):
      reply == .wait(until: 0) && (tries[book.subject]?.count ?? 1) % 5 == 0
    default: true
    }
  }

  // MARK: Who may

  private func checkPermit(
    _ command: Command, _ key: KeyID, _ actor: Int?, isProven: Bool
  ) throws {
    if key == .admin {
      guard policy.requiresUsers else { return }
      switch command {
      case .setSymbolStatus: return
      case .users(.addUser(let add)) where add.roles == .admin:
        return try check(
          !users.contains { $0.roles.contains(.admin) && $0.state == .active }
            || activeApprovers.count <= Int(policy.approvalsRequired))
      default: throw Rejected()
      }
    }
    let permit = Self.permit(command)
    if key == .edge { return try check(permit.edge) }
    guard let actor else { throw Rejected() }
    let user = users[actor]
    if user.roles.isEmpty {
      try check(permit.customer && (isProven || !permit.customerCode))
    } else {
      let isService = user.roles == .custody || user.roles == .identity
      try check(!permit.roles.isDisjoint(with: user.roles))
      try check(isProven || isService || !permit.code)
      try checkStrictRoles(command, user)
    }
  }

  /// Only risk and admin choose a level, and only an admin acts on another operator or a service.
  private func checkStrictRoles(_ command: Command, _ actor: User) throws {
    let target: UserID
    switch command {
    case .users(.addUser(let add)) where add.level > 0:
      return try check(!actor.roles.isDisjoint(with: [.risk, .admin]))
    case .users(.endSessions(let end)): target = end.user
    case .users(.setUser(let set)):
      if case .isWatched = set.change { return }
      target = set.user
    default: return
    }
    try check(
      target == actor.id || users[try at(target)].roles.isEmpty || actor.roles.contains(.admin))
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
    case .users(.bookAttempt), .users(.bookMail), .users(.openSession),
      .users(.identity(.signUp)), .users(.identity(.logIn)):
      return ([], false, false, false, true)
    case .users(.useSession): return (.all, false, true, false, true)
    case .users(.endSessions): return (.all, false, true, false, true)
    case .users(.addUser(let add)):
      return add.owner == .newAccount
        ? (desk, false, false, false, true) : (.admin, true, false, false, false)
    case .users(.identity(.link)), .users(.identity(.unlink)):
      return ([], true, true, true, false)
    case .users(.setCredentials): return (.all, true, true, true, true)
    case .users(.eraseUser), .users(.setPolicy): return (.admin, true, false, false, false)
    case .users(.setUser(let set)):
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
  private func isEmpty(_ user: User) -> Bool {
    accounts.prefix(3).allSatisfy { $0 != user.account }
  }

  /// The users who can approve a proposal.
  private var activeApprovers: [User] {
    users.filter {
      $0.state == .active && $0.lastStep > 0
        && !$0.roles.isDisjoint(with: [.risk, .treasury, .admin])
    }
  }

  private func hasFactor(_ user: User, _ stamp: Int64) -> Bool {
    user.hasFactor && (user.factorEnds == 0 || user.factorEnds > stamp)
  }

  private func checkProof(_ proof: Proof, _ user: User, _ stamp: Int64) throws {
    try check(proof.version == user.version)
    switch proof.factor {
    case .password:
      try check(!hasFactor(user, stamp))
    case .step(let step):
      try check(user.hasFactor && step > user.lastStep && step <= stamp / 30_000_000 + 2)
    case .recovery(let number): try check(user.codesLeft & (1 << number) != 0)
    // This model has no passkeys; PasskeyTests has its own.
    case .passkey: try check(false)
    }
  }

  private mutating func use(
    _ proof: Proof, _ actor: Int, _ stamp: Int64, _ command: Command? = nil
  ) {
    var hasOtherCodes = false
    if case .users(.setCredentials(let set)) = command {
      switch set.change {
      case .factor, .codes: hasOtherCodes = true
      default: break
      }
    }
    switch proof.factor {
    case .password, .passkey: break
    case .step(let step): users[actor].lastStep = max(step, users[actor].lastStep)
    case .recovery(let number):
      if !hasOtherCodes { users[actor].codesLeft &= ~(1 << number) }
      hold(actor, 72, stamp)
    }
  }

  private mutating func hold(_ at: Int, _ hours: Int64, _ stamp: Int64) {
    guard users[at].roles.isEmpty else { return }
    users[at].heldUntil = max(users[at].heldUntil, stamp + hours * Self.hour)
  }

  /// Revokes withdrawal keys and recent keys, and removes a suspect identity. Each change gets an audit record.
  private mutating func recover(_ at: Int, _ stamp: Int64, isReset: Bool = false) {
    if let link = link(of: users[at].id), users[at].hasPassword {
      let time = links[link].linkedAt
      if isReset || time != users[at].createdAt && stamp - time < 168 * Self.hour {
        links.remove(at: link)
        records += 1
      }
    }
    let account = users[at].account
    let before = keys.count
    keys.removeAll {
      $0.account == account && ($0.canWithdraw || stamp - $0.createdAt < 168 * Self.hour)
    }
    records += UInt64(before - keys.count)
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
      if let actor, users[actor].roles.isEmpty {
        let day = UInt16(stamp / 24 / Self.hour)
        if users[actor].keysDay != day { users[actor].keysToday = 0 }
        users[actor].keysDay = day
        users[actor].keysToday += 1
        users[actor].keysMade += 1
        try check(
          users[actor].account == create.account && users[actor].state == .active
            && users[actor].keysToday <= 10)
      }
      if create.permissions.contains(.withdraw) {
        // The accounts from the setup may only trade, so their keys cannot withdraw.
        try check(!accounts.prefix(3).contains(create.account))
      }
      keys.append((create.account, create.permissions.contains(.withdraw), stamp))
      return .key(.admin)
    case .users(let command): return try execute(command, key, actor, stamp)
    default: throw Rejected()
    }
  }

  private mutating func execute(
    _ command: UserCommand, _ key: KeyID, _ actor: Int?, _ stamp: Int64
  ) throws -> Reply {
    switch command {
    case .setSecret, .reseal: return .done
    case .identity(let command): return try execute(identity: command, key, actor, stamp)
    case .bookAttempt(let book): return try self.book(book, stamp)
    case .addUser(let add): return try self.add(add, stamp)
    case .openSession(let open): return try self.open(open, stamp)
    case .useSession:
      guard let at = sessions.firstIndex(where: { $0.id == key }) else { throw Rejected() }
      if let life = sessions[at].scope.life, stamp - sessions[at].usedAt >= life.idle / 10 {
        sessions[at].usedAt = stamp
      }
    case .endSessions(let end):
      let at = try at(end.user)
      if let actor, actor != at {
        try check(!users[actor].roles.isDisjoint(with: [.support, .risk, .admin]))
      }
      if case .allBut(let kept) = end.which {
        sessions.removeAll { $0.user == end.user && $0.id != kept }
      } else {
        sessions.removeAll { $0.user == end.user }
      }
    case .setCredentials(let set): try change(set, key, actor, stamp)
    case .setUser(let set): try change(set, actor, stamp)
    case .eraseUser(let id):
      let at = try at(id)
      if users[at].state == .erased { return .done }
      try check(users[at].state == .closed && isEmpty(users[at]))
      var erased = User(
        id: id, account: users[at].account, name: .none, state: .erased,
        roles: users[at].roles, level: users[at].level, createdAt: users[at].createdAt)
      erased.version = users[at].version + 1
      (erased.closedOn, erased.levelEnds) = (users[at].closedOn, users[at].levelEnds)
      erased.heldUntil = users[at].heldUntil
      erased.factorEnds = users[at].factorEnds
      (erased.keysMade, erased.keysDay) = (users[at].keysMade, users[at].keysDay)
      erased.keysToday = users[at].keysToday
      erased.isWatched = users[at].isWatched
      users[at] = erased
      links.removeAll { $0.owner.user == id }
      keys.removeAll { $0.account == erased.account }
    case .setPolicy(let new):
      if new.requiresUsers, new != policy {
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
    case .addService, .setProfile, .note, .decide, .noteMailed, .setNotice, .issueLink, .recover:
      throw Rejected()
    }
    return .done
  }

  private func link(of user: UserID) -> Int? { links.firstIndex { $0.owner.user == user } }

  private mutating func execute(
    identity command: IdentityCommand, _ key: KeyID, _ actor: Int?, _ stamp: Int64
  ) throws -> Reply {
    switch command {
    case .signUp(let user, let new):
      try check(policy.signUp == .open || policy.signUp == .approval && user.state == .pending)
      try take(new.proof.identity)
      let id = UserID(UInt64(users.count) + 1)
      links.append((new.proof.identity, IdentityOwner(user: id, usedAt: 0), stamp))
      return try add(user, stamp)
    case .logIn(let session, let proof):
      guard let at = link(of: session.user) else { throw Rejected() }
      try check(links[at].identity == proof.identity && links[at].owner.usedAt < proof.startedAt)
      links[at].owner.usedAt = proof.startedAt
      return try open(session, stamp, needsPassword: false)
    case .link(let id, let new):
      try check(link(of: id) == nil)
      try take(new.proof.identity)
      let owner = IdentityOwner(user: id, usedAt: new.proof.startedAt)
      links.append((new.proof.identity, owner, stamp))
      try changeOwnLink(id, key, actor, stamp)
    case .unlink(let id):
      guard let link = link(of: id), users[try at(id)].hasPassword else { throw Rejected() }
      links.remove(at: link)
      try changeOwnLink(id, key, actor, stamp)
    case .reseal: break
    }
    return .done
  }

  private func hasLeft(_ user: User) -> Bool { user.state == .closed && user.roles.isEmpty }

  private func checkFree(_ name: ShortHash, for id: UserID) throws {
    let others = users.filter { $0.name == name && $0.id != id }
    try check(others.count < 20 && others.allSatisfy(hasLeft))
  }

  private mutating func take(_ identity: ShortHash) throws {
    guard let link = links.firstIndex(where: { $0.identity == identity }) else { return }
    try check(hasLeft(users[try at(links[link].owner.user)]))
    links.remove(at: link)
  }

  private mutating func changeOwnLink(_ id: UserID, _ key: KeyID, _ actor: Int?, _ stamp: Int64)
    throws
  {
    guard let actor, users[actor].id == id else { throw Rejected() }
    users[actor].version += 1
    hold(actor, 24, stamp)
    sessions.removeAll { $0.user == id && $0.id != key }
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

  private mutating func add(_ add: AddUser, _ stamp: Int64) throws -> Reply {
    try checkFree(add.name, for: .nobody)
    var account = AccountID.operator
    switch add.owner {
    case .none: try check(!add.roles.isEmpty)
    case .newAccount:
      account = AccountID(1001 + UInt64(accounts.count))
      accounts.append(account)
    case .account(let own):
      try check(accounts.contains(own) && !users.contains { $0.account == own })
      account = own
    }
    var user = User(
      id: UserID(UInt64(users.count) + 1), account: account, name: add.name, state: add.state,
      roles: add.roles, level: add.level, createdAt: stamp)
    take(add.secrets, &user)
    users.append(user)
    return .user(user.id, account)
  }

  private func take(_ secrets: UserSecrets, _ user: inout User) {
    user.hasPassword = secrets.verifier != []
    user.hasFactor = secrets.factor != []
    user.codesLeft = secrets.codes.isEmpty ? 0 : 255
  }

  private mutating func open(_ open: OpenSession, _ stamp: Int64, needsPassword: Bool = true) throws
    -> Reply
  {
    let at = try at(open.user)
    let user = users[at]
    try check(user.state == .active || user.state == .pending)
    switch open.scope {
    case .customer: try check(user.roles.isEmpty && (user.hasPassword || !needsPassword))
    case .operator:
      try check(
        !user.roles.isDisjoint(with: [.support, .risk, .treasury, .admin, .auditor])
          && user.hasPassword && hasFactor(user, stamp))
    case .service: try check(user.roles == .custody || user.roles == .identity)
    }
    try checkProof(open.proof, user, stamp)
    use(open.proof, at, stamp)
    if case .recovery = open.proof.factor { recover(at, stamp) }
    if open.proof.factor != .password, user.factorEnds > stamp { users[at].factorEnds = 0 }
    tries[open.subject] = nil
    // Whether expired sessions are removed now or later is not observable.
    let own = sessions.filter { $0.user == user.id }
    if own.count >= 10,
      let stalest = own.min(by: { ($0.end, $0.usedAt, $0.id) < ($1.end, $1.usedAt, $1.id) })
    {
      sessions.removeAll { $0.id == stalest.id }
    }
    let session = Session(
      id: KeyID(openedIn: records + 1), user: user.id, scope: open.scope, token: open.token,
      openedAt: stamp, usedAt: stamp)
    sessions.append(session)
    return .key(session.id)
  }

  private mutating func change(
    _ set: SetCredentials, _ key: KeyID, _ actor: Int?, _ stamp: Int64
  ) throws {
    let at = try at(set.user)
    try check(actor == nil || actor == at)
    let old = users[at]
    try check([.active, .pending, .invited].contains(old.state) && set.version == old.version)
    users[at].version += 1
    defer { users[at].lastStep = max(users[at].lastStep, set.confirmedStep) }
    switch set.change {
    case .addPasskey, .removePasskey: try check(false)
    case .password(let secrets):
      try check(secrets.verifier != [])
      if hasFactor(old, stamp) {
        try check(secrets.factor != [])
        users[at].hasPassword = true
      } else {
        take(secrets, &users[at])
        // A lost second factor stays disabled. Only operators enrol a new one.
        if old.hasFactor, old.roles.isEmpty {
          users[at].hasFactor = false
          users[at].codesLeft = 0
        }
        users[at].factorEnds = 0
        if users[at].hasFactor { users[at].lastStep = max(old.lastStep, stamp / 30_000_000) }
      }
      try check(old.roles.isEmpty || users[at].hasFactor)
      if old.state == .invited {
        users[at].state = .active
      } else {
        hold(at, key == .edge ? 72 : 24, stamp)
        recover(at, stamp, isReset: key == .edge)
      }
    case .factor(let secrets):
      try check(old.roles.isEmpty || secrets.factor != [])
      take(secrets, &users[at])
      if secrets.factor != [] { users[at].lastStep = max(old.lastStep, stamp / 30_000_000) }
      users[at].factorEnds = 0
      if old.hasFactor || stamp - old.createdAt >= 24 * Self.hour { hold(at, 24, stamp) }
    case .codes(let secrets):
      try check(old.hasFactor && secrets.factor != [])
      take(secrets, &users[at])
      return
    case .name(let name, _, _):
      try checkFree(name, for: old.id)
      users[at].name = name
      hold(at, 72, stamp)
    }
    sessions.removeAll { $0.user == old.id && (actor == nil || $0.id != key) }
  }

  private mutating func change(_ set: SetUser, _ actor: Int?, _ stamp: Int64) throws {
    let at = try at(set.user)
    let (old, isOwn) = (users[at], actor == at)
    if let actor, !isOwn { try check(!users[actor].roles.isEmpty) }
    try check(old.state != .erased)
    switch set.change {
    case .state(let state):
      let next: [User.State: [User.State]] = [
        .invited: [.closed], .pending: [.active, .locked, .closed], .active: [.locked, .closed],
        .locked: [.active, .closed],
      ]
      try check(state == old.state || next[old.state, default: []].contains(state))
      try check(!isOwn || state != .active)
      if let actor, !isOwn, !old.roles.isEmpty {
        try check(users[actor].roles.contains(.admin))
      }
      if isOwn, state == .closed { try check(isEmpty(old)) }
      users[at].state = state
      if state != old.state, state == .locked || old.state == .locked && state == .active {
        recover(at, stamp)
      }
      if state == .closed, old.state != .closed {
        users[at].closedOn = UInt16(stamp / (24 * Self.hour))
      }
      // The account was never used.
      if state == .closed, !old.hasPassword, link(of: old.id) == nil {
        users[at].account = .operator
      }
      if state == .locked || state == .closed { sessions.removeAll { $0.user == old.id } }
    case .roles(let roles):
      try check(!old.roles.isEmpty && !isOwn)
      if roles != old.roles { sessions.removeAll { $0.user == old.id } }
      users[at].roles = roles
    case .level(let level, let ends):
      try check(old.roles.isEmpty)
      (users[at].level, users[at].levelEnds) = (level, ends)
    case .heldUntil(let time):
      try check(old.roles.isEmpty)
      users[at].heldUntil = time
    case .isWatched(let isWatched): users[at].isWatched = isWatched
    case .factorEnds(let ends):
      try check(!ends || (old.hasFactor && !isOwn))
      let isGone =
        old.hasFactor && (1...stamp).contains(old.factorEnds)
      try check(ends || !isGone)
      users[at].factorEnds = isGone ? stamp : ends ? stamp + 24 * Self.hour : 0
      if ends { hold(at, 96, stamp) }
      if users[at].factorEnds > old.factorEnds { recover(at, stamp) }
    }
  }
}
