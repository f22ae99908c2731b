// SettingLine: parses a file of `key = value` lines.
//
// A `#` starts a comment at the beginning of a line, or after a value and whitespace. A value in
// double quotes is taken literally.
// Not here: the valid keys and the meaning of their values (Node).

/// One `key = value` line of a settings file.
public struct SettingLine: Equatable, Sendable {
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
  /// - Throws: `PlainText.Failure` for the first line with a missing `=`, an unclosed quote or
  ///   invalid UTF-8.
  public static func all(in text: PlainText) throws(PlainText.Failure) -> [SettingLine] {
    var wrong: [PlainText.Failure] = []
    let found = all(in: text, wrong: &wrong)
    if let first = wrong.first { throw first }
    return found
  }

  /// Returns the valid settings, and appends an error to `wrong` for each invalid line.
  public static func all(in text: PlainText, wrong: inout [PlainText.Failure]) -> [SettingLine] {
    var found: [SettingLine] = []
    for (index, raw) in text.lines.enumerated() {
      let line = PlainText.trimmed(raw)
      if line.isEmpty || line.hasPrefix("#") { continue }
      do throws(PlainText.Failure) {
        found.append(try SettingLine(line, number: index + 1))
      } catch {
        wrong.append(error)
      }
    }
    return found
  }

  private init(_ line: String, number: Int) throws(PlainText.Failure) {
    guard let equals = line.unicodeScalars.firstIndex(of: "=") else {
      throw PlainText.Failure(line: number, "expected 'key = value'")
    }
    let rest = line.unicodeScalars[equals...].dropFirst()
    let key = PlainText.trimmed(line[..<equals])
    guard let value = Self.value(of: PlainText.trimmed(String(rest))) else {
      throw PlainText.Failure(
        line: number, "missing closing quotation mark in the value of \(key.prefix(64))")
    }
    try PlainText.check(key + value, line: number)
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

  /// Strips the quotes and trailing comment from a value. Returns `nil` for an unclosed quote.
  private static func value(of text: String) -> String? {
    let characters = Array(text.unicodeScalars)
    guard characters.first == "\"" else {
      let comment = characters.indices.first {
        characters[$0] == "#" && ($0 == 0 || PlainText.isBlank(characters[$0 - 1]))
      }
      return PlainText.trimmed(string(characters[..<(comment ?? characters.endIndex)]))
    }
    // A quote closes the value only if a comment or the end of the line follows, so values can
    // contain quotes.
    let end = characters.indices.dropFirst().first { i in
      let after = characters[(i + 1)...].first { !PlainText.isBlank($0) }
      return characters[i] == "\"" && (after == nil || after == "#")
    }
    return end.map { string(characters[1..<$0]) }
  }

  private static func string(_ characters: ArraySlice<Unicode.Scalar>) -> String {
    var view = String.UnicodeScalarView()
    view.append(contentsOf: characters)
    return String(view)
  }
}
