// EthereumConnector+Entries: reports the deposits and fees of finalized transactions, and finds unknown ones.
//
// Invariants: an entry stays in the state until Castle has all of it, or an operator has dismissed its findings;
// deposits round down and fees round up, so the remainders stay in the holdings.
// Not here: the outcome of a withdrawal (EthereumConnector+Outcomes).

/// The part of Castle's history that a reconciliation need not request or report one by one.
struct CastleHistory {
  var deposits: Set<Receipt> = []
  var fees: Set<String> = []
  var closedWithdrawals: [String: Withdrawal] = [:]
}

extension EthereumConnector {
  /// The hot address's unsettled transactions, by nonce.
  var hotEntries: [Int64: ChainEntry] {
    let pairs = state.entries.values.compactMap { entry in hotNonce(entry).map { ($0, entry) } }
    return Dictionary(pairs) { first, _ in first }
  }

  func hotNonce(_ entry: ChainEntry) -> Int64? {
    entry.origin?.sender == keys.hot ? entry.origin?.nonce : nil
  }

  /// Reports these entries, and removes those that need no more work.
  func settle(_ entries: [ChainEntry]) throws {
    let byNonce = Dictionary(grouping: state.payments.values, by: \.nonce)
    func payments(_ entry: ChainEntry) -> [NoncePayment] {
      hotNonce(entry).flatMap { byNonce[$0] } ?? []
    }
    // These findings stop payments, so they must not depend on Castle's answers.
    let unknown = try Set(entries.filter { try findUnknown(in: $0, payments($0)) }.map(\.id))
    var change = EthereumRecord()
    for entry in entries.sorted(by: { ($0.height, $0.id) < ($1.height, $1.id) }) {
      try listUnknownPayments(in: entry, payments(entry))
      let results = try [
        bookFee(of: entry), settle(payments(entry), by: entry), !unknown.contains(entry.id),
      ]
      // A thief must not credit an account from the hot address.
      for movement in openDeposits(in: entry)
      where movement.from != keys.hot || !unknown.contains(entry.id) {
        guard try report(movement, of: entry) else { continue }
        let key = entry.key(of: movement)
        (reportedAt[key], unowed[key]) = (nil, nil)
        settledDeposits.insert(key)
      }
      guard !results.contains(false), openDeposits(in: entry).isEmpty else { continue }
      settledDeposits.subtract(entry.movements.map(entry.key))
      change.settled.append(entry.id)
      change.closed += payments(entry).map(\.id)
    }
    try record(change)
  }

  /// Returns the unsettled deposits. The hot address makes one if a withdrawal pays a deposit address.
  func openDeposits(in entry: ChainEntry) -> [Movement] {
    entry.movements.filter {
      keys.isDeposit($0.to) && $0.from != keys.gas && !keys.isDeposit($0.from)
        && !settledDeposits.contains(entry.key(of: $0))
    }
  }

  /// Returns whether the entry uses the exchange's keys or funds in a way that still needs an explanation.
  private func findUnknown(in entry: ChainEntry, _ payments: [NoncePayment]) throws -> Bool {
    let spent = try unknownMovements(in: entry, payments)
    var problem: String?
    if let origin = entry.origin, keys.hasKey(origin.sender) {
      if try isExplained(entry, payments) {
        try findShortPayment(in: entry, origin)
        try findFailedTransfer(in: entry, origin)
      } else {
        problem = "was signed by \(origin.sender) and moved nothing"
      }
    }
    if startsForeignFence(entry) { problem = "has reconciled another copy of the exchange" }
    if let first = spent.first {
      problem = try
        "paid \(settings.asset(named: first.asset).text(first.amount)) from \(first.from) to \(first.to)"
    }
    guard let problem else {
      try resolve(.unknownPayment, entry.id)
      return false
    }
    try keep(
      .unknownPayment, entry.id,
      "transaction \(entry.id) \(problem), but is not in the journal, so all payments stop; find out who made it"
    )
    return !journal.state.isAccepted(.unknownPayment, entry.id)
  }

  private func isExplained(_ entry: ChainEntry, _ payments: [NoncePayment]) throws -> Bool {
    try entry.origin?.isInternal == true
      || payments.contains { try isIntended($0.order, $0.asset, by: entry) }
  }

  private func unknownMovements(in entry: ChainEntry, _ payments: [NoncePayment]) throws
    -> [Movement]
  {
    let origin = try isExplained(entry, payments) ? entry.origin : nil
    return entry.movements.filter {
      keys.hasKey($0.from) && ($0.from, $0.asset) != (origin?.sender, origin?.intent?.asset)
    }
  }

