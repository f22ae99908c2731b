// UserState+Users: adds, changes, locks, closes and erases users, and sets the user policy.
//
// Invariants: a command is fully validated before anything changes. An account's lock matches its
// owner's state. A user who cannot log in has no sessions.
// Not here: authorisation (UserState+Authorisation), credentials (UserState+Credentials), logins (UserState+Sessions).

import Schema
import Wire

extension UserState {
  // MARK: Adding

  mutating func addUser(
    _ add: AddUser, _ actor: Actor, _ stamp: Int64, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard add.name != .none, add.secrets.isValid, add.profile.count <= UserSecrets.profileMax,
      add.level <= User.levelMax, add.roles.isValid, add.roles.isEmpty != (add.owner == .none),
      add.state == .invited || add.state == .pending || add.state == .active
    else { throw .invalidDefinition }
    try secret.checkCurrent(add.secret)
    guard table.isAvailable(add.name, to: .nobody, at: shared.settings.behaviour) else {
      throw .userExists
    }
    guard table.count < UserTable.countMax else { throw shared.reached(.users) }
    var user = User(
      id: table.nextUser, name: add.name, state: add.state, roles: add.roles, level: add.level,
      createdAt: stamp)
    copyFlags(add.secrets, &user)
    if recoveryDelay(shared) > 0, isRecovery(add, actor, shared) {
      user.heldUntil = stamp + recoveryDelay(shared)
    }
    switch add.owner {
    case .none: break
    case .account(let account):
      guard let index = shared.customer(account),
        shared.accounts.links[Int(index)].parent == .absent
      else {
        throw .accountUnknown
      }
      guard shared.accounts.links[Int(index)].owner < 0 else { throw .userExists }
      user.account = account
    case .newAccount:
      guard shared.accounts.count < AccountTable.countMax else { throw shared.reached(.accounts) }
      user.account = openAccount(of: user.id, stamp, &shared, &events)
    }
    table.add(user)
    shared.writer.write(EngineRows.userKey(user.id), EngineRows.row(user), replacing: 0)
    let index = Int32(table.count - 1)
    put(add.secrets, of: index, &shared)
    put(profile: add.profile, of: index, &shared)
    if let account = shared.accounts.index(of: user.account), user.account != .operator {
      shared.accounts.own(account, by: index, isLocked: user.state.isLocked)
    }
    recordInvitation(of: user, actor, &shared)
    publish(user, was: nil, shared, &events)
    return .user(user.id, user.account)
  }

  mutating func addService(
    _ add: AddService, _ actor: Actor, _ stamp: Int64, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard shared.isAt(Behaviour.strictApprovals) else { throw .behaviourRefused }
    guard add.user.state == .active, !add.user.roles.isDisjoint(with: .services) else {
      throw .invalidDefinition
    }
    guard table.sessionCount < UserTable.sessionsMax else { throw shared.reached(.sessions) }
    let session = Session(
      id: KeyID(openedIn: actor.proposal ?? shared.audit.number + 1), user: table.nextUser,
      scope: .service, token: add.token, openedAt: stamp, usedAt: stamp)
    _ = try addUser(add.user, actor, stamp, &shared, &events)
    return start(session, &shared, &events)
  }

  private mutating func openAccount(
    of user: UserID, _ stamp: Int64, _ shared: inout SharedState, _ events: inout EventBatch
  ) -> AccountID {
    var name = "c\(user.value)"
    while shared.accounts.isNameTaken(name) { name += "-" }
    let info = AccountInfo(
      id: shared.accounts.nextAccount, name: name, permissions: [.trade, .withdraw, .transfer],
      limits: .standard, createdAt: stamp)
    shared.add(info, &events)
    return info.id
  }

  // MARK: Changing

  /// Checks that `actor` may change the user at `index`. The actor must be that user, the admin token, a
  /// node, or an operator with one of `roles`.
  func checkOwn(
    _ index: Int32, _ actor: Actor, orAnyOf roles: Roles = []
  ) throws(Rejection) {
    guard actor.user >= 0, actor.user != index else { return }
    guard !table[actor.user].roles.isDisjoint(with: roles) else { throw .roleMissing }
  }

