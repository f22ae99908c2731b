// FundsState+CustomerWithdrawals: customer withdrawals, from the request to the connector's claim.
//
// Invariants: funds go only to a payee whose waiting period has passed, within the daily limit, and
// never during a withdrawal hold. The limit and the approval thresholds apply to the 24-hour total.
// Only one connector sends a withdrawal.
// Not here: approval and later states (FundsState+Withdrawals).

import Schema

extension FundsState {
  mutating func withdraw(
    _ pay: PayOut, _ actor: Actor, _ stamp: Int64, _ users: borrowing UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard pay.clientID.isEmpty || shared.isAt(Behaviour.withdrawalRecords) else {
      throw .behaviourRefused
    }
    let (account, permissions) = try ownAccount(pay.account, actor.acting, stamp, users, shared)
    guard permissions.contains(.withdraw), mayWithdraw(actor.acting, shared) else {
      throw .permissionMissing
    }
    _ = try checkFunds(pay.account, pay.asset, pay.amount, pay.id, symbols, shared)
    let record = FundsRecord(pay)
    switch movements.find(.request, pay.id, record) {
    case .new: break
    case .same(let finalState): return statusReply(pay.id, finalState, isRepeated: true)
    case .other: throw .fundsIDReused
    }
    try shared.checkFeature(.withdrawals)
    let owner = shared.accounts.owner(account)
    guard owner >= 0 else { throw .userUnknown }
    guard !shared.accounts.hasDebt(account) else { throw .userStateRefused }
    let user = users.table[owner]
    let name = WithdrawnTable.Name(account: pay.account, asset: pay.asset)
    let total = withdrawn[name].total(at: stamp)
    let (network, payee) = try checkRules(pay, account, user, dailyTotal: total, stamp, shared)
    let sum = total + pay.amount
    guard withdrawals.all.count < OpenWithdrawals.countMax else {
      throw shared.reached(.openWithdrawals)
    }
    try cancelled.check(pay.account, stamp, shared)
    try checkMovementLimit(users, shared)

    shared.ledger.hold(account, pay.asset, amount: pay.amount)
    var withdrawal = Withdrawal(
      id: pay.id, account: pay.account, asset: pay.asset, amount: pay.amount - network.fee,
      fee: network.fee, network: pay.network, address: pay.address, state: .requested, note: "",
      requestedAt: stamp, updatedAt: stamp)
    (withdrawal.tag, withdrawal.clientID) = (pay.tag, pay.clientID)
    withdrawal.holder = payee?.holder ?? []
    withdrawal.isCounted = true
    withdrawal.needed = approvalsNeeded(for: sum, network, user)
    if withdrawal.needed == 0 { withdrawal.state = .approved }
    if hasOpenReversal(pay.account, shared) { withdrawal.returnToReview() }
    startScreening(&withdrawal)
    movements.add(.request, pay.id, record)
    add(withdrawal, &shared, &events)
    for old in withdrawn.expired(at: stamp) {
      addToDailyTotal(0, of: old, at: stamp, now: stamp, &shared)
    }
    addToDailyTotal(pay.amount, of: name, at: stamp, now: stamp, &shared)
    shared.reportBalances(&events)
    return statusReply(pay.id, nil, isRepeated: false)
  }

  /// Returns whether the key is a session or an IP-restricted API key. Other keys cannot withdraw.
  private func mayWithdraw(_ key: KeyID, _ shared: borrowing SharedState) -> Bool {
    key.isSession || shared.accounts.key(key)?.terms.addresses.isEmpty == false
  }

  /// Checks that the user may make this withdrawal now, and returns its network and payee.
  private func checkRules(
    _ pay: PayOut, _ account: AccountIndex, _ user: User, dailyTotal: Int64, _ stamp: Int64,
    _ shared: borrowing SharedState
  ) throws(Rejection) -> (Network, PayeeEntry?) {
    let network = networks[pay.asset, pay.network]
    // An address book can hold the zero address from an earlier behaviour version.
    guard network?.rejectsAsZero(pay.address, at: shared.settings.behaviour) != true else {
      throw .invalidDefinition
    }
    let payee = payees.find(
      pay.account, PayeeFingerprint(pay.network, pay.address, pay.tag),
      ignoringCase: networks.ignoresCase(pay.network, shared))
    var rules = WithdrawalRules(
      network: network, owner: user,
      isMainAccount: shared.accounts.links[Int(account)].parent == .absent,
      payeeUsableFrom: payee?.usableFrom,
      dailyLimit: networks.allowance(pay.asset, level: user.level(at: stamp)),
      dailyTotal: dailyTotal, freeBalance: shared.ledger.free(account, pay.asset),
      openWithdrawals: withdrawals.count(pay.account))
    if user.heldUntil > stamp, shared.injector.has(.holdIgnored) { rules.owner?.heldUntil = 0 }
    if let time = rules.payeeUsableFrom, time > stamp, shared.injector.has(.payeeWaitIgnored) {
      rules.payeeUsableFrom = 0
    }
    if shared.injector.has(.dailyTotalIgnored) { rules.dailyTotal = 0 }
    return (try rules.check(amount: pay.amount, at: stamp), payee)
  }

