// ChainConnector+Reconcile: the steps of a reconciliation that do not depend on the kind of chain.

/// The operator's decisions for one reconciliation.
struct Resolutions {
  /// The findings, or the withdrawals and transactions, that were settled by hand.
  var accepted: [String] = []
  /// Transactions of the hot wallet, with the withdrawals that they paid.
  var assigned: [(withdrawal: String, transaction: String)] = []
  /// The block after which the wallets' history is read. Empty means the whole chain.
  var sinceBlock = ""

  func accepts(_ finding: Finding) -> Bool {
    finding.isDismissible && (accepted.contains(finding.id) || accepted.contains(finding.subject))
  }
}

extension ChainConnector {
  /// Takes the lease of the cluster that `connect` finds, given a preferred `exchangeId`. Returns that cluster's id.
  func beginReconciling(_ connect: (String?) throws -> String) throws -> String {
    let required = castle.lease.isTakeover ? journal.state.exchange : nil
    let exchange = try connect(required)
    // Only an operator may reconcile a restored cluster.
    guard exchange == required ?? exchange else {
      throw CustodyError("Castle was restored meanwhile")
    }
    try castle.holdLeaseToReconcile()
    return exchange
  }

  /// Dismisses the named findings, and returns the names that matched none. The others must not also dismiss a finding
  /// that appears only now, and that the operator has not seen.
  func accept(_ resolutions: Resolutions) throws -> Resolutions {
    var unused = resolutions
    for finding in openFindings where resolutions.accepts(finding) {
      try journal.append(.accepted(finding.id))
      unused.accepted.removeAll { $0 == finding.id || $0 == finding.subject }
    }
    return unused
  }

  /// Returns whether a finding with this id or subject was ever dismissed.
  private func wasAccepted(_ name: String) -> Bool {
    journal.state.accepted.contains { $0 == name || "\($0):".contains(":\(name):") }
  }

  /// Ties the journal to the cluster if no finding is left.
  func finishReconciling(with exchange: String, _ resolutions: Resolutions) throws {
    if let unknown = resolutions.accepted.first(where: { !wasAccepted($0) }) {
      throw CustodyError("there is no finding about '\(unknown)' to accept")
    }
    try publishRefunds()
    if openFindings.isEmpty, journal.state.exchange != exchange {
      try journal.append(.exchange(exchange))
    }
    if !isBlind { try castle.requestLease(hasCaughtUp: true) }
  }

  /// Whether the connector cannot see all deposits, because of a wrong wallet, mnemonic or start block.
  var isBlind: Bool { openFindings.contains { [.addresses, .unreadable].contains($0.kind) } }

  /// Ends as much of a restored cluster's hold as the findings allow. Castle must already have a claim on every
  /// withdrawal that is paid, or a customer could cancel it.
  func liftRestoreHold() throws {
    guard try castle.isHeldByRestore() else { return }
    if let asset = try castle.foreignAssets().first {
      let network = castle.settings.network
      return Log.warning(
        "\(network) stays held, because this connector does not serve its asset \(asset); once that is compared too, "
          + "and no finding is left, run 'exctl restore confirm network \(network)'")
    }
    let kinds = Set(openFindings.map(\.kind))
    // The remedy for `reverted` is a refund, which the hold prevents.
    if kinds.isSubset(of: [.reverted]) { return try castle.confirmRestore(onlyDeposits: false) }
    findings.removeAll { $0.kind == .reverted }
    // A debit can need the funds of a lost deposit. These findings could hide that a deposit was returned.
    if !isBlind, kinds.isDisjoint(with: [.match, .deposit, .unpaid, .shortfall]) {
      try castle.confirmRestore(onlyDeposits: true)
    }
  }

  /// Notes each unknown payment that may have returned a pending deposit, which must then never be credited.
  func findLostReturns(among payments: [(transaction: String, asset: String, transfer: Transfer)])
    throws
  {
    guard !payments.isEmpty else { return }
    // Dismissing a payment does not say that it was no return.
    let isHeld = try castle.isHeldByRestore()
    let open = Set(openFindings.filter { $0.kind == .unknownPayment }.map(\.subject))
    let unknown = payments.filter { isHeld || open.contains($0.transaction) }
    guard !unknown.isEmpty else { return }
    let pending = Dictionary(grouping: try castle.returnableDeposits(), by: \.amount)
    for (transaction, asset, transfer) in unknown {
      for deposit in pending[transfer.amount] ?? []
      where deposit.asset == asset && signedReturn(of: deposit.id) == nil {
        note(
          .match, deposit.id, part: transaction,
          "transaction \(transaction) is not in the journal, and has the amount of deposit \(deposit.id); if it "
            + "returned that deposit, run 'exctl deposit hold \(deposit.id)' and 'exctl deposit return "
            + "\(deposit.id) --address \(transfer.address)'; otherwise dismiss this finding")
      }
    }
  }

