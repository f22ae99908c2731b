// Connector+Holdings: books network fees, and reports the wallets' holdings.
//
// Invariant: a coin is counted exactly once. Until a network fee is booked, or a transfer between
// the exchange's wallets is mined, it counts towards the wallet that pays it.

import Remote

/// One wallet's report to Castle.
struct Holding: Equatable {
  var wallet: Wallet
  var amount: Int64
  /// The withdrawals that have left the wallet but are not confirmed in Castle.
  var inFlight: Int64 = 0
}

extension Connector {
  /// Castle raises an alert if holdings are not reported regularly.
  private static let holdingsSeconds = 60.0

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
      if try attempt("the fee of \(id)", .fee, subject: id, { try castle.bookFee(spend) }) {
        bookedFees.insert(id)
      } else if !journal.state.isAccepted(.fee, id) {
        isComplete = false
      }
    }
    return isComplete
  }

  func reportHoldings(_ snapshot: Snapshot, refills: [Spend]) throws {
    gauges.balances = snapshot.balances
    gauges.height = snapshot.tip.height
    let holdings = Self.holdings(snapshot, refills: refills, journal.state, bookedFees: bookedFees)
    let now = HTTPClientRequest.now()
    if let last = reportedHoldings, last.holdings == holdings, last.height == snapshot.tip.height,
      now - last.time < Self.holdingsSeconds
    {
      return
    }
    // A failure can leave one wallet reported, so the earlier report no longer describes Castle.
    reportedHoldings = nil
    for holding in holdings { try castle.report(holding, height: snapshot.tip.height) }
    reportedHoldings = (holdings, snapshot.tip.height, now)
  }

  static func holdings(
    _ snapshot: Snapshot, refills: [Spend], _ state: JournalState, bookedFees: Set<String>
  ) -> [Holding] {
    var hot = Holding(wallet: .hot, amount: snapshot.balances[.hot] ?? 0)
    for spend in snapshot.hot.spends {
      if !bookedFees.contains(spend.transaction) { hot.amount += spend.fee }
      for order in state.payments(of: spend.transaction).map(\.order) {
        if order.isSweep, spend.confirmations == 0 { hot.amount += spend.total }
        if !order.isInternal, state.openIDs.contains(order.id) {
          hot.inFlight += order.transfer.amount
        }
      }
    }
    guard var cold = snapshot.balances[.cold] else { return [hot] }
    for refill in refills {
      if !bookedFees.contains(refill.transaction) { cold += refill.fee }
      if refill.confirmations == 0 { cold += refill.total }
    }
    return [hot, Holding(wallet: .cold, amount: cold)]
  }
}
