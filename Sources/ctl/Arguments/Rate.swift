// Rate: parses a commission rate, written as a fraction or a percentage.
//
// Not here: enforcing the maximum commission (Engine).

import Admin
import ArgumentParser
import Support

/// A commission rate.
struct Rate {
  /// The fraction of the received amount, in units of 10^-8.
  let units: Int64
  /// The rate as the operator typed it.
  let text: String

  /// The highest rate that a node accepts, 10%.
  private static let unitsMax: Int64 = 10_000_000

  /// Parses a fraction such as `0.001` or a percentage such as `0.1%` or `0,1 %`. A decimal comma is unambiguous,
  /// because rates are below 1,000.
  init(_ text: String) throws(CtlFailure) {
    let typed = PlainText.trimmed(text)
    let isPerCent = typed.hasSuffix("%")
    let number = PlainText.trimmed(String(typed.dropLast(isPerCent ? 1 : 0)))
    do throws(Decimal.Failure) {
      units = try Decimal.parse(number.replacing(",", with: ".").utf8, scale: isPerCent ? 6 : 8)
    } catch {
      throw CtlFailure(
        error == .tooPrecise
          ? "'\(text)' is too precise; the smallest commission step is 0.000001%"
          : "'\(text)' is not a commission rate; write 0.001 or 0.1%")
    }
    self.text = text
  }

  /// Parses `MAKER:TAKER` or `MAKER:TAKER:BUYER:SELLER`.
  static func list(_ text: String) throws -> [Rate] {
    let rates = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
    guard rates.count == 2 || rates.count == 4 else {
      throw ValidationError("'\(text)' is not MAKER:TAKER or MAKER:TAKER:BUYER:SELLER")
    }
    return try rates.map(Rate.init)
  }

  /// The rate in the admin API's format.
  var fraction: String { Decimal.text(units, scale: 8) }

  /// Prompts for confirmation of a rate above 1%, unless `isConfirmed` is set. A rate above the maximum
  /// is left for the node to reject.
  static func confirm(_ rates: [Rate], isConfirmed: Bool) throws(CtlFailure) {
    guard !isConfirmed, let highest = rates.max(by: { $0.units < $1.units }),
      highest.units > Genesis.usualFeeMax, highest.units <= unitsMax
    else { return }
    try confirmOrFail(
      "'\(highest.text)' is a commission of \(Genesis.percent(highest.units)) %")
  }
}
