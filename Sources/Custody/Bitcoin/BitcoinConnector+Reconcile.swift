// BitcoinConnector+Reconcile: compares the journal, the chain and Castle after one of them was restored.
//
// Invariants: nothing is signed or broadcast; the journal is tied to a restored cluster only when no
// finding is left, so the connector cannot pay a withdrawal that may already be paid.
// Not here: rebuilding the journal (BitcoinConnector+Rebuild).

extension BitcoinConnector {
  func reconcile(_ resolutions: Resolutions) throws {
    try checkChain()
    let exchange = try beginReconciling(connectToCastle)
    try rebuildAddresses()
    if journal.state.exchange != exchange { try distrustBackup(of: exchange, resolutions) }
    try takeDismissals()
    cursors = (resolutions.sinceBlock, resolutions.sinceBlock)
    let snapshot = try snapshot()
    // Skipping history must not move the journal's cursors past deposits that were never reported.
    cursors = (journal.state.position?.hot ?? "", journal.state.position?.cold ?? "")
    let withdrawals = try castle.allWithdrawals().map(respelled)
    let byID = Dictionary(withdrawals.map { ($0.id, $0) }) { first, _ in first }
    for (id, transaction) in resolutions.assigned {
      guard let withdrawal = byID[id], try adopt(transaction, for: withdrawal.order) else {
        throw CustodyError("the hot wallet has no transaction \(transaction) that pays '\(id)'")
      }
    }
    try rebuildPayments(from: withdrawals, snapshot.hot.possibleSpends)
    try releaseForgottenCoins()
    for id in journal.state.payments.keys.sorted() {
      guard let payment = journal.state.payments[id], !payment.order.isInternal else { continue }
      try attempt(payment.order) { try compare(payment, with: byID[id]) }
    }
    if try castle.isHeldByRestore() {
      try claimSigned(withdrawals)
      try reportBroadcast()
    }
    let own = Set(try castle.workList().map(\.id))
    for withdrawal in withdrawals where !own.contains(withdrawal.id) {
      noteForeignClaim(withdrawal)
    }
    try watchMissingDeposits(snapshot.hot.receipts)
    try report(snapshot)
    if resolutions.sinceBlock.isEmpty { try findStaleFees(snapshot) }
    try suggestAssignments(snapshot.hot.possibleSpends, withdrawals)
    try findLostReturns(
      among: snapshot.hot.possibleSpends.flatMap { spend in
        journal.state.unknownTransfers(of: spend).map { (spend.transaction, settings.asset, $0) }
      })
    var unused = try accept(resolutions)
    // A dismissal can change the holdings.
    try reportHoldings(snapshot)
    // Any other finding may explain a shortfall, or lead to the payment of a withdrawal that seems lost.
    if openFindings.isEmpty { try findShortfall() }
    unused = try accept(unused)
    // The remaining findings concern claimed withdrawals, and their remedy is a refund, which the hold prevents.
    try liftRestoreHold()
    if openFindings.isEmpty { try findUnpayable(withdrawals) }
    _ = try accept(unused)
    try finishReconciling(with: exchange, resolutions)
  }

  /// Handles what a restored cluster may have forgotten: the owners of addresses, and bookings by hand.
  private func distrustBackup(of exchange: String, _ resolutions: Resolutions) throws {
    try castle.retireUnusedAddresses()
    Log.info("retired the unused deposit addresses")
    guard !isRestoreRecorded(exchange) else { return }
    // A wallet that lacks addresses gets a larger key pool first, and a later run skips that one.
    guard !openFindings.contains(where: { $0.kind == .addresses && !resolutions.accepts($0) })
    else { return }
    // If the wallet and the journal were restored too, nothing shows which keys of the pool customers have.
    let size = try chain.keyPoolSize()
    // The pool of a locked wallet runs out.
    guard try newAddresses(size).count == size || chain.keyPoolSize() == 0 else {
      throw CustodyError("the hot wallet returned fewer than \(size) addresses; reconcile again")
    }
    Log.info("skipped the \(size) addresses of the key pool; back up the wallet again")
    try recordRestore(exchange)
  }

  /// Claims the approved withdrawals whose transactions are in the journal, so that nobody can cancel them.
  private func claimSigned(_ withdrawals: [Withdrawal]) throws {
    for withdrawal in withdrawals
    where WithdrawalStep(withdrawal, journal.state.payments[withdrawal.id]) == .claim {
      // A payment that has failed for good may be one that a lock must cancel again.
      if let payment = journal.state.payments[withdrawal.id], payment.paidBy == nil,
        !journal.state.openIDs.contains(payment.id)
      {
        let status = try status(of: payment)
        if status != .waiting, !status.isMined { continue }
      }
      try attempt(withdrawal.order) {
        guard try claim(withdrawal) else {
          throw CustodyError("it is signed, but cannot be claimed; switch withdrawals on")
        }
      }
    }
  }

  /// Marks claimed withdrawals as sent if their transactions were broadcast, to prevent a refund or a second payment.
  private func reportBroadcast() throws {
    for withdrawal in try castle.workList().map(respelled) where withdrawal.state == .sending {
      guard let payment = journal.state.payments[withdrawal.id],
        payment.order.returnedDeposit == nil,
        payment.order.transfer == withdrawal.order.transfer
      else { continue }
      let version: SignedTransaction? =
        switch try status(of: payment) {
        case .mined(let version, _): version
        case .waiting: journal.state.versions(of: payment).latest
        case .unseen, .conflicted: nil
        }
      current.work[withdrawal.id] = withdrawal
      if let version { try attempt(payment.order) { try report(version, for: payment.id) } }
    }
  }

