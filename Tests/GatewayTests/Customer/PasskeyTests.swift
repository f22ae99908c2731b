// PasskeyTests: registering and using passkeys through the customer API and the admin API.
//
// Not here: the replicated rules (EngineTests), real authenticators and other key types (Tests/Cluster, Tests/Web).

import Schema
import Testing
import Wire

@testable import Gateway

@Suite struct PasskeyTests {
  private static let name = "ada@example.com"
  private static let password = #"{"password":"\#(CustomerFixture.password)"}"#
  private static let login = #"{"name":"\#(name)","password":"\#(CustomerFixture.password)"}"#

  private let customers: CustomerFixture
  private let ada: TestBrowser
  private let passkey = TestPasskey()
  private let added: Response

  init() throws {
    customers = try CustomerFixture()
    ada = try customers.customer(Self.name)
    let options = customers.send("POST", "passkeys/start", Self.password, by: ada)
    added = customers.send("POST", "passkeys", passkey.registration(options), by: ada)
    try #require(added.status == 200, "\(added.text)")
  }

  /// Sends a request, and repeats it with the signed challenge.
  private func signed(
    _ method: String, _ path: String, _ body: String, by browser: TestBrowser? = nil
  ) -> Response {
    let answer = passkey.answer(customers.send(method, path, body, by: browser ?? ada))
    return customers.send(method, path, body, by: browser ?? ada, passkey: answer)
  }

