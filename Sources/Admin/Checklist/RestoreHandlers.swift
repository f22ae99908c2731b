// RestoreHandlers: lists and confirms the steps that remain after a restore or forced recovery.
//
// Invariant: every call is safe to repeat.
// Not here: the steps' texts (RestoreList), the rules (Engine's FundsState+Restore).

import Gateway
import Market
import Schema
import Support

/// The routes for the steps of a restore.
struct RestoreHandlers: AdminHandlers {
  let context: AdminContext

  /// Returns `{steps: [{step, network, problem, remedy}], restored, lastIndex, lastTime, closed}`.
  func show() -> Action {
    .reading { model in
      let (restore, isClosed) = (model.catalog.restore, model.catalog.isClosed)
      return AdminResponse.list(
        "steps", model.catalog.restoreItems, at: model.appliedIndex,
        rest: { w in
          w.field("restored", restore != .none)
          w.field("lastIndex", restore.lastIndex)
          w.field("lastTime", restore.lastTime)
          w.field("closed", isClosed)
        }
      ) { item, w in
        w.field("step", "\(item.step)")
        w.field("network", item.network)
        w.field("problem", item.problem)
        w.field("remedy", item.remedy)
      }
    }
  }

  /// Confirms `{step, network?, note?}`. The step is `network`, `deposits`, `manual` or `access`.
  func confirm() throws(AdminRequestError) -> Action {
    let (step, network, note) = try context.readBody { fields throws(AdminFailure) in
      let name = PlainText.trimmed(try fields.text("step")).lowercased()
      guard let step = ConfirmRestore.Step.allCases.first(where: { "\($0)" == name }), step != .open
      else { throw fields.invalid("step", "must be network, deposits, manual or access") }
      let network = step.hasNetwork ? try fields.networkName() : ""
      return (step, network, try fields.note())
    }
    return try write(step, network, note)
  }

  /// Lets customers return: `{note?}`.
  func open() throws(AdminRequestError) -> Action {
    let note = try context.readBody { fields throws(AdminFailure) in
      try fields.note()
    }
    return try write(.open, "", note)
  }

  private func write(_ step: ConfirmRestore.Step, _ network: String, _ note: String)
    throws(AdminRequestError) -> Action
  {
    try context.requireFreshCatalog()
    let catalog = context.catalog
    guard catalog.restore.epoch > 0 || catalog.restoreSteps.isOpen else {
      throw .failure(AdminFailure(409, "no restore is recorded, so there is nothing to confirm"))
    }
    guard network.isEmpty || catalog.networks.contains(where: { $0.name == network }) else {
      throw .failure(AdminFailure(404, "no such network: \(network); see 'exctl restore status'"))
    }
    guard step != .open || !catalog.restoreSteps.needsAccessReview else {
      let problem =
        "revoked keys and locked logins may work again; repeat those changes, and run 'exctl restore confirm access' first"
      throw .failure(AdminFailure(409, problem, code: "restored"))
    }
    let confirm = ConfirmRestore(
      epoch: catalog.restore.epoch, step: step, network: network, note: note)
    let write = context.write(.funds(.custody(.confirmRestore(confirm)))) { _, w in
      w.field("step", "\(step)")
      w.field("network", network)
    }
    guard step == .network, catalog.networks.hasBank(named: network),
      catalog.holdsWithdrawals(on: network)
    else {
      return write
    }
    return .gather { (model, place: QueuePlace?) in
      let page = model.unassignedItems(after: place, limit: 1_000)
      return ListPage(
        items: page.items.filter { $0.transfer.network == network && $0.transfer.amount < 0 },
        next: page.next)
    } then: { payments, model in
      try Self.obstacle(on: network, payments: payments.count, model).map {
        .fail(AdminFailure(409, $0, code: "restored"))
      } ?? write
    }
  }

  /// Returns why the statements of a bank network cannot rule out a lost payout yet.
  private static func obstacle(on network: String, payments: Int, _ model: ReadModel) throws
    -> String?
  {
    let (states, resumed) = (
      try model.reconciliations().filter { $0.account.name.network == network },
      model.catalog.restore.resumedAt
    )
    if let old = states.first(where: { $0.account.completeUntil <= resumed }) {
      return
        "the statements of \(network) are complete only until \(CivilTime.text(old.account.completeUntil)) UTC; "
        + "import one that ends after \(CivilTime.text(resumed)) UTC"
    }
    if !states.isEmpty, payments > 0 {
      return "\(payments) payment(s) on \(network) have no owner; see 'exctl unassigned list'"
    }
    return states.allSatisfy(\.isReconciled)
      ? nil : "the books of \(network) differ from the bank's; see 'exctl bank status'"
  }
}
