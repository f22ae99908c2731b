// UserState+Identities: sign-up and login through an OpenID Connect provider, and linking and unlinking identities.
//
// Invariants: only customers have identities, and only the customer's own session links one to an existing account.
// A customer without a password keeps the identity until the account is closed. Each `IdentityProof` opens at most
// one session.
// Not here: the rows (IdentityTable), verifying the provider's tokens (Gateway/OpenID).

import Schema

extension UserState {
  /// How far a node's estimate of the cluster time may be ahead, in microseconds.
  private static let clockSkewMax: Int64 = 60_000_000
  /// The time for which a link counts as recent. It equals the lifetime of the account lock link in the email that
  /// announces it.
  private static let recentLinkAge = 7 * Attempt.day

  mutating func apply(
    identity command: IdentityCommand, _ actor: Actor, _ stamp: Int64,
    _ funds: inout FundsState, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard shared.isAt(Behaviour.openID) else { throw .behaviourRefused }
    switch command {
    case .signUp(let add, let new): return try signUp(add, new, actor, stamp, &shared, &events)
    case .logIn(let open, let proof):
      return try logIn(open, proof, stamp, &funds, &shared, &events)
    case .link(let user, let new):
      try checkCustomer(user, isSender: actor)
      guard identities[user] == nil else { throw .userStateRefused }
      try check(new, stamp, shared)
      link(new, to: user, usedAt: new.proof.startedAt, stamp, &shared)
    case .unlink(let user):
      try checkCustomer(user, isSender: actor)
      guard identities[user] != nil, table[actor.user].hasPassword else {
        throw .userStateRefused
      }
      identities.remove(user, &shared.writer)
    case .reseal(let hashes):
      for hash in hashes where hash.new != .none && identities.owner(of: hash.new) == nil {
        guard let user = identities.owner(of: hash.old) else { continue }
        identities.update(user, &shared.writer) { $0.identity = hash.new }
      }
      return .done
    }
    // Linking and unlinking change the credentials, with the same consequences as a new second factor.
    var user = table[actor.user]
    user.version = shared.restore.userVersion(after: user.version)
    hold(&user, for: 24, stamp)
    change(actor.user, user, &shared, &events)
    endSessions(of: actor.user, but: actor.key, &shared, &events)
    return .done
  }

  private mutating func signUp(
    _ add: AddUser, _ new: NewIdentity, _ actor: Actor, _ stamp: Int64,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard add.owner == .newAccount, add.state != .invited else { throw .invalidDefinition }
    guard policy.signUp == .open || policy.signUp == .approval && add.state == .pending else {
      throw .permissionMissing
    }
    try check(new, stamp, shared)
    let user = table.nextUser
    let reply = try addUser(add, actor, stamp, &shared, &events)
    // The login that follows consumes the proof.
    link(new, to: user, usedAt: 0, stamp, &shared)
    return reply
  }

  private mutating func logIn(
    _ open: OpenSession, _ proof: IdentityProof, _ stamp: Int64, _ funds: inout FundsState,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let entry = identities[open.user], entry.identity == proof.identity else {
      throw .userUnknown
    }
    guard proof.startedAt > entry.usedAt, proof.startedAt <= stamp + Self.clockSkewMax else {
      throw .proofOutdated
    }
    let reply = try openSession(open, isByProvider: true, stamp, &funds, &shared, &events)
    identities.update(open.user, &shared.writer) { $0.usedAt = proof.startedAt }
    return reply
  }

  private func checkCustomer(_ user: UserID, isSender actor: Actor) throws(Rejection) {
    guard actor.user >= 0, actor.userID == user, !table[actor.user].isOperator else {
      throw .permissionMissing
    }
  }

  private func check(_ new: NewIdentity, _ stamp: Int64, _ shared: borrowing SharedState)
    throws(Rejection)
  {
    guard new.proof.identity != .none, new.sealed.count <= IdentityDetails.sealedMax else {
      throw .invalidDefinition
    }
    guard new.proof.startedAt <= stamp + Self.clockSkewMax else { throw .proofOutdated }
    try secret.checkCurrent(new.secret)
    guard let owner = identities.owner(of: new.proof.identity).flatMap({ table.index(of: $0) })
    else { return }
    guard table[owner].isFormerCustomer, shared.isAt(Behaviour.releasedNames) else {
      throw .userExists
    }
  }

  private mutating func link(
    _ new: NewIdentity, to user: UserID, usedAt: Int64, _ stamp: Int64,
    _ shared: inout SharedState
  ) {
    if let former = identities.owner(of: new.proof.identity) {
      identities.remove(former, &shared.writer)
    }
    identities.add(
      new.proof.identity, IdentityOwner(user: user, usedAt: usedAt),
      IdentityDetails(linkedAt: stamp, sealed: new.sealed), &shared.writer)
  }

  /// Removes an identity that an attacker may control: any identity after a password reset, and otherwise one that
  /// was recently added to an existing account. Returns whether it removed one.
  mutating func removeSuspectIdentity(
    of user: User, after cause: RecoveryCause, _ stamp: Int64, _ shared: inout SharedState
  ) -> Bool {
    guard let entry = identities[user.id], user.hasPassword else { return false }
    let isRecent = entry.linkedAt > max(user.createdAt, stamp - Self.recentLinkAge)
    guard cause == .reset || isRecent else { return false }
    identities.remove(user.id, &shared.writer)
    return true
  }

  // MARK: Authorisation and audit text

  func privilege(forIdentity command: IdentityCommand) -> Privilege {
    switch command {
    case .signUp, .logIn: .runNode
    case .link, .unlink: .setCredentials
    case .reseal: .operateCluster
    }
  }

  func subject(ofIdentity command: IdentityCommand) -> UserID {
    switch command {
    case .signUp: table.nextUser
    case .logIn(let open, _): open.user
    case .link(let user, _), .unlink(let user): user
    case .reseal: .nobody
    }
  }

  func auditNote(ofIdentity command: IdentityCommand, _ reply: Reply, _ subject: UserID)
    -> AuditNote?
  {
    let note: AuditNote?
    switch command {
    case .signUp(let add, _): note = auditNote(of: .addUser(add), reply, subject)
    case .logIn(let open, _): note = auditNote(of: .openSession(open), reply, subject)
    case .link: return AuditNote(subject: subject, action: "identity.link", details: "")
    case .unlink: return AuditNote(subject: subject, action: "identity.unlink", details: "")
    case .reseal: return nil
    }
    guard var note else { return nil }
    // `Proof.Factor.password` means only that no code was needed.
    let fields = note.details.split(separator: " ").filter { $0 != "proof=password" }
    note.details = (fields + ["via=openid"]).joined(separator: " ")
    return note
  }
}
