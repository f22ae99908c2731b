// PlainText: the lines of a hand-edited text file, which may end in LF, CRLF or CR.
//
// Invariant: the same text always yields the same bytes.
// Not here: reading and decoding a file (Disk's FileContents and PlainText+File), and interpreting its lines.

internal import FoundationEssentials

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

  /// The reason why bytes are not text. The description follows the name of their file.
  public struct Undecodable: Error, Equatable, Sendable, CustomStringConvertible {
    public let description: String

    package init(_ description: String) { self.description = description }

    package static let encoding = Self("is not valid UTF-8; save it as UTF-8")
    package static let nul = Self("contains NUL characters; save it as UTF-8")
  }

  /// The text as UTF-8, with LF line endings and no byte-order mark.
  public let bytes: [UInt8]

  /// Throws if the text contains NUL characters, as UTF-16 without a byte-order mark does when it is read as UTF-8.
  public init(_ text: String) throws(Undecodable) {
    guard !text.utf8.contains(0) else { throw .nul }
    bytes = Self.normalisingLineEndings(Array(text.utf8))
  }

  /// Decodes UTF-8 with an optional byte-order mark. For the contents of a file, use `init(file:)`.
  public init(_ utf8: [UInt8]) throws(Undecodable) {
    guard let text = String(bytes: utf8, encoding: .utf8) else { throw .encoding }
    try self.init(text)
  }

  /// The lines, without line endings. An empty file has one empty line.
  public var lines: [String] {
    bytes.split(separator: 0x0A, omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
  }

  /// The first non-blank line, trimmed, or an empty string if there is none.
  public var firstNonBlankLine: String {
    lines.lazy.map { Self.trimmed($0) }.first { !$0.isEmpty } ?? ""
  }

  /// Why the first non-blank line of a token or secret file may be a comment, or `nil` if it is the only one.
  public var secretFlaw: String? {
    if firstNonBlankLine.hasPrefix("#") || firstNonBlankLine.hasPrefix("-----") {
      return "starts with a comment"
    }
    return lines.count { !Self.trimmed($0).isEmpty } > 1 ? "has more than one line" : nil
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

  // MARK: Line endings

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
