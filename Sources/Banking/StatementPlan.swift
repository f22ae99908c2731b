// StatementPlan: the effect of each new line of a statement, and the steps that book it.
//
// Invariant: the bookings of a line add up to its amount.
// Not here: choosing the effects (StatementMatcher), running the steps (Engine).

import Schema

/// A statement line and its meaning.
package struct PlannedLine: Sendable {
  package enum Effect: String, CaseIterable, Sendable {
    /// A customer's transfer, and the return of a payout.
    case credit, returned
    /// The confirmation of payouts, and a payout whose withdrawal is refunded or lost.
    case payout, debit
    case recall, charge
    /// The line is already booked, by hand or by a connector.
    case booked
    /// The line takes back an unassigned item.
    case offset
    case unassigned
  }

  package let line: BankLine
  package let references: LineReferences
  package let record: StatementLine
  package internal(set) var effect = Effect.unassigned
  package internal(set) var reason = UnassignedItem.Reason.noReference
  /// The account that the line belongs to, or may belong to.
  package internal(set) var account: AccountID?
  var bookings: [(amount: Int64, destination: Destination)] = []

  /// Numbers the lines of a statement. `position` is that of the first line, if it has the day `day`.
  package static func all(
    of statement: BankStatement, continuing day: UInt32, at position: Int,
    exists: (AccountID) -> Bool
  ) throws(StatementError) -> [PlannedLine] {
    var (day, position, balance) = (day, position, statement.opening)
    var all: [PlannedLine] = []
    for line in statement.lines {
      if line.day != day { (day, position) = (line.day, 0) }
      try BankStatement.check(count: position + 1)
      let references = LineReferences(line, exists: exists)
      balance += line.amount
      let record = StatementLine(
        day: day, position: UInt32(position), amount: line.amount, balance: balance,
        named: line.namedForComparison)
      all.append(PlannedLine(line: line, references: references, record: record))
      position += 1
    }
    return all
  }

  /// The payout that the line may have paid. A reversal repeats the text of its sender, who could name any.
  package var payout: (id: String, account: AccountID)? {
    line.amount < 0 && !line.isReversal ? references.payout : nil
  }

  /// Returns the line, or a part of it, as a transfer of a bank account.
  package func transfer(_ bank: BankName, amount: Int64? = nil) -> OutsideTransfer {
    OutsideTransfer(
      asset: bank.asset, network: bank.network,
      transaction: line.id.isEmpty ? "\(BankDay.text(line.day))/\(record.position + 1)" : line.id,
      output: record.output, amount: amount ?? line.amount)
  }

  /// Returns the steps that book the line. `seal` encrypts the details of an unassigned one.
  package func steps(_ bank: BankName, seal: ([UInt8]) -> [UInt8]) -> [BankStep] {
    func item(_ amount: Int64, _ reason: UnassignedItem.Reason) -> UnassignedItem {
      var item = UnassignedItem(transfer(bank, amount: amount), reason)
      item.hint = account ?? .operator
      return item
    }
    guard bookings.isEmpty else {
      return [.line(record)] + bookings.map { .book(item($0.amount, .notBookable), $0.destination) }
    }
    var listed = item(line.amount, reason)
    listed.details = seal(ItemDetails(line).bytes)
    return [.line(record), .book(listed, nil)]
  }
}

/// The other party and the text of an unassigned statement line. They are stored until the item is settled.
package struct ItemDetails: Hashable, Sendable {
  package var name = ""
  package var iban = ""
  package var text = ""

  init(_ line: BankLine) {
    (name, iban) = (line.name, BankLine.clean(line.iban, bytesMax: 34))
    text = BankLine.clean(line.text.isEmpty ? line.endToEnd : line.text, bytesMax: 420)
  }

  /// Reads decrypted details. `nil` gives empty ones.
  package init(bytes: [UInt8]?) {
    let parts = (bytes ?? []).split(separator: 0x0A, omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
    if parts.count == 3 { (name, iban, text) = (parts[0], parts[1], parts[2]) }
  }

  var bytes: [UInt8] { Array([name, iban, text].joined(separator: "\n").utf8) }
}
