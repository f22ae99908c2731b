// Amount: parses, formats and adds the amounts that a connector exchanges with Castle.
//
// Not here: amounts in a chain's smallest unit (EthereumValues).

import Support

/// An amount in units of 10^-8, whatever its asset's scale in Castle. At scale 0, Castle's amounts need 90 bits.
typealias Units = Int128

enum Amount {
  static let scale = 8
  /// The units in one coin.
  static let one: Units = 100_000_000
  /// The largest amount that is read or summed.
  static let limit = Units(Int64.max) * one

  static func text(_ units: Units) -> String { Decimal.text(sum: units, scale: scale) }

  /// Parses an amount that is not negative.
  static func parse(_ text: some StringProtocol) -> Units? {
    let point = text.firstIndex(of: ".") ?? text.endIndex
    guard let whole = try? Decimal.parse(text[..<point].utf8, scale: 0),
      let rest = try? Decimal.parse(("0" + text[point...]).utf8, scale: scale)
    else { return nil }
    return min(limit, Units(whole) * one + Units(rest))
  }

  /// Adds amounts from the chain node or Castle, whose number has no bound. The result saturates.
  static func sum(_ amounts: [Units]) -> Units { min(limit, max(-limit, amounts.reduce(0, +))) }
}
