// Exchange+Funds: operator deposits and withdrawals, and internal transfers. Each id is booked
// once.
//
// Invariants: the counterparty of a deposit or withdrawal is custody, whose free balance is the
// negative of the supply. No supply exceeds `Amounts.amountMax`, so balances cannot overflow. Ids
// are never forgotten (see FundsIDs).
// Not here: verifying that a deposit is real (the operator's job), two-phase withdrawals
// (Exchange+Withdrawals).

import Schema
import Wire

extension Exchange {
  mutating func deposit(
    _ deposit: Funds, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let account = try checkFunds(deposit.account, deposit.asset, deposit.amount, deposit.id)
    let record = FundsRecord(
      account: deposit.account, asset: deposit.asset, amount: deposit.amount)
    if let reply = try repeated(.deposit, deposit.id, record, account) { return reply }
    // A connector has reported this deposit, so it will be credited automatically.
    guard money.deposits[deposit.id] == nil else { throw .fundsIDReused }
    try checkFeature(.deposits)
    let issued = -ledger.free(AccountTable.custody, deposit.asset)
    guard deposit.amount <= Amounts.amountMax - issued || injector.has(.issueUnbounded) else {
      throw .amountInvalid
    }
    try checkMovementRoom()
    ledger.transfer(
      deposit.asset, from: AccountTable.custody, to: account, amount: deposit.amount)
    book(.deposit, deposit.id, record)
    note(deposit.account, deposit.asset, deposit.amount, deposit.id, stamp, &events)
    report(&events)
    return .funds(free: ledger.free(account, deposit.asset), repeated: false)
  }

  mutating func withdraw(
    _ withdrawal: Funds, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let account = try checkFunds(
      withdrawal.account, withdrawal.asset, withdrawal.amount, withdrawal.id)
    let record = FundsRecord(
      account: withdrawal.account, asset: withdrawal.asset, amount: withdrawal.amount)
    if let reply = try repeated(.withdraw, withdrawal.id, record, account) { return reply }
    try checkFeature(.withdrawals)
    guard
      withdrawal.amount <= ledger.free(account, withdrawal.asset) || injector.has(.overdraft)
    else {
      throw .insufficientBalance
    }
    try checkMovementRoom()
    ledger.transfer(
      withdrawal.asset, from: account, to: AccountTable.custody, amount: withdrawal.amount)
    book(.withdraw, withdrawal.id, record)
    note(withdrawal.account, withdrawal.asset, -withdrawal.amount, withdrawal.id, stamp, &events)
    report(&events)
    return .funds(free: ledger.free(account, withdrawal.asset), repeated: false)
  }

  mutating func transfer(
    _ transfer: InternalTransfer, _ key: KeyID, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    try authorize(key, transfer, stamp)
    let from = try checkFunds(transfer.from, transfer.asset, transfer.amount, transfer.id)
    let to = try checkFunds(transfer.to, transfer.asset, transfer.amount, transfer.id)
    guard from != to else { throw .accountUnknown }
    let record = FundsRecord(
      account: transfer.from, asset: transfer.asset, amount: transfer.amount, to: transfer.to)
    if let reply = try repeated(.transfer, transfer.id, record, from) { return reply }
    try checkFeature(.transfers)
    guard transfer.amount <= ledger.free(from, transfer.asset) else { throw .insufficientBalance }
    try checkMovementRoom()
    let payee = injector.has(.transferAstray) ? AccountTable.fees : to
    ledger.transfer(transfer.asset, from: from, to: payee, amount: transfer.amount)
    book(.transfer, transfer.id, record)
    note(transfer.from, transfer.asset, -transfer.amount, transfer.id, stamp, &events)
    note(transfer.to, transfer.asset, transfer.amount, transfer.id, stamp, &events)
    report(&events)
    return .funds(free: ledger.free(from, transfer.asset), repeated: false)
  }

  // An operator may make any transfer. A key with the `transfer` permission may move funds among
  // its account and that account's sub-accounts, or from its account to the parent.
  private func authorize(
    _ key: KeyID, _ transfer: InternalTransfer, _ stamp: Int64
  ) throws(Rejection) {
    if key == .admin { return }
    let state = try activeKeyState(key, stamp)
    let own = accounts.id(state.account)
    let parents = (from: parent(transfer.from), to: parent(transfer.to))
    let isFromOwn = transfer.from == own || parents.from == own
    let isToOwn = transfer.to == own || parents.to == own
    let isToParent = transfer.from == own && parents.from == transfer.to
    guard state.permissions.contains(.transfer), isFromOwn, isToOwn || isToParent else {
      throw .permissionMissing
    }
    guard !accounts.isLocked(state.account) else { throw .personStateRefused }
  }

  // Returns the parent of a sub-account, or `nil`.
  private func parent(_ account: AccountID) -> AccountID? {
    guard account >= AccountID.firstCustomer, let index = accounts.index(of: account) else {
      return nil
    }
    let parent = accounts.info(index).parent
    return parent == .operator ? nil : parent
  }

  /// Validates a funds movement and returns the account's index. Only customer accounts and the fee
  /// account are eligible.
  func checkFunds(
    _ account: AccountID, _ asset: AssetID, _ amount: Int64, _ id: String
  ) throws(Rejection) -> Int32 {
    guard let index = accounts.index(of: account), index >= AccountTable.fees else {
      throw .accountUnknown
    }
    guard symbols.asset(asset) != nil else { throw .assetUnknown }
    guard amount > 0, amount <= Amounts.amountMax else { throw .amountInvalid }
    guard Self.isPrintable(id, 1...CommandCodec.Limit.evidence) else { throw .invalidDefinition }
    return index
  }

  /// Returns the reply for a movement that was already booked, or `nil` if it is new.
  func repeated(
    _ kind: FundsKind, _ id: String, _ record: FundsRecord, _ account: Int32
  ) throws(Rejection) -> Reply? {
    switch funds.find(kind, id, record) {
    case .new: return nil
    case .same: return .funds(free: ledger.free(account, record.asset), repeated: true)
    case .other: throw .fundsIDReused
    }
  }

  /// The total number of funds movements ever booked, limited by `policy.movementsMax`.
  public var movementsCount: Int { funds.count }

  /// Rejects a new movement once `policy.movementsMax` is reached.
  func checkMovementRoom() throws(Rejection) {
    guard funds.count < Int(policy.movementsMax) else { throw .limitReached }
  }

  private mutating func book(_ kind: FundsKind, _ id: String, _ record: FundsRecord) {
    if !injector.has(.depositForgotten) { funds.add(kind, id, record) }
    write(RowKeys.funds(kind, id: id), record.row, replacing: 0)
  }

  private func note(
    _ account: AccountID, _ asset: AssetID, _ amount: Int64, _ id: String, _ stamp: Int64,
    _ events: inout EventBatch
  ) {
    events.append(
      .fundsMoved(
        FundsMoved(account: account, asset: asset, amount: amount, id: id, stamp: stamp)))
  }

  /// Writes a rarely changed row immediately and returns its hash.
  @discardableResult
  mutating func write(_ key: [UInt8], _ value: [UInt8], replacing old: UInt128) -> UInt128 {
    let hash = RowHash.of(key: key, value: value)
    stateHash = stateHash &- old &+ hash
    written.put(key, value)
    return hash
  }
}
