// UserState+Credentials: changes a user's password, login name and second factors.
//
// Invariants: a command is fully validated before anything changes. `User.hasFactor` is set while the user has an
// authenticator app or a passkey, and an operator always keeps the app. Second factors that operators have declared
// lost never come back.
// Not here: checking proofs (UserState+Authorisation), passkey rows (PasskeyTable).

import Schema
import Wire

extension UserState {
  mutating func setCredentials(
    _ set: SetCredentials, _ actor: Actor, _ stamp: Int64, _ funds: inout FundsState,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let index = table.index(of: set.user) else { throw .userUnknown }
    try checkOwn(index, actor)
    var user = table[index]
    guard user.state.mayLogIn || user.state == .invited else { throw .userStateRefused }
    guard set.version == user.version else { throw .proofOutdated }
    guard !user.isOperator || user.heldUntil <= stamp else { throw .invitationDelayed }
    try secret.checkCurrent(set.secret)
    user.version = shared.restore.userVersion(after: user.version)
    try use(confirmedStep: set.confirmedStep, &user, stamp, shared)
    var new = set.change
    if case .password(let secrets) = new, user.hasFactor, !user.needsCode(at: stamp),
      !user.isOperator
    {
      // The lost second factor has expired, and a password change must not bring it back. Operators
      // are exempt because they enrol a new factor along with the password.
      new = .password(UserSecrets(verifier: secrets.verifier, key: secrets.key))
    }
    let kept = user.needsCode(at: stamp) ? passkeys[user.id].entries : []
    switch new {
    case .password(let secrets):
      try setPassword(secrets, hasPasskeys: !kept.isEmpty, &user, actor, stamp)
    case .factor(let secrets): try setApp(secrets, hasPasskeys: !kept.isEmpty, &user, stamp)
    case .codes(let secrets):
      guard secrets.isValid(hasPasskeys: !kept.isEmpty), user.hasFactor,
        !secrets.factor.isEmpty || !kept.isEmpty
      else { throw .invalidDefinition }
      copyFlags(secrets, &user)
      user.hasFactor = true
    case .name(let name, let profile, _):
      guard name != .none, profile.count <= UserSecrets.profileMax else {
        throw .invalidDefinition
      }
      guard table.isAvailable(name, to: user.id, at: shared.settings.behaviour) else {
        throw .userExists
      }
      user.name = name
      hold(&user, for: 72, stamp)
    case .addPasskey(let secrets, let passkey):
      try checkPasskeyChange(of: index, actor, shared)
      guard !passkey.isUserVerified || shared.isAt(Behaviour.verifiedPasskeys) else {
        throw .behaviourRefused
      }
      guard kept.count < PasskeyList.countMax else { throw .limitReached }
      try add(passkey, secrets, &user, stamp)
    case .removePasskey(let secrets, let number):
      try checkPasskeyChange(of: index, actor, shared)
      guard kept.contains(where: { $0.number == number }) else { throw .proofOutdated }
      try removePasskey(secrets, isLast: kept.count == 1, &user, stamp)
    }
    store(new, of: user, at: index, actor, stamp, &funds, &shared, &events)
    return .done
  }

  // MARK: Validation. These methods change only the copy in `user`.

  private func setPassword(
    _ secrets: UserSecrets, hasPasskeys: Bool, _ user: inout User, _ actor: Actor, _ stamp: Int64
  ) throws(Rejection) {
    guard secrets.isValid(hasPasskeys: hasPasskeys), !secrets.verifier.isEmpty else {
      throw .invalidDefinition
    }
    if user.needsCode(at: stamp) {
      // Keep the second factor and the remaining recovery codes.
      guard !secrets.factor.isEmpty || hasPasskeys else { throw .invalidDefinition }
      user.hasPassword = true
    } else {
      copyFlags(secrets, &user)
      begin(factorOf: &user, stamp)
    }
    guard !user.isOperator || !secrets.factor.isEmpty else { throw .proofMissing }
    if user.state == .invited {
      user.state = .active
    } else {
      // A reset by link proves only access to the mailbox, so it blocks withdrawals for longer.
      hold(&user, for: actor.key == .edge ? 72 : 24, stamp)
    }
  }

