// FundsState+Commands: the handler, audit subject and audit text of each funds command.
//
// Routine connector reports are not audited; a deposit is audited when it is credited, dropped or
// reversed.
// Invariant: the switches over `FundsCommand` have no default case, so a new command does not compile until it has
// all three.
// Not here: other commands (Exchange+Commands, UserState+Commands).

import Schema

extension FundsState {
  mutating func apply(
    _ command: FundsCommand, _ actor: Actor, _ stamp: Int64, _ users: inout UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    switch command {
    case .setNetwork(let network): return try setNetwork(network, symbols, &shared, &events)
    case .setAllowances(let allowances): return try setAllowances(allowances, symbols, &shared)
    case .addAddresses(let add):
      try checkBinding(actor, add.network, users)
      return try addAddresses(add, &shared)
    case .takeAddress(let account, let network):
      return try takeAddress(account, network, actor, stamp, users, &shared, &events)
    case .reportDeposit(let report):
      try checkBinding(actor, report.network, users)
      return try reportDeposit(report, actor, stamp, &users, symbols, &shared, &events)
    case .bookTransfer(let transfer):
      return try book(transfer, actor, stamp, &users, symbols, &shared, &events)
    case .correct(let correction):
      return try correct(correction, stamp, users, symbols, &shared, &events)
    case .clearReversal(let id, let note): return try clearReversal(id, note: note, &shared)
    case .reportHolding(let asset, let amount):
      try checkBinding(actor, asset: asset, users)
      return try reportHolding(
        Holding(asset: asset, amount: amount, reportedAt: stamp), symbols, &shared, &events)
    case .addPayee(let add): return try addPayee(add, actor, stamp, users, &shared)
    case .removePayee(let account, let number):
      return try removePayee(account, number, actor, users, &shared)
    case .payOut(let pay):
      return try withdraw(pay, actor, stamp, users, symbols, &shared, &events)
    case .claim(let id): return try claim(id, actor, stamp, users, &shared, &events)
    case .release(let id, let note):
      try shared.check(note: note)
      return try release(id, stamp, users, &shared, &events)
    case .custody(let command):
      return try apply(custody: command, actor, stamp, &users, symbols, &shared, &events)
    // `Exchange` runs these, because a debt cancels orders.
    case .books: throw .permissionMissing
    }
  }

  // MARK: Audit text

  /// Returns the user whose funds the command affects.
  func subject(
    of command: FundsCommand, _ users: borrowing UserState, _ shared: borrowing SharedState
  ) -> UserID {
    switch command {
    case .takeAddress(let account, _), .removePayee(let account, _):
      users.owner(of: account, shared)
    case .addPayee(let add): users.owner(of: add.account, shared)
    case .bookTransfer(let transfer): users.owner(of: transfer.account, shared)
    case .correct(let correction):
      shared.reviewSubject(correction.from < .firstCustomer ? correction.to : correction.from)
    case .payOut(let pay): users.owner(of: pay.account, shared)
    case .claim(let id), .release(let id, _): owner(ofWithdrawal: id, users, shared)
    case .reportDeposit(let report):
      addresses.owner(report.network, storedSpelling(report.address, on: report.network, shared))
        .map {
          users.owner(of: $0 == .custody ? DepositTag.account(of: report.tag) ?? $0 : $0, shared)
        } ?? .nobody
    case .custody(.reportPayment(let payment)): owner(ofWithdrawal: payment.id, users, shared)
    case .custody(.reviewDeposit(let review)): shared.reviewSubject(deposits[review.id]?.account)
    case .custody(.screen(let item, _, _)) where item.kind == .deposit:
      shared.reviewSubject(deposits[item.id]?.account)
    case .custody(.screen(let item, _, _)):
      shared.reviewSubject(withdrawals.index(of: item.id).map { withdrawals.all[$0].account })
    case .clearReversal(let id, _): shared.reviewSubject(reversals.all[id]?.account)
    case .books(let command): shared.reviewSubject(command.account)
    case .setNetwork, .setAllowances, .addAddresses, .reportHolding, .custody: .nobody
    }
  }

  func owner(ofWithdrawal id: String, _ users: borrowing UserState, _ shared: borrowing SharedState)
    -> UserID
  {
    withdrawals.index(of: id).map { users.owner(of: withdrawals.all[$0].account, shared) }
      ?? .nobody
  }

