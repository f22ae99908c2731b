// BatchHandlers: lists the batches of payouts, and serves each as a list and as a file.
//
// Invariant: a file has only the payouts that are still open, so one that is paid or refunded is never sent again.
// Not here: creating a batch (PayoutHandlers), the file's format (Banking's PayoutFile).

import Banking
import Gateway
import Market
import Schema
import Support

/// The routes for batches.
struct BatchHandlers: AdminHandlers {
  let context: AdminContext

  /// Lists `?before=NUMBER&limit=N` as `{batches, next}`, newest first.
  func list() throws(AdminRequestError) -> Action {
    let (before, limit) = (
      try context.queryInteger("before", in: 0...Int64.max), try context.pageSize()
    )
    return .reading { model in
      let found = try model.payoutBatches(before: before.map { UInt64($0) } ?? .max, limit: limit)
      return AdminResponse.list(
        "batches", found, at: model.appliedIndex,
        rest: { $0.field("next", optional: found.count < limit ? nil : found.last?.number) }
      ) { Self.write($0, model.catalog, to: &$1) }
    }
  }

  /// Returns the batch with its `withdrawals`, each with the `reference` under which it must be paid.
  func show(_ name: String) throws(AdminRequestError) -> Action {
    find(name) { batch, model in
      try SteppedList<Withdrawal, UInt32>(name: "withdrawals") {
        try $0.payouts(of: batch, from: $1, limit: $2)
      } write: { withdrawal, model, w in
        FundsHandlers.write(withdrawal, model.catalog, to: &w)
        context.writeHolder(of: withdrawal, model, to: &w)
        w.field("reference", withdrawal.payoutID)
      } rest: { [catalog = model.catalog] in
        Self.write(batch, catalog, to: &$1)
      }.start(model)
    }
  }

  /// Returns the pain.001 document.
  func file(_ name: String) throws(AdminRequestError) -> Action {
    find(name) { batch, model in
      guard let network = model.catalog.network(batch.bank.asset, batch.bank.network),
        !model.catalog.holdsWithdrawals(on: network.name)
      else { return .respond(AdminResponse.rejected(.restoreUnconfirmed)) }
      let file = PayoutFile(model.catalog.statementAccount(network), holder: network.holder)
      return .gather { (model, position: UInt32?) in
        let page = try model.payouts(of: batch, from: position, limit: 500)
        let open = page.items.filter { $0.state == .sent }
        return ListPage(
          items: open.map { PayoutFile.Payout($0, holder: context.holder(of: $0, model) ?? "") },
          next: page.next)
      } then: { payouts, _ in
        guard !payouts.isEmpty else {
          return .fail(
            AdminFailure(
              409, "every payout of batch \(batch.number) is confirmed or refunded", code: "closed")
          )
        }
        return .bankWork {
          var response = Response(status: 200, body: file.bytes(batch, payouts, at: context.time))
          response.type = "application/xml"
          response.headers.append(
            ("Content-Disposition", "attachment; filename=\"\(PayoutFile.id(of: batch)).xml\""))
          return .respond(response)
        }
      }
    }
  }

  /// Continues with the batch that has this number or id.
  private func find(
    _ name: String, then: @escaping @Sendable (PayoutBatch, ReadModel) throws -> Action
  ) -> Action {
    .withState { model in
      guard let batch = try UInt64(name.split(separator: "-").last ?? "").flatMap(model.payoutBatch)
      else {
        return .fail(
          AdminFailure(404, "no such batch: \(name.prefix(40)); see 'exctl bank batches'"))
      }
      return try then(batch, model)
    }
  }

  static func write(_ batch: PayoutBatch, _ catalog: Catalog, to w: inout JSONWriter) {
    w.field("number", batch.number)
    w.field("id", PayoutFile.id(of: batch))
    w.fields(batch.bank, catalog)
    w.field("count", batch.count)
    w.field("amount", decimal: batch.total, scale: catalog.terms(of: batch.bank.asset).scale)
    w.field("createdAt", batch.createdAt)
  }
}
