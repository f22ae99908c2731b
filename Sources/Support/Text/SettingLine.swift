// SettingLine: parses a file of `key = value` lines.
//
// A `#` starts a comment at the beginning of a line, or after a value and whitespace. A value in
// double quotes is taken literally. `Syntax` selects which other quotes and comments are recognised.
// Not here: the valid keys and the meaning of their values (Node).

/// One `key = value` line of a settings file.
public struct SettingLine: Equatable, Sendable {
  /// The quotes and comments that a value may have besides `"` and `#`.
  public enum Syntax: Sendable {
    /// None, because the value may be a password or the path of an existing file.
    case literal
    /// Single or typographic quotes around the whole value.
    case list
    /// Those quotes, and a comment that starts with whitespace and `;`.
    case text
  }

  /// Each opening quote besides `"`, with the quotes that can close it.
  static let otherQuotes: [Unicode.Scalar: String] = [
    "'": "'", "‘": "’", "“": "”", "”": "”", "„": "“”", "«": "»", "»": "«",
  ]

  /// The line number, starting at 1.
  public var number: Int
  /// The key in lower case, with `_` replaced by `-`.
  public var key: String
  public var value: String

  public init(number: Int, key: String, value: String) {
    self.number = number
    self.key = key
    self.value = value
  }

  /// Returns the settings in file order, skipping blank lines and comments.
  ///
  /// - Throws: `PlainText.Failure` for the first line with a missing `=` or an unclosed quote.
  public static func all(
    in text: PlainText, syntax: (_ key: String) -> Syntax = { _ in .literal }
  ) throws(PlainText.Failure) -> [SettingLine] {
    var wrong: [PlainText.Failure] = []
    let found = all(in: text, wrong: &wrong, syntax: syntax)
    if let first = wrong.first { throw first }
    return found
  }

  /// Returns the valid settings, and appends an error to `wrong` for each invalid line.
  public static func all(
    in text: PlainText, wrong: inout [PlainText.Failure],
    syntax: (_ key: String) -> Syntax = { _ in .literal }
  ) -> [SettingLine] {
    var found: [SettingLine] = []
    for (index, raw) in text.lines.enumerated() {
      let line = PlainText.trimmed(raw)
      if line.isEmpty || line.hasPrefix("#") { continue }
      do throws(PlainText.Failure) {
        found.append(try SettingLine(line, number: index + 1, syntax))
      } catch {
        wrong.append(error)
      }
    }
    return found
  }

  private init(_ line: String, number: Int, _ syntax: (String) -> Syntax) throws(PlainText.Failure)
  {
    guard let equals = line.unicodeScalars.firstIndex(of: "=") else {
      throw PlainText.Failure(line: number, "expected 'key = value'")
    }
    let rest = line.unicodeScalars[equals...].dropFirst()
    let key = PlainText.trimmed(line[..<equals])
    guard let value = Self.value(of: PlainText.trimmed(String(rest)), syntax(Self.plain(key)))
    else {
      throw PlainText.Failure(
        line: number, "missing closing quotation mark in the value of \(key.prefix(64))")
    }
    self.init(number: number, key: Self.plain(key), value: value)
  }

  private static func plain(_ key: String) -> String {
    String(
      decoding: key.utf8.map { byte -> UInt8 in
        switch byte {
        case UInt8(ascii: "_"): UInt8(ascii: "-")
        case UInt8(ascii: "A")...UInt8(ascii: "Z"): byte + 32
        default: byte
        }
      }, as: UTF8.self)
  }

  /// Strips the quotes and trailing comment from a value. Returns `nil` for an unclosed double quote.
  private static func value(of text: String, _ syntax: Syntax) -> String? {
    let characters = Array(text.unicodeScalars)
    func isCommentMark(_ character: Unicode.Scalar) -> Bool {
      character == "#" || character == ";" && syntax == .text
    }
    // A quote closes the value only if a comment or the end of the line follows, so values can
    // contain quotes.
    func quoted(until closing: String) -> String? {
      let end = characters.indices.dropFirst().first { i in
        let after = characters[(i + 1)...].first { !PlainText.isBlank($0) }
        return closing.unicodeScalars.contains(characters[i]) && after.map(isCommentMark) ?? true
      }
      return end.map { string(characters[1..<$0]) }
    }
    if characters.first == "\"" { return quoted(until: "\"") }
    if syntax != .literal, let closing = characters.first.flatMap({ otherQuotes[$0] }),
      let value = quoted(until: closing)
    {
      return value
    }
    let comment = characters.indices.first {
      isCommentMark(characters[$0]) && ($0 == 0 || PlainText.isBlank(characters[$0 - 1]))
    }
    return PlainText.trimmed(string(characters[..<(comment ?? characters.endIndex)]))
  }

  private static func string(_ characters: ArraySlice<Unicode.Scalar>) -> String {
    var view = String.UnicodeScalarView()
    view.append(contentsOf: characters)
    return String(view)
  }
}
