// TextFileTests: decoding the encodings that editors save.

import Disk
import Support
import Testing

@Suite struct TextFileTests {
  private static let text = "# zwölf 😀\r\nid = 1\r\n"

  private static func little(_ text: String) -> [UInt8] {
    text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
  }

  private static func big(_ text: String) -> [UInt8] {
    text.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
  }

  @Test(arguments: [
    Array(text.utf8), [0xEF, 0xBB, 0xBF] + text.utf8, [0xFF, 0xFE] + little(text),
    [0xFE, 0xFF] + big(text),
  ])
  func `UTF-8, and UTF-16 with a byte-order mark, give the same text`(file: [UInt8]) throws {
    #expect(try PlainText(file: file).bytes == Array("# zwölf 😀\nid = 1\n".utf8))
  }

  @Test(arguments: [0, 1 << 20])
  func `an empty file and a large one are decoded whole`(count: Int) throws {
    let file = [UInt8](repeating: 0x61, count: count)
    #expect(try PlainText(file: file).bytes == file)
  }

  @Test(arguments: [
    ("Latin-1", Array("# zw".utf8) + [0xF6, 0x6C, 0x66]), ("little-endian", little("id = 1")),
    ("big-endian", big("id = 1")), ("little-endian, not ASCII", little(text)),
    ("truncated", [0xFF, 0xFE, 0x41, 0, 0x42]), ("half a pair", [0xFF, 0xFE, 0, 0xD8, 0x41, 0]),
    ("NUL", Array("a\0b".utf8)), ("NUL in UTF-16", [0xFF, 0xFE] + little("a\0b")),
    ("short UTF-32", [0, 0, 0xFF, 0xFE]), ("truncated UTF-32", [0xFF, 0xFE, 0, 0, 0x41]),
  ])
  func `any other file is rejected with the remedy`(name: String, file: [UInt8]) {
    let error = #expect(throws: PlainText.Undecodable.self) { try PlainText(file: file) }
    #expect(error?.description.hasSuffix("; save it as UTF-8") == true)
  }
}
