// Connector+Reconcile: compares the journal, the chain and Castle after one of them was restored.
//
// Invariants: nothing is signed or broadcast; the journal is tied to a restored cluster only when no
// finding is left, so the connector cannot pay a withdrawal that may already be paid.

/// The operator's decisions for one reconciliation.
struct Resolutions {
  /// The withdrawals and transactions whose findings were settled by hand.
  var accepted: [String] = []
  /// Transactions of the hot wallet, with the withdrawals that they paid.
  var assigned: [(withdrawal: String, transaction: String)] = []
  /// The block after which the wallets' history is read. Empty means the whole chain.
  var sinceBlock = ""
}

extension Connector {
  /// The findings that no operator has accepted.
  var openFindings: [Finding] { findings.filter { !journal.state.accepted.contains($0.subject) } }

  /// Repairs the differences that need no decision, and leaves the others in `findings`.
  func reconcile(_ resolutions: Resolutions) throws {
    try checkChain()
    let exchange = try connectToCastle(preferring: nil)
    if journal.state.exchange != exchange {
      // Castle may have forgotten that it gave some of these addresses to customers.
      try castle.retireUnusedAddresses()
      Log.info("retired the unused deposit addresses")
    }
    cursors = (resolutions.sinceBlock, resolutions.sinceBlock)
    let snapshot = try snapshot()
    // Skipping history must not move the journal's cursors past deposits that were never reported.
    cursors = (journal.state.position?.hot ?? "", journal.state.position?.cold ?? "")
    let withdrawals = try castle.allWithdrawals()
    let byID = Dictionary(withdrawals.map { ($0.id, $0) }) { first, _ in first }
    for (id, transaction) in resolutions.assigned {
      guard let withdrawal = byID[id], try adopt(transaction, for: withdrawal.order) else {
        throw CustodyError("the hot wallet has no transaction \(transaction) that pays '\(id)'")
      }
    }
    try rebuildJournal(from: withdrawals, snapshot.hot.possibleSpends)
    for id in journal.state.payments.keys.sorted() {
      guard let payment = journal.state.payments[id], !payment.order.isSweep else { continue }
      try attempt(payment.order.name, subject: id) { try compare(payment, with: byID[id]) }
    }
    try watchMissingDeposits(snapshot.hot.receipts)
    try report(snapshot)
    suggestAssignments(snapshot.hot.possibleSpends, withdrawals)
    try accept(resolutions.accepted)
    if openFindings.isEmpty, journal.state.exchange != exchange {
      try journal.append(.exchange(exchange))
    }
  }

  private func accept(_ subjects: [String]) throws {
    let new = subjects.filter { !journal.state.accepted.contains($0) }
    if let unknown = new.first(where: { id in !findings.contains { $0.subject == id } }) {
      throw CustodyError("there is no finding about '\(unknown)' to accept")
    }
    for subject in new { try journal.append(.accepted(subject)) }
  }

  // MARK: Rebuilding the journal

  /// Adds the transactions that Castle or the wallet knows, but a lost or outdated journal lacks.
  private func rebuildJournal(from withdrawals: [Withdrawal], _ spends: [Spend]) throws {
    for withdrawal in withdrawals {
      try attempt(withdrawal.order.name, subject: withdrawal.id) {
        for transaction in withdrawal.transactions { try adopt(transaction, for: withdrawal.order) }
        let payment = journal.state.payments[withdrawal.id]
        if withdrawal.state == .sent, case .hold = WithdrawalStep(withdrawal, payment) {
          throw CustodyError(
            "it was reported as sent, but neither the journal nor the hot wallet has its current "
              + "transaction; see 'Restore the journal' in the manual")
        }
      }
    }
    for spend in spends where journal.state.payment(of: spend.transaction) == nil {
      guard spend.transfers.count == 1, let transfer = spend.transfers.first,
        let found = try chain.recorded(spend.transaction, paying: transfer)
      else { continue }
      // A fee bump that both Castle and the journal have lost shares an input with its original.
      let original = journal.state.payments.values.first {
        $0.order.transfer == transfer && !$0.versions.isEmpty && $0.canAdd(found)
      }
      if let original {
        try adopt(found.id, for: original.order)
      } else if transfer.address == settings.cold?.address {
        try adopt(
          found.id, for: PaymentOrder(id: PaymentOrder.sweepPrefix + found.id, transfer: transfer))
      }
    }
  }

