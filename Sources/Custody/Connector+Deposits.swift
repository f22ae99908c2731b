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
      unsentAddresses = try newAddresses(settings.addressStock - unused)
    }
    guard !unsentAddresses.isEmpty else { return }
    try castle.add(addresses: unsentAddresses)
    Log.info("added \(unsentAddresses.count) deposit addresses")
    unsentAddresses = []
  }

  /// Takes up to `count` addresses that the journal does not have yet, and adds them to it.
  func newAddresses(_ count: Int64) throws -> [String] {
    var fresh: [String] = []
    do {
      for _ in 0..<Self.addressAttemptsMax where fresh.count < count {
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
  func reportDeposits(_ receipts: [Receipt]) throws -> Bool {
    var (isSettled, leaving): (Bool, [String: Receipt]) = (true, [:])
    // Castle rejects an amount of 0, which anyone can send.
    let receipts = receipts.filter { $0.transfer.amount > 0 }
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
          reported[key] = try report(reportable(receipt), key)
        }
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

  /// Handles a watched deposit that the wallet no longer lists. It is either deep or double-spent.
  private func reportUnlisted(_ receipt: Receipt) throws {
    if let depth = try chain.confirmations(of: receipt.transaction) {
      if depth == 0 { return }
      var gone = receipt
      gone.confirmations = nil
      if depth < 0 { try checkOwner(of: gone, report(gone, gone.key).outcome) }
    } else if !journal.state.isAccepted(.deposit, receipt.transaction) {
      // Reporting it as gone would lock a customer because of a restored wallet.
      throw CustodyError(
        "the hot wallet no longer has the transaction; "
          + Self.rescanRemedy(keys: journal.state.addresses.count))
    }
    try journal.append(.unwatched(receipt.key))
  }

  private func report(_ receipt: Receipt, _ key: String) throws -> ReportedDeposit {
    var result = ReportedDeposit(confirmations: receipt.confirmations, outcome: .settled)
    let name = "deposit \(key) of \(Amount.text(receipt.transfer.amount))"
    do {
      let (id, state) = try castle.report(receipt)
      if state == "pending" { result.outcome = .pending(id: id) }
      if reported[key]?.outcome != result.outcome {
        Log.info("\(name): its state in Castle is \(state)")
      }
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

  /// Keeps a finding while a deposit address belongs to no account. Payments to the wallet's other addresses are the
  /// exchange's own funds, such as refills.
  private func checkOwner(of receipt: Receipt, _ outcome: ReportedDeposit.Status) throws {
    let (id, part, address) = (
      receipt.transaction, String(receipt.output), receipt.transfer.address
    )
    guard outcome == .unassigned, receipt.confirmations != nil,
      journal.state.addresses.contains(address),
      !journal.state.payments(of: id).contains(where: \.order.isInternal)
    else { return try resolve(.noOwner, id, part: part) }
    try keep(
      .noOwner, id, part: part,
      "deposit \(receipt.key) paid \(Amount.text(receipt.transfer.amount)) to \(address), which belongs to no "
        + "account; find its owner, and once it is confirmed, credit it with 'exctl deposit'")
  }
}
