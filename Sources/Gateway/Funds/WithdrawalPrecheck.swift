// WithdrawalPrecheck: predicts whether a withdrawal would be rejected, so that the user is not asked for a
// code needlessly.
//
// Not here: the actual decision, which applies the same checks in the same order (Engine/Money).

import Market
import Schema

package struct WithdrawalPrecheck {
  private let pay: PayOut
  private let payee: Payee
  private let model: ReadModel
  private let time: Int64

  package init(_ pay: PayOut, to payee: Payee, _ model: ReadModel, at time: Int64) {
    self.pay = pay
    self.payee = payee
    self.model = model
    self.time = time
  }

  /// Returns the expected error, or `nil` if all checks pass.
  package func refusal() throws -> FundsRejection? {
    try rejection().flatMap { try FundsRejection($0, of: pay, model, at: time) }
  }

  private func rejection() throws -> Rejection? {
    let allowances = WithdrawalLimits(of: pay.account, model, at: time)
    guard let network = model.catalog.network(pay.asset, pay.network), network.takesWithdrawals,
      try allowances.whole(pay.asset) > 0
    else { return .networkClosed }
    let directory = model.catalog.directory
    guard let owner = directory.person(owning: pay.account), owner.state == .active,
      directory.account(pay.account)?.permissions.contains(.withdraw) == true
    else { return .personStateRefused }
    if !owner.needsCode(at: time) { return .factorMissing }
    if time < owner.heldUntil { return .withdrawalsHeld }
    if time < payee.usableFrom { return .payeeTooNew }
    guard pay.amount >= network.withdrawalMin, pay.amount <= network.withdrawalMax else {
      return .withdrawalSize
    }
    if pay.amount % network.step != 0 { return .withdrawalStep }
    if pay.amount > (try allowances.left(pay.asset)) { return .allowanceExceeded }
    let balance = try model.balances(pay.account).first { $0.asset == pay.asset }
    if pay.amount > balance?.free ?? 0 { return .insufficientBalance }
    let open = try model.openWithdrawals(of: pay.account).count
    return open < Withdrawal.openMax ? nil : .withdrawalsOpen
  }
}
