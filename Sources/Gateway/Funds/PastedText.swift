// PastedText: normalises amounts and addresses that users type or paste.
//
// Invariant: ambiguous input is rejected with both readings, never guessed.
// Not here: API parameters, which have a fixed format (Parameters).

import Support
import Wire

/// Parses user input.
public enum PastedText {
  /// The reason an amount could not be parsed.
  public enum Failure: Error, Hashable, Sendable {
    case malformed
    /// The text has two possible readings.
    case ambiguous(String, String)
    case tooPrecise
    case overflow
  }

  /// Normalises an asset or market name, for example `btc/usdt` to `BTCUSDT`.
  public static func name(_ typed: String) -> String {
    word(typed).uppercased().filter { $0 != "/" && $0 != "-" && $0 != "_" }
  }

  /// Removes white space from an address or tag, and converts full-width characters to ASCII.
  package static func word(_ typed: String) -> String {
    var word = String.UnicodeScalarView()
    for scalar in typed.unicodeScalars where !PlainText.isBlank(scalar) {
      word.append(scalar.plain)
    }
    return String(word)
  }

  /// Returns a bank's transaction id with `_` for the spaces within it, which keep `1 71` apart from `17 1`.
  package static func bankID(_ typed: String) -> String {
    typed.split(whereSeparator: \.isWhitespace).map { word(String($0)) }.filter { !$0.isEmpty }
      .joined(separator: "_")
  }

  /// Parses an amount into units of 10^-scale. Accepts `1.5`, `1,5`, `1 500.25`, `1,500.25`,
  /// `1.500,25` and `1.5e-3`, but rejects `1,500` as ambiguous.
  public static func units(_ typed: String, scale: Int) throws(Failure) -> Int64 {
    let text = try withoutExponent(typed)
    do {
      return try Decimal.parse(text.utf8, scale: scale)
    } catch {
      switch error {
      case .malformed: throw .malformed
      case .tooPrecise: throw .tooPrecise
      case .overflow: throw .overflow
      }
    }
  }

  /// Parses an amount of an asset. If that is paid in cents, `1.500` is ambiguous too.
  package static func units(_ typed: String, in unit: AmountUnit) throws(Failure) -> Int64 {
    if unit.isPaidInCents,
      let (_, whole, part) = word(typed).wholeMatch(of: #/([1-9][0-9]{0,2})[.,]([0-9]{3})/#)?.output
    {
      let decimals = part.last == "0" ? part.dropLast() : part + "0"
      throw .ambiguous("\(whole)\(part)", "\(whole).\(decimals)")
    }
    return try units(typed, scale: unit.scale)
  }

  /// Parses an amount like `units`, but throws errors worded for customers.
  package static func amount(_ typed: String, in unit: AmountUnit) throws(UserError) -> Int64 {
    do throws(Failure) {
      return try units(typed, in: unit)
    } catch {
      throw .input(.amount(error, typed: PlainText.trimmed(typed), scale: UInt8(unit.scale)))
    }
  }

  /// Removes any exponent by moving the decimal point.
  private static func withoutExponent(_ typed: String) throws(Failure) -> String {
    let halves = typed.split(omittingEmptySubsequences: false) { $0 == "e" || $0 == "E" }
    let text = try decimal(String(halves[0]))
    guard halves.count > 1 else { return text }
    guard halves.count == 2, !text.isEmpty, let exponent = Int(PlainText.trimmed(halves[1])),
      (-20...20).contains(exponent)
    else { throw .malformed }
    let parts = text.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
    let zeros = String(repeating: "0", count: abs(exponent))
    let all = parts.joined()
    let digits = exponent < 0 ? zeros + all : all + zeros
    let whole = digits.prefix(parts[0].count + max(0, exponent))
    let rest = String(digits.dropFirst(whole.count).reversed().drop { $0 == "0" }.reversed())
    let start = String(whole.drop { $0 == "0" })
    return (start.isEmpty ? "0" : start) + (rest.isEmpty ? "" : "." + rest)
  }

  /// Removes thousands separators and uses `.` as the decimal point.
  private static func decimal(_ typed: String) throws(Failure) -> String {
    // Spaces and apostrophes are always thousands separators.
    let text = String(
      String.UnicodeScalarView(
        PlainText.trimmed(typed).unicodeScalars.map { scalar in
          PlainText.isBlank(scalar) || scalar == "\u{2019}" ? "'" : scalar.plain
        }))
    let marks = text.filter { "',.".contains($0) }
    guard let last = marks.last else { return text }
    let isPoint = last != "'" && marks.count { $0 == last } == 1
    if marks == ",", text.first != "0", let at = text.firstIndex(of: ","),
      text[at...].count == 4, (1...3).contains(text[..<at].count)
    {
      let (whole, part) = (text.replacing(",", with: ""), text.replacing(",", with: "."))
      throw .ambiguous(whole, part)
    }
    let halves =
      isPoint ? text.split(separator: last, omittingEmptySubsequences: false) : [text[...]]
    return try whole(halves[0]) + (halves.count > 1 ? "." + halves[1] : "")
  }

  /// Validates and removes the thousands separators in the integer part.
  private static func whole(_ text: Substring) throws(Failure) -> String {
    guard let mark = text.first(where: { "',.".contains($0) }) else {
      return text.isEmpty ? "0" : String(text)
    }
    let groups = text.split(separator: mark, omittingEmptySubsequences: false)
    // In `0 500`, the space is more likely a mistyped decimal mark.
    guard (1...3).contains(groups[0].count), groups[0].first != "0",
      groups.dropFirst().allSatisfy({ $0.count == 3 })
    else { throw .malformed }
    return groups.joined()
  }
}

extension Unicode.Scalar {
  /// The ASCII equivalent of a full-width character or a digit in another script.
  package var plain: Unicode.Scalar {
    guard (0xFF01...0xFF5E).contains(value) else {
      guard !isASCII, properties.numericType == .decimal, let digit = properties.numericValue else {
        return self
      }
      return Unicode.Scalar(UInt8(0x30 + Int(digit)))
    }
    return Unicode.Scalar(value - 0xFEE0) ?? self
  }
}
