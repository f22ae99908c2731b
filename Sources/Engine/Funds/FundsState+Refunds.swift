// FundsState+Refunds: keeps a withdrawal from being both paid and refunded.
//
// Invariants: from `Behaviour.checkedOperators`, an operator settles a connector's payment only in agreement with that
// connector, and only an operator refunds a withdrawal that was approved for payment by hand.
// Not here: the transitions (FundsState+Withdrawals), a restore's holds (FundsState+Restore).

import Schema

extension FundsState {
  /// Rejects an operator's step that contradicts the connector which has sent the withdrawal.
  func checkAgainstConnector(
    _ next: WithdrawalState, _ withdrawal: Withdrawal, _ stamp: Int64, _ users: borrowing UserState,
    _ shared: borrowing SharedState
  ) throws(Rejection) {
    // A connector broadcasts nothing before its report of `sent` is accepted.
    guard shared.isAt(Behaviour.checkedOperators), withdrawal.state == .sent else { return }
    let (network, id) = (withdrawal.network, withdrawal.id)
    let isReverted = custody.finding(network, "reverted:\(id)") != nil
    guard next == .failed else {
      if isReverted { throw .contradictsConnector }
      return
    }
    if isReverted || custody.finding(network, Self.refundFinding(id)) != nil { return }
    // The deposit of such a return is gone, so nothing is paid twice.
    if withdrawal.returnedDeposit.flatMap({ deposits[$0] })?.isConfirmed == false { return }
    // An expired lease is not enough, because the transaction of a crashed connector can still be mined. Nor is a
    // closed service while a connector runs with another token. Only a connector's report names an output.
    let state = users.table.index(of: withdrawal.connector).map { users.table[$0].state }
    let isRunning = withdrawal.output != nil && custody.lease(network)?.end ?? 0 > stamp
    guard !isRunning, state == nil || state == .closed || state == .erased else {
      throw .contradictsConnector
    }
  }

  /// Withdraws the permission to refund a withdrawal that has got another transaction.
  mutating func revokeRefund(of withdrawal: Withdrawal, _ shared: inout SharedState) {
    let (network, id) = (withdrawal.network, Self.refundFinding(withdrawal.id))
    guard shared.isAt(Behaviour.checkedOperators), custody.finding(network, id) != nil else {
      return
    }
    custody.set(finding: nil, network, id, &shared.writer)
  }

  private static func refundFinding(_ id: String) -> String { "payment:\(id):refundable" }

  func mayBePaidByHand(_ withdrawal: Withdrawal, _ shared: borrowing SharedState) -> Bool {
    withdrawal.mayBePaidByHand(
      on: networks[withdrawal.asset, withdrawal.network], at: shared.settings.behaviour)
  }

  /// Returns an unclaimed withdrawal to review, and records whether an operator may have paid it already.
  func revokeApproval(_ withdrawal: inout Withdrawal, _ shared: borrowing SharedState) {
    if mayBePaidByHand(withdrawal, shared), withdrawal.review != Self.deferredCancel {
      withdrawal.review = .wasApproved
    }
    withdrawal.returnToReview()
  }
}
