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
    return context.write(.funds(.custody(.confirmRestore(confirm)))) { _, w in
      w.field("step", "\(step)")
      w.field("network", network)
    }
  }
}
