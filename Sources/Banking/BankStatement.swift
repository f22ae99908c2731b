// BankStatement: the booked lines of one bank account over consecutive days, whatever the file's format.
//
// Invariants: the lines are in the order of their days, no amount is 0, and no balance exceeds `Amounts.amountMax`.
// Not here: the formats (CamtReader, CSVStatement), overlaps (BankStatement+Overlap), matching (Admin).

import Gateway
import Schema
import Support
import Wire

/// The reason why a statement cannot be imported, with its remedy.
package struct StatementError: Error, Hashable, CustomStringConvertible {
  package let description: String

  package init(_ description: String) { self.description = description }

  init(line: Int, _ problem: String) { description = "line \(line): \(problem)" }
}

/// One transfer on a statement.
package struct BankLine: Hashable, Sendable {
  /// Days since 1970.
  package var day: UInt32
  /// Positive for a credit.
  package var amount: Int64
  /// The bank's reference, which can repeat or be empty.
  package var id = ""
  /// The other party.
  package var name = ""
  package var iban = ""
  /// The remittance information, the end-to-end id and the ids of a batch. The sender chooses all of them.
  package var text = ""
  package var endToEnd = ""
  package var batch = ""
  /// The bank's charges that `amount` may include.
  package var charges: Int64 = 0
  /// Whether the bank marks the line as its own charge, or as the return or reversal of an earlier line.
  package var isCharge = false
  package var isReversal = false

  package init(day: UInt32, amount: Int64) { (self.day, self.amount) = (day, amount) }

  /// Returns a file's text on one line, without control characters and within a size.
  static func clean(_ text: String, bytesMax: Int = 512) -> String {
    var (result, size, needsSpace) = (String.UnicodeScalarView(), 0, false)
    for scalar in text.unicodeScalars {
      guard scalar.value > 0x20, !(0x7F...0x9F).contains(scalar.value), !PlainText.isBlank(scalar)
      else {
        needsSpace = size > 0
        continue
      }
      size += scalar.utf8.count + (needsSpace ? 1 : 0)
      guard size <= bytesMax else { break }
      if needsSpace { result.append(" ") }
      result.append(scalar)
      needsSpace = false
    }
    return String(result).boundingMarks()
  }

  /// Returns a reference of the bank as Castle stores it, or an empty string for a placeholder.
  static func bankID(_ text: String) -> String {
    let id = PastedText.bankID(clean(text, bytesMax: 64))
    let isUsable =
      id.utf8.allSatisfy { $0 < 0x7F } && !["NOTPROVIDED", "NONREF"].contains(id.uppercased())
    return isUsable ? id : ""
  }
}

/// The account for which a file is read.
package struct StatementAccount: Sendable {
  package let iban: String
  package let currency: String
  package let scale: Int

  package init(iban: String, currency: String, scale: Int) {
    (self.iban, self.currency, self.scale) = (iban, currency, scale)
  }

  /// Formats an amount for a message.
  package func text(_ amount: Int64) -> String {
    "\(Decimal.text(amount, scale: scale, decimals: max(min(scale, 2), decimals(of: amount)))) \(currency)"
  }

  private func decimals(of amount: Int64) -> Int {
    CommandFields.decimal(signed: amount, scale: scale).drop { $0 != "." }.dropFirst().count
  }
}

