// UserState+Recovery: revokes the keys and payees that an attacker may have added with a stolen login,
// returns a stolen account to its owner, and erases the keys of erased users.
//
// Invariant: log entries below `Behaviour.accountRecovery` never change keys or payees here.
// Not here: ending sessions (UserState+Sessions), withdrawal holds (UserState+Authorisation).

import Schema

/// An event that suggests that an account's login may have been compromised. Raw values appear in the audit log.
enum RecoveryCause: String {
  /// The owner changed the password while logged in.
  case password
  /// The password was set through a link.
  case reset
  case recoveryCode
  /// Operators scheduled the removal of the second factor.
  case lostFactor
  case lock
  /// The account was unlocked. This covers accounts that were locked below `Behaviour.accountRecovery`, and
  /// keys issued during a lock.
  case unlock

  /// Returns the recovery cause implied by an operator's change to a user, if any.
  init?(from old: User, to new: User) {
    switch (old.state, new.state) {
    case (.active, .locked), (.pending, .locked): self = .lock
    case (.locked, .active): self = .unlock
    case _ where new.factorEnds > old.factorEnds: self = .lostFactor
    default: return nil
    }
  }
}

extension UserState {
  /// The time for which a key is recent after its creation, and a payee after it becomes usable. The period equals the
  /// lifetime of the account lock link in the email that announces them.
  private static let recentAge = 7 * Attempt.day

  /// Revokes the user's withdrawal keys, recent keys and a suspect identity. Except after an ordinary password change,
  /// also removes recent payees and cancels unclaimed withdrawals to them.
  mutating func secureAccount(
    of user: Int32, after cause: RecoveryCause, _ stamp: Int64, _ funds: inout FundsState,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    let (id, account) = (table[user].id, table[user].account)
    guard shared.isAt(Behaviour.accountRecovery), let index = shared.customer(account) else {
      return
    }
    var changes: [(action: String, details: String)] = []
    // A key that can only trade could still give the funds away at a bad price.
    let recent = shared.isAt(Behaviour.recentKeys) ? stamp - Self.recentAge : .max
    for var key in shared.accounts.keys(under: index)
    where (key.permissions.contains(.withdraw) || key.createdAt > recent) && key.isActive(at: stamp)
    {
      key.revoked = true
      shared.rewrite(key, &events)
      changes.append(("key.revoke", "key=\(key.apiKey.prefix(8))..."))
    }
    let payees =
      cause == .password
      ? [] : funds.removePayees(of: account, usableAfter: stamp - Self.recentAge, &shared)
    if !payees.isEmpty {
      changes += payees.map { ("payee.remove", "payee=\($0.number)") }
      // The network's format is not consulted, because it may have changed since the request.
      let ignoresCase = shared.isAt(Behaviour.ethereum)
      funds.cancelWithdrawals(of: account, audit: (id, cause), stamp, &shared, &events) {
        withdrawal in
        let fingerprint = PayeeFingerprint(
          withdrawal.network, withdrawal.address, withdrawal.tag)
        return payees.contains { $0.fingerprint.matches(fingerprint, ignoringCase: ignoresCase) }
      }
    }
    if removeSuspectIdentity(of: table[user], after: cause, stamp, &shared) {
      changes.append(("identity.unlink", "via=openid"))
    }
    for (action, details) in changes {
      let note = AuditNote(
        subject: id, action: action, details: "\(details) cause=\(cause.rawValue)")
      shared.audit.record(note, .node, stamp, &shared.writer, &events)
    }
  }

  /// Unlocks a customer under a new name, without anything that the thief could have chosen or learnt.
  mutating func recover(
    _ recover: RecoverUser, _ stamp: Int64, _ funds: inout FundsState, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let index = table.index(of: recover.user) else { throw .userUnknown }
    let old = table[index]
    guard old.state == .locked, let account = shared.customer(old.account) else {
      throw .userStateRefused
    }
    guard recover.version == old.version else { throw .proposalOutdated }
    guard recover.name != .none, !recover.key.isEmpty else { throw .invalidDefinition }
    try shared.check(note: recover.note)
    try secret.checkCurrent(recover.secret)
    guard table.isAvailable(recover.name, to: old.id, at: shared.settings.behaviour) else {
      throw .userExists
    }

    var user = old
    let secrets = UserSecrets(key: recover.key)
    copyFlags(secrets, &user)
    (user.state, user.name, user.factorEnds) = (.active, recover.name, 0)
    user.version = shared.restore.userVersion(after: user.version)
    // The operators may have been deceived, so the next withdrawal waits and is reviewed.
    hold(&user, for: 72, stamp)
    user.hasWithdrawn = false
    put(secrets, of: index, &shared)
    put(profile: recover.profile, of: index, &shared)
    passkeys.remove(nil, of: user.id, &shared.writer)
    identities.remove(user.id, &shared.writer)
    funds.removePayees(of: user.account, &shared)
    for var key in shared.accounts.keys(under: account) where !key.revoked {
      key.revoked = true
      shared.rewrite(key, &events)
    }
    change(index, user, &shared, &events)
    if old.name != user.name { release(name: old.name, stamp, &shared) }
    return .done
  }

  /// Revokes all keys of the user's accounts and deletes their labels, IP addresses, public keys
  /// and secrets.
  ///
  /// - Returns: whether any key changed.
  @discardableResult
  mutating func eraseKeys(of user: Int32, _ shared: inout SharedState, _ events: inout EventBatch)
    -> Bool
  {
    guard let account = shared.customer(table[user].account) else { return false }
    let keys = shared.accounts.keys(under: account).filter {
      !$0.revoked || $0.terms != .plain || !$0.sealedSecret.isEmpty
    }
    for var key in keys {
      key.revoked = true
      key.terms = .plain
      key.sealedSecret = []
      shared.rewrite(key, &events)
    }
    return !keys.isEmpty
  }

  /// Erases the keys of users who were erased at earlier behaviour versions. Takes O(users) time and
  /// runs once per cluster.
  mutating func eraseKeysOfErasedUsers(_ shared: inout SharedState, _ events: inout EventBatch) {
    for index in 0..<Int32(table.count) where table[index].state == .erased {
      eraseKeys(of: index, &shared, &events)
    }
  }
}
