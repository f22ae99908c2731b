// FundsState+Withdrawals: two-phase withdrawals, from the request until they are debited or released.
//
// Invariants: the amount and fee never change and stay locked while the withdrawal is open. They
// are then either posted to custody and the fee account or released, exactly once. An invalid
// transition is rejected and changes nothing.
// Not here: immediate operator withdrawals (FundsState+Movements), customer requests
// (FundsState+CustomerWithdrawals).

import Schema

extension FundsState {
  mutating func requestWithdrawal(
    _ request: RequestWithdrawal, _ key: KeyID, _ stamp: Int64, _ users: borrowing UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    try authorize(key, request.account, .withdraw, stamp, users, shared)
    let account = try checkFunds(
      request.account, request.asset, request.amount, request.id, symbols, shared)
    if key != .admin {
      guard !shared.accounts.isLocked(account) else { throw .userStateRefused }
      // Customers with a login must withdraw through their address book.
      let owner = shared.accounts.owner(account)
      guard owner < 0 || users.table[owner].state == .invited else { throw .permissionMissing }
    }
    var withdrawal = try withdrawal(for: request, stamp)
    let record = FundsRecord(withdrawal)
    if let reply = try repeated(.request, request.id, record, account, shared) { return reply }
    try shared.checkFeature(.withdrawals)
    if let network = networks[request.asset, request.network] {
      guard network.fitsStep(request.amount), network.fitsStep(request.fee) else {
        throw .withdrawalStep
      }
    }
    guard request.amount + request.fee <= shared.ledger.free(account, request.asset) else {
      throw .insufficientBalance
    }
    guard withdrawals.all.count < OpenWithdrawals.countMax else {
      throw shared.reached(.openWithdrawals)
    }
    if key != .admin { try cancelled.check(request.account, stamp, shared) }
    try checkMovementLimit(users, shared)
    shared.ledger.hold(account, request.asset, amount: request.amount + request.fee)
    startScreening(&withdrawal)
    movements.add(.request, request.id, record)
    add(withdrawal, &shared, &events)
    shared.reportBalances(&events)
    return .funds(free: shared.ledger.free(account, request.asset), repeated: false)
  }

  /// Checks a request's fee and destination, and returns the withdrawal that it asks for.
  func withdrawal(for request: RequestWithdrawal, _ stamp: Int64) throws(Rejection) -> Withdrawal {
    guard request.fee >= 0, request.fee <= Amounts.amountMax else { throw .amountInvalid }
    guard Names.isPrintable(request.address, 1...CommandCodec.Limit.address),
      Names.isPrintable(request.network, 0...CommandCodec.Limit.network),
      Names.isPrintable(request.tag, 0...CommandCodec.Limit.address)
    else { throw .invalidDefinition }
    var withdrawal = Withdrawal(
      id: request.id, account: request.account, asset: request.asset, amount: request.amount,
      fee: request.fee, network: request.network, address: request.address, state: .requested,
      note: "", requestedAt: stamp, updatedAt: stamp)
    withdrawal.tag = request.tag
    return withdrawal
  }

  mutating func add(
    _ withdrawal: Withdrawal, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    withdrawals.add(
      withdrawal, of: mainAccount(of: withdrawal.account, shared),
      hash: writeRow(withdrawal, replacing: 0, &shared))
    updateQueue(
      ScreeningItem(.withdrawal, id: withdrawal.id), from: nil, to: withdrawal.review, &shared)
    events.append(.withdrawalChanged(withdrawal))
  }

  // MARK: State transitions

