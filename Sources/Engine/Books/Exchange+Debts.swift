// Exchange+Debts: collects debts from the debtor's free funds, stops the debtor, and settles debts for operators.
//
// Invariants: after each command, a debtor's accounts have no free funds in an owed asset. A debtor cannot trade,
// transfer or withdraw, and the lock ends with the last debt.
// Not here: how a debt arises (FundsState+Debts).

import Schema

extension Exchange {
  /// Deals with the debtors whose funds have changed.
  @inline(never)
  mutating func pursueDebts(_ stamp: Int64, _ events: inout EventBatch) {
    events.claim()
    while let (main, raised) = funds.books.dueDebtors.popLast() {
      let id = shared.accounts.id(main)
      for debt in funds.books.debts(of: id) {
        let left = collect(debt, from: main, stamp, &events)
        let action = debt.asset == raised && left > 0 ? "debt.open" : "debt.repay"
        guard debt.asset == raised || left < debt.amount else { continue }
        let amount = action == "debt.open" ? left : debt.amount - left
        let note = AuditNote(
          subject: users.owner(of: id, shared), action: action,
          details: funds.movementText(id, debt.asset, amount, debt.cause, symbols)
            + " left=\(symbols.decimal(left, debt.asset))")
        shared.audit.record(note, .node, stamp, &shared.writer, &events)
        funds.collectArrears(debt.asset, stamp, &shared, &events)
      }
      if raised != nil, shared.accounts.hasDebt(main) { stop(debtor: main, stamp, &events) }
    }
    shared.reportBalances(&events)
  }

  /// Pays a debt from the free funds of a main account and its sub-accounts. Returns the amount that is left.
  private mutating func collect(
    _ debt: Debt, from main: AccountIndex, _ stamp: Int64, _ events: inout EventBatch
  ) -> Int64 {
    var rest = debt
    for account in shared.accounts.family(of: main) {
      let paid = min(rest.amount, shared.ledger.free(account, debt.asset))
      guard paid > 0 else { continue }
      funds.moveForDebt(
        paid, debt.asset, from: account, to: AccountTable.fees, stamp, &shared, &events)
      rest.amount -= paid
    }
    funds.books.set(rest, &shared)
    return rest.amount
  }

  /// Cancels a debtor's withdrawals now, and the orders from the next entry on.
  private mutating func stop(debtor main: AccountIndex, _ stamp: Int64, _ events: inout EventBatch)
  {
    let id = shared.accounts.id(main)
    let owner = users.owner(of: id, shared)
    funds.cancelWithdrawals(of: id, audit: (owner, .lock), stamp, &shared, &events)
    for account in shared.accounts.family(of: main) { cancelOrders(ofDebtor: account, stamp) }
  }

  mutating func settleDebt(_ settle: SettleDebt, _ stamp: Int64, _ events: inout EventBatch)
    throws(Rejection) -> Reply
  {
    try shared.check(note: settle.note)
    guard var debt = funds.books.debt(settle.account, settle.asset) else { throw .notInBooks }
    guard debt.amount == settle.amount else { throw .booksChanged }
    if settle.paid != 0 {
      let payer = try funds.checkFunds(
        settle.payer, settle.paidAsset, settle.paid, Debt.reference, symbols, shared)
      guard shared.accounts.id(shared.accounts.main(payer)) == debt.account else {
        throw .accountUnknown
      }
      guard settle.paid <= shared.ledger.free(payer, settle.paidAsset) else {
        throw .insufficientBalance
      }
      try funds.checkMovementLimit(users, shared)
      funds.moveForDebt(
        settle.paid, settle.paidAsset, from: payer, to: AccountTable.fees, stamp, &shared, &events)
    }
    debt.amount = 0
    funds.books.set(debt, &shared)
    funds.collectArrears(debt.asset, stamp, &shared, &events)
    shared.reportBalances(&events)
    return .done
  }

  /// Brings a withdrawal that a reconciling connector has paid into that connector's claim, whatever a restore has
  /// lost.
  mutating func repeatPayment(
    _ request: RequestWithdrawal, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let account = try funds.checkFunds(
      request.account, request.asset, request.amount, request.id, symbols, shared)
    var payment = try funds.withdrawal(for: request, stamp)
    guard funds.networks[request.asset, request.network] != nil else { throw .networkClosed }
    guard funds.isHeldByRestore(payment, shared), funds.isReconciling(actor, request.network, stamp)
    else { throw .roleMissing }
    if let index = funds.withdrawals.index(of: request.id) {
      var old = funds.withdrawals.all[index]
      guard
        (old.account, old.asset, old.amount) == (request.account, request.asset, request.amount),
        old.network == request.network, old.address.lowercased() == request.address.lowercased()
      else { throw .fundsIDReused }
      guard old.state == .requested else { return funds.statusReply(old.id, nil, isRepeated: true) }
      (old.state, old.connector) = (.sending, actor.userID)
      if old.review.state == .screening { old.review = .unreviewed }
      funds.change(index, old, stamp, &shared, &events)
      return funds.statusReply(old.id, nil, isRepeated: false)
    }
    guard !funds.movements.contains(.request, request.id) else { throw .withdrawalStateRefused }
    let total = request.amount + request.fee
    try funds.checkCover(total, request.asset, for: account, shared)
    try funds.checkMovementLimit(users, shared)
    funds.cover(total, request.asset, for: account, cause: request.id, stamp, &shared, &events)
    shared.ledger.hold(account, request.asset, amount: total)
    (payment.state, payment.connector) = (.sending, actor.userID)
    funds.movements.add(.request, request.id, FundsRecord(payment))
    funds.add(payment, &shared, &events)
    shared.reportBalances(&events)
    return funds.statusReply(request.id, nil, isRepeated: false)
  }
}
