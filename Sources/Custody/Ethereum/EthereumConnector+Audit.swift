// EthereumConnector+Audit: compares the balances that the blocks imply with the chain's state, and reports holdings.
//
// The blocks show neither ETH that a contract sends, nor tokens that their issuer freezes or destroys.
// Invariant: holdings are reported only for a block whose audit is complete.

import Remote

/// The addresses to audit at one finalized block.
struct AuditPlan {
  var height: Int64 = -1
  /// The last one is next.
  var due: [EthereumAddress] = []
  /// Whether the audit of the previous block was not completed.
  var isLate = false
  /// The rotation starts anywhere, so that frequent restarts still reach every address.
  var cursor = Int.random(in: 0..<1 << 30)
}

extension EthereumConnector {
  private static let rotationSize = 100
  private static let largestCount = 20
  /// A long audit must not delay payments.
  private static let auditSecondsMax = 20.0

  /// Continues the audit of the last block read. Returns whether it is complete.
  func audit() throws -> Bool {
    guard let block = state.position else { return false }
    if auditPlan.height != block.height { planAudit(at: block.height) }
    let start = HTTPClientRequest.now()
    while let address = auditPlan.due.last, HTTPClientRequest.now() - start < Self.auditSecondsMax {
      try audit(address, at: block)
      auditPlan.due.removeLast()
    }
    if auditPlan.isLate, !auditPlan.due.isEmpty {
      note(
        .failure, "backlog",
        "the audit is behind, so holdings are not reported; wait, or use a faster endpoint")
    }
    return auditPlan.due.isEmpty
  }

  private func planAudit(at height: Int64) {
    var due = Set(auditPlan.due)
    auditPlan.isLate = !due.isEmpty
    for _ in 0..<min(Self.rotationSize, state.addressCount) where !auditPlan.isLate {
      auditPlan.cursor = (auditPlan.cursor + 1) % state.addressCount
      due.insert(keys.deposits[auditPlan.cursor])
    }
    for (address, account) in state.accounts
    where account.needsAudit
      || account.balances.values.contains(where: { $0.isFrozen || $0.missing > 0 })
    {
      due.insert(address)
    }
    for token in settings.tokens {
      due.formUnion(holders(of: token, from: 1).prefix(Self.largestCount))
    }
    auditPlan.due =
      Array(due.filter(keys.isDeposit)) + [settings.cold, keys.gas, keys.hot].compactMap { $0 }
    auditPlan.height = height
  }

  /// Returns the deposit addresses that hold at least `minimum`, the largest first.
  func holders(of asset: EthereumAsset, from minimum: Wei) -> [EthereumAddress] {
    let balances = state.accounts.lazy.map { (address: $0.key, held: $0.value[asset.name].held) }
    let found = balances.filter { [keys] in $0.held >= minimum && keys.isDeposit($0.address) }
    return found.sorted { $0.held > $1.held }.map(\.address)
  }

  private func audit(_ address: EthereumAddress, at block: BlockID) throws {
    var (account, entries) = (state[address], [ChainEntry]())
    if address == keys.hot || address == keys.gas { try checkHistory(of: address, at: block) }
    for asset in settings.assets
    where !asset.isToken || account.needsAudit || !keys.isDeposit(address)
      || account.balances[asset.name] != nil
    {
      let found = try endpoints.agreed(
        on: "the \(asset.name) on \(address) at block \(block.height)"
      ) {
        try balance(of: address, in: asset, at: block, $0)
      }
      let (old, surplus) = (account[asset.name], found.amount - account[asset.name].amount)
      if surplus > 0, keys.isDeposit(address), !asset.isToken {
        // The ETH could otherwise be gas or a deposit from before `start-block`.
        try checkHistory(of: address, at: block)
        entries.append(
          contractDeposit(account.contractDeposits, of: surplus, to: address, &account))
      }
      account[asset.name] = found
      // The cold address can be a contract, whose payments the blocks do not show.
      if surplus < 0, address != settings.cold {
        account[asset.name] = Balance(
          amount: old.amount, missing: -surplus, isFrozen: found.isFrozen)
      }
      try findDifferences(of: address, asset, old: old, new: account[asset.name], at: block)
    }
    account.needsAudit = false
    guard account != state[address] else { return }
    try record(EthereumRecord(accounts: [address: account], entries: entries))
    if !entries.isEmpty { try settle(entries) }
  }

  private func balance(
    of address: EthereumAddress, in asset: EthereumAsset, at block: BlockID, _ endpoint: Endpoint
  ) throws -> Balance {
    func read() throws -> Wei { try endpoint.balance(of: address, in: asset, at: block) }
    guard asset.isToken else { return try Balance(amount: read()) }
    guard let amount = try endpoint.unlessReverted(read) else {
      let last = state[address][asset.name]
      return Balance(amount: last.amount - last.missing, isFrozen: last.amount > last.missing)
    }
    guard amount > 0 else { return Balance(amount: amount) }
    let transfer = asset.call(paying: amount, to: address == keys.gas ? keys.hot : keys.gas)
    return try Balance(
      amount: amount, isFrozen: !endpoint.allows(transfer, from: address, at: block))
  }

