// Exchange+Permits: the entry point for all commands except orders, countdowns and listen keys. It
// identifies the sender, checks the proof of authentication (`Proof`), runs the command, consumes
// the proof and writes the audit record.
//
// Invariants: a command is rejected before anything changes. Only an accepted command consumes a
// code. None of these steps apply below `Behaviour.people`.
// Not here: the privilege that each command needs (Permits), the commands' effects.

import Schema
import Wire

/// The sender of a command.
struct Actor {
  /// The key in the command header.
  var key: KeyID
  /// The index of the session's user, or -1.
  var person: Int32 = -1
  /// The key that the command runs as. Operators run as `.admin`.
  var acting: KeyID
  /// The number of the approved proposal that is running, if any.
  var proposal: UInt64?
}

extension Exchange {
  /// Authorises, runs and audits a non-order command.
  mutating func perform(
    _ command: Command, _ key: KeyID, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard isAt(Behaviour.people) else {
      return try carryOut(command, Actor(key: key, acting: key), stamp, &events)
    }
    var (command, proof, device) = (command, Proof?.none, [UInt8]())
    if case .proven(let proven) = command {
      (command, proof, device) = (proven.command, proven.proof, proven.device)
    }
    let actor = try permit(command, key, isProven: proof != nil, stamp)
    let prover = prover(of: command, actor)
    if let proof {
      guard prover >= 0 else { throw .proofMissing }
      if !command.completesFactorSetup(proof) { try check(proof, of: people[prover], stamp) }
      // Using a recovery code starts a withdrawal hold, so it cannot authorise a withdrawal.
      if case .money(.withdraw) = command, case .recovery = proof.factor { throw .withdrawalsHeld }
    }
    let subject = subject(of: command)
    let fields = auditFields(of: command)
    let isProposal = needsApproval(privilege(for: command, actor).permit, actor)
    let reply =
      isProposal
      ? try propose(command, actor, stamp) : try carryOut(command, actor, stamp, &events)
    if let proof, !injector.has(.proofKept) {
      use(proof, of: prover, renewed: command.renewsCodes && !isProposal, stamp, &events)
      forget(BookAttempt.subject(of: key))
    }
    if case .proposed(let number) = reply, isProposal {
      record(note(proposing: command, number, subject: subject, fields), actor, stamp, &events)
    } else if var note = note(of: command, reply, subject: subject, fields) {
      // Only the key of the user who gave the proof decrypts the device details, so keep them only
      // if that user is the record's subject.
      if note.sealed.isEmpty, prover >= 0, people[prover].id == subject { note.sealed = device }
      record(note, actor, stamp, &events)
    } else {
      return reply
    }
    switch command {
    case .people(.setPerson), .people(.decide): dropOrphanedProposals(stamp, &events)
    default: break
    }
    enforceRetention(stamp, &events)
    return reply
  }

  /// Returns the index of the user whose proof accompanies the command, or -1. This is the sender
  /// or, for a link without a session, the link's recipient.
  private func prover(of command: Command, _ actor: Actor) -> Int32 {
    guard actor.key == .edge, case .people(.setCredentials(let set)) = command else {
      return actor.person
    }
    return people.index(of: set.person) ?? -1
  }

  /// Identifies the sender and checks that they may send the command.
  private func permit(
    _ command: Command, _ key: KeyID, isProven: Bool, _ stamp: Int64
  ) throws(Rejection) -> Actor {
    let actor = try identify(key, stamp)
    let permit = privilege(for: command, actor).permit
    if key == .admin {
      guard permit.token || !policy.requiresPeople else {
        throw .roleMissing
      }
    } else if key == .edge {
      guard permit.edge else { throw .permissionMissing }
    } else if actor.person < 0 {
      // API keys keep only the commands that they had before user logins existed.
      guard permit.customers, command.isForKeys else { throw .permissionMissing }
    } else if !people[actor.person].isOperator {
      guard permit.customers else { throw .roleMissing }
      guard isProven || !permit.customersProve else { throw .proofMissing }
    } else {
      let roles = people[actor.person].roles
      guard !permit.roles.isDisjoint(with: roles) || injector.has(.rolesIgnored) else {
        throw .roleMissing
      }
      // Services have no authenticator.
      let needsCode =
        roles.isDisjoint(with: .services) && (permit.operatorsProve || needsApproval(permit, actor))
      guard isProven || !needsCode else { throw .proofMissing }
    }
    return actor
  }

