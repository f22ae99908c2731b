// UntaggedDepositHandlers: lists, assigns and dismisses deposits that arrived at a shared address without a valid tag.
//
// Invariant: the booking has the id of the on-chain deposit, so one output is assigned at most once.
// Not here: their audit records (UntaggedDeposit), other manual bookings (FundsHandlers).

import Gateway
import Market
import Schema
import Support
import Wire

/// The routes for deposits with a missing tag.
struct UntaggedDepositHandlers: AdminHandlers {
  let context: AdminContext

  /// Lists the deposits that await a decision, oldest first: `?offset=N&limit=N`.
  func list() throws(AdminRequestError) -> Action {
    let page = try context.offsetPage()
    return UntaggedDeposit.scan().run { records, model in
      let (all, isTruncated) = (
        try UntaggedDeposit.queue(records, model), records.count > UntaggedDeposit.recordsMax
      )
      let rest: (inout JSONWriter) -> Void = { w in
        page.write(total: all.count, isComplete: !isTruncated, to: &w)
        w.field("truncated", isTruncated)
      }
      let response = AdminResponse.list(
        "deposits", page.of(all), at: model.appliedIndex, rest: rest
      ) {
        deposit, w in
        w.field("id", deposit.id)
        w.field("asset", deposit["asset"])
        w.field("amount", deposit["amount"])
        w.field("network", deposit["network"])
        w.field("txId", deposit["transaction"])
        w.field("output", deposit.output)
        w.field("tag", deposit["tag"])
        w.field("confirmed", deposit["status"] == "confirmed")
        w.field("reportedAt", deposit.reportedAt)
      }
      return .respond(response)
    }
  }

  /// Removes a deposit from the list without moving funds: `{id, note?}` -> `{id, dismissed}`.
  func dismiss() throws(AdminRequestError) -> Action {
    let (id, reason) = try context.readBody { fields throws(AdminFailure) in
      (try fields.movementID(), try fields.note())
    }
    return UntaggedDeposit.scan(ids: [id]).run { records, model in
      guard try !UntaggedDeposit.queue(records, model).isEmpty else {
        let problem = "no untagged deposit has the id \(id); it may have been assigned or dismissed"
        return .respond(AdminResponse.error(AdminFailure(404, problem)))
      }
      let note = AuditNote(
        subject: .untaggedDeposits, action: UntaggedDeposit.dismissAction,
        details: "id=\(id) note=\(CommandFields.escaped(reason))")
      guard note.isValid else {
        return .respond(AdminResponse.error(AdminFailure(400, "note is too long; shorten it")))
      }
      return context.write(.users(.note(note))) { _, w in
        w.field("id", id)
        w.field("dismissed", true)
      }
    }
  }

  /// `{account, asset, network, txId, output?, amount, evenIfDismissed?}` -> `{id, account, repeated}`.
  func assign() throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let (name, assignment) = try context.readBody { fields throws(AdminFailure) in
      (try fields.accountName("account"), try Assignment(&fields, context))
    }
    let account = try context.account(name)
    let (terms, output) = (assignment.network, assignment.output)
    let funds = ManualMovement(
      account: account.id, asset: terms.asset, amount: assignment.amount, id: assignment.id)
    return UntaggedDeposit.scan(ids: [assignment.id, assignment.oldID]).run { found, model in
      if !terms.isBank, let old = try model.deposit(funds.id), old.isConfirmed,
        (old.account, old.asset, old.amount) == (funds.account, funds.asset, funds.amount)
      {
        return .respond(BankHandlers.repeated(old, model))
      }
      if let conflict = try assignment.conflict(with: funds, found, model) {
        return .respond(AdminResponse.error(conflict))
      }
      let isOrdinary = terms.isBank || model.catalog.behaviour >= Behaviour.checkedOperators
      guard try isOrdinary && !model.isDepositBooked(funds.id) else {
        return try submit(funds, to: account.name, model)
      }
      guard funds.amount >= terms.depositMin else {
        let problem = "amount is below the network's depositMin; lower that, or return the deposit"
        return .respond(AdminResponse.error(AdminFailure(400, problem)))
      }
      var transfer = BankTransfer(
        account: account.id, asset: terms.asset, amount: funds.amount, network: terms.name,
        transaction: assignment.spellings[0])
      transfer.output = output
      return BankHandlers(context: context).submit(transfer, to: account.name)
    }
  }

  /// Books a manual movement, as behaviour version 23 does, or repeats one.
  private func submit(_ funds: ManualMovement, to account: String, _ model: ReadModel) throws
    -> Action
  {
    if let level = model.catalog.directory.missingDepositLevel(funds.account, at: context.time),
      try !model.isDepositBooked(funds.id)
    {
      let problem =
        "deposits need verification level \(level); assign this one when \(account) has reached it"
      return .respond(AdminResponse.error(AdminFailure(409, problem, code: "level")))
    }
    let assigned = AdminFailure(409, "txId was already assigned to another account or amount")
    return context.submit(
      .deposit(funds),
      rejected: { $0 == .fundsIDReused ? .respond(AdminResponse.error(assigned)) : nil },
      then: { reply, index in
        guard case .funds(_, let repeated) = reply else {
          return .respond(AdminResponse.unreadable)
        }
        let response = Response.json { w in
          w.object { w in
            w.field("id", funds.id)
            w.field("account", account)
            w.field("repeated", repeated)
          }
        }
        return .respond(AdminResponse.at(index, response))
      })
  }
}
