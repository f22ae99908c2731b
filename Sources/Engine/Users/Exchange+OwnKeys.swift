// Exchange+OwnKeys: lets customers create and revoke API keys for their account and its
// sub-accounts.
//
// Invariant: a user creates at most `keysPerDay` keys per day and `keysEver` in total. Key slots
// are never reused, so one user could otherwise fill the table.
// Not here: keys managed by operators (Exchange+Admin), the limit on active keys (Gateway).

import Schema

extension Exchange {
  static let keysPerDay: UInt8 = 10
  static let keysEver: UInt16 = 1_000

  mutating func createOwnKey(
    _ create: CreateKey, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    var person = people[actor.person]
    try checkOwn(create.account, actor)
    guard person.state == .active else { throw .personStateRefused }
    let today = UInt16(clamping: stamp / Attempt.day)
    if person.keysDay != today { (person.keysDay, person.keysToday) = (today, 0) }
    guard person.keysToday < Self.keysPerDay, person.keysMade < Self.keysEver else {
      throw .limitReached
    }
    let reply = try createKey(create, stamp, &events)
    person.keysToday += 1
    person.keysMade += 1
    change(actor.person, person, &events)
    return reply
  }

  mutating func revokeOwnKey(
    _ revoke: RevokeKey, _ actor: Actor, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let id = accounts.key(apiKey: revoke.apiKey), let key = accounts.key(id) else {
      throw .keyUnknown
    }
    do { try checkOwn(key.account, actor) } catch { throw .keyUnknown }
    return try revokeKey(revoke, &events)
  }

  private func checkOwn(_ account: AccountID, _ actor: Actor) throws(Rejection) {
    guard let index = customer(account), accounts.owner(index) == actor.person else {
      throw .accountUnknown
    }
  }
}
