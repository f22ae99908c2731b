// CamtReader: reads the statements of one account from ISO 20022 camt.053, versions 02 and later.
//
// Invariants: only booked entries count. The entries of each statement or page add up to its balances, and each page
// starts with the balance of the one before.
// Not here: one entry's fields (CamtEntry).

import Gateway
import Schema
import Support

final class CamtReader {
  /// One `Stmt` element.
  private struct Page {
    var days: ClosedRange<UInt32>
    /// The statement's sequence number and the page number.
    var order: [Int]
    var opening: Int64
    var closing: Int64
    var lines: [BankLine]
    var isLast: Bool
    var completeUntil: Int64
  }

  private let account: StatementAccount
  private var pages: [Page] = []
  private var lines: [BankLine] = []
  private var details: [CamtEntry.Detail] = []
  private var count = 0
  /// Whether the open statement is the account's, once that is known.
  private var isOwn: Bool?
  /// The accounts of the other statements, for the error if there is no own one.
  private var others: [String] = []

  private init(_ account: StatementAccount) { self.account = account }

  static func read(_ file: [UInt8], of account: StatementAccount) throws(StatementError)
    -> BankStatement
  {
    let reader = CamtReader(account)
    try XMLReader.read(file) { try reader.take($0, in: $1) }
    return try reader.joined()
  }

  /// Returns whether the element is still needed.
  private func take(_ element: XMLElement, in parents: [XMLElement]) throws(StatementError) -> Bool
  {
    switch element.name {
    case "TxDtls":
      guard parents.count > 2, isOwn(parents[parents.count - 3]) else { return false }
      details.append(CamtEntry.Detail(element, parents[parents.count - 2], account))
      try BankStatement.check(count: count + details.count)
    case "Ntry":
      defer { details = [] }
      guard let statement = parents.last, isOwn(statement) else { return false }
      let new = try CamtEntry(element, details, account).lines()
      lines += new
      count += max(1, new.count)
      try BankStatement.check(count: count)
    case "Stmt":
      if isOwn(element) { pages.append(try page(element, header: parents.last?["GrpHdr"])) }
      (lines, isOwn, count) = ([], nil, count + (lines.isEmpty ? 1 : 0))
      try BankStatement.check(count: count)
    case "Rpt", "Ntfctn":
      throw StatementError(
        "the file is an intraday report or a notification (camt.052 or camt.054); download the statement, camt.053"
      )
    default: return true
    }
    return false
  }

  private func isOwn(_ statement: XMLElement) -> Bool {
    if let isOwn { return isOwn }
    guard statement.name == "Stmt" else { return false }
    let id = statement["Acct", "Id", "IBAN"] ?? statement["Acct", "Id", "Othr", "Id"]
    let iban = IBAN.normalised(id?.text ?? "")
    let currency =
      statement["Acct", "Ccy"]?.text ?? statement["Bal", "Amt"]?.currency ?? account.currency
    // Some banks give only the national number, with which the IBAN ends.
    let isSame = iban == account.iban || iban.count >= 8 && account.iban.hasSuffix(iban)
    isOwn = isSame && currency.uppercased() == account.currency
    if isOwn == false, others.count < 3 {
      others.append(BankLine.clean("\(iban) in \(currency)", bytesMax: 50))
    }
    return isOwn == true
  }

  // MARK: Pages

  private func page(_ statement: XMLElement, header: XMLElement?) throws(StatementError) -> Page {
    func balances(_ code: String) -> [XMLElement] {
      statement.all("Bal").filter { $0["Tp", "CdOrPrtry", "Cd"]?.text == code }
    }
    var interim = balances("ITBD")[...]
    guard let last = balances("CLBD").last ?? interim.popLast(),
      let closingDay = CamtEntry.day(last["Dt"])
    else {
      throw StatementError(
        line: statement.line, "the statement has no closing balance (CLBD) with a date from 2010 on"
      )
    }
    let first = balances("OPBD").first ?? balances("PRCD").first ?? interim.first
    let closing = try CamtEntry.signedAmount(last, account)
    let sum = Int64(clamping: lines.reduce(Int128(0)) { $0 + Int128($1.amount) })
    let opening = Int64(clamping: Int128(closing) - Int128(sum))
    if let first, case let stated = try CamtEntry.signedAmount(first, account), stated != opening {
      throw StatementError(
        line: statement.line,
        "the booked entries add up to \(account.text(sum)), but the balance goes from \(account.text(stated)) to "
          + "\(account.text(closing)); download the statement again")
    }
    // A bank can book an entry with the date of a day whose statement it has closed.
    let end = max(
      closingDay, statement["FrToDt", "ToDtTm"].flatMap { BankDay.of(iso: $0.text) } ?? 0)
    let start =
      statement["FrToDt", "FrDtTm"].flatMap { BankDay.of(iso: $0.text) }
      ?? CamtEntry.day(first?["Dt"])
    let earliest = min(start ?? StatementLine.days.lowerBound, end)
    for index in lines.indices { lines[index].day = min(max(lines[index].day, earliest), end) }
    let pagination = statement["StmtPgntn"] ?? header?["MsgPgntn"]
    let created = (statement["CreDtTm"] ?? header?["CreDtTm"])?.text ?? ""
    return Page(
      days: (lines.map(\.day).min() ?? end)...end,
      order: [statement["ElctrncSeqNb"], pagination?["PgNb"]].map { Int($0?.text ?? "") ?? 0 },
      opening: opening, closing: closing, lines: lines,
      isLast: !["false", "0"].contains(pagination?["LastPgInd"]?.text),
      completeUntil: Self.completeUntil(end, created: created))
  }

  /// Returns the end of a day in the zone of the creation time, or that time if it is earlier.
  private static func completeUntil(_ day: UInt32, created: String) -> Int64 {
    let zone = created.dropFirst(19).drop { $0 == "." || $0.isNumber }
    guard let time = CivilTime.parse(created)?.start,
      let end = CivilTime.parse("\(BankDay.text(day))T23:59:59\(zone)")?.start
    else { return BankDay.certainEnd(of: day - 1) }
    return min(time, end) - (zone.isEmpty ? BankStatement.zoneMax : 0)
  }

  private func joined() throws(StatementError) -> BankStatement {
    let sorted = pages.sorted {
      ([Int($0.days.upperBound)] + $0.order).lexicographicallyPrecedes(
        [Int($1.days.upperBound)] + $1.order)
    }
    guard let first = sorted.first, let last = sorted.last else {
      let found =
        others.isEmpty
        ? "no camt.053 statement" : "only statements of " + others.joined(separator: ", ")
      throw StatementError(
        "the file has \(found); choose a statement of \(account.iban) in \(account.currency)")
    }
    var all = first.lines
    for (before, page) in zip(sorted, sorted.dropFirst()) {
      guard page.opening == before.closing else {
        throw StatementError(
          "a statement ends \(BankDay.text(before.days.upperBound)) with \(account.text(before.closing)), but the next "
            + "starts with \(account.text(page.opening)); add the missing statement or page, or remove a repeated one"
        )
      }
      all += page.lines
    }
    guard last.isLast else {
      throw StatementError("the statement's last page is missing; import all pages together")
    }
    let start = sorted.map(\.days.lowerBound).min() ?? first.days.lowerBound
    return try BankStatement(
      days: start...last.days.upperBound, opening: first.opening, all,
      completeUntil: last.completeUntil)
  }
}
