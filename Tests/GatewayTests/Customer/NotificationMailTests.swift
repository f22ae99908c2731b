// NotificationMailTests: notifications across outages and changes of leader, and the limits per customer.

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
      if let step = mails.step(&outbox, newest: newest, at: time) {
        var result = NotificationMails.Result.written
        switch step {
        case .read(let read): result = try read(venue.model)
        case .write(let command): try venue.administer(.users(command))
        }
        mails.receive(result, into: &outbox, at: time)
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
  private var fixture: CustomerFixture

  init() throws { fixture = try Self.start(at: Behaviour.newest) }

  private static func start(at version: UInt32) throws -> CustomerFixture {
    let fixture = try CustomerFixture(mails: true, version: version)
    for name in ["ada", "bob"] { _ = try fixture.customer("\(name)@example.com") }
    // The first leader skips the records from before email was enabled.
    try Leader(fixture).run()
    return fixture
  }

  private func warn(_ name: String, _ action: String = "person.password", times: Int = 1) throws {
    let note = AuditNote(
      subject: try fixture.user("\(name)@example.com").id, action: action, details: "")
    for _ in 0..<times { try fixture.venue.administer(.users(.note(note))) }
  }

  @Test mutating func `the first leader sends every warning of the last minute, and no older one`()
    throws
  {
    fixture = try CustomerFixture(mails: true, version: Behaviour.newest)
    _ = try fixture.customer("ada@example.com")
    try warn("ada")
    fixture.advance(61)
    try warn("ada", times: 70)
    #expect(try Leader(fixture).run().count == 70)
  }

  @Test(arguments: [MailResult.deferred, .unavailable])
  func `warnings outlast four days of failures and a change of leader`(result: MailResult) throws {
    try warn("ada", times: 60)
    #expect(try Leader(fixture).run { _ in result }.isEmpty)
    fixture.advance(4 * 86_400)
    let successor = Leader(fixture)
    let sent = try successor.run()
    #expect(sent.count == (result == .deferred ? Outbox.deferredMax + 1 : 60))
    #expect(successor.lost.isEmpty)
    #expect(try Leader(fixture).run().isEmpty)
  }

  @Test func `a deferred recipient neither blocks the others nor has their emails repeated`() throws
  {
    let server: (Mail) -> MailResult = { $0.to.hasPrefix("ada") ? .deferred : .accepted }
    try warn("ada", times: 10)
    try warn("bob", times: 90)
    #expect(try Leader(fixture).run(server).count == 90)
    #expect(try Leader(fixture).run(server).count < NotificationMails.progressInterval)
    let last = try Leader(fixture).run().filter { $0.to.hasPrefix("ada") }
    #expect(last.count == 10 && Set(last.map(\.record)).count == 10)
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

  @Test func `a summary follows the warnings beyond a customer's limit`() throws {
    let leader = Leader(fixture)
    try warn("ada", "payee.add", times: 130)
    try warn("bob", "payee.add")
    #expect(try leader.run().count == 101)
    for withheld in [30, 6] {
      fixture.advance(3600)
      fixture.venue.mails = try leader.run()
      #expect(fixture.venue.mails.map { $0.text.contains("at least \(withheld).") } == [true])
      #expect(try !fixture.mailed("ada@example.com", Link.Purpose.freeze.word).isEmpty)
      try warn("ada", "payee.add", times: 10)
      #expect(try leader.run().count == 4)
    }
    #expect(leader.lost.isEmpty)
  }

  @Test func `a new leader sends the summary, once`() throws {
    try warn("ada", "payee.add", times: 130)
    try warn("bob", times: 30)
    try Leader(fixture).run()
    #expect(try Leader(fixture).run().map(\.topic) == [.summary])
    #expect(try Leader(fixture).run().isEmpty)
  }

  @Test func `deposits do not use up the allowance of warnings`() throws {
    try warn("ada", "deposit.credited", times: 130)
    try warn("ada", "payee.add", times: 100)
    #expect(try Leader(fixture).run().count { $0.topic == .security } == 100)
  }

  @Test func `the emails of operators are not limited`() throws {
    _ = try fixture.invite("risk@example.com", .none, state: .active, roles: .risk)
    try warn("ada", times: 110)
    try warn("ada", "deposit.hold", times: 110)
    #expect(try Leader(fixture).run().count { $0.subject.contains("needs review") } == 110)
  }

  @Test func `a summary replaces a customer's deferred warnings beyond the first few`() throws {
    let leader = Leader(fixture)
    try warn("ada", times: 70)
    try leader.run { _ in .deferred }
    #expect(leader.outbox.count == Outbox.deferredMax)
    fixture.advance(3600)
    let sent = try leader.run()
    #expect(sent.count == 11 && sent.contains { $0.text.contains("at least 60.") })
    #expect(try leader.lost.isEmpty && Leader(fixture).run().isEmpty)
  }

  @Test(arguments: [MailResult.deferred, .accepted])
  mutating func `until the version is raised, the position passes no unreported record`(
    result: MailResult
  ) throws {
    fixture = try Self.start(at: Behaviour.minimum)
    let (venue, leader) = (fixture.venue, Leader(fixture))
    if result == .accepted { try warn("ada", times: 100) }
    try warn("ada")
    let waiting = try #require(try venue.model.mailed()).newest
    try warn("bob", times: 30)
    try leader.run { $0.to.hasPrefix("ada") ? result : .accepted }
    #expect(try #require(try venue.model.mailed()).upTo < waiting)
    try venue.upgrade()
    try warn("bob")
    try leader.run()
    #expect(try #require(try venue.model.mailed()).upTo > waiting)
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
