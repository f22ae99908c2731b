// BankAccountHandlers: compares each bank account with the books, and lists and undoes its bookings in transit.
//
// Not here: the comparison (Market's Reconciliation), booking a transfer by hand (BankHandlers).

import Banking
import Gateway
import Market
import Schema
import Support

/// The routes for bank accounts.
struct BankAccountHandlers: AdminHandlers {
  let context: AdminContext

  /// Lists the bank networks as `{accounts}`. Before its first statement, an account's `lastDay` is null.
  func list() throws(AdminRequestError) -> Action {
    .reading { model in
      let (states, catalog) = (try model.reconciliations(), model.catalog)
      return AdminResponse.list(
        "accounts", catalog.networks.filter(\.isBank), at: model.appliedIndex
      ) { network, w in
        let state = states.first { $0.account.name == network.bankName }
        let scale = catalog.terms(of: network.asset).scale
        w.fields(network.bankName, catalog)
        w.field("iban", network.sharedAddress)
        w.field("firstDay", optional: state.map { BankDay.text($0.account.firstDay) })
        w.field("lastDay", optional: state.map { BankDay.text($0.account.lastDay) })
        w.field("closing", decimal: state?.account.closing ?? 0, scale: scale)
        w.field("inTransit", decimal: state?.inTransit ?? 0, scale: scale)
        w.field("overdue", state?.overdueCount ?? 0)
        w.field("difference", decimal: state?.difference ?? 0, scale: scale)
        w.field("reconciled", state?.isReconciled == true)
        w.field("latePayouts", model.latePayouts(of: network.bankName, at: context.time))
        w.field("layout", state?.account.layout ?? "")
        w.field("busy", model.bankJob(network.bankName)?.isRunning == true)
      }
    }
  }

  /// Lists `?asset=&network=&offset=&limit=` as `{bookings, next}`, the most overdue first.
  func listTransit() throws(AdminRequestError) -> Action {
    let (network, page) = (try context.queryBank(), try context.offsetPage())
    return .reading { model in
      let found = model.transitBookings(
        network.asset, after: nil, skipping: page.offset, limit: page.limit)
      let own = found.items.filter { ["", network.name].contains($0.bank.network) }
      return AdminResponse.list(
        "bookings", own, at: model.appliedIndex,
        rest: { $0.field("next", optional: found.next == nil ? nil : page.offset + page.limit) }
      ) { booking, w in
        w.field("id", booking.id)
        w.fields(booking.bank, model.catalog)
        w.field("account", model.catalog.accountName(booking.account))
        w.field(
          "amount", decimal: booking.amount, scale: model.catalog.terms(of: network.asset).scale)
        w.field("txId", booking.transaction)
        w.field("bookedAt", booking.bookedAt)
        w.field("overdue", model.isOverdue(booking))
      }
    }
  }

  /// Reverses the booking `{id, asset?, note?}`, which the bank will never show.
  func undo() throws(AdminRequestError) -> Action {
    try context.requireBooks()
    let (id, asset, note) = try context.readBody { fields throws(AdminFailure) in
      (
        try fields.word("id", 1...CommandCodec.Limit.address), try fields.optionalText("asset"),
        try fields.note()
      )
    }
    let assets =
      try asset.map { name throws(AdminRequestError) in [try context.asset(name)] }
      ?? context.catalog.assets
    return .withState { model in
      let found = assets.compactMap { model.transitBooking($0.id, id) }
      guard let booking = found.first else { return .respond(AdminResponse.rejected(.notInBooks)) }
      guard found.count == 1 else {
        return .fail(AdminFailure(400, "several assets have the booking \(id); name one"))
      }
      if let deposit = try TransitBooking.Origin.deposit.record(in: id).flatMap(model.deposit),
        deposit.state == .pending
      {
        return .fail(
          AdminFailure(
            409,
            "this deposit is not credited; hold it, and run 'exctl deposit discard \(deposit.id)'"))
      }
      return context.write(
        .books(.undoBooking(booking.bank.asset, id: id, amount: booking.amount, note: note))
      ) {
        $1.field("id", id)
      }
    }
  }
}
