// PlainTextTests: line endings, bytes that are not text, and settings lines.

import Support
import Testing
import Wire

@Suite struct PlainTextTests {
  static let clean = "id = 1\n\n# zwölf\ndata-dir = node1\n"

  private static func ends(_ end: String) -> String {
    clean.split(separator: "\n", omittingEmptySubsequences: false).joined(separator: end)
  }

  static let forms: [(name: String, bytes: [UInt8])] = [
    ("UTF-8", Array(clean.utf8)),
    ("UTF-8 with a mark", [0xEF, 0xBB, 0xBF] + Array(clean.utf8)),
    ("Windows", Array(ends("\r\n").utf8)),
    ("old Macintosh", Array(ends("\r").utf8)),
    ("mixed", Array("id = 1\r\n\r# zwölf\ndata-dir = node1\r\n".utf8)),
  ]

  @Test(arguments: forms.indices)
  func `a byte-order mark and line endings do not change the text`(form: Int) throws {
    let text = try PlainText(Self.forms[form].bytes)
    #expect(text.bytes == Array(Self.clean.utf8), "\(Self.forms[form].name)")
    #expect(text.lines == ["id = 1", "", "# zwölf", "data-dir = node1", ""])
  }

  /// Returns the reason that the bytes are rejected as text or as settings lines.
  private func failure(_ bytes: [UInt8]) -> String? {
    do {
      _ = try SettingLine.all(in: PlainText(bytes))
      return nil
    } catch {
      return "\(error)"
    }
  }

  @Test func `rejects NUL characters and invalid UTF-8, even in a comment`() {
    #expect(failure(Array("#\r\rb".utf8) + [0]) == "contains NUL characters; save it as UTF-8")
    #expect(failure(Array("# caf".utf8) + [0xE9]) == "is not valid UTF-8; save it as UTF-8")
    #expect(failure([]) == nil)
  }

  @Test func `the first words come from the first non-blank line`() throws {
    func words(_ text: String) throws -> String {
      try PlainText(Array(text.utf8)).firstNonBlankLine
    }
    #expect(try words("\u{FEFF}\n \u{A0}\r\n\t two words \u{202F}\nmore") == "two words")
    #expect(try words(" \n\u{200B}\n") == "")
  }

  @Test(arguments: [
    ("data-dir = node1", "node1"),
    ("data-dir=node1", "node1"),
    ("DATA_DIR\t=\u{A0}node1\u{A0}", "node1"),
    ("\u{A0}Data-Dir = \u{202A}node1\u{202C}", "node1"),
    ("data-dir = node1 # of three", "node1"),
    ("data-dir = node1\u{A0}# of three", "node1"),
    ("data-dir = \"node1\" # \"of\" three", "node1"),
    ("data-dir = \"node1\"# of three", "node1"),
    ("data-dir = node#1", "node#1"),
    ("data-dir = \"node # 1\"", "node # 1"),
    ("data-dir = \"a \"small\" node\"", "a \"small\" node"),
    ("data-dir = \" node1 \"", " node1 "),
    ("data-dir = # of three", ""),
    ("data-dir =", ""),
    ("data-dir = a=b", "a=b"),
  ])
  func `parses a value without its blanks, quotes and comment`(line: String, value: String)
    throws
  {
    let text = try PlainText(Array("\n # data-dir = other\n\(line)\n\n".utf8))
    #expect(
      try SettingLine.all(in: text) == [SettingLine(number: 3, key: "data-dir", value: value)])
  }

  @Test(arguments: [
    ("'a b'", "a b", "a b"), ("“a # b” # c", "a # b", "a # b"), ("«a» ; b", "«a» ; b", "a"),
    ("a ; b", "a ; b", "a"), ("a; b", "a; b", "a; b"), ("\"a ; b\"", "a ; b", "a ; b"),
    ("'t Hoekje", "'t Hoekje", "'t Hoekje"), ("'a' <b>", "'a' <b>", "'a' <b>"),
    ("\"'a'\"", "'a'", "'a'"),
  ])
  func `the syntax of a key selects further quotes and comments`(
    value: String, list: String, text: String
  ) throws {
    let file = try PlainText(Array("list = \(value)\ntext = \(value)".utf8))
    let lines = try SettingLine.all(in: file) { $0 == "list" ? .list : .text }
    #expect(lines.map(\.value) == [list, text])
  }

  @Test func `a password keeps its quotes and semicolons`() throws {
    let file = try PlainText(Array("password = 'a ; b'".utf8))
    #expect(try SettingLine.all(in: file).map(\.value) == ["'a ; b'"])
  }

  @Test func `reports a malformed line by its number`() {
    #expect(failure(Array("a = 1\r\n\r\nb: 2\r\n".utf8)) == "line 3: expected 'key = value'")
    #expect(
      failure(Array("a = 1\r\rb = \"2\r".utf8))
        == "line 3: missing closing quotation mark in the value of b")
  }
}
