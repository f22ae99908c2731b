// UntaggedDeposit: a deposit that reached a shared address without a valid tag, as the audit log records it.
//
// The engine rejects the report of such a deposit and stores nothing, so the audit log is its only record.
// Not here: the routes (UntaggedDepositHandlers).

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

  /// Returns whether a report is of at least the minimum deposit, and to a shared address.
  static func isQueued(_ report: ReportDeposit, _ model: ReadModel) throws -> Bool {
    guard let network = model.catalog.network(report.asset, report.network),
      report.amount >= network.depositMin
    else { return false }
    return try model.sharedAddresses(network: report.network).contains {
      $0.lowercased() == report.address.lowercased()
    }
  }

  /// Returns the search for the newest records of all deposits, or for some deposits' records of any age.
  static func scan(ids: [String]? = nil) -> AuditScan<Self> {
    AuditScan(of: .untaggedDeposits, limit: recordsMax + 1) {
      let record = Self($0)
      return ids?.contains(record.id) ?? true ? record : nil
    }
  }

  /// Returns the record to write for a report, or `nil` if the deposit's status and amount are already recorded.
  static func note(of report: ReportDeposit, ifKnown: Bool, _ records: [Self], _ model: ReadModel)
    -> AuditNote?
  {
    guard let network = model.catalog.network(report.asset, report.network) else { return nil }
    let isConfirmed = report.confirmations >= network.confirmations
    let status = report.isGone ? "gone" : isConfirmed ? "confirmed" : "unconfirmed"
    let id = id(
      network: report.network,
      transaction: network.isBank
        ? report.transaction : TransactionID.normalised(report.transaction),
      output: report.output)
    let (asset, amount) = texts(report.asset, report.amount, model)
    let known = latest(records).first { $0.id == id }
    if known.map({ $0["status"] == status && $0.isOf(asset, amount) }) ?? ifKnown { return nil }
    // The tag is last, because it may be cut.
    let details =
      "network=\(report.network) transaction=\(report.transaction) output=\(report.output) asset=\(asset) "
      + "amount=\(amount) status=\(status)\(network.isBank ? " exactId=true" : "") tag=\(report.tag)"
    return AuditNote(
      subject: .untaggedDeposits, action: reportAction,
      details: String(details.prefix(AuditNote.detailsMax)))
  }

  /// Returns the reason why the deposit's records forbid this booking, or `nil` if they allow it or there are none.
  static func conflict(
    with funds: ManualMovement, evenIfDismissed: Bool, _ records: [Self], _ model: ReadModel
  ) throws
    -> AdminFailure?
  {
    // A repeated request must get the engine's answer, even if the records have changed since.
    guard try !model.isDepositBooked(funds.id), let known = latest(records).first else {
      return nil
    }
    if known["status"] == "gone" {
      return AdminFailure(
        409, "the chain has dropped this deposit; wait until the connector reports it again",
        code: "gone")
    }
    if known["status"] == "unconfirmed" {
      return AdminFailure(
        409, "this deposit lacks confirmations; assign it once the connector reports them",
        code: "unconfirmed")
    }
    let (asset, amount) = texts(funds.asset, funds.amount, model)
    if !known.isOf(asset, amount) {
      let reported = "\(known["amount"]) \(known["asset"])"
      return AdminFailure(
        409, "this deposit was reported as \(reported), not \(amount) \(asset); assign that amount",
        code: "mismatch")
    }
    guard known.isDismissed, !evenIfDismissed else { return nil }
    return AdminFailure(
      409,
      "this deposit was dismissed and may have been refunded; check the audit log before you assign it "
        + "as an unlisted deposit (evenIfDismissed)", code: "dismissed")
  }

  /// Continues unless a deposit's records forbid the booking. A dismissal counts only if it is from `since` or later.
  static func check(
    _ transfer: BankTransfer, since: Int64 = 0, then: @escaping @Sendable () -> Action
  ) -> Action {
    let id = id(
      network: transfer.network, transaction: transfer.transaction, output: transfer.output)
    let funds = ManualMovement(
      account: transfer.account, asset: transfer.asset, amount: transfer.amount, id: id)
    return scan(ids: [id]).run { records, model in
      let isDismissed = records.contains { $0.isDismissed && $0.reportedAt >= since }
      let failure = try conflict(with: funds, evenIfDismissed: !isDismissed, records, model)
      return failure.map { .respond(AdminResponse.error($0)) } ?? then()
    }
  }

  /// Returns the deposits that await a decision, oldest first.
  static func queue(_ records: [Self], _ model: ReadModel) throws -> [Self] {
    try latest(records).reversed().filter { deposit in
      guard !deposit.isDismissed, deposit["status"] != "gone" else { return false }
      // A connector may have reported it again with a valid tag.
      let reported = id(
        network: deposit["network"], transaction: deposit["transaction"], output: deposit.output)
      return try !model.isDepositBooked(deposit.id) && model.deposit(deposit.id) == nil
        && model.deposit(reported) == nil
    }
  }

  var output: UInt32 { UInt32(self["output"]) ?? 0 }

  private func isOf(_ asset: String, _ amount: String) -> Bool {
    self["asset"] == asset && self["amount"] == amount
  }

  /// Returns an asset and an amount as a record spells them.
  private static func texts(_ asset: AssetID, _ amount: Int64, _ model: ReadModel) -> (
    String, String
  ) {
    let (name, scale) = model.catalog.terms(of: asset)
    return (name, Decimal.text(amount, scale: scale, decimals: scale))
  }

  /// Returns the latest report of each deposit, newest first.
  static func latest(_ records: [Self]) -> [Self] {
    let dismissed = Set(records.filter(\.isDismissed).map(\.id))
    var seen: Set<String> = []
    var found = records.prefix(recordsMax).filter { !$0.isDismissed && seen.insert($0.id).inserted }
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
    isDismissed = record.note.action != Self.reportAction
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
