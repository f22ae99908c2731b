// UserState+Authorisation: identifies the sender of a command, enforces its privilege, and checks and
// consumes the proof of authentication (`Proof`).
//
// Invariant: access is denied unless the command's permit names the sender.
// Not here: the privilege of each command (the +Commands files), the order of these steps
// (Exchange+Perform).

import Schema
import Wire

extension UserState {
  /// Returns the index of the user whose proof accompanies the command, or -1. This is the sender
  /// or, for a link without a session, the link's recipient.
  func prover(of command: Command, _ actor: Actor) -> Int32 {
    guard actor.key == .edge, case .users(.setCredentials(let set)) = command else {
      return actor.user
    }
    return table.index(of: set.user) ?? -1
  }

  /// Identifies the sender and checks that they may send the command.
  func permit(
    _ command: Command, _ key: KeyID, isProven: Bool, _ stamp: Int64,
    _ shared: borrowing SharedState
  ) throws(Rejection) -> Actor {
    let actor = try identify(key, stamp)
    let permit = privilege(for: command, actor, shared).permit
    if key == .admin {
      guard permit.token || !policy.requiresUsers else {
        throw .roleMissing
      }
    } else if key == .edge {
      guard permit.edge else { throw .permissionMissing }
    } else if actor.user < 0 {
      // API keys may send only the commands that were available to them before user logins existed.
      guard permit.customers, command.isForKeys else { throw .permissionMissing }
    } else if !table[actor.user].isOperator {
      guard permit.customers else { throw .roleMissing }
      guard isProven || !permit.customersProve else { throw .proofMissing }
    } else {
      let roles = table[actor.user].roles
      guard !permit.roles.isDisjoint(with: roles) || shared.injector.has(.rolesIgnored) else {
        throw .roleMissing
      }
      // Services have no authenticator.
      let needsCode =
        roles.isDisjoint(with: .services)
        && (permit.operatorsProve || needsApproval(permit, actor, shared))
      guard isProven || !needsCode else { throw .proofMissing }
    }
    return actor
  }

  /// Returns the actor behind a key. Rejects a session that has ended.
  private func identify(_ key: KeyID, _ stamp: Int64) throws(Rejection) -> Actor {
    guard key.isSession else { return Actor(key: key, acting: key) }
    let session = table.sessions[try validSession(key, stamp)].session
    guard let index = table.index(of: session.user) else { throw .sessionUnknown }
    return Actor(
      key: key, user: index, userID: table[index].id, acting: table[index].isOperator ? .admin : key
    )
  }

  /// Returns the operator behind a key after checking that they may cancel orders, or `nil` for a
  /// customer.
  func cancellingOperator(_ key: KeyID, _ stamp: Int64, _ shared: borrowing SharedState)
    throws(Rejection) -> Actor?
  {
    if key.isSession {
      let session = table.sessions[try validSession(key, stamp)].session
      if let index = table.index(of: session.user), !table[index].isOperator { return nil }
    }
    return try permit(
      .cancelAllOrders(
        CancelAllOrders(account: .operator, symbol: SymbolID(0), cancelClientOrderID: .empty)),
      key, isProven: false, stamp, shared)
  }

  // MARK: Proofs

  /// The length of a TOTP time step, in microseconds.
  static let stepLength: Int64 = 30_000_000

  func check(_ proof: Proof, of user: User, _ stamp: Int64, _ shared: borrowing SharedState)
    throws(Rejection)
  {
    guard proof.version == user.version else { throw .proofOutdated }
    switch proof.factor {
    case .password: guard !user.needsCode(at: stamp) else { throw .proofMissing }
    case .step(let step):
      guard user.hasFactor else { throw .proofOutdated }
      // Allow for clock skew, but reject steps far in the future, which would lock the user out.
      guard step > user.lastStep || shared.injector.has(.stepReused),
        step <= stamp / Self.stepLength + 2
      else { throw .proofUsed }
    case .recovery(let number):
      guard number < 8, user.codesLeft >> number & 1 == 1 else { throw .proofUsed }
    case .passkey(let signed):
      guard !signed.isUserVerified || shared.isAt(Behaviour.verifiedPasskeys) else {
        throw .behaviourRefused
      }
      let list = passkeys[user.id]
      guard list.entries.contains(where: { $0.number == signed.number }) else {
        throw .proofOutdated
      }
      guard signed.uses == list.uses else { throw .proofUsed }
    }
  }

  /// Marks the proof's code or challenge as used. A recovery code also starts a withdrawal hold.
  mutating func use(
    _ proof: Proof, of index: Int32, renewed: Bool = false, _ stamp: Int64,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    var user = table[index]
    switch proof.factor {
    case .password: return
    case .passkey(let signed): return passkeys.use(signed, of: user.id, stamp, &shared.writer)
    case .step(let step): user.lastStep = max(step, user.lastStep)
    case .recovery(let number):
      // The command may have replaced the recovery codes.
      if !renewed { user.codesLeft &= ~(1 << number) }
      hold(&user, for: 72, stamp)
    }
    change(index, user, &shared, &events)
  }

  /// Blocks withdrawals for `hours`. An existing longer hold is kept.
  func hold(_ user: inout User, for hours: Int64, _ stamp: Int64) {
    guard user.account != .operator else { return }
    user.heldUntil = max(user.heldUntil, stamp + hours * 3_600_000_000)
  }
}

extension Command {
  /// Whether an API key with the necessary permission may send the command.
  fileprivate var isForKeys: Bool {
    switch self {
    case .transfer, .requestWithdrawal, .moveWithdrawal, .setAccountDiscount,
      .funds(.payOut), .funds(.takeAddress):
      true
    default: false
    }
  }
}
