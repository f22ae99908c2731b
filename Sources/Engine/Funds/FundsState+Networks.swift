// FundsState+Networks: sets networks, daily withdrawal limits and wallet holdings.
//
// Invariant: a command is fully validated before anything changes.
// Not here: address books (FundsState+Payees), deposits (FundsState+Deposits).

import Schema
import Wire

extension FundsState {
  mutating func setNetwork(
    _ network: Network, _ symbols: borrowing SymbolTable, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard symbols.asset(network.asset) != nil else { throw .assetUnknown }
    guard !network.hasCustodyTerms || shared.isAt(Behaviour.chainCustody),
      !network.hasExactStep || shared.isAt(Behaviour.ethereum)
    else {
      throw .behaviourRefused
    }
    guard network.isValid else { throw .invalidDefinition }
    var network = network
    if networks[network.asset, network.name] == nil {
      guard networks.all.count < Network.countMax else { throw shared.reached(.networks) }
      // A new asset on an existing chain inherits the chain's shared address and its holder.
      if network.holder.isEmpty { network.holder = networks.chain(network.name)?.holder ?? "" }
      if network.sharedAddress.isEmpty {
        network.sharedAddress = networks.chain(network.name)?.sharedAddress ?? ""
      }
    }
    if !network.sharedAddress.isEmpty {
      network.sharedAddress = storedSpelling(network.sharedAddress, on: network.name, shared)
      switch addresses.owner(network.name, network.sharedAddress) {
      case AccountID.custody: break
      case nil: add(address: network.sharedAddress, network.name, to: .custody, &shared)
      // The address is assigned to a customer or reserved for one.
      default: throw .invalidDefinition
      }
    }
    // The lost entries of a restore may have had this network too.
    if networks.chain(network.name) == nil,
      shared.restoreSteps.heldWithdrawals.contains(RestoreSteps.manual)
    {
      shared.changeRestoreSteps(&events) { $0.hold([network.name]) }
    }
    for other in networks.all {
      var new = other
      if other.name == network.name {
        (new.sharedAddress, new.holder) = (network.sharedAddress, network.holder)
      }
      if other.asset == network.asset, network.isDefault { new.isDefault = false }
      if other.asset != network.asset || other.name != network.name { put(new, &shared, &events) }
    }
    put(network, &shared, &events)
    return .done
  }

  mutating func put(
    _ network: Network, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    let old = networks[network.asset, network.name]
    if network == old { return }
    networks.set(network)
    shared.writer.write(
      EngineRows.networkKey(network.asset, network.name), EngineRows.row(network),
      insteadOf: old.map { EngineRows.row($0) })
    events.append(.funds(.networkChanged(network)))
  }

  mutating func setAllowances(
    _ allowances: [Allowance], _ symbols: borrowing SymbolTable, _ shared: inout SharedState
  ) throws(Rejection) -> Reply {
    guard (1...Allowance.countMax).contains(allowances.count) else { throw .invalidDefinition }
    for allowance in allowances {
      guard symbols.asset(allowance.asset) != nil else { throw .assetUnknown }
      guard allowance.level <= User.levelMax, allowance.asset == allowances[0].asset,
        (0...Amounts.amountMax).contains(allowance.amount)
      else { throw .invalidDefinition }
    }
    for allowance in allowances { set(allowance, &shared) }
    return .done
  }

  private mutating func set(_ allowance: Allowance, _ shared: inout SharedState) {
    func row(_ amount: Int64) -> [UInt8]? { amount == 0 ? nil : EngineRows.row(amount: amount) }
    let old = networks.allowance(allowance.asset, level: allowance.level)
    networks.set(allowance)
    shared.writer.write(
      EngineRows.allowanceKey(allowance.asset, level: allowance.level), row(allowance.amount),
      insteadOf: row(old))
  }

  mutating func reportHolding(
    _ holding: Holding, _ symbols: borrowing SymbolTable, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard symbols.asset(holding.asset) != nil else { throw .assetUnknown }
    guard holding.amount >= 0 else { throw .amountInvalid }
    let old = networks.holding(holding.asset)
    networks.set(holding)
    shared.writer.write(
      EngineRows.holdingKey(holding.asset), EngineRows.row(holding),
      insteadOf: old.map { EngineRows.row($0) })
    events.append(.funds(.holdingChanged(holding)))
    collectArrears(holding.asset, holding.reportedAt, &shared, &events)
    shared.reportBalances(&events)
    return .done
  }
}