  /// Returns the actor behind a key. Rejects a session that has ended.
  private func identify(_ key: KeyID, _ stamp: Int64) throws(Rejection) -> Actor {
    guard key.isSession else { return Actor(key: key, acting: key) }
    let session = people.sessions[try login(key, stamp)].session
    guard let index = people.index(of: session.person) else { throw .sessionUnknown }
    return Actor(key: key, person: index, acting: people[index].isOperator ? .admin : key)
  }

  // MARK: Cancels

  /// Returns the index of the account whose orders a session or the admin token cancels.
  func canceller(
    person key: KeyID, for account: AccountID, at stamp: Int64
  ) throws(Rejection) -> Int32 {
    guard isAt(Behaviour.people), try venueActor(key, stamp) != nil else {
      return try trader(key, for: account, at: stamp)
    }
    guard let index = customer(account) else { throw .accountUnknown }
    return index
  }

  /// Writes an audit record for a cancel by an operator.
  mutating func recordCancel(
    _ command: Command, _ key: KeyID, _ stamp: Int64, _ events: inout EventBatch
  ) {
    guard isAt(Behaviour.people), let actor = try? venueActor(key, stamp),
      let note = note(of: command, .done, subject: subject(of: command), auditFields(of: command))
    else { return }
    record(note, actor, stamp, &events)
  }

  /// Returns the operator behind a key after checking that they may cancel orders, or `nil` for a
  /// customer.
  private func venueActor(_ key: KeyID, _ stamp: Int64) throws(Rejection) -> Actor? {
    if key.isSession {
      let session = people.sessions[try login(key, stamp)].session
      if let index = people.index(of: session.person), !people[index].isOperator { return nil }
    }
    return try permit(
      .cancelAllOrders(
        CancelAllOrders(account: .operator, symbol: SymbolID(0), cancelClientOrderID: .empty)),
      key, isProven: false, stamp)
  }

  // MARK: Proofs

  /// The length of a TOTP time step, in microseconds.
  static let stepLength: Int64 = 30_000_000

  func check(_ proof: Proof, of person: Person, _ stamp: Int64) throws(Rejection) {
    guard proof.version == person.version else { throw .proofOutdated }
    switch proof.factor {
    case .password: guard !person.needsCode(at: stamp) else { throw .proofMissing }
    case .step(let step):
      guard person.hasFactor else { throw .proofOutdated }
      // Allow for clock skew, but reject steps far in the future, which would lock the user out.
      guard step > person.lastStep || injector.has(.stepReused), step <= stamp / Self.stepLength + 2
      else { throw .proofUsed }
    case .recovery(let number):
      guard number < 8, person.codesLeft >> number & 1 == 1 else { throw .proofUsed }
    }
  }

  /// Consumes a code. A recovery code also starts a withdrawal hold.
  mutating func use(
    _ proof: Proof, of index: Int32, renewed: Bool = false, _ stamp: Int64,
    _ events: inout EventBatch
  ) {
    var person = people[index]
    switch proof.factor {
    case .password: return
    case .step(let step): person.lastStep = max(step, person.lastStep)
    case .recovery(let number):
      // The command may have replaced the recovery codes.
      if !renewed { person.codesLeft &= ~(1 << number) }
      hold(&person, for: 72, stamp)
    }
    change(index, person, &events)
  }

  /// Blocks withdrawals for `hours`. An existing longer hold is kept.
  func hold(_ person: inout Person, for hours: Int64, _ stamp: Int64) {
    guard person.account != .operator else { return }
    person.heldUntil = max(person.heldUntil, stamp + hours * 3_600_000_000)
  }
}

extension KeyID {
  /// Whether this is an API key rather than a session, a node or the admin token.
  @inline(__always)
  var isPlain: Bool { value &- 1 < UInt64(Int64.max) - 1 }
}

extension Command {
  /// Whether this confirms a second factor whose setup has already consumed the old factor's code. `setCredentials`
  /// checks the version itself.
  fileprivate func completesFactorSetup(_ proof: Proof) -> Bool {
    guard case .people(.setCredentials(let set)) = self, case .factor = set.change else {
      return false
    }
    return set.confirmedStep != 0 && proof == Proof(version: set.version, factor: .password)
  }

  /// Whether the command replaces the recovery codes.
  fileprivate var renewsCodes: Bool {
    guard case .people(.setCredentials(let set)) = self else { return false }
    return switch set.change {
    case .factor, .codes: true
    case .password, .name: false
    }
  }

  /// Whether an API key with the necessary permission may send the command.
  fileprivate var isForKeys: Bool {
    switch self {
    case .transfer, .requestWithdrawal, .moveWithdrawal, .setAccountDiscount,
      .money(.withdraw), .money(.takeAddress):
      true
    default: false
    }
  }
}
