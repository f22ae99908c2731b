// Exchange+LoadPeople: loads users, sessions, attempts and the audit log's head from rows, and
// validates them.
//
// Not here: row encoding (Schema's PeopleRows).

import Schema
import Wire

extension Exchange {
  /// Must run after accounts are loaded.
  mutating func loadPeople(_ rows: any RowReader) throws {
    try each(rows, RowKind.person) { exchange, key, value, _ throws(WireError) in
      let person = try EngineRows.decodePerson(key: key, value: value)
      guard person.id == exchange.people.nextPerson, person.level <= Person.levelMax,
        exchange.people.count < UserTable.countMax, exchange.people.find(person.name) == nil
      else { throw .invalid("person row") }
      let index = Int32(exchange.people.count)
      exchange.people.add(person)
      guard person.account != .operator else { return }
      guard let account = exchange.customer(person.account),
        exchange.accounts.links[Int(account)].owner < 0,
        exchange.accounts.links[Int(account)].parent < 0
      else { throw .invalid("person row") }
      exchange.accounts.own(account, by: index, isLocked: person.state.isLocked)
    }
    try each(rows, RowKind.personSecrets) { exchange, key, value, hash throws(WireError) in
      guard value.first == 1 else { throw .invalid("row version") }
      exchange.people.secretsHashes[try exchange.owner(of: key, RowKind.personSecrets)] = hash
    }
    try each(rows, RowKind.profile) { exchange, key, value, hash throws(WireError) in
      guard value.first == 1 else { throw .invalid("row version") }
      exchange.people.profileHashes[try exchange.owner(of: key, RowKind.profile)] = hash
    }
    try each(rows, RowKind.session) { exchange, key, value, _ throws(WireError) in
      let session = try EngineRows.decodeSession(key: key, value: value)
      guard session.id.isSession, let owner = exchange.people.index(of: session.person),
        exchange.people[owner].state.mayLogIn, session.openedAt >= 0, session.usedAt >= 0,
        max(session.openedAt, session.usedAt) < .max - Attempt.day
      else { throw .invalid("session row") }
      exchange.people.add(session)
    }
    try loadAttempts(rows)
    try loadProposals(rows)
    if let value = try rows.row(EngineRows.policyKey) {
      policy = try EngineRows.decodePolicy(value: value)
      policyHash = RowHash.of(key: EngineRows.policyKey, value: value)
      stateHash &+= policyHash
    }
    if let value = try rows.row(EngineRows.noticeKey) {
      notice = try EngineRows.decodeNotice(value: value)
      noticeHash = RowHash.of(key: EngineRows.noticeKey, value: value)
      stateHash &+= noticeHash
    }
    if let value = try rows.row(EngineRows.secretKey) {
      secret = try EngineRows.decodeSecret(value: value)
      secretHash = RowHash.of(key: EngineRows.secretKey, value: value)
      stateHash &+= secretHash
    }
    try loadTrailDays(rows)
    if let value = try rows.row(EngineRows.trailKey) {
      trail = try AuditLogState(row: value)
      stateHash &+= RowHash.of(key: EngineRows.trailKey, value: value)
    }
  }

  private func owner(of key: [UInt8], _ kind: UInt8) throws(WireError) -> Int {
    guard let index = people.index(of: PersonID(try RowKeys.id64(key, kind))) else {
      throw .invalid("row of no person")
    }
    return Int(index)
  }

  func checkPeople(_ broken: inout [String]) {
    var listed = 0
    for index in 0..<Int32(people.count) {
      let person = people[index]
      let name = "person \(person.id.value)"
      if person.name != .none, people.find(person.name) != index {
        broken.append("\(name) is not found by name")
      }
      if let account = customer(person.account) {
        if accounts.links[Int(account)].owner != index
          || accounts.states[account].isLocked != person.state.isLocked
        {
          broken.append("\(name) does not match the account's owner or lock")
        }
      }
      var slot = people.entries[Int(index)].newestSession
      var count: Int32 = 0
      while slot >= 0 {
        if people.sessions[slot].session.person != person.id || !person.state.mayLogIn {
          broken.append("\(name) has a session that should have ended")
        }
        count += 1
        slot = people.sessions[slot].older
      }
      if count != people.entries[Int(index)].sessionCount
        || count > UserTable.sessionsPerPerson
      {
        broken.append("\(name) has \(count) sessions")
      }
      listed += Int(count)
    }
    if listed != people.sessionCount { broken.append("some sessions have no user") }
  }
}
