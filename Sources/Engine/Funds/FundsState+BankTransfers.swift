// FundsState+BankTransfers: books a bank transfer or an assigned deposit as a connector would report it, and detects
// repeated transfers in both directions.
//
// Invariant: a booking never contradicts an earlier one, so a typing mistake cannot record a reversal. From
// `Behaviour.exactBankIDs` on, only an equal id is a repeat, and a similar one is held for an operator.
// Not here: the deposit's further life (FundsState+Deposits, FundsState+Reviews).

import Schema
import Wire

extension FundsState {
  mutating func book(
    _ transfer: BankTransfer, _ actor: Actor, _ stamp: Int64, _ users: inout UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    // No connector would report the deposit again once deposits are switched on.
    guard let network = networks[transfer.asset, transfer.network],
      network.isBank || shared.isAt(Behaviour.checkedOperators), network.takesDeposits
    else { throw .networkClosed }
    try shared.checkFeature(.deposits)
    guard transfer.amount >= network.depositMin else { throw .amountInvalid }
    var probe = Deposit(
      transaction: transfer.transaction, output: transfer.output, on: network.name,
      FundsRecord(account: transfer.account, asset: transfer.asset, amount: transfer.amount))
    identify(&probe, network, isGone: false, isOwnBooking: true, shared)
    if let old = depositIndex.settled(DepositIndex.key(of: probe)), old.record != probe.record {
      throw .depositDiffers
    }
    try checkNotManual(transfer, shared)
    try checkNotOnStatement(transfer)
    // Only the connector can say when a deposit that it has reported is confirmed.
    guard network.isBank || depositIndex.pending(DepositIndex.key(of: probe)).isEmpty else {
      throw .depositReported
    }
    let report = ReportDeposit(
      network: network.name, transaction: transfer.transaction, output: transfer.output,
      address: network.sharedAddress,
      tag: network.sharedAddress.isEmpty ? "" : DepositTag.of(transfer.account),
      asset: transfer.asset, amount: transfer.amount,
      confirmations: UInt32(network.confirmations), isGone: false)
    let before = deposits[report.id]
    let reply = try reportDeposit(
      report, bookedFor: transfer.account, actor, stamp, &users, symbols, &shared, &events)
    if let before, deposits[report.id] == before { return before.unchanged }
    if case .deposit(let deposit) = reply, deposit.seenAt > 0 {
      recordCredit(deposit, users, symbols, &shared, &events)
    }
    return reply
  }

  /// Returns whether a manual deposit's id is a spelling of a transfer to the same account.
  func isBankTransfer(_ deposit: ManualMovement, _ shared: borrowing SharedState) -> Bool {
    guard shared.isAt(Behaviour.identityChecks),
      networks.all.contains(where: { $0.asset == deposit.asset && $0.isBank })
    else { return false }
    if shared.isAt(Behaviour.exactBankIDs) {
      let record = FundsRecord(account: deposit.account, asset: deposit.asset, amount: 0)
      let probe = Deposit(transaction: deposit.id, output: 0, on: "", record)
      if depositIndex.similar.first(like: probe, in: [.account]) != nil { return true }
    }
    return depositIndex.contains(
      transaction: TransactionID.shortened(bankID: deposit.id), deposit.account, deposit.asset)
  }

  private func checkNotManual(_ transfer: BankTransfer, _ shared: borrowing SharedState)
    throws(Rejection)
  {
    guard movements.hasManualDeposit(bankID: transfer.transaction, transfer.asset) else { return }
    // A similar id is held instead.
    if !shared.isAt(Behaviour.exactBankIDs) || movements.contains(.deposit, transfer.transaction) {
      throw .fundsIDReused
    }
  }

  /// Rejects a transfer that an imported statement has left unassigned.
  private func checkNotOnStatement(_ transfer: BankTransfer) throws(Rejection) {
    guard books.account(BankName(transfer.asset, transfer.network)) != nil else { return }
    try checkNotListed(transfer.transaction, transfer.asset, isOutgoing: false)
  }

  // MARK: Equal and similar ids

