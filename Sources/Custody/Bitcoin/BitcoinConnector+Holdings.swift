// BitcoinConnector+Holdings: books network fees, and reports the wallets' holdings.
//
// Invariants: a coin is counted at most once; a customer's coin counts only while Castle counts it as owed; a coin that
// a final transaction has spent never counts. Until then, the fee of the exchange's own transaction counts towards the
// wallet that pays it, as does an unmined transfer between the wallets.

import Remote

/// One wallet's report to Castle.
struct Holding: Equatable {
  /// Castle raises an alert if holdings are not reported regularly.
  static let repeatSeconds = 60.0

  var wallet: Wallet
  var amount: Units
  /// The withdrawals that have left the wallet but are not confirmed in Castle.
  var inFlight: Units = 0
  /// The chain and the address, under which Castle counts a wallet once if several networks report it.
  var address: String?
}

extension BitcoinConnector {
  /// Returns the cold wallet's spends that pay the hot wallet, without any foreign outputs.
  func refills(in cold: Activity) throws -> [Spend] {
    try cold.spends.compactMap { spend in
      var refill = spend
      guard try spend.transfers.values.contains(where: { try chain.owns($0.address, .hot) }) else {
        return nil
      }
      refill.transfers = try spend.transfers.filter {
        try chain.owns($0.value.address, .hot) || chain.owns($0.value.address, .cold)
      }
      return refill
    }
  }

  /// Books the fees of final transactions. Returns whether all of them are booked.
  func bookFees(_ spends: [Spend]) throws -> Bool {
    bookedFees.formIntersection(spends.map(\.transaction))
    var isComplete = true
    for spend in spends where spend.confirmations >= needed && spend.fee > 0 {
      let id = spend.transaction
      if bookedFees.contains(id) { continue }
      try resolve(.staleFee, id)
      if try attempt(
        "the fee of \(id)", .fee, subject: id, { try castle.bookFee(spend.fee, of: id) })
      {
        bookedFees.insert(id)
      } else if !journal.state.isAccepted(.fee, id) {
        isComplete = false
      }
    }
    return isComplete
  }

  func reportHoldings(_ snapshot: Snapshot) throws {
    for (wallet, amount) in snapshot.balances {
      gauges.balances["", default: [:]][wallet.rawValue] = amount
    }
    gauges.height = snapshot.tip.height
    let holdings = holdings(snapshot, listed: try castle.listedDeposits()[settings.asset] ?? 0)
    let now = HTTPClientRequest.now()
    if let last = reportedHoldings, last.holdings == holdings, last.height == snapshot.tip.height,
      now - last.time < Holding.repeatSeconds
    {
      return
    }
    // A failure can leave one wallet reported, so the earlier report no longer describes Castle.
    reportedHoldings = nil
    for holding in holdings { try castle.report(holding, height: snapshot.tip.height) }
    reportedHoldings = (holdings, snapshot.tip.height, now)
  }

  /// - Parameter listed: the sum of the unassigned deposits, which Castle counts itself.
  func holdings(_ snapshot: Snapshot, listed: Units = 0) -> [Holding] {
    func pendingFee(_ spend: Spend) -> Units {
      spend.confirmations < needed && !bookedFees.contains(spend.transaction) ? spend.fee : 0
    }
    var (held, inFlight) = (
      [snapshot.balances[.hot] ?? 0, -unowed(in: snapshot.hot), -listed], [Units]()
    )
    for spend in snapshot.hot.spends {
      let orders = journal.state.payments(of: spend.transaction).map(\.order)
      if !orders.isEmpty { held.append(pendingFee(spend)) }
      for order in orders {
        if order.isSweep, spend.confirmations == 0 { held.append(spend.total) }
        if !order.isInternal, journal.state.openIDs.contains(order.id) {
          inFlight.append(order.transfer.amount)
        }
      }
    }
    var hot = Holding(wallet: .hot, amount: Amount.sum(held), inFlight: Amount.sum(inFlight))
    // A sweep may have taken the coins that do not count.
    let swept = max(0, -hot.amount)
    hot.amount += swept
    guard var cold = snapshot.balances[.cold] else { return [hot] }
    for refill in snapshot.refills {
      cold = Amount.sum([cold, pendingFee(refill), refill.confirmations == 0 ? refill.total : 0])
    }
    let address = settings.cold.map { "\(settings.chain):\($0.address)" }
    return [hot, Holding(wallet: .cold, amount: max(0, cold - swept), address: address)]
  }

  /// Returns the sum of the deposits that the wallets' balances include, but that Castle does not count: those that
  /// lack confirmations, and those whose report it rejects.
  private func unowed(in hot: Activity) -> Units {
    // The balance includes the unmined outputs of the wallet's own transactions.
    let own = Set(hot.spends.map(\.transaction))
    let waiting = hot.receipts.filter { receipt in
      guard receipt.confirmations ?? 0 > 0 || own.contains(receipt.transaction),
        let report = reported[receipt.key]
      else { return false }
      switch report.outcome {
      case .pending: return report.confirmations ?? 0 < needed
      case .rejected: return !journal.state.isAccepted(.deposit, receipt.transaction)
      case .unassigned:
        // Its item or its finding has the amount.
        return hasFinding(ownerless: receipt)
          ? receipt.confirmations == 0 : report.confirmations ?? 0 < needed
      case .settled: return false
      }
    }
    return Amount.sum(waiting.map(\.transfer.amount) + journal.state.findings.values.map(\.unowed))
  }
}
