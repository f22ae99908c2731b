// TierArgument: parses a fee tier written as VOLUME:MAKER:TAKER.
//
// Not here: the order of tiers and the limit on rebates (Schema's FeeSchedule).

import Gateway
import Support

/// One fee tier, as the operator typed it.
struct TierArgument {
  /// The minimum volume, as a plain decimal.
  let volume: String
  /// The size of the maker rate or rebate.
  let maker: Rate
  let isRebate: Bool
  let taker: Rate

  /// Parses, for example, `0:0.001:0.001`, `1,000,000:0.05%:0.08%` or `10M : -0,01 % : 0,08 %`.
  init(_ text: String) throws(CtlFailure) {
    let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(PlainText.trimmed)
    guard parts.count == 3, !parts.contains("") else {
      throw CtlFailure("'\(text)' is not a tier; write VOLUME:MAKER:TAKER, such as 1M:0.05%:0.08%")
    }
    volume = try Self.volume(parts[0])
    isRebate = parts[1].hasPrefix("-") || parts[1].hasPrefix("\u{2212}")
    maker = try Rate(isRebate ? String(parts[1].dropFirst()) : parts[1])
    taker = try Rate(parts[2])
  }

  /// Writes the tier in the admin API's format.
  func write(to w: inout JSONWriter) {
    w.object { w in
      w.field("volume", volume)
      w.field("maker", (isRebate ? "-" : "") + maker.fraction)
      w.field("taker", taker.fraction)
    }
  }

  private static func volume(_ text: String) throws(CtlFailure) -> String {
    let zeros = ["k": 3, "m": 6, "b": 9][text.suffix(1).lowercased()]
    let digits = (zeros == nil ? text : String(text.dropLast())).replacing("_", with: " ")
    do throws(PastedText.Failure) {
      guard digits.contains(where: \.isNumber) else { throw .malformed }
      let number = digits + (zeros.map { "e\($0)" } ?? "")
      // Volumes are large, so a mark before three digits may separate thousands in any asset.
      func units(scale: Int) throws(PastedText.Failure) -> Int64 {
        try PastedText.units(number, in: AmountUnit(scale: scale, isPaidInCents: true))
      }
      // A whole number can be too large for eight decimal places.
      if let whole = try? units(scale: 0) { return String(whole) }
      var decimal = Decimal.text(try units(scale: 8), scale: 8)
      while decimal.hasSuffix("0") { decimal.removeLast() }
      return decimal
    } catch {
      if case .ambiguous(let one, let other) = error {
        throw CtlFailure("the volume '\(text)' is ambiguous; it can mean \(one) or \(other)")
      }
      throw CtlFailure("'\(text)' is not a volume; write 1000000, 1,000,000 or 1M")
    }
  }
}
