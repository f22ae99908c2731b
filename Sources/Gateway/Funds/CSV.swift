// CSV: formats the cells of statements and accounting reports (RFC 4180).
//
// Invariant: spreadsheets never interpret user-supplied text as a formula.
// Not here: the columns (StatementFormat, exctl's reports).

import Support

/// Formats CSV cells.
package enum CSV {
  /// Escapes text, including against formula injection. Do not pass a negative number.
  package static func cell(_ text: String) -> String {
    var text = text
    if let first = text.utf8.first, "=+-@\t\r\0".utf8.contains(first) { text = "'" + text }
    let isSpecial = { (byte: UInt8) in byte <= UInt8(ascii: ",") && "\",\r\n".utf8.contains(byte) }
    guard text.utf8.contains(where: isSpecial) else { return text }
    // Work on scalars: a quote followed by a combining mark is not the Character `"`.
    var quoted = "\"".unicodeScalars
    for scalar in text.unicodeScalars {
      quoted.append(scalar)
      if scalar == "\"" { quoted.append(scalar) }
    }
    return String(quoted) + "\""
  }

  /// Formats an amount with all decimal places of its asset.
  package static func decimal(_ units: Int64, scale: Int) -> String {
    Decimal.text(units, scale: scale, decimals: scale)
  }

}
