// Assignment: an operator's request to credit a deposit without a valid tag, and the earlier records that forbid it.
//
// Not here: booking it (UntaggedDepositHandlers).

import Gateway
import Market
import Schema

struct Assignment: Sendable {
  let network: Network
  let transaction: String
  let output: UInt32
  let amount: Int64
  private let evenIfDismissed: Bool

  init(_ fields: inout AdminFields, _ context: AdminContext) throws(AdminFailure) {
    let (asset, name) = (try context.asset(in: &fields), try fields.networkName())
    guard let terms = context.catalog.network(asset.id, name) else {
      throw fields.invalid("network", "is not a network of \(asset.name): \(name)")
    }
    network = terms
    transaction = terms.normalised(transaction: try fields.text("txId"))
    guard isPrintable(transaction, 1...CommandCodec.Limit.address) else {
      throw fields.invalid("txId", "must be 1 to 128 printable ASCII characters")
    }
    (amount, output) = (
      try fields.amount(in: context.catalog.unit(of: asset)), try fields.output() ?? 0
    )
    evenIfDismissed = try fields.optionalFlag("evenIfDismissed") ?? false
  }

  var id: String { id(of: spellings[0], output) }

  /// The id under which an earlier version has recorded a bank's report.
  var oldID: String {
    network.isBank
      ? id(of: TransactionID.normalised(TransactionID.shortened(bankID: transaction)), output) : id
  }

  /// A reported deposit's id depends on how the connector spelled the transaction id. A bank's id is exact.
  var spellings: [String] {
    let plain = TransactionID.normalised(transaction)
    return network.isBank ? [transaction] : [plain, transaction, "0x" + plain, plain.uppercased()]
  }

  private func id(of spelling: String, _ output: UInt32) -> String {
    UntaggedDeposit.id(network: network.name, transaction: spelling, output: output)
  }

  /// Returns the reason why the deposit must not be booked, given its records under `id` and `oldID`.
  func conflict(with funds: ManualMovement, _ found: [UntaggedDeposit], _ model: ReadModel) throws
    -> AdminFailure?
  {
    let known = try spellings.compactMap { try model.deposit(self.id(of: $0, output)) }
    if let known = known.first {
      let owner = model.catalog.accountName(known.account)
      return AdminFailure(409, "txId was already reported as a deposit of \(owner)")
    }
    func conflict(_ records: [UntaggedDeposit]) throws -> AdminFailure? {
      try UntaggedDeposit.conflict(with: funds, evenIfDismissed: evenIfDismissed, records, model)
    }
    let (id, oldID) = (id, oldID)
    // A connector's item has the connector's spelling.
    for spelling in spellings.dropFirst() {
      var other = funds
      other.id = self.id(of: spelling, output)
      if let failure = try UntaggedDeposit.conflict(
        with: other, evenIfDismissed: evenIfDismissed, [], model)
      {
        return failure
      }
    }
    let (own, old) = (found.filter { $0.id == id }, found.filter { $0.id == oldID })
    let records = own.isEmpty ? old.filter { $0["exactId"].isEmpty } : own
    if let failure = try conflict(records) { return failure }
    // A new report under the exact id must not hide that the transfer was refunded.
    if let failure = try conflict(old), failure.code == "dismissed" { return failure }
    guard network.isBank, output != 0, records.isEmpty, model.unassignedItem(id) == nil,
      try !model.isDepositBooked(id) && !model.isItemClosed(id)
    else {
      return nil
    }
    return AdminFailure(
      400, "output must be 0 for a bank transfer, unless a connector has reported that output")
  }
}
