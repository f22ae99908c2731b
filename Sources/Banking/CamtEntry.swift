// CamtEntry: turns one entry of a camt.053 statement into lines.
//
// Invariant: the lines add up to the entry's amount. A batch is split only if its transactions explain that amount.
// Not here: statements and pages (CamtReader).

import Gateway
import Schema
import Support

struct CamtEntry {
  /// One `TxDtls` element.
  struct Detail {
    /// The amount in the account's currency, with the transaction's own sign if it has one.
    fileprivate var amount: Int64?
    fileprivate var line = BankLine(day: 0, amount: 0)
  }

  private let entry: XMLElement
  private let details: [Detail]
  private let account: StatementAccount

  init(_ entry: XMLElement, _ details: [Detail], _ account: StatementAccount) {
    (self.entry, self.details, self.account) = (entry, details, account)
  }

  func lines() throws(StatementError) -> [BankLine] {
    guard (entry["Sts", "Cd"] ?? entry["Sts"])?.text.uppercased() ?? "BOOK" == "BOOK" else {
      return []
    }
    guard let day = Self.day(entry["BookgDt"] ?? entry["ValDt"]) else {
      throw StatementError(line: entry.line, "the entry has no valid booking date from 2010 on")
    }
    // Some banks state an entry in the transfer's currency. The balances check the converted amount.
    let isForeign = entry["Amt"]?.currency?.uppercased() ?? account.currency != account.currency
    let converted = isForeign && details.count == 1 ? details[0].amount : nil
    var whole = BankLine(day: day, amount: 0)
    whole.amount = if let converted { converted } else { try Self.signedAmount(entry, account) }
    whole.id = BankLine.bankID((entry["AcctSvcrRef"] ?? entry["NtryRef"])?.text ?? "")
    whole.batch = Self.texts(
      entry["NtryDtls", "Btch", "MsgId"], entry["NtryDtls", "Btch", "PmtInfId"])
    whole.charges = Self.charges(entry, account)
    (whole.isCharge, whole.isReversal) = Self.kind(of: entry)
    // The entry's own text can list the references of a whole batch.
    let counts = entry.all("NtryDtls").compactMap { Int($0["Btch", "NbOfTxs"]?.text ?? "") }
    let isPart = whole.amount > 0 && details.first?.amount ?? .max < whole.amount
    if details.count <= 1, counts.count <= 1, counts.first ?? 1 <= 1, !isPart {
      whole.text = Self.texts(entry["AddtlNtryInf"])
      return [details.first?.line(whole.amount, in: whole) ?? whole]
    }
    let parts = details.compactMap { detail in detail.amount.map { detail.line($0, in: whole) } }
    let rest = parts.reduce(Int128(whole.amount)) { $0 - Int128($1.amount) }
    let charges =
      whole.charges > 0 ? Int128(whole.charges) : details.reduce(0) { $0 + Int128($1.line.charges) }
    guard !parts.isEmpty, parts.count == details.count, rest == 0 || rest == -charges,
      let remainder = Int64(exactly: rest), remainder.magnitude <= Amounts.amountMax
    else {
      if whole.batch.isEmpty { whole.batch = details.first?.line.batch ?? "" }
      return [whole]
    }
    var charge = BankLine(day: day, amount: remainder)
    (charge.id, charge.isCharge) = (whole.id, true)
    return parts + (rest == 0 ? [] : [charge])
  }

  // MARK: Fields

  /// Reads an element that has either `Dt` or `DtTm`.
  static func day(_ element: XMLElement?) -> UInt32? {
    (element?["Dt"] ?? element?["DtTm"]).flatMap { BankDay.of(iso: $0.text) }
  }

  /// Reads the `Amt` and `CdtDbtInd` of an entry or a balance.
  static func signedAmount(_ element: XMLElement, _ account: StatementAccount)
    throws(StatementError) -> Int64
  {
    guard let amount = amount(element["Amt"], account), let sign = sign(element) else {
      let found = BankLine.clean(
        [element["Amt"]?.text, element["Amt"]?.currency, element["CdtDbtInd"]?.text].compactMap {
          $0
        }
        .joined(separator: " "), bytesMax: 60)
      throw StatementError(
        line: element.line,
        "'\(found)' is not an amount in \(account.currency) with a CdtDbtInd of CRDT or DBIT")
    }
    return sign * amount
  }

  fileprivate static func sign(_ element: XMLElement) -> Int64? {
    ["CRDT": 1, "DBIT": -1][element["CdtDbtInd"]?.text ?? ""]
  }

