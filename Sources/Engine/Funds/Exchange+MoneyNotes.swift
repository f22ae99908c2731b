// Exchange+MoneyNotes: builds the audit log text for deposits and withdrawals.
//
// Routine connector reports are not audited; a deposit is audited when it is credited, dropped or
// reversed.
// Not here: other commands (Exchange+AuditNotes).

import Schema

extension Exchange {
  /// Returns the user whose funds the command affects.
  func subject(of command: MoneyCommand) -> PersonID {
    switch command {
    case .takeAddress(let account, _), .removePayee(let account, _): owner(of: account)
    case .addPayee(let add): owner(of: add.account)
    case .withdraw(let pay): owner(of: pay.account)
    case .claim(let id), .release(let id, _): owner(ofWithdrawal: id)
    case .reportDeposit(let report):
      money.addresses.owner(report.network, report.address).map {
        owner(of: $0 == .custody ? DepositTag.account(of: report.tag) ?? $0 : $0)
      } ?? .nobody
    case .setNetwork, .setAllowances, .addAddresses, .reportHolding, .clearReversal: .nobody
    }
  }

  func owner(ofWithdrawal id: String) -> PersonID {
    withdrawals.index(of: id).map { owner(of: withdrawals.all[$0].account) } ?? .nobody
  }

  /// Returns the audit action and details, or `nil` if there is nothing to record.
  func words(_ command: MoneyCommand, _ reply: Reply) -> (String, String)? {
    if case .withdrawal(let answer) = reply, answer.isRepeated { return nil }
    switch command {
    case .setNetwork(let network):
      return (
        "network.set",
        "asset=\(name(network.asset)) network=\(network.name) deposits=\(network.takesDeposits)"
          + " withdrawals=\(network.takesWithdrawals) fee=\(amount(network.fee, network.asset))"
          + " aloneMax=\(amount(network.aloneMax, network.asset))"
          + " oneMax=\(amount(network.oneMax, network.asset))"
      )
    case .setAllowances(let all):
      let levels = all.map { "\($0.level)" }.joined(separator: ",")
      let amounts = all.map { amount($0.amount, $0.asset) }.joined(separator: ",")
      return (
        "allowance.set",
        "asset=\(all.first.map { name($0.asset) } ?? "") level=\(levels) amount=\(amounts)"
      )
    case .addAddresses(let add):
      return ("address.add", "network=\(add.network) count=\(add.addresses.count)")
    case .addPayee(let add):
      guard case .payee(let number, _) = reply else { return nil }
      return ("payee.add", "payee=\(number) network=\(add.network) address=\(add.address)")
    case .removePayee(_, let number): return ("payee.remove", "payee=\(number)")
    case .withdraw(let pay):
      return (
        "withdrawal.request",
        funds(pay.account, pay.asset, pay.amount, pay.id)
          + " network=\(pay.network) address=\(pay.address)"
      )
    case .claim(let id): return ("withdrawal.claim", "id=\(id)")
    case .release(let id, let note): return ("withdrawal.release", "id=\(id)" + Self.why(note))
    case .reportDeposit:
      guard case .deposit(let deposit) = reply, deposit.seenAt > 0,
        deposit.state == .credited || deposit.state == .gone
      else { return nil }
      return (
        "deposit.\(deposit.state)",
        funds(deposit.account, deposit.asset, deposit.amount, deposit.id)
          + " network=\(deposit.network) transaction=\(deposit.transaction)"
      )
    case .clearReversal(let id, let note):
      let credit = money.reversals.all[id].map { funds($0.account, $0.asset, $0.amount, id) }
      return ("deposit.clear", (credit ?? "id=\(id)") + Self.why(note))
    case .takeAddress, .reportHolding: return nil
    }
  }

  /// Returns the audit record for a reversal's new status. It has no subject, so the customer does not see it.
  func auditNote(_ reversal: DepositReversal) -> AuditNote {
    let details =
      funds(reversal.account, reversal.asset, reversal.amount, reversal.id)
      + " status=\(reversal.status) network=\(reversal.network) transaction=\(reversal.transaction)"
    return AuditNote(
      subject: .nobody,
      action: reversal.status == .confirmed ? "deposit.reconfirmed" : "deposit.vanished",
      details: String(details.prefix(AuditNote.detailsMax)))
  }

  /// Returns the audit action and details for a manual funds movement or a withdrawal state change.
  func fundsAuditText(_ command: Command, _ reply: Reply) -> (String, String)? {
    if case .funds(_, let isRepeated) = reply, isRepeated { return nil }
    switch command {
    case .deposit(let f): return ("deposit.book", funds(f.account, f.asset, f.amount, f.id))
    case .withdraw(let f): return ("withdrawal.book", funds(f.account, f.asset, f.amount, f.id))
    case .transfer(let t):
      return ("transfer", funds(t.from, t.asset, t.amount, t.id) + " to=\(t.to.value)")
    case .requestWithdrawal(let r):
      return (
        "withdrawal.request",
        funds(r.account, r.asset, r.amount, r.id) + " network=\(r.network) address=\(r.address)"
      )
    case .moveWithdrawal(let move):
      guard case .withdrawal(let answer) = reply else {
        return ("withdrawal.\(move.state)", "id=\(move.id)" + Self.why(move.note))
      }
      // This reply means either a repeated command or an approval that is not yet the last.
      guard !answer.isRepeated else { return nil }
      return (
        "withdrawal.agree",
        "id=\(move.id) agreed=\(answer.agreed) needed=\(answer.needed)" + Self.why(move.note)
      )
    default: return nil
    }
  }

  /// Formats an optional reason for the audit details.
  static func why(_ note: String) -> String { note.isEmpty ? "" : " note=\(note)" }

  private func funds(
    _ account: AccountID, _ asset: AssetID, _ amount: Int64, _ id: String
  ) -> String {
    "account=\(account.value) asset=\(name(asset)) amount=\(self.amount(amount, asset)) id=\(id)"
  }
}
