// BitcoinConnector+Withdrawals: claims withdrawals, and signs one transaction for each batch of them.
//
// The order is: sign, journal the intent, claim, journal the transaction. A signature that is not in the journal is
// never broadcast, and signing first keeps a withdrawal unclaimed while the wallet cannot pay it.
// Not here: everything after the first signature (BitcoinConnector+Payments), the exchange's own transfers
// (BitcoinConnector+Sweeps).

extension BitcoinConnector {
  /// A long work list must not delay deposits.
  private static let batchMax = 100
  /// A batch waits for at most this many rounds while it is still growing.
  private static let gatherRoundsMax = 6

  func makePayments() throws {
    try takeDismissals()
    try chain.reserve(journal.state.reservedInputs)
    let work = try castle.workList().map(respelled)
    try beginPayments(blocks: settings.fees.targetBlocks)
    current.work = Dictionary(work.map { ($0.id, $0) }) { first, _ in first }
    gauges.feeEstimate = current.estimate
    // Signed payments have the first choice of coins.
    try advanceSigned()
    gauges.unfundedWithdrawals = 0
    var unfunded: Units?
    if try current.canSign && !stop.isSet {
      try attempt("the withdrawals") {
        // This also reports the withdrawals that an old journal lacks, which can explain an unknown payment.
        let waiting = try unsigned(in: work)
        if !areKeysSuspect { unfunded = try startBatch(from: waiting) }
      }
    }
    if let unfunded {
      try attempt("the sweep") { try startSweep(leaving: unfunded) }
      try attempt("the consolidation") { try startConsolidation() }
    }
    let signed = journal.state.open.filter { !$0.versions.isEmpty }
    let heights = signed.filter { !$0.order.isConsolidation }.flatMap(journal.state.versions).map(
      \.height)
    gauges.openPayments = Int64(signed.count)
    gauges.overdueBlocks = heights.min().map { max(0, tip.height - $0 - needed) } ?? 0
  }

  /// Reads the fee estimate for confirmation within `blocks`, and whether the wallet can sign.
  func beginPayments(blocks: Int64) throws {
    current = PaymentRound(
      estimate: try chain.feeRate(blocks: blocks), canSign: try !chain.isLocked())
    if !current.canSign { note(.failure, "locked", settings.lockedMessage) }
  }

  /// Gives a withdrawal the journal's spelling of its address, if both have the same script.
  func respelled(_ withdrawal: Withdrawal) throws -> Withdrawal {
    let own = withdrawal.order.transfer.address
    guard let known = journal.state.payments[withdrawal.id]?.order.transfer.address, known != own,
      let script = try chain.script(of: known), try script == chain.script(of: own)
    else { return withdrawal }
    var respelled = withdrawal
    respelled.order.transfer.address = known
    return respelled
  }

  func signedReturn(of deposit: String) -> String? { journal.state.signedReturn(of: deposit)?.id }

  /// Returns the withdrawals that need their first transaction, the claimed ones first.
  private func unsigned(in work: [Withdrawal]) throws -> [Withdrawal] {
    let found = try work.filter { withdrawal in
      let payment = journal.state.payments[withdrawal.id]
      guard payment?.versions.isEmpty ?? true else { return false }
      return try attempt(withdrawal.order) {
        try checkOnlyReturn(withdrawal.order)
        if case .hold(let reason) = WithdrawalStep(withdrawal, payment) {
          throw CustodyError(reason)
        }
      }
    }
    let approved = found.filter { $0.state == .approved }
    // Withdrawals that cannot be claimed must not keep coins in the hot wallet.
    return try found.filter { $0.state != .approved }
      + (approved.isEmpty || castle.areWithdrawalsOpen() ? approved : [])
  }

  /// Signs and publishes one transaction for as many withdrawals as the coins can pay.
  /// - Returns: the sum of the withdrawals that wait for coins, or `nil` if others still wait for a batch.
  private func startBatch(from waiting: [Withdrawal]) throws -> Units? {
    guard !waiting.isEmpty else { return 0 }
    let coins = try spendableCoins()
    var (batch, total, unfunded): ([Withdrawal], Units, Int64) = ([], 0, 0)
    for withdrawal in waiting where batch.count < Self.batchMax {
      // Castle can stop a return at any time, which must not affect other payments.
      if let first = batch.first,
        [first, withdrawal].contains(where: { $0.order.returnedDeposit != nil })
      {
        continue
      }
      guard withdrawal.order.transfer.amount <= coins.capacity(outputs: batch.count + 1) - total
      else {
        unfunded += 1
        continue
      }
      batch.append(withdrawal)
      total += withdrawal.order.transfer.amount
    }
    gauges.unfundedWithdrawals = unfunded
    guard !isGrowing(batch) else { return nil }
    try pay(batch, from: coins)
    return batch.count + Int(unfunded) == waiting.count ? waiting.map(\.order).total - total : nil
  }

  /// Returns whether the batch should wait for another round, because withdrawals are still arriving.
  private func isGrowing(_ batch: [Withdrawal]) -> Bool {
    let ids = Set(batch.map(\.id))
    let waits =
      !ids.isSubset(of: gathered.ids) && gathered.rounds < Self.gatherRoundsMax
      && ids.count < Self.batchMax
    gathered = (ids, waits ? gathered.rounds + 1 : 0)
    return waits
  }

