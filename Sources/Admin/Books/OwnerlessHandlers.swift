// OwnerlessHandlers: routes with which a connector lists transfers that belong to no account, and repeats the
// withdrawals that a restore has lost.
//
// Invariant: every call is safe to repeat.
// Not here: settling the items (UnassignedHandlers), deposits to a shared address (CustodyHandlers).

import Gateway
import Market
import Schema
import Support

/// The connectors' routes for unassigned items and lost withdrawals.
struct OwnerlessHandlers: AdminHandlers {
  let context: AdminContext

  /// Returns `{totals: [{asset, network, amount}]}`, the sums of the confirmed deposits that are listed.
  func listTotals() throws(AdminRequestError) -> Action {
    .reading { model in
      AdminResponse.list("totals", model.catalog.networks, at: model.appliedIndex) { network, w in
        w.fields(network.bankName, model.catalog)
        w.field(
          "amount", sum: model.ownerlessDeposits(on: network),
          scale: model.catalog.terms(of: network.asset).scale)
      }
    }
  }

  /// Lists the fields of a deposit's report, plus `outgoing?` and `accountId?`. Returns `{id, listed}`.
  func report() throws(AdminRequestError) -> Action {
    try context.requireBooks()
    let (report, isOutgoing, hint) = try context.readBody { fields throws(AdminFailure) in
      (
        try CustodyHandlers(context: context).depositReport(&fields),
        try fields.optionalFlag("outgoing") ?? false,
        try fields.optionalInteger("accountId", in: 1...Int64.max)
      )
    }
    guard let network = context.catalog.network(report.asset, report.network) else {
      return .respond(AdminResponse.rejected(.networkClosed))
    }
    var transfer = OutsideTransfer(report)
    if isOutgoing { transfer.amount = -transfer.amount }
    var item = UnassignedItem(transfer, .reported)
    (item.isConfirmed, item.hint) = (
      report.confirmations >= network.confirmations, AccountID(UInt64(hint ?? 0))
    )
    // Anybody can send dust.
    guard isOutgoing else {
      return submit(item, isGone: report.isGone || report.amount < network.depositMin)
    }
    return report.isGone ? submit(item, isGone: true) : submitIfUnknown(item)
  }

  /// An outdated journal lacks payments that Castle has, and so does any journal for a payment by hand.
  private func submitIfUnknown(_ item: UnassignedItem) -> Action {
    .withState(failure: AdminResponse.notRead) { model in
      guard try model.indexRows() else { return submitIfUnknown(item) }
      let (transfer, id) = (item.transfer, TransactionID.normalised(item.transfer.transaction))
      let search = SharedBankID(id, asset: transfer.asset, withdrawal: nil)
      let isPaid = try model.accounts(matching: .transaction, transfer.transaction).contains {
        account in
        try search.withdrawals(of: account, model).contains {
          $0.amount == -transfer.amount && $0.address.lowercased() == transfer.address.lowercased()
        }
      }
      // A debit by hand can include the withdrawal fee.
      let fee = model.catalog.network(transfer.asset, transfer.network)?.fee ?? 0
      let isDebited = try model.debit(id).map {
        $0.asset == transfer.asset && [0, fee].contains($0.amount + transfer.amount)
      }
      return submit(item, isGone: isPaid || isDebited == true)
    }
  }

  private func submit(_ item: UnassignedItem, isGone: Bool) -> Action {
    context.write(.books(.report(item, isGone: isGone))) { reply, w in
      w.field("id", item.id)
      if case .funds(let amount, _) = reply { w.field("listed", amount != 0) }
    }
  }

  /// Claims the paid withdrawal `{id, accountId, asset, amount, fee, network, address}`, even if a restore has lost its
  /// request or its approval. The part that the account cannot cover becomes a debt.
  func repeatWithdrawal() throws(AdminRequestError) -> Action {
    try context.requireBooks()
    let request = try context.readBody { fields throws(AdminFailure) in
      let asset = try context.asset(in: &fields)
      let unit = context.catalog.unit(of: asset)
      return RequestWithdrawal(
        account: AccountID(UInt64(try fields.integer("accountId", in: 1...Int64.max))),
        asset: asset.id,
        amount: try fields.amount(in: unit), fee: try fields.amount("fee", in: unit),
        network: try fields.networkName(),
        address: try fields.word("address", 1...CommandCodec.Limit.address),
        id: try fields.movementID())
    }
    return context.write(.books(.repeatPayment(request))) { reply, w in
      w.field("id", request.id)
      FundsHandlers.write(reply, .sending, to: &w)
    }
  }
}
