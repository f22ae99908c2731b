// Tests FIX sessions against the real engine and read model, with a simulated clock.
//
// Not here: each order message, sockets and failures of nodes (Tests/Cluster/test_fix.py).

import Market
import Schema
import TestSupport
import Testing
import Wire

@testable import FIX
@testable import Gateway

/// A venue in which alice has an Ed25519 key.
private final class FIXVenue {
  let venue: Venue
  /// The durations of the countdowns that sessions have set.
  private(set) var countdowns: [Int64] = []
  /// Selects the actions that get no response until the test gives one.
  var holds: (Action) -> Bool = { _ in false }
  private var published = 0

  init() throws {
    venue = try Venue()
    let key = CreateKey(
      account: RESTFixture.account, permissions: [.trade], apiKey: FIXClient.apiKey,
      sealedSecret: [], terms: FIXClient.keyTerms)
    try venue.administer(.createKey(key))
  }

  func connect(_ port: FIXSession.Port = .orders) -> FIXClient {
    FIXClient(
      port, at: venue.time, secrets: venue.secrets, catalog: { self.venue.model.catalog },
      perform: { action in
        if case .write(let request, _) = action, case .setCountdown(let set) = request.command {
          self.countdowns.append(set.duration)
          self.venue.time = request.header.timestamp
        }
        return self.holds(action) ? nil : self.venue.finish(action)
      })
  }

  func logOn(_ fields: String = "", _ port: FIXSession.Port = .orders) throws -> FIXClient {
    let client = connect(port)
    try #require(try client.send("A|\(client.logonFields)\(fields)").first?[35] == "A")
    published = venue.runs.count
    return client
  }

  /// Logs on with ResumeAfter and returns the session's output.
  func resume(after number: String) throws -> [FIXMessage] {
    let client = connect()
    return try client.send("A|\(client.logonFields)|26001=\(number)")
  }

  /// Passes the entries since the last call to a session, as the publisher does.
  func publish(to client: FIXClient) throws -> [FIXMessage] {
    for events in venue.runs[published...] {
      let batch = ReportBatch(events, venue.model.catalog) { $0 == RESTFixture.account }
      for item in batch.items { client.session.deliver(item, of: batch) }
      if !batch.items.isEmpty { client.session.finish(batch) }
    }
    published = venue.runs.count
    return try client.advance()
  }

  /// Places an order of alice over REST.
  func order(_ side: String, price: Int = 50_000) {
    let terms =
      "symbol=BTCUSDT&type=LIMIT&timeInForce=GTC&quantity=0.01&selfTradePreventionMode=NONE"
    #expect(
      venue.send("POST", "/api/v3/order", "\(terms)&side=\(side)&price=\(price)").status == 200)
  }
}

private let order = "11=a|55=BTCUSDT|54=1|40=2|59=1|38=0.01|44=50000"

@Suite struct FIXSessionTests {
  private let fix: FIXVenue

  init() throws { fix = try FIXVenue() }

  // MARK: Logon

  @Test func `the signature covers five header values as they were sent`() throws {
    func logOn(signing text: String) throws -> [FIXMessage] {
      let fields = FIXClient.logonFields(signing: text)
      let body = "35=A|34=01|49=ME|52=20170712-02:41:59.5|56=SPOT|\(fields)|"
      return try fix.connect().send(bytes: FIXClient.frame(body.utf8))
    }
    let accepted = try logOn(signing: "A|ME|SPOT|01|20170712-02:41:59.5")
    #expect(accepted.map { [$0[35], $0[56], $0[108]] } == [["A", "ME", "5"]])
    #expect(try logOn(signing: "A|ME|SPOT|1|20170712-02:41:59.500").first?[25016] == "-1022")
  }

  @Test(arguments: [
    ("35=A", "35=0", 35), ("34=1", "34=2", 34), ("56=SPOT", "56=OTHER", 56),
    ("49=ME", "49=NINE-LONG", 49), ("141=Y", "141=N", 141), ("98=0", "98=1", 98),
    ("108=5", "108=61", 108), ("95=88", "95=89", 95), ("|25035=2", "", 25035),
    ("52=20170712", "52=20170713", 52), ("52=20170712", "52=19700101", 52),
    ("98=0", "98=0|25000=60001", 25000), ("98=0", "98=0|26001=soon", 26001),
    ("98=0", "98=0|26001=now|25036=2", 26001), ("98=0", "98=0|9406=Y|8013=Y", 8013),
    ("553=E", "553=F", 553),
  ])
  func `a wrong Logon gets a Reject with the tag and a Logout`(old: String, new: String, tag: Int)
    throws
  {
    let client = fix.connect()
    let body = "35=A|49=ME|56=SPOT|34=1|52=\(client.now)|\(client.logonFields)|"
    let response = try client.send(bytes: FIXClient.frame(body.replacing(old, with: new).utf8))
    #expect(response.map { $0[35] } == ["3", "5"])
    #expect(response.first?[371] == "\(tag)")
    #expect(client.ending?.cause == .policy)
  }