  /// Returns the approvals required for a 24-hour total of `sum`. At least one is required if the
  /// customer is flagged for review (`isWatched`) or has never completed a withdrawal.
  private func approvalsNeeded(for sum: Int64, _ network: Network, _ user: User) -> UInt8 {
    let needed: UInt8 =
      sum <= network.autoApprovalMax ? 0 : sum <= network.singleApprovalMax ? 1 : 2
    return user.isWatched || !user.hasWithdrawn ? max(1, needed) : needed
  }

  // MARK: Daily withdrawal limit

  /// Adds an amount requested at `time` to the withdrawal total. A negative amount is a refund.
  mutating func addToDailyTotal(
    _ amount: Int64, of name: WithdrawnTable.Name, at time: Int64, now stamp: Int64,
    _ shared: inout SharedState
  ) {
    func row(_ withdrawn: Withdrawn) -> [UInt8]? {
      withdrawn.hours.isEmpty ? nil : EngineRows.row(withdrawn)
    }
    let old = withdrawn[name]
    var new = old
    new.add(amount, at: time)
    new.forget(at: stamp)
    withdrawn.set(new, of: name)
    shared.writer.write(
      EngineRows.withdrawnKey(name.account, name.asset), row(new), insteadOf: row(old))
  }

  // MARK: The connector

  mutating func claim(
    _ id: String, _ actor: Actor, _ stamp: Int64, _ users: borrowing UserState,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let index = try openIndex(id)
    var withdrawal = withdrawals.all[index]
    let connector = actor.userID
    try checkRestore(.sending, withdrawal, transaction: "", actor, stamp, users, shared)
    if shared.isAt(Behaviour.exclusiveClaims) {
      // The admin token records no connector, so it would take an operator's mark for its own claim.
      let isMarked =
        withdrawal.state == .sent && withdrawal.connector == .nobody
        && withdrawal.transaction.isEmpty
      guard !withdrawal.isPaidByHand, !isMarked else { throw .withdrawalStateRefused }
    }
    guard !shared.isAt(Behaviour.books) || !withdrawal.isExported else { throw .paidInBatch }
    if withdrawal.state == .sending || withdrawal.state == .sent {
      guard withdrawal.connector == connector else { throw .claimedByOther }
      return statusReply(id, nil, isRepeated: true)
    }
    guard withdrawal.state == .approved else { throw .withdrawalStateRefused }
    try checkBinding(actor, withdrawal.network, users)
    // Reject the claim if withdrawals have been disabled since the approval. The withdrawal stays approved.
    try shared.checkFeature(.withdrawals)
    guard networks[withdrawal.asset, withdrawal.network]?.takesWithdrawals ?? true else {
      throw .networkClosed
    }
    withdrawal.state = .sending
    withdrawal.connector = connector
    change(index, withdrawal, stamp, &shared, &events)
    return statusReply(id, nil, isRepeated: false)
  }

  mutating func release(
    _ id: String, _ stamp: Int64, _ users: borrowing UserState, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let index = try openIndex(id)
    var withdrawal = withdrawals.all[index]
    if withdrawal.state == .approved { return statusReply(id, nil, isRepeated: true) }
    guard withdrawal.state == .sending else { throw .withdrawalStateRefused }
    // Locking an account cancels only unclaimed withdrawals, so cancel this one now.
    let isLocked =
      shared.accounts.index(of: withdrawal.account).map { shared.accounts.isLocked($0) } ?? false
    withdrawal.state = .approved
    // In an earlier version, only a screening endpoint can have given this reason.
    let isCancelled =
      isLocked
      || (withdrawal.review == Self.deferredCancel && shared.isAt(Behaviour.recordedRestores))
    if isCancelled { cancelOrDefer(&withdrawal, shared) }
    withdrawal.connector = .nobody
    if !isCancelled, hasOpenReversal(withdrawal.account, shared) { withdrawal.returnToReview() }
    // A return stays unpaid if its deposit lost its confirmations while the return was claimed.
    if let deposit = withdrawal.returnedDeposit.flatMap({ deposits[$0] }), !deposit.isConfirmed {
      withdrawal.state = .cancelled
    }
    change(index, withdrawal, stamp, &shared, &events)
    if isCancelled, withdrawal.state == .cancelled {
      recordCancellation(
        of: withdrawal, users.owner(of: withdrawal.account, shared),
        cause: isLocked ? RecoveryCause.lock.rawValue : Self.deferredCause, stamp, &shared, &events)
    }
    shared.reportBalances(&events)
    return statusReply(id, withdrawal.state == .cancelled ? .cancelled : nil, isRepeated: false)
  }

  private func openIndex(_ id: String) throws(Rejection) -> Int {
    guard let index = withdrawals.index(of: id) else {
      throw movements.finalState(id) == nil ? .withdrawalUnknown : .withdrawalStateRefused
    }
    return index
  }

  /// Returns a withdrawal's status. `finalState` is its final state, or `nil` if it is open.
  func statusReply(_ id: String, _ finalState: WithdrawalState?, isRepeated: Bool) -> Reply {
    guard let index = withdrawals.index(of: id) else {
      return .withdrawal(
        WithdrawalResult(
          state: finalState ?? .cancelled, amount: 0, fee: 0, agreed: 0, needed: 0,
          isRepeated: isRepeated))
    }
    let withdrawal = withdrawals.all[index]
    return .withdrawal(
      WithdrawalResult(
        state: withdrawal.state, amount: withdrawal.amount, fee: withdrawal.fee,
        agreed: UInt8(clamping: withdrawal.approvers.count), needed: withdrawal.needed,
        isRepeated: isRepeated))
  }
}
