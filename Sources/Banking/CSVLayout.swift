// CSVLayout: the settings with which a bank's CSV files are read, and the headings that need none.
//
// Not here: reading the rows (CSVStatement).

import Schema
import Support

/// Settings such as `date=Booked on;amount=4;encoding=latin1`. A column is named by its heading or its number.
package struct CSVLayout: Hashable, Sendable, CustomStringConvertible {
  /// The columns that a statement can have.
  enum Column: String, CaseIterable {
    case date, amount, credit, debit, sign, fee, balance, reference, name, iban, id, status,
      currency,
      account
  }

  /// The settings other than columns, with their values.
  private static let choices = [
    "dates": ["dmy", "mdy", "ymd"], "decimal": ["comma", "point"], "order": ["oldest", "newest"],
    "encoding": ["utf-8", "utf-16", "latin1"],
  ]

  private var values: [String: String] = [:]

  /// Applies settings in order. An empty value removes a setting.
  package init(_ text: String) throws(StatementError) {
    for setting in text.split(separator: ";") where !PlainText.trimmed(setting).isEmpty {
      let halves = setting.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      let name = PlainText.trimmed(halves[0]).lowercased()
      guard halves.count == 2, Column(rawValue: name) != nil || Self.choices[name] != nil else {
        let names = Column.allCases.map(\.rawValue) + Self.choices.keys.sorted()
        throw StatementError(
          "layout has '\(BankLine.clean(String(setting), bytesMax: 40))'; write NAME=VALUE with one of "
            + names.joined(separator: ", "))
      }
      var value = BankLine.clean(String(halves[1]))
      if let allowed = Self.choices[name], !value.isEmpty {
        value = value.lowercased()
        guard allowed.contains(value) else {
          throw StatementError(
            "layout has \(name)=\(value.prefix(20)); use one of \(allowed.joined(separator: ", "))")
        }
      }
      values[name] = value.isEmpty ? nil : value
    }
    // The file can add the choices.
    guard description.utf8.count <= BankAccount.layoutMax - 100 else {
      throw StatementError("layout is too long; name the columns by their numbers")
    }
  }

  package var description: String { values.map { "\($0)=\($1)" }.sorted().joined(separator: ";") }

  subscript(name: String) -> String? {
    get { values[name] }
    set { values[name] = newValue }
  }

  /// Whether the settings name the date and the amounts by number, so that a file needs no headings.
  var isNumbered: Bool {
    Int(values["date"] ?? "") != nil && Int(values["amount"] ?? values["credit"] ?? "") != nil
  }

  /// Returns the positions of each column in a row of headings. Only `reference` can have several, joined by `+`.
  func columns(in headings: [String]) -> [Column: [Int]] {
    let keys = headings.map(Self.key)
    var found: [Column: [Int]] = [:]
    for column in Column.allCases {
      let named = values[column.rawValue].map {
        column == .reference ? $0.split(separator: "+").map(String.init) : [$0]
      }
      let positions = (named ?? Self.usualHeadings[column] ?? []).flatMap { name -> [Int] in
        if let number = Int(PlainText.trimmed(name)) {
          return (1...256).contains(number) ? [number - 1] : []
        }
        let exact = headings.indices.filter { headings[$0].lowercased() == name.lowercased() }
        return named != nil && !exact.isEmpty
          ? exact : keys.indices.filter { keys[$0] == Self.key(name) }
      }
      if !positions.isEmpty { found[column] = column == .reference ? positions : [positions[0]] }
    }
    // Some banks repeat the amount in the other two columns.
    let prefersPair = values["amount"] == nil && values["credit"] != nil
    for column in prefersPair || found[.amount] == nil ? [Column.amount] : [.credit, .debit] {
      found[column] = nil
    }
    return found
  }

  /// Returns the first column that the settings name, but that is missing.
  func missing(from found: [Column: [Int]]) -> String? {
    let name = Column.allCases.first { values[$0.rawValue] != nil && found[$0] == nil }?.rawValue
    return name.map { "\($0)=\(values[$0] ?? "")" }
  }

  /// Returns a heading's letters in lower case, without a currency, as in `Amount (EUR)`.
  private static func key(_ heading: String) -> String {
    var words = heading.split { !$0.isLetter }
    if words.count > 1,
      ["EUR", "CHF", "GBP", "USD", "PLN", "SEK", "NOK", "DKK", "CZK"].contains(
        words.last?.uppercased())
    {
      words.removeLast()
    }
    return words.joined().lowercased()
  }

  /// The headings of English, German, Dutch, French and Spanish files, in order of preference.
  private static let usualHeadings: [Column: [String]] = [
    .date:
      "bookingdate bookeddate postingdate postdate completeddate buchungstag buchungsdatum boekdatum "
      + "datedecomptabilisation datecomptable fechacontable date datum fecha transactiondate dateopération",
    .amount: "amount betrag bedrag montant importe umsatz umsatzin",
    .credit: "credit creditamount paidin moneyin haben gutschrift crédit abono deposit",
    .debit:
      "debit debitamount paidout moneyout soll lastschrift belastung debet débit cargo withdrawal",
    .sign: "debitcredit creditdebit creditdebitindicator sollhaben afbij sh dc cd",
    .fee: "fee",
    .balance:
      "balance runningbalance saldo kontostand saldonachbuchung saldonatrn saldonamutatie solde",
    .reference:
      "reference paymentreference remittanceinformation endtoendid description details purpose memo "
      + "verwendungszweck kundenreferenzendtoend omschrijving mededelingen libellé communication concepto "
      + "buchungstext vwz vrijemededeling gestructureerdemededeling betalingskenmerk",
    .name: "counterpartyname counterparty partnername payer payee namezahlungsbeteiligter "
      + "beguenstigterzahlungspflichtiger auftraggeberempfänger naamtegenpartij naamomschrijving "
      + "zahlungspflichtiger name naam nom nombre",
    .iban:
      "counterpartyiban partneriban ibanzahlungsbeteiligter kontonummeriban tegenrekeningibanbban tegenrekening "
      + "rekeningnummertegenpartij iban",
    .id: "transactionid bankreference transactiereferentie id",
    .status: "status state info",
    .currency: "currency währung waehrung munt devise moneda",
    .account: "accountiban ibanauftragskonto ibanauftraggeberkonto auftragskonto ibanbban rekening",
  ].mapValues { (names: String) in names.split(separator: " ").map(String.init) }
}
