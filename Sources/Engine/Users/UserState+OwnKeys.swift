// UserState+OwnKeys: lets customers create and revoke API keys for their account and its
// sub-accounts.
//
// Invariant: a user creates at most `keysPerDay` keys per day and `keysMax` in total. Key slots
// are never reused, so one user could otherwise fill the table.
// Not here: keys managed by operators (SharedState+Accounts), the limit on active keys (CustomerAPI).

import Schema

extension UserState {
  static let keysPerDay: UInt8 = 10
  static let keysMax: UInt16 = 1_000

  mutating func createOwnKey(
    _ create: CreateKey, _ actor: Actor, _ stamp: Int64, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    var person = table[actor.person]
    try checkOwnAccount(create.account, actor, shared)
    guard person.state == .active else { throw .personStateRefused }
    let today = UInt16(clamping: stamp / Attempt.day)
    if person.keysDay != today { (person.keysDay, person.keysToday) = (today, 0) }
    guard person.keysToday < Self.keysPerDay, person.keysMade < Self.keysMax else {
      throw .limitReached
    }
    let reply = try shared.createKey(create, secret, stamp, &events)
    person.keysToday += 1
    person.keysMade += 1
    change(actor.person, person, &shared, &events)
    return reply
  }

  mutating func revokeOwnKey(
    _ revoke: RevokeKey, _ actor: Actor, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let id = shared.accounts.key(apiKey: revoke.apiKey), let key = shared.accounts.key(id)
    else {
      throw .keyUnknown
    }
    do { try checkOwnAccount(key.account, actor, shared) } catch { throw .keyUnknown }
    return try shared.revokeKey(revoke, &events)
  }

  private func checkOwnAccount(
    _ account: AccountID, _ actor: Actor, _ shared: borrowing SharedState
  ) throws(Rejection) {
    guard let index = shared.customer(account), shared.accounts.owner(index) == actor.person else {
      throw .accountUnknown
    }
  }
}