  /// Returns whether a user has never accepted the invitation. A recovered customer has no password either.
  private func hasNotAccepted(_ user: User, _ shared: borrowing SharedState) -> Bool {
    !user.hasPassword && identities[user.id] == nil
      && (user.state == .invited || !shared.isAt(Behaviour.corrections))
  }

  mutating func setUser(
    _ set: SetUser, _ actor: Actor, _ stamp: Int64, _ funds: inout FundsState,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let index = table.index(of: set.user) else { throw .userUnknown }
    var user = table[index]
    let isOwn = actor.user == index
    if !isOwn, actor.user >= 0, !table[actor.user].isOperator { throw .roleMissing }
    guard user.state != .erased else { throw .userStateRefused }
    try shared.check(note: set.note)
    switch set.change {
    case .state(let state):
      // Only admins may change another operator's state. Otherwise any operator could lock out all approvers.
      if !isOwn, actor.user >= 0, user.isOperator {
        guard table[actor.user].roles.contains(.admin) else { throw .roleMissing }
      }
      guard user.state.leads(to: state) else { throw .userStateRefused }
      if isOwn, !user.isOperator, state == .closed {
        try checkEmpty(user, allowsBalances: set.forfeited != .none, funds, shared)
      }
      // Users cannot reactivate themselves.
      guard !isOwn || state != .active else { throw .roleMissing }
      user.state = state
      if state == .closed, table[index].state != .closed {
        user.closedOn = UInt16(clamping: stamp / Attempt.day)
      }
      // The freed account's keys keep working, and it can get another owner.
      if state == .closed, hasNotAccepted(table[index], shared) { user.account = .operator }
    case .roles(let roles):
      guard roles.isValid, !roles.isEmpty, user.isOperator else { throw .invalidDefinition }
      guard !isOwn else { throw .roleMissing }
      user.roles = roles
    case .level(let level, let ends):
      guard level <= User.levelMax, !user.isOperator,
        ends == 0 || Int64(ends) > stamp / Attempt.day
      else { throw .invalidDefinition }
      (user.level, user.levelEnds) = (level, ends)
    case .heldUntil(let time):
      guard time >= 0, !user.isOperator else { throw .invalidDefinition }
      user.heldUntil = time
    case .isWatched(let isWatched): user.isWatched = isWatched
    case .factorEnds(let ends):
      guard user.hasFactor || !ends else { throw .userStateRefused }
      guard !isOwn || !ends else { throw .roleMissing }
      // Neither a cancellation nor another reset may revive factors that have expired.
      let hasExpired =
        shared.isAt(Behaviour.passkeys) && user.hasFactor && !user.needsCode(at: stamp)
      guard ends || !hasExpired else { throw .userStateRefused }
      user.factorEnds = hasExpired ? stamp : ends ? stamp + Attempt.day : 0
      if ends { hold(&user, for: 24 + 72, stamp) }
    }
    let old = table[index]
    if user == old { return .done }
    change(index, user, &shared, &events)
    // A change of roles requires a new login.
    if !user.state.mayLogIn || user.roles != old.roles {
      endSessions(of: index, but: .edge, &shared, &events)
    }
    if user.state.isLocked, !old.state.isLocked {
      funds.cancelWithdrawals(
        of: table[index].account, audit: (user.id, .lock), stamp, &shared, &events)
    }
    if let cause = RecoveryCause(from: old, to: user) {
      secureAccount(of: index, after: cause, stamp, &funds, &shared, &events)
    }
    revokeOrphanedLinks(issuedBy: index, stamp, &shared, &events)
    return .done
  }

  mutating func setProfile(
    _ id: UserID, _ profile: [UInt8], _ actor: Actor, _ shared: inout SharedState
  ) throws(Rejection) -> Reply {
    guard let index = table.index(of: id) else { throw .userUnknown }
    try checkOwn(index, actor)
    guard table[index].state != .erased else { throw .userStateRefused }
    guard profile.count <= UserSecrets.profileMax else { throw .invalidDefinition }
    put(profile: profile, of: index, &shared)
    return .done
  }