  mutating func moveWithdrawal(
    _ move: MoveWithdrawal, _ actor: Actor, _ stamp: Int64, _ users: inout UserState,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let key = actor.acting
    guard key == .admin || move.state == .cancelled else { throw .permissionMissing }
    try authorize(key, move.account, .withdraw, stamp, users, shared)
    try shared.check(note: move.note)
    // The note of a sent withdrawal is its transaction id.
    guard move.state != .sent || Names.isPrintable(move.note, 0...CommandCodec.Limit.address) else {
      throw .invalidDefinition
    }
    guard let index = withdrawals.index(of: move.id) else {
      // A closed withdrawal's owner is no longer in memory and cannot be checked, so only an
      // operator may repeat the final transition.
      guard key == .admin, movements.finalState(move.id) == move.state else {
        throw .withdrawalUnknown
      }
      return shared.isAt(Behaviour.users)
        ? statusReply(move.id, move.state, isRepeated: true) : .done
    }
    var withdrawal = withdrawals.all[index]
    guard withdrawal.account == move.account || (key == .admin && move.account == .operator)
    else { throw .withdrawalUnknown }
    try checkRestore(move.state, withdrawal, transaction: move.note, actor, stamp, users, shared)
    if withdrawal.state == move.state {
      try checkReturn(withdrawal, move.state)
      guard move.state == .sent, shared.isAt(Behaviour.users), !move.note.isEmpty,
        move.note != withdrawal.transaction,
        !shared.isAt(Behaviour.chainCustody) || !withdrawal.knows(move.note)
      else {
        return shared.isAt(Behaviour.users) ? statusReply(move.id, nil, isRepeated: true) : .done
      }
      try checkConnector(withdrawal, actor, users)
      // A second transaction hash may mean that the wallet sent the withdrawal twice, so report an error.
      guard withdrawal.transaction.isEmpty else { throw .fundsIDReused }
      (withdrawal.note, withdrawal.transaction) = (move.note, move.note)
      change(index, withdrawal, stamp, &shared, &events)
      return .done
    }
    try check(move.state, withdrawal, actor, stamp, users, shared)
    // Without a transaction, the connector's own report would still be accepted, and it would pay too.
    if shared.isAt(Behaviour.exclusiveClaims), withdrawal.state == .sending, move.state == .sent,
      move.note.isEmpty
    {
      guard try checkConnector(withdrawal, actor, users) else { throw .claimedByOther }
    }
    if move.state == .approved, actor.user >= 0 {
      let user = users.table[actor.user].id
      guard !withdrawal.approvers.contains(user) || shared.injector.has(.approvalTwice) else {
        return statusReply(move.id, nil, isRepeated: true)
      }
      withdrawal.approvers = users.validApprovers(withdrawal.approvers, shared) + [user]
    }
    let isEnough = withdrawal.approvers.count >= Int(withdrawal.needed)
    withdrawal.state =
      move.state == .approved && actor.user >= 0 && !isEnough ? .requested : move.state
    // An empty note must not erase the transaction hash, and an approver's note must not remain in its place.
    let replacesNote = move.state == .sent && shared.isAt(Behaviour.withdrawalRecords)
    if replacesNote || !move.note.isEmpty || !shared.isAt(Behaviour.keptNotes)
      || shared.injector.has(.noteErased)
    {
      withdrawal.note = move.note
    }
    if move.state == .sent, shared.isAt(Behaviour.users) { withdrawal.transaction = move.note }
    complete(index, withdrawal, stamp, &users, &shared, &events)
    return withdrawal.state == move.state ? .done : statusReply(move.id, nil, isRepeated: false)
  }

  /// Stores a withdrawal after a step of an operator, a connector or its owner, and settles it if it has closed.
  mutating func complete(
    _ index: Int, _ withdrawal: Withdrawal, isOnStatement: Bool = false, _ stamp: Int64,
    _ users: inout UserState, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    var withdrawal = withdrawal
    update(index, &withdrawal, stamp, &shared)
    if withdrawal.state == .confirmed, !isOnStatement {
      expect(
        TransitBooking.Origin.withdrawal.id(withdrawal.id),
        FundsRecord(
          account: withdrawal.account, asset: withdrawal.asset, amount: -withdrawal.amount),
        on: withdrawal.network, transaction: withdrawal.transaction, address: withdrawal.address,
        stamp, &shared)
    }
    if withdrawal.isCounted, withdrawal.state == .confirmed {
      users.markWithdrawn(withdrawal, &shared, &events)
    }
    publish(withdrawal, stamp, &shared, &events)
    shared.reportBalances(&events)
  }

