// FeeAccount: lets routes that show or move funds name the venue's fee account.
//
// The fee account has balances but no definition row, so it cannot have keys, orders or an owner.

import Market
import Schema

extension AdminContext {
  /// Returns the account with this name or id, which may be the fee account: `2`, or `fees` unless
  /// another account has that name.
  func fundsAccount(_ text: String) throws(AdminRequestError) -> AccountInfo {
    if UInt64(text) == AccountID.fees.value { return .fees }
    guard text == AccountInfo.fees.name, catalog.directory.account(named: text) == nil else {
      return try account(text)
    }
    // Another node may have just created an account with this name.
    try requireFreshCatalog()
    return .fees
  }

  /// Rejects the fee account's name for a new account while two-person approval is on. One admin
  /// can create an account alone, which would then receive the transfers that colleagues address to
  /// `fees`.
  func checkNotFeeAccount(_ name: String) throws(AdminRequestError) {
    guard name == AccountInfo.fees.name, catalog.directory.policy.approvalsRequired > 0 else {
      return
    }
    throw .failure(AdminFailure(409, "\(name) is the name of the fee account: choose another name"))
  }
}

extension AccountInfo {
  fileprivate static let fees = AccountInfo(
    id: .fees, name: "fees", permissions: [], limits: OrderLimits(per10Seconds: 0, perDay: 0),
    createdAt: 0)
}

extension Catalog {
  /// Returns the name of a customer's account or of the fee account.
  func accountName(_ id: AccountID) -> String {
    id == .fees ? AccountInfo.fees.name : directory.account(id)?.name ?? ""
  }
}
