// Exchange+Withdrawals: two-phase withdrawals, from the request until they are debited or released.
//
// Invariants: the amount and fee never change and stay locked while the withdrawal is open. They
// are then either posted to custody and the fee account or released, exactly once. An invalid
// transition is rejected and changes nothing.
// Not here: immediate operator withdrawals (Exchange+Funds), customer requests (Exchange+PayOut).

import Schema

extension Exchange {
  mutating func requestWithdrawal(
    _ request: RequestWithdrawal, _ key: KeyID, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    try authorize(key, request.account, .withdraw, stamp)
    let account = try checkFunds(request.account, request.asset, request.amount, request.id)
    if key != .admin {
      guard !accounts.isLocked(account) else { throw .personStateRefused }
      // Customers with a login must withdraw through their address book.
      let owner = accounts.owner(account)
      guard owner < 0 || people[owner].state == .invited else { throw .permissionMissing }
    }
    guard request.fee >= 0, request.fee <= Amounts.amountMax else { throw .amountInvalid }
    guard Self.isPrintable(request.address, 1...CommandCodec.Limit.address),
      Self.isPrintable(request.network, 0...CommandCodec.Limit.network)
    else { throw .invalidDefinition }
    let record = FundsRecord(
      account: request.account, asset: request.asset, amount: request.amount, fee: request.fee,
      detail: request.network + "\n" + request.address)
    if let reply = try repeated(.request, request.id, record, account) { return reply }
    try checkFeature(.withdrawals)
    guard request.amount + request.fee <= ledger.free(account, request.asset) else {
      throw .insufficientBalance
    }
    guard withdrawals.all.count < OpenWithdrawals.countMax else { throw .limitReached }
    try checkMovementRoom()
    ledger.hold(account, request.asset, amount: request.amount + request.fee)
    let withdrawal = Withdrawal(
      id: request.id, account: request.account, asset: request.asset, amount: request.amount,
      fee: request.fee, network: request.network, address: request.address, state: .requested,
      note: "", requestedAt: stamp, updatedAt: stamp)
    funds.add(.request, request.id, record)
    add(withdrawal, &events)
    report(&events)
    return .funds(free: ledger.free(account, request.asset), repeated: false)
  }

  mutating func add(_ withdrawal: Withdrawal, _ events: inout EventBatch) {
    withdrawals.add(withdrawal, hash: write(withdrawal, replacing: 0))
    events.append(.withdrawalChanged(withdrawal))
  }

  // MARK: State transitions

  mutating func moveWithdrawal(
    _ move: MoveWithdrawal, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let key = actor.acting
    if move.state == .cancelled {
      try authorize(key, move.account, .withdraw, stamp)
    } else if key != .admin {
      throw .permissionMissing
    }
    guard Self.isPrintable(move.note, 0...CommandCodec.Limit.address) else {
      throw .invalidDefinition
    }
    guard let index = withdrawals.index(of: move.id) else {
      // A closed withdrawal's owner is no longer in memory and cannot be checked, so only an
      // operator may repeat the final transition.
      guard key == .admin, funds.ending(move.id) == move.state else { throw .withdrawalUnknown }
      return isAt(Behaviour.people) ? answer(move.id, move.state, isRepeated: true) : .done
    }
    var withdrawal = withdrawals.all[index]
    guard withdrawal.account == move.account || (key == .admin && move.account == .operator)
    else { throw .withdrawalUnknown }
    if withdrawal.state == move.state {
      guard move.state == .sent, isAt(Behaviour.people), !move.note.isEmpty,
        move.note != withdrawal.transaction
      else { return isAt(Behaviour.people) ? answer(move.id, nil, isRepeated: true) : .done }
      try checkConnector(withdrawal, actor)
      // A second transaction hash may mean that the wallet sent it twice, so report an error.
      guard withdrawal.transaction.isEmpty else { throw .fundsIDReused }
      (withdrawal.note, withdrawal.transaction) = (move.note, move.note)
      change(index, withdrawal, stamp, &events)
      return .done
    }
    try check(move.state, withdrawal, actor)
    if move.state == .approved, actor.person >= 0 {
      let person = people[actor.person].id
      guard !withdrawal.approvers.contains(person) || injector.has(.approvalTwice) else {
        return answer(move.id, nil, isRepeated: true)
      }
      withdrawal.approvers = validApprovers(withdrawal.approvers) + [person]
    }
    let isEnough = withdrawal.approvers.count >= Int(withdrawal.needed)
    withdrawal.state =
      move.state == .approved && actor.person >= 0 && !isEnough ? .requested : move.state
    // An empty note must not erase the transaction hash.
    if !move.note.isEmpty || !isAt(Behaviour.keptNotes) || injector.has(.noteErased) {
      withdrawal.note = move.note
    }
    if move.state == .sent, isAt(Behaviour.people) { withdrawal.transaction = move.note }
    change(index, withdrawal, stamp, &events)
    report(&events)
    return withdrawal.state == move.state ? .done : answer(move.id, nil, isRepeated: false)
  }

