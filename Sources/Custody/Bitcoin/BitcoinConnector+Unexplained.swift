// BitcoinConnector+Unexplained: finds wallet entries and booked fees that the journal does not explain.

extension BitcoinConnector {
  /// Whether a thief or another copy of the exchange may have the keys. That copy may have paid any open withdrawal.
  var areKeysSuspect: Bool { journal.state.findings.values.contains { $0.kind == .unknownPayment } }

  /// Whether these orders may be signed and broadcast. An evacuation pays only the cold address.
  func mayPay(_ orders: [PaymentOrder]) throws -> Bool {
    try stop.isSet ? orders.allSatisfy(\.isSweep) : !areKeysSuspect
  }

  /// Keeps a finding for each wallet entry that is unreadable, or that spends the hot wallet's coins without a payment.
  func findUnexplained(in snapshot: Snapshot) throws {
    for (wallet, activity) in [(Wallet.hot, snapshot.hot), (.cold, snapshot.cold)] {
      for (id, problem) in Dictionary(activity.unreadable, uniquingKeysWith: { first, _ in first })
      {
        try keep(
          .unreadable, id, part: wallet.rawValue,
          "the \(wallet) wallet's entry for transaction \(id) cannot be read (\(problem)); look it up with "
            + "gettransaction, and book any deposit or payment in it by hand")
      }
    }
    // The journal's own transactions are checked when their payments close.
    for spend in snapshot.hot.conflicted + snapshot.cold.conflicted
    where -spend.confirmations >= needed && journal.state.transactions[spend.transaction] == nil {
      try findStaleFee(spend.transaction, spend.fee)
    }
    for spend in snapshot.hot.possibleSpends {
      let (id, unknown) = (spend.transaction, journal.state.unknownTransfers(of: spend))
      guard !unknown.isEmpty else {
        try resolve(.unknownPayment, id)
        continue
      }
      let outputs =
        unknown.prefix(3).map {
          $0 == .marker ? "only its fee" : "\(Amount.text($0.amount)) to \($0.address)"
        }.joined(separator: ", ")
        + (unknown.count > 3 ? " and \(unknown.count - 3) more" : "")
      let isEvicted = snapshot.hot.evicted.contains(spend)
      try keep(
        .unknownPayment, id,
        "transaction \(id) paid \(outputs) from the hot wallet, but is not in the journal; find out who made it"
          + (isEvicted ? " (it left the mempool, but can still be mined)" : "")
          + "; all payments stop until this is settled")
    }
    for spend in snapshot.hot.possibleSpends + snapshot.hot.conflicted {
      try listUnknownOutputs(of: spend)
    }
  }

  private func listUnknownOutputs(of spend: Spend) throws {
    let known = journal.state.transactions[spend.transaction].map { Set($0.outputs.values) } ?? []
    for (output, transfer) in spend.transfers.sorted(by: { $0.key < $1.key })
    where transfer.amount > 0 {
      var payment = Receipt(transaction: spend.transaction, output: output, transfer: transfer)
      let isUnknown = spend.confirmations >= needed && !known.contains(output)
      // These coins have not left the wallets.
      if isUnknown,
        try chain.owns(transfer.address, .hot)
          || settings.cold != nil && chain.owns(transfer.address, .cold)
      {
        continue
      }
      payment.confirmations = isUnknown ? spend.confirmations : nil
      try list(payment: payment, of: settings.asset, finding: (.unknownPayment, spend.transaction))
    }
  }

  /// Keeps a finding if Castle has booked the fee of a transaction that is not on the chain.
  func findStaleFee(_ transaction: String, _ fee: Units) throws {
    guard current.checkedFees.insert(transaction).inserted, try castle.isFeeBooked(transaction)
    else { return }
    try keep(.staleFee, transaction, Self.staleFeeText(transaction, fee))
  }

  static func staleFeeText(_ transaction: String, _ fee: Units) -> String {
    "the network fee of \(transaction) is booked, but a reorganisation has removed that transaction; credit "
      + "\(Amount.text(fee)) to account 2 with 'exctl deposit'"
  }
}