  /// Checks that `actor` may move the withdrawal to `next`.
  func check(
    _ next: WithdrawalState, _ withdrawal: Withdrawal, _ actor: Actor, _ stamp: Int64,
    _ users: borrowing UserState,
    _ shared: borrowing SharedState
  ) throws(Rejection) {
    guard withdrawal.state.leads(to: next),
      shared.isAt(Behaviour.users) || next != .cancelled || withdrawal.state == .requested,
      shared.isAt(Behaviour.custodyChecks) || next != .rejected || withdrawal.state == .requested
    else { throw .withdrawalStateRefused }
    guard next != .approved || withdrawal.review.state != .screening else { throw .reviewRefused }
    if next == .approved, let account = shared.customer(withdrawal.account) {
      guard !shared.accounts.hasDebt(account) else { throw .userStateRefused }
    }
    let isConnector = try checkConnector(withdrawal, actor, users)
    try checkNotBatched(next, withdrawal, shared)
    try checkReturn(withdrawal, next)
    // A sent withdrawal is refunded only after an operator has checked the chain.
    guard !isConnector || withdrawal.state != .sent || next != .failed else {
      throw .withdrawalStateRefused
    }
    guard actor.acting == .admin || !mayBePaidByHand(withdrawal, shared) else {
      throw .withdrawalStateRefused
    }
    if !isConnector { try checkAgainstConnector(next, withdrawal, stamp, users, shared) }
  }

  /// Rejects a connector that has not claimed the withdrawal. Returns whether the actor is a
  /// connector.
  @discardableResult
  func checkConnector(
    _ withdrawal: Withdrawal, _ actor: Actor, _ users: borrowing UserState
  ) throws(Rejection) -> Bool {
    guard actor.user >= 0, users.table[actor.user].roles == .custody else { return false }
    guard withdrawal.connector == users.table[actor.user].id else {
      throw withdrawal.connector == .nobody ? .withdrawalStateRefused : .claimedByOther
    }
    return true
  }

  /// Stores a changed withdrawal, and settles it if it has closed.
  mutating func change(
    _ index: Int, _ withdrawal: Withdrawal, _ stamp: Int64, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    var withdrawal = withdrawal
    update(index, &withdrawal, stamp, &shared)
    publish(withdrawal, stamp, &shared, &events)
  }

  /// Writes a changed withdrawal's row, and removes the withdrawal from memory if it has closed.
  private mutating func update(
    _ index: Int, _ withdrawal: inout Withdrawal, _ stamp: Int64, _ shared: inout SharedState
  ) {
    withdrawal.updatedAt = stamp
    if !withdrawal.state.isOpen, withdrawal.review.state == .screening {
      withdrawal.review = .unreviewed
    }
    updateQueue(
      ScreeningItem(.withdrawal, id: withdrawal.id), from: withdrawals.all[index].review,
      to: withdrawal.review, &shared)
    let hash = writeRow(withdrawal, replacing: withdrawals.hashes[index], &shared)
    if withdrawal.state.isOpen {
      withdrawals.replace(index, withdrawal, hash: hash)
    } else {
      withdrawals.remove(index)
      movements.close(withdrawal.id, withdrawal.state)
      cancelled.add(closed: withdrawal)
    }
  }

  /// Settles an updated withdrawal if it has closed, and emits its event.
  private mutating func publish(
    _ withdrawal: Withdrawal, _ stamp: Int64, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    if !withdrawal.state.isOpen { settle(withdrawal, stamp, &shared, &events) }
    events.append(.withdrawalChanged(withdrawal))
  }

  /// Cancels a customer's unclaimed withdrawals and releases their funds. With an `audit` subject and cause, each
  /// cancellation gets an audit record. A restore's hold defers the cancellation, and one that may have been paid
  /// by hand returns to review.
  mutating func cancelWithdrawals(
    of main: AccountID, audit: (subject: UserID, cause: RecoveryCause)?, _ stamp: Int64,
    _ shared: inout SharedState, _ events: inout EventBatch,
    where isAffected: (Withdrawal) -> Bool = { _ in true }
  ) {
    let open = shared.customer(main).map { withdrawals.all(of: $0) } ?? []
    let unclaimed = open.filter {
      ($0.state == .requested || $0.state == .approved) && isAffected($0)
    }
    for var withdrawal in unclaimed {
      guard let index = withdrawals.index(of: withdrawal.id) else { continue }
      cancelOrDefer(&withdrawal, shared)
      change(index, withdrawal, stamp, &shared, &events)
      if let (subject, cause) = audit, withdrawal.state == .cancelled {
        recordCancellation(of: withdrawal, subject, cause: cause.rawValue, stamp, &shared, &events)
      }
    }
    shared.reportBalances(&events)
  }

