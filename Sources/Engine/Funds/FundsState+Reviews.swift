// FundsState+Reviews: holds, releases and returns deposits, and applies screening verdicts.
//
// Invariants: a deposit under review stays pending and moves no funds. No report lifts a hold, not even
// one that drops the deposit. A deposit is credited or returned, never both, and has at most one open
// return. The customer does not see the audit records of a review.
// Not here: reports and credits (FundsState+Deposits), calling the screening endpoint (Node).

import Schema

extension FundsState {
  /// Keeps a deposit pending if it needs screening, an operator, a higher verification level or the end of a
  /// restore's hold. `deposit.state` must be the state that it would have without a review.
  func applyReview(
    to deposit: inout Deposit, _ network: Network, isOwnBooking: Bool = false, _ stamp: Int64,
    _ users: borrowing UserState,
    _ shared: borrowing SharedState
  ) {
    if deposit.review.isHeld {
      if deposit.state == .gone { deposit.confirmations = 0 }
      deposit.state = .pending
      return
    }
    guard deposit.state == .pending || deposit.state == .credited else {
      deposit.review = .unreviewed
      return
    }
    // These waits are not review states, so they neither replace nor end any review.
    let isUnreconciled = !isOwnBooking && shared.restoreSteps.heldDeposits.contains(network.name)
    defer {
      if isUnreconciled || lacksLevel(deposit, stamp, users, shared) { deposit.state = .pending }
      if deposit.state == .credited, shared.isAt(Behaviour.capacityHolds),
        !shared.hasCapacity(for: deposit.amount, of: deposit.asset)
      {
        (deposit.state, deposit.review) = (.pending, Review(.held, reason: "capacity"))
      }
    }
    guard deposit.review.state != .released else { return }
    if isBookedByHand(deposit, network, shared) {
      deposit.review = Review(.held, reason: "bookedByHand")
    } else if custody.wasDiscarded(deposit) {
      deposit.review = Review(.held, reason: "discarded")
    } else if deposit.state == .credited, deposit.review.state != .screening {
      if network.isScreened, deposit.review.state == .unreviewed {
        deposit.review = Review(.screening)
      } else if let reason = reasonNotToCredit(deposit, network, stamp, users, shared) {
        deposit.review = Review(.held, reason: reason)
      }
    }
    if deposit.review.isHeld || deposit.review.state == .screening { deposit.state = .pending }
  }

  /// Returns why a confirmed and screened deposit needs an operator. A sender can cause these holds, so they start
  /// last: an earlier hold would skip the screening, and keep a row for each replacement of a transaction.
  private func reasonNotToCredit(
    _ deposit: Deposit, _ network: Network, _ stamp: Int64, _ users: borrowing UserState,
    _ shared: borrowing SharedState
  ) -> String? {
    if shared.isAt(Behaviour.custodyNotes) {
      if mayReplaceHeld(deposit, shared) { return "mayReplaceHeld" }
      let state = users.owner(ofIndex: shared.customer(deposit.account), shared)?.state
      if state == .closed || state == .erased { return "accountClosed" }
    }
    // The id `ADDRESS-N` names ETH that a contract sent, whose origin the screening endpoint cannot look up.
    if network.isScreened, networks.ignoresCase(network.name, shared),
      deposit.transaction.lowercased().hasPrefix(deposit.address.lowercased() + "-")
    {
      return "noTransaction"
    }
    guard network.creditMax > 0 || shared.isAt(Behaviour.requiredLimits) else { return nil }
    let credited = custody.total(EngineRows.creditedKey(network.asset, network.name), at: stamp)
    return deposit.amount > network.creditMax - credited ? "creditMax" : nil
  }

  /// Returns whether an operator has booked a deposit under this deposit's transaction id.
  private func isBookedByHand(
    _ deposit: Deposit, _ network: Network, _ shared: borrowing SharedState
  ) -> Bool {
    if deposit.hasExactID, resemblesManualDeposit(deposit) { return true }
    if network.isBank, shared.isAt(Behaviour.identityChecks),
      movements.hasManualDeposit(bankID: deposit.transaction, deposit.asset)
    {
      return true
    }
    let plain = TransactionID.normalised(deposit.transaction)
    let spellings = [deposit.transaction, plain, plain.uppercased(), "0x" + plain]
    for id in spellings where movements.contains(.deposit, id) { return true }
    return false
  }

  /// Writes the audit record of an automatic hold.
  func recordHold(
    _ deposit: Deposit, was old: Review?, _ actor: Actor, _ symbols: borrowing SymbolTable,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    guard deposit.review.state == .held, old?.isHeld != true else { return }
    let details =
      depositText(deposit, symbols) + " reason=" + CommandFields.escaped(deposit.review.reason)
    let note = AuditNote(
      subject: shared.reviewSubject(deposit.account), action: "deposit.hold", details: details)
    shared.audit.record(note, actor, deposit.updatedAt, &shared.writer, &events)
  }

  // MARK: Operators

