// UnassignedHandlers: lists the money without an owner, and settles it.
//
// Invariant: only callers who can settle an item or approve that see its other party and its text.
// Not here: the rules (Engine's Exchange+Destinations), the connectors' reports (CustodyHandlers).

import Banking
import Gateway
import Market
import Schema
import Support

/// The routes for unassigned items.
struct UnassignedHandlers: AdminHandlers {
  let context: AdminContext

  private static let destinations = [
    "account", "withdrawals", "batch", "recall", "booking", "item", "charge",
  ]

  /// Lists `?offset=&limit=` as `{items, next, total}`, oldest first.
  func list() throws(AdminRequestError) -> Action {
    let page = try context.offsetPage()
    let showsDetails = (try? context.require(anyOf: [.prepareBankWork])) != nil
    return context.withQueue { queued, model in
      let items =
        queued.isEmpty
        ? model.unassignedItems(skipping: page.offset, limit: page.limit).items : page.of(queued)
      let response = AdminResponse.list(
        "items", items, at: model.appliedIndex,
        rest: { page.write(total: queued.count + model.unassignedCount, to: &$0) }
      ) { item, w in
        Self.write(item, model.catalog, to: &w)
        w.field("reason", "\(item.reason)")
        w.field("address", item.transfer.address)
        w.field(
          "hint", optional: item.hint == .operator ? nil : model.catalog.accountName(item.hint))
        w.field("listedAt", item.listedAt)
        let details = ItemDetails(bytes: showsDetails ? context.secrets.open(item.details) : nil)
        w.field("name", details.name)
        w.field("iban", details.iban)
        w.field("text", details.text)
      }
      return .respond(response)
    }
  }

  static func write(_ item: UnassignedItem, _ catalog: Catalog, to w: inout JSONWriter) {
    w.field("id", item.id)
    w.fields(item.bank, catalog)
    w.field(
      "amount", decimal: item.transfer.amount, scale: catalog.terms(of: item.transfer.asset).scale)
    w.field("txId", item.transfer.transaction)
    w.field("output", item.transfer.output)
    w.field("tag", item.transfer.tag)
    w.field("confirmed", item.isConfirmed)
  }

  /// Settles `{id, amount?, note?}` with one of `account`, `withdrawals`, `batch`, `recall`, `booking`, `item` and
  /// `charge`.
  func assign() throws(AdminRequestError) -> Action {
    try settle { item, fields, model in
      var probe = fields
      guard case let named = Self.destinations.filter({ probe.value($0) != nil }), named.count == 1
      else {
        throw AdminFailure(
          400, "specify exactly one of \(Self.destinations.joined(separator: ", "))")
      }
      var settlement = try destination(named[0], of: item, &fields, model)
      if let asset = model.catalog.asset(item.transfer.asset),
        let part = try fields.optionalAmount("amount", in: model.catalog.unit(of: asset))
      {
        settlement.amount = part * item.transfer.amount.signum()
      }
      return settlement
    }
  }

  private func destination(
    _ name: String, of item: UnassignedItem, _ fields: inout AdminFields, _ model: ReadModel
  ) throws -> Settlement {
    switch name {
    case "account":
      let text = PlainText.trimmed(try fields.accountName(name))
      // A payment reference starts with a letter, and so can a name.
      let referred =
        model.catalog.directory.account(named: text) == nil && Int(text) == nil
        ? DepositTag.account(of: PastedText.name(text)) : nil
      let account = try context.fundsAccount(referred.map { String($0.value) } ?? text)
      if account.id != .fees,
        let network = model.catalog.network(item.transfer.asset, item.transfer.network),
        (1..<max(1, network.depositMin)).contains(item.transfer.amount)
      {
        throw AdminFailure(
          409, "the amount is below depositMin; lower that, return the item, or assign it to fees")
      }
      return Settlement(item, to: .account(account.id))
    case "withdrawals", "batch":
      var all = try fields.words("withdrawals").map { id in
        guard let open = try model.withdrawal(id), open.state.isOpen else {
          throw AdminFailure(404, "no open withdrawal has the id \(id)")
        }
        return open
      }
      if let number = try fields.optionalInteger("batch", in: 1...Int64.max),
        let batch = try model.payoutBatch(UInt64(number))
      {
        all = try model.payouts(of: batch, from: nil, limit: 2_000).items.filter {
          $0.state == .sent
        }
      }
      guard (1...Destination.withdrawalsMax).contains(all.count) else {
        throw AdminFailure(
          400, "\(name) must name 1 to \(Destination.withdrawalsMax) open withdrawals")
      }
      var settlement = Settlement(item, to: .withdrawals(all.map(\.id)))
      settlement.amount = Int64(clamping: all.reduce(Int128(0)) { $0 - Int128($1.amount) })
      return settlement
    case "recall":
      let text = try fields.word(name, 1...CommandCodec.Limit.address)
      let id = TransitBooking.Origin.deposit.record(in: text) ?? text
      let pending = try model.deposit(id).map {
        FundsRecord(account: $0.account, asset: $0.asset, amount: $0.amount)
      }
      guard let credit = try model.credit(ofDeposit: id) ?? pending else {
        throw AdminFailure(404, "no deposit has the id \(id); see 'exctl deposit list --account'")
      }
      var settlement = Settlement(
        item, to: .recall(deposit: id, credit.account, amount: credit.amount))
      settlement.amount = max(item.transfer.amount, -credit.amount)
      return settlement
    case "booking":
      return Settlement(item, to: .booking(try fields.word(name, 1...CommandCodec.Limit.address)))
    case "item":
      guard let other = model.unassignedItem(try fields.text(name)) else {
        throw Rejection.notInBooks.adminFailure
      }
      var settlement = Settlement(item, to: .item(other.id))
      if other.transfer.amount.magnitude < item.transfer.amount.magnitude {
        settlement.amount = -other.transfer.amount
      }
      return settlement
    default:
      guard try fields.flag(name) else { throw fields.invalid(name, "must be true") }
      return Settlement(item, to: .charge)
    }
  }

