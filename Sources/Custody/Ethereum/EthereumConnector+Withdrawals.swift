// EthereumConnector+Withdrawals: gives each withdrawal and sweep its nonce.
//
// The order is: estimate, claim, journal. A withdrawal stays unclaimed while the hot address cannot pay it.
// Invariants: a withdrawal keeps one nonce for life; that nonce is within `window` of the finalized ones, which lets
// a reconciliation rule out every forgotten transaction.
// Not here: signing and broadcasting (EthereumConnector+Publishing).

extension EthereumConnector {
  /// The number of payments that can wait for finality. A later release must not fence fewer nonces.
  static let window: Int64 = 64

  /// The payments whose nonce is not final.
  var openPayments: [NoncePayment] { state.payments.values.filter { $0.nonce >= finalNonce } }

  func makePayments(_ list: [Withdrawal]) throws {
    defer { gauges.openPayments = Int64(openPayments.count) }
    (gauges.unfundedWithdrawals, gauges.overdueBlocks) = (0, 0)
    guard try !stop.isSet, !areKeysSuspect else { return }
    let waiting = try list.compactMap { work[$0.id] }.filter(needsNonce)
    let excess = settings.assets.filter { available($0) > $0.hotMax ?? .max }
    guard !waiting.isEmpty || !excess.isEmpty || !openPayments.isEmpty else { return }
    let mined = try node.nonce(of: keys.hot)
    var payable: [String: EthereumAsset] = [:]
    for asset in settings.assets
    where !isSuspended(asset) && waiting.contains(where: { $0.asset == asset.name }) {
      if try castle.areWithdrawalsOpen(of: asset.name) { payable[asset.name] = asset }
    }
    for withdrawal in waiting {
      guard let asset = payable[withdrawal.asset], let nonce = freeNonce(mined) else { continue }
      try attempt(withdrawal.order) { try start(withdrawal, asset, nonce: nonce) }
    }
    for asset in excess where !isSuspended(asset) && !failedAddresses(asset).contains(keys.hot) {
      let unpaid = waiting.filter { payable[$0.asset] == asset && state.payments[$0.id] == nil }
      guard let nonce = freeNonce(mined) else { break }
      try attempt("the sweep of \(asset.name)") {
        try startSweep(asset, leaving: asset.wei(unpaid.map(\.order).total), nonce: nonce)
      }
    }
    try publish(mined: mined)
  }

  private func needsNonce(_ withdrawal: Withdrawal) throws -> Bool {
    let payment = state.payments[withdrawal.id]
    guard withdrawal.isOpen, payment?.pays(withdrawal) != true else { return false }
    return try attempt(withdrawal.order) {
      guard payment == nil, !journal.state.isAccepted(.undebited, withdrawal.id) else {
        throw CustodyError(
          "the journal has a different payment with this id; reject or fail the withdrawal, and request it with a new id"
        )
      }
      guard withdrawal.state != .sent else {
        throw CustodyError("its transaction is not in the journal; run 'excustody reconcile'")
      }
      try checkOnlyReturn(withdrawal.order)
    }
  }

  /// Returns the lowest free nonce. There is none while an unknown transaction has it and is not final.
  private func freeNonce(_ mined: Int64) -> Int64? {
    let taken = Set(openPayments.map(\.nonce))
    return (finalNonce..<finalNonce + Self.window).first { !taken.contains($0) }.flatMap {
      $0 >= mined ? $0 : nil
    }
  }

  /// Returns the finalized balance less the open payments. Each of them, and the next one, reserves `fee-max`.
  private func available(_ asset: EthereumAsset) -> Wei {
    let open = openPayments
    let promised = asset.wei(open.filter { $0.asset == asset.name }.map(\.order).total)
    let fees = asset.isToken ? 0 : Wei(open.count + 1) * settings.feeMax
    return state[keys.hot][asset.name].held - promised - fees
  }

