// FundsState+Restore: holds each network's funds after a restore, until its books are compared.
//
// The lost entries may have paid any open withdrawal, and returned any deposit.
// Invariants: a held withdrawal is not refunded, and only a reconciling connector claims it; a held deposit stays
// pending and keeps its review. Operators' own bookings are not held.
// Not here: starting the holds (Exchange+Restore), backups below `Behaviour.recordedRestores` (FundsState+Levels).

import Schema

extension FundsState {
  /// Marks a withdrawal that a lock would have cancelled. It is cancelled when its hold ends, unless it was paid.
  static let deferredCancel = Review(.held, reason: "cancelAfterRestore")
  /// The cause in the audit record of such a cancellation.
  static let deferredCause = "deferred"
  /// The released deposits that one entry credits below `Behaviour.sweptDeposits`.
  private static let creditsMax = 1_000

  func isHeldByRestore(_ withdrawal: Withdrawal, _ shared: borrowing SharedState) -> Bool {
    shared.restoreSteps.holdsWithdrawals(on: withdrawal.network, among: networks.all)
  }

  /// Rejects a step that could pay or refund a held withdrawal. Operators may record the transaction that has paid it.
  func checkRestore(
    _ next: WithdrawalState, _ withdrawal: Withdrawal, transaction: String, _ actor: Actor,
    _ stamp: Int64, _ users: borrowing UserState, _ shared: borrowing SharedState
  ) throws(Rejection) {
    guard isHeldByRestore(withdrawal, shared) else { return }
    let isAllowed =
      switch next {
      case .requested, .approved, .confirmed: true
      // Closing a return refunds nothing, because its deposit is held again.
      case .cancelled, .rejected, .failed: withdrawal.account == .custody
      case .sending: isReconciling(actor, withdrawal.network, stamp)
      case .sent:
        !transaction.isEmpty
          && (!Self.isConnector(actor, users) || isReconciling(actor, withdrawal.network, stamp))
      }
    guard isAllowed else { throw .restoreUnconfirmed }
  }

  /// Rejects a proposal that a hold would stop only at its approval.
  func checkRestore(
    proposing command: Command, _ actor: Actor, _ stamp: Int64, _ users: borrowing UserState,
    _ shared: borrowing SharedState
  ) throws(Rejection) {
    guard case .moveWithdrawal(let move) = command, let index = withdrawals.index(of: move.id)
    else { return }
    try checkRestore(
      move.state, withdrawals.all[index], transaction: move.note, actor, stamp, users, shared)
  }

  func isReconciling(_ actor: Actor, _ network: String, _ stamp: Int64) -> Bool {
    custody.lease(network)?.isReconciling(by: actor.userID, at: stamp) == true
  }

  // MARK: Confirming

  mutating func confirmRestore(
    _ confirm: ConfirmRestore, _ actor: Actor, _ stamp: Int64, _ users: borrowing UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    try shared.check(note: confirm.note)
    guard confirm.epoch == shared.restore.epoch else { throw .proposalOutdated }
    let (step, network) = (confirm.step, confirm.network)
    guard step.hasNetwork ? networks.chain(network) != nil : network.isEmpty else {
      throw .invalidDefinition
    }
    guard !Self.isConnector(actor, users) || isReconciling(actor, network, stamp) else {
      throw .roleMissing
    }
    guard step != .open || !shared.restoreSteps.needsAccessReview else { throw .restoreUnconfirmed }
    guard step != .network || hasStatementsSinceRestore(on: network, shared) else {
      throw .restoreUnconfirmed
    }
    let releasesDeposits = step.hasNetwork && shared.restoreSteps.heldDeposits.contains(network)
    shared.changeRestoreSteps(&events) { steps in
      if step == .access { steps.needsAccessReview = false }
      if step == .open { steps.isClosed = false }
      if step == .network || step == .manual { steps.heldWithdrawals.removeAll { $0 == network } }
      if step.hasNetwork, let index = steps.heldDeposits.firstIndex(of: network) {
        steps.releasedDeposits.append(steps.heldDeposits.remove(at: index))
      }
    }
    if step.hasNetwork, !shared.isAt(Behaviour.sweptDeposits) {
      creditReleasedDeposits(stamp, users, symbols, &shared, &events)
    } else if releasesDeposits {
      restartSweep(stamp, &shared) { _ in }
    }
    if step == .network || step == .manual { cancelDeferred(stamp, users, &shared, &events) }
    return .done
  }

  /// Continues with the oldest deposits that waited only for a restore. Each is credited, screened or held, so the next
  /// entry finds the others. O(pending deposits), so `Behaviour.sweptDeposits` replaces it.
  @inline(never)
  mutating func creditReleasedDeposits(
    _ stamp: Int64, _ users: borrowing UserState, _ symbols: borrowing SymbolTable,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    events.claim()
    var due: [(seenAt: Int64, id: String)] = []
    for deposit in deposits.all
    where deposit.isConfirmed && !deposit.review.isHeld && deposit.review.state != .screening
      && shared.restoreSteps.releasedDeposits.contains(deposit.network)
      && !lacksLevel(deposit, stamp, users, shared)
    { due.append((deposit.seenAt, deposit.id)) }
    let batch = due.sorted(by: <).prefix(Self.creditsMax).map(\.id)
    resumeDeposits(batch, stamp, users, symbols, &shared, &events)
    if due.count == batch.count { shared.changeRestoreSteps(&events) { $0.releasedDeposits = [] } }
  }

  private mutating func cancelDeferred(
    _ stamp: Int64, _ users: borrowing UserState, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    let marked = withdrawals.all.filter {
      $0.review == Self.deferredCancel && ($0.state == .requested || $0.state == .approved)
    }
    for var withdrawal in marked.sorted(by: { $0.id < $1.id })
    where !isHeldByRestore(withdrawal, shared) {
      guard let index = withdrawals.index(of: withdrawal.id) else { continue }
      withdrawal.state = .cancelled
      change(index, withdrawal, stamp, &shared, &events)
      let owner = users.owner(of: withdrawal.account, shared)
      recordCancellation(of: withdrawal, owner, cause: Self.deferredCause, stamp, &shared, &events)
    }
    shared.reportBalances(&events)
  }
}
