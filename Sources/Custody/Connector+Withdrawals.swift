// Connector+Withdrawals: pays withdrawals exactly once, and sweeps surplus coins to the cold wallet.
//
// The order is: journal the intent, claim, sign, journal, report, broadcast, confirm.
// Invariants: only transactions from the journal are broadcast; a withdrawal's transaction is
// broadcast only after Castle has accepted its report.
// Not here: the decisions (PaymentStatus, FeePolicy), network fees (Connector+Holdings).

extension Connector {
  /// A long work list must not delay deposits.
  private static let claimsPerRoundMax = 100
  /// Castle records at most 32 replacements of a transaction.
  private static let versionsMax = 32

  func makePayments() throws {
    try chain.reserve(reservedInputs)
    let work = try castle.workList()
    let estimate = try chain.feeRate(blocks: settings.fees.targetBlocks)
    gauges.feeEstimate = estimate
    var (claims, unfunded) = (0, 0)
    // The coins are listed again only after a payment may have spent some.
    var unspent: CoinSelection?
    // Claimed withdrawals have the first choice of coins.
    for withdrawal in work.filter({ $0.state != .approved })
      + work.filter({ $0.state == .approved })
    {
      try attempt(withdrawal.order.name, subject: withdrawal.id) {
        guard WithdrawalStep(withdrawal, journal.state.payments[withdrawal.id]) == .claimIfFunded
        else {
          unspent = nil
          return try advance(withdrawal, estimate: estimate)
        }
        guard claims < Self.claimsPerRoundMax else { return }
        let coins = try unspent ?? spendableCoins(estimate)
        unspent = coins
        guard withdrawal.order.transfer.amount <= coins.capacity else {
          unfunded += 1
          return
        }
        (claims, unspent) = (claims + 1, nil)
        try advance(withdrawal, estimate: estimate, coins: coins)
      }
    }
    if claims == 0, unfunded == 0 {
      try attempt("the sweep") { try startSweep(estimate: estimate) }
    }
    let listed = Set(work.map(\.id))
    for payment in journal.state.open where !listed.contains(payment.order.id) {
      try attempt(payment.order.name, subject: payment.order.id) {
        try payment.order.isSweep ? advance(sweep: payment, estimate: estimate) : watch(payment)
      }
    }
    let signed = journal.state.open.filter { !$0.versions.isEmpty }
    gauges.unfundedWithdrawals = Int64(unfunded)
    gauges.openPayments = Int64(signed.count)
    gauges.overdueBlocks = signed.map { max(0, tip.height - $0.firstHeight - needed) }.max() ?? 0
  }

  // MARK: Withdrawals

  /// - Parameter coins: the spendable coins, if the caller has just listed them.
  private func advance(_ withdrawal: Withdrawal, estimate: Int64, coins: CoinSelection? = nil)
    throws
  {
    let id = withdrawal.id
    try checkOnlyReturn(withdrawal.order)
    switch WithdrawalStep(withdrawal, journal.state.payments[id]) {
    case .hold(let reason): throw CustodyError(reason)
    case .claim, .claimIfFunded:
      try open(withdrawal)
      guard let claimed = try castle.claim(id), claimed.state != .approved else { return }
      try advance(claimed, estimate: estimate, coins: coins)
    case .sign:
      try open(withdrawal)
      do {
        let transaction = try chain.sign(
          withdrawal.order.transfer, from: coins ?? spendableCoins(estimate), replacing: nil)
        try record(transaction, for: id)
      } catch let error as CustodyError where error.kind == .unpayable {
        try castle.fail(id, note: error.description)
        Log.warning("withdrawal \(id) failed: \(error)")
        return try close(id, paidBy: nil)
      }
      try deliver(withdrawal, estimate: estimate)
    case .deliver:
      try open(withdrawal)
      try deliver(withdrawal, estimate: estimate)
    }
  }

  /// Opens the withdrawal's payment. After a restore, this reopens one that is already paid.
  private func open(_ withdrawal: Withdrawal) throws {
    let (id, transfer) = (withdrawal.id, withdrawal.order.transfer)
    if journal.state.openIDs.contains(id), journal.state.payments[id]?.order.transfer == transfer {
      return
    }
    guard let order = try castle.withdrawal(id)?.order, order.transfer == transfer else {
      throw CustodyError("Castle's lists disagree about this withdrawal")
    }
    try journal.append(.opened(order))
  }

  private func deliver(_ withdrawal: Withdrawal, estimate: Int64) throws {
    guard let payment = journal.state.payments[withdrawal.id] else { return }
    var known = withdrawal.transactions
    func report(_ version: SignedTransaction) throws {
      if known.contains(version.id) { return }
      try castle.reportSent(withdrawal.id, version, replacing: known.last)
      known.append(version.id)
    }
    for version in payment.versions { try report(version) }
    let status = try status(of: payment)
    switch status {
    case .unseen, .waiting: try publish(payment, status, estimate: estimate, report: report)
    case .mined(let version, let depth) where depth >= needed:
      try castle.confirm(withdrawal.id, version)
      try close(withdrawal.id, paidBy: version.id)
    case .conflicted(let depth) where depth >= needed:
      throw CustodyError(
        "another transaction has spent its coins; run 'excustody reconcile', and if that finds no "
          + "payment, refund it with 'exctl withdrawal fail'")
    case .mined, .conflicted: break
    }
  }

