// BitcoinConnector+Publishing: broadcasts the journal's transactions, and replaces those that are slow or cannot be
// mined.
//
// Invariants: only transactions from the journal are broadcast, and only after Castle has accepted the report for every
// withdrawal that they pay; a replacement excludes all earlier versions of its payments, and has a higher fee.
// Not here: the rates (FeePolicy), the proof that two transactions exclude each other (JournalState).

extension BitcoinConnector {
  /// Castle records at most 32 replacements of a transaction. Fee bumps leave some for repairs.
  private static let versionsMax = 32
  private static let bumpsMax = 24

  /// Publishes unmined payments, the oldest first, because a later one may spend its change.
  func publishAll(_ payments: [Payment]) throws {
    func height(_ group: [Payment]) -> Int64 {
      journal.state.versions(of: group[0]).map(\.height).min() ?? 0
    }
    for group in payments.groups.sorted(by: { height($0) < height($1) }) {
      do {
        try publish(group)
      } catch let error as CustodyError where !error.endsRound {
        for order in group.map(\.order) { note(.payment, order.id, "\(order.name): \(error)") }
      }
    }
  }

  /// Gets one transaction for these payments into the mempool, and raises its fee if it has waited too long.
  func publish(_ group: [Payment]) throws {
    guard try mayPay(group.map(\.order)) else { return try checkCoins(group) }
    let payments = try reported(group)
    let versions = versions(of: payments)
    guard let latest = versions.latest else { return }
    // A transaction that also pays a withdrawal which must no longer be paid is never broadcast.
    let isExact = Set(latest.outputs.keys) == Set(payments.map(\.id))
    var isWaiting = try chain.mempoolFees(of: latest.id) != nil
    var failure: CustodyError?
    if !isWaiting, isExact {
      do {
        try broadcast(latest)
        isWaiting = true
      } catch let error as CustodyError where !error.endsRound {
        failure = error
      }
    }
    let bumped = versions.count < Self.bumpsMax ? bumpedRate(latest, payments[0].order) : nil
    // Replacing a parent would invalidate the payments that spend its change.
    if isWaiting, bumped == nil || hasChildren(versions) { return }
    let kept = try latest.inputs.compactMap(survivor)
    let isIntact = kept.count == latest.inputs.count
    if !isIntact, try isWaiting || payments[0].order.isInternal || isMined(versions) { return }
    // The node rejects a transaction whose fee has become too low, and a later bump cures that.
    if let failure, isIntact, bumped == nil { throw failure }
    guard current.canSign else { return }
    try replace(versions, for: payments, keeping: kept, feeRate: bumped)
  }

  /// A restart would pay again if the journal lacked the transaction. See decision 0013.
  private func broadcast(_ transaction: SignedTransaction) throws {
    precondition(
      journal.state.transactions[transaction.id] != nil,
      "a transaction must be in the journal before it is broadcast")
    try chain.broadcast(transaction)
  }

  /// Throws if the coins of these withdrawals are gone, and no others can pay them safely.
  func checkCoins(_ group: [Payment]) throws {
    let versions = versions(of: group)
    guard let latest = versions.latest, !group[0].order.isInternal else { return }
    let kept = try latest.inputs.compactMap(survivor)
    guard kept.count < latest.inputs.count, try !isMined(versions) else { return }
    _ = try anchored(kept, among: spendableCoins().coins, excluding: versions)
  }

  private func versions(of payments: [Payment]) -> [SignedTransaction] {
    Set(payments.flatMap(\.versions)).compactMap { journal.state.transactions[$0] }
  }

  /// Reports the latest version of each payment, and returns the payments for which Castle has accepted it.
  private func reported(_ payments: [Payment]) throws -> [Payment] {
    try payments.compactMap { journal.state.payments[$0.id] }.filter { payment in
      guard let latest = journal.state.versions(of: payment).latest else { return false }
      return try attempt(payment.order) { try report(latest, for: payment.id) }
    }
  }

