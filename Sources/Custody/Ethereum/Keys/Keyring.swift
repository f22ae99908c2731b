// Keyring: the exchange's Ethereum addresses, on the paths of BIP 44.
//
// Invariants: the paths are permanent; only `sign` uses a private key.

/// The keys under `m/44'/60'`.
final class Keyring {
  /// The address `1'/0/0`, which pays withdrawals.
  let hot: EthereumAddress
  /// The address `2'/0/0`, which gives deposit addresses the ETH for moving tokens.
  let gas: EthereumAddress
  /// The derived deposit addresses `0'/0/N`, each with its `N`.
  private(set) var indexes: [EthereumAddress: Int] = [:]
  private(set) var deposits: [EthereumAddress] = []
  /// One bit for each value of an address's first three bytes.
  private var prefixes = [UInt8](repeating: 0, count: 1 << 21)
  private let accounts: [ExtendedKey]

  init(_ mnemonic: Mnemonic) {
    let hardened = ExtendedKey.hardened
    let coin = ExtendedKey(seed: mnemonic.seed()).child(hardened + 44).child(hardened + 60)
    accounts = (0..<3).map { coin.child(hardened + $0).child(0) }
    (hot, gas) = (accounts[1].child(0).address, accounts[2].child(0).address)
  }

  /// Derives the first `count` deposit addresses.
  func derive(_ count: Int) {
    while deposits.count < count {
      let address = accounts[0].child(UInt32(deposits.count)).address
      indexes[address] = deposits.count
      deposits.append(address)
      let prefix = address.bytes[..<3].reduce(0) { $0 << 8 | Int($1) }
      prefixes[prefix / 8] |= 1 << (prefix % 8)
    }
  }

  /// Returns whether a deposit address starts with these three bytes.
  func isDepositPrefix(_ prefix: Int) -> Bool { prefixes[prefix / 8] & 1 << (prefix % 8) != 0 }

  func isDeposit(_ address: EthereumAddress) -> Bool { indexes[address] != nil }
  func hasKey(_ address: EthereumAddress) -> Bool {
    address == hot || address == gas || isDeposit(address)
  }

  func sign(_ transaction: EthereumTransaction, as sender: EthereumAddress) -> RawTransaction {
    precondition(hasKey(sender), "no key for the sender")
    let account = sender == hot ? 1 : sender == gas ? 2 : 0
    return transaction.signed(with: accounts[account].child(UInt32(indexes[sender] ?? 0)))
  }
}
