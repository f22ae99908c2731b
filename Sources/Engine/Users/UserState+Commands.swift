// UserState+Commands: the handler, privilege, audit subject and audit text of each user command.
//
// Invariant: the switches have no default case, so a new command does not compile until it has all four.
// Not here: privileges that depend on the target (UserState+Privileges), running approved proposals
// (Exchange+Perform).

import Schema

extension UserState {
  mutating func apply(
    _ command: UserCommand, _ actor: Actor, _ stamp: Int64, _ funds: inout FundsState,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    switch command {
    case .bookAttempt(let book): return try countAttempt(book, stamp, &shared, &events)
    case .addUser(let add): return try addUser(add, actor, stamp, &shared, &events)
    case .addService(let add): return try addService(add, actor, stamp, &shared, &events)
    case .setCredentials(let set):
      return try setCredentials(set, actor, stamp, &funds, &shared, &events)
    case .openSession(let open): return try openSession(open, stamp, &funds, &shared, &events)
    case .useSession: return try useSession(actor.key, stamp, &shared, &events)
    case .endSessions(let end): return try endSessions(end, actor, &shared, &events)
    case .setUser(let set): return try setUser(set, actor, stamp, &funds, &shared, &events)
    case .setProfile(let id, let profile): return try setProfile(id, profile, actor, &shared)
    case .eraseUser(let id): return try eraseUser(id, stamp, &funds, &shared, &events)
    case .setPolicy(let policy): return try setPolicy(policy, &shared, &events)
    case .note(let note):
      guard note.isValid else { throw .invalidDefinition }
      return .done
    // An approval may run any command, so `Exchange` handles it.
    case .decide: throw .permissionMissing
    case .bookMail(let subject): return countMail(subject, stamp, &shared)
    case .noteMailed(let number):
      try shared.audit.markMailed(number, &shared.writer)
      return .done
    case .setNotice(let notice): return try setNotice(notice, &shared, &events)
    case .setSecret(let name): return try setSecret(name, &shared, &events)
    case .reseal(let reseal): return try self.reseal(reseal, &shared, &events)
    case .identity(let command):
      return try apply(identity: command, actor, stamp, &funds, &shared, &events)
    case .issueLink(let issue): return try issueLink(issue, actor, stamp, &shared, &events)
    case .recover(let command): return try recover(command, stamp, &funds, &shared, &events)
    }
  }

  func privilege(for command: UserCommand, _ actor: Actor, _ shared: borrowing SharedState)
    -> Privilege
  {
    switch command {
    case .bookAttempt, .bookMail, .noteMailed, .openSession: .runNode
    case .useSession, .note, .setProfile: .useLogin
    case .addUser(let add): privilege(for: add, actor, shared)
    case .addService: .createService
    case .setCredentials: .setCredentials
    case .endSessions(let end): privilege(for: end, actor, shared)
    case .setUser(let set): privilege(for: set, actor, shared)
    case .eraseUser: .erase
    case .recover: .restoreAccess
    case .setPolicy: .setPolicy
    case .decide: .decide
    case .setNotice: .setNotice
    case .setSecret, .reseal: .operateCluster
    case .identity(let command): privilege(forIdentity: command)
    case .issueLink(let issue): privilege(forLinkTo: issue.user, shared)
    }
  }

  // MARK: Audit text

  func subject(of command: UserCommand) -> UserID {
    switch command {
    // Attempts counted by login name identify a user; those counted by known device do not.
    case .bookAttempt(let book):
      (table.user(named: book.subject) ?? table.user(named: book.subject.ofOperator))?.id ?? .nobody
    case .addUser, .addService: table.nextUser
    case .setCredentials(let set): set.user
    case .openSession(let open): open.user
    case .endSessions(let end): end.user
    case .setUser(let set): set.user
    case .setProfile(let user, _), .eraseUser(let user): user
    case .note(let note): note.subject
    case .issueLink(let issue): issue.user
    case .recover(let recover): recover.user
    case .identity(let command): subject(ofIdentity: command)
    case .useSession, .setPolicy, .decide, .bookMail, .noteMailed, .setNotice, .setSecret, .reseal:
      .nobody
    }
  }

  func owner(of account: AccountID, _ shared: borrowing SharedState) -> UserID {
    owner(ofIndex: shared.customer(account), shared)?.id ?? .nobody
  }

  /// Returns the user who owns the account with this index, or its parent.
  func owner(ofIndex account: AccountIndex?, _ shared: borrowing SharedState) -> User? {
    guard let account, case let owner = shared.accounts.owner(account), owner >= 0 else {
      return nil
    }
    return table[owner]
  }

