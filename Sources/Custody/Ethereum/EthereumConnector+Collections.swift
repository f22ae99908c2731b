// EthereumConnector+Collections: moves deposits to the hot address.
//
// These transactions are not in the journal, because a repeated one only costs gas. They never use a nonce of the
// hot address, except in an evacuation, so they cannot delay withdrawals.
// Invariant: a collection has its address's first nonce that is not final, and at most its finalized balance, so it
// cannot take a deposit that Castle has yet to accept.

/// The ETH that an address lacks for the transaction with this nonce.
struct GasNeed {
  var address: EthereumAddress
  var nonce: Int64
  var amount: Wei
}

/// The progress of collections and of an evacuation.
struct OwnTransfers {
  /// The latest version of each sender's unmined nonces, and the latest block when the nonce was first sent.
  var unmined: [EthereumAddress: [Int64: (offer: GasOffer, since: Int64)]] = [:]
  /// The need that each of the gas address's nonces meets, until that nonce is final.
  var funded: [Int64: GasNeed] = [:]
  /// The addresses that need no more work until another block is final.
  var resting: Set<EthereumAddress> = []
  var restingHeight: Int64?
  /// The ETH that addresses lack for moving a token.
  var gasNeeded: [GasNeed] = []
  /// The latest block at the last collection, and that collection's findings.
  var lastRun: (height: Int64, findings: [Finding]) = (-1, [])
  /// The balances that an evacuation cannot move, or `nil` if there is no evacuation.
  var immovable: Set<String>?
  /// The unaudited addresses that an evacuation has emptied.
  var inspected: Set<EthereumAddress> = []
  /// The nonce with which an evacuation first tried to move each balance.
  var firstNonces: [String: Int64] = [:]
}

extension EthereumConnector {
  /// The addresses that are handled per block. Geth guarantees a sender 16 places in its pool.
  static let transfersMax = 16
  /// How often a transfer is mined without effect before it is given up, or waits for finality.
  static let attemptsMax: Int64 = 3

  func collect() throws {
    guard try !stop.isSet, !areKeysSuspect else { return }
    if transfers.lastRun.height == head.height {
      findings += transfers.lastRun.findings
      return
    }
    beginTransfers(isEvacuation: false)
    let earlier = findings.count
    var busy = transfers.resting.union(state.entries.values.flatMap(openDeposits).map(\.to))
    // Tokens go first, because they need the address's ETH. A frozen hot address could still receive them.
    let assets = (settings.tokens + [settings.ether]).filter {
      !isSuspended($0) && !state[keys.hot][$0.name].isFrozen
    }
    for asset in assets {
      let failed = failedAddresses(asset).union(failedAddresses(settings.ether))
      let due = holders(of: asset, from: asset.collectMin).filter {
        busy.insert($0).inserted && !failed.contains($0)
      }
      for address in due.prefix(Self.transfersMax) {
        try attempt("the collection from \(address)", .payment, subject: address.description) {
          let account = state[address]
          guard try node.nonce(of: address) <= account.nonce,
            try move(
              account[asset.name].held, of: asset, from: address, nonce: account.nonce, to: keys.hot
            )
          else { return rest(address) }
        }
      }
    }
    try attempt("the gas address") { try sendGas() }
    transfers.lastRun = (head.height, Array(findings[earlier...]))
  }

  func beginTransfers(isEvacuation: Bool) {
    transfers.gasNeeded = []
    if !isEvacuation { (transfers.firstNonces, transfers.inspected) = ([:], []) }
    guard
      transfers.restingHeight != state.position?.height
        || isEvacuation != (transfers.immovable != nil)
    else { return }
    (transfers.resting, transfers.restingHeight) = ([], state.position?.height)
    transfers.immovable = isEvacuation ? [] : nil
  }

  func rest(_ address: EthereumAddress) {
    transfers.resting.insert(address)
    transfers.unmined[address] = nil
  }

