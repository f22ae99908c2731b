// CSVStatement: reads a statement from CSV, as banks and spreadsheets save it.
//
// Invariant: every balance in the file equals the one before it plus the amounts in between. A file without balances
// needs its closing balance, so that a missing line is always noticed.
// Not here: splitting rows (CSVRows), headings (CSVLayout), dates and amounts (CSVValues).

internal import FoundationEssentials
import Gateway
import Schema
import Support

struct CSVStatement {
  private typealias Columns = [CSVLayout.Column: [Int]]

  /// The cells of one transfer.
  private struct Record {
    let line: Int
    let width: Int
    let cells: [CSVLayout.Column: String]
    /// The direction that each cell of the row would give, if it were the column `sign`.
    let signs: [Int64?]

    subscript(column: CSVLayout.Column) -> CSVCell { (line, cells[column] ?? "") }
  }

  /// A transfer and the balance after it.
  private typealias Entry = (number: Int, line: BankLine, balance: Int64?)

  private static let titleRowsMax = 50
  private static let unbooked = [
    "pending", "pdng", "vorgemerkt", "umsatz vorgemerkt", "declined", "failed", "cancelled",
    "reverted", "canceled", "rejected", "processing", "offen", "ausstehend", "abgelehnt",
    "en attente", "pendiente", "in behandeling",
  ]
  private static let booked = [
    "", "book", "booked", "posted", "completed", "complete", "done", "settled", "cleared",
    "executed", "gebucht",
    "umsatz gebucht", "ausgeführt", "abgeschlossen", "geboekt", "voltooid", "comptabilisé",
    "exécuté", "terminé",
    "contabilizado", "completado",
  ]

  private let account: StatementAccount
  private let layout: CSVLayout

  init(_ account: StatementAccount, _ layout: CSVLayout) {
    (self.account, self.layout) = (account, layout)
  }

  func read(_ file: [UInt8], closing stated: Int64?, learning learnt: inout CSVLayout)
    throws(StatementError)
    -> BankStatement
  {
    let records = try records(in: try text(of: file))
    guard !records.isEmpty else {
      throw StatementError(
        "the file has no booked transfer in \(account.currency); download a period that has one")
    }
    let (days, order) = try CSVDates.read(records.map { $0[.date] }, order: layout["dates"])
    let amounts = CSVAmounts(
      account, decimal: layout["decimal"],
      samples: records.lazy.flatMap { record in
        [.amount, .credit, .debit, .balance].map { record[$0].text }
      })
    var entries: [Entry] = []
    for (record, day) in zip(records, days) {
      entries.append(
        (record.line, try line(record, day, amounts), try amounts.read(record[.balance])))
    }
    try checkSigns(records, entries)
    learnt["dates"] = order
    if days.first != days.last {
      learnt["order"] = days[0] < days[days.count - 1] ? "oldest" : "newest"
    }
    let (ordered, opening) = try chained(
      entries, order: learnt["order"], isCertain: days.first != days.last)
    let sum = ordered.reduce(Int128(0)) { $0 + Int128($1.line.amount) }
    // A line that no balance follows may be pending.
    guard let start = opening ?? stated.map({ Int128($0) - sum }),
      ordered.last?.balance ?? stated != nil
    else {
      throw StatementError(
        "the file's newest line has no balance; enter the closing balance, or name the column with balance=HEADING"
      )
    }
    if let stated, start + sum != stated {
      throw StatementError(
        "closing is \(account.text(stated)), but the file ends with \(account.text(Int64(clamping: start + sum))); "
          + "correct it, or remove the lines that are not booked"
      )
    }
    let (first, last) = (days.min() ?? days[0], days.max() ?? days[0])
    return try BankStatement(
      days: first...last, opening: Int64(clamping: start), ordered.map(\.line),
      completeUntil: BankDay.certainEnd(of: last - 1))
  }

  // MARK: Rows

  private func text(of file: [UInt8]) throws(StatementError) -> ArraySlice<UInt8> {
    let name = layout["encoding"] ?? "utf-8"
    let encoding: String.Encoding =
      name == "latin1" ? .isoLatin1 : name == "utf-16" ? .utf16 : .utf8
    guard let text = String(bytes: file, encoding: encoding).flatMap({ try? PlainText($0) }) else {
      throw StatementError(
        "the file is not \(name) text; set the layout encoding=latin1, encoding=utf-16 or encoding=utf-8"
      )
    }
    return text.bytes[...]
  }

