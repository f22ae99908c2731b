// BitcoinConnector+Deposits: supplies deposit addresses, and reports the payments that they receive.
//
// Invariants: an address is given to Castle at most once, even by a restored wallet; every receipt outside the change
// addresses is reported to its owner, belongs to a payment, or is listed as unassigned; a deposit is reported again
// whenever it loses confirmations or disappears.
// Not here: crediting once, and reversals (Castle).

/// The last report of a deposit to Castle.
struct ReportedDeposit: Equatable {
  enum Status: Equatable {
    /// The deposit with this id is not credited yet.
    case pending(id: String)
    /// Castle has finished with the deposit, or it is the exchange's own payment to a change address.
    case settled
    /// The address belongs to no account.
    case unassigned
    /// Castle has accepted no report yet.
    case rejected
  }

  /// The reported confirmations, or `nil` if the transaction was gone.
  var confirmations: Int64?
  var outcome: Status

  /// Returns whether Castle must hear that the transaction now has `current` confirmations.
  func isOutdated(by current: Int64?, needed: Int64) -> Bool {
    if outcome == .rejected { return true }
    guard current != confirmations else { return false }
    guard outcome == .settled || outcome == .unassigned, let current, let confirmations else {
      return true
    }
    return min(current, confirmations) < needed
  }
}

extension BitcoinConnector {
  /// A restored wallet repeats its old addresses. This many are skipped in one round.
  private static let addressAttemptsMax: Int64 = 2_000

  func newAddresses(_ count: Int64) throws -> [String] {
    var fresh: [String] = []
    do {
      for _ in 0..<count + Self.addressAttemptsMax where fresh.count < count {
        let address = try chain.newDepositAddress()
        if !journal.state.addresses.contains(address) { fresh.append(address) }
      }
    } catch  where !fresh.isEmpty {
      // The key pool of a locked wallet runs out. The next call reports that.
    }
    if !fresh.isEmpty { try journal.append(.addresses(fresh)) }
    return fresh
  }

  /// Reports the receipts that have changed. Returns whether the cursor may move past them.
  func reportDeposits(in hot: Activity) throws -> Bool {
    var (isSettled, leaving): (Bool, [String: Receipt]) = (true, [:])
    let receipts = try deposits(in: hot)
    let listed = Set(receipts.map(\.key))
    // Castle must hear that a held deposit is gone before it hears of the replacement, in order to hold that too.
    for (key, receipt) in journal.state.watched where !listed.contains(key) {
      try attempt("deposit \(key)", .deposit, subject: receipt.transaction) {
        try reportUnlisted(receipt)
      }
    }
    for receipt in receipts.sorted(by: { $0.confirmations ?? -1 < $1.confirmations ?? -1 }) {
      let key = receipt.key
      if let depth = receipt.confirmations, depth < watchedDepth, journal.state.watched[key] == nil
      {
        try journal.append(.watched(receipt))
      }
      if reported[key]?.isOutdated(by: receipt.confirmations, needed: needed) ?? true {
        let isReported = try attempt("deposit \(key)", .deposit, subject: receipt.transaction) {
          reported[key] = try report(receipt, key)
        }
        if reported[key] == nil { reported[key] = ReportedDeposit(outcome: .rejected) }
        if !isReported, !journal.state.isAccepted(.deposit, receipt.transaction) {
          isSettled = false
        }
      }
      if case .pending(let id) = reported[key]?.outcome, receipt.confirmations ?? 0 >= watchedDepth
      {
        leaving[id] = receipt
      }
      if let outcome = reported[key]?.outcome { try checkOwner(of: receipt, outcome) }
    }
    reported = reported.filter { listed.contains($0.key) }
    return try findUncredited(leaving).isEmpty && isSettled
  }

  /// Returns the receipts that may be deposits. An output of the hot wallet's own transaction is one only if it pays a
  /// withdrawal, because a restored wallet can give a customer an address to which it has sent its own coins.
  private func deposits(in hot: Activity) throws -> [Receipt] {
    let own = Set(hot.spends.map(\.transaction))
    return try hot.receipts.filter { receipt in
      let (id, part) = (receipt.transaction, String(receipt.output))
      // Castle rejects an amount of 0, which anyone can send.
      guard receipt.transfer.amount > 0 else { return false }
      if let payment = journal.state.payment(of: receipt) {
        try resolve(.ownPayment, id, part: part)
        return !payment.order.isInternal
      }
      guard own.contains(id), try !ownDeposits(in: own).contains(receipt.key) else { return true }
      if receipt.confirmations ?? 0 >= needed {
        try keep(
          .ownPayment, id, part: part,
          "output \(receipt.key) moved \(Amount.text(receipt.transfer.amount)) from the hot wallet to its deposit "
            + "address \(receipt.transfer.address), and is not reported as a deposit; these are the exchange's own "
            + "coins, unless they paid a withdrawal")
      }
      return false
    }
  }

