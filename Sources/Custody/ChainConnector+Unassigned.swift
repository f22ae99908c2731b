// ChainConnector+Unassigned: puts the transfers without an owner on Castle's list of unassigned items.
//
// Invariant: a transfer that an operator may have booked by hand, for a finding of an earlier release, is never listed.
// Not here: finding such transfers (the connectors), settling them (Castle).

extension ChainConnector {
  /// The start of the journal's marks of listed payments, which are kept with the dismissals.
  static var listedPrefix: String { "listed:" }

  /// Returns whether an earlier release has raised a finding for this deposit, instead of listing it.
  func hasFinding(ownerless receipt: Receipt) -> Bool {
    let part = String(receipt.output)
    return journal.state.findings[Finding.id(.noOwner, receipt.transaction, part)] != nil
      || journal.state.isAccepted(.noOwner, receipt.transaction, part)
  }

  /// Lists a final payment that Castle has not debited. Without confirmations, it removes one that is explained or
  /// gone.
  ///
  /// - Parameter finding: the kind and subject of the payment's finding.
  func list(
    payment: Receipt, of asset: String, account: String = "",
    finding: (kind: Finding.Kind, subject: String)
  ) throws {
    let mark = Self.listedPrefix + Finding.id(finding.kind, finding.subject)
    let isMarked = journal.state.accepted.contains(mark)
    guard castle.hasUnassignedItems, payment.transfer.amount > 0,
      listedPayments[payment.key] != (payment.confirmations != nil),
      isMarked
        || payment.confirmations != nil && !journal.state.isAccepted(finding.kind, finding.subject)
    else { return }
    if !isMarked { try journal.append(.accepted(mark)) }
    try attempt("listing \(payment.key)") {
      try castle.list(payment, of: asset, isOutgoing: true, account: account)
      listedPayments[payment.key] = payment.confirmations != nil
    }
  }

  /// Returns a paid order's withdrawal, after repeating a request or an approval that a restore has lost.
  func repeatIfLost(_ order: PaymentOrder, of asset: String, _ withdrawal: Withdrawal?) throws
    -> Withdrawal?
  {
    guard [nil, .requested].contains(withdrawal?.state), order.returnedDeposit == nil,
      castle.lease.isReconciling,
      !journal.state.isAccepted(.undebited, order.id), try castle.isHeldByRestore(),
      let repeated = try castle.repeatWithdrawal(order, of: asset)
    else { return withdrawal }
    Log.info("\(order.name): repeated in Castle, which had lost it")
    return repeated
  }
}
