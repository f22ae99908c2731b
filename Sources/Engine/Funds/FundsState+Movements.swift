// FundsState+Movements: operator deposits and withdrawals, and internal transfers. Each id is booked
// once.
//
// Invariants: the counterparty of a deposit or withdrawal is custody, whose free balance is the
// negative of the supply. No supply exceeds `Amounts.amountMax`, so balances cannot overflow. Ids
// are never forgotten (see MovementIDs).
// Not here: verifying that a deposit is real (the operator's job), two-phase withdrawals
// (FundsState+Withdrawals).

import Schema
import Wire

extension FundsState {
  mutating func bookDeposit(
    _ deposit: ManualMovement, _ stamp: Int64, _ users: borrowing UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let account = try checkFunds(
      deposit.account, deposit.asset, deposit.amount, deposit.id, symbols, shared)
    let record = FundsRecord(
      account: deposit.account, asset: deposit.asset, amount: deposit.amount)
    if let reply = try repeated(.deposit, deposit.id, record, account, shared) { return reply }
    // A connector has reported this deposit, so it will be credited automatically.
    guard deposits[deposit.id] == nil, !movements.contains(.returned, deposit.id) else {
      throw .fundsIDReused
    }
    if shared.isAt(Behaviour.chainCustody),
      depositIndex.contains(transaction: deposit.id, deposit.account, deposit.asset)
        || depositIndex.contains(normalisedID: deposit.id)
    {
      throw .depositReported
    }
    guard !isBankTransfer(deposit, shared) else { throw .depositReported }
    try checkNotListed(deposit.id, deposit.asset, isOutgoing: false)
    try shared.checkFeature(.deposits)
    guard
      shared.hasCapacity(for: deposit.amount, of: deposit.asset)
        || shared.injector.has(.issueUnbounded)
    else {
      throw .amountInvalid
    }
    try checkMovementLimit(users, shared)
    shared.ledger.transfer(
      deposit.asset, from: AccountTable.custody, to: account, amount: deposit.amount)
    book(.deposit, deposit.id, record, &shared)
    movements.addManualDeposit(deposit.id, deposit.asset)
    expect(
      TransitBooking.Origin.deposit.id(deposit.id), record, transaction: deposit.id, stamp, &shared)
    noteCredit(to: account, shared)
    emitMovement(deposit.account, deposit.asset, deposit.amount, deposit.id, stamp, &events)
    if deposit.account == .fees { collectArrears(deposit.asset, stamp, &shared, &events) }
    shared.reportBalances(&events)
    return .funds(free: shared.ledger.free(account, deposit.asset), repeated: false)
  }

  mutating func bookWithdrawal(
    _ withdrawal: ManualMovement, _ stamp: Int64, _ users: borrowing UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let account = try checkFunds(
      withdrawal.account, withdrawal.asset, withdrawal.amount, withdrawal.id, symbols, shared)
    let record = FundsRecord(
      account: withdrawal.account, asset: withdrawal.asset, amount: withdrawal.amount)
    if let reply = try repeated(.withdraw, withdrawal.id, record, account, shared) { return reply }
    guard !isBanked(withdrawal.asset) else { throw .debitedByStatement }
    try checkNotListed(withdrawal.id, withdrawal.asset, isOutgoing: true)
    try shared.checkFeature(.withdrawals)
    guard
      withdrawal.amount <= shared.ledger.free(account, withdrawal.asset)
        || shared.injector.has(.overdraft)
    else {
      throw .insufficientBalance
    }
    try checkMovementLimit(users, shared)
    debit(withdrawal.id, record, from: account, stamp, &shared, &events)
    shared.reportBalances(&events)
    return .funds(free: shared.ledger.free(account, withdrawal.asset), repeated: false)
  }

  /// Books an immediate withdrawal that has been checked.
  mutating func debit(
    _ id: String, _ record: FundsRecord, from account: AccountIndex, _ stamp: Int64,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    shared.ledger.transfer(
      record.asset, from: account, to: AccountTable.custody, amount: record.amount)
    book(.withdraw, id, record, &shared)
    emitMovement(record.account, record.asset, -record.amount, id, stamp, &events)
  }

