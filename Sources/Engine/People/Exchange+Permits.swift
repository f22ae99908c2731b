// Exchange+Permits: everything but orders comes through here: who asks is looked up, the code is checked and used up,
// the command runs, and the trail tells of it.
//
// Invariants: a refusal is decided before the first change; a code is used up only with an accepted command; below
// `Behaviour.people` nothing here happens.
// Not here: the privilege that a command needs (Permits), what commands do.

import Schema
import Wire

/// Who sends a command.
struct Actor {
  /// What stands in the header.
  var key: KeyID
  /// The person behind a session, or -1.
  var person: Int32 = -1
  /// As whom the command runs: operators as the venue itself.
  var acting: KeyID
  /// The number of the approved proposal that is running, if any.
  var proposal: UInt64?
}

extension Exchange {
  /// Runs a command that is no order.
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
      // A recovery code holds withdrawals back: it cannot be the code of one.
      if case .money(.withdraw) = command, case .recovery = proof.factor { throw .withdrawalsHeld }
    }
    let subject = subject(of: command)
    let fields = auditFields(of: command)
    let isProposal = needsOthers(privilege(for: command, actor).permit, actor)
    let reply =
      isProposal
      ? try propose(command, actor, stamp) : try carryOut(command, actor, stamp, &events)
    if let proof, !planted.has(.proofKept) {
      use(proof, of: prover, renewed: command.renewsCodes && !isProposal, stamp, &events)
      forget(BookAttempt.subject(of: key))
    }
    if case .proposed(let number) = reply, isProposal {
      record(note(proposing: command, number, subject: subject, fields), actor, stamp, &events)
    } else if var note = note(of: command, reply, subject: subject, fields) {
      // Nobody else's key opens it.
      if note.sealed.isEmpty, prover >= 0, people[prover].id == subject { note.sealed = device }
      record(note, actor, stamp, &events)
    } else {
      return reply
    }
    switch command {
    case .people(.setPerson), .people(.decide): dropOrphanedProposals(stamp, &events)
    default: break
    }
    forgetOld(stamp, &events)
    return reply
  }

  /// Whose code comes with the command, or -1: the sender's; with a link, which has no session, that of whom it is for.
  private func prover(of command: Command, _ actor: Actor) -> Int32 {
    guard actor.key == .edge, case .people(.setCredentials(let set)) = command else {
      return actor.person
    }
    return people.index(of: set.person) ?? -1
  }

  /// Looks up who sends the command, and whether that is enough for it.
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
      // API keys: what was theirs before there were persons.
      guard permit.customers, command.isForKeys else { throw .permissionMissing }
    } else if !people[actor.person].isOperator {
      guard permit.customers else { throw .roleMissing }
      guard isProven || !permit.customersProve else { throw .proofMissing }
    } else {
      let roles = people[actor.person].roles
      guard !permit.roles.isDisjoint(with: roles) || planted.has(.rolesIgnored) else {
        throw .roleMissing
      }
      // Services have no authenticator.
      let needsCode =
        roles.isDisjoint(with: .services) && (permit.operatorsProve || needsOthers(permit, actor))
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

  /// The account whose orders a session or the token cancels.
  func canceller(
    person key: KeyID, for account: AccountID, at stamp: Int64
  ) throws(Rejection) -> Int32 {
    guard isAt(Behaviour.people), try venueActor(key, stamp) != nil else {
      return try trader(key, for: account, at: stamp)
    }
    guard let index = customer(account) else { throw .accountUnknown }
    return index
  }

  /// What operators cancel stands in the trail.
  mutating func recordCancel(
    _ command: Command, _ key: KeyID, _ stamp: Int64, _ events: inout EventBatch
  ) {
    guard isAt(Behaviour.people), let actor = try? venueActor(key, stamp),
      let note = note(of: command, .done, subject: subject(of: command), auditFields(of: command))
    else { return }
    record(note, actor, stamp, &events)
  }

  /// The operator behind a key who may cancel orders; `nil`: it is a customer's.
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

  /// Length of a time step of codes, in microseconds.
  static let stepLength: Int64 = 30_000_000

  func check(_ proof: Proof, of person: Person, _ stamp: Int64) throws(Rejection) {
    guard proof.version == person.version else { throw .proofOutdated }
    switch proof.factor {
    case .password: guard !person.needsCode(at: stamp) else { throw .proofMissing }
    case .step(let step):
      guard person.hasFactor else { throw .proofOutdated }
      // One step ahead: clocks of people differ. A wrong one must not lock its owner out.
      guard step > person.lastStep || planted.has(.stepReused), step <= stamp / Self.stepLength + 2
      else { throw .proofUsed }
    case .recovery(let number):
      guard number < 8, person.codesLeft >> number & 1 == 1 else { throw .proofUsed }
    }
  }

  /// Uses a code up. A login detail that was recovered by hand holds withdrawals back.
  mutating func use(
    _ proof: Proof, of index: Int32, renewed: Bool = false, _ stamp: Int64,
    _ events: inout EventBatch
  ) {
    var person = people[index]
    switch proof.factor {
    case .password: return
    case .step(let step): person.lastStep = max(step, person.lastStep)
    case .recovery(let number):
      // The command may have brought other codes.
      if !renewed { person.codesLeft &= ~(1 << number) }
      hold(&person, for: 72, stamp)
    }
    change(index, person, &events)
  }

  /// Holds withdrawals back for so many hours. A later change never shortens that.
  func hold(_ person: inout Person, for hours: Int64, _ stamp: Int64) {
    guard person.account != .operator else { return }
    person.heldUntil = max(person.heldUntil, stamp + hours * 3_600_000_000)
  }
}

extension KeyID {
  /// An API key, and neither a session nor the token.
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

  /// Whether there are other recovery codes afterwards.
  fileprivate var renewsCodes: Bool {
    guard case .people(.setCredentials(let set)) = self else { return false }
    return switch set.change {
    case .factor, .codes: true
    case .password, .name: false
    }
  }

  /// Whether API keys may send it, if they have the permission.
  fileprivate var isForKeys: Bool {
    switch self {
    case .transfer, .requestWithdrawal, .moveWithdrawal, .setAccountDiscount,
      .money(.withdraw), .money(.takeAddress):
      true
    default: false
    }
  }
}