  func cancelOrDefer(_ withdrawal: inout Withdrawal, _ shared: borrowing SharedState) {
    if isHeldByRestore(withdrawal, shared) {
      withdrawal.review = Self.deferredCancel
    } else if mayBePaidByHand(withdrawal, shared),
      books.account(BankName(withdrawal.asset, withdrawal.network)) == nil
    {
      // Without statements, nothing would show such a payment.
      revokeApproval(&withdrawal, shared)
    } else {
      withdrawal.state = .cancelled
    }
  }

  /// Adds the audit record for a withdrawal that no command cancelled by name.
  func recordCancellation(
    of withdrawal: Withdrawal, _ subject: UserID, cause: String, _ stamp: Int64,
    _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    guard shared.isAt(Behaviour.withdrawalRecords) else { return }
    let details = "id=\(withdrawal.id) account=\(withdrawal.account.value) cause=\(cause)"
    let note = AuditNote(subject: subject, action: "withdrawal.cancelled", details: details)
    shared.audit.record(note, .node, stamp, &shared.writer, &events)
  }

  // Debits or releases a closed withdrawal's locked funds.
  private mutating func settle(
    _ withdrawal: Withdrawal, _ stamp: Int64, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    if withdrawal.account == .custody { return endReturn(withdrawal, stamp, &shared, &events) }
    guard let account = shared.accounts.index(of: withdrawal.account) else {
      preconditionFailure("the withdrawal's account does not exist")
    }
    let asset = withdrawal.asset
    shared.ledger.release(account, asset, amount: withdrawal.amount + withdrawal.fee)
    noteCredit(to: account, shared)
    if withdrawal.isCounted, withdrawal.state != .confirmed {
      // A refunded withdrawal no longer counts towards the daily limit.
      addToDailyTotal(
        -withdrawal.amount - withdrawal.fee,
        of: WithdrawnTable.Name(account: withdrawal.account, asset: asset),
        at: withdrawal.requestedAt, now: stamp, &shared)
    }
    guard
      withdrawal.state == .confirmed
        || (shared.injector.has(.failedIsPosted) && withdrawal.state == .failed)
    else { return }
    shared.ledger.transfer(
      asset, from: account, to: AccountTable.custody, amount: withdrawal.amount)
    if withdrawal.fee > 0 {
      shared.ledger.transfer(asset, from: account, to: AccountTable.fees, amount: withdrawal.fee)
    }
    events.append(
      .fundsMoved(
        FundsMoved(
          account: withdrawal.account, asset: asset, amount: -withdrawal.amount - withdrawal.fee,
          id: withdrawal.id, stamp: stamp)))
  }

  private mutating func writeRow(
    _ withdrawal: Withdrawal, replacing old: UInt128, _ shared: inout SharedState
  ) -> UInt128 {
    shared.writer.write(
      EngineRows.withdrawalKey(withdrawal.id), EngineRows.row(withdrawal), replacing: old)
  }

  /// Checks that the sender is an operator, or a key of `account` that has `permission`.
  func authorize(
    _ key: KeyID, _ account: AccountID, _ permission: Permissions, _ stamp: Int64,
    _ users: borrowing UserState, _ shared: borrowing SharedState
  ) throws(Rejection) {
    if key == .admin { return }
    let state = try users.activeKeyState(key, stamp, shared)
    guard shared.accounts.id(state.account) == account, state.permissions.contains(permission)
    else {
      throw .permissionMissing
    }
  }

  /// Checks that `account` is the key's or session's own account or one of its sub-accounts.
  /// Returns its index and the key's permissions.
  func ownAccount(
    _ account: AccountID, _ key: KeyID, _ stamp: Int64, _ users: borrowing UserState,
    _ shared: borrowing SharedState
  ) throws(Rejection) -> (account: AccountIndex, permissions: Permissions) {
    guard key != .admin else { throw .permissionMissing }
    let state = try users.activeKeyState(key, stamp, shared)
    guard let index = shared.customer(account),
      index == state.account || shared.accounts.links[Int(index)].parent == state.account
    else { throw .accountUnknown }
    return (index, state.permissions)
  }
}
