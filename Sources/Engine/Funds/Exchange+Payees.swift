// Exchange+Payees: adds and removes payees. A new payee becomes usable after a waiting period.
//
// Invariants: API keys cannot add payees, so a stolen key cannot either. The waiting period applies
// to every session, including a hijacked one.
// Not here: withdrawing (Exchange+PayOut), address pattern matching (the API layer).

import Schema

extension Exchange {
  mutating func addPayee(
    _ add: AddPayee, _ actor: Actor, _ stamp: Int64
  ) throws(Rejection) -> Reply {
    let account = try owner(of: add.account, actor)
    guard let network = money.networks[add.asset, add.network] else { throw .networkClosed }
    guard Self.isPrintable(add.address, 1...CommandCodec.Limit.address),
      Self.isPrintable(add.tag, (network.needsTag ? 1 : 0)...network.tagMax),
      add.label.count <= Payee.labelMax
    else { throw .invalidDefinition }
    let mark = PayeeEntry.mark(add.network, add.address, add.tag)
    guard money.payees.find(account, mark) == nil else { throw .payeeExists }
    guard money.payees.count(account) < Payee.countMax else { throw .payeesFull }
    // This command's audit record will have the next number.
    let payee = Payee(
      account: account, number: trail.number + 1, asset: add.asset, network: add.network,
      address: add.address, tag: add.tag, addedAt: stamp,
      usableFrom: stamp + Int64(policy.newAddressHours) * 3_600_000_000, label: add.label)
    let hash = write(
      EngineRows.payeeKey(account, payee.number), EngineRows.row(payee), replacing: 0)
    money.payees.add(
      PayeeEntry(
        number: payee.number, mark: mark, usableFrom: payee.usableFrom, hash: hash), to: account)
    return .payee(number: payee.number, usableFrom: payee.usableFrom)
  }

  mutating func removePayee(
    _ account: AccountID, _ number: UInt64, _ actor: Actor
  ) throws(Rejection) -> Reply {
    let account = try owner(of: account, actor)
    guard let entry = money.payees.remove(number, from: account) else { throw .payeeUnknown }
    delete(entry, of: account)
    return .done
  }

  /// Empties the address book of an erased user.
  mutating func removePayees(of account: AccountID) {
    while let entry = money.payees.removeFirst(of: account) { delete(entry, of: account) }
  }

  /// Removes and returns the payees that were not yet usable at `time`.
  mutating func removePayees(of account: AccountID, usableAfter time: Int64) -> [PayeeEntry] {
    let recent = money.payees.entries(account).filter { $0.usableFrom > time }
    for entry in recent {
      _ = money.payees.remove(entry.number, from: account)
      delete(entry, of: account)
    }
    return recent
  }

  private mutating func delete(_ entry: PayeeEntry, of account: AccountID) {
    stateHash &-= entry.hash
    written.delete(EngineRows.payeeKey(account, entry.number))
  }

  /// Returns `account` if the session's user owns it, and throws otherwise.
  private func owner(of account: AccountID, _ actor: Actor) throws(Rejection) -> AccountID {
    guard actor.person >= 0, account != .operator, people[actor.person].account == account else {
      throw customer(account).map { accounts.owner($0) } == actor.person
        ? .notMainAccount : .accountUnknown
    }
    return account
  }
}

extension Network {
  /// The maximum tag length. A network without a tag pattern allows no tags.
  fileprivate var tagMax: Int { tagPattern.isEmpty ? 0 : CommandCodec.Limit.address }
}
