// UnassignedItem: money that has arrived or left without a known owner.
//
// Raw values are stored: add new ones, but never renumber.
// Not here: listing and settling an item (Engine/Books), the commands (BooksCommand).

import Wire

/// A transfer that is in the books, but in no account. Requires `Behaviour.books`.
public struct UnassignedItem: Hashable, Sendable {
  /// Why the transfer has no owner.
  public enum Reason: UInt8, Sendable, CaseIterable {
    /// A connector has reported it. All other reasons come from a bank statement.
    case reported = 1
    case noReference = 2
    case severalReferences = 3
    /// It may be a transfer that is already booked by hand.
    case resemblesBooking = 4
    case belowMinimum = 5
    /// The line matches no open payout.
    case unknownPayment = 6
    /// The difference between the books and the opening balance of the first statement.
    case openingBalance = 7
    /// The books changed while the statement was imported, or a limit was reached.
    case notBookable = 8
  }

  package var transfer: OutsideTransfer
  package var reason: Reason
  /// The account that the transfer may belong to, or `.operator`.
  package var hint = AccountID.operator
  /// The other party and the text of a statement line, encrypted with the cluster secret.
  package var details: [UInt8] = []
  /// Whether the transfer is final. Otherwise it is not counted, and cannot be settled.
  package var isConfirmed = true
  /// When it was listed, in microseconds since 1970. It is 0 in a command.
  package var listedAt: Int64 = 0

  package static let detailsMax = 640
  /// The maximum number of open items.
  package static let countMax = 1_000_000

  package init(_ transfer: OutsideTransfer, _ reason: Reason) {
    (self.transfer, self.reason) = (transfer, reason)
  }

  package var id: String { transfer.id }

  /// The amount that counts in the books.
  package var counted: Int64 { isConfirmed ? transfer.amount : 0 }
}

extension UnassignedItem: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var item = try Self(c.field(v?.transfer), c.tag(v?.reason, "reason of an unassigned item"))
    item.hint = try c.field(v?.hint)
    item.details = try c.bytes(v?.details, limit: detailsMax)
    item.isConfirmed = try c.field(v?.isConfirmed)
    item.listedAt = try c.field(v?.listedAt)
    return item
  }
}

/// A transfer to or from a bank account or a wallet.
public struct OutsideTransfer: Hashable, Sendable {
  package var asset: AssetID
  package var network: String
  package var transaction: String
  /// The position in the transaction. For a statement line, see `StatementLine.output`.
  package var output: UInt32
  /// Positive if the money has arrived, and negative if it has left.
  package var amount: Int64
  /// The recipient, as a connector has reported it.
  package var address = ""
  package var tag = ""

  package init(asset: AssetID, network: String, transaction: String, output: UInt32, amount: Int64)
  {
    (self.asset, self.network, self.transaction) = (asset, network, transaction)
    (self.output, self.amount) = (output, amount)
  }

  package init(_ report: ReportDeposit) {
    self.init(
      asset: report.asset, network: report.network, transaction: report.transaction,
      output: report.output, amount: report.amount)
    (address, tag) = (report.address, report.tag)
  }

  /// The network's name, marked for an outgoing transfer, because one output can both leave and reach the wallets.
  package var scope: String { amount < 0 ? network + ">" : network }

  /// The id, which an incoming transfer keeps as a deposit.
  package var id: String {
    Hex.encode(
      ReportDeposit.hash(network: scope, transaction: transaction, output: output).prefix(16))
  }
}

extension OutsideTransfer: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var transfer = try Self(
      asset: c.field(v?.asset), network: c.text(v?.network, limit: Limit.network),
      transaction: c.text(v?.transaction, limit: Limit.address), output: c.field(v?.output),
      amount: c.signedAmount(v?.amount))
    transfer.address = try c.text(v?.address, limit: Limit.address)
    transfer.tag = try c.text(v?.tag, limit: Limit.address)
    return transfer
  }
}

extension FieldCoder {
  /// Writes or reads an amount that is small enough for two to be added or subtracted.
  mutating func signedAmount(_ value: Int64?) throws(WireError) -> Int64 {
    let amount = try field(value)
    try check(amount.magnitude <= Amounts.amountMax, "amount")
    return amount
  }
}

extension AccountID {
  /// Stands for the unassigned items in the journal and in events. The ledger has no such account.
  package static var unassigned: AccountID { AccountID(3) }
  /// Stands for the part of the debts that the fee account has not borne yet, likewise.
  package static var debts: AccountID { AccountID(4) }

  /// The name of one of the exchange's own accounts in reports. It is empty for any other account.
  package var ledgerName: String {
    [.custody: "custody", .fees: "fees", .unassigned: "unassigned", .debts: "debts"][self] ?? ""
  }
}