  private func listUnknownPayments(in entry: ChainEntry, _ payments: [NoncePayment]) throws {
    let unknown = try unknownMovements(in: entry, payments)
    for movement in entry.movements
    where keys.hasKey(movement.from) && !keys.hasKey(movement.to) && movement.to != settings.cold {
      var payment = try receipt(of: movement, in: entry)
      payment.confirmations = unknown.contains(movement) ? 1 : nil
      try list(payment: payment, of: movement.asset, finding: (.unknownPayment, entry.id))
    }
  }

  func receipt(of movement: Movement, in entry: ChainEntry) throws -> Receipt {
    let units = try settings.asset(named: movement.asset).units(movement.amount)
    let transfer = Transfer(
      address: movement.to.description, amount: castle.rounded(units, of: movement.asset))
    return Receipt(transaction: entry.id, output: movement.output, transfer: transfer)
  }

  private func findShortPayment(in entry: ChainEntry, _ origin: Origin) throws {
    guard let intent = origin.intent, origin.hasSucceeded, entry.delivered != intent.amount else {
      return
    }
    let asset = try settings.asset(named: intent.asset)
    try keep(
      .shortPayment, entry.id, part: asset.name,
      "transaction \(entry.id) sent \(asset.text(intent.amount)) to \(intent.to), but \(asset.text(entry.delivered)) "
        + "arrived, so no more \(asset.name) is sent; dismiss this finding once the token transfers whole amounts again"
    )
  }

  private func findFailedTransfer(in entry: ChainEntry, _ origin: Origin) throws {
    // A reconciliation reads the whole history again.
    guard origin.isInternal, !origin.hasSucceeded, origin.memo == nil, let intent = origin.intent,
      !castle.lease.isReconciling
    else { return }
    let address = origin.sender == keys.gas ? intent.to : origin.sender
    guard try !failedAddresses(settings.asset(named: intent.asset)).contains(address) else {
      return
    }
    try keep(
      .failedTransfer, address.description, part: "\(intent.asset):\(entry.height)",
      "transaction \(entry.id) failed to move \(intent.asset) from \(origin.sender) to \(intent.to), and is not "
        + "repeated; find the cause in a block explorer, and dismiss this finding to try again")
  }

  /// Returns whether the fee needs no more work.
  private func bookFee(of entry: ChainEntry) throws -> Bool {
    guard let origin = entry.origin, origin.fee > 0,
      origin.isInternal || keys.hasKey(origin.sender),
      !known.fees.contains(entry.id)
    else { return true }
    return try attempt("the fee of \(entry.id)", .fee, subject: entry.id) {
      try castle.bookFee(settings.ether.units(origin.fee, roundingUp: true), of: entry.id)
    } || journal.state.isAccepted(.fee, entry.id)
  }

  /// Returns whether the deposit needs no more work. Until then, nothing is collected from its address.
  private func report(_ movement: Movement, of entry: ChainEntry) throws -> Bool {
    let (asset, part) = (try settings.asset(named: movement.asset), String(movement.output))
    var receipt = try receipt(of: movement, in: entry)
    let (key, height, transfer) = (receipt.key, state.position?.height, receipt.transfer)
    if transfer.amount == 0 || known.deposits.contains(receipt)
      || journal.state.isAccepted(.noOwner, entry.id, part)
    {
      return true
    }
    if reportedAt[key] == height { return false }
    receipt.confirmations = 1
    if reportedAt[key] == nil { unowed[key] = movement }
    var isSettled = false
    let isReported = try attempt("deposit \(key)", .deposit, subject: entry.id) {
      do {
        let sent = try reportable(receipt)
        let outcome = try castle.report(sent, of: asset.name).state
        isSettled = outcome != "pending"
        unowed[key] = sent == receipt ? nil : movement
        try resolve(.noOwner, entry.id, part: part)
        if isSettled || reportedAt[key] == nil {
          Log.info(
            "deposit \(key) of \(asset.text(movement.amount)): its state in Castle is \(outcome)")
        }
      } catch let error as CustodyError where error.kind == .rejected(status: 404) {
        // A customer who got this address later would receive the deposit.
        try castle.retire(transfer.address)
        if !hasFinding(ownerless: receipt) {
          try castle.list(receipt, of: asset.name)
          Log.info(
            "deposit \(key): its address belongs to no account, so it is listed as unassigned")
          isSettled = true
        }
      }
      reportedAt[key] = height
    }
    return isSettled || (!isReported && journal.state.isAccepted(.deposit, entry.id))
  }
}
