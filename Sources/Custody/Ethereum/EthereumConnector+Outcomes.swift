// EthereumConnector+Outcomes: decides the outcome of a withdrawal whose nonce is final.
//
// A transaction is recognised by its nonce and its transfer, not by its hash, because any version can be mined, even
// one that Castle and the journal have lost.
// Invariants: a transaction confirms at most one withdrawal, and only if its receipt shows the exact amount; the
// connector never refunds a withdrawal that has a nonce.

extension EthereumConnector {
  /// Returns the transfer that pays an order, or `nil` if the chain cannot express it.
  func intent(of order: PaymentOrder, _ name: String) throws -> Intent? {
    let asset = try settings.asset(named: name)
    guard let recipient = EthereumAddress(order.transfer.address),
      order.transfer.amount.isMultiple(of: asset.step)
    else { return nil }
    return Intent(asset: name, to: recipient, amount: asset.wei(order.transfer.amount))
  }

  func isIntended(_ order: PaymentOrder, _ asset: String, by entry: ChainEntry) throws -> Bool {
    try intent(of: order, asset).map { $0 == entry.origin?.intent } ?? false
  }

  func signedReturn(of deposit: String) -> String? {
    let prefix = "return-\(deposit)-"
    let dismissed = Finding.id(.undebited, prefix)
    if let id = journal.state.accepted.first(where: { $0.hasPrefix(dismissed) }) {
      return prefix + id.dropFirst(dismissed.count)
    }
    return state.payments.values.filter { $0.id.hasPrefix(prefix) && mayBePaid($0) }.map(\.id).max()
  }

  /// Returns false once a final transaction has used the payment's nonce without paying it.
  func mayBePaid(_ payment: NoncePayment) -> Bool {
    guard let entry = hotEntries[payment.nonce] else { return true }
    return (try? isIntended(payment.order, payment.asset, by: entry)) != false
      && entry.delivered > 0
  }

  /// Settles the withdrawals that have this entry's nonce. Returns whether they need no more work.
  func settle(_ payments: [NoncePayment], by entry: ChainEntry) throws -> Bool {
    let candidates = try payments.filter(\.isWithdrawal).sorted { $0.id < $1.id }.map {
      (
        payment: $0,
        withdrawal: try work[$0.id] ?? known.closedWithdrawals[$0.id] ?? castle.withdrawal($0.id)
      )
    }
    // After restores, the journal can have another withdrawal for a nonce than Castle.
    let intended = try candidates.filter {
      try isIntended($0.payment.order, $0.payment.asset, by: entry)
    }
    let paid = (intended.first { $0.withdrawal?.output == $0.payment.nonce } ?? intended.first)?
      .payment
    let earlier = findings.count
    var isOpen = false
    for (payment, withdrawal) in candidates {
      try attempt(payment.order) {
        if payment == paid, entry.delivered > 0 {
          try confirm(payment, withdrawal, by: entry)
        } else if let withdrawal, payment.pays(withdrawal) {
          noteUnpaid(payment, withdrawal, by: entry)
        }
      }
      // A dismissal must not free an open withdrawal from its nonce.
      if let withdrawal, payment.pays(withdrawal), (work[payment.id] ?? withdrawal).isOpen {
        isOpen = true
      }
    }
    return !isOpen && findings[earlier...].allSatisfy(isAccepted)
  }

  private func confirm(_ payment: NoncePayment, _ withdrawal: Withdrawal?, by entry: ChainEntry)
    throws
  {
    let id = payment.id
    if let withdrawal, payment.pays(withdrawal), withdrawal.state == .confirmed,
      withdrawal.output == payment.nonce || withdrawal.transactions.contains(entry.id)
    {
      return
    }
    let current = try repeatIfLost(payment.order, of: payment.asset, withdrawal)
    if current != withdrawal { work[id] = current }
    var output = try entry.movements.first { $0.from == keys.hot }.map {
      try receipt(of: $0, in: entry)
    }
    output?.confirmations = 1
    if let problem = try missingDebit(
      payment.order, of: payment.asset, current, "\(payment.asset) was paid", payment: output)
    {
      return note(.undebited, id, "\(payment.name): \(problem)")
    }
    guard work[id] != nil else {
      let verb = withdrawal?.state == .sent ? "confirm" : "release"
      throw CustodyError(
        "\(entry.id) paid it, but another token has claimed it; run: exctl withdrawal \(verb) \(id)"
      )
    }
    guard try claim(id) else {
      throw CustodyError("it is paid, but cannot be claimed; switch withdrawals on")
    }
    try report(entry.id, for: payment)
    guard entry.delivered == entry.origin?.intent?.amount else {
      throw CustodyError(
        "another amount has arrived; settle the difference with account \(payment.order.account), and run 'exctl "
          + "withdrawal confirm \(id)'")
    }
    try castle.confirm(id, entry.id, output: payment.nonce)
    work[id]?.state = .confirmed
    Log.info("\(payment.name): paid by \(entry.id)")
  }

  private func noteUnpaid(_ payment: NoncePayment, _ withdrawal: Withdrawal, by entry: ChainEntry) {
    let (id, order) = (payment.id, payment.order)
    let problem =
      "\(payment.name): transaction \(entry.id) has used its nonce \(payment.nonce) without paying it"
    // An unknown transaction may turn out to have paid it.
    if withdrawal.isOpen, !areKeysSuspect {
      let verb = withdrawal.state == .requested ? "reject" : "fail"
      note(
        .reverted, id,
        "\(problem); check this in a block explorer, then run: exctl withdrawal \(verb) \(id)")
    } else if withdrawal.state == .confirmed, withdrawal.output == payment.nonce {
      note(
        .unpaid, id,
        "\(problem), but it is confirmed in Castle; unless another wallet has paid it, credit "
          + "\(Amount.text(order.debit)) \(payment.asset) to account \(order.account)"
      )
    }
  }

  /// Claims a withdrawal of the work list. Returns whether this connector has the claim.
  func claim(_ id: String) throws -> Bool {
    if work[id]?.state == .approved, let claimed = try castle.claim(id) { work[id] = claimed }
    return [.sending, .sent].contains(work[id]?.state)
  }

  /// Reports a version of a claimed withdrawal, unless Castle has it.
  func report(_ hash: String, for payment: NoncePayment) throws {
    guard let withdrawal = work[payment.id],
      withdrawal.state == .sending || withdrawal.output == payment.nonce
    else {
      throw CustodyError(
        "Castle has a transaction for it that the connector did not sign; find out who made it")
    }
    if withdrawal.transactions.contains(hash) { return }
    try castle.reportSent(
      payment.id, hash, output: payment.nonce, replacing: withdrawal.transactions.last)
    work[payment.id]?.transactions.append(hash)
    work[payment.id]?.state = .sent
    work[payment.id]?.output = payment.nonce
  }
}