  func auditNote(
    of command: UserCommand, _ reply: Reply, _ subject: UserID
  ) -> AuditNote? {
    func note(_ action: String, _ details: String = "", sealed: [UInt8] = []) -> AuditNote {
      AuditNote(subject: subject, action: action, details: details, sealed: sealed)
    }
    switch command {
    case .bookAttempt(let book):
      // Record only the attempt that starts a delay.
      guard reply == .wait(until: 0), let attempt = attempts[book.subject],
        attempt.until > attempt.last
      else { return nil }
      return note("login.wait", "tries=\(attempt.count) until=\(attempt.until)")
    case .addUser(let add): return note("person.add", details(of: add, reply))
    case .addService(let add): return note("person.add", sealed: add.device)
    case .setCredentials(let set): return auditNote(ofCredentials: set)
    case .recover(let recover):
      return note(RecoverUser.action, "version=\(recover.version)", sealed: recover.before)
    case .openSession(let open):
      return note(
        "session.open", "scope=\(open.scope) proof=\(open.proof.factor.auditName)",
        sealed: open.device)
    case .setSecret(let name): return note("secret.change", "secret=\(name)")
    case .identity(let command): return auditNote(ofIdentity: command, reply, subject)
    // One secret rotation sends `reseal` many times, and the records would be identical.
    case .useSession, .bookMail, .noteMailed, .reseal: return nil
    case .endSessions(let end):
      return switch end.which {
      case .one(let id): note("session.end", "session=\(id.openingRecord)")
      case .all: note("session.end", "all=true")
      case .allBut(let id): note("session.end", "but=\(id.openingRecord)")
      }
    case .setUser(let set):
      let reason = AuditNote.reason(set.note)
      return switch set.change {
      case .state(let state): note("person.state", "state=\(state)" + reason)
      case .roles(let roles): note("person.roles", "roles=\(roles.list)" + reason)
      case .level(let level, let ends):
        note("person.level", "level=\(level)" + Self.until(ends) + reason)
      case .heldUntil(let time): note("person.hold", "until=\(time)" + reason)
      case .isWatched(let isWatched): note("person.watch", "on=\(isWatched)" + reason)
      case .factorEnds(let ends): note("person.factorEnds", "on=\(ends)" + reason)
      }
    case .setProfile: return note("person.profile")
    case .eraseUser: return note("person.erase")
    case .setPolicy(let policy):
      return note(
        "policy.set",
        "signUp=\(policy.signUp) factor=\(policy.requiresFactor) people=\(policy.requiresUsers)"
          + " others=\(policy.approvalsRequired) newAddressHours=\(policy.newAddressHours)"
          + " keepDays=\(policy.retentionDays) auditDays=\(policy.auditDays)"
          + " movementsMax=\(policy.movementsMax)")
    case .note(let note): return note
    case .issueLink(let issue): return issue.note
    case .decide(let decide):
      return note(
        decide.agrees ? "proposal.agree" : "proposal.refuse", "proposal=\(decide.proposal)")
    case .setNotice(let notice):
      guard let notice else { return note("notice.end") }
      return note(
        "notice.set", "begins=\(notice.begins) ends=\(notice.ends) stops=\(notice.stops)")
    }
  }

  private func auditNote(ofCredentials set: SetCredentials) -> AuditNote {
    func note(_ action: String, _ details: String = "", sealed: [UInt8] = []) -> AuditNote {
      AuditNote(subject: set.user, action: action, details: details, sealed: sealed)
    }
    return switch set.change {
    case .password: note("person.password")
    case .factor(let secrets):
      note("person.factor", "on=\(!secrets.factor.isEmpty)" + passkeyCount(of: set.user))
    case .addPasskey: note("person.passkey", "on=true" + passkeyCount(of: set.user))
    case .removePasskey: note("person.passkey", "on=false" + passkeyCount(of: set.user))
    case .codes: note("person.codes")
    case .name(_, _, let before): note("person.name", sealed: before)
    }
  }

  /// Returns ` passkeys=N` for a user who has passkeys.
  private func passkeyCount(of user: UserID) -> String {
    let count = passkeys[user].entries.count
    return count == 0 ? "" : " passkeys=\(count)"
  }

  private static func until(_ day: UInt16) -> String {
    day == 0 ? "" : " until=\(Int64(day) * Attempt.day)"
  }

  private func details(of add: AddUser, _ reply: Reply) -> String {
    var details = "state=\(add.state)"
    if !add.roles.isEmpty { details += " roles=\(add.roles.list)" }
    guard case .user(let id, let account) = reply else { return details }
    if account != .operator { details += " account=\(account.value)" }
    if let index = table.index(of: id), table[index].heldUntil > 0 {
      details += " delayedUntil=\(table[index].heldUntil)"
    }
    return details
  }
}

extension Proof.Factor {
  fileprivate var auditName: String {
    switch self {
    case .password: "password"
    case .step: "code"
    case .recovery: "recovery"
    case .passkey: "passkey"
    }
  }
}
