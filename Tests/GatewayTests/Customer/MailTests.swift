// MailTests: email encoding, and the order of sending and retrying.

import Support
import Testing
import Wire

@testable import CustomerAPI
@testable import Gateway

struct MailTests {
  private static let minute: Int64 = 60_000_000

  private func mail(_ name: String, record: UInt64? = nil, end: Int64 = .max) -> Mail {
    Mail(to: "\(name)@example.com", subject: name, text: name, record: record, end: end)
  }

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

  @Test func `announcements wait for other emails, and none is dropped`() {
    let box = TestBox()
    var announcements = (0..<2 * Outbox.countMax).map { mail("holder\($0)", record: 7) }
    for index in announcements.indices {
      announcements[index].isAnnouncement = true
      #expect(box.add(announcements[index], at: 0))
    }
    let others = [mail("link"), mail("login", record: 8)]
    var sent: [Mail] = []
    while let next = box.next(at: 0) {
      #expect(box.firstRecord == 7 && !box.record(.accepted, of: next, at: 0))
      sent.append(next)
      if sent.count == 1 { for other in others { #expect(box.add(other, at: 0)) } }
    }
    #expect(sent == [announcements[0]] + others + announcements[1...])
    #expect(box.due == nil && box.firstRecord == nil)
  }

  @Test func `a link overtakes digests, and a rejected digest holds up no other`() throws {
    let box = TestBox()
    for number in 0..<30 {
      var digest = mail("trader\(number)")
      (digest.isAnnouncement, digest.digestName) = (true, "orders-\(number)")
      #expect(box.add(digest, at: 0))
    }
    var announcement = mail("holder", record: 7)
    announcement.isAnnouncement = true
    #expect(box.add(announcement, at: 0) && box.firstRecord == 7)
    for _ in 0..<30 {
      #expect(box.hasUntriedDigests)
      #expect(!box.record(.rejected, of: try #require(box.next(at: 0)), at: 0))
    }
    #expect(!box.hasUntriedDigests && box.add(mail("link"), at: Self.minute))
    #expect(box.next(at: Self.minute) == mail("link"))
    box.dropRecords()
    #expect(box.count == 1)
  }

  @Test func `backs off up to an hour while the server is unavailable`() {
    let box = TestBox()
    #expect(box.due == nil)
    #expect(box.add(mail("a"), at: 0) && box.add(mail("b"), at: 0))
    var (time, pauses): (Int64, [Int64]) = (0, [])
    for round in 0..<9 {
      // The failure may affect only one email, so the two take turns.
      let turn = mail(round.isMultiple(of: 2) ? "a" : "b")
      #expect(box.next(at: time) == turn)
      #expect(!box.record(.unavailable, of: turn, at: time))
      #expect(box.next(at: time) == nil)
      let due = box.due ?? 0
      pauses.append((due - time) / Self.minute)
      time = due
    }
    #expect(pauses == [1, 2, 4, 8, 16, 32, 60, 60, 60])
    #expect(!box.record(.accepted, of: mail("a"), at: time))
    #expect(box.next(at: time) == mail("b"))
    #expect(!box.record(.unavailable, of: mail("b"), at: time))
    #expect(box.due == time + Self.minute)
  }

  @Test func `a rejected email does not block others and is dropped after three attempts`() {
    let box = TestBox()
    #expect(box.add(mail("bad", record: 1), at: 0) && box.add(mail("good", record: 2), at: 0))
    #expect(!box.record(.rejected, of: mail("bad", record: 1), at: 0))
    #expect(box.next(at: 0) == mail("good", record: 2))
    #expect(!box.record(.accepted, of: mail("good", record: 2), at: 0))
    #expect(box.firstRecord == 1)
    #expect(box.next(at: Self.minute - 1) == nil)
    #expect(!box.record(.rejected, of: mail("bad", record: 1), at: Self.minute))
    #expect(box.next(at: 15 * Self.minute) == nil)
    #expect(box.next(at: 16 * Self.minute) != nil)
    #expect(box.record(.rejected, of: mail("bad", record: 1), at: 16 * Self.minute))
    #expect(box.count == 0 && box.firstRecord == nil)
  }

  @Test func `sends links first and drops expired ones`() {
    let box = TestBox()
    #expect(box.add(mail("notice", record: 1), at: 0) && box.add(mail("link", end: 5), at: 0))
    #expect(box.next(at: 4) == mail("link", end: 5))
    #expect(box.next(at: 5) == mail("notice", record: 1))
    for _ in box.count..<Outbox.countMax { #expect(box.add(mail("x"), at: 5)) }
    #expect(!box.add(mail("one too many"), at: 5))
    #expect(box.add(mail("told all the same", record: 2), at: 5))
  }
}

/// Wraps an outbox in a class so that `#expect` can mutate it.
private final class TestBox {
  private var box = Outbox()

  var due: Int64? { box.due }
  var count: Int { box.count }
  var firstRecord: UInt64? { box.firstRecord }
  var hasUntriedDigests: Bool { box.hasUntriedDigests }

  func dropRecords() { box.dropRecords() }
  func add(_ mail: Mail, at time: Int64) -> Bool { box.add(mail, at: time) }
  func next(at time: Int64) -> Mail? { box.next(at: time) }
  func record(_ outcome: MailResult, of mail: Mail, at time: Int64) -> Bool {
    box.record(outcome, of: mail, at: time)
  }
}

extension String {
  fileprivate func components(_ separator: String) -> [String] {
    split(separator: separator, omittingEmptySubsequences: false).map(String.init)
  }
}