  /// Returns the outputs of these transactions that Castle already has as deposits, as release 0.4 reported them.
  private func ownDeposits(in transactions: Set<String>) throws -> Set<String> {
    let keys =
      try earlierOwnDeposits
      ?? Set(castle.allDeposits().filter { transactions.contains($0.transaction) }.map(\.key))
    earlierOwnDeposits = keys
    return keys
  }

  /// Notes and returns the deep pending deposits that only a later report can credit. A held one needs none.
  private func findUncredited(_ pending: [String: Receipt]) throws -> [Finding] {
    let held = pending.isEmpty ? [] : try castle.heldDeposits()
    let found = pending.filter { !held.contains($0.key) }.values.map {
      Finding(
        kind: .deposit, subject: $0.transaction, part: "pending",
        text:
          "deposit \($0.key) is confirmed, but not credited; switch the network's deposits on; after a dismissal or a "
          + "restore, also run 'excustody reconcile'")
    }
    findings += found
    return found.filter { !isAccepted($0) }
  }

  /// Handles a watched deposit that the wallet no longer lists. It is deep, double-spent, or lost with a wallet.
  private func reportUnlisted(_ receipt: Receipt) throws {
    let depth = try chain.confirmations(of: receipt.transaction)
    if depth == 0 { return }
    if try depth.map({ $0 < 0 }) ?? isHarmlessLoss(receipt) {
      var gone = receipt
      gone.confirmations = nil
      try checkOwner(of: gone, report(gone, gone.key).outcome)
    } else if depth == nil, !journal.state.isAccepted(.deposit, receipt.transaction) {
      // Reporting it as gone would lock a customer because of a restored wallet.
      throw CustodyError(
        "the hot wallet no longer has the transaction; "
          + Self.rescanRemedy(keys: journal.state.addresses.count))
    }
    try journal.append(.unwatched(receipt.key))
  }

  /// Returns whether neither the node nor an account has the coins of a deposit that the wallet lacks.
  private func isHarmlessLoss(_ receipt: Receipt) throws -> Bool {
    try survivor(receipt.key) == nil
      && [.undecided, .held].contains(
        castle.standing(ofDeposit: receipt.depositID(network: settings.network)))
  }

  private func report(_ receipt: Receipt, _ key: String) throws -> ReportedDeposit {
    let sent = try reportable(receipt)
    var result = ReportedDeposit(confirmations: sent.confirmations, outcome: .settled)
    let name = "deposit \(key) of \(Amount.text(receipt.transfer.amount))"
    do {
      let (id, state) = try castle.report(sent)
      if state == "pending" { result.outcome = .pending(id: id) }
      if reported[key]?.outcome != result.outcome {
        Log.info("\(name): its state in Castle is \(state)")
      }
    } catch let error as CustodyError where error.kind == .rejected(status: 404) {
      guard try !chain.isChange(receipt.transfer.address) else { return result }
      result = ReportedDeposit(confirmations: receipt.confirmations, outcome: .unassigned)
      if !hasFinding(ownerless: receipt), try castle.list(receipt),
        reported[key]?.outcome != .unassigned
      {
        Log.info("\(name): its address belongs to no account, so it is listed as unassigned")
      }
    } catch let error as CustodyError
      where error.kind == .rejected(status: 409) && receipt.confirmations == nil
    {
      Log.warning(
        "\(name) was credited or returned, but the chain has dropped it; Castle recorded a reversal"
      )
    }
    return result
  }

  /// Removes an earlier release's finding once its deposit is gone or has an owner.
  private func checkOwner(of receipt: Receipt, _ outcome: ReportedDeposit.Status) throws {
    guard outcome != .rejected, outcome != .unassigned || receipt.confirmations == nil else {
      return
    }
    try resolve(.noOwner, receipt.transaction, part: String(receipt.output))
  }
}
