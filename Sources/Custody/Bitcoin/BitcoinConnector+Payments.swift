// BitcoinConnector+Payments: follows each signed payment until it is final, and again if a reorganisation undoes it.
//
// Invariant: Castle debits a withdrawal only for a transaction with the network's confirmations. If the chain and
// Castle disagree about a payment, it stays open and has a finding.
// Not here: the decisions (PaymentStatus), broadcasts and replacements (BitcoinConnector+Publishing), network fees
// (BitcoinConnector+Holdings).

extension BitcoinConnector {
  /// Closes the payments that are final, and publishes those that are not mined.
  func advanceSigned() throws {
    let ids = journal.state.openIDs.union(
      current.work.keys.filter { journal.state.payments[$0] != nil })
    var unmined: [Payment] = []
    for payment in ids.sorted().compactMap({ journal.state.payments[$0] }) {
      try attempt(payment.order) { if try advance(payment) { unmined.append(payment) } }
    }
    try publishAll(unmined)
    for payment in unmined where !payment.order.isInternal && current.work[payment.id] == nil {
      try attempt(payment.order) { try findUnpaid(payment.id) }
    }
  }

  /// Returns whether the payment must be published.
  private func advance(_ payment: Payment) throws -> Bool {
    if payment.order.isInternal { return try advance(internal: payment) }
    guard let withdrawal = current.work[payment.id] else { return try advance(orphan: payment) }
    if payment.versions.isEmpty { return false }
    let status = try status(of: payment)
    if case .hold(let reason) = WithdrawalStep(withdrawal, payment, isMined: status.isMined) {
      throw CustodyError(reason)
    }
    guard try claim(withdrawal) else { return false }
    guard case .mined(let version, let depth) = status else { return true }
    try report(version, for: payment.id)
    guard depth >= needed else { return false }
    try castle.confirm(payment.id, version.id, output: version.outputs[payment.id] ?? 0)
    try close(payment.id, paidBy: version.id)
    return false
  }

  private func advance(internal payment: Payment) throws -> Bool {
    if case .mined(let version, let depth) = try status(of: payment) {
      if depth >= needed { try close(payment.id, paidBy: version.id) }
      return false
    }
    // If a coin is gone, a later sweep or consolidation takes the others.
    let versions = journal.state.versions(of: payment)
    let isPossible = try isInMempool(payment) || versions.latest.map(isIntact) == true
    // The transaction may have been mined in the meantime.
    if !isPossible, try !isMined(versions) { try close(payment.id, paidBy: nil) }
    return isPossible
  }

  /// Handles an open payment whose withdrawal is confirmed, or that an operator has closed or taken back.
  private func advance(orphan payment: Payment) throws -> Bool {
    let (id, order) = (payment.id, payment.order)
    let withdrawal = try castle.withdrawal(id)
    if let withdrawal, noteForeignClaim(withdrawal) { return false }
    let isDebited = withdrawal?.isSettled(by: payment) == true
    let isAccepted = journal.state.isAccepted(isDebited ? .unpaid : .undebited, id)
    // The operator may have debited the account, and must not undo that while the payment can be mined.
    let status =
      try isAccepted && !isDebited ? status(of: payment, withdrawal) : status(of: payment)
    switch OrphanStep(status, isDebited: isDebited, needed: needed, isAccepted: isAccepted) {
    case .close(let transaction):
      let refund = Finding.id(isDebited ? .unpaid : .neverPaid, id)
      if let transaction,
        journal.state.accepted.contains(refund) || journal.state.findings[refund] != nil
      {
        try keep(
          .latePayment, id,
          "\(order.name) was paid by \(transaction) after it was reported as unpaid; if you refunded it, debit "
            + "account \(order.account) with 'exctl withdrawal create'")
        try resolve(.neverPaid, id)
      }
      if transaction == nil, !isDebited, isAccepted, !payment.versions.isEmpty {
        try keep(
          .neverPaid, id,
          "\(order.name) was never paid, although its finding was dismissed; if you debited account "
            + "\(order.account) for it, credit the amount again with 'exctl deposit'")
      }
      try close(id, paidBy: transaction)
    case .publish: return true
    case .alert:
      note(
        .undebited, id,
        "\(order.name): its transaction is mined or can still be mined, which contradicts its state in Castle "
          + "(\(withdrawal?.state.rawValue ?? "unknown")); run 'excustody reconcile'")
    case .wait: break
    }
    return false
  }