  mutating func reviewDeposit(
    _ review: ReviewDeposit, _ actor: Actor, _ stamp: Int64, _ users: borrowing UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let limit = CommandCodec.Limit.address
    let isReturn = review.action == .return
    try shared.check(note: review.note)
    guard Names.isPrintable(review.address, isReturn ? 1...limit : 0...0),
      Names.isPrintable(review.tag, 0...(isReturn ? limit : 0))
    else { throw .invalidDefinition }
    guard let old = deposits[review.id] else { throw .depositUnknown }
    var deposit = old
    deposit.updatedAt = stamp
    switch (review.action, old.review.state) {
    case (.hold, .held): return old.unchanged
    case (.hold, .unreviewed), (.hold, .screening), (.hold, .passed), (.hold, .released):
      deposit.review = Review(.held, reason: review.note)
      store(deposit, insteadOf: old, &shared, &events)
    case (.release, .held), (.release, .released):
      try checkOnlyCopy(old)
      deposit.review.state = .released
      if old.isConfirmed, shared.isAt(Behaviour.capacityHolds) { try checkCredit(old, shared) }
      // The operator has only ruled out a return or a repeat, so screening and limits still apply.
      if old.review == Self.restoreHold && shared.isAt(Behaviour.identityChecks)
        || old.similarDeposit != nil
      {
        deposit.review = .unreviewed
      }
      deposit = try reconsider(deposit, old, actor, users, symbols, &shared, &events)
      if deposit.state == .pending, old.review.state == .released { return old.unchanged }
    case (.merge, .held):
      try checkOnlyCopy(old)
      try checkMovementLimit(users, shared)
      (deposit.state, deposit.review.state) = (.credited, .released)
      store(deposit, insteadOf: old, &shared, &events)
      expect(deposit, enters: false, &shared)
      movements.add(.deposit, deposit.id, deposit.record)
    case (.discard, .held):
      deposit.state = .gone
      if shared.isAt(Behaviour.custodyNotes) {
        guard !mayBeReplaced(old, shared) else { throw .reviewRefused }
        custody.addDiscarded(deposit, &shared.writer)
      }
      store(deposit, insteadOf: old, &shared, &events)
    case (.return, .held):
      try checkOnlyCopy(old)
      try startReturn(&deposit, old, review, users, &shared, &events)
    case (.return, .returning):
      let payment = withdrawals.index(of: old.review.reason).map { withdrawals.all[$0] }
      guard payment?.address == review.address, payment?.tag == review.tag else {
        throw .reviewRefused
      }
      return old.unchanged
    default: throw .reviewRefused
    }
    return deposit.reply
  }

  /// Rejects a deposit that versions before `Behaviour.custodyChecks` also recorded under another spelling of its
  /// transaction id.
  func checkOnlyCopy(_ deposit: Deposit) throws(Rejection) {
    let key = DepositIndex.key(of: deposit)
    guard depositIndex.settled(key) == nil, depositIndex.pending(key) == [deposit.id] else {
      throw .depositDiffers
    }
  }

