// Rate: a commission as an operator writes it: a fraction, or with a sign for per cent.
//
// Not here: what an order may pay at most (Engine).

import Admin
import Gateway

/// A commission rate.
struct Rate {
  /// In 10^-8 of what is received.
  let units: Int64
  /// As it was written.
  let text: String

  /// 10 %, above which a node refuses.
  private static let most: Int64 = 10_000_000

  /// Reads 0.001 and 0.1%, which are the same.
  init(_ text: String) throws(CtlFailure) {
    let isPerCent = text.hasSuffix("%")
    do throws(Decimal.Failure) {
      units = try Decimal.parse(
        (isPerCent ? text.dropLast() : text[...]).utf8, scale: isPerCent ? 6 : 8)
    } catch {
      throw CtlFailure(
        error == .tooPrecise
          ? "'\(text)' is too precise; the smallest commission step is 0.000001%"
          : "'\(text)' is not a commission rate; write 0.001 or 0.1%")
    }
    self.text = text
  }

  /// As the admin API takes it.
  var fraction: String { Decimal.text(units, scale: 8) }

  /// Makes sure that a rate above 1 % is meant: asks on a terminal, and wants `isMeant` elsewhere. What no node takes
  /// is left to the node to refuse.
  static func confirm(_ rates: [Rate], isMeant: Bool) throws(CtlFailure) {
    guard !isMeant, let highest = rates.max(by: { $0.units < $1.units }),
      highest.units > Genesis.usualFeeMax, highest.units <= most
    else { return }
    try confirmOrFail(
      "'\(highest.text)' is a commission of \(Genesis.percent(highest.units)) %")
  }
}