  @Test func `a Logon without a sequence reset gets Binance's code`() throws {
    let client = fix.connect()
    #expect(
      try client.send("A|" + client.logonFields.replacing("141=Y", with: "141=N")).first?[25016]
        == "-1175")
  }

  @Test func `a node that has not caught up refuses logons, and a silent connection times out`()
    throws
  {
    let early = fix.connect()
    early.session.isServing = false
    #expect(try early.send("A|\(early.logonFields)").first?[25016] == "-1001")
    let silent = fix.connect()
    #expect(try silent.send(bytes: Array("8=FIX".utf8)).isEmpty)
    #expect(try silent.wait(seconds: 4).isEmpty)
    #expect(try silent.wait(seconds: 1).map { $0[35] } == ["5"])
  }

  // MARK: Session rules

  @Test(
    arguments: [
      ("D|\(order)|9999=x", 9999, 3), ("D|\(order)|262=x", 262, 2), ("D|\(order)|38=1", 38, 13),
      ("D|\(order)|111=", 111, 5), ("D|\(order)|111=1e3", 111, 6), ("D|\(order)|25001=7", 25001, 5),
      ("D|\(order)|7940=9223372036854775808", 7940, 6), ("D|\(order)|abc", nil, 0),
      ("D|\(order)|0=1", nil, 0), ("D|11=a b|55=X|54=1|40=1", 11, 6), ("D|55=X|54=1|40=1", 11, 1),
      ("D|\(order)|1109=U", 1109, 5), ("D|\(order)|1102=1", 1102, 5), ("F|11=a|55=BTCUSDT", 41, 1),
      ("F|11=a|55=BTCUSDT|66=1|37=1", 37, 5), ("1|112=a\tb", 112, 6), ("1", 112, 1),
      ("E|25014=l|1385=2|73=2|\(order)", 73, 16), ("E|25014=l|1385=2|73=1|54=1|11=a", 54, 15),
      ("E|25014=l|1385=2|73=0|59=1", 59, 15), ("E|\(order)|25014=l|1385=2|73=0", 11, 14),
      ("2|7=1|16=0", 35, 5), ("4|36=9", 35, 5), ("ZZ", 35, 5), ("V|262=a|263=1", 35, 5),
      ("A|\(FIXClient.logonFields(signing: ""))", 35, 5),
      ("D|\(order)|111=999999999999999999999", 111, 6),
    ] as [(String, Int?, Int)])
  func `a malformed message gets a Reject and the session goes on`(
    line: String, tag: Int?, reason: Int
  ) throws {
    let client = try fix.logOn()
    let entries = fix.venue.runs.count
    let response = try client.send(line)
    #expect(
      response.map { [$0[35], $0[45], $0[371], $0[373]] } == [
        ["3", "2", tag.map { "\($0)" }, "\(reason)"]
      ])
    #expect(fix.venue.runs.count == entries)
    #expect(try client.send("1|112=alive").first?[112] == "alive")
  }

  @Test(arguments: [
    ("38=0.01", "38=.01"), ("38=0.01", "38=000000000000000000000000.010000000000000000000000"),
    ("44=50000", "44=50000."),
    ("44=50000", "44=050000.000000000"), ("44=50000", "44=50000|847=0001000000|7940=-0"),
  ])
  func `every spelling of a number gives the same order`(old: String, new: String) throws {
    let client = try fix.logOn()
    #expect(try client.send("D|" + order.replacing(old, with: new)).isEmpty)
    #expect(
      try fix.publish(to: client).map { [$0[150], $0[38], $0[44]] } == [
        ["0", "0.01000000", "50000.00000000"]
      ])
  }

  @Test func `a drained node repeats its News, also to a new session`() throws {
    let client = try fix.logOn()
    client.session.isDrained = true
    var news = 0
    for _ in 0..<7 {
      try client.send("0")
      news += try client.wait(seconds: 3).count { $0[35] == "B" }
    }
    #expect(news == 2)
  }

  @Test func `a symbol that is not UTF-8 gets a Reject that names its tag`() throws {
    let client = try fix.logOn()
    let body = "35=D|49=ME|56=SPOT|34=2|52=\(client.now)|11=a|54=1|40=1|38=1|55=?|"
    let bytes = body.utf8.map { $0 == UInt8(ascii: "?") ? 0xE9 : $0 }
    let response = try client.send(bytes: FIXClient.frame(bytes))
    #expect(response.map { [$0[35], $0[371], $0[373]] } == [["3", "55", "6"]])
  }

  @Test(arguments: [
    ("34=2", "34=1", "(34)"), ("34=2", "34=3", "(34)"), ("34=2|", "", "(34)"),
    ("49=ME", "49=YOU", "(49)"), ("56=SPOT", "56=ME", "(56)"),
  ])
  func `a wrong sequence number or CompID ends the session`(old: String, new: String, tag: String)
    throws
  {
    let client = try fix.logOn()
    let body = "35=0|49=ME|56=SPOT|34=2|52=\(client.now)|".replacing(old, with: new)
    let response = try client.send(bytes: FIXClient.frame(body.utf8))
    #expect(response.map { $0[35] } == ["5"])
    #expect(response.first?[58]?.contains(tag) == true)
    #expect(client.subscriptions == 0)
  }

  @Test func `a client's Reject and the tags that engines add are ignored`() throws {
    let client = try fix.logOn("|25036=2")
    #expect(try client.send("3|45=1|58=no").isEmpty)
    #expect(try client.send("D|50=desk|60=\(client.now)|\(order)").map { $0[150] } == ["0"])
  }

  @Test func `silence brings a heartbeat, a test request and a logout`() throws {
    let client = try fix.logOn()
    #expect(try client.wait(seconds: 4).isEmpty)
    #expect(try client.wait(seconds: 2).map { $0[35] } == ["0", "1"])
    try client.send("0")
    #expect(try client.wait(seconds: 10).map { $0[35] } == ["0", "1"])
    #expect(try client.wait(seconds: 1).map { $0[35] } == ["5"])
    #expect(client.ending?.cause == .silence)
  }

  // MARK: Answers

  @Test func `an answer waits for the reports of earlier requests`() throws {
    let client = try fix.logOn()
    #expect(try client.send("D|\(order)").isEmpty)
    #expect(try client.send("D|11=incomplete").isEmpty)
    #expect(try client.send("5").isEmpty)
    #expect(try fix.publish(to: client).map { $0[35] } == ["8", "3", "5"])
  }

  @Test func `an answer is released within a second if no report arrives`() throws {
    let client = try fix.logOn()
    try client.send("D|\(order)")
    #expect(try client.send("D|11=incomplete").isEmpty)
    #expect(try client.wait(seconds: 1).map { $0[35] } == ["3"])
  }

  @Test func `an unknown outcome gets a Reject, and a certain failure a refusal`() throws {
    let client = try fix.logOn()
    fix.holds = { _ in true }
    for _ in 0..<3 { try client.send("D|\(order)") }
    var ids: Set<RequestID> = []
    for (held, outcome) in zip(client.held, [WriteOutcome.unknown, .overloaded, .noLeader])
      .reversed()
    {
      guard case .write(let request, let render) = held.action else { continue }
      ids.insert(request.header.requestID)
      client.session.respond(held.number, render(outcome))
    }
    #expect(ids.count == 3)
    #expect(
      try client.advance().map { [$0[35], $0[25016]] } == [
        ["3", "-1007"], ["8", "-1008"], ["8", "-1001"],
      ])
  }

  @Test func `reading pauses at 1,024 unanswered requests`() throws {
    let client = try fix.logOn()
    fix.holds = { _ in true }
    _ = try client.send(bytes: (0..<1030).flatMap { _ in client.message("D|\(order)".utf8) })
    #expect(client.held.count == 1024 && client.session.isPaused)
    #expect(try client.wait(seconds: 20).allSatisfy { $0[35] == "0" })
    client.session.respond(client.held[0].number, .error(ErrorCode.overloaded))
    #expect(try client.advance().count == 1)
    #expect(client.held.count == 1025)
  }

  @Test func `messages that accumulate during a pause do not break the message limit`() throws {
    let client = try fix.logOn("|9406=Y")
    client.session.unsentBytes = 2 << 20
    _ = try client.wait(seconds: 20)
    client.session.unsentBytes = 0
    for _ in 0..<79 { try client.send("0") }
    #expect(client.ending == nil)
    for _ in 0..<21 { try client.send("0") }
    #expect(client.ending?.text.hasSuffix("(-1181)") == true)
  }

  // MARK: Reports

  @Test(arguments: [1, 2, 3] as [UInt64])
  func `a slow reader and a resumed session get the reports of a live one`(seed: UInt64) throws {
    var random = SeededRandom(seed)
    let client = try fix.logOn("|26001=now")
    let first = fix.venue.runs.count
    var reports: [FIXMessage] = []
    for _ in 0..<30 {
      fix.order(
        random.oneIn(2) ? "BUY" : "SELL", price: 50_000 + Int.random(in: 0..<3, using: &random))
      if random.oneIn(4) { client.session.unsentBytes = random.oneIn(2) ? 1 << 19 : 0 }
      reports += try fix.publish(to: client)
    }
    client.session.unsentBytes = 0
    reports += try client.advance()
    let live = fix.venue.runs[first...].flatMap { events in
      ReportBatch(events, fix.venue.model.catalog) { _ in true }.items.compactMap {
        item -> String? in
        if case .report(let mark, _) = item.content { mark.description } else { nil }
      }
    }
    #expect(reports.map { $0[26002] } == live && Set(live).count == live.count)
    #expect(reports.contains { $0[150] == "F" })
    for position in reports.indices {
      let resumed = try fix.resume(after: live[position])
      #expect(resumed.first?[26002] == live[position])
      #expect(resumed.dropFirst().map { $0[17] } == reports[(position + 1)...].map { $0[17] })
    }
    let replaced = try fix.resume(after: live[0] + "1")
    #expect(replaced.first?[25016] == "-1130")
  }

  @Test func `no report follows the revocation of the key`() throws {
    let client = try fix.logOn("|9406=Y")
    fix.order("BUY")
    try fix.venue.administer(.revokeKey(RevokeKey(apiKey: FIXClient.apiKey)))
    fix.order("BUY")
    #expect(try fix.publish(to: client).map { $0[35] } == ["8", "5"])
  }

  @Test func `a client that reads nothing for a minute is logged out`() throws {
    let client = try fix.logOn()
    client.session.unsentBytes = 2 << 20
    _ = try client.wait(seconds: 59)
    #expect(client.ending == nil)
    _ = try client.wait(seconds: 1)
    #expect(client.ending?.cause == .slowReader)
  }

  // MARK: Market data

  @Test func `snapshots cost the request weight of REST before they are read`() throws {
    let client = try fix.logOn("", .marketData)
    let subscribe = "V|262=m|263=1|264=5000|146=1|55=BTCUSDT|267=2|269=0|269=1"
    for _ in 0..<23 {
      #expect(try client.send(subscribe).map { $0[35] } == ["W"])
      try client.send("V|262=m|263=2")
    }
    #expect(try client.send(subscribe).map { $0[25016] } == ["-1003"])
    #expect(client.subscriptions == 0)
  }

  // MARK: Cancel on disconnect

  @Test func `the countdown is renewed only while the client is alive`() throws {
    let client = try fix.logOn("|8013=Y")
    for _ in 0..<2 {
      try client.send("0")
      _ = try client.wait(seconds: 5)
    }
    #expect(fix.countdowns == [15_000_000, 15_000_000, 15_000_000])
    // The client may have moved to another node, so its silence only stops the renewals.
    _ = try client.wait(seconds: 6)
    #expect(client.ending?.cause == .silence && fix.countdowns.count == 3)
  }

  @Test func `a client that does not read is not kept alive`() throws {
    let client = try fix.logOn("|8013=Y")
    client.session.unsentBytes = 2 << 20
    #expect(try client.wait(seconds: 15).last?[58]?.contains("countdown has expired") == true)
    #expect(fix.countdowns == [15_000_000])
  }

  @Test func `an abandoned Logon cancels nothing`() throws {
    fix.holds = { if case .write = $0 { true } else { false } }
    let client = fix.connect()
    #expect(try client.send("A|\(client.logonFields)|8013=Y").isEmpty)
    client.session.disconnected()
    _ = try client.advance()
    #expect(fix.countdowns == [15_000_000])
  }

  @Test func `the way a session ends decides the countdown`() throws {
    func countdowns(after end: (FIXClient) throws -> Void) throws -> [Int64] {
      let client = try fix.logOn("|8013=Y")
      let before = fix.countdowns.count
      try end(client)
      _ = try client.advance()
      #expect(client.ending != nil)
      return Array(fix.countdowns[before...])
    }
    #expect(try countdowns { try $0.send("5") } == [0])
    #expect(try countdowns { $0.session.disconnected() } == [1])
    #expect(try countdowns { _ = try $0.send(bytes: [0]) } == [1])
    #expect(try countdowns { $0.session.end(reason: "Stopping.") } == [])
    // A drained node keeps renewing, and the Logout must not stop the next session's countdown.
    let moved = try countdowns {
      $0.session.announceShutdown()
      try $0.send("0")
      _ = try $0.wait(seconds: 5)
      try $0.send("5")
    }
    #expect(moved == [15_000_000])
    // A node that was frozen must not cancel the orders of the client's new session.
    let frozen = try countdowns {
      $0.session.clock.uptime += 60_000_000
      $0.session.disconnected()
    }
    #expect(frozen == [])
  }
}
