// Exchange+CurrentValues: gives the audit log the values that a command is about to replace.
//
// Not here: which values a command replaces (Schema's ReplacedValues).

import Schema

extension Exchange: CurrentValues {
  package func currentSettings() -> ExchangeSettings { shared.settings }
  package func currentPolicy() -> UserPolicy { users.policy }
  package func currentFeeSchedule() -> FeeSchedule { tiers.stored.schedule }
  package func currentNetworks() -> [Network] { funds.networks.all }
  package func currentAsset(_ id: AssetID) -> AssetInfo? { symbols.asset(id) }

  package func currentSymbol(_ id: SymbolID) -> SymbolInfo? {
    symbols.index(of: id).map { symbols.infos[Int($0)] }
  }

  package func currentAnchor(_ id: SymbolID) -> Int64 {
    symbols.index(of: id).map { anchorPrice($0) } ?? 0
  }

  package func currentAccount(_ id: AccountID) -> AccountInfo? {
    shared.customer(id).map { shared.accounts.info($0) }
  }

  package func currentUser(_ id: UserID) -> User? {
    users.table.index(of: id).map { users.table[$0] }
  }

  package func currentAllowance(_ asset: AssetID, level: UInt8) -> Int64 {
    funds.networks.allowance(asset, level: level)
  }

  package func currentCommission(_ account: AccountID, _ symbol: SymbolID) -> Commission? {
    commissions.find(account, symbol)?.commission
  }
}
