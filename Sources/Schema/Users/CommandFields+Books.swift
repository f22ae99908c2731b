// CommandFields+Books: the audit fields of `BooksCommand`.
//
// Invariant: the text is hashed into the audit log, so changing it requires a new behaviour version.
// Not here: action names (Engine's Exchange+Books).

import Wire

extension CommandFields {
  mutating func add(_ command: BooksCommand) {
    switch command {
    case .importStatement(let statement):
      let account = statement.result
      add(account.name)
      add("firstDay", Int64(account.firstDay) * User.day)
      add("lastDay", Int64(account.lastDay) * User.day)
      add("lines", statement.lines)
      add("opening", account.opening, of: account.name.asset)
      add("closing", account.closing, of: account.name.asset)
      add(optional: "layout", account.layout)
    case .approvePayouts(let bank, _), .exportPayouts(let bank, _): add(bank)
    case .report(let item, let isGone):
      add("id", item.id)
      add(item.transfer)
      if isGone { add("gone", true) }
    case .settle(let settlement):
      add("id", settlement.item)
      add(settlement.destination)
      add(optional: "note", settlement.note)
    case .undoBooking(let asset, let id, let amount, let note):
      add("id", id)
      add(asset: asset)
      add("amount", Self.decimal(signed: amount, scale: scale(asset)))
      add(optional: "note", note)
    case .settleDebt(let settle):
      add("account", settle.account.value)
      add(asset: settle.asset)
      add("amount", settle.amount, of: settle.asset)
      if settle.paid != 0 {
        add("payer", settle.payer.value)
        add("paid", settle.paid, of: settle.paidAsset)
        add("paidAsset", name(of: settle.paidAsset))
      }
      add(optional: "note", settle.note)
    case .repeatPayment(let request): request.describe(in: &self)
    // The audit log does not record these commands.
    case .stage, .reseal: break
    }
  }

  /// Adds the item that a settlement refers to.
  package mutating func add(_ item: UnassignedItem, settledBy settlement: Settlement) {
    var part = item.transfer
    part.amount = settlement.amount
    add(part)
  }

  private mutating func add(_ transfer: OutsideTransfer) {
    add(BankName(transfer.asset, transfer.network))
    add("amount", Self.decimal(signed: transfer.amount, scale: scale(transfer.asset)))
    add("transaction", transfer.transaction)
  }

  private mutating func add(_ bank: BankName) {
    add(asset: bank.asset)
    add("network", bank.network)
  }

  private mutating func add(_ destination: Destination) {
    switch destination {
    case .account(let account): add("account", account.value)
    case .withdrawals(let ids):
      add("withdrawals", ids.prefix(10).joined(separator: ","))
      if ids.count > 10 { add("count", ids.count) }
    case .recall(let deposit, let account, _):
      add("account", account.value)
      add("recalls", deposit)
    case .booking(let id): add("booking", id)
    case .item(let id): add("item", id)
    case .charge: add("charge", true)
    case .sender(let address, let tag, _):
      add("address", address)
      add(optional: "tag", tag)
    case .dismissed: break
    }
  }
}
