// ReversalHandlers: lists and clears credited deposits that the chain no longer confirms.
//
// Not here: the connector's reports that open them (CustodyHandlers).

import Gateway
import Market
import Schema

/// The routes for reversed deposits.
struct ReversalHandlers: AdminHandlers {
  let context: AdminContext

  /// Returns
  /// `{"reversals": [{id, status, accountId, account, asset, amount, network, txId, output, reportedAt}]}`:
  /// the open reversals, oldest first. Accepts `?offset=N&limit=N`.
  func listReversals() throws(AdminRequestError) -> Action {
    let page = try context.optionalPage()
    return .step { model in
      try SteppedList<DepositReversal, QueuePlace>(name: "reversals", limit: page?.limit ?? .max) {
        model, after, limit in
        model.openReversals(
          after: after, skipping: after == nil ? page?.offset ?? 0 : 0, limit: limit)
      } write: { reversal, model, w in
        let asset = model.catalog.asset(reversal.asset)
        w.field("id", reversal.id)
        w.field("status", "\(reversal.status)")
        w.field("accountId", reversal.account.value)
        w.field("account", model.catalog.accountName(reversal.account))
        w.field("asset", asset?.name ?? "")
        w.field("amount", decimal: reversal.amount, scale: asset.map { Int($0.scale) } ?? 0)
        w.field("network", reversal.network)
        w.field("txId", reversal.transaction)
        w.field("output", reversal.output)
        w.field("reportedAt", reversal.reportedAt)
      } rest: { [total = model.openReversalCount] in
        page?.write(total: total, to: &$1)
      }.start(model)
    }
  }

  /// Clears an open reversal: `{id, note?}` -> `{id, cleared}`.
  func clearReversal() throws(AdminRequestError) -> Action {
    let (id, note) = try context.readBody { fields throws(AdminFailure) in
      (try fields.movementID(), try fields.note())
    }
    return .withState { model in
      guard try model.reversal(id) != nil else {
        return .respond(AdminResponse.rejected(.reversalUnknown))
      }
      return context.write(.funds(.clearReversal(id: id, note: note))) { _, w in
        w.field("id", id)
        w.field("cleared", true)
      }
    }
  }
}