  /// Sends a balance, or asks for the gas to do so. ETH is sent less its fee.
  /// - Returns: false if the balance is not worth its fee.
  func move(
    _ balance: Wei, of asset: EthereumAsset, from sender: EthereumAddress, nonce: Int64,
    to recipient: EthereumAddress
  ) throws -> Bool {
    let gas = try gasLimit(moving: balance, of: asset, from: sender, to: recipient)
    forgetNonces(of: sender, below: nonce)
    let offer = try offer(gas: gas, from: sender, nonce: nonce)
    guard asset.isToken || balance > 2 * offer.cost else { return false }
    guard try isAffordable(gas: gas) else { return true }
    if asset.isToken, case let ether = try node.balance(of: sender, in: settings.ether),
      ether < offer.cost
    {
      // A delegated address can reject its gas, and an evacuation must not wait for that.
      if try node.hasCode(sender) {
        _ = try gasLimit(moving: 1, of: settings.ether, from: keys.gas, to: sender)
      }
      // The margin covers a rise of the base fee until the gas has arrived.
      transfers.gasNeeded.append(
        GasNeed(address: sender, nonce: nonce, amount: offer.cost * 5 / 4 - ether))
    } else {
      send(
        asset.isToken ? balance : balance - offer.cost, of: asset, from: sender, nonce: nonce,
        to: recipient, offer)
    }
    return true
  }

  /// Sends ETH from the gas address to the addresses in `transfers.gasNeeded`.
  func sendGas() throws {
    guard !transfers.gasNeeded.isEmpty else { return }
    let first = try node.nonce(of: keys.gas)
    var balance = try node.balance(of: keys.gas, in: settings.ether)
    forgetNonces(of: keys.gas, below: first)
    transfers.funded = transfers.funded.filter { $0.key >= state[keys.gas].nonce && $0.key < first }
    // Only a finalized block shows why the earlier payments have not helped.
    let due = transfers.gasNeeded.filter { need in
      transfers.funded.values.count { ($0.address, $0.nonce) == (need.address, need.nonce) }
        < Self.attemptsMax
    }
    var nonce = first
    for need in due.prefix(Self.transfersMax) {
      // The estimate of a larger payment would fail, and hide the cause.
      var isLacking = need.amount > balance || need.address == keys.gas
      try attempt("the gas for \(need.address)", .payment, subject: need.address.description) {
        guard !isLacking, let offer = try offer(meeting: need, nonce: nonce) else { return }
        balance -= need.amount + offer.cost
        isLacking = balance < 0
        guard !isLacking else { return }
        send(need.amount, of: settings.ether, from: keys.gas, nonce: nonce, to: need.address, offer)
        (transfers.funded[nonce], nonce) = (need, nonce + 1)
      }
      if isLacking {
        throw CustodyError("tokens cannot be moved; send \(settings.ether.name) to \(keys.gas)")
      }
    }
  }

  /// Returns the fees of a gas payment, or `nil` while they exceed `fee-max`.
  private func offer(meeting need: GasNeed, nonce: Int64) throws -> GasOffer? {
    let gas = try gasLimit(
      moving: need.amount, of: settings.ether, from: keys.gas, to: need.address)
    return try isAffordable(gas: gas) ? offer(gas: gas, from: keys.gas, nonce: nonce) : nil
  }

  private func forgetNonces(of sender: EthereumAddress, below nonce: Int64) {
    transfers.unmined[sender] = transfers.unmined[sender]?.filter { $0.key >= nonce }
  }

  private func offer(gas: Int64, from sender: EthereumAddress, nonce: Int64) throws -> GasOffer {
    let market = try market()
    guard let old = transfers.unmined[sender]?[nonce]?.offer else { return market.offer(gas: gas) }
    // An estimate varies a little between blocks.
    let fits = gas <= old.gas + old.gas / 20
    if fits, !market.isDue(old) { return old }
    return market.offer(gas: gas, replacing: old) ?? (fits ? old : market.offer(gas: gas))
  }

  private func send(
    _ amount: Wei, of asset: EthereumAsset, from sender: EthereumAddress, nonce: Int64,
    to recipient: EthereumAddress, _ offer: GasOffer
  ) {
    let transaction = sign(
      asset.call(paying: amount, to: recipient), as: sender, nonce: nonce, offer)
    let old = transfers.unmined[sender]?[nonce]
    let since = old?.since ?? head.height
    transfers.unmined[sender, default: [:]][nonce] = (offer, since)
    if old?.offer != offer {
      Log.info(
        "signed \(transaction.hash), which moves \(asset.text(amount)) from \(sender) to \(recipient)"
      )
    }
    broadcast(transaction)
    if head.height - since > Self.stuckBlocks {
      note(
        .failure, "stuck", part: "transfers",
        "the transfer of \(asset.name) from \(sender) is not mined after \(Self.stuckBlocks) blocks; see the "
          + "endpoint's answer in the log, and check fee-max and tip-min")
    }
  }
}
