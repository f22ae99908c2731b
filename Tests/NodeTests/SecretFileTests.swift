// SecretFileTests: every kind of cluster secret file gives the keys that release 0.6 derived from it.
//
// Stored data is encrypted under these keys, so an expected value must never change.

import TestSupport
import Testing

@testable import exnode

@Suite struct SecretFileTests {
  private static let word = "0123456789abcdef"
  private static let secret = utf8(word)
  private static let latin1 = secret + [0xE9]
  private static let binary: [UInt8] = [0x80, 0, 0xFF, 0, 0] + secret

  private static func little(_ text: String) -> [UInt8] {
    text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
  }

  private static func big(_ text: String) -> [UInt8] {
    text.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
  }

  private func read(_ file: [UInt8]) throws -> [[UInt8]] {
    let folder = TemporaryDirectory()
    return try withExtendedLifetime(folder) {
      try SmallFile.readSecret(folder.write("secret", file), what: "secret").all
    }
  }

  @Test(arguments: [
    secret, utf8(word + "\n"), utf8(" \t\(word) \r\nmore"), utf8(word + "\rmore"),
    utf8("\r\n \n" + word), utf8(word + "\n# ") + latin1, utf8("\n\(word)\n# ") + latin1,
    utf8(word + "\n\0"), [0xFF, 0xFE] + little("\r\n" + word),
  ])
  func `a plain line is the only form`(file: [UInt8]) throws {
    #expect(try read(file) == [Self.secret])
  }

  @Test(
    arguments: [
      (utf8("\u{FEFF}" + word), utf8("\r\n")), (utf8("\u{FEFF}" + word), utf8("\n# ") + latin1),
      (utf8(word + "\u{A0}"), []), (little("\u{FEFF}" + word), little("\r\n")),
      (big("\u{FEFF}" + word) + [0], [0x0A]), (little(word), little("\r\n")), (little(word), []),
      (big(word) + [0], [0x0D, 0, 0x0A]),
    ] as [([UInt8], [UInt8])])
  func `other text has its raw line as a second form`(line: [UInt8], rest: [UInt8]) throws {
    #expect(try read(line + rest) == [Self.secret, line])
  }

  @Test func `UTF-16 beyond ASCII becomes UTF-8`() throws {
    for (mark, text) in [("", Self.word + "é"), ("\u{FEFF}", Self.word + "€😀")] {
      let file = Self.little(mark + text)
      #expect(try read(file) == [utf8(text), file])
    }
  }

  @Test(
    arguments: [
      latin1, binary, secret + [0], [0xEF, 0xBB, 0xBF] + latin1, [0xEF, 0xBB, 0xBF] + binary,
      utf8("\u{FEFF}\(word)\u{FFFD}"), little(word + "ř"), little(word) + [0x41],
      little("\u{FEFF}" + word) + [0x41], little("\u{FEFF}" + word) + [0, 0xD8],
      little("\u{FEFF}\(word)\0"), [0xFF, 0xFE, 0, 0] + secret.flatMap { [$0, 0, 0, 0] },
    ] as [[UInt8]])
  func `any other file is binary, and is read raw`(file: [UInt8]) throws {
    #expect(try read(file) == [file])
  }

  @Test func `a binary secret ends at its first line break`() throws {
    #expect(try read([0x20] + Self.binary + [0x09, 0x0D, 0xFF]) == [Self.binary])
  }

  @Test func `a binary secret that looks like UTF-16 has both forms`() throws {
    let file = [0xFE, 0xFF] + [UInt8](repeating: 0x88, count: 16)
    #expect(try read(file) == [utf8(String(repeating: "\u{8888}", count: 8)), file])
  }

  @Test(arguments: [
    utf8("# Castle cluster secret\n\(word)\n"), utf8("# put the cluster secret here\n"),
    utf8("-----BEGIN SECRET-----\n\(word)"), utf8("Castle cluster secret\r\n\r\n\(word)"),
    little("\u{FEFF}# Castle cluster secret\r\n\(word)"),
    utf8("# Castle cluster secret\n") + binary,
    utf8("# Geheimnis f") + [0xFC] + utf8("r Castle\n\(word)"),
  ])
  func `a comment or a title is a flaw`(file: [UInt8]) {
    #expect(SecretForms(file: file).flaw != nil)
  }

  @Test(arguments: [
    utf8("\n\(word)\n\n"), utf8("seven tall ships at dawn"), little("\u{FEFF}\(word)\r\n"),
    [0x23] + Array(0x80..<0xA0) + [0x0A, 0x91],
  ])
  func `one line or random bytes have no flaw`(file: [UInt8]) {
    #expect(SecretForms(file: file).flaw == nil)
  }
}
