// FundsState+Transit: notes each movement of a bank's money that does not come from its statement.
//
// Invariant: if all networks of an asset have statements, the books equal their closing balances plus the bookings in
// transit. A statement line that matches one ends it, and moves no funds.
// Not here: matching (Admin/Books), ending a booking (Exchange+Destinations).

import Schema

extension FundsState {
  /// Returns whether all of the asset's networks have statements.
  func isBanked(_ asset: AssetID) -> Bool {
    guard case let count = books.accounts.count(where: { $0.name.asset == asset }), count > 0 else {
      return false
    }
    return count == networks.all.count { $0.asset == asset }
  }

  /// Adds to the booking in transit with this id, if a statement should show the movement.
  mutating func expect(
    _ id: String, _ record: FundsRecord, on network: String = "", transaction: String = "",
    address: String = "", _ stamp: Int64, _ shared: inout SharedState
  ) {
    guard !books.accounts.isEmpty else { return }
    let bank = BankName(record.asset, networks[record.asset, network]?.name ?? "")
    let old = books.booking(record.asset, id)
    guard old != nil || (bank.network.isEmpty ? isBanked(bank.asset) : books.account(bank) != nil)
    else { return }
    var new = TransitBooking(
      id: id, bank: bank, account: record.account, amount: 0, bookedAt: stamp)
    (new.transaction, new.address) = (transaction, address)
    new = old ?? new
    new.amount = max(-Amounts.amountMax, min(new.amount + record.amount, Amounts.amountMax))
    books.set(new, &shared.writer)
  }

  /// Notes that a deposit has entered the books, or left them without a payment.
  mutating func expect(_ deposit: Deposit, enters: Bool, _ shared: inout SharedState) {
    var record = deposit.record
    if !enters { record.amount = -record.amount }
    expect(
      TransitBooking.Origin.deposit.id(deposit.id), record, on: deposit.network,
      transaction: deposit.transaction,
      deposit.updatedAt, &shared)
  }

  /// Notes a correction whose funds come from a bank or go to it. The recall of a deposit in transit reduces that.
  mutating func expect(_ correction: Correction, _ stamp: Int64, _ shared: inout SharedState) {
    guard correction.from == .custody || correction.to == .custody else {
      return moveBooking(for: correction, &shared)
    }
    let isCredit = correction.from == .custody
    let record = FundsRecord(
      account: isCredit ? correction.to : correction.from, asset: correction.asset,
      amount: isCredit ? correction.amount : -correction.amount)
    let isInTransit =
      books.booking(correction.asset, correction.original)?.account == record.account
    expect(
      isInTransit ? correction.original : TransitBooking.Origin.correction.id(correction.id),
      record, stamp, &shared)
  }

  /// Lets a booking in transit follow its funds, so that its line and its reversal reach their new owner.
  private mutating func moveBooking(for correction: Correction, _ shared: inout SharedState) {
    guard var old = books.booking(correction.asset, correction.original),
      old.account == correction.from, old.amount > 0
    else { return }
    var new = old
    (new.id, new.account, new.amount) = (
      TransitBooking.Origin.correction.id(correction.id), correction.to,
      min(correction.amount, old.amount)
    )
    old.amount -= new.amount
    for booking in [old, new] { books.set(booking, &shared.writer) }
  }

  /// Rejects an operator's step that only a batch or a statement may take.
  func checkNotBatched(
    _ next: WithdrawalState, _ withdrawal: Withdrawal, _ shared: borrowing SharedState
  )
    throws(Rejection)
  {
    guard shared.isAt(Behaviour.books), next == .sent || next == .confirmed,
      networks[withdrawal.asset, withdrawal.network]?.isBank == true
    else { return }
    guard withdrawal.state != .approved, !withdrawal.isExported else { throw .paidInBatch }
  }

  /// Returns whether each statement of a network's accounts covers the restore, and has no unexplained payment.
  func hasStatementsSinceRestore(on network: String, _ shared: borrowing SharedState) -> Bool {
    books.accounts.allSatisfy { account in
      account.name.network != network
        || account.completeUntil > shared.restore.resumedAt && !books.hasOutgoingItem(on: network)
          && books.job(account.name)?.isRunning != true
    }
  }
}

extension Deposit {
  /// Whether the books count the deposit: as a balance, as waiting for its credit, or as paid back.
  var isInBooks: Bool { state == .pending ? isConfirmed : state == .credited || state == .returned }
}
