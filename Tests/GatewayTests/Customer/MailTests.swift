// MailTests: email encoding.

import Support
import Testing
import Wire

@testable import CustomerAPI
@testable import Gateway

struct MailTests {
  private func message(_ text: String) -> String {
    let mail = Mail(to: "ada@example.com", subject: "Castle: Hello", text: text, end: 0)
    let bytes = mail.message(
      from: "venue@castle.example", name: "record-7", at: 784_111_777_000_000)
    return String(decoding: bytes, as: UTF8.self)
  }

  @Test func `encodes an email`() {
    #expect(
      message("one\n\n.two") == """
        From: venue@castle.example\r
        To: ada@example.com\r
        Subject: Castle: Hello\r
        Date: Sun, 06 Nov 1994 08:49:37 +0000\r
        Message-ID: <record-7@castle.example>\r
        Auto-Submitted: auto-generated\r
        MIME-Version: 1.0\r
        Content-Type: text/plain; charset=utf-8\r
        Content-Transfer-Encoding: 7bit\r
        \r
        one\r
        \r
        .two\r

        """)
    let parts = message(String(repeating: "Grüße, ", count: 30)).components("\r\n\r\n")
    let code = parts[1].filter { $0 != "\r\n" }
    #expect(Base64.decode(Array(code.utf8)).map { $0.count } == 30 * 9)
    #expect(parts[1].split(separator: "\r\n").allSatisfy { $0.utf8.count <= 76 })
  }
}

extension String {
  fileprivate func components(_ separator: String) -> [String] {
    split(separator: separator, omittingEmptySubsequences: false).map(String.init)
  }
}
