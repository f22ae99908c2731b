// Exchange+Limits: the use of each fixed limit, and the rejection at a limit.
//
// Not here: the checks, which are in the commands.

import Schema

extension Exchange {
  /// The use of each limit. A limit per network reports the fullest one. O(networks).
  package var limitUsage: [LimitUsage] {
    FixedLimit.allCases.map {
      let (used, max) = usage(of: $0)
      return ($0.rawValue, used, max)
    }
  }

  private func usage(of limit: FixedLimit) -> (Int, Int) {
    func fullest(_ count: (String) -> Int) -> Int {
      funds.networks.all.reduce(0) { max($0, count($1.name)) }
    }
    return switch limit {
    case .accounts: (shared.accounts.count, AccountTable.countMax)
    case .apiKeys: (shared.accounts.keyCount, AccountTable.keysMax)
    case .users: (users.table.count, UserTable.countMax)
    case .sessions: (users.table.sessionCount, UserTable.sessionsMax)
    case .assets: (symbols.assets.count, SymbolTable.assetsMax)
    case .symbols: (symbols.infos.count, SymbolTable.symbolsMax)
    case .openOrders: (openOrders, Self.openOrdersMax)
    case .waitingRequests: (deferred.count, work.limits.deferred)
    case .countdowns: (countdowns.count, Countdowns.countMax)
    case .commissions: (commissions.count, CommissionTable.countMax)
    case .proposals: (users.proposals.all.count, Proposal.countMax)
    case .networks: (funds.networks.all.count, Network.countMax)
    case .movements: (movementsCount, Int(policy.movementsMax))
    case .openWithdrawals: (funds.withdrawals.all.count, OpenWithdrawals.countMax)
    case .reversals: (funds.reversals.all.count, ReversalTable.countMax)
    case .connectors: (funds.custody.bindings.count, ConnectorBinding.countMax)
    case .wallets: (funds.custody.walletCount, WalletHolding.countMax)
    case .pendingDeposits:
      (fullest { funds.pendingDeposits(countedFor: $0, shared) }, funds.depositsMax)
    case .unusedAddresses: (fullest { funds.addresses.unused($0) }, AddAddresses.stockMax)
    case .findings: (fullest { funds.custody.findingCount($0) }, ConnectorFinding.countMax)
    case .unassignedItems: (funds.books.itemCount, UnassignedItem.countMax)
    }
  }
}

extension SharedState {
  /// Returns the rejection at a limit. Replies are replicated, so earlier behaviour versions cannot name it.
  func reached(_ limit: FixedLimit) -> Rejection {
    isAt(Behaviour.boundedWork) ? limit.rejection : .limitReached
  }
}
