// UntaggedDepositHandlers: lists and assigns deposits without an owner by their transaction ids, even unreported ones.
//
// Invariant: the booking has the id of the on-chain deposit, so one output is assigned at most once.
// Not here: their audit records (UntaggedDeposit), all unassigned items (UnassignedHandlers).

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
      try context.withQueue(of: records, model) { queued, _ in
        Self.respond(page, queued: queued, isTruncated: records.count > UntaggedDeposit.recordsMax)
      }
    }
  }

  private static func respond(_ page: OffsetPage, queued: [UnassignedItem], isTruncated: Bool)
    -> Action
  {
    .gather { (model, place: QueuePlace?) in
      let found = model.unassignedItems(after: place, limit: 1_000)
      return ListPage(
        items: found.items.filter { $0.reason == .reported && $0.transfer.amount > 0 },
        next: found.next)
    } then: { listed, model in
      let rest = { (w: inout JSONWriter) in
        page.write(total: queued.count + listed.count, isComplete: !isTruncated, to: &w)
        w.field("truncated", isTruncated)
      }
      return .respond(
        AdminResponse.list("deposits", page.of(queued + listed), at: model.appliedIndex, rest: rest)
        {
          UnassignedHandlers.write($0, model.catalog, to: &$1)
          $1.field("reportedAt", $0.listedAt)
        })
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
      guard try !model.isDepositBooked(funds.id) else {
        return submit(repeating: funds, to: account.name)
      }
      guard terms.isBank || model.catalog.behaviour >= Behaviour.checkedOperators else {
        return .fail(AdminContext.behaviourTooOld)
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

  /// Repeats an assignment that an earlier version has booked as a manual movement.
  private func submit(repeating funds: ManualMovement, to account: String) -> Action {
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