  private func setApp(
    _ secrets: UserSecrets, hasPasskeys: Bool, _ user: inout User, _ stamp: Int64
  ) throws(Rejection) {
    guard secrets.isValid(hasPasskeys: hasPasskeys) else { throw .invalidDefinition }
    guard !secrets.factor.isEmpty || !user.isOperator else { throw .proofMissing }
    holdForFactorChange(&user, stamp)
    // If passkeys remain after the app is removed, so do the recovery codes, and the used ones stay used.
    if !secrets.factor.isEmpty || !hasPasskeys { copyFlags(secrets, &user) }
    begin(factorOf: &user, stamp)
  }

  /// Only the user's own session changes passkeys, never a link.
  private func checkPasskeyChange(
    of index: Int32, _ actor: Actor, _ shared: borrowing SharedState
  ) throws(Rejection) {
    guard shared.isAt(Behaviour.passkeys) else { throw .behaviourRefused }
    guard actor.user == index else { throw .permissionMissing }
  }

  private func add(
    _ passkey: NewPasskey, _ secrets: UserSecrets, _ user: inout User, _ stamp: Int64
  ) throws(Rejection) {
    guard secrets.isValid(hasPasskeys: true), !passkey.sealed.isEmpty,
      !passkey.isFirstFactor || secrets.factor.isEmpty
    else { throw .invalidDefinition }
    // Lost factors may have expired since the node read them.
    guard passkey.isFirstFactor != user.needsCode(at: stamp) else { throw .proofOutdated }
    guard !passkey.isFirstFactor || !user.isOperator else { throw .proofMissing }
    holdForFactorChange(&user, stamp)
    if passkey.isFirstFactor { copyFlags(secrets, &user) }
    (user.hasFactor, user.factorEnds) = (true, 0)
  }

  private func removePasskey(
    _ secrets: UserSecrets, isLast: Bool, _ user: inout User, _ stamp: Int64
  ) throws(Rejection) {
    guard secrets.isValid(hasPasskeys: !isLast) else { throw .invalidDefinition }
    guard !secrets.factor.isEmpty || !user.isOperator else { throw .proofMissing }
    holdForFactorChange(&user, stamp)
    if isLast, secrets.factor.isEmpty { copyFlags(secrets, &user) }
    user.factorEnds = 0
  }

  /// Blocks withdrawals for a day, unless a new customer is setting up the first factor.
  private func holdForFactorChange(_ user: inout User, _ stamp: Int64) {
    if user.hasFactor || stamp - user.createdAt >= Attempt.day { hold(&user, for: 24, stamp) }
  }

  /// Completes a change of authenticator app and cancels any scheduled removal.
  private func begin(factorOf user: inout User, _ stamp: Int64) {
    user.factorEnds = 0
    // Also consume the code that confirmed the new factor.
    if user.hasFactor { user.lastStep = max(user.lastStep, stamp / Self.stepLength) }
  }

  /// Marks the code that confirmed a new second factor as used.
  private func use(
    confirmedStep step: Int64, _ user: inout User, _ stamp: Int64,
    _ shared: borrowing SharedState
  ) throws(Rejection) {
    guard step != 0 else { return }
    guard shared.isAt(Behaviour.accountRecovery) else { throw .behaviourRefused }
    guard step <= stamp / Self.stepLength + 2 else { throw .proofUsed }
    user.lastStep = max(user.lastStep, step)
  }

  // MARK: Storing

  /// Stores validated credentials, and revokes the access obtained with the old ones.
  private mutating func store(
    _ new: SetCredentials.Change, of user: User, at index: Int32, _ actor: Actor,
    _ stamp: Int64, _ funds: inout FundsState, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    let old = table[index]
    // The change has replaced the lost factors.
    if !old.needsCode(at: stamp), user.factorEnds == 0 {
      passkeys.remove(nil, of: user.id, &shared.writer)
    }
    switch new {
    case .password(let secrets), .factor(let secrets), .codes(let secrets):
      put(secrets, of: index, &shared)
    case .name(_, let profile, _): put(profile: profile, of: index, &shared)
    case .addPasskey(let secrets, let passkey):
      put(secrets, of: index, &shared)
      passkeys.add(passkey, to: user, stamp, &shared.writer)
    case .removePasskey(let secrets, let number):
      put(secrets, of: index, &shared)
      passkeys.remove(number, of: user.id, &shared.writer)
    }
    change(index, user, &shared, &events)
    if case .codes = new { return }
    endSessions(of: index, but: actor.user == index ? actor.key : .edge, &shared, &events)
    if old.name != user.name { release(name: old.name, stamp, &shared) }
    if case .password = new, old.state != .invited {
      secureAccount(
        of: index, after: actor.key == .edge ? .reset : .password, stamp, &funds, &shared, &events
      )
    }
  }
}
