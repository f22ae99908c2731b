// Holdings: the free, locked and withdrawing amounts of an account.

import Market
import Schema

/// An account's balances, split into free, locked and withdrawing amounts.
package struct Holdings {
  package struct Amounts {
    package var free: Int64 = 0
    /// Locked in open orders.
    package var locked: Int64 = 0
    /// Locked in open withdrawals, including fees. Part of `locked` if no user owns the account.
    package var withdrawing: Int64 = 0

    package var total: Int64 { free + locked + withdrawing }
  }

  /// Whether a user owns the account.
  package let isCustomer: Bool
  /// The non-zero balances, in asset order.
  package private(set) var all: [(asset: AssetID, amounts: Amounts)] = []

  package init(of account: AccountID, _ model: ReadModel) throws {
    isCustomer = model.catalog.directory.owner(of: account) != nil
    let leaving = isCustomer ? model.withdrawing(account) : [:]
    for balance in try model.balances(account) where balance.free != 0 || balance.locked != 0 {
      let withdrawing = leaving[balance.asset] ?? 0
      all.append(
        (
          balance.asset,
          Amounts(
            free: balance.free, locked: balance.locked - withdrawing, withdrawing: withdrawing)
        ))
    }
  }

  package subscript(asset: AssetID) -> Amounts {
    all.first { $0.asset == asset }?.amounts ?? Amounts()
  }
}
