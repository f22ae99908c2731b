// Exchange+Books: the handler and the audit action of each `BooksCommand`.
//
// Not here: the audit fields (Schema's CommandFields+Books).

import Schema

extension Exchange {
  mutating func apply(
    books command: BooksCommand, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    switch command {
    case .stage(let part): return try stage(part)
    case .importStatement(let statement): return try start(statement, actor, stamp)
    case .approvePayouts(let bank, let subject): return try startReview(bank, subject, actor)
    case .exportPayouts(let bank, let subject): return try startExport(bank, subject, actor, stamp)
    case .report(let item, let isGone):
      try funds.checkBinding(actor, item.transfer.network, users)
      return try funds.report(item, isGone: isGone, stamp, symbols, &shared, &events)
    case .settle(let settlement): return try settle(settlement, actor, stamp, &events)
    case .undoBooking(let asset, let id, let amount, let note):
      try shared.check(note: note)
      return try undo(booking: id, asset, amount, actor, stamp, &events)
    case .settleDebt(let settle): return try settleDebt(settle, stamp, &events)
    case .repeatPayment(let request): return try repeatPayment(request, actor, stamp, &events)
    case .reseal(let items):
      for resealed in items {
        guard var item = funds.books.item(resealed.id) else { continue }
        item.details = resealed.details
        funds.store(item: item, item.id, stamp, &shared, &events)
      }
      return .done
    }
  }

  private mutating func undo(
    booking id: String, _ asset: AssetID, _ amount: Int64, _ actor: Actor, _ stamp: Int64,
    _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let booking = funds.books.booking(asset, id) else { throw .notInBooks }
    guard booking.amount == amount else { throw .booksChanged }
    let named = booking.bank.network
    guard
      let network = funds.networks.all.first(where: {
        $0.asset == asset && (named.isEmpty || $0.name == named)
      })
    else { throw .networkClosed }
    let nothing = OutsideTransfer(
      asset: asset, network: network.name, transaction: "undo-\(id.prefix(100))", output: 0,
      amount: 0)
    try replace(booking: id, by: nothing, network, actor, stamp, &events)
    shared.reportBalances(&events)
    return .done
  }
}

extension BooksCommand {
  /// Returns the audit action, or `nil` if there is nothing to record. `CommandFields` supplies the details.
  func auditAction(_ reply: Reply) -> String? {
    if case .funds(_, repeated: true) = reply { return nil }
    return switch self {
    case .importStatement: "statement.import"
    case .approvePayouts: "payouts.approve"
    case .exportPayouts: "payouts.export"
    case .report: "unassigned.report"
    case .settle(let settlement):
      switch settlement.destination {
      case .sender: "unassigned.return"
      case .dismissed: "unassigned.dismiss"
      default: "unassigned.assign"
      }
    case .undoBooking: "booking.undo"
    case .settleDebt(let settle): settle.paid == 0 ? "debt.writeOff" : "debt.settle"
    case .repeatPayment: "withdrawal.repeat"
    case .stage, .reseal: nil
    }
  }

  /// The account whose funds the command affects, if it names one.
  var account: AccountID? {
    switch self {
    case .settle(let settlement):
      switch settlement.destination {
      case .account(let account), .recall(_, let account, _): account
      default: nil
      }
    case .settleDebt(let settle): settle.account
    case .repeatPayment(let request): request.account
    default: nil
    }
  }
}