  /// Copies a transaction from the wallet to the journal. Returns whether the journal now has it.
  @discardableResult
  private func adopt(_ id: String, for order: PaymentOrder) throws -> Bool {
    if let payment = journal.state.payment(of: id) { return payment.order.id == order.id }
    guard let transaction = try chain.recorded(id, paying: order.transfer) else { return false }
    try journal.append(.opened(order))
    try journal.append(.signed(id: order.id, transaction, height: tip.height))
    Log.info("\(order.name): added \(id) to the journal")
    return true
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

  /// Throws if the payment's coins have left the wallet without a matching debit, or the reverse.
  private func compare(_ payment: Payment, with withdrawal: Withdrawal?) throws {
    let (order, status) = (payment.order, try status(of: payment))
    let matching = withdrawal?.order.transfer == order.transfer ? withdrawal : nil
    let isDebited = matching?.isSettled(by: payment) == true
    switch status {
    case .unseen where payment.paidBy != nil:
      throw CustodyError(
        "the journal says that it is paid, but the hot wallet lacks the transaction; run "
          + "rescanblockchain")
    case .conflicted where isDebited:
      throw CustodyError("it is confirmed in Castle, but another transaction has spent its coins")
    case .unseen, .conflicted: return
    case .mined(let version, let depth) where isDebited && depth >= needed:
      guard journal.state.openIDs.contains(order.id) else { return }
      return try journal.append(.closed(id: order.id, transaction: version.id))
    case .waiting, .mined: if isDebited { return }
    }
    let paid = "\(Amount.text(order.transfer.amount)) was paid to \(order.transfer.address)"
    if let deposit = order.returnedDeposit, matching?.isOpen != true {
      let remedy = try castle.standing(ofDeposit: deposit)
        .remedy(for: order, deposit: deposit, isIDUsed: withdrawal != nil)
      throw CustodyError("\(paid), but Castle has lost this return of a deposit; \(remedy)")
    }
    switch matching?.state {
    case .approved, .sending, .sent:
      if payment.paidBy != nil { try journal.append(.opened(order)) }
    case .requested:
      throw CustodyError(
        "\(paid), but Castle has lost the approval; run: exctl withdrawal approve \(order.id)")
    case nil where withdrawal == nil:
      throw CustodyError(
        "\(paid), but Castle has lost the request; run: exctl withdrawal request \(order.account) "
          + "\(settings.asset) \(Amount.text(order.transfer.amount)) --fee \(Amount.text(order.fee)) "
          + "--network \(settings.network) --address \(order.transfer.address) --id \(order.id)")
    default:
      throw CustodyError(
        "\(paid), but Castle has not debited account \(order.account) for it; debit the account "
          + "with 'exctl withdrawal create'")
    }
  }

  /// Names the open withdrawals that an unknown transaction may have paid.
  private func suggestAssignments(_ spends: [Spend], _ withdrawals: [Withdrawal]) {
    let unpaid = withdrawals.filter {
      $0.isOpen && journal.state.payments[$0.id]?.versions.isEmpty ?? true
    }
    for spend in spends where journal.state.payment(of: spend.transaction) == nil {
      for withdrawal in unpaid where spend.transfers.contains(withdrawal.order.transfer) {
        findings.append(
          Finding(
            subject: spend.transaction,
            text: "transaction \(spend.transaction) matches \(withdrawal.order.name); if it paid "
              + "that withdrawal, pass --assign \(withdrawal.id)=\(spend.transaction)"))
      }
    }
  }
}
