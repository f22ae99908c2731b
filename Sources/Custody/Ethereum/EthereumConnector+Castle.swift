// EthereumConnector+Castle: issues deposit addresses, and learns what Castle knows but an outdated journal lacks.
//
// Invariants: an address is given to Castle at most once; the nonce that Castle has for a withdrawal overrides the
// journal's, because nothing is broadcast before Castle has it.

extension EthereumConnector {
  /// The addresses beyond the last issued one that are watched, because a restore can forget that they were issued.
  static let lookahead = 10_000

  func watchAddresses() { keys.derive(state.addressCount + Self.lookahead) }

  func newAddresses(_ count: Int64) throws -> [String] {
    let first = state.addressCount
    try record(EthereumRecord(addressCount: first + Int(count)))
    watchAddresses()
    return keys.deposits[first..<state.addressCount].map(\.description)
  }

  /// Adds Castle's addresses, nonces and deposits from contracts to the journal. Returns all deposits.
  /// - Parameter hasAllEntries: whether the journal's settled entries are open again.
  @discardableResult
  func readCastle(hasAllEntries: Bool = false) throws -> [Receipt] {
    try adoptAddresses()
    let (withdrawals, deposits) = try (castle.allWithdrawals(), castle.allDeposits())
    // The work list omits the confirmed ones, whose nonces a lagging endpoint shows as free.
    try adoptNonces(of: withdrawals)
    if hasAllEntries { try alignContractDeposits(deposits) }
    try adoptContractDeposits(deposits)
    hasReadCastle = true
    return deposits
  }

  /// Reads the work list, oldest first.
  @discardableResult
  func readWork() throws -> [Withdrawal] {
    let list = try castle.workList()
    work = Dictionary(list.map { ($0.id, $0) }) { first, _ in first }
    let unknown = list.filter { $0.output != nil && $0.output != state.payments[$0.id]?.nonce }
    // Only the full list has a withdrawal's account.
    try adoptNonces(of: unknown.compactMap { try castle.withdrawal($0.id) })
    return list
  }

  private func adoptNonces(of withdrawals: [Withdrawal]) throws {
    let unsettled = hotEntries
    let payments = withdrawals.compactMap { withdrawal -> NoncePayment? in
      guard let nonce = withdrawal.output, nonce >= finalNonce || unsettled[nonce] != nil,
        state.payments[withdrawal.id]?.nonce != nonce
      else { return nil }
      return NoncePayment(
        order: withdrawal.order, asset: withdrawal.asset, nonce: nonce, since: head.height)
    }
    try record(EthereumRecord(payments: payments))
  }

  private func adoptAddresses() throws {
    let listed = try castle.addressStates().map {
      (text: $0.address, state: $0.state, parsed: EthereumAddress($0.address))
    }
    var (count, foreign) = (state.addressCount, listed)
    while let last = foreign.compactMap({ $0.parsed.flatMap { keys.indexes[$0] } }).max() {
      foreign.removeAll { $0.parsed.map(keys.isDeposit) == true }
      count = max(count, last + 1)
      keys.derive(count + Self.lookahead)
    }
    // An evacuation reads blocks without Castle, so the journal may have missed deposits.
    guard state.position == nil || count <= state.addressCount + Self.lookahead else {
      throw CustodyError(
        "the journal \(journal.path) lacks more than \(Self.lookahead) deposit addresses; restore a newer one or move "
          + "it away, then run 'excustody reconcile'", .paused(.reconcile))
    }
    if count > state.addressCount { try record(EthereumRecord(addressCount: count)) }
    foreign.removeAll { $0.state == "retired" }
    guard let first = foreign.first else { return try resolve(.addresses, settings.network) }
    try keep(
      .addresses, settings.network,
      "\(foreign.count) deposit address(es) in Castle, such as \(first.text), are not from this mnemonic, so their "
        + "deposits are not seen; use the right mnemonic, or a new network")
  }
}
