// QueueHandlers: pages through open withdrawals and deposits without reading finished ones.
//
// Not here: listing all withdrawals, and deciding on one (FundsHandlers).

import Gateway
import Market
import Schema
import Support

/// The routes for the queues of open withdrawals and deposits.
struct QueueHandlers: AdminHandlers {
  let context: AdminContext

  /// Lists the withdrawals that await review, or with `stage=payment` the approved ones that are not
  /// confirmed yet. `?offset=N&limit=N` -> `{withdrawals, next, total}`, oldest first.
  func listWithdrawals() throws(AdminRequestError) -> Action {
    let inReview: Bool
    switch context.queryText("stage") {
    case nil, "review": inReview = true
    case "payment": inReview = false
    default: throw .failure(AdminFailure(400, "stage must be review or payment"))
    }
    let page = try context.offsetPage()
    return .read(linearizable: true) { model in
      guard
        let (items, total) = try? model.withdrawalQueue(
          inReview: inReview, offset: page.offset, limit: page.limit)
      else { return AdminResponse.unreadable }
      return AdminResponse.list(
        "withdrawals", items, at: model.appliedIndex, rest: { page.write(total: total, to: &$0) }
      ) { Self.write($0, model, context, to: &$1) }
    }
  }

  static func write(
    _ withdrawal: Withdrawal, _ model: ReadModel, _ context: AdminContext, to w: inout JSONWriter
  ) {
    let isReversed = model.hasOpenReversal(withdrawal.account)
    FundsHandlers.write(withdrawal, model.catalog, to: &w)
    context.writeHolder(of: withdrawal, model, to: &w)
    w.field("bank", model.catalog.network(withdrawal.asset, withdrawal.network)?.isBank == true)
    w.field("exported", withdrawal.isExported)
    w.field("depositReversed", isReversed)
    w.field("restoreHold", model.catalog.holdsWithdrawals(on: withdrawal.network))
    w.key("causes")
    w.array { w in
      for cause in causes(withdrawal, isReversed, model.catalog) { w.string(cause) }
    }
  }

  /// Lists the pending deposits that are not held, or with `review=held` those that are.
  /// `?offset=N&limit=N` -> `{deposits, next, total}`, oldest first.
  func listDeposits() throws(AdminRequestError) -> Action {
    let review = context.queryText("review")
    guard review == nil || review == "held" else {
      throw .failure(AdminFailure(400, "review must be held, or omitted for the other deposits"))
    }
    let page = try context.offsetPage()
    return .read(linearizable: true) { model in
      let (items, total) = model.depositQueue(
        held: review != nil, offset: page.offset, limit: page.limit)
      return AdminResponse.list(
        "deposits", items, at: model.appliedIndex, rest: { page.write(total: total, to: &$0) }
      ) {
        FundsHandlers.write($0, model, at: context.time, to: &$1)
      }
    }
  }

  /// Returns why a withdrawal awaits review. The engine stores only the number of approvals, so the
  /// causes follow from that and from the current state of the customer and the network.
  private static func causes(
    _ withdrawal: Withdrawal, _ isReversed: Bool, _ catalog: Catalog
  ) -> [String] {
    guard withdrawal.state == .requested else { return [] }
    var causes = isReversed ? ["depositReversed"] : []
    guard withdrawal.isCounted else { return causes + ["manual"] }
    if let owner = catalog.directory.user(owning: withdrawal.account) {
      if owner.isWatched { causes.append("watched") }
      if !owner.hasWithdrawn { causes.append("first") }
    }
    let limit = catalog.network(withdrawal.asset, withdrawal.network)?.autoApprovalMax ?? .max
    if withdrawal.needed > 1 {
      causes.append("aboveOneMax")
    } else if withdrawal.amount + withdrawal.fee > limit {
      causes.append("aboveAloneMax")
    } else if causes.isEmpty, !withdrawal.review.isHeld {
      causes.append("dailyTotal")
    }
    return causes
  }
}
