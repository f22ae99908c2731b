// Exchange+Money: dispatches funding commands, and sets networks, withdrawal limits and wallet
// holdings.
//
// Invariant: a command is fully validated before anything changes.
// Not here: address books (Exchange+Payees), withdrawals (Exchange+PayOut), deposits
// (Exchange+Deposits).

import Schema
import Wire

/// The engine's funding state, apart from balances.
struct MoneyTables: ~Copyable {
  var networks = NetworkTable()
  var payees = PayeeTable()
  var addresses = AddressTable()
  var withdrawn = WithdrawnTable()
  var reversals = ReversalTable()
  private(set) var depositIndex = DepositIndex()
  /// Pending deposits by id.
  private(set) var deposits: [String: Deposit] = [:]
  /// The number of pending deposits per account.
  private var expected: [AccountID: Int] = [:]

  static let depositsMax = 100_000

  func expectsDeposit(_ account: AccountID) -> Bool { expected[account] != nil }

  /// Indexes a deposit, and keeps the full record while it is pending.
  mutating func note(_ deposit: Deposit) {
    depositIndex.update(deposit)
    let isPending = deposit.state == .pending
    if let old = deposits[deposit.id] { count(old.account, -1) }
    if isPending { count(deposit.account, 1) }
    deposits[deposit.id] = isPending ? deposit : nil
  }

  private mutating func count(_ account: AccountID, _ change: Int) {
    let sum = expected[account, default: 0] + change
    expected[account] = sum == 0 ? nil : sum
  }
}

extension Exchange {
  mutating func apply(
    _ command: MoneyCommand, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    switch command {
    case .setNetwork(let network): return try setNetwork(network, &events)
    case .setAllowances(let allowances): return try setAllowances(allowances)
    case .addAddresses(let add): return try addAddresses(add)
    case .takeAddress(let account, let network):
      return try takeAddress(account, network, actor, stamp, &events)
    case .reportDeposit(let report): return try reportDeposit(report, actor, stamp, &events)
    case .clearReversal(let id, let note): return try clearReversal(id, note: note)
    case .reportHolding(let asset, let amount):
      return try reportHolding(Holding(asset: asset, amount: amount, toldAt: stamp), &events)
    case .addPayee(let add): return try addPayee(add, actor, stamp)
    case .removePayee(let account, let number): return try removePayee(account, number, actor)
    case .withdraw(let pay): return try withdraw(pay, actor, stamp, &events)
    case .claim(let id): return try claim(id, actor, stamp, &events)
    case .release(let id, let note):
      guard Self.isPrintable(note, 0...CommandCodec.Limit.address) else { throw .invalidDefinition }
      return try release(id, stamp, &events)
    }
  }

  private mutating func setNetwork(
    _ network: Network, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard symbols.asset(network.asset) != nil else { throw .assetUnknown }
    guard network.isValid else { throw .invalidDefinition }
    var network = network
    if money.networks[network.asset, network.name] == nil {
      guard money.networks.all.count < Network.countMax else { throw .limitReached }
      // A new asset on an existing chain inherits the chain's shared address.
      if network.sharedAddress.isEmpty {
        network.sharedAddress = money.networks.chain(network.name)?.sharedAddress ?? ""
      }
    }
    if !network.sharedAddress.isEmpty {
      switch money.addresses.owner(network.name, network.sharedAddress) {
      case AccountID.custody: break
      case nil: add(address: network.sharedAddress, network.name, to: .custody)
      // The address is assigned to a customer or reserved for one.
      default: throw .invalidDefinition
      }
    }
    for other in money.networks.all {
      var new = other
      if other.name == network.name { new.sharedAddress = network.sharedAddress }
      if other.asset == network.asset, network.isDefault { new.isDefault = false }
      if other.asset != network.asset || other.name != network.name { put(new, &events) }
    }
    put(network, &events)
    return .done
  }

  private mutating func put(_ network: Network, _ events: inout EventBatch) {
    let old = money.networks[network.asset, network.name]
    if network == old { return }
    money.networks.set(network)
    write(
      EngineRows.networkKey(network.asset, network.name), EngineRows.row(network),
      insteadOf: old.map { EngineRows.row($0) })
    events.append(.money(.networkChanged(network)))
  }

  private mutating func setAllowances(_ allowances: [Allowance]) throws(Rejection) -> Reply {
    guard (1...Allowance.countMax).contains(allowances.count) else { throw .invalidDefinition }
    for allowance in allowances {
      guard symbols.asset(allowance.asset) != nil else { throw .assetUnknown }
      guard allowance.level <= Person.levelMax, allowance.asset == allowances[0].asset,
        (0...Amounts.amountMax).contains(allowance.amount)
      else { throw .invalidDefinition }
    }
    for allowance in allowances { set(allowance) }
    return .done
  }

  private mutating func set(_ allowance: Allowance) {
    func row(_ amount: Int64) -> [UInt8]? { amount == 0 ? nil : EngineRows.row(amount: amount) }
    let old = money.networks.allowance(allowance.asset, level: allowance.level)
    money.networks.set(allowance)
    write(
      EngineRows.allowanceKey(allowance.asset, level: allowance.level), row(allowance.amount),
      insteadOf: row(old))
  }

  private mutating func reportHolding(
    _ holding: Holding, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard symbols.asset(holding.asset) != nil else { throw .assetUnknown }
    guard holding.amount >= 0 else { throw .amountInvalid }
    let old = money.networks.holding(holding.asset)
    money.networks.set(holding)
    write(
      EngineRows.holdingKey(holding.asset), EngineRows.row(holding),
      insteadOf: old.map { EngineRows.row($0) })
    events.append(.money(.holdingChanged(holding)))
    return .done
  }

  /// Replaces a row and updates the state hash. `nil` means that the row is absent.
  mutating func write(_ key: [UInt8], _ new: [UInt8]?, insteadOf old: [UInt8]?) {
    if new == old { return }
    if let old { stateHash &-= RowHash.of(key: key, value: old) }
    if let new { write(key, new, replacing: 0) } else { written.delete(key) }
  }

  /// Checks that `account` is the key's or session's own account or one of its sub-accounts.
  /// Returns its index and the key's permissions.
  func own(
    _ account: AccountID, _ key: KeyID, _ stamp: Int64
  ) throws(Rejection) -> (account: Int32, permissions: Permissions) {
    guard key != .admin else { throw .permissionMissing }
    let state = try activeKeyState(key, stamp)
    guard let index = customer(account),
      index == state.account || accounts.links[Int(index)].parent == state.account
    else { throw .accountUnknown }
    return (index, state.permissions)
  }
}
