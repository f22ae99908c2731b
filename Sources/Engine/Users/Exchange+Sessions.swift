// Exchange+Sessions: opens, refreshes and ends sessions.
//
// Invariants: only nodes open sessions, and only for authenticated users. A session cannot act once
// it has expired or its user is neither active nor pending.
// Not here: tokens and cookies (Gateway), authorisation (Permits).

import Schema
import Wire

extension Exchange {
  /// Returns the slot of a session that is valid at `stamp`.
  func login(_ id: KeyID, _ stamp: Int64) throws(Rejection) -> Int32 {
    guard let slot = people.session(id), people.sessions[slot].session.end > stamp else {
      throw .sessionUnknown
    }
    return slot
  }

  /// Returns a customer's session as a key with all of the account's permissions.
  func keyState(session id: KeyID, _ stamp: Int64) throws(Rejection) -> KeyState {
    guard id.isSession else { throw .keyUnknown }
    let session = people.sessions[try login(id, stamp)].session
    guard let person = people.index(of: session.person),
      let account = accounts.index(of: people[person].account),
      account >= AccountTable.firstCustomer
    else { throw .permissionMissing }
    return KeyState(
      account: account, permissions: accounts.states[account].permissions, end: session.end)
  }

  mutating func openSession(
    _ open: OpenSession, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let index = people.index(of: open.person) else { throw .personUnknown }
    var person = people[index]
    guard person.state == .active || person.state == .pending else { throw .personStateRefused }
    let isService = !person.roles.isDisjoint(with: .services)
    let isFitting: Bool =
      switch open.scope {
      case .customer: !person.isOperator && person.hasPassword
      case .operator: person.isOperator && !isService && person.hasPassword
      case .service: isService
      }
    guard isFitting else { throw .permissionMissing }
    guard open.scope != .operator || person.needsCode(at: stamp) else { throw .proofMissing }
    try check(open.proof, of: person, stamp)
    guard people.sessionCount < UserTable.sessionsMax || isSessionExpired(people.oldest, stamp)
    else {
      throw .limitReached
    }
    removeExpiredSessions(stamp, &events)
    use(open.proof, of: index, stamp, &events)
    forget(open.subject)
    if case .recovery = open.proof.factor {
      secureAccount(of: index, after: .recoveryCode, stamp, &events)
    }
    // The user still has the second factor, so cancel its removal.
    if person.factorEnds > stamp, open.proof.factor != .password {
      person = people[index]
      person.factorEnds = 0
      change(index, person, &events)
    }
    if let old = people.session(open.replaced) { end(session: old, &events) }
    if people.entries[Int(index)].sessionCount >= UserTable.sessionsPerPerson,
      let stalest = people.stalest(of: index)
    {
      end(session: stalest, &events)
    }
    // This command's audit record will have the next number.
    let session = Session(
      id: KeyID(openedIn: trail.number + 1), person: open.person, scope: open.scope,
      token: open.token, openedAt: stamp, usedAt: stamp)
    return start(session, &events)
  }

  /// Stores a new session and returns its id.
  mutating func start(_ session: Session, _ events: inout EventBatch) -> Reply {
    people.add(session)
    write(EngineRows.sessionKey(session.id), EngineRows.row(session), replacing: 0)
    events.append(.people(.sessionChanged(session)))
    return .key(session.id)
  }

  /// Removes a bounded number of expired sessions, oldest first. Sessions that can expire do so
  /// within a day, so the oldest cannot hold up removal for longer.
  private mutating func removeExpiredSessions(_ stamp: Int64, _ events: inout EventBatch) {
    for _ in 0..<UserTable.endedPerSession {
      guard isSessionExpired(people.oldest, stamp) else { return }
      end(session: people.oldest, &events)
    }
  }

  private func isSessionExpired(_ slot: Int32, _ stamp: Int64) -> Bool {
    slot >= 0 && people.sessions[slot].session.end <= stamp
  }

  /// Updates a session's last-used time, at most once per tenth of its idle timeout.
  mutating func useSession(
    _ id: KeyID, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let slot = try login(id, stamp)
    let old = people.sessions[slot].session
    guard let life = old.scope.life, stamp - old.usedAt >= life.idle / 10 else { return .done }
    people.use(slot, at: stamp)
    let new = people.sessions[slot].session
    let key = EngineRows.sessionKey(id)
    write(key, EngineRows.row(new), replacing: RowHash.of(key: key, value: EngineRows.row(old)))
    events.append(.people(.sessionChanged(new)))
    return .done
  }

  mutating func endSessions(
    _ end: EndSessions, _ actor: Actor, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let index = people.index(of: end.person) else { throw .personUnknown }
    try checkOwn(index, actor, orAnyOf: [.support, .risk, .admin])
    switch end.which {
    case .all: endSessions(of: index, but: .edge, &events)
    case .allBut(let id): endSessions(of: index, but: id, &events)
    case .one(let id):
      guard let slot = people.session(id), people.sessions[slot].session.person == end.person
      else { throw .sessionUnknown }
      self.end(session: slot, &events)
    }
    return .done
  }

  /// Ends all of a user's sessions except `kept`.
  mutating func endSessions(of index: Int32, but kept: KeyID, _ events: inout EventBatch) {
    if injector.has(.sessionSurvives) { return }
    var slot = people.entries[Int(index)].newestSession
    while slot >= 0 {
      let older = people.sessions[slot].older
      if people.sessions[slot].session.id != kept { end(session: slot, &events) }
      slot = older
    }
  }

  mutating func end(session slot: Int32, _ events: inout EventBatch) {
    let session = people.sessions[slot].session
    people.remove(session: slot)
    let key = EngineRows.sessionKey(session.id)
    stateHash &-= RowHash.of(key: key, value: EngineRows.row(session))
    written.delete(key)
    events.append(.people(.sessionEnded(session.id)))
  }
}