  /// Checks that `actor` may move the withdrawal to `next`.
  private func check(
    _ next: WithdrawalState, _ withdrawal: Withdrawal, _ actor: Actor
  ) throws(Rejection) {
    guard withdrawal.state.leads(to: next),
      isAt(Behaviour.people) || next != .cancelled || withdrawal.state == .requested,
      isAt(Behaviour.custodyChecks) || next != .rejected || withdrawal.state == .requested
    else { throw .withdrawalStateRefused }
    let isConnector = try checkConnector(withdrawal, actor)
    // A sent withdrawal is refunded only after an operator has checked the chain.
    guard !isConnector || withdrawal.state != .sent || next != .failed else {
      throw .withdrawalStateRefused
    }
  }

  /// Rejects a connector that has not claimed the withdrawal. Returns whether the actor is a
  /// connector.
  @discardableResult
  private func checkConnector(
    _ withdrawal: Withdrawal, _ actor: Actor
  ) throws(Rejection) -> Bool {
    guard actor.person >= 0, people[actor.person].roles == .custody else { return false }
    guard withdrawal.connector == people[actor.person].id else {
      throw withdrawal.connector == .nobody ? .withdrawalStateRefused : .claimedByOther
    }
    return true
  }

  /// Stores a changed withdrawal, and settles it if it has closed.
  mutating func change(
    _ index: Int, _ withdrawal: Withdrawal, _ stamp: Int64, _ events: inout EventBatch
  ) {
    var withdrawal = withdrawal
    withdrawal.updatedAt = stamp
    let hash = write(withdrawal, replacing: withdrawals.hashes[index])
    if withdrawal.state.isOpen {
      withdrawals.replace(index, withdrawal, hash: hash)
    } else {
      withdrawals.remove(index)
      funds.close(withdrawal.id, withdrawal.state)
      settle(withdrawal, stamp, &events)
    }
    events.append(.withdrawalChanged(withdrawal))
  }

  /// Cancels a user's unclaimed withdrawals and releases their funds.
  mutating func cancelWithdrawals(
    of person: Int32, _ stamp: Int64, _ events: inout EventBatch,
    where isAffected: (Withdrawal) -> Bool = { _ in true }
  ) {
    let open = withdrawals.all.filter {
      ($0.state == .requested || $0.state == .approved)
        && accounts.index(of: $0.account).map { accounts.owner($0) } == person && isAffected($0)
    }
    for var withdrawal in open.sorted(by: { $0.id < $1.id }) {
      guard let index = withdrawals.index(of: withdrawal.id) else { continue }
      withdrawal.state = .cancelled
      change(index, withdrawal, stamp, &events)
    }
    report(&events)
  }

  // Debits or releases a closed withdrawal's locked funds.
  private mutating func settle(
    _ withdrawal: Withdrawal, _ stamp: Int64, _ events: inout EventBatch
  ) {
    guard let account = accounts.index(of: withdrawal.account) else {
      preconditionFailure("the withdrawal's account does not exist")
    }
    let asset = withdrawal.asset
    ledger.release(account, asset, amount: withdrawal.amount + withdrawal.fee)
    if withdrawal.isCounted { note(ending: withdrawal, stamp, &events) }
    guard
      withdrawal.state == .confirmed
        || (injector.has(.failedIsPosted) && withdrawal.state == .failed)
    else { return }
    ledger.transfer(asset, from: account, to: AccountTable.custody, amount: withdrawal.amount)
    if withdrawal.fee > 0 {
      ledger.transfer(asset, from: account, to: AccountTable.fees, amount: withdrawal.fee)
    }
    events.append(
      .fundsMoved(
        FundsMoved(
          account: withdrawal.account, asset: asset, amount: -withdrawal.amount - withdrawal.fee,
          id: withdrawal.id, stamp: stamp)))
  }

  /// Removes a refunded withdrawal from the daily total, or records the user's first confirmed
  /// withdrawal, which ends mandatory review.
  private mutating func note(
    ending withdrawal: Withdrawal, _ stamp: Int64, _ events: inout EventBatch
  ) {
    guard withdrawal.state == .confirmed else {
      return count(
        -withdrawal.amount - withdrawal.fee,
        of: WithdrawnTable.Name(account: withdrawal.account, asset: withdrawal.asset),
        at: withdrawal.requestedAt, now: stamp)
    }
    guard let account = accounts.index(of: withdrawal.account), accounts.owner(account) >= 0 else {
      return
    }
    var person = people[accounts.owner(account)]
    if person.hasWithdrawn { return }
    person.hasWithdrawn = true
    change(accounts.owner(account), person, &events)
  }

  private mutating func write(_ withdrawal: Withdrawal, replacing old: UInt128) -> UInt128 {
    write(
      EngineRows.withdrawalKey(withdrawal.id), RowValues.withdrawal(withdrawal), replacing: old)
  }

  /// Checks that the sender is an operator, or a key of `account` that has `permission`.
  func authorize(
    _ key: KeyID, _ account: AccountID, _ permission: Permissions, _ stamp: Int64
  ) throws(Rejection) {
    if key == .admin { return }
    let state = try activeKeyState(key, stamp)
    guard accounts.id(state.account) == account, state.permissions.contains(permission) else {
      throw .permissionMissing
    }
  }

  static func isPrintable(_ text: String, _ count: ClosedRange<Int>) -> Bool {
    count.contains(text.utf8.count) && text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
  }
}
