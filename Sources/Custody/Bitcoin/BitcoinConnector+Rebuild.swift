// BitcoinConnector+Rebuild: adds the addresses and transactions that a lost or outdated journal lacks.
//
// Invariant: an output is matched with a withdrawal by its script and amount, never by the text of an address.
// Not here: comparing the result with Castle (BitcoinConnector+Reconcile).

extension BitcoinConnector {
  /// Adds Castle's deposit addresses to the journal, and makes a restored wallet list the payments to them.
  func rebuildAddresses() throws {
    let new = try castle.allAddresses().filter { !journal.state.addresses.contains($0) }
    let all = try chain.unlistedAddresses() + journal.state.addressesInOrder + new
    let foreign = Set(try chain.listPayments(to: all))
    let owned = new.filter { !foreign.contains($0) }
    if !owned.isEmpty { try journal.append(.addresses(owned)) }
    guard let example = foreign.min() else { return }
    note(
      .addresses, settings.hotWallet, part: String(foreign.count),
      "the wallet '\(settings.hotWallet)' lacks \(foreign.count) deposit address(es), such as \(example); if it was "
        + "restored, \(Self.rescanRemedy(keys: journal.state.addresses.count + foreign.count))")
  }

  /// Adds the transactions that Castle or the wallet knows.
  func rebuildPayments(from withdrawals: [Withdrawal], _ spends: [Spend]) throws {
    // A replacement may conflict with its original only through an ancestor that the first pass adds later.
    let earlier = findings
    for _ in 0..<2 {
      findings = earlier
      for withdrawal in withdrawals {
        try attempt(withdrawal.order) {
          for id in withdrawal.transactions { try adopt(id, for: withdrawal.order) }
        }
      }
      let unpaid = try withdrawals.compactMap { withdrawal -> Payment? in
        guard withdrawal.state == .confirmed, let payment = journal.state.payments[withdrawal.id],
          case .conflicted = try status(of: payment)
        else { return nil }
        return payment
      }
      for spend in spends where !journal.state.unknownTransfers(of: spend).isEmpty {
        try attempt("transaction \(spend.transaction)", .payment, subject: spend.transaction) {
          try adopt(spend, unpaid: unpaid)
        }
      }
    }
  }

  /// Releases all reserved coins that no payment in the journal needs, such as those of payments that it has lost.
  func releaseForgottenCoins() throws {
    try chain.release(chain.reserved().subtracting(journal.state.reservedInputs))
  }

  /// Adds the mined versions of known payments, which can appear long after a restore. A higher fee than the connector
  /// pays is left to `findUnexplained`.
  func adoptMinedVersions(_ spends: [Spend]) throws {
    for spend in spends where spend.confirmations > 0 && spend.fee <= settings.fees.feeMax {
      guard !journal.state.unknownTransfers(of: spend).isEmpty,
        let record = try chain.recorded(spend.transaction)
      else { continue }
      try attempt("transaction \(spend.transaction)", .payment, subject: spend.transaction) {
        try adoptVersion(record.transaction)
      }
    }
  }

  /// Adds a transaction to the payments whose outputs it has, if it shares an input with one of their versions. The
  /// rest of a batch is not implied, because Castle may have lost some of its withdrawals and gained equal ones.
  private func adoptVersion(_ transaction: SignedTransaction) throws {
    let inputs = Set(transaction.inputs)
    let rivals = journal.state.transactions.values.filter {
      $0.id != transaction.id && !inputs.isDisjoint(with: $0.inputs)
    }
    for payment in rivals.flatMap({ journal.state.payments(of: $0.id) }) {
      try adopt(transaction.id, for: payment.order)
    }
  }