  mutating func transfer(
    _ transfer: InternalTransfer, _ key: KeyID, _ stamp: Int64, _ users: borrowing UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    try authorizeTransfer(key, transfer, stamp, users, shared)
    let from = try checkFunds(
      transfer.from, transfer.asset, transfer.amount, transfer.id, symbols, shared)
    let to = try checkFunds(
      transfer.to, transfer.asset, transfer.amount, transfer.id, symbols, shared)
    guard from != to else { throw .accountUnknown }
    let record = FundsRecord(
      account: transfer.from, asset: transfer.asset, amount: transfer.amount, to: transfer.to)
    if let reply = try repeated(.transfer, transfer.id, record, from, shared) { return reply }
    try shared.checkFeature(.transfers)
    guard transfer.amount <= shared.ledger.free(from, transfer.asset) else {
      throw .insufficientBalance
    }
    try checkMovementLimit(users, shared)
    // Customers' transfers are free, so they must leave room for deposits and withdrawals.
    guard
      key == .admin || shared.settings.behaviour < Behaviour.reservedMovements
        || movements.count < Int(users.policy.movementsMax) / 10 * 9
    else { throw shared.reached(.movements) }
    let payee = shared.injector.has(.transferMisdirected) ? AccountTable.fees : to
    shared.ledger.transfer(transfer.asset, from: from, to: payee, amount: transfer.amount)
    book(.transfer, transfer.id, record, &shared)
    noteCredit(to: to, shared)
    emitMovement(transfer.from, transfer.asset, -transfer.amount, transfer.id, stamp, &events)
    emitMovement(transfer.to, transfer.asset, transfer.amount, transfer.id, stamp, &events)
    shared.reportBalances(&events)
    return .funds(free: shared.ledger.free(from, transfer.asset), repeated: false)
  }

  // An operator may make any transfer. A key with the `transfer` permission may move funds among
  // its account and that account's sub-accounts, or from its account to the parent.
  private func authorizeTransfer(
    _ key: KeyID, _ transfer: InternalTransfer, _ stamp: Int64, _ users: borrowing UserState,
    _ shared: borrowing SharedState
  ) throws(Rejection) {
    if key == .admin { return }
    let state = try users.activeKeyState(key, stamp, shared)
    let ownAccount = shared.accounts.id(state.account)
    let parents = (from: parent(transfer.from, shared), to: parent(transfer.to, shared))
    let isFromOwn = transfer.from == ownAccount || parents.from == ownAccount
    let isToOwn = transfer.to == ownAccount || parents.to == ownAccount
    let isToParent = transfer.from == ownAccount && parents.from == transfer.to
    guard state.permissions.contains(.transfer), isFromOwn, isToOwn || isToParent else {
      throw .permissionMissing
    }
    guard !shared.accounts.isLocked(state.account) else { throw .userStateRefused }
  }

  // Returns the parent of a sub-account, or `nil`.
  private func parent(_ account: AccountID, _ shared: borrowing SharedState) -> AccountID? {
    guard account >= AccountID.firstCustomer, let index = shared.accounts.index(of: account) else {
      return nil
    }
    let parent = shared.accounts.info(index).parent
    return parent == .operator ? nil : parent
  }

  /// Validates a funds movement and returns the account's index. Only customer accounts and the fee
  /// account are eligible.
  func checkFunds(
    _ account: AccountID, _ asset: AssetID, _ amount: Int64, _ id: String,
    _ symbols: borrowing SymbolTable, _ shared: borrowing SharedState
  ) throws(Rejection) -> AccountIndex {
    guard let index = shared.accounts.index(of: account), index >= AccountTable.fees else {
      throw .accountUnknown
    }
    guard symbols.asset(asset) != nil else { throw .assetUnknown }
    guard amount > 0, amount <= Amounts.amountMax else { throw .amountInvalid }
    guard Names.isPrintable(id, 1...CommandCodec.Limit.evidence) else { throw .invalidDefinition }
    return index
  }

  /// Returns the reply for a movement that was already booked, or `nil` if it is new.
  func repeated(
    _ kind: FundsKind, _ id: String, _ record: FundsRecord, _ account: AccountIndex,
    _ shared: borrowing SharedState
  ) throws(Rejection) -> Reply? {
    switch movements.find(kind, id, record) {
    case .new: return nil
    case .same: return .funds(free: shared.ledger.free(account, record.asset), repeated: true)
    case .other: throw .fundsIDReused
    }
  }

  /// Rejects a new movement once `policy.movementsMax` is reached.
  func checkMovementLimit(_ users: borrowing UserState, _ shared: borrowing SharedState)
    throws(Rejection)
  {
    guard movements.count < Int(users.policy.movementsMax) else { throw shared.reached(.movements) }
  }

  private mutating func book(
    _ kind: FundsKind, _ id: String, _ record: FundsRecord, _ shared: inout SharedState
  ) {
    if !shared.injector.has(.depositForgotten) { movements.add(kind, id, record) }
    shared.writer.write(RowKeys.funds(kind, id: id), record.row, replacing: 0)
  }

  func emitMovement(
    _ account: AccountID, _ asset: AssetID, _ amount: Int64, _ id: String, _ stamp: Int64,
    _ events: inout EventBatch
  ) {
    events.append(
      .fundsMoved(
        FundsMoved(account: account, asset: asset, amount: amount, id: id, stamp: stamp)))
  }
}

extension SharedState {
  /// Returns whether the asset's supply can grow by `amount`.
  func hasCapacity(for amount: Int64, of asset: AssetID) -> Bool {
    amount <= Amounts.amountMax + ledger.free(AccountTable.custody, asset)
  }
}