/// A statement.
package struct BankStatement: Hashable, Sendable {
  package var firstDay: UInt32
  package var lastDay: UInt32
  package var opening: Int64
  package var lines: [BankLine]
  /// The time until which it is certainly complete, in microseconds since 1970.
  package var completeUntil: Int64

  /// The maximum size of a file.
  package static let bytesMax = 64 << 20
  /// A time without a zone can be this far ahead of UTC, in microseconds.
  static let zoneMax: Int64 = 14 * 3_600_000_000

  /// Reads camt.053 or CSV. For CSV, `layout` gains what the file shows about its dates and their order.
  ///
  /// - Parameter closing: the closing balance of a CSV file that has no balances.
  package init(
    file: [UInt8], of account: StatementAccount, layout: inout CSVLayout, closing: Int64? = nil
  ) throws(StatementError) {
    guard !file.starts(with: "PK\u{3}\u{4}".utf8), !file.starts(with: "%PDF".utf8) else {
      throw StatementError(
        "the file is a ZIP archive, a workbook or a PDF; unpack it, or download the statement as camt.053 or CSV"
      )
    }
    // Only a byte-order mark, UTF-16's zeros and white space can precede the first tag.
    let isXML = file.first { $0 > 0x20 && $0 < 0x7F } == UInt8(ascii: "<")
    self =
      isXML
      ? try CamtReader.read(file, of: account)
      : try CSVStatement(account, layout).read(file, closing: closing, learning: &layout)
  }

  /// Sorts the lines by day, and checks their number and the balances.
  init(days: ClosedRange<UInt32>, opening: Int64, _ lines: [BankLine], completeUntil: Int64)
    throws(StatementError)
  {
    try Self.check(count: lines.count)
    (firstDay, lastDay, self.opening) = (days.lowerBound, days.upperBound, opening)
    self.lines = lines.filter { $0.amount != 0 }.sorted { $0.day < $1.day }
    self.completeUntil = completeUntil
    let largest = lines.reduce(Int128(opening.magnitude)) { $0 + Int128($1.amount.magnitude) }
    guard largest <= Amounts.amountMax else {
      throw StatementError(
        "the statement's amounts exceed the asset's capacity; import a shorter period")
    }
  }

  static func check(count: Int) throws(StatementError) {
    guard count <= StatementLine.countMax else {
      throw StatementError(
        "the file has more than \(StatementLine.countMax) lines; download a shorter period")
    }
  }

  package var closing: Int64 { lines.reduce(opening) { $0 + $1.amount } }

  /// Returns the part that starts with a day.
  package func from(_ day: UInt32) -> BankStatement {
    var part = self
    let count = lines.prefix { $0.day < day }.count
    part.opening = lines[..<count].reduce(opening) { $0 + $1.amount }
    (part.lines, part.firstDay) = (Array(lines[count...]), max(firstDay, day))
    return part
  }

  /// Returns the part that ends with a day.
  package func through(_ day: UInt32) -> BankStatement {
    guard day < lastDay else { return self }
    var part = self
    (part.lines, part.firstDay, part.lastDay) = (
      lines.filter { $0.day <= day }, min(firstDay, day), day
    )
    part.completeUntil = min(completeUntil, BankDay.certainEnd(of: day))
    return part
  }

  /// Extends the statement by days that had no transfers. A day counts only if it has begun, or ended, in every time
  /// zone.
  package mutating func extend(through day: UInt32, at now: Int64) throws(StatementError) {
    let begun = UInt32(clamping: (now - User.day / 2) / User.day)
    guard day <= max(lastDay, begun) else {
      throw StatementError(
        "until is \(BankDay.text(day)), which may not have begun at the bank; enter an earlier day")
    }
    lastDay = max(lastDay, day)
    completeUntil = max(completeUntil, BankDay.certainEnd(of: min(day, begun &- 1)))
  }

  /// A hash of everything that decides the statement's effect. It does not depend on the order within a day.
  package var digest: ShortHash {
    let hashes = lines.map { line in
      let fields = [line.id, line.name, line.iban, line.text, line.endToEnd, line.batch]
      let numbers = "\(line.day) \(line.amount) \(line.charges) \(line.isCharge) \(line.isReversal)"
      return SHA256.of((fields + [numbers]).joined(separator: "\n").utf8)
    }
    var whole = SHA256()
    whole.update("\(opening) \(lastDay)\n".utf8)
    for hash in hashes.sorted(by: { $0.lexicographicallyPrecedes($1) }) { whole.update(hash) }
    return ShortHash(whole.finish())
  }
}

/// Days, counted from 1970.
package enum BankDay {
  /// Returns `nil` for a date that does not exist, or that is outside `StatementLine.days`.
  static func of(year: Int, month: Int, day: Int) -> UInt32? {
    guard (1970...9999).contains(year), (1...12).contains(month), (1...31).contains(day) else {
      return nil
    }
    let days = CivilTime.days(toYear: Int64(year), month: Int64(month)) + Int64(day) - 1
    return CivilTime.date(afterDays: days).day == day && StatementLine.days.contains(UInt32(days))
      ? UInt32(days) : nil
  }

  /// Reads the date at the start of an ISO 8601 text, without converting its time zone.
  package static func of(iso text: String) -> UInt32? {
    let parts = text.prefix(10).split(separator: "-").compactMap { Int($0) }
    return parts.count == 3 ? of(year: parts[0], month: parts[1], day: parts[2]) : nil
  }

  /// Formats a day as `YYYY-MM-DD`.
  package static func text(_ day: UInt32) -> String {
    String(CivilTime.text(Int64(day) * User.day).prefix(10))
  }

  /// Returns the earliest time at which the day ends in any time zone.
  static func certainEnd(of day: UInt32) -> Int64 {
    (Int64(day) + 1) * User.day - BankStatement.zoneMax
  }
}
