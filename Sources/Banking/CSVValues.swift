// CSVValues: reads the dates and amounts of a CSV statement.
//
// Invariant: a value with two readings is decided by the file's other values or by a setting, and is otherwise an
// error.
// Not here: finding the columns (CSVLayout).

import Gateway
import Schema
import Support

/// A cell and its line.
typealias CSVCell = (line: Int, text: String)

enum CSVDates {
  private static let months = [
    "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
  ]

  /// Returns the days, and the order of their parts if the file needed one, such as `dmy`.
  static func read(_ cells: [CSVCell], order stated: String?) throws(StatementError) -> (
    [UInt32], String?
  ) {
    var readings: [String: [UInt32?]] = [:]
    var orders = stated.map { [$0] } ?? ["dmy", "mdy", "ymd"]
    let all = orders
    var last: (text: String, days: [UInt32?]) = ("", [])
    for (line, text) in cells {
      if text != last.text || last.days.isEmpty { last = (text, all.map { day(text, $0) }) }
      for (order, day) in zip(all, last.days) {
        readings[order, default: []].append(day)
        if day == nil { orders.removeAll { $0 == order } }
      }
      guard !orders.isEmpty else {
        let remedy =
          stated.map { "it does not fit the layout dates=\($0)" }
          ?? "write all dates alike, such as 2030-12-31"
        throw StatementError(
          line: line, "'\(text.prefix(40))' is not a date from 2010 on; \(remedy)")
      }
    }
    let days = readings[orders[0]] ?? []
    for other in orders.dropFirst() {
      guard let index = zip(days, readings[other] ?? []).map(!=).firstIndex(of: true) else {
        continue
      }
      throw StatementError(
        line: cells[index].line,
        "the date '\(cells[index].text)' has two readings; set the layout dates=\(orders[0]) or dates=\(other)"
      )
    }
    return (days.compactMap { $0 }, orders.count == 1 ? orders[0] : nil)
  }

  /// Reads a date, and ignores a time of day after it. `order` applies only where the spelling leaves a doubt.
  private static func day(_ text: String, _ order: String) -> UInt32? {
    var parts = Array(text.lowercased().split { !$0.isLetter && !$0.isNumber }.prefix(3))
    if let compact = parts.first?.prefix(while: \.isNumber), compact.count == 8 {
      parts = [compact.prefix(4), compact.dropFirst(4).prefix(2), compact.suffix(2)]
    }
    guard parts.count == 3 else { return nil }
    let month = parts.firstIndex { months.contains(String($0.prefix(3))) }
    let numbers = parts.map { part in
      months.firstIndex(of: String(part.prefix(3))).map { $0 + 1 } ?? Int(
        part.prefix(while: \.isNumber)) ?? 0
    }
    // No country writes the month first with points.
    let isDotted = text.first { !$0.isNumber } == "."
    let order =
      parts[0].count == 4 && month != 0
      ? "ymd" : month == 0 ? "mdy" : month == 1 || isDotted && order == "mdy" ? "dmy" : order
    func number(_ letter: Character) -> Int { numbers[Array(order).firstIndex(of: letter) ?? 0] }
    if isDotted, order == "ymd", parts[0].count != 4 { return day(text, "dmy") }
    let year = number("y")
    return BankDay.of(year: year < 100 ? year + 2000 : year, month: number("m"), day: number("d"))
  }
}

extension StatementAccount {
  /// Reads a closing balance that an operator has typed.
  package func balance(_ text: String) throws(StatementError) -> Int64 {
    guard let amount = try? CSVAmounts(self, decimal: nil, samples: [text]).read((0, text)) else {
      throw StatementError(
        "closing must be an amount such as 25000.00, not '\(BankLine.clean(text, bytesMax: 40))'")
    }
    return amount
  }
}

/// The amounts of one file.
struct CSVAmounts {
  private let account: StatementAccount
  /// `,` or `.`, unless nothing shows which is the decimal mark.
  private var mark: Character?

  init(_ account: StatementAccount, decimal: String?, samples: some Sequence<String>) {
    self.account = account
    mark = decimal.map { $0 == "comma" ? "," : "." }
    for text in samples where mark == nil {
      let digits = text.filter { $0.isNumber || $0 == "," || $0 == "." }
      guard let at = digits.lastIndex(where: { !$0.isNumber }),
        (2...3).contains(digits[at...].count)
      else { continue }
      mark = digits[at]
    }
  }

  /// Returns `nil` for an empty cell.
  func read(_ cell: CSVCell) throws(StatementError) -> Int64? {
    guard !cell.text.isEmpty, cell.text != "-" else { return nil }
    func error(_ problem: String) -> StatementError {
      StatementError(line: cell.line, "the amount '\(cell.text.prefix(40))' \(problem)")
    }
    let text = cell.text.uppercased().replacing(account.currency, with: "")
    guard let first = text.firstIndex(where: { $0.isNumber || $0 == "." || $0 == "," }),
      let last = text.lastIndex(where: \.isNumber), first <= last,
      !text[first...last].contains(where: \.isLetter),
      let sign = Self.sign(
        (text[..<first] + text[last...].dropFirst()).filter { !$0.isCurrencySymbol && $0 != " " })
    else { throw error("is not a number of \(account.currency); save the file with plain numbers") }
    var number = String(text[first...last])
    let marks = number.filter { $0 == "," || $0 == "." }
    if marks.count == 1, number.dropLast(3).last == marks.first, number.first != "0",
      number.count <= 7
    {
      guard let mark else {
        throw error("has two readings; set the layout decimal=comma or decimal=point")
      }
      number += marks.first == mark ? "0" : "\(mark)0"
    }
    guard let amount = try? PastedText.units(number, scale: account.scale),
      amount <= Amounts.amountMax
    else {
      throw error("is malformed, too large, or has too many decimals for \(account.currency)")
    }
    return sign * amount
  }

  /// Reads the characters around a number, or the cell of a column that gives the direction.
  static func sign(_ text: String) -> Int64? {
    let (credits, debits) = (
      ["", "+", "'", "'+", "C", "CR", "CRDT", "CREDIT", "H", "HABEN", "BIJ", "IN"],
      [
        "-", "'-", "\u{2212}", "\u{2013}", "()", "D", "DR", "DB", "DBIT", "DEBIT", "S", "SOLL",
        "AF", "OUT",
      ]
    )
    return credits.contains(text) ? 1 : debits.contains(text) ? -1 : nil
  }
}
