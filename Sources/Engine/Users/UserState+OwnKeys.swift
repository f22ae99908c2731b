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
    var user = table[actor.user]
    try checkOwnAccount(create.account, actor, shared)
    guard user.state == .active else { throw .userStateRefused }
    let today = UInt16(clamping: stamp / Attempt.day)
    if user.keysDay != today { (user.keysDay, user.keysToday) = (today, 0) }
    guard user.keysToday < Self.keysPerDay, user.keysMade < Self.keysMax else {
      throw .limitReached
    }
    let reply = try shared.createKey(create, secret, stamp, &events)
    user.keysToday += 1
    user.keysMade += 1
    change(actor.user, user, &shared, &events)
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
    guard let index = shared.customer(account), shared.accounts.owner(index) == actor.user else {
      throw .accountUnknown
    }
  }
}
