// PlainText: normalises the encoding and line endings of hand-edited text files.
//
// Accepts UTF-8 with or without a byte-order mark, UTF-16 in either byte order, and LF, CRLF or CR
// line endings.
// Invariants: the same text always yields the same bytes. Ambiguous input is rejected with its line
// number.
// Not here: reading the file, and interpreting its lines.

/// The decoded contents of a text file.
public struct PlainText: Sendable {
  /// An error in a text file. `reason` is one sentence without a full stop.
  public struct Failure: Error, Equatable, Sendable, CustomStringConvertible {
    /// The line number, starting at 1.
    public let line: Int
    public let reason: String

    public init(line: Int, _ reason: String) {
      self.line = line
      self.reason = reason
    }

    /// The error in the form `line 3: reason`.
    public var description: String { "line \(line): \(reason)" }
  }

  /// The text as UTF-8, with LF line endings and no byte-order mark.
  public let bytes: [UInt8]

  /// Decodes a file's contents. Invalid UTF-8 becomes U+FFFD, which is harmless in comments. Call
  /// `check` to reject it elsewhere.
  ///
  /// - Throws: `Failure` if the file contains a NUL byte or invalid UTF-16.
  public init(_ file: [UInt8]) throws(Failure) {
    let text = Self.normalisingLineEndings(try Self.utf8(of: file))
    if let nul = text.firstIndex(of: 0) {
      let line = 1 + text[..<nul].count { $0 == 0x0A }
      throw Failure(line: line, "found a NUL byte: this is not a text file")
    }
    bytes = Array(String(decoding: text, as: UTF8.self).utf8)
  }

  /// The lines, without line endings. An empty file has one empty line.
  public var lines: [String] {
    bytes.split(separator: 0x0A, omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
  }

  /// Returns the first non-blank line, trimmed, or an empty string if there is none.
  ///
  /// - Throws: `Failure` if that line was not valid UTF-8.
  public func firstNonBlankLine() throws(Failure) -> String {
    for (index, line) in lines.enumerated() {
      let words = Self.trimmed(line)
      if words.isEmpty { continue }
      try Self.check(words, line: index + 1)
      return words
    }
    return ""
  }

  /// Throws if `part` contained invalid UTF-8. The error reports `line` as its location.
  public static func check(_ part: String, line: Int) throws(Failure) {
    guard !part.unicodeScalars.contains("\u{FFFD}") else {
      throw Failure(line: line, "invalid UTF-8: save the file as UTF-8")
    }
  }

  // MARK: Whitespace

  /// Returns whether a character is invisible: Unicode whitespace or a format character.
  public static func isBlank(_ character: Unicode.Scalar) -> Bool {
    if character.isASCII { return character == " " || (0x09...0x0D).contains(character.value) }
    return character.properties.isWhitespace || character.properties.generalCategory == .format
  }

  /// Returns `text` without leading and trailing invisible characters.
  public static func trimmed(_ text: some StringProtocol) -> String {
    let characters = Array(text.unicodeScalars)
    guard let first = characters.firstIndex(where: { !isBlank($0) }),
      let last = characters.lastIndex(where: { !isBlank($0) })
    else { return "" }
    var result = String.UnicodeScalarView()
    result.append(contentsOf: characters[first...last])
    return String(result)
  }

  // MARK: Encodings

  /// Detects the encoding of a file, or of its first bytes. `high` is the position (0 or 1) of the high byte in each
  /// code unit of UTF-16, and `nil` for UTF-8.
  public static func encoding(of file: [UInt8]) -> (markBytes: Int, high: Int?) {
    if file.starts(with: [0xEF, 0xBB, 0xBF]) { return (3, nil) }
    if file.starts(with: [0xFF, 0xFE]) { return (2, 1) }
    if file.starts(with: [0xFE, 0xFF]) { return (2, 0) }
    // Without a byte-order mark, UTF-16 can be detected reliably only for Latin text, in which
    // every other byte is NUL.
    return (0, (0...1).first { isLatin(file, high: $0) })
  }

  private static func utf8(of file: [UInt8]) throws(Failure) -> [UInt8] {
    let (markBytes, high) = encoding(of: file)
    guard let high else { return Array(file.dropFirst(markBytes)) }
    return try utf8(ofUTF16: file.dropFirst(markBytes), high: high)
  }

  private static func isLatin(_ file: [UInt8], high: Int) -> Bool {
    file.count >= 2 && file.count.isMultiple(of: 2)
      && file.indices.allSatisfy { (file[$0] == 0) == ($0 % 2 == high) }
  }

  /// Converts UTF-16 to UTF-8. `high` is the position (0 or 1) of each code unit's high byte.
  private static func utf8(
    ofUTF16 pairs: ArraySlice<UInt8>, high: Int
  ) throws(Failure) -> [UInt8] {
    let start = pairs.startIndex
    let units = (0..<pairs.count / 2).map { i in
      UInt16(pairs[start + 2 * i + high]) << 8 | UInt16(pairs[start + 2 * i + 1 - high])
    }
    guard pairs.count.isMultiple(of: 2), let text = String(validating: units, as: UTF16.self) else {
      let lines = 1 + units.count { $0 == 0x0A }
      throw Failure(line: lines, "truncated or invalid UTF-16: save the file as UTF-8")
    }
    return Array(text.utf8)
  }

  /// Converts CRLF and CR line endings to LF.
  private static func normalisingLineEndings(_ text: [UInt8]) -> [UInt8] {
    var result: [UInt8] = []
    result.reserveCapacity(text.count)
    for (i, byte) in text.enumerated() {
      if byte == 0x0A, i > 0, text[i - 1] == 0x0D { continue }
      result.append(byte == 0x0D ? 0x0A : byte)
    }
    return result
  }
}
