// AdminUserTests: operator logins on the admin API, with the real engine.

import Market
import Schema
import Support
import Testing
import Wire

@testable import Admin
@testable import Gateway

@Suite struct AdminUserTests {
  let admin: AdminFixture

  init() throws { admin = try AdminFixture() }

  private let deposit = #"{"account":"alice","asset":"USDT","amount":"5","id":"more"}"#

  @Test
  func `an invited operator sets a password and a second factor, then acts under their own name`()
    throws
  {
    let ann = try admin.addOperator("ann", "admin,risk")
    #expect(field(admin.get("whoami", as: ann), "name") == "ann")
    #expect(field(admin.get("whoami"), "person") == nil)
    #expect(admin.post("logout", as: ann).status == 200)
    let response = admin.get("whoami", as: ann)
    #expect(response.status == 401 && field(response, "code") == "login")
  }

  @Test func `an authenticator code logs in only once`() throws {
    _ = try admin.addOperator("ann", "admin")
    let entry = try admin.entry("ann")
    #expect(admin.post("login", entry, as: nil).status == 200)
    let again = admin.post("login", entry, as: nil)
    #expect(again.status == 409 && field(again, "code") == "used", "\(again.text)")
  }

  @Test func `failed customer logins do not lock out an operator`() throws {
    _ = try admin.addOperator("ann", "admin")
    for _ in 0..<5 { #expect(try admin.guess("ann").status == 401) }
    #expect(try admin.guess("ann").status == 429)
    #expect(admin.post("login", try admin.entry("ann"), as: nil).status == 200)
  }

  @Test func `a link works once, and only on the port it was issued for`() throws {
    let invited = admin.post("people", #"{"name":"ann","roles":["admin"]}"#)
    let link = try #require(field(invited, "link"))
    try admin.accept("ann", link)
    let again = admin.post(
      "accept", #"{"token":"\#(link)","password":"\#(AdminFixture.password)"}"#)
    #expect(again.status == 410)
    let customer = admin.post("people", #"{"name":"ada@example.com","account":"new"}"#)
    #expect(field(customer, "name") == "a***@example.com")
    let page = try #require(field(customer, "link"))
    #expect(page.hasPrefix("http://exchange/#invitation="), "\(customer.text)")
    let token = page.split(separator: "=")[1]
    let taken = admin.post(
      "accept", #"{"token":"\#(token)","password":"\#(AdminFixture.password)"}"#)
    #expect(taken.status == 400 && taken.text.contains("browser"))
  }

  @Test func `only admins can assign an existing account to a user`() throws {
    let ann = try admin.addOperator("ann", "admin")
    let ben = try admin.addOperator("ben", "support", as: ann, code: try admin.code(of: "ann"))
    let ada = #"{"name":"ada@example.com","account":"alice"}"#
    #expect(admin.post("people", ada, as: ben, code: try admin.code(of: "ben")).status == 403)
    let invited = admin.post("people", ada, as: ann, code: try admin.code(of: "ann"))
    #expect(field(invited, "account") == "alice", "\(invited.text)")
    #expect(admin.post("people/ada@example.com/link", as: ben).status == 403)
    #expect(admin.post("people/ada@example.com/link", as: ann).status == 200)
  }

  @Test func `an operator cannot immediately enter an account protected only by a password`() throws
  {
    for (name, factor) in [("ada@example.com", []), ("bob@example.com", [1])] as [(String, [UInt8])]
    {
      let (seal, key) = PersonalDataCipher.generate(admin.vault)
      let secrets = UserSecrets(verifier: [1], factor: factor, key: key)
      try admin.venue.administer(
        .users(
          .addUser(
            AddUser(
              owner: .newAccount, state: .active, roles: [], level: 0,
              name: admin.vault.hash(of: try #require(LoginName(name))), secrets: secrets,
              profile: seal.seal(Profile(login: name))))))
      let link = admin.post("people/\(name)/link")
      let starts = try #require(field(link, "starts").flatMap { Int64($0) }, "\(link.text)")
      let hours = (starts - admin.venue.time + 1_000_000) / 3_600_000_000
      #expect(hours == (factor.isEmpty ? 24 : 0))
      #expect(admin.get("audit?last=1").text.contains("from=") == factor.isEmpty)
    }
  }

  @Test func `moving funds requires the role and an unused code`() throws {
    let ann = try admin.addOperator("ann", "admin")
    let ben = try admin.addOperator("ben", "treasury", as: ann, code: try admin.code(of: "ann"))
    let wrong = admin.post("deposits", deposit, as: ann, code: try admin.code(of: "ann"))
    #expect(wrong.status == 403 && field(wrong, "code") == "role", "\(wrong.text)")
    let bare = admin.post("deposits", deposit, as: ben)
    #expect(bare.status == 401 && field(bare, "code") == "code", "\(bare.text)")
    let code = try admin.code(of: "ben")
    let booked = admin.post("deposits", deposit, as: ben, code: code)
    #expect(booked.status == 200, "\(booked.text)")
    let again = admin.post("deposits", deposit, as: ben, code: code)
    #expect(again.status == 409 && field(again, "code") == "used", "\(again.text)")
    let guess = admin.post("deposits", deposit, as: ben, code: "000000")
    #expect(guess.status == 400 || guess.status == 401)
  }

  @Test func `when operator logins are required, the token can halt markets but not move funds`()
    throws
  {
    let rejected = admin.post("policy", #"{"requiresPeople":true}"#)
    #expect(rejected.status == 409, "\(rejected.text)")
    let ann = try admin.addOperator("ann", "admin")
    let set = admin.post(
      "policy", #"{"requiresPeople":true}"#, as: ann, code: try admin.code(of: "ann"))
    #expect(set.status == 200, "\(set.text)")
    for response in [
      admin.post("deposits", deposit), admin.get("accounts/alice"), admin.get("people"),
      admin.get("audit"), admin.get("orders?symbol=BTCUSDT"), admin.get("deposits"),
    ] {
      #expect(response.status == 403 && field(response, "code") == "person", "\(response.text)")
    }
    #expect(admin.post("symbols/BTCUSDT/status", #"{"status":"HALT"}"#).status == 200)
    #expect(admin.get("status").status == 200)
    #expect(admin.get("accounts/alice", as: ann).status == 200)
  }

  @Test
  func
    `locking an operator takes effect immediately, and operators cannot grant themselves access`()
    throws
  {
    let ann = try admin.addOperator("ann", "admin")
    let ben = try admin.addOperator(
      "ben", "admin,support", as: ann, code: try admin.code(of: "ann"))
    #expect(admin.get("people", as: ben).status == 200)
    #expect(admin.post("people/ben/lock", as: ann).status == 200)
    #expect(admin.get("people", as: ben).status == 401)
    #expect(admin.post("people/ben/unlock", as: ben).status == 401)
    let own = admin.post(
      "people/ann/roles", #"{"roles":["treasury"]}"#, as: ann, code: try admin.code(of: "ann"))
    #expect(own.status == 403, "\(own.text)")
  }

  @Test func `opens a profile by name and records it in the audit log`() throws {
    let ann = try admin.addOperator("ann", "support")
    _ = admin.post("people", #"{"name":"ada@example.com","account":"new"}"#)
    let shown = admin.get("people/ada@example.com", as: ann)
    #expect(field(shown, "name") == "a***@example.com", "\(shown.text)")
    #expect(!admin.get("people", as: ann).text.contains("ada@"))
    let number = try #require(field(shown, "person"))
    let opened = admin.post("people/\(number)/profile", as: ann)
    #expect(field(opened, "name") == "ada@example.com", "\(opened.text)")
    #expect(admin.get("audit?last=1").text.contains(#""action":"profile.open","about":\#(number)"#))
    #expect(admin.get("audit", as: ann).status == 403)
    for _ in 1..<UserHandlers.profilesPerDay {
      admin.venue.time += 1_000_000
      #expect(admin.post("people/\(number)/profile", as: ann).status == 200)
    }
    #expect(admin.post("people/\(number)/profile", as: ann).status == 429)
  }

  @Test func `operators can list and cancel orders, including those of locked users`() throws {
    for price in ["20000", "20001"] {
      let order = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.001&price=\(price)"
      #expect(admin.venue.send("POST", "/api/v3/order", order).status == 200)
    }
    let ann = try admin.addOperator("ann", "risk")
    for query in ["account=alice", "symbol=BTCUSDT", "account=alice&symbol=BTCUSDT"] {
      let orders = admin.get("orders?\(query)", as: ann)
      #expect(field(orders, "orders", "1", "order", "price") == "20001.00000000", "\(orders.text)")
      #expect(field(orders, "orders", "1", "account") == "alice")
    }
    let cancelled = admin.post("orders/cancel", #"{"account":"alice"}"#, as: ann)
    #expect(field(cancelled, "cancelled") == "2", "\(cancelled.text)")
    #expect(field(admin.get("orders?account=alice", as: ann), "orders", "0") == nil)
    let again = admin.post("orders/cancel", #"{"account":"alice","symbol":"BTCUSDT"}"#, as: ann)
    #expect(field(again, "cancelled") == "0")
  }

  @Test func `detects tampering with an exported audit log`() throws {
    _ = try admin.addOperator("ann", "admin")
    _ = admin.post("people/ann/watch", #"{"watched":true}"#)
    let lines = admin.get("audit").body.split(separator: UInt8(ascii: "\n")).map(Array.init)
    #expect(lines.count >= 4)
    func check(_ lines: [[UInt8]]) throws(AuditCheck.Fault) -> AuditCheck {
      var check = AuditCheck()
      for line in lines { try check.take(line) }
      return check
    }
    let whole = try check(lines)
    #expect(whole.last?.hash == field(admin.get("status"), "trail", "hash"))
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

  @Test func `a service has a token and one role`() throws {
    let made = admin.post("services", #"{"name":"hot-1","role":"custody"}"#)
    let token = try #require(field(made, "token"), "\(made.text)")
    #expect(admin.get("withdrawals", as: token).status == 200)
    #expect(admin.get("people", as: token).status == 403)
    #expect(admin.post("deposits", deposit, as: token).status == 403)
    #expect(admin.post("people/hot-1/close").status == 200)
    #expect(admin.get("withdrawals", as: token).status == 401)
  }

  @Test func `a truncated audit log can be verified from its first remaining record`() throws {
    _ = admin.post("policy", #"{"auditDays":30}"#)
    for _ in 0..<32 {
      admin.venue.time += 86_400_000_000
      #expect(admin.post("symbols/BTCUSDT/status", #"{"status":"TRADING"}"#).status == 200)
    }
    let lines = admin.get("audit").body.split(separator: UInt8(ascii: "\n")).map(Array.init)
    let records = try lines.map { line throws in
      let json = try JSONValue.parse(line)
      let body = try #require(json["record"]?.text.flatMap { Base64.decode($0.utf8) })
      let hash = try #require(json["hash"]?.text.flatMap { Hex.decode($0.utf8) })
      return try AuditCodec.decode(body + hash)
    }
    #expect(records[0].number > 1 && records.contains { $0.note.action == "trail.cut" })
    #expect(admin.get("audit?after=0").body == admin.get("audit").body)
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
