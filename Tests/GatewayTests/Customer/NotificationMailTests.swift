// NotificationMailTests: what survives outages and changes of leader, and what one customer can cause.

import Schema
import Testing

@testable import Gateway
@testable import Market

/// A leader's `NotificationMails` and outbox, whose steps run on a venue.
private final class Leader {
  private let venue: Venue
  private var mails: NotificationMails
  private(set) var outbox = Outbox()
  private(set) var lost: [LostMail.Cause] = []

  init(_ fixture: CustomerFixture) {
    (venue, mails) = (fixture.venue, NotificationMails(fixture.composer))
  }

  /// Returns the emails that the server accepts until nothing is due.
  @discardableResult
  func run(_ server: (Mail) -> MailResult = { _ in .accepted }) throws -> [Mail] {
    var sent: [Mail] = []
    while true {
      let (time, newest) = (venue.time, try venue.model.mailed()?.newest ?? 0)
      if let step = mails.step(outbox, newest: newest, at: time) {
        var result = NotificationMails.Result.written
        switch step {
        case .read(let read): result = try read(venue.model)
        case .write(let command): try venue.administer(.users(command))
        }
        lost += mails.receive(result, into: &outbox, at: time).map(\.cause)
      } else if let mail = outbox.next(at: time, admit: { true }) {
        let result = server(mail)
        outbox.record(result, of: mail, at: time)
        if result == .accepted { sent.append(mail) }
      } else {
        lost += outbox.takeLost().map(\.cause)
        return sent
      }
    }
  }
}

struct NotificationMailTests {
  private let fixture: CustomerFixture

  init() throws {
    fixture = try CustomerFixture(mails: true)
    for name in ["ada", "bob"] { _ = try fixture.invite("\(name)@example.com") }
    // The first leader skips the records from before email was enabled.
    try Leader(fixture).run()
  }

  private func warn(_ name: String, _ action: String = "person.password", times: Int = 1) throws {
    let note = AuditNote(
      subject: try fixture.user("\(name)@example.com").id, action: action, details: "")
    for _ in 0..<times { try fixture.venue.administer(.users(.note(note))) }
  }

  @Test(arguments: [MailResult.deferred, .unavailable])
  func `warnings outlast four days of failures and a change of leader`(result: MailResult) throws {
    try warn("ada", times: 60)
    #expect(try Leader(fixture).run { _ in result }.isEmpty)
    fixture.advance(4 * 86_400)
    let successor = Leader(fixture)
    #expect(try successor.run().count == 60 && successor.lost.isEmpty)
    #expect(try Leader(fixture).run().isEmpty)
  }

  @Test func `a deferred recipient neither blocks the others nor has their emails repeated`() throws
  {
    let server: (Mail) -> MailResult = { $0.to.hasPrefix("ada") ? .deferred : .accepted }
    try warn("ada", times: 70)
    try warn("bob", times: 90)
    #expect(try Leader(fixture).run(server).count == 90)
    #expect(try Leader(fixture).run(server).count < NotificationMails.progressInterval)
    let last = try Leader(fixture).run().filter { $0.to.hasPrefix("ada") }
    #expect(last.count == 70 && Set(last.map(\.record)).count == 70)
    #expect(try Leader(fixture).run().isEmpty)
  }

  @Test func `warnings that expire while no node sends are counted once`() throws {
    try warn("ada")
    try warn("bob", times: 20)
    try Leader(fixture).run { $0.to.hasPrefix("ada") ? .deferred : .accepted }
    try warn("bob")
    fixture.advance(5 * 86_400)
    for expected: [LostMail.Cause] in [[.outdated, .outdated], []] {
      let leader = Leader(fixture)
      #expect(try leader.run().isEmpty && leader.lost == expected)
    }
  }

  @Test func `one customer's flood is limited, and hides no other warning`() throws {
    let leader = Leader(fixture)
    try leader.run()
    try warn("ada", "key.create", times: 300)
    try warn("ada", "payee.add")
    try warn("bob", "key.create")
    let sent = try leader.run()
    #expect(sent.count == 100 + CustomerMailLimit.mailsPerAction + 2)
    #expect(sent[105].subject.contains("address") && sent[106].to == "bob@example.com")
    #expect(leader.lost == Array(repeating: .customerLimit, count: 195))
    fixture.advance(3600)
    try warn("ada", "key.create", times: 10)
    #expect(try leader.run().count == 4)
  }

  @Test func `failed logins have a share of the quota`() throws {
    let leader = Leader(fixture)
    try leader.run()
    while fixture.composer.quota.take(.failedLogins, at: fixture.venue.time) {}
    try warn("ada", "login.wait")
    try warn("ada")
    #expect(try leader.run().count == 1 && leader.lost == [.quota])
  }
}
