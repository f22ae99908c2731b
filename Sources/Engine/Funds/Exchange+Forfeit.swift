// Exchange+Forfeit: closes an account and transfers the balances that its customer gives up to the fee account.
//
// Invariants: only the customer can give up balances, and only those that the command names. Nothing is converted, so
// no price is involved and the fee account never pays.
// Not here: which balances are too small to sell or withdraw (CustomerAPI).

import Schema

extension Exchange {
  mutating func close(
    forfeiting set: SetUser, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard isAt(Behaviour.forfeits) else { throw .behaviourRefused }
    guard set.change == .state(.closed) else { throw .invalidDefinition }
    guard actor.user >= 0, users.table[actor.user].id == set.user,
      let main = shared.customer(users.table[actor.user].account)
    else { throw .roleMissing }
    let remainders = try remainders(of: main)
    guard Remainder.hash(of: remainders) == set.forfeited else { throw .userStateRefused }
    let transfers = remainders.map {
      InternalTransfer(
        from: $0.account, to: .fees, asset: $0.asset, amount: $0.amount,
        id: "forfeit-\($0.account.value)-\($0.asset.value)-\(stamp)")
    }
    try shared.checkFeature(.transfers)
    guard funds.movements.count + transfers.count <= Int(users.policy.movementsMax) else {
      throw shared.reached(.movements)
    }
    for transfer in transfers where funds.movements.contains(.transfer, transfer.id) {
      throw .fundsIDReused
    }
    let reply = try users.setUser(set, actor, stamp, &funds, &shared, &events)
    // The checks above cover every reason for which a transfer can be rejected.
    for transfer in transfers {
      _ = try funds.transfer(transfer, .admin, stamp, users, symbols, &shared, &events)
    }
    return reply
  }

  /// Returns the balances of a main account and its sub-accounts. Throws if any funds are locked.
  private func remainders(of main: AccountIndex) throws(Rejection) -> [Remainder] {
    var found: [Remainder] = []
    for account in shared.accounts.family(of: main) {
      for asset in symbols.assets {
        let balance = shared.ledger.balance(account, asset.id)
        guard balance.locked == 0 else { throw .userStateRefused }
        guard balance.free > 0 else { continue }
        found.append(
          Remainder(account: shared.accounts.id(account), asset: asset.id, amount: balance.free))
      }
    }
    return found
  }
}