  /// Stores a deposit whose review has changed, and credits it if nothing else stands in the way.
  mutating func reconsider(
    _ reviewed: Deposit, _ old: Deposit, _ actor: Actor, _ users: borrowing UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Deposit {
    guard let network = networks[old.asset, old.network] else { throw .networkClosed }
    var deposit = reviewed
    deposit.state = try state(of: deposit, network, isGone: false, shared)
    applyReview(to: &deposit, network, deposit.updatedAt, users, shared)
    if deposit.state == .credited { try checkCredit(deposit, shared) }
    if deposit.state != .pending { try checkMovementLimit(users, shared) }
    finish(deposit, insteadOf: old, &shared, &events)
    recordHold(deposit, was: reviewed.review, actor, symbols, &shared, &events)
    recordCredit(deposit, users, symbols, &shared, &events)
    return deposit
  }

  /// Writes the audit record of a deposit that was credited without a connector's report.
  func recordCredit(
    _ deposit: Deposit, _ users: borrowing UserState, _ symbols: borrowing SymbolTable,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    guard deposit.state == .credited else { return }
    let note = AuditNote(
      subject: users.owner(of: deposit.account, shared), action: "deposit.credited",
      details: depositText(deposit, symbols))
    shared.audit.record(note, .node, deposit.updatedAt, &shared.writer, &events)
  }

  // MARK: Returns

  /// Creates the withdrawal that pays a deposit back. Custody owns it and nothing is locked, because the deposit
  /// never entered the ledger.
  mutating func startReturn(
    _ deposit: inout Deposit, _ old: Deposit?, _ review: ReviewDeposit, holder: [UInt8] = [],
    _ users: borrowing UserState, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) {
    guard deposit.isConfirmed else { throw .reviewRefused }
    guard withdrawals.all.count < OpenWithdrawals.countMax else {
      throw shared.reached(.openWithdrawals)
    }
    try checkMovementLimit(users, shared)
    // The id does not depend on the time, so a connector recognises a return that is ordered again after a restore.
    var attempt = 1
    while movements.contains(.request, deposit.returnID(attempt)) { attempt += 1 }
    var payment = Withdrawal(
      id: deposit.returnID(attempt), account: .custody, asset: deposit.asset,
      amount: deposit.amount, fee: 0,
      network: deposit.network, address: review.address, state: .approved, note: "",
      requestedAt: deposit.updatedAt, updatedAt: deposit.updatedAt)
    (payment.tag, payment.needed, payment.holder) = (review.tag, 0, holder)
    deposit.review = Review(.returning, reason: payment.id)
    store(deposit, insteadOf: old, &shared, &events)
    movements.add(.request, payment.id, FundsRecord(payment))
    add(payment, &shared, &events)
  }

  /// Rejects `sent` for the return of a deposit that the chain no longer confirms. This includes repeats and
  /// replacements, because a connector broadcasts after every accepted report.
  func checkReturn(_ payment: Withdrawal, _ next: WithdrawalState) throws(Rejection) {
    guard next == .sent, payment.account == .custody,
      let deposit = payment.returnedDeposit.flatMap({ deposits[$0] })
    else { return }
    guard deposit.isConfirmed else { throw .reviewRefused }
  }

  /// Returns whether the deposit's return may already be on the chain.
  func isReturnSent(_ deposit: Deposit) -> Bool {
    deposit.review.state == .returning
      && withdrawals.index(of: deposit.review.reason).map { withdrawals.all[$0].state } == .sent
  }

  /// Completes the return whose withdrawal has closed. The deposit is held again unless it was paid.
  mutating func endReturn(
    _ payment: Withdrawal, _ stamp: Int64, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    guard let old = payment.returnedDeposit.flatMap({ deposits[$0] }) else { return }
    var deposit = old
    deposit.updatedAt = stamp
    if payment.state == .confirmed {
      deposit.state = .returned
      movements.add(.returned, deposit.id, deposit.record)
    } else {
      deposit.review = Review(.held, reason: "return-\(payment.state)")
    }
    store(deposit, insteadOf: old, &shared, &events)
  }

  /// Cancels the unclaimed return of a deposit that the chain no longer confirms.
  mutating func cancelUnconfirmedReturn(
    of deposit: Deposit, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    guard deposit.review.state == .returning, !deposit.isConfirmed,
      let index = withdrawals.index(of: deposit.review.reason),
      withdrawals.all[index].state == .approved
    else { return }
    var payment = withdrawals.all[index]
    payment.state = .cancelled
    change(index, payment, deposit.updatedAt, &shared, &events)
  }

  // MARK: Screening

  mutating func screen(
    deposit id: String, _ verdict: Review, _ actor: Actor, _ stamp: Int64,
    _ users: borrowing UserState, _ symbols: borrowing SymbolTable, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) throws(Rejection) {
    guard let old = deposits[id], old.review.state == .screening else { throw .reviewRefused }
    var deposit = old
    (deposit.review, deposit.updatedAt) = (verdict, stamp)
    if verdict.isHeld || !mayLackReports(deposit, users, shared) {
      _ = try reconsider(deposit, old, actor, users, symbols, &shared, &events)
    } else {
      creditOrHold(deposit, old, users, symbols, &shared, &events)
    }
  }

  /// Makes a new withdrawal wait for screening if its network requires it. An unknown network counts as screened if
  /// any network of the asset is, because `RequestWithdrawal` may name any.
  func startScreening(_ withdrawal: inout Withdrawal) {
    let isScreened =
      networks[withdrawal.asset, withdrawal.network]?.isScreened
      ?? networks.all.contains { $0.asset == withdrawal.asset && $0.isScreened }
    if isScreened { (withdrawal.state, withdrawal.review) = (.requested, Review(.screening)) }
  }

  mutating func screen(
    withdrawal id: String, _ verdict: Review, _ stamp: Int64, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) throws(Rejection) {
    guard let index = withdrawals.index(of: id), withdrawals.all[index].review.state == .screening
    else { throw .reviewRefused }
    var withdrawal = withdrawals.all[index]
    withdrawal.review = verdict
    if verdict.isHeld || hasOpenReversal(withdrawal.account, shared) {
      withdrawal.returnToReview()
    } else if withdrawal.needed == 0 {
      withdrawal.state = .approved
    }
    change(index, withdrawal, stamp, &shared, &events)
  }

  /// Adds an item to the rows from which the leader takes its screening work, or removes it.
  func updateQueue(
    _ item: ScreeningItem, from old: Review?, to new: Review, _ shared: inout SharedState
  ) {
    let (was, waits) = (old?.state == .screening, new.state == .screening)
    guard was != waits else { return }
    let row = EngineRows.row(item)
    shared.writer.write(
      EngineRows.screeningKey(item), waits ? row : nil, insteadOf: was ? row : nil)
  }
}

extension Deposit {
  /// The reply for this deposit. Stored replies have no room for the review and `hasExactID`.
  var reply: Reply {
    var plain = self
    (plain.review, plain.hasExactID) = (.unreviewed, false)
    return .deposit(plain)
  }

  /// The reply to a command that changed nothing.
  var unchanged: Reply {
    var plain = self
    (plain.seenAt, plain.updatedAt) = (0, 0)
    return plain.reply
  }
}
