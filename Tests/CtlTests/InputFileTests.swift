// InputFileTests: the token file, the session file and the list of erased users.

import Schema
import TestSupport
import Testing

@testable import exctl

@Suite struct InputFileTests {
  private let directory = TemporaryDirectory()

  private func token(_ name: String, _ text: String) throws -> String {
    let path = try directory.write(name, text.utf8)
    let options = try ClusterOptions.parse([
      "--admin-urls", "node.invalid:1", "--admin-token-file", path,
    ])
    return try options.client().token
  }

  @Test func `a token file may come from any editor`() throws {
    #expect(try token("windows", "\u{FEFF}\r\n secret \r\n") == "secret")
    #expect(message { try token("empty", "\n") }.contains(directory.file("empty")))
    #expect(message { try token("spaces", "two words") }.contains("printable ASCII"))
    #expect(
      message { try token("large", String(repeating: "a", count: 4097)) }.contains(
        "longer than 4096"))
  }

  @Test func `logging in never overwrites the admin token`() throws {
    let path = try directory.write("admin.token", "0123456789abcdef\n".utf8)
    #expect(message { try SessionFile(path) }.contains("choose another file"))
    #expect(message { try SessionFile(directory.file("new")) } == "")
  }

  private func erased(_ name: String, _ text: String) throws -> [UInt64] {
    try ErasedUsers(file: directory.write(name, text.utf8)).users.map(\.value)
  }

  @Test func `erased users are numbers or audit records`() throws {
    let records =
      #"{"action":"person.erase","about":5}"# + "\n" + #"{"action":"person.add","about":6}"#
    #expect(try erased("mixed", " 3 \r\n\r\n" + records) == [3, 5])
    #expect(try erased("empty", "").isEmpty)
  }

  @Test(arguments: ["ada", "-1", #"{"about":5}"#, #"{"action":"person.erase","about":-1}"#])
  func `an invalid erased user is reported with its line number`(line: String) {
    #expect(message { try erased("invalid", "3\n\n" + line) }.contains("line 3: expected"))
  }

  @Test(arguments: ["\n", "\r\n", "\r"], ["", "\u{FEFF}"])
  func `lines are the same with every ending, and with a byte-order mark`(
    ending: String, mark: String
  ) throws {
    let text = mark + ["12", "", "Straße 😀", "last"].joined(separator: ending)
    var lines: [String] = []
    try Lines.each(of: directory.write("lines", text.utf8)) {
      lines.append("\($1): \(String(decoding: $0, as: UTF8.self))")
    }
    #expect(lines == ["1: 12", "3: Straße 😀", "4: last"])
  }

  @Test(arguments: [[0xFF, 0xFE, 0x32, 0], [0x32, 0], [0, 0x32], [0x32, 0xA0]] as [[UInt8]])
  func `a list of erased users must be UTF-8`(bytes: [UInt8]) throws {
    let path = try directory.write("list", bytes)
    let error = message { try ErasedUsers(file: path) }
    #expect(error.hasPrefix("\(path), line 1, ") && error.hasSuffix("; save it as UTF-8"))
  }

  @Test func `an endless line is not read to its end`() {
    #expect(message { try ErasedUsers(file: "/dev/zero") }.contains("line 1 is longer than"))
  }

  @Test func `only a typed number must belong to a user`() throws {
    let text = "3\n77\n" + #"{"action":"person.erase","about":99}"#
    let list = try ErasedUsers(file: directory.write("typed", text.utf8))
    #expect(
      message { try list.checkNumbers { $0.value == 3 } }.contains("the number 77 (line 2) at"))
    #expect(message { try list.checkNumbers { $0.value != 99 } } == "")
  }

  @Test func `an unreadable list of erased users is not an empty list`() {
    #expect(
      message { try ErasedUsers(file: directory.path) } == "\(directory.path): Is a directory")
    #expect(
      message { try ErasedUsers(file: directory.file("missing")) }.contains("No such file"))
  }
}
