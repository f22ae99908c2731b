// FundsState+Payments: records the transactions that pay a withdrawal, including fee bumps.
//
// Invariants: every reported transaction stays known, because the chain may mine any of them. A second
// transaction is accepted only as the replacement of a known one. Reports may be repeated in any order.
// Not here: the state transitions and settlement (FundsState+Withdrawals).

import Schema

extension FundsState {
  mutating func reportPayment(
    _ payment: ReportPayment, _ actor: Actor, _ stamp: Int64, _ users: inout UserState,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard Names.isPrintable(payment.transaction, 1...CommandCodec.Limit.address),
      Names.isPrintable(payment.replaces, 0...CommandCodec.Limit.address),
      !payment.isConfirmed || payment.replaces.isEmpty
    else { throw .invalidDefinition }
    // Only the row of a closed withdrawal has its transactions, so the admin API recognises those repeats.
    guard let index = withdrawals.index(of: payment.id) else { throw .withdrawalUnknown }
    let old = withdrawals.all[index]
    let next: WithdrawalState = payment.isConfirmed ? .confirmed : .sent
    try checkRestore(next, old, transaction: payment.transaction, actor, stamp, users, shared)
    if old.state == next {
      try checkConnector(old, actor, users)
      try checkNotBatched(next, old, shared)
      try checkReturn(old, next)
    } else {
      try check(next, old, actor, stamp, users, shared)
    }
    var withdrawal = old
    if payment.isConfirmed {
      guard old.transaction.isEmpty || old.knows(payment.transaction) else {
        throw .transactionUnknown
      }
      withdrawal.makeCurrent(payment)
    } else {
      try withdrawal.add(payment)
    }
    withdrawal.state = next
    guard withdrawal != old else { return statusReply(payment.id, nil, isRepeated: true) }
    if !old.knows(payment.transaction) { revokeRefund(of: withdrawal, &shared) }
    complete(index, withdrawal, stamp, &users, &shared, &events)
    return .done
  }
}

extension Withdrawal {
  /// Records a transaction that is not confirmed yet.
  fileprivate mutating func add(_ payment: ReportPayment) throws(Rejection) {
    if knows(payment.transaction) {
      if isCurrent(payment.transaction), output == nil { output = payment.output }
      return
    }
    if transaction.isEmpty {
      // After a restore from a backup, the first report may already be a replacement.
      transaction = payment.replaces
    } else if payment.replaces.isEmpty {
      throw .fundsIDReused
    } else if !knows(payment.replaces) {
      throw .transactionUnknown
    }
    guard replaced.count < Self.replacedMax else { throw .limitReached }
    makeCurrent(payment)
  }

  private func isCurrent(_ id: String) -> Bool {
    TransactionID.normalised(id) == TransactionID.normalised(transaction)
  }

  /// Makes the reported transaction the one that customers see, and keeps the previous one.
  fileprivate mutating func makeCurrent(_ payment: ReportPayment) {
    if !isCurrent(payment.transaction) {
      let id = TransactionID.normalised(payment.transaction)
      replaced.removeAll { TransactionID.normalised($0) == id }
      if !transaction.isEmpty { replaced.append(transaction) }
      (transaction, output) = (payment.transaction, nil)
    }
    (note, output) = (transaction, payment.output ?? output)
  }
}
