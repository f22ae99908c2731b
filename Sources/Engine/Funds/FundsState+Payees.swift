// FundsState+Payees: adds and removes payees. A new payee becomes usable after a waiting period.
//
// Invariants: API keys cannot add payees, so a stolen key cannot either. The waiting period applies
// to every session, including a hijacked one.
// Not here: withdrawing (FundsState+CustomerWithdrawals), address pattern matching (the API layer).

import Schema

extension FundsState {
  mutating func addPayee(
    _ add: AddPayee, _ actor: Actor, _ stamp: Int64, _ users: borrowing UserState,
    _ shared: inout SharedState
  ) throws(Rejection) -> Reply {
    let account = try checkOwner(of: add.account, actor, users, shared)
    guard let network = networks[add.asset, add.network] else { throw .networkClosed }
    guard Names.isPrintable(add.address, 1...CommandCodec.Limit.address),
      Names.isPrintable(add.tag, (network.needsTag ? 1 : 0)...network.tagMax),
      max(add.label.count, add.holder.count) <= Payee.labelMax
    else { throw .invalidDefinition }
    let fingerprint = PayeeFingerprint(add.network, add.address, add.tag)
    let ignoresCase = networks.ignoresCase(add.network, shared)
    guard payees.find(account, fingerprint, ignoringCase: ignoresCase) == nil else {
      throw .payeeExists
    }
    guard payees.count(account) < Payee.countMax else { throw .payeesFull }
    // This command's audit record will have the next number.
    var payee = Payee(
      account: account, number: shared.audit.number + 1, asset: add.asset, network: add.network,
      address: add.address, tag: add.tag, addedAt: stamp,
      usableFrom: stamp + Int64(users.policy.newAddressHours) * 3_600_000_000, label: add.label)
    payee.holder = add.holder
    let hash = shared.writer.write(
      EngineRows.payeeKey(account, payee.number), EngineRows.row(payee), replacing: 0)
    payees.add(PayeeEntry(payee, hash: hash), to: account)
    return .payee(number: payee.number, usableFrom: payee.usableFrom)
  }

  mutating func removePayee(
    _ account: AccountID, _ number: UInt64, _ actor: Actor, _ users: borrowing UserState,
    _ shared: inout SharedState
  ) throws(Rejection) -> Reply {
    let account = try checkOwner(of: account, actor, users, shared)
    guard let entry = payees.remove(number, from: account) else { throw .payeeUnknown }
    delete(entry, of: account, &shared)
    return .done
  }

  /// Empties the address book of an erased user.
  mutating func removePayees(of account: AccountID, _ shared: inout SharedState) {
    while let entry = payees.removeFirst(of: account) { delete(entry, of: account, &shared) }
  }

  /// Removes and returns the payees that were not yet usable at `time`.
  mutating func removePayees(
    of account: AccountID, usableAfter time: Int64, _ shared: inout SharedState
  ) -> [PayeeEntry] {
    let recent = payees.entries(account).filter { $0.usableFrom > time }
    for entry in recent {
      _ = payees.remove(entry.number, from: account)
      delete(entry, of: account, &shared)
    }
    return recent
  }

  private mutating func delete(
    _ entry: PayeeEntry, of account: AccountID, _ shared: inout SharedState
  ) {
    shared.writer.delete(EngineRows.payeeKey(account, entry.number), hash: entry.hash)
  }

  /// Returns `account` if the session's user owns it, and throws otherwise.
  private func checkOwner(
    of account: AccountID, _ actor: Actor, _ users: borrowing UserState,
    _ shared: borrowing SharedState
  ) throws(Rejection) -> AccountID {
    guard actor.user >= 0, account != .operator, users.table[actor.user].account == account
    else {
      throw shared.customer(account).map { shared.accounts.owner($0) } == actor.user
        ? .notMainAccount : .accountUnknown
    }
    return account
  }
}

extension Network {
  /// The maximum tag length. A network without a tag pattern allows no tags.
  fileprivate var tagMax: Int { tagPattern.isEmpty ? 0 : CommandCodec.Limit.address }
}
