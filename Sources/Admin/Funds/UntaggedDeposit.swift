// UntaggedDeposit: a deposit that reached a shared address without a valid tag, as the audit log records it.
//
// Before `Behaviour.books`, the audit log is the only record of such a deposit. From then on it is an unassigned item,
// and the audit log records only that the chain has dropped it.
// Not here: the routes (UntaggedDepositHandlers, UnassignedHandlers).

import Gateway
import Market
import Schema
import Support
import Wire

/// A report or the dismissal of a deposit without a valid tag.
struct UntaggedDeposit {
  /// The number of audit records that the list examines, newest first.
  static let recordsMax = 2_000
  static let reportAction = "deposit.untagged"
  static let dismissAction = "deposit.dismiss"

  let id: String
  /// The `name=value` pairs of the record.
  let fields: [Substring: Substring]
  let reportedAt: Int64
  var isDismissed = false

  subscript(name: Substring) -> String { String(fields[name] ?? "") }

  /// Returns the id under which an assignment books the output.
  static func id(network: String, transaction: String, output: UInt32) -> String {
    Hex.encode(
      ReportDeposit.hash(network: network, transaction: transaction, output: output).prefix(16))
  }

  /// Returns the item for a report of at least the minimum deposit to a shared address, and otherwise `nil`.
  static func item(of report: ReportDeposit, _ model: ReadModel) throws -> UnassignedItem? {
    guard let network = model.catalog.network(report.asset, report.network),
      report.amount >= network.depositMin,
      try model.sharedAddresses(network: network.name).contains(where: {
        $0.lowercased() == report.address.lowercased()
      })
    else { return nil }
    var item = UnassignedItem(OutsideTransfer(report), .reported)
    if !network.isBank { item.transfer.transaction = TransactionID.normalised(report.transaction) }
    item.isConfirmed = report.confirmations >= network.confirmations
    return item
  }

  /// Returns the search for the newest records of all deposits, or for some deposits' records of any age.
  static func scan(ids: [String]? = nil) -> AuditScan<Self> {
    AuditScan(of: .untaggedDeposits, limit: recordsMax + 1) {
      let record = Self($0)
      return ids?.contains(record.id) ?? true ? record : nil
    }
  }

  /// Returns the record to write for a report, or `nil` if `known` says the same.
  static func note(of item: UnassignedItem, isGone: Bool, known: Self?, _ catalog: Catalog)
    -> AuditNote?
  {
    let (transfer, status) = (
      item.transfer, isGone ? "gone" : item.isConfirmed ? "confirmed" : "unconfirmed"
    )
    let (asset, scale) = catalog.terms(of: transfer.asset)
    let amount = Decimal.text(transfer.amount, scale: scale, decimals: scale)
    if let known, [known["status"], known["asset"], known["amount"]] == [status, asset, amount] {
      return nil
    }
    let isBank = catalog.network(transfer.asset, transfer.network)?.isBank == true
    // The tag is last, because it may be cut.
    let details =
      "network=\(transfer.network) transaction=\(transfer.transaction) output=\(transfer.output) asset=\(asset) "
      + "amount=\(amount) status=\(status)\(isBank ? " exactId=true" : "") tag=\(transfer.tag)"
    return AuditNote(
      subject: .untaggedDeposits, action: reportAction,
      details: String(details.prefix(AuditNote.detailsMax)))
  }

  /// Returns the reason why the deposit's item or records forbid this booking, or `nil` if they allow it.
  static func conflict(
    with funds: ManualMovement, evenIfDismissed: Bool, _ records: [Self], _ model: ReadModel
  ) throws -> AdminFailure? {
    // A repeated request must get the engine's answer, even if the records have changed since.
    guard try !model.isDepositBooked(funds.id) else { return nil }
    let (known, listed) = (latest(records).first, model.unassignedItem(funds.id))
    if listed == nil, known?["status"] == "gone" {
      return AdminFailure(
        409, "the chain has dropped this deposit; wait until the connector reports it again",
        code: "gone")
    }
    if let item = listed ?? known?.item(model.catalog) {
      guard item.isConfirmed else {
        return AdminFailure(
          409, "this deposit lacks confirmations; assign it once the connector reports them",
          code: "unconfirmed")
      }
      guard (item.transfer.asset, item.transfer.amount) == (funds.asset, funds.amount) else {
        let (reported, given) = (
          model.catalog.text(item.transfer.amount, of: item.transfer.asset),
          model.catalog.text(funds.amount, of: funds.asset)
        )
        return AdminFailure(
          409, "this deposit was reported as \(reported), not \(given); assign that amount",
          code: "mismatch")
      }
    }
    guard !evenIfDismissed, try known?.isDismissed == true || model.isItemClosed(funds.id) else {
      return nil
    }
    return AdminFailure(
      409,
      "this deposit was dismissed and may have been refunded; check the audit log before you assign it "
        + "as an unlisted deposit (evenIfDismissed)", code: "dismissed")
  }

