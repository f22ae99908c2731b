// FundsState+Reversals: records credited or returned deposits that the chain no longer confirms.
//
// Invariants: a reversal never changes a balance. While one is open, every withdrawal of the main account and its
// sub-accounts needs an operator's approval given after the reversal, unless a connector has already claimed it. Only
// an operator clears a reversal, and repeating the same report does not reopen it. From `Behaviour.chainCustody` on, a
// deposit that is dropped or changed also locks the customer and closes the chain's withdrawals.
// Not here: crediting (FundsState+Deposits).

import Schema

/// The recorded reversals, including cleared ones.
struct ReversalTable {
  private(set) var all: [String: DepositReversal] = [:]
  /// The number of open reversals, by the index of the main account.
  private var open: [AccountIndex: Int] = [:]

  static let countMax = 100_000

  func isOpen(forMain account: AccountIndex) -> Bool { open[account] != nil }

  mutating func set(_ reversal: DepositReversal, main account: AccountIndex) {
    var count = open[account] ?? 0
    if all[reversal.id]?.isCleared == false { count -= 1 }
    if !reversal.isCleared { count += 1 }
    open[account] = count == 0 ? nil : count
    all[reversal.id] = reversal
  }
}

extension FundsState {
  /// Returns whether a deposit reversal is open anywhere in the account's family: the main account and its
  /// sub-accounts.
  func hasOpenReversal(_ account: AccountID, _ shared: borrowing SharedState) -> Bool {
    reversals.isOpen(forMain: mainAccount(of: account, shared))
  }

  /// Returns the index of the account's parent, or `account` itself if it has no parent.
  func mainAccount(of account: AccountID, _ shared: borrowing SharedState) -> AccountIndex {
    guard let index = shared.accounts.index(of: account) else { return .absent }
    return shared.accounts.main(index)
  }

  /// Records the latest status of a credited deposit, and opens a reversal unless the deposit is confirmed.
  mutating func track(
    _ reported: DepositReversal, _ actor: Actor, _ stamp: Int64, _ users: inout UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) {
    let old = reversals.all[reported.id]
    guard reported.status != (old?.status ?? .confirmed) else { return }
    guard old != nil || reversals.all.count < ReversalTable.countMax else {
      throw .depositCredited
    }
    var reversal = old ?? reported
    (reversal.status, reversal.reportedAt) = (reported.status, stamp)
    if reported.status != .confirmed {
      reversal.isCleared = false
      revokeApprovals(of: reversal.account, stamp, &shared, &events)
    }
    store(reversal, &shared)
    shared.audit.record(auditNote(reversal, symbols, shared), actor, stamp, &shared.writer, &events)
    // A chain node that restarts at a lower height also reports fewer confirmations, so that alone stops nothing.
    if shared.isAt(Behaviour.chainCustody), reversal.status == .gone || reversal.status == .changed
    {
      contain(reversal, stamp, &users, &shared, &events)
    }
  }

  /// Locks the customer and closes withdrawals on the chain, because the wallets may hold less than is owed.
  private mutating func contain(
    _ reversal: DepositReversal, _ stamp: Int64, _ users: inout UserState,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    var notes: [AuditNote] = []
    let open = networks.all.filter { $0.name == reversal.network && $0.takesWithdrawals }
    for var network in open {
      network.takesWithdrawals = false
      put(network, &shared, &events)
    }
    if !open.isEmpty {
      let details = "network=\(reversal.network) withdrawals=false reversal=\(reversal.id)"
      notes.append(AuditNote(subject: .nobody, action: "network.halt", details: details))
    }
    let owner = users.owner(of: reversal.account, shared)
    // An account that is already locked gains this cause.
    if let state = users.table.index(of: owner).map({ users.table[$0].state }),
      !state.isLocked || state == .locked && shared.isAt(Behaviour.corrections)
    {
      let lock = SetUser(user: owner, change: .state(.locked))
      if (try? users.setUser(lock, .node, stamp, &self, &shared, &events)) != nil {
        let details = "state=locked note=deposit-reversed"
        notes.append(AuditNote(subject: owner, action: "person.state", details: details))
      }
    }
    for note in notes { shared.audit.record(note, .node, stamp, &shared.writer, &events) }
  }

  mutating func clearReversal(_ id: String, note: String, _ shared: inout SharedState)
    throws(Rejection) -> Reply
  {
    guard shared.isAt(Behaviour.custodyChecks) else { throw .behaviourRefused }
    try shared.check(note: note)
    guard var reversal = reversals.all[id] else { throw .reversalUnknown }
    reversal.isCleared = true
    store(reversal, &shared)
    return .done
  }

  private mutating func store(_ reversal: DepositReversal, _ shared: inout SharedState) {
    let old = reversals.all[reversal.id]
    let main = mainAccount(of: reversal.account, shared)
    reversals.set(reversal, main: main)
    shared.writer.write(
      EngineRows.reversalKey(reversal.id), EngineRows.row(reversal),
      insteadOf: old.map { EngineRows.row($0) })
  }

  /// Sends unclaimed withdrawals back for review, because their approvers did not know of the reversal.
  private mutating func revokeApprovals(
    of account: AccountID, _ stamp: Int64, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    let main = mainAccount(of: account, shared)
    let approved = withdrawals.all(of: main).filter {
      $0.state == .approved || $0.state == .requested && !$0.approvers.isEmpty
    }
    for var withdrawal in approved {
      guard let index = withdrawals.index(of: withdrawal.id) else { continue }
      revokeApproval(&withdrawal, shared)
      change(index, withdrawal, stamp, &shared, &events)
    }
  }
}

extension Withdrawal {
  /// Sends the withdrawal back for review by discarding all its approvals, including an automatic one.
  mutating func returnToReview() {
    (state, approvers, needed) = (.requested, [], max(1, needed))
  }
}