  /// Returns `nil` for an amount that is malformed, too large or in another currency.
  fileprivate static func amount(_ element: XMLElement?, _ account: StatementAccount) -> Int64? {
    guard let element, element.currency?.uppercased() ?? account.currency == account.currency,
      case let text = element.text, !text.isEmpty,
      let amount = try? Decimal.parse(
        ((text.first == "." ? "0" : "") + text).utf8, scale: account.scale)
    else { return nil }
    return (0...Amounts.amountMax).contains(amount) ? amount : nil
  }

  /// Returns the sum of the charges of an entry or a transaction. Version 02 has no records.
  fileprivate static func charges(_ element: XMLElement, _ account: StatementAccount) -> Int64 {
    let records = element.all("Chrgs").flatMap { $0["Rcrd"] == nil ? [$0] : $0.all("Rcrd") }
    let amounts = records.compactMap { amount($0["Amt"] ?? $0["TtlChrgsAndTaxAmt"], account) }
    return amounts.reduce(0) { min($0 + $1, Amounts.amountMax) }
  }

  /// Reads the bank transaction code and the marks of a return. Source: ISO 20022's external code sets.
  fileprivate static func kind(of element: XMLElement) -> (isCharge: Bool, isReversal: Bool) {
    let code = element["BkTxCd", "Domn", "Fmly", "SubFmlyCd"]?.text ?? ""
    let isMarked = ["true", "1"].contains(element["RvslInd"]?.text) || element["RtrInf"] != nil
    return (
      ["CHRG", "FEES", "COMM", "COMT"].contains(code),
      isMarked || ["RRTN", "RPCR", "ARET", "UPDD"].contains(code)
    )
  }

  fileprivate static func texts(_ elements: XMLElement?...) -> String { texts(of: elements) }

  fileprivate static func texts(of elements: [XMLElement?]) -> String {
    BankLine.clean(elements.compactMap { $0?.text }.joined(separator: " "))
  }
}

extension CamtEntry.Detail {
  /// Reads a transaction of an entry whose own fields precede it.
  init(_ element: XMLElement, _ entry: XMLElement, _ account: StatementAccount) {
    let sign = CamtEntry.sign(element) ?? CamtEntry.sign(entry) ?? 1
    let amounts = [
      element["Amt"], element["AmtDtls", "TxAmt", "Amt"], element["AmtDtls", "CntrValAmt", "Amt"],
      element["AmtDtls", "InstdAmt", "Amt"],
    ]
    amount = amounts.lazy.compactMap { CamtEntry.amount($0, account) }.first.map { sign * $0 }
    line.id = BankLine.bankID(element["Refs", "AcctSvcrRef"]?.text ?? "")
    line.endToEnd = CamtEntry.texts(element["Refs", "EndToEndId"])
    line.batch = CamtEntry.texts(element["Refs", "MsgId"], element["Refs", "PmtInfId"])
    let structured = (element["RmtInf"]?.all("Strd") ?? []).flatMap {
      [$0["CdtrRefInf", "Ref"], $0["AddtlRmtInf"]]
    }
    line.text = CamtEntry.texts(of: structured + (element["RmtInf"]?.all("Ustrd") ?? []))
    if line.text.isEmpty { line.text = CamtEntry.texts(element["AddtlTxInf"]) }
    line.charges = CamtEntry.charges(element, account)
    (line.isCharge, line.isReversal) = CamtEntry.kind(of: element)
    // A return keeps the parties of the original transfer.
    for role in sign > 0 ? ["Dbtr", "Cdtr"] : ["Cdtr", "Dbtr"]
    where line.iban.isEmpty && line.name.isEmpty {
      let iban = IBAN.normalised(CamtEntry.texts(element["RltdPties", role + "Acct", "Id", "IBAN"]))
      guard iban != account.iban else { continue }
      let party = element["RltdPties", role, "Pty"] ?? element["RltdPties", role]
      (line.name, line.iban) = (
        BankLine.clean(party?["Nm"]?.text ?? "", bytesMax: 140), String(iban.prefix(34))
      )
    }
  }

  /// Returns the transaction as a line, with the entry's fields where it has none.
  fileprivate func line(_ amount: Int64, in entry: BankLine) -> BankLine {
    var result = line
    (result.day, result.amount) = (entry.day, amount)
    if result.id.isEmpty { result.id = entry.id }
    if result.text.isEmpty { result.text = entry.text }
    if result.charges == 0, amount == entry.amount { result.charges = entry.charges }
    if result.batch.isEmpty { result.batch = entry.batch }
    result.isCharge = line.isCharge || entry.isCharge
    result.isReversal = line.isReversal || entry.isReversal
    return result
  }
}