  /// Continues unless a deposit's item or records forbid the booking. A dismissal counts only if it is from `since`
  /// or later.
  static func check(
    _ transfer: BankTransfer, since: Int64 = 0, then: @escaping @Sendable () -> Action
  ) -> Action {
    let id = id(
      network: transfer.network, transaction: transfer.transaction, output: transfer.output)
    let funds = ManualMovement(
      account: transfer.account, asset: transfer.asset, amount: transfer.amount, id: id)
    return scan(ids: [id]).run { records, model in
      let isDismissed =
        try records.contains { $0.isDismissed && $0.reportedAt >= since }
        || model.closedItem(id)?.listedAt ?? -1 >= since
      let failure = try conflict(with: funds, evenIfDismissed: !isDismissed, records, model)
      return failure.map(Action.fail) ?? then()
    }
  }

  /// Returns the recorded deposits that await a decision and are not listed yet, oldest first.
  fileprivate static func queue(_ records: [Self], _ model: ReadModel) throws -> [UnassignedItem] {
    try latest(records).reversed().compactMap { deposit in
      guard !deposit.isDismissed, deposit["status"] != "gone",
        let item = deposit.item(model.catalog),
        model.unassignedItem(item.id) == nil
      else { return nil }
      // A connector may have reported it again with a valid tag.
      let reported = id(
        network: deposit["network"], transaction: deposit["transaction"],
        output: item.transfer.output)
      let isSettled =
        try model.isDepositBooked(deposit.id) || model.isItemClosed(item.id)
        || [deposit.id, reported].contains { try model.deposit($0) != nil }
      return isSettled ? nil : item
    }
  }

  private func item(_ catalog: Catalog) -> UnassignedItem? {
    guard let asset = catalog.asset(named: self["asset"]),
      let network = catalog.network(asset.id, self["network"]),
      let amount = try? Decimal.parse(self["amount"].utf8, scale: Int(asset.scale))
    else { return nil }
    var transfer = OutsideTransfer(
      asset: asset.id, network: network.name,
      transaction: fields["exactId"] == nil
        ? TransactionID.normalised(self["transaction"]) : self["transaction"],
      output: UInt32(self["output"]) ?? 0, amount: amount)
    (transfer.address, transfer.tag) = (network.sharedAddress, self["tag"])
    var item = UnassignedItem(transfer, .reported)
    (item.isConfirmed, item.listedAt) = (self["status"] == "confirmed", reportedAt)
    return item
  }

  /// Returns the latest report of each deposit, newest first.
  static func latest(_ records: [Self]) -> [Self] {
    let dismissed = Set(records.filter(\.isDismissed).map(\.id))
    var seen: Set<String> = []
    var found = records.filter { !$0.isDismissed && seen.insert($0.id).inserted }
    for at in found.indices { found[at].isDismissed = dismissed.contains(found[at].id) }
    return found
  }

  private init(_ record: AuditRecord) {
    var fields: [Substring: Substring] = [:]
    for pair in record.note.details.utf8.split(separator: UInt8(ascii: " ")) {
      let halves = pair.split(separator: UInt8(ascii: "="), maxSplits: 1)
      if halves.count == 2 { fields[Substring(halves[0])] = Substring(halves[1]) }
    }
    (self.fields, reportedAt) = (fields, record.stamp)
    isDismissed = record.note.action == Self.dismissAction
    let transaction = String(fields["transaction"] ?? "")
    id =
      isDismissed
      ? String(fields["id"] ?? "")
      : Self.id(
        network: String(fields["network"] ?? ""),
        transaction: fields["exactId"] == nil ? TransactionID.normalised(transaction) : transaction,
        output: UInt32(fields["output"] ?? "") ?? 0)
  }
}

extension AdminContext {
  /// Continues once the recorded deposits are unassigned items. Before `Behaviour.books`, `then` gets them instead.
  func withQueue(then: @escaping @Sendable ([UnassignedItem], ReadModel) throws -> Action) -> Action
  {
    UntaggedDeposit.scan().run { try self.withQueue(of: $0, $1, then: then) }
  }

  func withQueue(
    of records: [UntaggedDeposit], _ model: ReadModel,
    then: @escaping @Sendable ([UnassignedItem], ReadModel) throws -> Action
  ) throws -> Action {
    let queued = try UntaggedDeposit.queue(records, model)
    guard !queued.isEmpty, model.catalog.behaviour >= Behaviour.books else {
      return try then(queued, model)
    }
    return list(queued[...]) { .withState { try then([], $0) } }
  }

  func withItems(then: @escaping @Sendable (ReadModel) throws -> Action) -> Action {
    withQueue { try then($1) }
  }

  private func list(_ items: ArraySlice<UnassignedItem>, then: @escaping @Sendable () -> Action)
    -> Action
  {
    guard let item = items.first,
      let request = later().request(.books(.report(item, isGone: false)), as: .edge)
    else { return then() }
    return .submit(request) { outcome in
      guard case .reply = outcome else { return .respond(AdminResponse.notRead) }
      return self.list(items.dropFirst(), then: then)
    }
  }
}
