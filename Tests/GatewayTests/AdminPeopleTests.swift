// AdminPeopleTests: operator logins on the admin API, with the real engine.

import Market
import Schema
import Support
import Testing
import Wire

@testable import Admin
@testable import Gateway

@Suite struct AdminPeopleTests {
  let desk: OperatorDesk

  init() throws { desk = try OperatorDesk() }

  private let deposit = #"{"account":"alice","asset":"USDT","amount":"5","id":"more"}"#

  @Test func `who was invited chooses a password, confirms a factor, and has a name from then on`()
    throws
  {
    let ann = try desk.enter("ann", "admin,risk")
    #expect(field(desk.get("whoami", as: ann), "name") == "ann")
    #expect(field(desk.get("whoami"), "person") == nil)
    #expect(desk.post("logout", as: ann).status == 200)
    let answer = desk.get("whoami", as: ann)
    #expect(answer.status == 401 && field(answer, "code") == "login")
  }

  @Test func `a code logs in once`() throws {
    _ = try desk.enter("ann", "admin")
    let entry = try desk.entry("ann")
    #expect(desk.post("login", entry, as: nil).status == 200)
    let again = desk.post("login", entry, as: nil)
    #expect(again.status == 409 && field(again, "code") == "used", "\(again.text)")
  }

