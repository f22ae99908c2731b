// EthereumConnector+Evacuation: moves all funds to the cold address in an emergency.
//
// It uses the latest balances, because waiting for finality would help a thief. The hot address goes first, tokens
// go before ETH, and the gas address goes last.

extension EthereumConnector {
  /// The outcome of an evacuation that has left nothing behind.
  static let evacuated = "complete"
  private static let attemptsMax: Int64 = 3

  func evacuate() throws {
    guard let cold = settings.cold else { return }
    beginTransfers(isEvacuation: true)
    // The hot address is looked at in every round, because a collection may still arrive.
    var isBusy = try publish(mined: node.nonce(of: keys.hot)) || drain(keys.hot, to: cold)
    // Dust can be on every address that was ever collected, and is not worth a request.
    let dust = try 2 * market().offer(gas: GasMarket.plainGas).cost
    var seen = transfers.resting
    for asset in settings.assets {
      let due = holders(of: asset, from: asset.isToken ? 1 : dust + 1).filter {
        seen.insert($0).inserted
      }
      isBusy = isBusy || !due.isEmpty
      for address in due.prefix(Self.transfersMax) where try !drain(address, to: cold) {
        rest(address)
      }
    }
    try attempt("the gas address") { try sendGas() }
    // Reading blocks can take long, so the known balances go first.
    let entries = state.entries.count
    try scan()
    guard !isBusy, state.entries.count == entries, try !drain(keys.gas, to: cold),
      try stop.outcome == nil
    else { return }
    let frozen = state.accounts.filter { keys.isDeposit($0.key) }.flatMap { address, account in
      account.balances.filter(\.value.isFrozen).keys.map { "the frozen \($0) on \(address)" }
    }
    let left = (transfers.immovable ?? []).sorted() + frozen
    stop.finish(with: left.isEmpty ? Self.evacuated : left.prefix(20).joined(separator: ", "))
  }

  /// Sends one asset of an address. Returns false if nothing is left that can move and is worth its fee.
  private func drain(_ address: EthereumAddress, to cold: EthereumAddress) throws -> Bool {
    let nonce = try node.nonce(of: address)
    for asset in settings.tokens + [settings.ether] {
      let balance = try node.balance(of: address, in: asset)
      guard balance > 0 else { continue }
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