  /// Marks a bank's deposit as having an exact id, unless the report concerns a deposit of an earlier version.
  func identify(
    _ deposit: inout Deposit, _ network: Network, isGone: Bool, isOwnBooking: Bool,
    _ shared: borrowing SharedState
  ) {
    guard network.isBank, shared.isAt(Behaviour.exactBankIDs) else { return }
    var exact = deposit
    (exact.id, exact.hasExactID) = (deposit.ownID, true)
    let (key, oldKey) = (DepositIndex.key(of: exact), DepositIndex.key(of: deposit))
    if depositIndex.settled(key) == nil, depositIndex.pending(key).isEmpty {
      if depositIndex.settled(oldKey)?.id == exact.id
        || depositIndex.pending(oldKey).contains(exact.id)
      {
        return
      }
      // A connector must be able to finish or drop a deposit whose id was stored shortened.
      var short = deposit
      short.transaction = TransactionID.shortened(bankID: deposit.transaction)
      short.id = short.ownID
      let shortKey = DepositIndex.key(of: short)
      let isPending =
        depositIndex.pending(shortKey).contains(short.id)
        && deposits[short.id]?.record == deposit.record
      if !isOwnBooking,
        isPending || isGone && depositIndex.settled(shortKey)?.record == deposit.record
      {
        deposit = short
        return
      }
    }
    deposit = exact
  }

  /// Returns the hold for a new deposit whose id is similar to another's.
  func holdForSimilarID(_ deposit: Deposit, isOwnBooking: Bool) -> Review? {
    guard deposit.hasExactID, deposit.state == .pending || deposit.state == .credited else {
      return nil
    }
    // A connector may give all entries of a statement one id, and tell them apart by their outputs.
    let scopes: [SimilarDeposits.Scope] =
      isOwnBooking && deposit.output == 0
      ? [.network] : [.networkAndOutput, .networkAccountAndAmount, .amountOfFirstOutput]
    return depositIndex.similar.first(like: deposit, in: scopes).map {
      Review(.held, reason: Review.similarPrefix + $0)
    }
  }

  /// Returns whether a manual deposit may be this transfer. An earlier version booked an assigned output as one.
  func resemblesManualDeposit(_ deposit: Deposit) -> Bool {
    var assigned = deposit
    assigned.transaction = TransactionID.normalised(
      TransactionID.shortened(bankID: deposit.transaction))
    // Only the hash of the id and the output was stored, so output 0 is compared with the likely others.
    for output in deposit.output == 0 ? 0...31 : deposit.output...deposit.output {
      assigned.output = output
      if movements.hasManualDeposit(bankID: assigned.ownID, deposit.asset) { return true }
    }
    return movements.hasManualDeposit(like: deposit.transaction, deposit.asset)
  }

  // MARK: Proposals

  /// Rejects a proposal that repeats a transfer. Each operator who proposes to send a withdrawal pays it once its state
  /// is `sent`, so a check at the approval would be too late.
  func checkNoRepeat(
    proposing command: Command, _ proposals: [Proposal], _ stamp: Int64,
    _ shared: borrowing SharedState
  ) throws(Rejection) {
    if case .funds(.bookTransfer(let transfer)) = command {
      try checkNotManual(transfer, shared)
      try checkNotOnStatement(transfer)
    }
    if case .funds(.correct(let correction)) = command {
      try checkNoRepeat(correction, proposals, stamp)
    }
    guard let sent = command.sentWithdrawal,
      let withdrawal = withdrawals.index(of: sent.id).map({ withdrawals.all[$0] }),
      networks[withdrawal.asset, withdrawal.network]?.isBank == true
    else { return }
    try checkNotBatched(.sent, withdrawal, shared)
    // The transaction id of a sent withdrawal may be added later.
    guard withdrawal.state != .sent || !sent.transaction.isEmpty,
      !proposals.contains(where: { $0.end > stamp && $0.command.sentWithdrawal?.id == sent.id })
    else { throw .fundsIDReused }
  }
}

extension Command {
  /// The withdrawal that this command marks as sent.
  fileprivate var sentWithdrawal: (id: String, transaction: String)? {
    switch self {
    case .moveWithdrawal(let move) where move.state == .sent: (move.id, move.note)
    case .funds(.custody(.reportPayment(let payment))) where !payment.isConfirmed:
      (payment.id, payment.transaction)
    default: nil
    }
  }
}

extension Deposit {
  /// Creates a value that only serves to search the indexes.
  init(transaction: String, output: UInt32, on network: String, _ record: FundsRecord) {
    self.init(
      id: "", account: record.account, asset: record.asset, amount: record.amount, network: network,
      address: "", tag: "", transaction: transaction, output: output, confirmations: 0, needed: 0,
      state: .pending, seenAt: 0, updatedAt: 0)
  }

  /// The id that follows from this spelling of the transaction id.
  fileprivate var ownID: String {
    Hex.encode(
      ReportDeposit.hash(network: network, transaction: transaction, output: output).prefix(16))
  }
}
