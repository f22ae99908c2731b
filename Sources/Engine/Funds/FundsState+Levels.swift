// FundsState+Levels: deposits that wait for their owner's verification level.
//
// Invariant: connectors stop reporting such a deposit, so at the end of its wait it is credited, screened or held.
// Not here: the holds that need an operator (FundsState+Reviews), finding the deposits (Exchange+DepositSweep).

import Schema

extension FundsState {
  static let restoreHold = Review(.held, reason: "restored")

  func lacksLevel(
    _ deposit: Deposit, _ stamp: Int64, _ users: borrowing UserState,
    _ shared: borrowing SharedState
  ) -> Bool {
    users.owner(ofIndex: shared.customer(deposit.account), shared).map {
      users.policy.identityChecks.blocksDeposits(of: $0, at: stamp)
    } ?? false
  }

  /// Returns the ids of the confirmed deposits whose wait the command may end, oldest first. Used only below
  /// `Behaviour.sweptDeposits`.
  func depositsAwaitingLevel(
    before command: UserCommand, _ stamp: Int64, _ users: borrowing UserState,
    _ shared: borrowing SharedState
  ) -> [String] {
    guard users.policy.identityChecks.depositLevel > 0 else { return [] }
    let customer: UserID?
    switch command {
    case .setUser(let set): customer = set.user
    case .setPolicy: customer = nil
    default: return []
    }
    return depositsAwaitingLevel(of: customer, stamp, users, shared)
  }

  private func depositsAwaitingLevel(
    of customer: UserID?, _ stamp: Int64, _ users: borrowing UserState,
    _ shared: borrowing SharedState
  ) -> [String] {
    var candidates = deposits.all
    if let customer {
      guard let user = users.table.index(of: customer),
        let main = shared.customer(users.table[user].account)
      else { return [] }
      candidates = pendingByAccount.ids(of: main).compactMap { deposits[$0] }
    }
    var found: [Deposit] = []
    for deposit in candidates where deposit.isConfirmed && lacksLevel(deposit, stamp, users, shared)
    { found.append(deposit) }
    return found.sorted { ($0.seenAt, $0.id) < ($1.seenAt, $1.id) }.map(\.id)
  }

  /// Continues with those of the deposits that no longer wait for anything.
  mutating func resumeDeposits(
    _ ids: [String], _ stamp: Int64, _ users: borrowing UserState, _ symbols: borrowing SymbolTable,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    for id in ids {
      guard let old = deposits[id], !old.review.isHeld, old.review.state != .screening,
        !lacksLevel(old, stamp, users, shared)
      else { continue }
      var deposit = old
      deposit.updatedAt = stamp
      creditOrHold(deposit, old, users, symbols, &shared, &events)
    }
  }

  /// Holds the waiting deposits after a restore below `Behaviour.recordedRestores`. The lost entries may have returned
  /// them to their senders.
  mutating func holdWaitingDeposits(
    _ stamp: Int64, _ users: borrowing UserState, _ symbols: borrowing SymbolTable,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    for id in depositsAwaitingLevel(of: nil, stamp, users, shared) {
      guard let old = deposits[id], !old.review.isHeld else { continue }
      var deposit = old
      (deposit.review, deposit.updatedAt) = (Self.restoreHold, stamp)
      store(deposit, insteadOf: old, &shared, &events)
      recordHold(deposit, was: old.review, .node, symbols, &shared, &events)
    }
  }

  /// Returns whether a confirmed deposit may have waited for a level, or was booked without a connector. From
  /// `Behaviour.sweptDeposits`, every one may have, because the checks can be turned off while it waits.
  func mayLackReports(
    _ deposit: Deposit, _ users: borrowing UserState, _ shared: borrowing SharedState
  ) -> Bool {
    shared.isAt(Behaviour.identityChecks) && deposit.isConfirmed
      && (shared.isAt(Behaviour.sweptDeposits) || users.policy.identityChecks != .off
        || networks[deposit.asset, deposit.network]?.isBank == true)
  }

  /// Like `reconsider`, but holds a confirmed deposit that a setting or limit keeps from being credited.
  mutating func creditOrHold(
    _ deposit: Deposit, _ old: Deposit, _ users: borrowing UserState,
    _ symbols: borrowing SymbolTable,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    guard let network = networks[old.asset, old.network] else { return }
    if (try? state(of: deposit, network, isGone: false, shared)) == .credited,
      (try? checkOnlyCopy(old)) != nil,
      (try? reconsider(deposit, old, .node, users, symbols, &shared, &events)) != nil
    {
      return
    }
    var deposit = deposit
    // A release skips the screening, so that comes first.
    let needsScreening = network.isScreened && deposit.review.state == .unreviewed
    deposit.review = needsScreening ? Review(.screening) : Review(.held, reason: "notCreditable")
    store(deposit, insteadOf: old, &shared, &events)
    recordHold(deposit, was: old.review, .node, symbols, &shared, &events)
  }
}
