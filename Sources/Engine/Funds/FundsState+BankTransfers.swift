// FundsState+BankTransfers: books an incoming bank transfer as the deposit that a connector would report, and detects
// repeated transfers in both directions.
//
// Invariant: a booking never contradicts an earlier one, so a typing mistake cannot record a reversal.
// Not here: the deposit's further life (FundsState+Deposits, FundsState+Reviews).

import Schema

extension FundsState {
  mutating func book(
    _ transfer: BankTransfer, _ actor: Actor, _ stamp: Int64, _ users: inout UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    // No connector would report the deposit again once deposits are switched on.
    guard let network = networks[transfer.asset, transfer.network], network.isBank,
      network.takesDeposits
    else { throw .networkClosed }
    try shared.checkFeature(.deposits)
    guard transfer.amount >= network.depositMin else { throw .amountInvalid }
    if let old = depositIndex.settled(DepositIndex.key(network.name, transfer.transaction, 0)),
      (old.account, old.asset, old.amount) != (transfer.account, transfer.asset, transfer.amount)
    {
      throw .depositDiffers
    }
    try checkNotManual(transfer)
    let report = ReportDeposit(
      network: network.name, transaction: transfer.transaction, output: 0,
      address: network.sharedAddress,
      tag: DepositTag.of(transfer.account), asset: transfer.asset, amount: transfer.amount,
      confirmations: UInt32(network.confirmations), isGone: false)
    let before = deposits[report.id]
    let reply = try reportDeposit(
      report, isOwnBooking: true, actor, stamp, &users, symbols, &shared, &events)
    if let before, deposits[report.id] == before { return before.unchanged }
    if case .deposit(let deposit) = reply, deposit.seenAt > 0 {
      recordCredit(deposit, users, symbols, &shared, &events)
    }
    return reply
  }

  /// Returns whether a manual deposit's id is a spelling of a transfer to the same account.
  func isBankTransfer(_ deposit: ManualMovement, _ shared: borrowing SharedState) -> Bool {
    shared.isAt(Behaviour.identityChecks)
      && networks.all.contains { $0.asset == deposit.asset && $0.isBank }
      && depositIndex.contains(
        transaction: TransactionID.normalised(bankID: deposit.id), deposit.account, deposit.asset)
  }

  private func checkNotManual(_ transfer: BankTransfer) throws(Rejection) {
    if movements.hasManualDeposit(bankID: transfer.transaction, transfer.asset) {
      throw .fundsIDReused
    }
  }

  /// Rejects a proposal that repeats a transfer. Each operator who proposes to send a withdrawal pays it once its state
  /// is `sent`, so a check at the approval would be too late.
  func checkNoRepeat(proposing command: Command, _ proposals: [Proposal], _ stamp: Int64)
    throws(Rejection)
  {
    if case .money(.bookTransfer(let transfer)) = command { try checkNotManual(transfer) }
    guard let sent = command.sentWithdrawal,
      let withdrawal = withdrawals.index(of: sent.id).map({ withdrawals.all[$0] }),
      networks[withdrawal.asset, withdrawal.network]?.isBank == true
    else { return }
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
    case .money(.custody(.reportPayment(let payment))) where !payment.isConfirmed:
      (payment.id, payment.transaction)
    default: nil
    }
  }
}
