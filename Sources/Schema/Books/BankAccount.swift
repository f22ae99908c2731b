// BankAccount: a bank account's statements so far, its bookings in transit and its batches of payouts.
//
// Days are counted from 1970, in the bank's own calendar.
// Not here: reading a statement (Banking), booking it (Engine/Books).

import Wire

/// Names the account of one asset on a bank network.
public struct BankName: Hashable, Comparable, Sendable {
  package var asset: AssetID
  package var network: String

  package init(_ asset: AssetID, _ network: String) {
    (self.asset, self.network) = (asset, network)
  }

  public static func < (a: Self, b: Self) -> Bool { (a.asset, a.network) < (b.asset, b.network) }
}

extension BankName: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(c.field(v?.asset), c.text(v?.network, limit: Limit.network))
  }
}

extension Network {
  package var bankName: BankName { BankName(asset, name) }
}

/// The state of a bank account after its newest statement. It exists from the first import.
package struct BankAccount: Hashable, Sendable {
  package var name: BankName
  package var firstDay: UInt32
  package var lastDay: UInt32
  package var opening: Int64
  package var closing: Int64
  /// The lowest `StatementLine.output` that is not used yet.
  package var nextLine: UInt32 = 0
  /// The time until which the statements are known to be complete, in microseconds since 1970.
  package var completeUntil: Int64 = 0
  package var importedAt: Int64 = 0
  /// Counts the changes that would alter how a statement is matched.
  package var revision: Int64 = 1
  /// How the bank's CSV files are read.
  package var layout = ""

  package static let layoutMax = 1_000

  package init(_ name: BankName, day: UInt32, opening: Int64) {
    (self.name, firstDay, lastDay, self.opening, closing) = (name, day, day, opening, opening)
  }
}

extension BankAccount: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var account = try Self(
      c.field(v?.name), day: c.field(v?.firstDay), opening: c.signedAmount(v?.opening))
    account.lastDay = try c.field(v?.lastDay)
    account.closing = try c.signedAmount(v?.closing)
    account.nextLine = try c.field(v?.nextLine)
    account.completeUntil = try c.field(v?.completeUntil)
    account.importedAt = try c.field(v?.importedAt)
    account.revision = try c.field(v?.revision)
    account.layout = try c.text(v?.layout, limit: layoutMax)
    return account
  }
}

/// The record of an imported line, by which an overlapping statement is recognised.
public struct StatementLine: Hashable, Sendable {
  package var day: UInt32
  /// The position within the day, from 0.
  package var position: UInt32
  package var amount: Int64
  /// The balance after the line.
  package var balance: Int64
  /// The account that the line's text names, or `.operator`.
  package var named: AccountID

  /// The maximum number of lines in one file, and on one day.
  package static let countMax = 100_000

  package init(day: UInt32, position: UInt32, amount: Int64, balance: Int64, named: AccountID) {
    (self.day, self.position, self.amount) = (day, position, amount)
    (self.balance, self.named) = (balance, named)
  }

  /// The days that a statement can have: from 2010 to 2099.
  package static let days: Range<UInt32> = 14_610..<47_378

  /// The day and the position as one number, because a bank's references can repeat.
  package var output: UInt32 { (day &- Self.days.lowerBound) << 17 | position }
}

extension StatementLine: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      day: c.field(v?.day), position: c.field(v?.position), amount: c.signedAmount(v?.amount),
      balance: c.signedAmount(v?.balance), named: c.field(v?.named))
  }
}

/// A movement that is in the books, but that no statement has shown yet.
public struct TransitBooking: Hashable, Sendable {
  /// The kind of record that a booking's id names.
  package enum Origin: String {
    case deposit, withdrawal, debit, correction

    /// Returns the id of a record's booking.
    package func id(_ record: String) -> String { "\(rawValue)-\(record)" }

    /// Returns the record that a booking's id names, or `nil` if it is of another kind.
    package func record(in id: String) -> String? {
      id.hasPrefix("\(rawValue)-") ? String(id.dropFirst(rawValue.count + 1)) : nil
    }
  }

  /// An `Origin.id`, or the id of a network fee.
  package var id: String
  /// The network is empty if any of the asset's banks can show it.
  package var bank: BankName
  package var account: AccountID
  /// Positive for money that should arrive, and negative for money that should leave.
  package var amount: Int64
  /// The bank's id of the transfer, and the recipient of a payout. Either can be empty.
  package var transaction = ""
  package var address = ""
  package var bookedAt: Int64
  /// Whether a statement has had a line that may be this movement, with other details.
  package var isDoubted = false

  /// The days that a bank may take to show a transfer, including a weekend and a holiday.
  package static let graceDays: UInt32 = 4

  package init(id: String, bank: BankName, account: AccountID, amount: Int64, bookedAt: Int64) {
    (self.id, self.bank, self.account) = (id, bank, account)
    (self.amount, self.bookedAt) = (amount, bookedAt)
  }

  package var day: UInt32 { UInt32(clamping: bookedAt / User.day) }

  /// The day from which a statement that lacks the movement differs from the books.
  package var dueDay: UInt32 { isDoubted ? 0 : day &+ Self.graceDays }
}

extension TransitBooking: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var booking = try Self(
      id: c.text(v?.id, limit: Limit.address), bank: c.field(v?.bank), account: c.field(v?.account),
      amount: c.signedAmount(v?.amount), bookedAt: c.field(v?.bookedAt))
    booking.transaction = try c.text(v?.transaction, limit: Limit.address)
    booking.address = try c.text(v?.address, limit: Limit.address)
    booking.isDoubted = try c.field(v?.isDoubted)
    return booking
  }
}

/// The payouts that were exported together.
package struct PayoutBatch: Hashable, Sendable {
  /// The number of the audit record of its export, which no restore repeats.
  package var number: UInt64
  package var bank: BankName
  package var createdAt: Int64
  /// The `BankJob.subject` of its export.
  package var subject: ShortHash
  package var count: UInt32 = 0
  package var total: Int64 = 0

  package init(number: UInt64, bank: BankName, createdAt: Int64, subject: ShortHash) {
    (self.number, self.bank, self.createdAt, self.subject) = (number, bank, createdAt, subject)
  }
}

extension PayoutBatch: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var batch = try Self(
      number: c.field(v?.number), bank: c.field(v?.bank), createdAt: c.field(v?.createdAt),
      subject: c.field(v?.subject))
    batch.count = try c.field(v?.count)
    batch.total = try c.field(v?.total)
    return batch
  }
}

extension Withdrawal {
  /// The end-to-end id of a payout. It names the customer, because a restore can lose the withdrawal.
  package var payoutID: String { Self.payoutID(of: id, account) }

  package static func payoutID(of id: String, _ account: AccountID) -> String {
    DepositTag.of(account) + "W" + Hex.encode(SHA256.of(id.utf8).prefix(6)).uppercased()
  }

  /// Whether the withdrawal was exported in a batch, which sets `transaction` to `payoutID`. Every payout id starts
  /// with `C`, so that test avoids computing the hash for most other withdrawals.
  package var isExported: Bool {
    connector == .nobody && transaction.first == "C" && transaction == payoutID
  }
}
