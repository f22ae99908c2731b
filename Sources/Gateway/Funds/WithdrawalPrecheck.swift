// WithdrawalPrecheck: predicts whether a withdrawal would be rejected, so that the user does not
// enter an authenticator code for a request that will fail.
//
// Not here: the rules (Schema's WithdrawalRules), the actual decision (Engine).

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
    if let rejection = try rejection() {
      return try FundsRejection(rejection, of: pay, model, at: time)
    }
    do throws(FundsRejection) {
      try model.catalog.network(pay.asset, pay.network)?.check(address: pay.address, tag: pay.tag)
      return nil
    } catch {
      return error
    }
  }

  private func rejection() throws -> Rejection? {
    let limits = WithdrawalLimits(of: pay.account, model, at: time)
    let directory = model.catalog.directory
    let mayWithdraw = directory.account(pay.account)?.permissions.contains(.withdraw) == true
    // Only main accounts have payees, so an account with a payee is a main account.
    let rules = WithdrawalRules(
      network: model.catalog.network(pay.asset, pay.network),
      owner: mayWithdraw ? directory.user(owning: pay.account) : nil, isMainAccount: true,
      payeeUsableFrom: payee.usableFrom, dailyLimit: try limits.whole(pay.asset),
      dailyTotal: try limits.used(pay.asset),
      freeBalance: try model.balances(pay.account).first { $0.asset == pay.asset }?.free ?? 0,
      openWithdrawals: model.openWithdrawalCount(of: pay.account))
    do {
      try rules.check(amount: pay.amount, at: time)
      return nil
    } catch {
      return error
    }
  }
}