  /// Finds the separator with which one of the first rows has the headings.
  private func header(in text: ArraySlice<UInt8>) throws(StatementError) -> (UInt8, CSVRow, Columns)
  {
    var widest: CSVRow?
    for separator in ";\t|,".utf8 {
      var (found, count): ((CSVRow, Columns)?, Int) = (nil, 0)
      try? CSVRows.read(text.prefix(1 << 16), separator: separator) { row in
        let columns = layout.columns(in: row.cells)
        let needed = [
          columns[.date], columns[.amount] ?? columns[.credit], columns[.amount] ?? columns[.debit],
        ]
        if needed.allSatisfy({ $0?.first ?? .max < row.cells.count }) { found = (row, columns) }
        if row.cells.count > widest?.cells.count ?? 0 { widest = row }
        count += 1
        return found == nil && count < Self.titleRowsMax
      }
      guard let (row, columns) = found else { continue }
      if let setting = layout.missing(from: columns) {
        throw StatementError(line: row.line, "no heading fits the layout \(setting); correct it")
      }
      return (separator, row, columns)
    }
    let headings = BankLine.clean(widest?.cells.joined(separator: " | ") ?? "", bytesMax: 300)
    throw StatementError(
      line: widest?.line ?? 1,
      "no date and amount were found among the headings '\(headings)'; set the layout date=HEADING, and either "
        + "amount=HEADING or credit=HEADING and debit=HEADING; a column's number can replace its heading"
    )
  }

  private func records(in text: ArraySlice<UInt8>) throws(StatementError) -> [Record] {
    let (separator, header, columns) = try header(in: text)
    var (records, undated): ([Record], Record?) = ([], nil)
    let lacksSigns = [.sign, .balance, .debit].allSatisfy { columns[$0] == nil }
    try CSVRows.read(text, separator: separator) { row throws(StatementError) in
      let cells = columns.mapValues {
        $0.filter { $0 < row.cells.count }.map { row.cells[$0] }.joined(separator: " ")
      }
      let record = Record(
        line: row.line, width: row.cells.count, cells: cells,
        signs: lacksSigns ? row.cells.map(Self.direction) : [])
      let isHeading =
        layout.isNumbered
        ? records.isEmpty && !record[.date].text.contains(where: \.isNumber)
        : row.cells == header.cells
      guard row.line >= header.line, !isHeading, isBooked(record) else { return true }
      // Totals may follow the transfers.
      guard record[.date].text.contains(where: \.isNumber) else {
        var line = BankLine(day: 0, amount: 0)
        line.text = record[.reference].text
        guard line.namedForComparison == .operator else { throw Self.noDate(record) }
        if Self.hasAmount(record) { undated = undated ?? record }
        return true
      }
      if let undated { throw Self.noDate(undated) }
      records.append(record)
      try BankStatement.check(count: records.count)
      return true
    }
    // A separator in a sender's text would shift the amount into another column.
    let width = max(header.cells.count, records.map(\.width).min() ?? 0)
    if let wide = records.first(where: { $0.width > width }) {
      throw StatementError(
        line: wide.line,
        "the row has \(wide.width) cells instead of \(width); put its text in quotation marks")
    }
    return records
  }

  private static func noDate(_ record: Record) -> StatementError {
    StatementError(line: record.line, "the transfer has no date; download the file again")
  }

  private static func direction(_ cell: String) -> Int64? {
    cell.first?.isLetter == true && cell.utf8.count <= 6 ? CSVAmounts.sign(cell.uppercased()) : nil
  }

  /// Rejects a file whose debits would be read as credits, because an unknown column has the directions.
  private func checkSigns(_ records: [Record], _ entries: [Entry]) throws(StatementError) {
    guard entries.allSatisfy({ $0.line.amount >= 0 }) else { return }
    for column in records[0].signs.indices {
      let signs = records.map { $0.signs.dropFirst(column).first ?? nil }
      guard !signs.contains(nil), let debit = signs.firstIndex(of: -1) else { continue }
      throw StatementError(
        line: records[debit].line,
        "column \(column + 1) seems to mark a debit; set the layout sign=\(column + 1)")
    }
  }