  /// Adds a spend that is another version of known payments, or that moves the exchange's own coins, unless its fee is
  /// higher than the connector pays.
  /// - Parameter unpaid: the debited payments that a reorganisation has undone. Castle lacks their replacements.
  private func adopt(_ spend: Spend, unpaid: [Payment]) throws {
    guard spend.fee <= settings.fees.feeMax, let record = try chain.recorded(spend.transaction)
    else { return }
    let (id, inputs) = (spend.transaction, record.transaction.inputs)
    try adoptVersion(record.transaction)
    for payment in unpaid
    where journal.state.versions(of: payment).allSatisfy({ journal.state.excludes(inputs, $0) }) {
      try adopt(id, for: payment.order)
    }
    guard journal.state.transactions[id] == nil, spend.transfers.count == 1,
      var transfer = spend.transfers.values.first
    else { return }
    if record.outputs.count == 1 { transfer.amount = 0 }
    // An evacuation must stop a standby too, so only an operator's reconciliation explains it.
    if castle.lease.isTakeover, record.outputs.count == 1, transfer != .marker { return }
    if let cold = settings.cold,
      try chain.script(of: transfer.address) == chain.script(of: cold.address)
    {
      try adopt(id, for: PaymentOrder(id: PaymentOrder.sweepPrefix + id, transfer: transfer))
    } else if try transfer == .marker || isOldConsolidation(transfer) {
      try adopt(
        id, for: PaymentOrder(id: PaymentOrder.consolidationPrefix + id, transfer: transfer))
    }
  }

  /// Release 0.4 merged coins into a single output, at a deposit address that Castle never got.
  private func isOldConsolidation(_ transfer: Transfer) throws -> Bool {
    try transfer.amount == 0 && !journal.state.addresses.contains(transfer.address)
      && chain.owns(transfer.address, .hot)
  }

  /// Records that an unassigned output of a transaction in the wallet pays `order`.
  /// - Returns: whether the journal now has the transaction as a version of that payment.
  @discardableResult
  func adopt(_ id: String, for order: PaymentOrder) throws -> Bool {
    let known = journal.state.transactions[id]?.outputs ?? [:]
    if known[order.id] != nil { return true }
    guard let record = try chain.recorded(id),
      let script = try chain.script(of: order.transfer.address)
    else {
      return false
    }
    let output = record.outputs.enumerated().first { index, output in
      output.script == script && (order.takesRest || output.amount == order.transfer.amount)
        && !known.values.contains(Int64(index))
    }
    guard let output else { return false }
    var transaction = record.transaction
    (transaction.outputs, transaction.height) = ([order.id: Int64(output.offset)], tip.height)
    try journal.state.checkConflicts(transaction)
    try journal.append(.opened(order))
    try journal.append(.signed(transaction))
    Log.info("\(order.name): added \(id) to the journal")
    return true
  }

  /// Returns whether a withdrawal was sent, but the journal has neither its current transaction nor a mined one.
  func isLost(_ withdrawal: Withdrawal) throws -> Bool {
    guard withdrawal.state == .sent else { return false }
    let payment = journal.state.payments[withdrawal.id]
    let isMined = try payment.map(status(of:))?.isMined == true
    return WithdrawalStep(withdrawal, payment, isMined: isMined) != .deliver
  }

  /// Names the open withdrawals that the unknown outputs of a transaction may have paid.
  func suggestAssignments(_ spends: [Spend], _ withdrawals: [Withdrawal]) throws {
    func scripted(_ transfer: Transfer) throws -> Transfer? {
      try chain.script(of: transfer.address).map { Transfer(address: $0, amount: transfer.amount) }
    }
    var unpaid: [Transfer: [String]] = [:]
    for withdrawal in withdrawals where withdrawal.isOpen {
      let isUnsigned = journal.state.payments[withdrawal.id]?.versions.isEmpty ?? true
      guard try isUnsigned || isLost(withdrawal) else { continue }
      if let transfer = try scripted(withdrawal.order.transfer) {
        unpaid[transfer, default: []].append(withdrawal.id)
      }
    }
    guard !unpaid.isEmpty else { return }
    for spend in spends {
      var left = unpaid
      let ids = try journal.state.unknownTransfers(of: spend).compactMap(scripted).compactMap {
        left[$0]?.popLast()
      }
      guard !ids.isEmpty else { continue }
      note(
        .match, spend.transaction,
        "transaction \(spend.transaction) matches \(ids.count) open withdrawal(s); if it paid them, pass "
          + ids.map { "--assign \($0)=\(spend.transaction)" }.joined(separator: " "))
    }
  }
}
