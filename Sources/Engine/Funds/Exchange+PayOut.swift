// Exchange+PayOut: customer withdrawals, from the request to the connector's claim.
//
// Invariants: funds go only to a payee whose waiting period has passed, within the daily limit, and
// never during a withdrawal hold. The limit and the approval thresholds apply to the 24-hour total.
// Only one connector sends a withdrawal.
// Not here: approval and later states (Exchange+Withdrawals).

import Schema

extension Exchange {
  mutating func withdraw(
    _ pay: PayOut, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let (account, permissions) = try own(pay.account, actor.acting, stamp)
    guard permissions.contains(.withdraw), isBound(actor.acting) else { throw .permissionMissing }
    _ = try checkFunds(pay.account, pay.asset, pay.amount, pay.id)
    let record = FundsRecord(pay)
    switch funds.find(.request, pay.id, record) {
    case .new: break
    case .same(let ending): return answer(pay.id, ending, isRepeated: true)
    case .other: throw .fundsIDReused
    }
    try checkFeature(.withdrawals)
    let owner = accounts.owner(account)
    guard owner >= 0 else { throw .personUnknown }
    let person = people[owner]
    let network = try checkTerms(pay, account, person, stamp)
    let name = WithdrawnTable.Name(account: pay.account, asset: pay.asset)
    let sum = money.withdrawn[name].total(at: stamp) + pay.amount
    try checkAmount(pay, network, sum: sum, person.level(at: stamp), stamp)
    guard pay.amount <= ledger.free(account, pay.asset) else { throw .insufficientBalance }
    guard withdrawals.count(pay.account) < Withdrawal.openMax else { throw .withdrawalsOpen }
    guard withdrawals.all.count < OpenWithdrawals.countMax else { throw .limitReached }
    try checkMovementRoom()

    ledger.hold(account, pay.asset, amount: pay.amount)
    var withdrawal = Withdrawal(
      id: pay.id, account: pay.account, asset: pay.asset, amount: pay.amount - network.fee,
      fee: network.fee, network: pay.network, address: pay.address, state: .requested, note: "",
      requestedAt: stamp, updatedAt: stamp)
    withdrawal.tag = pay.tag
    withdrawal.isCounted = true
    withdrawal.needed = reviewers(for: sum, network, person)
    if withdrawal.needed == 0 { withdrawal.state = .approved }
    if hasOpenReversal(pay.account) { withdrawal.returnToReview() }
    funds.add(.request, pay.id, record)
    add(withdrawal, &events)
    for old in money.withdrawn.forgettable(at: stamp) { count(0, of: old, at: stamp, now: stamp) }
    count(pay.amount, of: name, at: stamp, now: stamp)
    report(&events)
    return answer(pay.id, nil, isRepeated: false)
  }

  /// Returns whether the key is a session or an IP-restricted API key. Other keys cannot withdraw.
  private func isBound(_ key: KeyID) -> Bool {
    key.isSession || accounts.key(key)?.terms.addresses.isEmpty == false
  }

  /// Checks that the user may make this withdrawal now, and returns its network.
  private func checkTerms(
    _ pay: PayOut, _ account: Int32, _ person: Person, _ stamp: Int64
  ) throws(Rejection) -> Network {
    guard let network = money.networks[pay.asset, pay.network], network.takesWithdrawals,
      money.networks.allowance(pay.asset, level: person.level(at: stamp)) > 0
    else { throw .networkClosed }
    guard accounts.links[Int(account)].parent < 0 else { throw .notMainAccount }
    guard person.state == .active else { throw .personStateRefused }
    guard person.needsCode(at: stamp) else { throw .factorMissing }
    guard person.heldUntil <= stamp || injector.has(.holdIgnored) else { throw .withdrawalsHeld }
    let mark = PayeeEntry.mark(pay.network, pay.address, pay.tag)
    guard let payee = money.payees.find(pay.account, mark) else { throw .payeeUnknown }
    guard payee.usableFrom <= stamp || injector.has(.payeeAtOnce) else { throw .payeeTooNew }
    return network
  }

