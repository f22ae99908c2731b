// UserState+Load: loads users, sessions, attempts, proposals and the policy from rows, and
// validates them.
//
// Not here: row encoding (Schema's UserRows).

import Schema
import Wire

extension UserState {
  /// Loads the user state from `rows`. Accounts must already be loaded.
  mutating func load(_ rows: any RowReader, _ shared: inout SharedState) throws {
    try shared.each(rows, RowKind.user) { shared, key, value, _ throws(WireError) in
      let user = try EngineRows.decodeUser(key: key, value: value)
      guard table.continues(with: user.id), user.level <= User.levelMax,
        table.count < UserTable.countMax,
        user.isFormerCustomer || table.users(named: user.name).allSatisfy(\.isFormerCustomer)
      else { throw .invalid("person row") }
      let index = Int32(table.count)
      table.add(user)
      guard user.account != .operator else { return }
      guard let account = shared.customer(user.account),
        shared.accounts.links[Int(account)].owner < 0,
        shared.accounts.links[Int(account)].parent == .absent
      else { throw .invalid("person row") }
      shared.accounts.own(account, by: index, isLocked: user.state.isLocked)
    }
    try shared.each(rows, RowKind.userSecrets) { _, key, value, hash throws(WireError) in
      guard let (user, number) = try EngineRows.decodePasskeyKey(key) else {
        guard value.first == 1 else { throw .invalid("row version") }
        table.secretsHashes[try rowOwner(of: key, RowKind.userSecrets)] = hash
        return
      }
      guard table.index(of: user) != nil else { throw .invalid("row of an unknown user") }
      try passkeys.load(user, number, value, hash: hash)
    }
    guard (0..<Int32(table.count)).allSatisfy({ passkeys.isComplete(table[$0].id) }) else {
      throw WireError.invalid("passkey row")
    }
    try shared.each(rows, RowKind.profile) { _, key, value, hash throws(WireError) in
      guard value.first == 1 else { throw .invalid("row version") }
      table.profileHashes[try rowOwner(of: key, RowKind.profile)] = hash
    }
    try shared.each(rows, RowKind.session) { _, key, value, _ throws(WireError) in
      let session = try EngineRows.decodeSession(key: key, value: value)
      guard session.id.isSession, let owner = table.index(of: session.user),
        table[owner].state.mayLogIn, session.openedAt >= 0, session.usedAt >= 0,
        max(session.openedAt, session.usedAt) < .max - Attempt.day
      else { throw .invalid("session row") }
      table.add(session)
    }
    try identities.load(rows, table, &shared)
    try links.load(rows, table, &shared)
    try loadAttempts(rows, &shared)
    try loadProposals(rows, &shared)
    if let value = try rows.row(EngineRows.policyKey) {
      policy = try EngineRows.decodePolicy(value: value)
      policyHash = RowHash.of(key: EngineRows.policyKey, value: value)
      shared.writer.stateHash &+= policyHash
    }
    if let value = try rows.row(EngineRows.noticeKey) {
      notice = try EngineRows.decodeNotice(value: value)
      noticeHash = RowHash.of(key: EngineRows.noticeKey, value: value)
      shared.writer.stateHash &+= noticeHash
    }
    if let value = try rows.row(EngineRows.secretKey) {
      secret = try EngineRows.decodeSecret(value: value)
      secretHash = RowHash.of(key: EngineRows.secretKey, value: value)
      shared.writer.stateHash &+= secretHash
    }
  }

  private func rowOwner(of key: [UInt8], _ kind: UInt8) throws(WireError) -> Int {
    guard let index = table.index(of: UserID(try RowKeys.id64(key, kind))) else {
      throw .invalid("row of an unknown user")
    }
    return Int(index)
  }

  func checkInvariants(_ broken: inout [String], _ shared: borrowing SharedState) {
    var listed = 0
    for index in 0..<Int32(table.count) {
      let user = table[index]
      let name = "person \(user.id.value)"
      if user.name != .none, !table.users(named: user.name).contains(user) {
        broken.append("\(name) is not found by name")
      }
      if identities[user.id] != nil, user.isOperator || user.state == .erased {
        broken.append("\(name) must not have a linked identity")
      }
      if !user.hasFactor, !passkeys[user.id].entries.isEmpty {
        broken.append("\(name) has a passkey but no second factor")
      }
      if let account = shared.customer(user.account) {
        if shared.accounts.links[Int(account)].owner != index
          || shared.accounts.states[account].isLocked
            != (user.state.isLocked || shared.accounts.hasDebt(account))
        {
          broken.append("\(name) does not match the account's owner or lock")
        }
      }
      var slot = table.entries[Int(index)].newestSession
      var count: Int32 = 0
      while slot >= 0 {
        if table.sessions[slot].session.user != user.id || !user.state.mayLogIn {
          broken.append("\(name) has a session that should have ended")
        }
        count += 1
        slot = table.sessions[slot].older
      }
      if count != table.entries[Int(index)].sessionCount
        || count > UserTable.sessionsPerUser
      {
        broken.append("\(name) has \(count) sessions")
      }
      listed += Int(count)
    }
    if listed != table.sessionCount { broken.append("some sessions have no user") }
  }
}
