// WithdrawalLimits: a customer's daily withdrawal limits and their usage.
//
// Not here: enforcement (Engine/Funds).

import Market
import Schema

/// An account's daily withdrawal limits at a given time.
package struct WithdrawalLimits {
  private let model: ReadModel
  private let account: AccountID
  private let level: UInt8
  private let time: Int64

  package init(of account: AccountID, _ model: ReadModel, at time: Int64) {
    self.model = model
    self.account = account
    self.time = time
    level = model.catalog.directory.user(owning: account)?.level(at: time) ?? 0
  }

  /// Returns the account's full 24-hour withdrawal limit for the asset, or 0 if none is configured.
  package func whole(_ asset: AssetID) throws -> Int64 { try model.allowance(asset, level: level) }

  package func used(_ asset: AssetID) throws -> Int64 {
    try model.withdrawn(account, asset, at: time)
  }

  package func left(_ asset: AssetID) throws -> Int64 { max(0, try whole(asset) - used(asset)) }
}
