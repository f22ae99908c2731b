// BitcoinConnector+Sweeps: moves the exchange's own coins: sweeps, consolidations and the emergency evacuation.
//
// Invariant: these transactions pay only `cold-address` or the hot wallet's change addresses.
// Not here: following them until they are final (BitcoinConnector+Payments).

extension BitcoinConnector {
  /// An evacuation pays for confirmation in the next block.
  static let evacuationBlocks: Int64 = 1

  /// - Parameter unfunded: the amount to leave for withdrawals, in addition to `hot-target`.
  func startSweep(leaving unfunded: Units) throws {
    guard let cold = settings.cold, gauges.hotBalance() ?? 0 > cold.hotMax,
      !journal.state.open.contains(where: \.order.isSweep)
    else { return }
    let (balance, coins) = (try chain.balance(.hot, evicted: []) - unfunded, try spendableCoins())
    guard balance > cold.hotMax else { return }
    let capacity = coins.capacity(outputs: 1)
    let transfer = Transfer(address: cold.address, amount: min(balance - cold.hotTarget, capacity))
    // Coins that are not spendable yet are swept later, rather than in many small transactions.
    let isFull = coins.coins.count > coins.inputsMax(outputs: 1)
    guard isFull || 2 * transfer.amount >= cold.hotMax - cold.hotTarget else { return }
    let order = PaymentOrder(id: PaymentOrder.sweepPrefix, transfer: transfer)
    try start(order, sign([order], from: coins))
  }

  /// Merges the smallest coins while fees are low, so that later payments need fewer inputs.
  func startConsolidation() throws {
    guard settings.coinsMax > 0, consolidationBlock != tip.hash,
      settings.fees.rate(estimate: current.estimate) <= settings.consolidationRate,
      !journal.state.open.contains(where: \.order.isConsolidation)
    else { return }
    let coins = try spendableCoins()
    let count = min(coins.coins.count - Int(settings.coinsMax) / 2, coins.inputsMax(outputs: 1))
    if coins.coins.count > settings.coinsMax, count > 1 {
      try start(
        PaymentOrder(id: PaymentOrder.consolidationPrefix, transfer: .marker),
        spending: Array(coins.coins.suffix(count)), change: changeAddress(), feeRate: coins.feeRate)
    }
    consolidationBlock = tip.hash
  }

  /// Sends every coin of the hot wallet to the cold address, including those of payments that are not broadcast.
  func evacuate() throws {
    _ = try stop.isEvacuating(to: settings.coldAddress)
    guard let cold = settings.cold else { return }
    try beginPayments(blocks: Self.evacuationBlocks)
    try publishAll(journal.state.open.filter { try $0.order.isSweep && !status(of: $0).isMined })
    guard current.canSign else { return }
    try releaseForgottenCoins()
    let reserved = journal.state.reservedInputs
    let all =
      try (chain.coins() + chain.inputs(of: chain.evicted(at: tip), .hot)).filter {
        !reserved.contains($0.name)
      } + reserved.compactMap { try chain.coin($0, withMempool: true) }
    let selection = settings.fees.evacuation(of: all, estimate: current.estimate)
    for inputs in selection.batches {
      try attempt("the evacuation") {
        let rest = Transfer(address: cold.address, amount: 0)
        try start(
          PaymentOrder(id: PaymentOrder.sweepPrefix, transfer: rest), spending: inputs,
          change: cold.address, feeRate: selection.feeRate)
      }
    }
  }

  private func start(_ order: PaymentOrder, spending inputs: [Coin], change: String, feeRate: Int64)
    throws
  {
    let draft = Draft(
      orders: [order], inputs: inputs, change: change, feeRate: feeRate,
      feeMax: settings.fees.feeMax)
    try start(order, chain.sign(draft))
  }

  /// Completes the order's id with that of its first transaction, records both, and publishes the transaction.
  private func start(_ prefixed: PaymentOrder, _ signed: SignedTransaction) throws {
    var (order, transaction) = (prefixed, signed)
    order.id += signed.id
    transaction.outputs = [order.id: signed.outputs[prefixed.id] ?? 0]
    try journal.append(.opened(order))
    // The same coins and fee give the same transaction as an attempt that was given up.
    if journal.state.transactions[signed.id] == nil { try record(transaction) }
    try publish(journal.state.payments(of: signed.id))
  }
}

extension BitcoinChain {
  /// Returns the hot wallet's evicted spends, without reading its history.
  func evicted(at tip: ChainTip) throws -> [Spend] {
    try activity(.hot, since: tip.hash, depth: 1).evicted
  }
}

extension FeePolicy {
  /// Divides coins into the inputs of transactions. Omits the coins that are too small to be worth sending.
  func evacuation(of coins: [Coin], estimate: Int64) -> (batches: [[Coin]], feeRate: Int64) {
    let selection = CoinSelection(coins, feeRate: rate(estimate: estimate), feeMax: feeMax)
    let count = selection.inputsMax(outputs: 1)
    // An unconfirmed coin goes alone, because its parent would delay the others or exceed the node's ancestor limit.
    let confirmed = selection.coins.filter { $0.confirmations > 0 }
    let batches =
      stride(from: 0, to: confirmed.count, by: count).map { Array(confirmed[$0...].prefix(count)) }
      + selection.coins.filter { $0.confirmations == 0 }.map { [$0] }
    let isWorthSending = { (batch: [Coin]) in
      CoinSelection(batch, feeRate: selection.feeRate, feeMax: feeMax).capacity(outputs: 1)
        >= Coin.amountMin
    }
    return (batches.filter(isWorthSending), selection.feeRate)
  }
}
