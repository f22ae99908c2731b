// EthereumConnector+Publishing: gets one transaction mined for each of the hot address's open nonces.
//
// Invariants: a withdrawal is signed only as Castle's work list has it, and broadcast only after Castle has its
// nonce; a sweep pays only the configured cold address. Any other nonce gets an empty payment, which cancels what
// was sent with it and lets the later ones through.

extension EthereumConnector {
  /// Castle records 33 versions. One place stays free for the one that is mined.
  private static let reportsMax = 31
  static let stuckBlocks: Int64 = 64

  var emptyPayment: Call { Call(to: keys.hot, input: memo) }

  /// Broadcasts the unmined nonces, and raises the fees of those that wait.
  /// - Parameter end: all nonces below it are used up, even if they have no payment.
  /// - Returns: whether any nonce is unmined.
  @discardableResult
  func publish(mined: Int64, upTo end: Int64 = 0) throws -> Bool {
    let open = openPayments.filter { $0.offer != nil || work[$0.id] != nil }
    let first = max(mined, finalNonce)
    let last = min(finalNonce + Self.window, max(end, open.map { $0.nonce + 1 }.max() ?? 0))
    for nonce in stride(from: first, to: last, by: 1) {
      let rivals = open.filter { $0.nonce == nonce }
      let payment = try choose(among: rivals, nonce: nonce)
      try attempt(payment.name, .payment, subject: payment.id) {
        try publish(
          payment, outbidding: rivals.compactMap(\.offer).max { $0.price < $1.price },
          isFirst: nonce == first)
      }
      guard nonce == first else { continue }
      gauges.overdueBlocks = max(0, head.height - payment.since)
      if head.height - payment.since > Self.stuckBlocks {
        note(
          .failure, "stuck",
          "\(payment.name) is not mined after \(Self.stuckBlocks) blocks, and later payments wait for it; see the "
            + "endpoint's answer in the log, and check fee-max and the \(settings.ether.name) on \(keys.hot)"
        )
      }
    }
    return first < last
  }

  private func choose(among rivals: [NoncePayment], nonce: Int64) throws -> NoncePayment {
    if let empty = rivals.first(where: \.isEmpty) { return empty }
    let wanted = try rivals.filter { payment in
      guard payment.isWithdrawal else {
        return payment.order.transfer.address == settings.cold?.description
      }
      return try !stop.isSet && work[payment.id].map(payment.pays) == true
    }
    let isShared = openPayments.count { $0.nonce == nonce } > 1
    if let payment = wanted.first(where: { !isShared || work[$0.id]?.output == nonce }),
      try !payment.isWithdrawal || claim(payment.id)
    {
      return payment
    }
    let order = PaymentOrder(id: NoncePayment.emptyPrefix + String(nonce), transfer: .marker)
    return NoncePayment(order: order, asset: settings.ether.name, nonce: nonce, since: head.height)
  }

  private func publish(_ old: NoncePayment, outbidding rival: GasOffer?, isFirst: Bool) throws {
    var (payment, call) = (old, emptyPayment)
    if !payment.isEmpty {
      guard let intent = try intent(of: payment.order, payment.asset) else {
        throw CustodyError("its address or amount is invalid; fail the withdrawal")
      }
      call = try settings.asset(named: intent.asset).call(paying: intent.amount, to: intent.to)
    }
    let market = try market()
    if let offer = payment.offer {
      // A later nonce may only be waiting for the first.
      if market.isDue(offer), isFirst || offer.price < market.baseFee {
        // A fork can raise the gas that a waiting payment needs. A failed estimate must not keep its fees low.
        let gas = max(offer.gas, (try? gasLimit(of: payment)) ?? 0)
        // More gas lowers the highest price, which must not keep later nonces waiting.
        let larger = market.isAffordable(gas: gas) ? market.offer(gas: gas, replacing: offer) : nil
        payment.offer = larger ?? market.offer(gas: offer.gas, replacing: offer) ?? offer
      }
    } else {
      // A payment that would revert must still use up its nonce.
      let gas = try gasLimit(of: payment) ?? gasMax()
      payment.offer =
        rival.flatMap { market.offer(gas: gas, replacing: $0) } ?? market.offer(gas: gas)
    }
    guard let offer = payment.offer else { return }
    let transaction = sign(call, as: keys.hot, nonce: payment.nonce, offer)
    if payment != old {
      try record(EthereumRecord(payments: [payment]))
      Log.info(
        "\(payment.name): signed \(transaction.hash) with a fee of up to \(settings.ether.text(offer.cost))"
      )
    }
    if payment.isWithdrawal {
      let isFull = work[payment.id].map {
        $0.output == payment.nonce && $0.transactions.count >= Self.reportsMax
      }
      if isFull != true { try report(transaction.hash, for: payment) }
      if try stop.isSet { return }
    }
    // A restart could pay again with another nonce if the journal lacked this one. See decision 0013.
    precondition(
      state.payments[payment.id]?.nonce == payment.nonce,
      "a payment's nonce must be in the journal before it is broadcast")
    broadcast(transaction)
  }

  /// Returns `nil` if the payment would revert.
  private func gasLimit(of payment: NoncePayment) throws -> Int64? {
    if payment.isEmpty { return try emptyGas() }
    return try intent(of: payment.order, payment.asset).flatMap {
      try gasLimit(for: $0, from: keys.hot)
    }
  }
}