  @Test func `the first passkey is a second factor with recovery codes, and holds no withdrawal`()
    throws
  {
    let me = customers.send("GET", "me", by: ada)
    #expect(
      ["factor", "authenticator", "passkeys", "heldUntil"].map { field(me, $0) } == [
        "true", "false", "1", "0",
      ])
    #expect(signed("POST", "login", Self.login, by: TestBrowser()).status == 200)
    let code = try #require(field(added, "recoveryCodes", "0"))
    #expect(customers.login(Self.name, code: code, by: TestBrowser()).status == 200)
    #expect(customers.login(Self.name, code: "000000", by: TestBrowser()).code == "wrong")
  }

  @Test func `a wrong password gets no challenge`() {
    let response = customers.login(Self.name, "not the password", by: TestBrowser())
    #expect(response.code == "wrong" && response.json["passkey"] == nil)
  }

  @Test func `a response authorises one request, once, in one session, for five minutes`() {
    let (body, other) = (#"{"label":"a"}"#, TestBrowser())
    #expect(signed("POST", "login", Self.login, by: other).status == 200)
    let answer = passkey.answer(customers.send("POST", "keys", body, by: ada))
    #expect(
      customers.send("POST", "keys", #"{"label":"b"}"#, by: ada, passkey: answer).code == "passkey")
    #expect(customers.send("POST", "keys", body, by: other, passkey: answer).code == "passkey")
    #expect(
      customers.send("POST", "login", Self.login, by: other, passkey: answer).code == "passkey")
    #expect(customers.send("POST", "keys", body, by: ada, passkey: answer).status == 200)
    #expect(
      field(customers.send("POST", "keys", body, by: ada, passkey: answer), "error")
        == PasskeyError.used.details.text)
    let late = passkey.answer(customers.send("POST", "keys", body, by: ada))
    customers.advance(301)
    #expect(
      field(customers.send("POST", "keys", body, by: ada, passkey: late), "error")
        == PasskeyError.expired.details.text)
  }

  @Test(arguments: [
    "https://localhost.evil.example", "https://evillocalhost", "http://127.0.0.1:8081", "null",
    "http://localhost:8081/",
  ])
  func `a response from another origin is rejected`(origin: String) {
    passkey.origin = origin
    #expect(field(signed("POST", "keys", "{}"), "error") == PasskeyError.otherSite.details.text)
  }

  @Test func `a response needs the right party, type, key and user presence`() {
    passkey.party = "example.com"
    #expect(signed("POST", "keys", "{}").code == "passkey")
    (passkey.party, passkey.flags) = ("localhost", 0x04)
    #expect(signed("POST", "keys", "{}").code == "passkey")
    passkey.flags = 0x05
    let creation = passkey.answer(customers.send("POST", "keys", "{}", by: ada), type: "create")
    #expect(customers.send("POST", "keys", "{}", by: ada, passkey: creation).code == "passkey")
    passkey.key = SigningKey()
    #expect(signed("POST", "keys", "{}").code == "wrong")
  }

  @Test func `a counter must increase once it is used`() {
    let counts: [UInt8] = [0, 5, 5, 0, 6]
    let statuses = counts.map { count in
      passkey.signCount = count
      return signed("POST", "keys", "{}").status
    }
    #expect(statuses == [200, 200, 400, 400, 200])
  }

  @Test func `another passkey needs the password and a factor, and its challenge works once`()
    throws
  {
    #expect(signed("POST", "passkeys/start", #"{"password":"not the password"}"#).code == "wrong")
    let (options, second, other) = (
      signed("POST", "passkeys/start", Self.password), TestPasskey(), TestBrowser()
    )
    #expect(field(options, "excludeCredentials", "0", "id") == Base64URL.encode(passkey.id))
    #expect(signed("POST", "login", Self.login, by: other).status == 200)
    #expect(
      customers.send("POST", "passkeys", second.registration(options), by: other).code == "passkey")
    #expect(
      customers.send("POST", "passkeys", passkey.registration(options), by: ada).code == "passkey")
    let response = customers.send(
      "POST", "passkeys", second.registration(options, name: "Schlüssel"), by: ada)
    #expect(response.status == 200 && response.json["recoveryCodes"] == nil)
    #expect(
      customers.send("POST", "passkeys", TestPasskey().registration(options), by: ada).code
        == "passkey")
    #expect(
      field(customers.send("GET", "passkeys", by: ada), "passkeys", "1", "name") == "Schlüssel")
    #expect(customers.send("GET", "me", by: other).code == "login")
    #expect(try customers.user(Self.name).heldUntil > customers.venue.time)
  }

  @Test func `the last factor can be removed only if the policy allows it`() throws {
    let path = "passkeys/" + (try #require(field(added, "number")))
    var policy = UserPolicy.standard
    policy.requiresFactor = true
    try customers.venue.administer(.users(.setPolicy(policy)))
    #expect(customers.send("DELETE", path, Self.password, by: ada).code == "forbidden")
    try customers.venue.administer(.users(.setPolicy(.standard)))
    #expect(signed("DELETE", path, Self.password).status == 200)
    let me = customers.send("GET", "me", by: ada)
    #expect(field(me, "factor") == "false" && field(me, "codesLeft") == "0")
    #expect(customers.login(Self.name, by: TestBrowser()).status == 200)
  }

  @Test func `a password reset by link needs the passkey`() throws {
    let body =
      #"{"token":"\#(try customers.token(.password, Self.name))","password":"eleven geese fly south"}"#
    #expect(signed("POST", "recover/confirm", body, by: TestBrowser()).status == 200)
    #expect(customers.login(Self.name, "eleven geese fly south", by: ada).json["passkey"] != nil)
  }

  @Test func `only a known device learns that a lock ended its session`() throws {
    let lock = SetUser(user: try customers.user(Self.name).id, change: .state(.locked))
    try customers.venue.administer(.users(.setUser(lock)))
    #expect(field(customers.send("GET", "me", by: ada), "locked") == "true")
    ada.cookies["castle-device"] = try customers.customer("bob@example.com").cookies[
      "castle-device"]
    let response = customers.send("GET", "me", by: ada)
    #expect(response.code == "login" && response.json["locked"] == nil)
  }

  @Test func `an operator proves several actions within one time step, and keeps the code`() throws
  {
    let admin = try AdminFixture()
    let (ann, passkey) = (try admin.addOperator("ann", "admin"), TestPasskey())
    let password = #"{"password":"\#(AdminFixture.password)"}"#
    #expect(admin.post("passkeys/start", password).status == 403)
    #expect(
      admin.post("passkeys/start", #"{"password":"x"}"#, as: ann, code: try admin.code(of: "ann"))
        .code == "wrong")
    let options = admin.post("passkeys/start", password, as: ann, code: try admin.code(of: "ann"))
    let number = try #require(
      field(admin.post("passkeys", passkey.registration(options), as: ann), "number"))
    for name in ["one", "two", "three"] {
      let body = #"{"name":"\#(name)"}"#
      let answer = passkey.answer(admin.post("accounts", body, as: ann))
      #expect(
        admin.send("POST", "accounts", #"{"name":"other"}"#, as: ann, passkey: answer).code
          == "passkey")
      #expect(admin.send("POST", "accounts", body, as: ann, passkey: answer).status == 200)
    }
    #expect(
      admin.post("accounts", #"{"name":"four"}"#, as: ann, code: try admin.code(of: "ann")).status
        == 200)
    let answer = passkey.answer(admin.post("passkeys/\(number)/remove", password, as: ann))
    #expect(
      admin.send("POST", "passkeys/\(number)/remove", password, as: ann, passkey: answer).status
        == 200)
    let plain = admin.post("accounts", #"{"name":"five"}"#, as: ann)
    #expect(plain.code == "code" && plain.json["passkey"] == nil)
  }

  @Test func `CBOR values decode, and forbidden encodings do not`() throws {
    let value = try CBOR(#require(Hex.decode("a20138636161824102f5".utf8)))
    #expect(
      value == .map([.integer(1): .integer(-100), .text("a"): .array([.bytes([2]), .simple])]))
    let wrong = [
      "", "0000", "5f4100ff", "c100", "a201000100", "1bffffffffffffffff", "5bffffffffffffffff",
      "9affffffff", "61ff",
      "1c", String(repeating: "81", count: 10_000) + "00",
    ]
    for text in wrong {
      let bytes = try #require(Hex.decode(text.utf8))
      #expect(throws: WireError.self, "\(text.prefix(20))") { try CBOR(bytes) }
    }
  }
}