  func isRestoreRecorded(_ exchange: String) -> Bool {
    let id = Finding.id(.restore, exchange)
    return journal.state.findings[id] != nil || journal.state.accepted.contains(id)
  }

  /// Records that addresses were skipped for this cluster, with a finding if it may have lost bookings.
  func recordRestore(_ exchange: String) throws {
    // A payment that was listed is listed again.
    let settled = journal.state.accepted.filter {
      !$0.hasPrefix(Finding.id(.restore, "")) && !$0.hasPrefix(Self.listedPrefix)
        && !journal.state.accepted.contains(Self.listedPrefix + $0)
    }
    guard !settled.isEmpty else {
      return try journal.append(.accepted(Finding.id(.restore, exchange)))
    }
    try keep(
      .restore, exchange,
      "Castle has lost the bookings that were made by hand after its backup; see 'Repeat bookings' in the "
        + "manual for the dismissed findings "
        + settled.sorted().joined(separator: ", "))
  }

  /// Notes each asset of which the wallets hold less than Castle owes.
  func findShortfalls(inFlight: Units = 0, remedy: String) throws {
    for reserve in try castle.reserves() {
      let asset = try reserve.string(at: "asset")
      func inBooks(_ name: String) throws -> Units {
        try castle.hasUnassignedItems ? reserve.signedAmount(at: name) : 0
      }
      let covered =
        try ["held", "arrears"].map(reserve.signedAmount) + [
          inBooks("debtsUncovered"), max(inFlight, reserve.signedAmount(at: "inFlight")),
        ]
      let owed = try ["owed", "uncredited"].map(reserve.signedAmount) + [inBooks("unassigned")]
      let missing = Amount.sum(owed + covered.map(-))
      guard missing > 0 else { continue }
      let hasPayments = try inBooks("unassignedPayments") > 0
      let remedy = hasPayments ? "assign the payments in 'exctl unassigned list'" : remedy
      note(
        .shortfall, asset, part: Amount.text(missing),
        "the wallets hold \(Amount.text(missing)) \(asset) less than Castle owes; \(remedy); if you know the cause, "
          + "pass --accept \(asset)")
    }
  }

  /// Returns the remedy for a payment that Castle has not debited, or `nil` if the connector can still confirm it.
  /// - Parameter payment: the paying output, once it is final.
  func missingDebit(
    _ order: PaymentOrder, of asset: String, _ withdrawal: Withdrawal?, _ verb: String,
    payment: Receipt?
  )
    throws -> String?
  {
    let matching =
      withdrawal?.order.transfer == order.transfer && withdrawal?.asset == asset ? withdrawal : nil
    let paid = "\(Amount.text(order.transfer.amount)) \(verb) to \(order.transfer.address)"
    if let deposit = order.returnedDeposit, matching?.isOpen != true {
      let remedy = try castle.standing(ofDeposit: deposit)
        .remedy(for: order, deposit: deposit, isIDUsed: withdrawal != nil)
      return "\(paid), but Castle has lost this return of a deposit; \(remedy)"
    }
    if matching?.isOpen == true, var explained = payment {
      explained.confirmations = nil
      try list(payment: explained, of: asset, finding: (.undebited, order.id))
    }
    switch matching?.state {
    case .approved, .sending, .sent: return nil
    case .requested:
      return "\(paid), but it awaits approval; run: exctl withdrawal approve \(order.id)"
    default:
      let problem = "\(paid), but Castle has not debited account \(order.account) for it"
      guard let payment else {
        return
          "\(problem); reconcile again once its transaction is confirmed; if that is neither mined nor in the "
          + "mempool, see 'Rule out lost transactions' in the manual"
      }
      try list(payment: payment, of: asset, account: order.account, finding: (.undebited, order.id))
      return "\(problem); assign the payment in 'exctl unassigned list', and dismiss this finding"
    }
  }
}