  /// Throws if the address has sent transactions that were not read.
  private func checkHistory(of address: EthereumAddress, at block: BlockID) throws {
    let nonce = try node.nonce(of: address, at: block)
    // A delegation (EIP-7702) also uses a nonce.
    guard nonce != state[address].nonce, try !findDelegation(of: address, at: block) else { return }
    throw CustodyError(
      "\(address) has sent \(nonce) transaction(s), but the blocks since start-block have \(state[address].nonce); "
        + "lower start-block, move the journal away, and run 'excustody reconcile'")
  }

  @discardableResult
  private func findDelegation(of address: EthereumAddress, at block: BlockID) throws -> Bool {
    guard try node.hasCode(address, at: block) else { return false }
    try keep(
      .delegated, address.description,
      "\(address) has code (EIP-7702), so its key is compromised; all payments stop; run 'excustody evacuate'"
    )
    return true
  }

  private func findDifferences(
    of address: EthereumAddress, _ asset: EthereumAsset, old: Balance, new: Balance,
    at block: BlockID
  ) throws {
    guard new != old else { return }
    // The block is in the id, so that a dismissal does not hide a later case.
    let (name, part) = (address.description, "\(asset.name):\(block.height)")
    for finding in journal.state.findings.values
    where finding.subject == name && finding.part.hasPrefix(asset.name + ":") {
      if (finding.kind == .frozen && !new.isFrozen)
        || (finding.kind == .shortfall && new.missing != old.missing)
      {
        try journal.append(.resolved(finding.id))
      }
    }
    if new.isFrozen, !old.isFrozen {
      try keep(
        .frozen, name, part: part,
        "the \(asset.name) on \(name) cannot move, and is not counted as held; ask the token's "
          + "issuer whether it has frozen the address or paused the token")
    }
    if new.missing > 0, new.missing != old.missing {
      try keep(
        .shortfall, name, part: part,
        "\(name) has \(asset.text(new.missing)) less than its transfers imply, which is not counted as held; look the "
          + "address up in a block explorer")
      try findDelegation(of: address, at: block)
    }
    if asset.isToken, new.amount > old.amount, keys.isDeposit(address) {
      try keep(
        .surplus, name, part: part,
        "\(name) has \(asset.text(new.amount - old.amount)) more than its transfers imply; if that was deposited before "
          + "the token was configured, credit it with 'exctl deposit'")
    }
  }

  private func heldOnDepositAddresses(_ asset: EthereumAsset) -> Wei {
    let balances = state.accounts.compactMap {
      keys.isDeposit($0.key) ? $0.value.balances[asset.name] : nil
    }
    // The pause of a whole token names no address, so the balances that were not audited are frozen too.
    let isPaused =
      state[keys.hot][asset.name].held == 0
      && balances.count(where: \.isFrozen) >= Self.largestCount
    return isPaused ? 0 : balances.map(\.held).sum
  }

  /// Reports all addresses with a key as the hot wallet. A payment counts until it is final, so none is in flight.
  func reportHoldings() throws {
    let listed = try castle.listedDeposits()
    let holdings = settings.assets.map { asset in
      func held(_ address: EthereumAddress?) -> Wei {
        address.map { state[$0][asset.name].held } ?? 0
      }
      let deposits = heldOnDepositAddresses(asset)
      var parts = ["hot": held(keys.hot), "gas": held(keys.gas), "deposits": deposits]
      let uncounted = unowed.values.filter { $0.asset == asset.name }.map {
        min($0.amount, held($0.to))
      }
      let hot = asset.units(max(0, parts.values.sum - uncounted.sum)) - (listed[asset.name] ?? 0)
      parts["cold"] = settings.cold.map(held)
      gauges.balances[asset.name] = parts.mapValues { asset.units($0) }
      // The cold wallet is always reported, because Castle would keep its last figure.
      return [
        Holding(wallet: .hot, amount: max(0, hot), address: "\(settings.chainID):\(keys.hot)"),
        Holding(
          wallet: .cold, amount: max(0, asset.units(held(settings.cold)) + min(0, hot)),
          address: settings.cold.map { "\(settings.chainID):\($0)" }),
      ]
    }
    let (height, now) = (auditPlan.height, HTTPClientRequest.now())
    if let last = reportedHoldings, (last.holdings, last.height) == (holdings, height),
      now - last.time < Holding.repeatSeconds
    {
      return
    }
    reportedHoldings = nil
    for (asset, wallets) in zip(settings.assets, holdings) {
      for holding in wallets { try castle.report(holding, of: asset.name, height: height) }
    }
    reportedHoldings = (holdings, height, now)
  }
}
