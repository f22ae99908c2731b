// Exchange+Perform: the entry point for all commands except orders, countdowns and listen keys. It
// authorises the sender, checks the proof of authentication, runs or proposes the command, consumes
// the proof and writes the audit record.
//
// Invariants: a command is rejected before anything changes, except that its proof's attempt is returned. Only an
// accepted command consumes a code. None of these steps apply below `Behaviour.users`.
// Not here: the individual checks (UserState+Authorisation), the commands (Exchange+Commands).

import Schema

extension Exchange {
  /// Authorises, runs and audits a non-order command.
  mutating func perform(
    _ command: Command, _ key: KeyID, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard isAt(Behaviour.users) else {
      return try execute(command, Actor(key: key, acting: key), stamp, &events)
    }
    do {
      let reply = try authoriseAndRun(command, key, stamp, &events)
      if !funds.books.dueDebtors.isEmpty { pursueDebts(stamp, &events) }
      return reply
    } catch {
      // A node adds a proof only after it has verified the password or code.
      if case .proven = command, key.isSession, isAt(Behaviour.returnedAttempts) {
        users.returnAttempt(BookAttempt.subject(of: key), &shared)
      }
      throw error
    }
  }

  private mutating func authoriseAndRun(
    _ command: Command, _ key: KeyID, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    var (command, proof, device) = (command, Proof?.none, [UInt8]())
    if case .proven(let proven) = command {
      (command, proof, device) = (proven.command, proven.proof, proven.device)
    }
    let actor = try users.permit(command, key, isProven: proof != nil, stamp, shared)
    let prover = users.prover(of: command, actor)
    if let proof {
      guard prover >= 0 else { throw .proofMissing }
      if !command.completesFactorSetup(proof) {
        try users.check(proof, of: users.table[prover], stamp, shared)
      }
      // Using a recovery code starts a withdrawal hold, so it cannot authorise a withdrawal.
      if case .funds(.payOut) = command, case .recovery = proof.factor { throw .withdrawalsHeld }
    }
    let (payer, eventsBefore) = (try payer(of: command, key, stamp), events.count)
    let subject = subject(of: command)
    let fields = auditFields(of: command)
    let isProposal = users.needsApproval(
      users.privilege(for: command, actor, shared).permit, actor, shared)
    let reply =
      isProposal
      ? try users.propose(command, actor, stamp, funds, &shared)
      : try execute(command, actor, stamp, &events)
    charge(payer, stamp)
    if let proof, !injector.has(.proofKept) {
      users.use(
        proof, of: prover, renewed: command.renewsCodes && !isProposal, stamp, &shared, &events)
      users.clearAttempts(BookAttempt.subject(of: key), &shared)
    }
    if events.count == eventsBefore, isAuditedOnChange(command, actor) { return reply }
    if case .proposed(let number) = reply, isProposal {
      shared.audit.record(
        note(proposing: command, number, subject: subject, fields), actor, stamp, &shared.writer,
        &events)
    } else if var note = note(of: command, reply, subject: subject, fields) {
      // The device details are encrypted with the key of the user who gave the proof, so keep them only
      // if that user is the record's subject.
      if note.sealed.isEmpty, prover >= 0, users.table[prover].id == subject {
        note.sealed = device
      }
      shared.audit.record(note, actor, stamp, &shared.writer, &events)
    } else {
      return reply
    }
    switch command {
    case .users(.setUser), .users(.decide): users.dropOrphanedProposals(stamp, &shared, &events)
    default: break
    }
    users.eraseNextExpired(stamp, &funds, &shared, &events)
    shared.audit.truncate(
      retentionDays: UInt32(users.policy.auditDays), stamp, &shared.writer, &events)
    return reply
  }

  /// Applies a decision on a proposal, and runs the proposed command after its last approval.
  mutating func decide(
    _ decision: Decide, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let (index, proposal, sender) = try users.decide(decision, actor, stamp, funds, &shared)
    else { return .done }
    return try runAudited(proposal.command, sender, stamp, &events) {
      $0.users.end(proposal: index, &$0.shared)
    }
  }

  /// Runs a command that is authorised already. `then` runs between the command and its audit record.
  mutating func runAudited(
    _ command: Command, _ sender: Actor, _ stamp: Int64, _ events: inout EventBatch,
    then: (inout Exchange) -> Void = { _ in }
  ) throws(Rejection) -> Reply {
    let subject = subject(of: command)
    var fields = auditFields(of: command)
    if let number = sender.proposal { fields?.add("proposal", String(number)) }
    let reply = try execute(command, sender, stamp, &events)
    then(&self)
    if let note = note(of: command, reply, subject: subject, fields) {
      shared.audit.record(note, sender, stamp, &shared.writer, &events)
    }
    return reply
  }

  /// Reapplies an erasure after restoring a state from before it. Returns whether anything changed.
  package mutating func erase(
    again id: UserID, stamp: Int64, _ events: inout EventBatch
  ) -> Bool {
    users.reapplyErasure(id, stamp, &funds, &shared, &events)
  }

  // MARK: Cancels

  /// Authorises a cancel sent with a session or the admin token, and returns the index of the orders' account.
  func canceller(
    user key: KeyID, for account: AccountID, at stamp: Int64
  ) throws(Rejection) -> AccountIndex {
    guard isAt(Behaviour.users), try users.cancellingOperator(key, stamp, shared) != nil else {
      return try trader(key, for: account, at: stamp)
    }
    guard let index = shared.customer(account) else { throw .accountUnknown }
    return index
  }

  /// Returns the reason that an order shows its owner after a cancel with this key.
  @inline(__always)
  func cancelReason(_ key: KeyID, _ stamp: Int64) -> ExpiryReason {
    guard !key.isPlain, isAt(Behaviour.protectedStops) else { return .none }
    return (try? users.cancellingOperator(key, stamp, shared)) == nil ? .none : .operatorCanceled
  }

  /// Writes an audit record for a cancel by an operator.
  mutating func recordCancel(
    _ command: Command, _ key: KeyID, _ stamp: Int64, _ events: inout EventBatch
  ) {
    guard isAt(Behaviour.users), let actor = try? users.cancellingOperator(key, stamp, shared),
      let note = note(of: command, .done, subject: subject(of: command), auditFields(of: command))
    else { return }
    shared.audit.record(note, actor, stamp, &shared.writer, &events)
  }
}

extension KeyID {
  /// Whether this is an API key rather than a session, a node or the admin token.
  @inline(__always)
  var isPlain: Bool { value &- 1 < UInt64(Int64.max) - 1 }
}

extension Command {
  /// Returns whether the command confirms a new second factor. It needs no further code from the old
  /// factor, because starting the setup consumed one. `setCredentials` checks the credentials' version
  /// itself.
  fileprivate func completesFactorSetup(_ proof: Proof) -> Bool {
    guard case .users(.setCredentials(let set)) = self,
      proof == Proof(version: set.version, factor: .password)
    else { return false }
    return switch set.change {
    case .factor: set.confirmedStep != 0
    case .addPasskey: true
    case .password, .codes, .name, .removePasskey: false
    }
  }

  /// Whether the command replaces the recovery codes.
  fileprivate var renewsCodes: Bool {
    guard case .users(.setCredentials(let set)) = self else { return false }
    return switch set.change {
    case .factor(let secrets): !secrets.factor.isEmpty || secrets.codes.isEmpty
    case .codes: true
    case .addPasskey(_, let passkey): passkey.isFirstFactor
    case .password, .name, .removePasskey: false
    }
  }
}
