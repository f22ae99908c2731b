// RestoreList: describes each open step of a restore, for `exctl restore status`, the console and the checklist.
//
// Not here: the holds (Engine's FundsState+Restore), the routes (RestoreHandlers).

import Market
import Schema
import Support

/// An open step of a restore.
struct RestoreItem {
  let step: ConfirmRestore.Step
  var network = ""
  let problem: String
  let remedy: String
}

extension Catalog {
  /// The open steps, in the order in which an operator should take them.
  var restoreItems: [RestoreItem] {
    let (steps, since) = (restoreSteps, "since \(CivilTime.text(restoreSteps.since)) UTC")
    var items: [RestoreItem] = []
    if steps.needsAccessReview {
      items.append(
        RestoreItem(
          step: .access,
          problem:
            "Locks, closures, deposit holds, role, level and password changes, and revocations of keys, sessions "
            + "and links \(since) are lost.",
          remedy: "Repeat them, and run `exctl restore confirm access`."))
    }
    items += steps.heldWithdrawals.filter { $0 != RestoreSteps.manual }.map { item($0, since) }
    if steps.heldWithdrawals.contains(RestoreSteps.manual) {
      items.append(
        RestoreItem(
          step: .manual,
          problem:
            "Withdrawals without a network are held, because payments and bookings by hand \(since) are lost.",
          remedy:
            "Repeat those bookings, and record each paid withdrawal with `exctl withdrawal sent`. Then run "
            + "`exctl restore confirm manual`."))
    }
    if steps.isClosed {
      items.append(
        RestoreItem(
          step: .open, problem: "The exchange is closed to customers.",
          remedy:
            "Once `access` is confirmed, run `exctl restore open`. Other open steps keep their holds."
        ))
    }
    return items
  }

  private func item(_ network: String, _ since: String) -> RestoreItem {
    let held =
      restoreSteps.heldDeposits.contains(network) ? "Deposits and withdrawals" : "Withdrawals"
    let confirm = "`exctl restore confirm network \(network)`"
    let remedy =
      networks.hasBank(named: network)
      ? "Import a statement that ends after the restore, and assign its unknown payments. Check that the bank has no "
        + "pending batch, and run \(confirm)."
      : "Run `excustody reconcile`. With another connector, compare the chain with Castle, and run \(confirm)."
    return RestoreItem(
      step: .network, network: network,
      problem: "\(held) on \(network) are held, because its payments \(since) are lost.",
      remedy: remedy)
  }
}