  // MARK: Comparing

  /// Watches Castle's deposits that are not in the chain, so that they are reported as gone.
  private func watchMissingDeposits(_ receipts: [Receipt]) throws {
    let listed = Set(receipts.map(\.key))
    for deposit in try castle.allDeposits() where !listed.contains(deposit.key) {
      guard journal.state.watched[deposit.key] == nil,
        try chain.confirmations(of: deposit.transaction) ?? 0 <= 0
      else { continue }
      try journal.append(.watched(deposit))
    }
  }

  /// Notes the booked fees of transactions that a restored wallet or journal no longer knows.
  private func findStaleFees(_ snapshot: Snapshot) throws {
    let possible = Set(
      (snapshot.hot.possibleSpends + snapshot.cold.possibleSpends).map(\.transaction))
    for (id, fee) in try castle.allFees() where !possible.contains(id) {
      guard try chain.confirmations(of: id) ?? -needed <= -needed,
        try journal.state.transactions[id].map(isIntact) != true
      else { continue }
      note(.staleFee, id, Self.staleFeeText(id, fee) + ", unless rescanblockchain finds it")
    }
  }

  private func findShortfall() throws {
    // A restored cluster does not know yet that the journal's open payments are in flight.
    try findShortfalls(
      inFlight: reportedHoldings?.holdings.first?.inFlight ?? 0,
      remedy:
        "if a wallet was restored, run keypoolrefill with a larger number and rescanblockchain")
  }

  /// Notes the withdrawals that the connector has signed, but that it can neither find on the chain nor publish.
  private func findUnpayable(_ withdrawals: [Withdrawal]) throws {
    let problem = "but neither the journal nor the hot wallet has its current transaction"
    let otherWallet = "if another wallet has paid it"
    for withdrawal in withdrawals {
      let (id, order, payment) = (
        withdrawal.id, withdrawal.order, journal.state.payments[withdrawal.id]
      )
      let versions = payment.map(journal.state.versions) ?? []
      // An operator has paid it by hand.
      if versions.isEmpty, settings.cold != nil,
        try withdrawal.transactions.contains(where: chain.isInColdWallet)
      {
        continue
      }
      if try isLost(withdrawal) {
        let remedy =
          try versions.contains(where: isIntact)
          ? "an earlier version can still be mined, so do not refund it"
          : "\(otherWallet), run 'exctl withdrawal confirm \(id)'; otherwise \(Finding.refundRemedy)"
        note(.payment, id, "\(order.name): it was reported as sent, \(problem); \(remedy)")
      } else if let payment, [.sending, .sent].contains(withdrawal.state) {
        try attempt(order) { try checkCoins([payment]) }
      } else if withdrawal.state == .confirmed, versions.isEmpty,
        // Without a booked fee, an operator has paid it from another wallet.
        try withdrawal.transactions.contains(where: castle.isFeeBooked)
      {
        note(
          .unpaid, id,
          "\(order.name): it is confirmed in Castle, \(problem); \(otherWallet), dismiss this finding; otherwise "
            + order.unpaidRemedy)
      }
    }
  }

  /// Notes a finding if the payment's coins have left the wallet without a matching debit, or the reverse. Reopens such
  /// a payment, so that the running connector keeps reporting it.
  private func compare(_ payment: Payment, with withdrawal: Withdrawal?) throws {
    let (id, status) = (payment.id, try status(of: payment, withdrawal))
    let matching = withdrawal?.order.transfer == payment.order.transfer ? withdrawal : nil
    let (isDebited, isOpen) = (
      matching?.isSettled(by: payment) == true, journal.state.openIDs.contains(id)
    )
    var finding: (kind: Finding.Kind, text: String)?
    switch status {
    case .unseen where payment.paidBy != nil || isDebited:
      finding = (
        .unpaid,
        "it was paid, but the hot wallet lacks the transaction; run rescanblockchain; if that does not help, "
          + (isDebited ? payment.order.unpaidRemedy : "dismiss this finding")
      )
    case .conflicted where isDebited:
      finding = (
        .unpaid,
        "it is confirmed in Castle, but another transaction has spent its coins; "
          + payment.order.unpaidRemedy
      )
    case .unseen, .conflicted: return
    case .mined(let version, let depth) where isDebited && depth >= needed:
      // The running connector closes a payment that a reorganisation may have affected.
      guard isOpen, depth >= watchedDepth || payment.versions.count == 1,
        !journal.state.isAccepted(.unpaid, id)
      else {
        return
      }
      return try journal.append(
        .closed(id: id, transaction: version.id, height: tip.height - depth))
    case .waiting, .mined:
      if !isDebited {
        let verb = status == .waiting ? "is being paid" : "was paid"
        var output: Receipt?
        if case .mined(let version, let depth) = status, depth >= needed,
          let index = version.outputs[id]
        {
          output = Receipt(transaction: version.id, output: index, transfer: payment.order.transfer)
          output?.confirmations = depth
        }
        let current = try repeatIfLost(payment.order, of: settings.asset, withdrawal).map(respelled)
        finding = try missingDebit(
          payment.order, of: settings.asset, current, verb, payment: output
        ).map { (.undebited, $0) }
      }
      if case .mined = status, isDebited { return }
    }
    if let finding {
      if journal.state.isAccepted(finding.kind, id) { return }
      note(finding.kind, id, "\(payment.order.name): \(finding.text)")
    }
    if !isOpen { try journal.append(.opened(payment.order)) }
  }
}