  /// Erases a user's personal data, keeping the account and its history. Rejects a user with more
  /// than `accountsMax` accounts.
  mutating func eraseUser(
    _ id: UserID, _ stamp: Int64, accountsMax: Int = .max, _ funds: inout FundsState,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let index = table.index(of: id) else { throw .userUnknown }
    if table[index].state == .erased { return .done }
    guard table[index].state == .closed else { throw .userStateRefused }
    guard !isRetained(table[index], stamp) else { throw .userKept }
    try checkEmpty(table[index], accountsMax: accountsMax, funds, shared)
    release(name: table[index].name, stamp, &shared)
    erase(index, &funds, &shared, &events)
    if shared.isAt(Behaviour.accountRecovery) { eraseKeys(of: index, &shared, &events) }
    return .done
  }

  /// Reapplies an erasure after restoring a state from before it. Orders and balances in the
  /// restored account remain, but the user cannot access them.
  mutating func reapplyErasure(
    _ id: UserID, _ stamp: Int64, _ funds: inout FundsState, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) -> Bool {
    guard let index = table.index(of: id) else { return false }
    // This is safe at every behaviour version: it is not part of replaying a log entry, and all
    // versions can read the resulting rows.
    let hadKeys = eraseKeys(of: index, &shared, &events)
    guard table[index].state != .erased else { return hadKeys }
    erase(index, &funds, &shared, &events)
    endSessions(of: index, but: .edge, &shared, &events)
    if !shared.restore.isPending { finishErasure(index, stamp, &funds, &shared, &events) }
    return true
  }

  /// Makes the changes that `reapplyErasure` has left until the restore is reported. Before that, their audit records
  /// would take lost numbers, and consumers would undo their events.
  mutating func finishReappliedErasures(
    _ stamp: Int64, _ funds: inout FundsState, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    var candidates = table.operators
    for withdrawal in funds.withdrawals.all {
      if let account = shared.customer(withdrawal.account) {
        candidates.append(shared.accounts.owner(account))
      }
    }
    for index in candidates.filter({ $0 >= 0 && table[$0].state == .erased }).sorted() {
      finishErasure(index, stamp, &funds, &shared, &events)
    }
  }

  private mutating func finishErasure(
    _ index: Int32, _ stamp: Int64, _ funds: inout FundsState, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    funds.cancelWithdrawals(of: table[index].account, audit: nil, stamp, &shared, &events)
    revokeOrphanedLinks(issuedBy: index, stamp, &shared, &events)
  }

  private mutating func erase(
    _ index: Int32, _ funds: inout FundsState, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    var user = table[index]
    let id = user.id
    user.state = .erased
    user.name = .none
    user.hasPassword = false
    user.hasFactor = false
    user.codesLeft = 0
    user.lastStep = 0
    user.version = shared.restore.userVersion(after: user.version)
    shared.writer.delete(EngineRows.secretsKey(id), hash: table.secretsHashes[Int(index)])
    table.secretsHashes[Int(index)] = 0
    shared.writer.delete(EngineRows.profileKey(id), hash: table.profileHashes[Int(index)])
    table.profileHashes[Int(index)] = 0
    identities.remove(id, &shared.writer)
    passkeys.remove(nil, of: id, &shared.writer)
    // A proposed recovery contains the user's key.
    for (at, proposal) in proposals.all.enumerated().reversed() {
      if case .users(.recover(let recover)) = proposal.command, recover.user == id {
        end(proposal: at, &shared)
      }
    }
    funds.removePayees(of: user.account, &shared)
    change(index, user, &shared, &events)
  }

  /// Checks that the user's account and sub-accounts have no balances, debts or pending deposits.
  private func checkEmpty(
    _ user: User, accountsMax: Int = .max, allowsBalances: Bool = false,
    _ funds: borrowing FundsState,
    _ shared: borrowing SharedState
  ) throws(Rejection) {
    guard user.account != .operator, let own = shared.accounts.index(of: user.account) else {
      return
    }
    var (account, visited) = (own, 0)
    while account != .absent {
      visited += 1
      guard visited <= accountsMax else { throw .limitReached }
      guard allowsBalances || shared.ledger.isEmpty(account),
        !funds.expectsDeposit(shared.accounts.id(account)), !shared.accounts.hasDebt(account)
      else {
        throw .userStateRefused
      }
      account =
        account == own
        ? shared.accounts.links[Int(own)].newestChild : shared.accounts.links[Int(account)].sibling
    }
  }

