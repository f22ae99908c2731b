// Connector+Deposits: supplies deposit addresses, and reports the payments that they receive.
//
// Invariants: an address is given to Castle at most once, even by a restored wallet; a deposit is
// reported again whenever it loses confirmations or disappears.
// Not here: crediting once, and reversals (Castle).

/// The last report of a deposit that Castle has processed.
struct ReportedDeposit: Equatable {
  enum Status: Equatable {
    /// The deposit with this id is not credited yet.
    case pending(id: String)
    case settled
    /// The address belongs to no account.
    case unassigned
  }

  /// The reported confirmations, or `nil` if the transaction was gone.
  var confirmations: Int64?
  var outcome: Status

  /// Returns whether Castle must hear that the transaction now has `current` confirmations.
  func isOutdated(by current: Int64?, needed: Int64) -> Bool {
    guard current != confirmations, outcome != .unassigned else { return false }
    guard outcome == .settled, let current, let confirmations else { return true }
    return min(current, confirmations) < needed
  }
}

extension Connector {
  /// A restored wallet repeats its old addresses. This many are skipped in one round.
  private static let addressAttemptsMax = 2_000

  /// Refills the stock once half of it is used.
  func fillAddressStock() throws {
    let unused = try castle.unusedAddresses()
    gauges.unusedAddresses = unused
    if unsentAddresses.isEmpty, 2 * unused <= settings.addressStock {
      var fresh: [String] = []
      for _ in 0..<Self.addressAttemptsMax where fresh.count < settings.addressStock - unused {
        let address = try chain.newDepositAddress()
        if !journal.state.addresses.contains(address) { fresh.append(address) }
      }
      if !fresh.isEmpty { try journal.append(.addresses(fresh)) }
      unsentAddresses = fresh
    }
    guard !unsentAddresses.isEmpty else { return }
    try castle.add(addresses: unsentAddresses)
    Log.info("added \(unsentAddresses.count) deposit addresses")
    unsentAddresses = []
  }

  /// Reports the receipts that have changed. Returns whether the cursor may move past them.
  func reportDeposits(_ receipts: [Receipt]) throws -> Bool {
    var (isSettled, leaving, listed): (Bool, Set<String>, Set<String>) = (true, [], [])
    // Castle rejects an amount of 0, which anyone can send.
    for receipt in receipts where receipt.transfer.amount > 0 {
      let key = receipt.key
      listed.insert(key)
      if let depth = receipt.confirmations, depth < watchedDepth, journal.state.watched[key] == nil
      {
        try journal.append(.watched(receipt))
      }
      let isAccepted = journal.state.accepted.contains(receipt.transaction)
      if reported[key]?.isOutdated(by: receipt.confirmations, needed: needed) ?? true {
        let isReported = try attempt("deposit \(key)", subject: receipt.transaction) {
          reported[key] = try report(reportable(receipt), key)
        }
        if !isReported, !isAccepted { isSettled = false }
      }
      switch reported[key]?.outcome {
      case .pending(let id) where receipt.confirmations ?? 0 >= watchedDepth: leaving.insert(id)
      case .unassigned where receipt.confirmations != nil: findUnassigned(receipt, key)
      default: break
      }
    }
    for (key, receipt) in journal.state.watched where !listed.contains(key) {
      try attempt("deposit \(key)", subject: receipt.transaction) { try reportUnlisted(receipt) }
    }
    reported = reported.filter { listed.contains($0.key) }
    // While deposits are switched off, only a later report credits them. A held one needs none.
    return try isSettled && (leaving.isEmpty || leaving.isSubset(of: castle.heldDeposits()))
  }

  /// Handles a watched deposit that the wallet no longer lists. It is either deep or double-spent.
  private func reportUnlisted(_ receipt: Receipt) throws {
    if let depth = try chain.confirmations(of: receipt.transaction) {
      if depth == 0 { return }
      var gone = receipt
      gone.confirmations = nil
      if depth < 0 { _ = try report(gone, gone.key) }
    } else if !journal.state.accepted.contains(receipt.transaction) {
      // Reporting it as gone would lock a customer because of a restored wallet.
      throw CustodyError("the hot wallet no longer has the transaction; run rescanblockchain")
    }
    try journal.append(.unwatched(receipt.key))
  }

  private func report(_ receipt: Receipt, _ key: String) throws -> ReportedDeposit {
    var result = ReportedDeposit(confirmations: receipt.confirmations, outcome: .settled)
    let name = "deposit \(key) of \(Amount.text(receipt.transfer.amount))"
    do {
      let (id, state) = try castle.report(receipt)
      if state == "pending" { result.outcome = .pending(id: id) }
      if reported[key]?.outcome != result.outcome { Log.info("\(name): \(state)") }
    } catch let error as CustodyError where error.kind == .rejected(status: 404) {
      result.outcome = .unassigned
    } catch let error as CustodyError
      where error.kind == .rejected(status: 409) && receipt.confirmations == nil
    {
      Log.warning(
        "\(name) was credited or returned, but the chain has dropped it; Castle recorded a reversal"
      )
    }
    return result
  }

  /// Payments to the wallet's other addresses are the exchange's own funds, such as refills.
  private func findUnassigned(_ receipt: Receipt, _ key: String) {
    let address = receipt.transfer.address
    guard journal.state.addresses.contains(address) else { return }
    findings.append(
      Finding(
        subject: receipt.transaction,
        text: "deposit \(key) paid \(Amount.text(receipt.transfer.amount)) to \(address), which "
          + "belongs to no account; find its owner, and credit it with 'exctl deposit'"))
  }
}
