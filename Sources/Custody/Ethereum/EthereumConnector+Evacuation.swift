// EthereumConnector+Evacuation: moves all funds to the cold address in an emergency.
//
// It uses the latest balances, because waiting for finality would help a thief. The hot address goes first, tokens
// go before ETH, and the gas address goes last.

extension EthereumConnector {
  /// The outcome of an evacuation that has left nothing behind.
  static let evacuated = "complete"

  func evacuate() throws {
    guard try stop.isEvacuating(to: settings.coldAddress), let cold = settings.cold else { return }
    beginTransfers(isEvacuation: true)
    // The hot address is looked at in every round, because a collection may still arrive.
    let isBusy = try publish(mined: node.nonce(of: keys.hot)) || drain(keys.hot, to: cold)
    var sent = 0
    for address in try undrained() where sent < Self.transfersMax {
      if try drain(address, to: cold) {
        sent += 1
      } else {
        rest(address)
        transfers.inspected.insert(address)
      }
    }
    try attempt("the gas address") { try sendGas() }
    // Reading blocks can take long, so the known balances go first.
    try scan()
    guard !isBusy, try undrained().isEmpty, try !drain(keys.gas, to: cold) else { return }
    let frozen = state.accounts.filter { keys.isDeposit($0.key) }.flatMap { address, account in
      account.balances.filter(\.value.isFrozen).keys.map { "the frozen \($0) on \(address)" }
    }
    let left = (transfers.immovable ?? []).sorted() + frozen
    let names = left.prefix(20).joined(separator: ", ")
    let problem =
      "all other funds are on \(cold), but these cannot move there: \(names); ask the token's issuer "
      + "whether either address is frozen"
    try stop.finish(with: left.isEmpty ? Self.evacuated : problem)
  }

  /// Returns the deposit addresses that may have funds, the most valuable first. `collect-min` makes assets comparable.
  private func undrained() throws -> [EthereumAddress] {
    // Collections leave some ETH on every address, which is not worth a request.
    let dust = try 2 * market().offer(gas: plainGas()).cost
    let found = state.accounts.compactMap {
      address, account -> (address: EthereumAddress, worth: Wei)? in
      let worths = settings.assets.filter { account[$0.name].held > ($0.isToken ? $0.dust : dust) }
        .map { account[$0.name].held / $0.collectMin }
      // An unaudited address may have ETH from a contract.
      guard keys.isDeposit(address),
        (!worths.isEmpty && !transfers.resting.contains(address))
          || (account.needsAudit && !transfers.inspected.contains(address))
      else { return nil }
      return (address, worths.max() ?? 0)
    }
    return found.sorted { $0.worth > $1.worth }.map(\.address)
  }

  /// Sends one asset of an address. Returns false if nothing is left that can move and is worth its fee.
  private func drain(_ address: EthereumAddress, to cold: EthereumAddress) throws -> Bool {
    let nonce = try node.nonce(of: address)
    for asset in settings.tokens + [settings.ether] {
      guard let balance = try node.unlessReverted({ try node.balance(of: address, in: asset) })
      else {
        transfers.immovable?.insert("the unreadable \(asset.name)")
        continue
      }
      guard balance > asset.dust else { continue }
      let name = "\(asset.text(balance)) on \(address)"
      // A token that ignores transfers would otherwise keep the other assets waiting, and use up their gas.
      let first = transfers.firstNonces[name] ?? nonce
      transfers.firstNonces[name] = first
      do {
        if nonce - first >= Self.attemptsMax {
          throw CustodyError("\(name) does not move", .unpayable)
        }
        if try move(balance, of: asset, from: address, nonce: nonce, to: cold) { return true }
      } catch let error as CustodyError where error.kind == .unpayable {
        transfers.immovable?.insert(name)
      }
    }
    return false
  }
}

extension EthereumAsset {
  /// The balance that an evacuation leaves, so that tiny token deposits cannot use up its gas.
  fileprivate var dust: Wei { isToken ? collectMin / 100 : 0 }
}