  /// Handles an open payment whose withdrawal an operator has closed or taken back.
  private func watch(_ payment: Payment) throws {
    let id = payment.order.id
    let withdrawal = try castle.withdrawal(id)
    let step = OrphanStep(
      payment, try status(of: payment), withdrawal, needed: needed,
      isAccepted: journal.state.accepted.contains(id))
    switch step {
    case .close(let transaction): try close(id, paidBy: transaction)
    case .broadcast:
      let reported = payment.versions.last { withdrawal?.transactions.contains($0.id) == true }
      if let reported { try chain.broadcast(reported) }
    case .alert:
      throw CustodyError(
        "the chain contradicts its state in Castle (\(withdrawal?.state.rawValue ?? "unknown")); "
          + "run 'excustody reconcile'")
    case .wait: break
    }
  }

  // MARK: Sweeps

  private func startSweep(estimate: Int64) throws {
    guard let cold = settings.cold, gauges.balances[.hot] ?? 0 > cold.hotMax,
      !journal.state.open.contains(where: \.order.isSweep)
    else { return }
    let (balance, coins) = (try chain.balance(.hot), try spendableCoins(estimate))
    let transfer = Transfer(
      address: cold.address, amount: min(balance - cold.hotTarget, coins.capacity))
    // Coins that are not spendable yet are swept later, rather than in many small transactions.
    guard balance > cold.hotMax, 2 * transfer.amount >= cold.hotMax - cold.hotTarget else { return }
    let transaction = try chain.sign(transfer, from: coins, replacing: nil)
    let order = PaymentOrder(id: PaymentOrder.sweepPrefix + transaction.id, transfer: transfer)
    try journal.append(.opened(order))
    try record(transaction, for: order.id)
  }

  private func advance(sweep: Payment, estimate: Int64) throws {
    let id = sweep.order.id
    guard !sweep.versions.isEmpty else { return try close(id, paidBy: nil) }
    let status = try status(of: sweep)
    switch status {
    case .unseen, .waiting: try publish(sweep, status, estimate: estimate) { _ in }
    case .mined(let version, let depth) where depth >= needed: try close(id, paidBy: version.id)
    case .conflicted(let depth) where depth >= needed: try close(id, paidBy: nil)
    case .mined, .conflicted: break
    }
  }

  // MARK: Transactions

  /// Broadcasts the latest version, and replaces it with a higher fee if it has waited too long.
  /// `report` must succeed before a replacement is broadcast.
  private func publish(
    _ payment: Payment, _ status: PaymentStatus, estimate: Int64,
    report: (SignedTransaction) throws -> Void
  ) throws {
    // Reconciling can add a replaced version to the journal after its replacement.
    guard let latest = payment.versions.max(by: { $0.fee < $1.fee }) else { return }
    // The node rejects a transaction whose fee has become too low, and a replacement cures that.
    let isBroadcast = try attempt(payment.order.name, subject: payment.order.id) {
      try chain.broadcast(latest)
    }
    let blocks = tip.height - payment.latestHeight
    guard status == .waiting || !isBroadcast, payment.versions.count < Self.versionsMax,
      let rate = settings.fees.bumpedRate(from: latest.feeRate, estimate: estimate, after: blocks)
    else { return }
    let replacement = try chain.sign(
      payment.order.transfer, from: spendableCoins(rate), replacing: latest)
    try record(replacement, for: payment.order.id)
    try report(replacement)
    try chain.broadcast(replacement)
  }

  private func record(_ transaction: SignedTransaction, for id: String) throws {
    try journal.append(.signed(id: id, transaction, height: tip.height))
    if let order = journal.state.payments[id]?.order {
      Log.info(
        "\(order.name): signed \(transaction.id), which pays \(Amount.text(order.transfer.amount)) "
          + "to \(order.transfer.address) with a fee of \(Amount.text(transaction.fee))")
    }
    try chain.reserve(Set(transaction.inputs))
  }

  private func close(_ id: String, paidBy transaction: String?) throws {
    guard let payment = journal.state.payments[id] else { return }
    try chain.release(payment.inputs)
    try journal.append(.closed(id: id, transaction: transaction))
    Log.info("\(payment.order.name): " + (transaction.map { "paid by \($0)" } ?? "not paid"))
  }

  func status(of payment: Payment) throws -> PaymentStatus {
    PaymentStatus(
      payment.versions, depths: try payment.versions.map { try chain.confirmations(of: $0.id) })
  }

  private var reservedInputs: Set<String> { Set(journal.state.open.flatMap(\.inputs)) }

  private func spendableCoins(_ estimate: Int64) throws -> CoinSelection {
    try chain.coins(
      CoinCriteria(
        feeRate: settings.fees.rate(estimate: estimate), confirmations: needed,
        reserved: reservedInputs, isOwn: { [journal] in journal.state.paymentIDs[$0] != nil }))
  }
}