  /// The active operators who hold an approving role and have logged in.
  var activeApprovers: [User] {
    table.operators.map { table[$0] }.filter {
      $0.state == .active && $0.lastStep > 0 && !$0.roles.isDisjoint(with: .deciding)
    }
  }

  mutating func setPolicy(
    _ policy: UserPolicy, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard policy.isValid else { throw .invalidDefinition }
    if policy == self.policy { return .done }
    // Prevent a lockout: an admin and enough approvers must have logged in.
    if policy.requiresUsers {
      let able = activeApprovers
      guard able.contains(where: { $0.roles.contains(.admin) }),
        able.count > Int(policy.approvalsRequired)
      else { throw .userStateRefused }
    }
    self.policy = policy
    policyHash = shared.writer.write(
      EngineRows.policyKey, EngineRows.row(policy), replacing: policyHash)
    events.append(.users(.policyChanged(policy)))
    return .done
  }

  mutating func setNotice(
    _ notice: VenueNotice?, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard notice?.isValid ?? true else { throw .invalidDefinition }
    if notice == self.notice { return .done }
    if let notice {
      noticeHash = shared.writer.write(
        EngineRows.noticeKey, EngineRows.row(notice), replacing: noticeHash)
    } else {
      shared.writer.delete(EngineRows.noticeKey, hash: noticeHash)
      noticeHash = 0
    }
    self.notice = notice
    events.append(.users(.noticeChanged(notice)))
    return .done
  }

  /// Records that the account's owner has completed a withdrawal, which ends mandatory review.
  mutating func markWithdrawn(
    _ withdrawal: Withdrawal, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    guard let index = shared.accounts.index(of: withdrawal.account),
      shared.accounts.owner(index) >= 0
    else {
      return
    }
    let owner = shared.accounts.owner(index)
    var user = table[owner]
    // A withdrawal from before a recovery may be the thief's.
    if user.hasWithdrawn
      || withdrawal.requestedAt < user.heldUntil && shared.isAt(Behaviour.corrections)
    {
      return
    }
    user.hasWithdrawn = true
    change(owner, user, &shared, &events)
  }

  // MARK: Rows

  /// Copies the flags that describe `secrets` into the user's in-memory state.
  func copyFlags(_ secrets: UserSecrets, _ user: inout User) {
    user.hasPassword = !secrets.verifier.isEmpty
    user.hasFactor = !secrets.factor.isEmpty
    user.codesLeft = UInt8(truncatingIfNeeded: (1 << secrets.codes.count) - 1)
  }

  mutating func change(
    _ index: Int32, _ user: User, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    let key = EngineRows.userKey(user.id)
    let old = RowHash.of(key: key, value: EngineRows.row(table[index]))
    if user.account == .operator, let account = shared.customer(table[index].account) {
      shared.accounts.own(account, by: -1, isLocked: false)
    }
    publish(user, was: table[index], shared, &events)
    table.change(index, user)
    shared.writer.write(key, EngineRows.row(user), replacing: old)
    if user.account != .operator, let account = shared.accounts.index(of: user.account) {
      shared.accounts.own(account, by: index, isLocked: user.state.isLocked)
    }
  }

  private func publish(
    _ user: User, was old: User?, _ shared: borrowing SharedState, _ events: inout EventBatch
  ) {
    events.append(.users(.userChanged(user)))
    if shared.isAt(Behaviour.customerEvents), let change = CustomerChange(from: old, to: user) {
      events.append(.customerChanged(change))
    }
  }

  mutating func put(_ secrets: UserSecrets, of index: Int32, _ shared: inout SharedState) {
    table.secretsHashes[Int(index)] = shared.writer.write(
      EngineRows.secretsKey(table[index].id), EngineRows.row(secrets),
      replacing: table.secretsHashes[Int(index)])
  }

  mutating func put(profile: [UInt8], of index: Int32, _ shared: inout SharedState) {
    table.profileHashes[Int(index)] = shared.writer.write(
      EngineRows.profileKey(table[index].id), EngineRows.row(profile: profile),
      replacing: table.profileHashes[Int(index)])
  }
}

extension User.State {
  var mayLogIn: Bool { self == .active || self == .pending }

  func leads(to next: User.State) -> Bool {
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
      && (isDisjoint(with: .services) || rawValue.nonzeroBitCount == 1)
  }
}
