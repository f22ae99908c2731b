// UntaggedDeposit: a deposit that reached a shared address without a valid tag, as the audit log records it.
//
// The engine rejects the report of such a deposit and stores nothing, so the audit log is its only record.
// Not here: the routes (UntaggedDepositHandlers).

import Market
import Schema
import Support
import Wire

/// The latest report of a deposit without a valid tag.
struct UntaggedDeposit {
  /// The number of audit records that are examined, newest first.
  private static let recordsMax = 2_000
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

  /// Returns the record to write for a report, or `nil` if the address is not shared, the amount is below the
  /// minimum deposit, or the deposit's status is already recorded.
  static func note(of report: ReportDeposit, _ model: ReadModel) throws -> AuditNote? {
    guard let network = model.catalog.network(report.asset, report.network),
      report.amount >= network.depositMin,
      try model.sharedAddresses(network: report.network).contains(where: {
        $0.lowercased() == report.address.lowercased()
      })
    else { return nil }
    let isConfirmed = report.confirmations >= network.confirmations
    let status = report.isGone ? "gone" : isConfirmed ? "confirmed" : "unconfirmed"
    let id = id(
      network: report.network, transaction: TransactionID.normalised(report.transaction),
      output: report.output)
    guard try all(model).first(where: { $0.id == id })?["status"] != status else { return nil }
    let (asset, scale) = model.catalog.terms(of: report.asset)
    // The tag is last, because it may be cut.
    let details =
      "network=\(report.network) transaction=\(report.transaction) output=\(report.output) asset=\(asset) "
      + "amount=\(Decimal.text(report.amount, scale: scale, decimals: scale)) status=\(status) tag=\(report.tag)"
    return AuditNote(
      subject: .untaggedDeposits, action: reportAction,
      details: String(details.prefix(AuditNote.detailsMax)))
  }

  /// Returns the deposits that await a decision, oldest first.
  static func queue(_ model: ReadModel) throws -> [UntaggedDeposit] {
    try all(model).reversed().filter { deposit in
      guard !deposit.isDismissed, deposit["status"] != "gone" else { return false }
      // A connector may have reported it again with a valid tag.
      let reported = id(
        network: deposit["network"], transaction: deposit["transaction"], output: deposit.output)
      return try !model.isDepositBooked(deposit.id) && model.deposit(reported) == nil
    }
  }

  var output: UInt32 { UInt32(self["output"]) ?? 0 }

  /// Returns the latest report of each deposit, newest first.
  private static func all(_ model: ReadModel) throws -> [UntaggedDeposit] {
    var (found, seen, dismissed): ([UntaggedDeposit], Set<String>, Set<String>) = ([], [], [])
    for record in try model.records(of: .untaggedDeposits, before: nil, limit: recordsMax) {
      var fields: [Substring: Substring] = [:]
      for pair in record.note.details.utf8.split(separator: UInt8(ascii: " ")) {
        let halves = pair.split(separator: UInt8(ascii: "="), maxSplits: 1)
        if halves.count == 2 { fields[Substring(halves[0])] = Substring(halves[1]) }
      }
      guard record.note.action == reportAction else {
        dismissed.insert(String(fields["id"] ?? ""))
        continue
      }
      let id = id(
        network: String(fields["network"] ?? ""),
        transaction: TransactionID.normalised(String(fields["transaction"] ?? "")),
        output: UInt32(fields["output"] ?? "") ?? 0)
      guard seen.insert(id).inserted else { continue }
      found.append(UntaggedDeposit(id: id, fields: fields, reportedAt: record.stamp))
    }
    for at in found.indices { found[at].isDismissed = dismissed.contains(found[at].id) }
    return found
  }
}