  /// Returns the audit action and details, or `nil` if there is nothing to record.
  func auditText(_ command: FundsCommand, _ reply: Reply, _ symbols: borrowing SymbolTable) -> (
    String, String
  )? {
    if case .withdrawal(let result) = reply, result.isRepeated { return nil }
    switch command {
    case .setNetwork(let network):
      return (
        "network.set",
        "asset=\(symbols.name(of: network.asset)) network=\(network.name) deposits=\(network.takesDeposits)"
          + " withdrawals=\(network.takesWithdrawals) fee=\(symbols.decimal(network.fee, network.asset))"
          + " aloneMax=\(symbols.decimal(network.autoApprovalMax, network.asset))"
          + " oneMax=\(symbols.decimal(network.singleApprovalMax, network.asset))"
      )
    case .setAllowances(let all):
      let levels = all.map { "\($0.level)" }.joined(separator: ",")
      let amounts = all.map { symbols.decimal($0.amount, $0.asset) }.joined(separator: ",")
      return (
        "allowance.set",
        "asset=\(all.first.map { symbols.name(of: $0.asset) } ?? "") level=\(levels) amount=\(amounts)"
      )
    case .addAddresses(let add):
      return ("address.add", "network=\(add.network) count=\(add.addresses.count)")
    case .addPayee(let add):
      guard case .payee(let number, _) = reply else { return nil }
      return ("payee.add", "payee=\(number) network=\(add.network) address=\(add.address)")
    case .removePayee(_, let number): return ("payee.remove", "payee=\(number)")
    case .payOut(let pay):
      return (
        "withdrawal.request",
        movementText(pay.account, pay.asset, pay.amount, pay.id, symbols)
          + " network=\(pay.network) address=\(pay.address)"
      )
    case .claim(let id): return ("withdrawal.claim", "id=\(id)")
    case .release(let id, let note):
      return ("withdrawal.release", "id=\(id)" + AuditNote.reason(note))
    case .bookTransfer(let transfer):
      if case .deposit(let deposit) = reply, deposit.seenAt == 0 { return nil }
      return (
        networks[transfer.asset, transfer.network]?.isBank == false
          ? "deposit.assign" : "deposit.bank", ""
      )
    case .correct:
      if case .funds(_, repeated: true) = reply { return nil }
      return ("correction.book", "")
    case .reportDeposit:
      guard case .deposit(let deposit) = reply, deposit.seenAt > 0,
        deposit.state == .credited || deposit.state == .gone
      else { return nil }
      return ("deposit.\(deposit.state)", depositText(deposit, symbols))
    case .custody(let command): return auditAction(command, reply).map { ($0, "") }
    case .books(let command): return command.auditAction(reply).map { ($0, "") }
    case .clearReversal(let id, let note):
      let credit = reversals.all[id].map {
        movementText($0.account, $0.asset, $0.amount, id, symbols)
      }
      return ("deposit.clear", (credit ?? "id=\(id)") + AuditNote.reason(note))
    case .takeAddress, .reportHolding: return nil
    }
  }

  /// Returns the audit record for a reversal's new status.
  func auditNote(
    _ reversal: DepositReversal, _ symbols: borrowing SymbolTable, _ shared: borrowing SharedState
  ) -> AuditNote {
    let details =
      movementText(reversal.account, reversal.asset, reversal.amount, reversal.id, symbols)
      + " status=\(reversal.status) network=\(reversal.network) transaction=\(reversal.transaction)"
    return AuditNote(
      subject: shared.reviewSubject(reversal.account),
      action: reversal.status == .confirmed ? "deposit.reconfirmed" : "deposit.vanished",
      details: String(details.prefix(AuditNote.detailsMax)))
  }

  /// Returns the audit action and details for a manual funds movement or a withdrawal state change.
  func movementAuditText(_ command: Command, _ reply: Reply, _ symbols: borrowing SymbolTable) -> (
    String, String
  )? {
    if case .funds(_, let isRepeated) = reply, isRepeated { return nil }
    switch command {
    case .deposit(let f):
      return ("deposit.book", movementText(f.account, f.asset, f.amount, f.id, symbols))
    case .withdraw(let f):
      return ("withdrawal.book", movementText(f.account, f.asset, f.amount, f.id, symbols))
    case .transfer(let t):
      return (
        "transfer", movementText(t.from, t.asset, t.amount, t.id, symbols) + " to=\(t.to.value)"
      )
    case .requestWithdrawal(let r):
      return (
        "withdrawal.request",
        movementText(r.account, r.asset, r.amount, r.id, symbols)
          + " network=\(r.network) address=\(r.address)"
      )
    case .moveWithdrawal(let move):
      guard case .withdrawal(let result) = reply else {
        return ("withdrawal.\(move.state)", "id=\(move.id)" + AuditNote.reason(move.note))
      }
      // This reply means either a repeated command or an approval that is not yet the last.
      guard !result.isRepeated else { return nil }
      return (
        "withdrawal.agree",
        "id=\(move.id) agreed=\(result.agreed) needed=\(result.needed)"
          + AuditNote.reason(move.note)
      )
    default: return nil
    }
  }

  func depositText(_ deposit: Deposit, _ symbols: borrowing SymbolTable) -> String {
    movementText(deposit.account, deposit.asset, deposit.amount, deposit.id, symbols)
      + " network=\(deposit.network) transaction=\(deposit.transaction)"
  }

  func movementText(
    _ account: AccountID, _ asset: AssetID, _ amount: Int64, _ id: String,
    _ symbols: borrowing SymbolTable
  ) -> String {
    "account=\(account.value) asset=\(symbols.name(of: asset)) amount=\(symbols.decimal(amount, asset)) id=\(id)"
  }
}