  private func start(_ withdrawal: Withdrawal, _ asset: EthereumAsset, nonce: Int64) throws {
    guard let intent = try intent(of: withdrawal.order, asset.name) else {
      return try refund(
        withdrawal, "the address is invalid, or the amount has more than \(asset.decimals) decimals"
      )
    }
    guard
      !([.zero, keys.hot, keys.gas, settings.cold] + settings.tokens.map(\.contract)).contains(
        intent.to)
    else {
      return try refund(
        withdrawal, "the address is a token's contract, the zero address or one of the exchange's")
    }
    if state[keys.hot][asset.name].isFrozen {
      note(
        .failure, "frozen", part: asset.name,
        "withdrawals wait because the hot address's \(asset.name) cannot move; ask the token's issuer"
      )
    }
    guard intent.amount <= available(asset), available(settings.ether) >= 0 else {
      gauges.unfundedWithdrawals? += 1
      let lacking =
        intent.amount > available(asset) ? asset.name : settings.ether.name + " for fees"
      if logged.insert(lacking).inserted {
        Log.warning(
          "\(withdrawal.order.name) waits for more \(lacking) on the hot address \(keys.hot)")
      }
      return
    }
    // This avoids an estimate for every waiting withdrawal in every round of a fee spike.
    guard try isAffordable(gas: plainGas()) else { return }
    guard let gas = try gasLimit(for: intent, from: keys.hot) else {
      if asset.isToken {
        throw CustodyError(
          "the token rejects the transfer, or needs more than gas-max; wait, or reject the withdrawal"
        )
      }
      for other in endpoints.dropFirst()
      where try gasLimit(for: intent, from: keys.hot, on: other) != nil {
        throw CustodyError(
          "the endpoints disagree about whether the recipient accepts it; check both")
      }
      return try refund(
        withdrawal, "the recipient rejects the payment, or needs more than \(gasMax()) gas")
    }
    guard try isAffordable(gas: gas), let order = try castle.withdrawal(withdrawal.id)?.order,
      try claimUnsent(withdrawal.id)
    else { return }
    try open(order, asset, nonce: nonce, gas: gas)
  }

  /// Sweeps the hot address down to midway between `hot-min` and `hot-max`.
  private func startSweep(_ asset: EthereumAsset, leaving unpaid: Wei, nonce: Int64) throws {
    let balance = available(asset) - unpaid
    guard let cold = settings.cold, let hotMax = asset.hotMax, balance > hotMax else { return }
    guard available(settings.ether) >= 0 else {
      throw CustodyError(
        "the hot address \(keys.hot) has too little \(settings.ether.name) for the fee; refill it")
    }
    let amount = asset.units(balance - (asset.hotMin + hotMax) / 2)
    let gas = try gasLimit(moving: asset.wei(amount), of: asset, from: keys.hot, to: cold)
    guard try isAffordable(gas: gas) else { return }
    let order = PaymentOrder(
      id: PaymentOrder.sweepPrefix + String(nonce),
      transfer: Transfer(address: cold.description, amount: amount))
    try open(order, asset, nonce: nonce, gas: gas)
  }

  private func open(_ order: PaymentOrder, _ asset: EthereumAsset, nonce: Int64, gas: Int64) throws
  {
    let payment = try NoncePayment(
      order: order, asset: asset.name, nonce: nonce, since: head.height,
      offer: market().offer(gas: gas))
    try record(EthereumRecord(payments: [payment]))
    Log.info(
      "\(order.name): nonce \(nonce) pays \(Amount.text(order.transfer.amount)) \(asset.name) to \(order.transfer.address)"
    )
  }

  private func refund(_ withdrawal: Withdrawal, _ reason: String) throws {
    guard try claimUnsent(withdrawal.id) else { return }
    try castle.fail(withdrawal.id, note: reason)
    Log.warning("withdrawal \(withdrawal.id) failed: \(reason)")
  }

  /// A repeated claim can show a transaction that the work list did not have yet.
  private func claimUnsent(_ id: String) throws -> Bool {
    try claim(id) && work[id]?.state == .sending
  }
}
