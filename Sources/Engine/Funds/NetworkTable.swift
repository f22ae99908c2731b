// NetworkTable: networks, daily withdrawal limits and wallet holdings. All three are small.
//
// Invariant: networks are kept in row order, so every replica emits their events in the same order.
// Not here: enforcement (FundsState+CustomerWithdrawals, FundsState+Deposits).

import Schema

struct NetworkTable {
  private(set) var all: [Network] = []
  private(set) var allowances: [Allowance] = []
  private(set) var holdings: [Holding] = []

  subscript(asset: AssetID, name: String) -> Network? {
    all.first { $0.asset == asset && $0.name == name }
  }

  /// Returns the first network with this name. Chain-wide settings are the same for all assets.
  func chain(_ name: String) -> Network? { all.first { $0.name == name } }

  /// Returns whether Ethereum addresses on the chain compare without regard to case. One asset's format decides for
  /// all, because an address serves all of them.
  func ignoresCase(_ name: String, _ shared: borrowing SharedState) -> Bool {
    shared.isAt(Behaviour.ethereum) && all.contains { $0.name == name && $0.isEthereum }
  }

  mutating func set(_ network: Network) {
    let position = all.firstIndex { ($0.asset, $0.name) >= (network.asset, network.name) }
    if let position, all[position].asset == network.asset, all[position].name == network.name {
      all[position] = network
    } else {
      all.insert(network, at: position ?? all.count)
    }
  }

  /// Returns the daily withdrawal limit for an asset at a verification level. A limit of 0 allows no withdrawals.
  func allowance(_ asset: AssetID, level: UInt8) -> Int64 {
    allowances.first { $0.asset == asset && $0.level == level }?.amount ?? 0
  }

  mutating func set(_ allowance: Allowance) {
    allowances.removeAll { $0.asset == allowance.asset && $0.level == allowance.level }
    if allowance.amount > 0 { allowances.append(allowance) }
  }

  func holding(_ asset: AssetID) -> Holding? { holdings.first { $0.asset == asset } }

  mutating func set(_ holding: Holding) {
    holdings.removeAll { $0.asset == holding.asset }
    holdings.append(holding)
  }

  mutating func removeHolding(_ asset: AssetID) -> Holding? {
    holdings.firstIndex { $0.asset == asset }.map { holdings.remove(at: $0) }
  }
}
