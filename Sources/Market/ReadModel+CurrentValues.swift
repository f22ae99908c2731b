// ReadModel+CurrentValues: gives approvers the values that a proposal would replace.
//
// Not here: which values a command replaces (Schema's ReplacedValues).

import Schema

extension ReadModel: CurrentValues {
  package func currentSettings() throws -> ExchangeSettings { try settings() }
  package func currentPolicy() -> UserPolicy { catalog.directory.policy }
  package func currentFeeSchedule() throws -> FeeSchedule { try feeSchedule() }
  package func currentAsset(_ id: AssetID) -> AssetInfo? { catalog.asset(id) }
  package func currentSymbol(_ id: SymbolID) -> SymbolInfo? { catalog.symbol(id) }
  /// No API shows an anchor.
  package func currentAnchor(_ id: SymbolID) -> Int64 { 0 }
  package func currentAccount(_ id: AccountID) -> AccountInfo? { catalog.directory.account(id) }
  package func currentUser(_ id: UserID) -> User? { catalog.directory.user(id) }
  package func currentNetworks() -> [Network] { catalog.networks }

  package func currentAllowance(_ asset: AssetID, level: UInt8) throws -> Int64 {
    try allowance(asset, level: level)
  }

  package func currentCommission(_ account: AccountID, _ symbol: SymbolID) -> Commission? {
    catalog.ownRates(account, symbol)
  }
}