  @Test func `tries where customers log in keep no operator out`() throws {
    _ = try desk.enter("ann", "admin")
    for _ in 0..<5 { #expect(try desk.guess("ann").status == 401) }
    #expect(try desk.guess("ann").status == 429)
    #expect(desk.post("login", try desk.entry("ann"), as: nil).status == 200)
  }

  @Test func `a link works once, and not for somebody else's port`() throws {
    let invited = desk.post("people", #"{"name":"ann","roles":["admin"]}"#)
    let link = try #require(field(invited, "link"))
    try desk.accept("ann", link)
    let again = desk.post("accept", #"{"token":"\#(link)","password":"\#(OperatorDesk.password)"}"#)
    #expect(again.status == 410)
    let customer = desk.post("people", #"{"name":"ada@example.com","account":"new"}"#)
    #expect(field(customer, "name") == "a***@example.com")
    let page = try #require(field(customer, "link"))
    #expect(page.hasPrefix("http://exchange/#invitation="), "\(customer.text)")
    let token = page.split(separator: "=")[1]
    let taken = desk.post(
      "accept", #"{"token":"\#(token)","password":"\#(OperatorDesk.password)"}"#)
    #expect(taken.status == 400 && taken.text.contains("browser"))
  }

  @Test func `only admins hand out an account that was there before`() throws {
    let ann = try desk.enter("ann", "admin")
    let ben = try desk.enter("ben", "support", as: ann, code: try desk.code(of: "ann"))
    let ada = #"{"name":"ada@example.com","account":"alice"}"#
    #expect(desk.post("people", ada, as: ben, code: try desk.code(of: "ben")).status == 403)
    let invited = desk.post("people", ada, as: ann, code: try desk.code(of: "ann"))
    #expect(field(invited, "account") == "alice", "\(invited.text)")
    #expect(desk.post("people/ada@example.com/link", as: ben).status == 403)
    #expect(desk.post("people/ada@example.com/link", as: ann).status == 200)
  }

  @Test func `no operator gets at once into an account that only a password guards`() throws {
    for (name, factor) in [("ada@example.com", []), ("bob@example.com", [1])] as [(String, [UInt8])]
    {
      let (seal, key) = PersonalDataCipher.draw(desk.vault)
      let secrets = PersonSecrets(verifier: [1], factor: factor, key: key)
      try desk.venue.administer(
        .people(
          .addPerson(
            AddPerson(
              owner: .newAccount, state: .active, roles: [], level: 0,
              name: desk.vault.hash(of: try #require(LoginName(name))), secrets: secrets,
              profile: seal.seal(Profile(login: name))))))
      let link = desk.post("people/\(name)/link")
      let starts = try #require(field(link, "starts").flatMap { Int64($0) }, "\(link.text)")
      let hours = (starts - desk.venue.time + 1_000_000) / 3_600_000_000
      #expect(hours == (factor.isEmpty ? 24 : 0))
      #expect(desk.get("audit?last=1").text.contains("from=") == factor.isEmpty)
    }
  }

  @Test func `money takes the role, and a fresh code`() throws {
    let ann = try desk.enter("ann", "admin")
    let ben = try desk.enter("ben", "treasury", as: ann, code: try desk.code(of: "ann"))
    let wrong = desk.post("deposits", deposit, as: ann, code: try desk.code(of: "ann"))
    #expect(wrong.status == 403 && field(wrong, "code") == "role", "\(wrong.text)")
    let bare = desk.post("deposits", deposit, as: ben)
    #expect(bare.status == 401 && field(bare, "code") == "code", "\(bare.text)")
    let code = try desk.code(of: "ben")
    let booked = desk.post("deposits", deposit, as: ben, code: code)
    #expect(booked.status == 200, "\(booked.text)")
    let again = desk.post("deposits", deposit, as: ben, code: code)
    #expect(again.status == 409 && field(again, "code") == "used", "\(again.text)")
    let guess = desk.post("deposits", deposit, as: ben, code: "000000")
    #expect(guess.status == 400 || guess.status == 401)
  }

  @Test func `once people are required, the token halts markets and moves no money`() throws {
    let refused = desk.post("policy", #"{"requiresPeople":true}"#)
    #expect(refused.status == 409, "\(refused.text)")
    let ann = try desk.enter("ann", "admin")
    let set = desk.post(
      "policy", #"{"requiresPeople":true}"#, as: ann, code: try desk.code(of: "ann"))
    #expect(set.status == 200, "\(set.text)")
    for answer in [
      desk.post("deposits", deposit), desk.get("accounts/alice"), desk.get("people"),
      desk.get("audit"), desk.get("orders?symbol=BTCUSDT"), desk.get("deposits"),
    ] {
      #expect(answer.status == 403 && field(answer, "code") == "person", "\(answer.text)")
    }
    #expect(desk.post("symbols/BTCUSDT/status", #"{"status":"HALT"}"#).status == 200)
    #expect(desk.get("status").status == 200)
    #expect(desk.get("accounts/alice", as: ann).status == 200)
  }

  @Test func `who is locked is out at once, and nobody lets himself in`() throws {
    let ann = try desk.enter("ann", "admin")
    let ben = try desk.enter("ben", "admin,support", as: ann, code: try desk.code(of: "ann"))
    #expect(desk.get("people", as: ben).status == 200)
    #expect(desk.post("people/ben/lock", as: ann).status == 200)
    #expect(desk.get("people", as: ben).status == 401)
    #expect(desk.post("people/ben/unlock", as: ben).status == 401)
    let own = desk.post(
      "people/ann/roles", #"{"roles":["treasury"]}"#, as: ann, code: try desk.code(of: "ann"))
    #expect(own.status == 403, "\(own.text)")
  }

  @Test func `a profile is opened by name, and not without a record`() throws {
    let ann = try desk.enter("ann", "support")
    _ = desk.post("people", #"{"name":"ada@example.com","account":"new"}"#)
    let shown = desk.get("people/ada@example.com", as: ann)
    #expect(field(shown, "name") == "a***@example.com", "\(shown.text)")
    #expect(!desk.get("people", as: ann).text.contains("ada@"))
    let number = try #require(field(shown, "person"))
    let opened = desk.post("people/\(number)/profile", as: ann)
    #expect(field(opened, "name") == "ada@example.com", "\(opened.text)")
    #expect(desk.get("audit?last=1").text.contains(#""action":"profile.open","about":\#(number)"#))
    #expect(desk.get("audit", as: ann).status == 403)
    for _ in 1..<AdminContext.profilesPerDay {
      desk.venue.time += 1_000_000
      #expect(desk.post("people/\(number)/profile", as: ann).status == 200)
    }
    #expect(desk.post("people/\(number)/profile", as: ann).status == 429)
  }

  @Test func `operators see and cancel orders, also of who is locked`() throws {
    for price in ["20000", "20001"] {
      let order = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.001&price=\(price)"
      #expect(desk.venue.send("POST", "/api/v3/order", order).status == 200)
    }
    let ann = try desk.enter("ann", "risk")
    for query in ["account=alice", "symbol=BTCUSDT", "account=alice&symbol=BTCUSDT"] {
      let orders = desk.get("orders?\(query)", as: ann)
      #expect(field(orders, "orders", "1", "order", "price") == "20001.00000000", "\(orders.text)")
      #expect(field(orders, "orders", "1", "account") == "alice")
    }
    let cancelled = desk.post("orders/cancel", #"{"account":"alice"}"#, as: ann)
    #expect(field(cancelled, "cancelled") == "2", "\(cancelled.text)")
    #expect(field(desk.get("orders?account=alice", as: ann), "orders", "0") == nil)
    let again = desk.post("orders/cancel", #"{"account":"alice","symbol":"BTCUSDT"}"#, as: ann)
    #expect(field(again, "cancelled") == "0")
  }

  @Test func `an exported trail shows whatever was done to it`() throws {
    _ = try desk.enter("ann", "admin")
    _ = desk.post("people/ann/watch", #"{"watched":true}"#)
    let lines = desk.get("audit").body.split(separator: UInt8(ascii: "\n")).map(Array.init)
    #expect(lines.count >= 4)
    func check(_ lines: [[UInt8]]) throws(AuditCheck.Fault) -> AuditCheck {
      var check = AuditCheck()
      for line in lines { try check.take(line) }
      return check
    }
    let whole = try check(lines)
    #expect(whole.last?.hash == field(desk.get("status"), "trail", "hash"))
    #expect(try check(Array(lines[2...])).count == lines.count - 2)
    var without = lines
    without.remove(at: 2)
    #expect(throws: AuditCheck.Fault.self) { try check(without) }
    #expect(throws: AuditCheck.Fault.self) { try check(lines.reversed()) }
    for at in lines.indices {
      let text = String(decoding: lines[at], as: UTF8.self)
      for (from, to) in [("\"actor\":\"", "\"actor\":\"x"), ("\"time\":\"2", "\"time\":\"1")] {
        var changed = lines
        changed[at] = Array(text.replacing(from, with: to).utf8)
        #expect(throws: AuditCheck.Fault.self) { try check(changed) }
      }
    }
  }

  @Test(arguments: [Behaviour.people, Behaviour.newest])
  func `a service has a token and one role`(version: UInt32) throws {
    let desk = try OperatorDesk(version: version)
    let made = desk.post("services", #"{"name":"hot-1","role":"custody"}"#)
    let token = try #require(field(made, "token"), "\(made.text)")
    #expect(desk.get("withdrawals", as: token).status == 200)
    #expect(desk.get("people", as: token).status == 403)
    #expect(desk.post("deposits", deposit, as: token).status == 403)
    #expect(desk.post("people/hot-1/close").status == 200)
    #expect(desk.get("withdrawals", as: token).status == 401)
  }

  @Test func `the trail can be proven from where it was cut`() throws {
    _ = desk.post("policy", #"{"auditDays":30}"#)
    for _ in 0..<32 {
      desk.venue.time += 86_400_000_000
      #expect(desk.post("symbols/BTCUSDT/status", #"{"status":"TRADING"}"#).status == 200)
    }
    let lines = desk.get("audit").body.split(separator: UInt8(ascii: "\n")).map(Array.init)
    let records = try lines.map { line throws in
      let json = try JSONValue.parse(line)
      let body = try #require(json["record"]?.text.flatMap { Base64.decode($0.utf8) })
      let hash = try #require(json["hash"]?.text.flatMap { Hex.decode($0.utf8) })
      return try AuditCodec.decode(body + hash)
    }
    #expect(records[0].number > 1 && records.contains { $0.note.action == "trail.cut" })
    #expect(desk.get("audit?after=0").body == desk.get("audit").body)
    var check = AuditCheck()
    for line in lines { try check.take(line) }
    #expect(check.count == lines.count)
    // The truncation record exposes a forger who edits the first line and recomputes all later
    // hashes.
    var (forged, previous) = (AuditCheck(), [UInt8](repeating: 7, count: 32))
    #expect(throws: AuditCheck.Fault.self) {
      for var record in records {
        record.hash = SHA256.of(previous + AuditCodec.body(record))
        try forged.take(AuditLine.text(record, previous: previous).dropLast())
        previous = record.hash
      }
    }
  }
}
