// WithdrawalRules: decides whether a customer may make a withdrawal.
//
// The engine applies these rules to the replicated state. The gateway applies them to its read model
// first, so that the user does not enter an authenticator code for a request that will fail.
// Invariant: the order of the checks is replicated behaviour, because the first failure is the reply.
// Not here: authorising the sender, duplicate ids and exchange-wide limits (Engine).

/// The state that a customer's withdrawal of one asset is checked against.
package struct WithdrawalRules {
  /// The requested network, or `nil` if the asset has none of that name.
  package var network: Network?
  /// The account's owner, or `nil` if no user may withdraw from it.
  package var owner: User?
  package var isMainAccount: Bool
  /// The end of the payee's waiting period, or `nil` if the address is not in the address book.
  package var payeeUsableFrom: Int64?
  /// The limit per 24 hours. 0 allows no withdrawals.
  package var dailyLimit: Int64
  /// The amount requested in the last 24 hours, without this withdrawal.
  package var dailyTotal: Int64
  package var freeBalance: Int64
  /// The number of the account's open withdrawals, of all assets.
  package var openWithdrawals: Int

  package init(
    network: Network?, owner: User?, isMainAccount: Bool, payeeUsableFrom: Int64?,
    dailyLimit: Int64, dailyTotal: Int64, freeBalance: Int64, openWithdrawals: Int
  ) {
    self.network = network
    self.owner = owner
    self.isMainAccount = isMainAccount
    self.payeeUsableFrom = payeeUsableFrom
    self.dailyLimit = dailyLimit
    self.dailyTotal = dailyTotal
    self.freeBalance = freeBalance
    self.openWithdrawals = openWithdrawals
  }

  /// Checks a withdrawal of `amount`, including the fee, and returns its network.
  @discardableResult
  package func check(amount: Int64, at time: Int64) throws(Rejection) -> Network {
    guard let network, network.takesWithdrawals, dailyLimit > 0 else { throw .networkClosed }
    guard isMainAccount else { throw .notMainAccount }
    guard let owner, owner.state == .active else { throw .userStateRefused }
    guard owner.needsCode(at: time) else { throw .factorMissing }
    guard owner.heldUntil <= time else { throw .withdrawalsHeld }
    guard let payeeUsableFrom else { throw .payeeUnknown }
    guard payeeUsableFrom <= time else { throw .payeeTooNew }
    guard amount >= network.withdrawalMin, amount <= network.withdrawalMax else {
      throw .withdrawalSize
    }
    guard amount % network.step == 0 else { throw .withdrawalStep }
    guard amount <= max(0, dailyLimit - dailyTotal) else { throw .allowanceExceeded }
    guard amount <= freeBalance else { throw .insufficientBalance }
    guard openWithdrawals < Withdrawal.openMax else { throw .withdrawalsOpen }
    return network
  }
}
