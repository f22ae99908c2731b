// FundsState+BankTransfers: books an incoming bank transfer as the deposit that a connector would report.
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
    let report = ReportDeposit(
      network: network.name, transaction: transfer.transaction, output: 0,
      address: network.sharedAddress,
      tag: DepositTag.of(transfer.account), asset: transfer.asset, amount: transfer.amount,
      confirmations: UInt32(network.confirmations), isGone: false)
    let before = deposits[report.id]
    let reply = try reportDeposit(report, actor, stamp, &users, symbols, &shared, &events)
    if let before, deposits[report.id] == before { return before.unchanged }
    if case .deposit(let deposit) = reply, deposit.seenAt > 0 {
      recordCredit(deposit, users, symbols, &shared, &events)
    }
    return reply
  }
}