  private func pay(_ batch: [Withdrawal], from coins: CoinSelection) throws {
    guard !batch.isEmpty else { return }
    var (payable, transaction): (_, SignedTransaction?) = (batch, nil)
    do {
      transaction = try sign(batch.map(\.order), from: coins)
    } catch let error as CustodyError where !error.endsRound {
      payable = try batch.filter { try isPayable($0, from: coins) }
    }
    let claimed = try payable.filter { withdrawal in
      var isClaimed = false
      try attempt(withdrawal.order) { isClaimed = try claim(withdrawal) }
      return isClaimed
    }
    guard !claimed.isEmpty, try !stop.isSet else { return }
    if claimed != batch { transaction = nil }
    try record(transaction ?? sign(claimed.map(\.order), from: coins))
    try publish(claimed.compactMap { journal.state.payments[$0.id] })
  }

  /// Tries to sign a withdrawal alone, and refunds it if the chain can never carry it.
  private func isPayable(_ withdrawal: Withdrawal, from coins: CoinSelection) throws -> Bool {
    var isPayable = false
    try attempt(withdrawal.order) {
      do {
        _ = try sign([withdrawal.order], from: coins)
        isPayable = true
      } catch let error as CustodyError where error.kind == .unpayable {
        guard try claim(withdrawal) else { return }
        try castle.fail(withdrawal.id, note: error.description)
        Log.warning("withdrawal \(withdrawal.id) failed: \(error)")
        try close(withdrawal.id, paidBy: nil)
      }
    }
    return isPayable
  }

  /// Opens the withdrawal's payment, and claims it. After a restore, this reopens one that is already paid.
  /// - Returns: whether this connector has the claim.
  func claim(_ withdrawal: Withdrawal) throws -> Bool {
    let (id, transfer) = (withdrawal.id, withdrawal.order.transfer)
    if !journal.state.openIDs.contains(id) || journal.state.payments[id]?.order.transfer != transfer
    {
      guard let order = try castle.withdrawal(id).map(respelled)?.order, order.transfer == transfer
      else {
        throw CustodyError("Castle's lists disagree about this withdrawal")
      }
      try journal.append(.opened(order))
    }
    guard withdrawal.state == .approved else { return true }
    guard let claimed = try castle.claim(id).map(respelled), claimed.state != .approved else {
      return false
    }
    current.work[id] = claimed
    // A repeated claim can show a transaction that the work list did not have yet.
    return claimed.transactions.isEmpty
  }

  // MARK: Signing

  func sign(_ orders: [PaymentOrder], from coins: CoinSelection) throws -> SignedTransaction {
    guard let inputs = coins.select(orders.total, outputs: orders.count) else {
      throw CustodyError("the hot wallet has too few confirmed coins")
    }
    return try chain.sign(
      Draft(
        orders: orders, inputs: inputs, change: changeAddress(), feeRate: coins.feeRate,
        feeMax: settings.fees.feeMax))
  }

  /// Returns the same address until a transaction in the journal has it. A restored wallet finds its coins only if few
  /// unused keys lie between them.
  func changeAddress() throws -> String {
    if let change = journal.state.change, !change.isUsed { return change.address }
    let address = try chain.newChangeAddress()
    try journal.append(.change(address))
    return address
  }

  /// Returns the coins that no reorganisation within the network's confirmations can remove.
  func spendableCoins(feeRate: Int64? = nil) throws -> CoinSelection {
    let reserved = journal.state.reservedInputs
    let coins = try chain.coins().filter { coin in
      guard coin.confirmations > 0, !reserved.contains(coin.name) else { return false }
      // Change returns after a reorganisation, unless another version of its transaction takes its place.
      let payments = journal.state.payments(of: coin.name.coinTransaction)
      return coin.confirmations >= needed
        || (!payments.isEmpty && payments.allSatisfy { $0.versions.count == 1 })
    }
    return CoinSelection(
      coins, feeRate: feeRate ?? settings.fees.rate(estimate: current.estimate),
      feeMax: settings.fees.feeMax)
  }

  func record(_ signed: SignedTransaction) throws {
    var transaction = signed
    transaction.height = tip.height
    try journal.append(.signed(transaction))
    for order in journal.state.payments(of: transaction.id).map(\.order) {
      let amount =
        order.transfer.amount == 0
        ? "all of \(transaction.inputs.count) input(s)" : Amount.text(order.transfer.amount)
      let address = order.transfer == .marker ? transaction.change : order.transfer.address
      Log.info(
        "\(order.name): signed \(transaction.id), which pays \(amount) to \(address) with a fee of "
          + Amount.text(transaction.fee))
    }
    try chain.reserve(Set(transaction.inputs))
  }
}

extension [PaymentOrder] {
  var total: Units { Amount.sum(map(\.transfer.amount)) }
}

extension BitcoinSettings {
  var lockedMessage: String {
    "the wallet '\(hotWallet)' is locked, so nothing is paid; unlock it with walletpassphrase"
  }
}
