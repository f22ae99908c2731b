// OutboxTests: the order of sending, the real retry schedule, and the report of every lost email.

import Testing

@testable import Gateway

private let second: Int64 = 1_000_000
private let minute = 60 * second

/// An outbox with a clock, and a server whose answers the test chooses.
private final class Sender {
  var box = Outbox()
  var time: Int64 = 0
  var hasQuota = true
  private(set) var attempts: [(name: String, time: Int64)] = []
  private(set) var sent: [String] = []

  func add(_ name: String, _ kind: Mail.Kind, life: Int64 = NotificationMails.life) {
    var mail = Mail(to: name, subject: "", text: "", end: time + life)
    mail.kind = kind
    if kind == .notification { mail.record = 1 }
    if kind == .announcement { mail.digestName = name }
    box.add(mail, at: time)
  }

  /// Attempts every email that is due, now and after each step.
  func run(
    for duration: Int64 = 0, step: Int64 = second,
    _ server: (Mail) -> MailResult = { _ in .accepted }
  ) {
    for now in stride(from: time, through: time + duration, by: Int(step)) {
      time = now
      while let mail = box.next(at: time, admit: { hasQuota }) {
        let result = server(mail)
        attempts.append((mail.to, time))
        if result == .accepted { sent.append(mail.to) }
        box.record(result, of: mail, at: time)
      }
    }
  }

  var lost: [String] { box.takeLost().map { "\($0.mail.to) \($0.cause)" } }
}

struct OutboxTests {
  private let sender = Sender()

  @Test(arguments: [MailResult.deferred, .unavailable])
  func `retries every minute for an hour, then every five until the expiry`(result: MailResult) {
    sender.add("warning", .notification)
    sender.run(for: NotificationMails.life - minute, step: minute) { _ in result }
    let expected = Array(0..<60) + Array(stride(from: Int64(60), to: 5 * 24 * 60, by: 5))
    #expect(sender.attempts.map { $0.time / minute } == expected && sender.lost.isEmpty)
    sender.run(for: minute) { _ in result }
    #expect(sender.lost == ["warning expired"] && sender.box.records.isEmpty)
  }

  @Test func `a link arrives within a minute of the end of greylisting`() {
    sender.add("reset", .link, life: 30 * minute)
    sender.run(for: 6 * minute) { _ in sender.time <= 5 * minute ? .deferred : .accepted }
    #expect(sender.sent == ["reset"])
  }

  @Test func `a deferred or rejected email holds back no other`() {
    for name in ["full", "unknown", "good"] { sender.add(name, .notification) }
    sender.run { $0.to == "full" ? .deferred : $0.to == "unknown" ? .rejected : .accepted }
    #expect(sender.sent == ["good"] && sender.lost == ["unknown rejected"])
    #expect(sender.box.count == 1 && sender.box.deferredCount == 1)
  }

  @Test
  func `after a long outage, a new email waits ten seconds at most, and an old one five minutes`() {
    for number in 0..<100 { sender.add("old\(number)", .notification) }
    sender.run(for: 180 * minute, step: 5 * second) { _ in .unavailable }
    #expect(sender.attempts.count == 6 * 180 + 1)
    sender.add("reset", .link, life: 30 * minute)
    sender.run(for: 10 * second)
    #expect(sender.sent.prefix(4).contains("reset"))
    sender.run(for: 290 * second)
    #expect(sender.sent.count == 101 && sender.lost.isEmpty)
  }

  @Test func `notifications go first, and leave every fourth turn to links`() {
    sender.add("digest", .announcement)
    sender.add("signUp", .signUp)
    sender.add("reset", .link)
    for number in 1...7 { sender.add("\(number)", .notification) }
    sender.run()
    #expect(sender.sent == ["1", "2", "3", "reset", "4", "5", "6", "signUp", "7", "digest"])
  }

  @Test(arguments: [MailResult.deferred, .unavailable])
  func `under a rate limit, sign-ups cannot starve a notification`(result: MailResult) {
    var used: [Int64: Int] = [:]
    let server: (Mail) -> MailResult = { _ in
      used[sender.time / minute, default: 0] += 1
      return used[sender.time / minute, default: 0] <= 3 ? .accepted : result
    }
    for number in 0..<50 { sender.add("\(number)", .signUp) }
    sender.run(for: 30 * second, server)
    sender.add("warning", .notification)
    sender.run(for: 31 * second, server)
    #expect(sender.sent.count == 6 && sender.sent[4] == "warning")
  }

  @Test(arguments: [(Mail.Kind.signUp, Mail.Kind.notification), (.notification, .link)])
  func `emails for which the server hangs up cannot keep the turn`(bad: Mail.Kind, good: Mail.Kind)
  {
    for number in 0..<3 where bad == .signUp { sender.add("\(number)", .notification) }
    sender.run()
    for _ in 0..<50 { sender.add("bad", bad) }
    sender.add("good", good)
    sender.run(for: 30 * second) { $0.to == "bad" ? .unavailable : .accepted }
    #expect(sender.sent.last == "good")
  }

  @Test func `other emails cause only one extra attempt for each scheduled one`() {
    sender.add("stuck", .notification)
    for number in 0..<50 { sender.add("\(number)", .signUp) }
    sender.run { $0.to == "stuck" ? .deferred : .accepted }
    #expect(sender.sent.count == 50 && sender.attempts.count == 52)
  }

  @Test func `a full queue of sign-ups costs only sign-ups, the deferred ones first`() {
    sender.add("deferred", .signUp)
    sender.run { _ in .deferred }
    for number in 0...Outbox.countMax { sender.add("\(number)", .signUp) }
    sender.add("reset", .link)
    sender.add("warning", .notification)
    #expect(sender.lost == ["deferred queueFull", "\(Outbox.countMax) queueFull"])
    #expect(sender.box.count == Outbox.countMax + 2)
  }

  @Test func `deferred notifications leave room for new ones`() {
    sender.add("deferred", .notification)
    for number in 1..<Outbox.notificationsMax { sender.add("\(number)", .notification) }
    #expect(!sender.box.hasRoomForNotifications)
    if let mail = sender.box.next(at: 0, admit: { true }) {
      sender.box.record(.deferred, of: mail, at: 0)
    }
    #expect(sender.box.count == Outbox.notificationsMax && sender.box.hasRoomForNotifications)
  }

  @Test func `announcements wait for the quota until they expire`() {
    sender.hasQuota = false
    sender.add("first", .announcement, life: minute)
    sender.add("second", .announcement)
    sender.add("warning", .notification)
    sender.run(for: minute)
    #expect(sender.sent == ["warning"] && sender.lost == ["first outdated"])
    sender.hasQuota = true
    sender.run()
    #expect(sender.sent == ["warning", "second"])
  }

  @Test func `a round continues past a deferred digest, which a change of leader loses`() {
    sender.add("digest", .announcement)
    sender.run { _ in .unavailable }
    #expect(sender.box.hasUntriedDigests)
    sender.run(for: minute) { _ in .deferred }
    #expect(!sender.box.hasUntriedDigests)
    sender.add("warning", .notification)
    sender.add("reset", .link)
    sender.box.dropLeaderMails()
    #expect(sender.lost == ["digest leaderChange"] && sender.box.count == 1)
  }
}
