// EthereumConnector+Gas: asks the endpoint for the gas that each kind of transaction needs.
//
// Invariant: every amount of gas comes from an estimate, because forks change the schedule.
// Not here: prices (GasMarket).

/// The endpoint's answers that hold for the latest block.
struct BlockQuotes {
  var tip: Wei?
  var plainGas: Int64?
  /// Whether each token can leave an address that is about to receive it.
  var canSend: [String: [EthereumAddress: Bool]] = [:]
}

extension EthereumConnector {
  /// The default of `gas-max`, in calls that run no code.
  private static let plainCallsMax: Int64 = 15

  func market() throws -> GasMarket {
    let suggested = try quotes.tip ?? node.suggestedTip()
    quotes.tip = suggested
    return GasMarket(
      height: head.height, baseFee: Wei(head.baseFee), tip: max(suggested, settings.tipMin),
      tipMin: settings.tipMin, feeMax: settings.feeMax)
  }

  /// Returns whether `fee-max` allows a transaction at the present price, and otherwise notes a finding.
  func isAffordable(gas: Int64) throws -> Bool {
    if try market().isAffordable(gas: gas) { return true }
    note(
      .failure, "fee-max",
      "transactions wait because their fee would exceed fee-max; wait, or raise it")
    return false
  }

  /// Returns the gas of a call that neither pays nor runs code. No transfer needs less.
  func plainGas() throws -> Int64 {
    let gas = try quotes.plainGas ?? plainGas(on: node)
    quotes.plainGas = gas
    return gas
  }

  private func plainGas(on endpoint: Endpoint) throws -> Int64 {
    guard let gas = try endpoint.estimate(Call(to: .unused()), from: keys.hot),
      gas <= EthereumSettings.gasCeiling / Self.plainCallsMax
    else {
      throw CustodyError(
        "\(endpoint.url) has no valid estimate for a call that runs no code; check the endpoint")
    }
    return gas
  }

  func gasMax(on other: Endpoint? = nil) throws -> Int64 {
    try settings.gasMax ?? Self.plainCallsMax * (other.map(plainGas) ?? plainGas())
  }

  /// Returns the gas limit for a transfer, or `nil` if it would fail or runs code that needs more than `gas-max`.
  func gasLimit(for intent: Intent, from sender: EthereumAddress, on other: Endpoint? = nil) throws
    -> Int64?
  {
    let (asset, endpoint) = (try settings.asset(named: intent.asset), other ?? node)
    let call = asset.call(paying: intent.amount, to: intent.to)
    guard let estimate = try endpoint.estimate(call, from: sender),
      try estimate <= gasMax(on: other) || !endpoint.hasCode(call.to)
    else { return nil }
    guard estimate <= EthereumSettings.gasCeiling else {
      throw CustodyError(
        "\(endpoint.url) estimates \(estimate) gas for a plain payment; check the endpoint")
    }
    guard asset.isToken else { return Self.withMargin(estimate) }
    guard try endpoint.allows(call, from: sender) else { return nil }
    // If the recipient empties its balance meanwhile, the transfer pays for new storage.
    let worst = try endpoint.estimate(
      asset.call(paying: intent.amount, to: .unused()), from: sender)
    return try Self.withMargin(max(estimate, min(worst ?? 0, gasMax())))
  }

  /// Returns the gas limit for moving the exchange's own funds. Throws if they should stay where they are.
  func gasLimit(
    moving amount: Wei, of asset: EthereumAsset, from sender: EthereumAddress,
    to recipient: EthereumAddress
  ) throws -> Int64 {
    let transfer = "the transfer of \(asset.name) from \(sender) to \(recipient)"
    guard
      let gas = try gasLimit(
        for: Intent(asset: asset.name, to: recipient, amount: amount), from: sender)
    else {
      throw CustodyError(
        "\(transfer) would fail, or needs more than gas-max; check whether one of them is frozen",
        .unpayable)
    }
    if asset.isToken, try !canSend(asset, from: recipient, comparedWith: sender) {
      throw CustodyError(
        "\(transfer) is not made, because the recipient is frozen; ask the token's issuer",
        .unpayable)
    }
    return gas
  }

  /// Returns the gas limit of an empty payment. It must use up its nonce even if the hot address is delegated.
  func emptyGas() throws -> Int64 {
    try Self.withMargin(min(node.estimate(emptyPayment, from: keys.hot) ?? .max, 2 * plainGas()))
  }

  /// Returns whether an address could send a token on. USDT lets a blacklisted address receive.
  private func canSend(
    _ token: EthereumAsset, from address: EthereumAddress, comparedWith other: EthereumAddress
  ) throws -> Bool {
    if let known = quotes.canSend[token.name]?[address] { return known }
    let amount = try min(1, node.balance(of: address, in: token))
    let call = token.call(paying: amount, to: other)
    // Some tokens reject every transfer of 0.
    let result =
      try node.allows(call, from: address) || (amount == 0 && !node.allows(call, from: other))
    quotes.canSend[token.name, default: [:]][address] = result
    return result
  }

  private static func withMargin(_ estimate: Int64) -> Int64 { estimate + estimate / 4 }
}

extension EthereumAddress {
  /// Returns an address without a balance or code. A fixed one could be given either.
  fileprivate static func unused() -> EthereumAddress {
    EthereumAddress(last20: (0..<20).map { _ in UInt8.random(in: 1 ... .max) })
  }
}