  private static func hasAmount(_ record: Record) -> Bool {
    [.amount, .credit, .debit].contains { !record[$0].text.isEmpty }
  }

  /// Returns whether a row has an amount or a balance that is booked in the account's currency.
  private func isBooked(_ record: Record) -> Bool {
    let currency = record[.currency].text.uppercased()
    return (Self.hasAmount(record) || !record[.balance].text.isEmpty)
      && ![.status, .date].contains { Self.unbooked.contains(record[$0].text.lowercased()) }
      && (currency.count != 3 || currency == account.currency)
  }

  private func line(_ record: Record, _ day: UInt32, _ amounts: CSVAmounts) throws(StatementError)
    -> BankLine
  {
    let own = IBAN.normalised(record[.account].text)
    guard own == account.iban || !IBAN.isValid(own) else {
      throw StatementError(
        line: record.line,
        "the transfer is on \(own), not on \(account.iban); choose that account's file")
    }
    // A balance after the line shows that it is booked, whatever the bank calls that.
    let status = record[.status].text
    guard Self.booked.contains(status.lowercased()) || !record[.balance].text.isEmpty else {
      throw StatementError(
        line: record.line,
        "the status '\(status.prefix(30))' is unknown; remove the lines that are not booked, and then the column"
      )
    }
    let (credit, debit) = (
      try amounts.read(record[.credit]) ?? 0, try amounts.read(record[.debit]) ?? 0
    )
    guard credit == 0 || debit == 0 else {
      throw StatementError(
        line: record.line, "the row has both a credit and a debit; check the layout")
    }
    var line = BankLine(day: day, amount: try amounts.read(record[.amount]) ?? credit - abs(debit))
    if case let direction = record[.sign].text.uppercased(), !direction.isEmpty {
      guard let sign = CSVAmounts.sign(direction) else {
        throw StatementError(
          line: record.line,
          "'\(direction.prefix(20))' is neither credit nor debit; check the layout")
      }
      line.amount = sign * abs(line.amount)
    }
    line.charges = abs(try amounts.read(record[.fee]) ?? 0)
    line.amount -= line.charges
    let iban = IBAN.normalised(record[.iban].text)
    line.iban = iban == account.iban ? "" : String(iban.prefix(34))
    (line.id, line.name) = (
      BankLine.bankID(record[.id].text), BankLine.clean(record[.name].text, bytesMax: 140)
    )
    line.text = BankLine.clean(record[.reference].text)
    return line
  }

  // MARK: Balances

  /// Returns the entries from the oldest, and the opening balance if the file has balances.
  private func chained(_ entries: [Entry], order: String?, isCertain: Bool) throws(StatementError)
    -> ([Entry], Int128?)
  {
    let orders: [[Entry]] =
      order == "newest" ? [entries.reversed(), entries] : [entries, entries.reversed()]
    let results = orders.map { entries in
      Result { () throws(StatementError) in try opening(of: entries) }
    }
    switch (results[0], results[1]) {
    case (.success(let first), .success(let second)) where first != second && order == nil:
      throw StatementError(
        "the balances fit both orders of the lines; set the layout order=oldest or order=newest")
    case (.success(let opening), _): return (orders[0], opening)
    case (.failure, .success(let opening)) where !isCertain: return (orders[1], opening)
    case (.failure(let error), _): throw error
    }
  }

  private func opening(of entries: [Entry]) throws(StatementError) -> Int128? {
    var (opening, sum): (Int128?, Int128) = (nil, 0)
    for (number, line, balance) in entries {
      sum += Int128(line.amount)
      guard let balance else { continue }
      if let opening, opening + sum != balance {
        throw StatementError(
          line: number,
          "the balance is \(account.text(balance)), but the amounts lead to "
            + "\(account.text(Int64(clamping: opening + sum))); "
            + "a line is missing or changed, so download the file again")
      }
      opening = Int128(balance) - sum
    }
    return opening
  }
}
