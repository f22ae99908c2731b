// IBAN: normalises and checks an international bank account number.
//
// Sources: ISO 13616 for the check digits, and SWIFT's IBAN registry for the lengths.
// Not here: national check digits, and whether the account exists.

import Schema

/// Operations on the text of an IBAN.
package enum IBAN {
  private static let countriesByLength: KeyValuePairs<Int, String> = [
    15: "NO", 16: "BE", 18: "DK FI FK FO GL NL SD", 19: "MK SI", 20: "AT BA EE KZ LT LU MN XK",
    21: "CH HR LI LV",
    22: "BG BH CR DE GB GE IE ME RS VA", 23: "AE GI IL IQ OM SO TL",
    24: "AD CZ ES MD PK RO SA SE SK TN VG",
    25: "LY PT ST", 26: "IS TR", 27: "BI DJ FR GR IT MC MR SM",
    28: "AL AZ BY CY DO GT HN HU LB NI PL SV",
    29: "BR EG PS QA UA", 30: "JO KW MU YE", 31: "MT SC", 32: "LC", 33: "RU",
  ]

  /// Returns the electronic form: upper case, without separators or a leading `IBAN`.
  package static func normalised(_ typed: String) -> String {
    String(
      PastedText.word(typed).uppercased().filter { !"-.:".contains($0) }.trimmingPrefix("IBAN"))
  }

  /// Checks the electronic form. A country that has joined the registry since may have any valid length.
  package static func isValid(_ text: String) -> Bool {
    let values = text.utf8.compactMap { Int(String(Unicode.Scalar($0)), radix: 36) }
    // A creditor reference (ISO 11649) has the same check digits.
    guard text == text.uppercased(), !text.hasPrefix("RF"), values.count == text.utf8.count,
      (15...34).contains(values.count),
      min(values[0], values[1]) >= 10, let check = Int(text.dropFirst(2).prefix(2)),
      (2...98).contains(check),
      countriesByLength.allSatisfy({ $0.key == values.count || !$0.value.contains(text.prefix(2)) })
    else { return false }
    return (values[4...] + values[..<4]).reduce(0) { ($0 * ($1 < 10 ? 10 : 100) + $1) % 97 } == 1
  }
}

extension Network {
  /// Returns an IBAN in its electronic form, and any other address unchanged.
  package func normalised(address: String) -> String { isBank ? IBAN.normalised(address) : address }

  /// Returns a typed or reported transaction id as it is stored.
  package func normalised(transaction: String) -> String {
    isBank ? PastedText.bankID(transaction) : PastedText.word(transaction)
  }
}