  /// Pays the incoming item `{id, address?, tag?, holder?, note?}` back. A bank's line goes to its sender by default.
  func payBack() throws(AdminRequestError) -> Action {
    try settle { item, fields, model in
      guard let network = model.catalog.network(item.transfer.asset, item.transfer.network) else {
        throw Rejection.networkClosed.adminFailure
      }
      let sender = ItemDetails(bytes: context.secrets.open(item.details))
      let address = network.normalised(
        address: PlainText.trimmed(try fields.optionalText("address") ?? sender.iban))
      guard !address.isEmpty else {
        throw AdminFailure(400, "the sender's address is unknown; specify address")
      }
      let tag = try fields.word("tag", 0...CommandCodec.Limit.address)
      try network.require(address: address, tag: tag)
      let holder =
        try fields.optionalLine("holder", bytesMax: 140)
        ?? (address == sender.iban ? sender.name : "")
      return Settlement(
        item,
        to: .sender(
          address: address, tag: tag,
          holder: holder.isEmpty ? [] : context.secrets.seal(Array(holder.utf8))))
    }
  }

  /// Removes a connector's item `{id, note?}` that is already in the books, or that was sent back by hand.
  func dismiss() throws(AdminRequestError) -> Action {
    let more: @Sendable (inout JSONWriter) -> Void = { $0.field("dismissed", true) }
    return try settle(more: more) { item, _, _ in Settlement(item, to: .dismissed) }
  }

  /// Submits a settlement, and returns `{id, left}`, where `left` is the amount that stays listed.
  private func settle(
    more: @escaping @Sendable (inout JSONWriter) -> Void = { _ in },
    _ read: @escaping @Sendable (UnassignedItem, inout AdminFields, ReadModel) throws -> Settlement
  ) throws(AdminRequestError) -> Action {
    try context.requireBooks()
    return context.withItems { model in
      do {
        var fields = try AdminFields(parsing: context.request.body)
        let (id, note) = (try fields.movementID(), try fields.note())
        guard let item = model.unassignedItem(id.lowercased()) else {
          throw AdminFailure(404, "no unassigned item has the id \(id); it may be settled already")
        }
        var settlement = try read(item, &fields, model)
        try fields.finish()
        try Self.check(settlement, of: item, model)
        settlement.note = note
        let (left, scale) = (
          settlement.listed - settlement.amount, model.catalog.terms(of: item.transfer.asset).scale
        )
        return context.write(.books(.settle(settlement))) { _, w in
          w.field("id", item.id)
          w.field("left", decimal: left, scale: scale)
          more(&w)
        }
      } catch let failure as AdminFailure {
        return .fail(failure)
      } catch AdminRequestError.unknownName(let failure), AdminRequestError.failure(let failure) {
        return .fail(failure)
      }
    }
  }

  /// Explains what the engine would reject only after the approvals.
  private static func check(_ settlement: Settlement, of item: UnassignedItem, _ model: ReadModel)
    throws(AdminFailure)
  {
    func require(_ holds: Bool, _ problem: String, code: String = "destination")
      throws(AdminFailure)
    {
      if !holds { throw AdminFailure(409, problem, code: code) }
    }
    let (whole, isReported) = (item.transfer.amount, item.reason == .reported)
    try require(
      item.isConfirmed, "this deposit lacks confirmations; wait for the connector",
      code: "unconfirmed")
    try require(
      !isReported || settlement.destination == .dismissed || model.bankAccount(item.bank) == nil,
      "the bank's statement has this transfer too; dismiss the connector's item, and settle the statement's"
    )
    switch settlement.destination {
    case .withdrawals, .recall, .charge:
      try require(whole < 0, "this item has arrived; assign it to an account, or return it")
    case .sender:
      try require(whole > 0, "this item has left; only one that has arrived can be returned")
    case .dismissed: try require(isReported, "a statement line cannot be dismissed; assign it")
    case .booking(let id):
      let booking = model.transitBooking(item.transfer.asset, id)
      try require(
        booking?.amount.signum() == whole.signum(),
        "\(id) is no booking in transit in the item's direction")
    case .account, .item: break
    }
    try require(
      settlement.amount.signum() == whole.signum()
        && settlement.amount.magnitude <= whole.magnitude,
      "the settled amount must be above 0 and at most the item's")
    try require(
      settlement.amount == whole || !isReported || whole < 0,
      "a deposit on a chain must be settled whole")
  }
}