  private func checkAmount(
    _ pay: PayOut, _ network: Network, sum: Int64, _ level: UInt8, _ stamp: Int64
  ) throws(Rejection) {
    guard (network.withdrawalMin...network.withdrawalMax).contains(pay.amount) else {
      throw .withdrawalSize
    }
    guard pay.amount % network.step == 0 else { throw .withdrawalStep }
    let allowance = money.networks.allowance(pay.asset, level: level)
    guard (injector.has(.hoursForgotten) ? pay.amount : sum) <= allowance else {
      throw .allowanceExceeded
    }
  }

  /// Returns the approvals required for a 24-hour total of `sum`. A watched customer, or one who
  /// has never completed a withdrawal, always needs at least one.
  private func reviewers(for sum: Int64, _ network: Network, _ person: Person) -> UInt8 {
    let needed: UInt8 = sum <= network.aloneMax ? 0 : sum <= network.oneMax ? 1 : 2
    return person.isWatched || !person.hasWithdrawn ? max(1, needed) : needed
  }

  // MARK: Daily withdrawal limit

  /// Adds an amount requested at `time` to the withdrawal total. A negative amount is a refund.
  mutating func count(
    _ amount: Int64, of name: WithdrawnTable.Name, at time: Int64, now stamp: Int64
  ) {
    func row(_ withdrawn: Withdrawn) -> [UInt8]? {
      withdrawn.hours.isEmpty ? nil : EngineRows.row(withdrawn)
    }
    let old = money.withdrawn[name]
    var new = old
    new.add(amount, at: time)
    new.forget(at: stamp)
    money.withdrawn.set(new, of: name)
    write(EngineRows.withdrawnKey(name.account, name.asset), row(new), insteadOf: row(old))
  }

  // MARK: The connector

  mutating func claim(
    _ id: String, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let index = try open(id)
    var withdrawal = withdrawals.all[index]
    let connector = actor.person >= 0 ? people[actor.person].id : .nobody
    if withdrawal.state == .sending || withdrawal.state == .sent {
      guard withdrawal.connector == connector else { throw .claimedByOther }
      return answer(id, nil, isRepeated: true)
    }
    guard withdrawal.state == .approved else { throw .withdrawalStateRefused }
    // The withdrawal waits if withdrawals have been disabled since it was approved.
    try checkFeature(.withdrawals)
    guard money.networks[withdrawal.asset, withdrawal.network]?.takesWithdrawals ?? true else {
      throw .networkClosed
    }
    withdrawal.state = .sending
    withdrawal.connector = connector
    change(index, withdrawal, stamp, &events)
    return answer(id, nil, isRepeated: false)
  }

  mutating func release(
    _ id: String, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let index = try open(id)
    var withdrawal = withdrawals.all[index]
    if withdrawal.state == .approved { return answer(id, nil, isRepeated: true) }
    guard withdrawal.state == .sending else { throw .withdrawalStateRefused }
    // Locking an account cancels only unclaimed withdrawals, so cancel this one now.
    let isLocked = accounts.index(of: withdrawal.account).map { accounts.isLocked($0) } ?? false
    withdrawal.state = isLocked ? .cancelled : .approved
    withdrawal.connector = .nobody
    if !isLocked, hasOpenReversal(withdrawal.account) { withdrawal.returnToReview() }
    change(index, withdrawal, stamp, &events)
    report(&events)
    return answer(id, isLocked ? .cancelled : nil, isRepeated: false)
  }

  private func open(_ id: String) throws(Rejection) -> Int {
    guard let index = withdrawals.index(of: id) else {
      throw funds.ending(id) == nil ? .withdrawalUnknown : .withdrawalStateRefused
    }
    return index
  }

  /// Returns a withdrawal's status. `ending` is its final state, or `nil` if it is open.
  func answer(_ id: String, _ ending: WithdrawalState?, isRepeated: Bool) -> Reply {
    guard let index = withdrawals.index(of: id) else {
      return .withdrawal(
        WithdrawalAnswer(
          state: ending ?? .cancelled, amount: 0, fee: 0, agreed: 0, needed: 0,
          isRepeated: isRepeated))
    }
    let withdrawal = withdrawals.all[index]
    return .withdrawal(
      WithdrawalAnswer(
        state: withdrawal.state, amount: withdrawal.amount, fee: withdrawal.fee,
        agreed: UInt8(clamping: withdrawal.approvers.count), needed: withdrawal.needed,
        isRepeated: isRepeated))
  }
}
