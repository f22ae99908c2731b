// MailQuotaTests: how much of the provider's quota strangers can use, across nodes and restarts.

import Schema
import Testing

@testable import Gateway

struct MailQuotaTests {
  private static let hour: Int64 = 3_600_000_000

  /// Takes from a share on each node in turn until none has room, and returns the number of emails.
  private func drain(_ nodes: [MailQuota], _ share: MailQuota.Share, _ venue: Venue) throws -> Int {
    var count = 0
    while true {
      let before = count
      for node in nodes {
        try node.refresh(venue.model)
        for _ in 0..<10 where node.take(share, at: venue.time) { count += 1 }
        while let note = node.takeNote() { try venue.administer(.users(.note(note))) }
      }
      if count == before { return count }
    }
  }

  @Test func `by default, a launch gets 16,000 sign-ups at once, and warnings keep a quarter`()
    throws
  {
    #expect(try drain([MailQuota()], .signUps, Venue()) == 16_000)
    #expect(MailQuota.Share.ofMails.map(\.percent).reduce(0, +) == 75)
  }

  @Test func `three nodes that restart share one limit in any 24 hours`()
    throws
  {
    let venue = try Venue()
    var (nodes, hours) = ((0..<3).map { _ in MailQuota() }, [Int]())
    for hour in 0..<50 {
      if hour % 12 == 1 { nodes[hour / 12 % 3] = MailQuota() }
      hours.append(try drain(nodes, .links, venue))
      venue.time += Self.hour
    }
    let days = (0...25).map { hours[$0..<$0 + 25].reduce(0, +) }
    // Three nodes and two restarts can each hide a hundredth.
    #expect(days.allSatisfy { (4_000...5_250).contains($0) }, "\(days)")
  }

  @Test func `after a burst, each hour has room again`() throws {
    let (venue, node) = (try Venue(), MailQuota())
    #expect(try drain([node], .links, venue) == 4_000)
    for _ in 0..<24 {
      venue.time += Self.hour
      #expect(try drain([node], .links, venue) == 40)
    }
  }

  @Test(arguments: ["signup", "recover"])
  func `the limits are the same whether or not the names are registered`(path: String) throws {
    let answers = try [true, false].map { isRegistered in
      let customers = try CustomerFixture(mails: true, quota: path == "signup" ? 100 : 400)
      try customers.open(.open)
      return try (0..<60).map { number in
        let name = "n\(number)@example.com"
        if isRegistered { _ = try customers.invite(name, state: .active) }
        let browser = TestBrowser()
        // The first forty requests come from one address.
        if number >= 40 { browser.address = "203.0.113.\(number)" }
        customers.advance(1)
        return customers.send("POST", path, #"{"name":"\#(name)"}"#, by: browser).status
      }
    }
    let rest = path == "signup" ? [(202, 9), (429, 11)] : [(202, 20)]
    let expected = ([(202, 23), (429, 17)] + rest).flatMap(repeatElement)
    #expect(answers == [expected, expected])
  }

  @Test func `only emails use up the share of resets, and a full share shows in no response`()
    throws
  {
    let customers = try CustomerFixture(mails: true, quota: 100)
    _ = try customers.customer("ada@example.com")
    for (number, name) in ((0..<20).map { "n\($0)" } + ["ada", "ada"]).enumerated() {
      if number == 21 { while customers.composer.quota.take(.links, at: customers.venue.time) {} }
      let browser = TestBrowser()
      browser.address = "203.0.113.\(number + 10)"
      customers.advance(1)
      let body = #"{"name":"\#(name)@example.com"}"#
      #expect(customers.send("POST", "recover", body, by: browser).status == 202)
    }
    var outbox = Outbox()
    for mail in customers.venue.mails { outbox.add(mail, at: customers.venue.time) }
    let lost = outbox.takeLost().map(\.cause)
    #expect(outbox.count == 1 && lost == [.quota])
  }

  @Test func `a change of address has its own limit, and a refusal has no effect`() throws {
    let customers = try CustomerFixture(mails: true, quota: 100)
    let (browser, venue) = (try customers.customer("ada@example.com"), customers.venue)
    for share in MailQuota.Share.ofMails + [.resetRequests] {
      _ = try drain([customers.composer.quota], share, venue)
    }
    let answers = (0..<4).map { number in
      customers.advance(60)
      let body = #"{"name":"n\#(number)@example.com","password":"\#(CustomerFixture.password)"}"#
      return customers.send("POST", "email", body, by: browser).status
    }
    #expect(answers == [202, 202, 202, 429])
    #expect(venue.mails.map(\.exceedsQuota) == [false, false, false])
    let records = try venue.model.records(after: 0, limit: 1_000)
    #expect(records.count { $0.note.action == "person.address" } == 3)
  }
}
