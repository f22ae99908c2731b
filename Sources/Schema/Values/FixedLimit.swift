// FixedLimit: names the fixed limits of the replicated state, for errors and metrics.
//
// Not here: their values and their use (Engine's Exchange+Limits).

/// A fixed limit. The raw value is its name in errors, in metrics and in docs/reference/limits.md.
package enum FixedLimit: String, CaseIterable, Sendable {
  case accounts
  case apiKeys = "API keys"
  case users
  case sessions
  case assets
  case symbols
  case openOrders = "open orders"
  case waitingRequests = "waiting requests"
  case countdowns
  case commissions = "commission overrides"
  case proposals
  case networks
  case movements = "funds movements"
  case openWithdrawals = "open withdrawals"
  case reversals = "deposit reversals"
  case connectors = "connector bindings"
  case wallets
  case pendingDeposits = "pending deposits per network"
  case unusedAddresses = "unused addresses per network"
  case findings = "findings per network"
  case unassignedItems = "unassigned items"

  /// The rejection of a command that would exceed the limit.
  package var rejection: Rejection {
    switch self {
    case .accounts: .accountsFull
    case .apiKeys: .apiKeysFull
    case .users: .usersFull
    case .sessions: .sessionsFull
    case .assets: .assetsFull
    case .symbols: .symbolsFull
    case .openOrders: .openOrdersFull
    case .waitingRequests: .waitingRequestsFull
    case .countdowns: .countdownsFull
    case .commissions: .commissionsFull
    case .proposals: .proposalsFull
    case .networks: .networksFull
    case .movements: .movementsFull
    case .openWithdrawals: .openWithdrawalsFull
    case .reversals: .reversalsFull
    case .connectors: .connectorsFull
    case .wallets: .walletsFull
    case .pendingDeposits: .pendingDepositsFull
    case .unusedAddresses: .unusedAddressesFull
    case .findings: .findingsFull
    case .unassignedItems: .unassignedItemsFull
    }
  }
}

extension Rejection {
  /// Names the limit that was reached, such as "its limit of open orders".
  package var limitText: String {
    FixedLimit.allCases.first { $0.rejection == self }.map { "its limit of \($0.rawValue)" }
      ?? "a limit"
  }
}

/// How much of a limit is in use.
package typealias LimitUsage = (name: String, used: Int, max: Int)
