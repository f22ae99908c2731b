// UserState+Sessions: opens, refreshes and ends sessions.
//
// Invariants: only nodes open sessions, and only for authenticated users. A session cannot act once
// it has expired or its user is neither active nor pending.
// Not here: tokens and cookies (Gateway), authorisation (UserState+Authorisation).

import Schema
import Wire

extension UserState {
  /// Returns the slot of a session that is valid at `stamp`.
  func validSession(_ id: KeyID, _ stamp: Int64) throws(Rejection) -> Int32 {
    guard let slot = table.session(id), table.sessions[slot].session.end > stamp else {
      throw .sessionUnknown
    }
    return slot
  }

  /// Returns the state of a customer's key or session. An expired key is rejected as revoked.
  @inline(__always)
  func activeKeyState(_ key: KeyID, _ stamp: Int64, _ shared: borrowing SharedState)
    throws(Rejection) -> KeyState
  {
    guard let state = shared.accounts.keyState(key) else {
      guard shared.isAt(Behaviour.users) else { throw .keyUnknown }
      return try keyState(session: key, stamp, shared)
    }
    guard stamp < state.end || (state.end != .min && shared.injector.has(.keyOutlivesEnd)) else {
      throw .keyRevoked
    }
    return state
  }

  /// Returns the account of a session's user, or `nil` if the session is unknown.
  func account(ofSession id: KeyID) -> AccountID? {
    table.session(id).flatMap { table.index(of: table.sessions[$0].session.user) }
      .map { table[$0].account }
  }

  /// Returns a customer's session as a key with all of the account's permissions.
  func keyState(session id: KeyID, _ stamp: Int64, _ shared: borrowing SharedState)
    throws(Rejection) -> KeyState
  {
    guard id.isSession else { throw .keyUnknown }
    let session = table.sessions[try validSession(id, stamp)].session
    guard let user = table.index(of: session.user),
      let account = shared.accounts.index(of: table[user].account),
      account >= AccountTable.firstCustomer
    else { throw .permissionMissing }
    return KeyState(
      account: account, permissions: shared.accounts.states[account].permissions, end: session.end)
  }

  /// Opens a session. If `isByProvider`, a linked identity replaces the customer's password.
  mutating func openSession(
    _ open: OpenSession, isByProvider: Bool = false, _ stamp: Int64, _ funds: inout FundsState,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let index = table.index(of: open.user) else { throw .userUnknown }
    var user = table[index]
    guard user.state == .active || user.state == .pending else { throw .userStateRefused }
    let isService = !user.roles.isDisjoint(with: .services)
    let isFitting: Bool =
      switch open.scope {
      case .customer: !user.isOperator && (user.hasPassword || isByProvider)
      case .operator: user.isOperator && !isService && user.hasPassword
      case .service: isService
      }
    guard isFitting else { throw .permissionMissing }
    guard open.scope != .operator || user.needsCode(at: stamp) else { throw .proofMissing }
    try check(open.proof, of: user, stamp, shared)
    guard table.sessionCount < UserTable.sessionsMax || isSessionExpired(table.oldest, stamp)
    else {
      throw shared.reached(.sessions)
    }
    removeExpiredSessions(stamp, &shared, &events)
    use(open.proof, of: index, stamp, &shared, &events)
    clearAttempts(open.subject, &shared)
    if case .recovery = open.proof.factor {
      secureAccount(of: index, after: .recoveryCode, stamp, &funds, &shared, &events)
    }
    // The user still has the second factor, so cancel its removal.
    if user.factorEnds > stamp, open.proof.factor != .password {
      user = table[index]
      user.factorEnds = 0
      change(index, user, &shared, &events)
    }
    if let old = table.session(open.replaced) { end(session: old, &shared, &events) }
    if table.entries[Int(index)].sessionCount >= UserTable.sessionsPerUser,
      let firstToExpire = table.firstToExpire(of: index)
    {
      end(session: firstToExpire, &shared, &events)
    }
    // This command's audit record will have the next number.
    let session = Session(
      id: KeyID(openedIn: shared.audit.number + 1), user: open.user, scope: open.scope,
      token: open.token, openedAt: stamp, usedAt: stamp)
    return start(session, &shared, &events)
  }

  /// Stores a new session and returns its id.
  mutating func start(_ session: Session, _ shared: inout SharedState, _ events: inout EventBatch)
    -> Reply
  {
    table.add(session)
    shared.writer.write(EngineRows.sessionKey(session.id), EngineRows.row(session), replacing: 0)
    events.append(.users(.sessionChanged(session)))
    return .key(session.id)
  }

  /// Removes a bounded number of expired sessions, oldest first. It stops at the first unexpired
  /// session, which delays the others by at most a day, the maximum lifetime.
  private mutating func removeExpiredSessions(
    _ stamp: Int64, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    for _ in 0..<UserTable.evictionsPerSession {
      guard isSessionExpired(table.oldest, stamp) else { return }
      end(session: table.oldest, &shared, &events)
    }
  }

  private func isSessionExpired(_ slot: Int32, _ stamp: Int64) -> Bool {
    slot >= 0 && table.sessions[slot].session.end <= stamp
  }

  /// Updates a session's last-used time, at most once per tenth of its idle timeout.
  mutating func useSession(
    _ id: KeyID, _ stamp: Int64, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let slot = try validSession(id, stamp)
    let old = table.sessions[slot].session
    guard let life = old.scope.life, stamp - old.usedAt >= life.idle / 10 else { return .done }
    table.use(slot, at: stamp)
    let new = table.sessions[slot].session
    let key = EngineRows.sessionKey(id)
    shared.writer.write(
      key, EngineRows.row(new), replacing: RowHash.of(key: key, value: EngineRows.row(old)))
    events.append(.users(.sessionChanged(new)))
    return .done
  }

  mutating func endSessions(
    _ end: EndSessions, _ actor: Actor, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let index = table.index(of: end.user) else { throw .userUnknown }
    try checkOwn(index, actor, orAnyOf: [.support, .risk, .admin])
    switch end.which {
    case .all: endSessions(of: index, but: .edge, &shared, &events)
    case .allBut(let id): endSessions(of: index, but: id, &shared, &events)
    case .one(let id):
      guard let slot = table.session(id), table.sessions[slot].session.user == end.user
      else { throw .sessionUnknown }
      self.end(session: slot, &shared, &events)
    }
    return .done
  }

  /// Ends all of a user's sessions except `kept`.
  mutating func endSessions(
    of index: Int32, but kept: KeyID, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    if shared.injector.has(.sessionSurvives) { return }
    var slot = table.entries[Int(index)].newestSession
    while slot >= 0 {
      let older = table.sessions[slot].older
      if table.sessions[slot].session.id != kept { end(session: slot, &shared, &events) }
      slot = older
    }
  }

  mutating func end(session slot: Int32, _ shared: inout SharedState, _ events: inout EventBatch) {
    let session = table.sessions[slot].session
    table.remove(session: slot)
    let key = EngineRows.sessionKey(session.id)
    shared.writer.delete(key, hash: RowHash.of(key: key, value: EngineRows.row(session)))
    events.append(.users(.sessionEnded(session.id)))
  }
}