  /// Notes a signed payment that an earlier token has claimed, and returns whether it is one. The withdrawal must not
  /// be on the work list.
  @discardableResult func noteForeignClaim(_ withdrawal: Withdrawal) -> Bool {
    guard [.sending, .sent].contains(withdrawal.state),
      journal.state.payments[withdrawal.id]?.versions.isEmpty == false
    else { return false }
    let id = withdrawal.id
    let remedy =
      withdrawal.state == .sent
      ? "once its transaction is mined, run 'exctl withdrawal confirm \(id)'"
      : "run 'exctl withdrawal release \(id)'"
    note(.payment, id, "\(withdrawal.order.name) is claimed by another token; \(remedy)")
    return true
  }

  /// Reports a withdrawal that Castle has debited, but that is not on the chain.
  private func findUnpaid(_ id: String) throws {
    guard let payment = journal.state.payments[id] else { return }
    let order = payment.order
    let problem = "\(order.name) is confirmed in Castle, but its transaction is not on the chain"
    if try isInMempool(payment) {
      return note(.payment, id, "\(problem); it waits in the mempool")
    }
    current.depths = [:]
    switch try status(of: payment) {
    case .mined: break
    case .conflicted:
      note(
        .unpaid, id, "\(problem), because another one has spent its coins; \(order.unpaidRemedy)")
    case .waiting:
      note(
        .unpaid, id,
        "\(problem) and cannot be broadcast; it may still be mined, so do not refund it")
    case .unseen:
      note(.unpaid, id, "\(problem) as far as the hot wallet knows; run rescanblockchain")
    }
  }

  func close(_ id: String, paidBy transaction: String?) throws {
    guard let payment = journal.state.payments[id] else { return }
    let versions = journal.state.versions(of: payment)
    for version in versions where version.id != transaction {
      try findStaleFee(version.id, version.fee)
    }
    // A transaction keeps its coins until the last of its payments is closed.
    let others = journal.state.open.filter {
      $0.id != id && !Set($0.versions).isDisjoint(with: payment.versions)
    }
    if others.isEmpty {
      // After a reorganisation, the wallet can take a replaced version for a waiting one, and hold back its coins.
      for version in versions where version.id != transaction { try chain.abandon(version.id) }
      try chain.release(Set(versions.flatMap(\.inputs)))
    }
    try journal.append(.closed(id: id, transaction: transaction, height: tip.height))
    Log.info("\(payment.order.name): " + (transaction.map { "paid by \($0)" } ?? "not paid"))
  }

  /// Reopens the recently closed payments whose outcome on the chain has changed.
  func reopenReorganised(_ hot: Activity) throws {
    let mined = Set(hot.spends.filter { $0.confirmations > 0 }.map(\.transaction))
    let height = min(tip.height, journal.state.position?.tip.height ?? 0) - watchedDepth
    current.depths = [:]
    for payment in journal.state.payments.values
    where payment.closedHeight >= height && !journal.state.openIDs.contains(payment.id) {
      // The wallet does not list a transaction that is older than the cursor.
      let hasChanged =
        try payment.paidBy.map { try !mined.contains($0) && depth(of: $0) ?? 0 <= 0 }
        ?? payment.versions.contains(where: mined.contains)
      guard hasChanged else { continue }
      try journal.append(.opened(payment.order))
      Log.warning("\(payment.order.name): the chain has changed its outcome, so it is open again")
    }
  }

  // MARK: State on the chain

  func status(of payment: Payment) throws -> PaymentStatus {
    PaymentStatus(journal.state.versions(of: payment), depths: try payment.versions.map(depth))
  }

  /// Like `status(of:)`, but allows for a restored wallet, which has forgotten the unmined transactions that it has
  /// broadcast. A withdrawal is failed only if it cannot be mined, but on a restored cluster it can be cancelled.
  func status(of payment: Payment, _ withdrawal: Withdrawal?) throws -> PaymentStatus {
    let status = try status(of: payment)
    guard status == .unseen, payment.paidBy != nil || journal.state.openIDs.contains(payment.id),
      withdrawal?.state != .failed,
      try journal.state.versions(of: payment).contains(where: isIntact)
    else { return status }
    return .waiting
  }

  private func depth(of transaction: String) throws -> Int64? {
    if let known = current.depths[transaction] { return known }
    let depth = try chain.confirmations(of: transaction)
    current.depths[transaction] = .some(depth)
    return depth
  }

  private func isInMempool(_ payment: Payment) throws -> Bool {
    try payment.versions.contains { try chain.mempoolFees(of: $0) != nil }
  }
}

extension PaymentOrder {
  /// The remedy for a confirmed withdrawal whose transaction is gone.
  var unpaidRemedy: String {
    "\(Finding.refundRemedy), which ends with this booking: credit \(Amount.text(debit)) to "
      + "account \(account)"
  }
}
