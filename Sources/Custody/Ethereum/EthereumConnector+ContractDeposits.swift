// EthereumConnector+ContractDeposits: numbers the ETH that contracts send, for which the blocks show no transaction.
//
// The deposit `ADDRESS-N` is whatever has arrived between two audits, so two journals can divide the same ETH
// differently. Invariant: Castle's division prevails, and only the difference of the totals is reported.
// Not here: finding such ETH (EthereumConnector+Audit).

extension EthereumConnector {
  /// Counts Castle's deposits `ADDRESS-N`, so that the audit does not credit the same ETH again.
  func adoptContractDeposits(_ deposits: [Receipt]) throws {
    var change = EthereumRecord()
    for (address, amounts) in contractAmounts(in: deposits) {
      for (number, amount) in amounts where number >= state[address].contractDeposits {
        change.entries.append(
          contractDeposit(
            number, of: amount, to: address, &change.accounts[address, default: state[address]]))
      }
    }
    try record(change)
  }

  /// Gives the journal's deposits Castle's amounts where they differ, and moves the rest of the total into a new one.
  func alignContractDeposits(_ deposits: [Receipt]) throws {
    var change = EthereumRecord()
    for (address, booked) in contractAmounts(in: deposits) {
      var account = state[address]
      let own = (0..<account.contractDeposits).map {
        state.entries["\(address)-\($0)"]?.movements.first?.amount ?? 0
      }
      let ether = settings.ether
      guard
        zip(0..., own).contains(where: { number, amount in
          booked[number].map { ether.units($0) != ether.units(amount) } ?? false
        })
      else { continue }
      let (total, next) = (own.sum, (booked.keys.max() ?? 0) + 1)
      var amounts = booked.merging((0..<account.contractDeposits).map { ($0, 0) }) { kept, _ in kept
      }
      let rest = total - booked.values.sum
      if rest > 0 { amounts[next] = rest }
      account[ether.name].amount.add(-total)
      for (number, amount) in amounts {
        change.entries.append(contractDeposit(number, of: amount, to: address, &account))
      }
      change.accounts[address] = account
    }
    try record(change)
  }

  /// Returns the amounts of the deposits `ADDRESS-N`, by address and number.
  private func contractAmounts(in deposits: [Receipt]) -> [EthereumAddress: [Int64: Wei]] {
    var amounts: [EthereumAddress: [Int64: Wei]] = [:]
    for deposit in deposits where deposit.transaction.hasPrefix(deposit.transfer.address + "-") {
      guard let address = EthereumAddress(deposit.transfer.address), keys.isDeposit(address),
        let number = UInt32(deposit.transaction.dropFirst(43))
      else { continue }
      amounts[address, default: [:]][Int64(number)] = settings.ether.wei(deposit.transfer.amount)
    }
    return amounts
  }

  /// Adds ETH from a contract to an account, and returns the entry that reports it.
  func contractDeposit(
    _ number: Int64, of amount: Wei, to address: EthereumAddress, _ account: inout ChainAccount
  ) -> ChainEntry {
    account[settings.ether.name].amount.add(amount)
    account.contractDeposits = max(account.contractDeposits, number + 1)
    return ChainEntry(
      id: "\(address)-\(number)", height: state.position?.height ?? 0,
      movements: [
        Movement(
          asset: settings.ether.name, output: 0, from: .zero, to: address,
          amount: min(amount, .sumMax))
      ])
  }
}