  /// Reports a transaction, unless Castle knows it or the payment is not on the work list.
  func report(_ version: SignedTransaction, for id: String) throws {
    guard let known = current.work[id]?.transactions, !known.contains(version.id) else { return }
    try castle.reportSent(id, version.id, output: version.outputs[id] ?? 0, replacing: known.last)
    current.work[id]?.transactions.append(version.id)
  }

  private func bumpedRate(_ latest: SignedTransaction, _ order: PaymentOrder) -> Int64? {
    var policy = settings.fees
    // A consolidation is urgent only if withdrawals wait for its coins.
    if order.isConsolidation, gauges.unfundedWithdrawals ?? 0 == 0 {
      policy.rateMax = min(policy.rateMax, settings.consolidationRate)
    }
    return policy.bumpedRate(
      from: latest.feeRate, estimate: current.estimate, after: tip.height - latest.height)
  }

  // MARK: Replacements

  private func replace(
    _ versions: [SignedTransaction], for payments: [Payment], keeping kept: [Coin], feeRate: Int64?
  )
    throws
  {
    guard let latest = versions.latest, versions.count < Self.versionsMax else {
      throw CustodyError("its transaction was replaced too often; broadcast one of them by hand")
    }
    let (orders, coins) = (payments.map(\.order), try spendableCoins(feeRate: feeRate))
    var inputs = try anchored(kept, among: coins.coins, excluding: versions)
    // A recipient may have spent its output already, and the replacement must outbid that transaction too.
    let displaced =
      try versions.map { max($0.fee, try chain.mempoolFees(of: $0.id) ?? 0) }.max() ?? 0
    // The size allowance is generous, so the kept coins may be enough even if no other is free.
    if !orders.contains(where: \.takesRest) {
      let amount = Amount.sum([orders.total, displaced])
      inputs += coins.select(amount, outputs: orders.count, keeping: inputs) ?? []
    }
    let replacement = try chain.sign(
      Draft(
        orders: orders, inputs: inputs,
        change: latest.change.isEmpty ? changeAddress() : latest.change,
        feeRate: coins.feeRate, feeMax: settings.fees.feeMax, displacedFee: displaced))
    try record(replacement)
    guard try reported(payments).count == payments.count, try mayPay(orders) else { return }
    try broadcast(replacement)
  }

  /// Returns `kept`, plus a coin if that is needed to exclude all earlier versions. Such a coin descends from a
  /// transaction that conflicts with them, so no reorganisation can lead to two payments.
  private func anchored(
    _ kept: [Coin], among coins: [Coin], excluding versions: [SignedTransaction]
  ) throws -> [Coin] {
    let candidates = coins.filter { journal.state.transactions[$0.name.coinTransaction] != nil }
    for inputs in [kept] + candidates.map({ kept + [$0] })
    where versions.allSatisfy({ journal.state.excludes(inputs.map(\.name), $0) }) {
      return inputs
    }
    throw CustodyError(
      "the coins of its transaction are spent or gone, and no other coin can pay it safely yet; if this lasts, "
        + Finding.refundRemedy)
  }

  /// Returns a coin unless a mined transaction has spent it, or the transaction that created it is gone.
  func survivor(_ name: String) throws -> Coin? {
    try chain.coin(name, withMempool: false) ?? chain.coin(name, withMempool: true)
  }

  /// Returns whether all coins of an unmined transaction survive, so that it can still be mined.
  func isIntact(_ version: SignedTransaction) throws -> Bool {
    try version.inputs.allSatisfy { try survivor($0) != nil }
  }

  private func hasChildren(_ versions: [SignedTransaction]) -> Bool {
    !Set(journal.state.reservedInputs.map(\.coinTransaction)).isDisjoint(with: versions.map(\.id))
  }

  /// Returns whether a block that arrived during this round has one of the versions.
  func isMined(_ versions: [SignedTransaction]) throws -> Bool {
    try versions.contains { try chain.confirmations(of: $0.id) ?? 0 > 0 }
  }
}

extension [SignedTransaction] {
  /// The version to publish. Reconciling can add a replaced version to the journal after its replacement.
  var latest: SignedTransaction? { self.max { ($0.fee, $0.id) < ($1.fee, $1.id) } }
}
