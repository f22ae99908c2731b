// CustomerAccountTests: logins and user account management, end to end through the engine.

import Market
import Schema
import Testing
import Wire

@testable import BinanceAPI
@testable import CustomerAPI
@testable import Gateway

@Suite struct CustomerAccountTests {
  let customers: CustomerFixture

  init() throws { customers = try CustomerFixture() }

  @Test func `the REST API and the customer API share a prefix but no path`() {
    let api = RESTAPI()
    #expect(!api.hasRoute("/castle/v1/nothing"))
    for route in CustomerRoute.all {
      #expect(!api.hasRoute(HTTPRequest.castlePrefix + route.path), "\(route.path)")
    }
    for route in RouteTable.all where route.path.hasPrefix(HTTPRequest.castlePrefix) {
      #expect(api.hasRoute(route.path))
    }
  }

  // MARK: Logging in

  @Test func `an invited user sets a password, logs out and logs in again`() throws {
    let browser = try customers.customer("ada@example.com")
    #expect(customers.send("GET", "me", by: browser).json["login"]?.text == "ada@example.com")
    #expect(customers.send("POST", "logout", by: browser).status == 200)
    #expect(browser.cookies["castle"] == nil)
    #expect(customers.login(" Ada@Example.com ", by: browser).status == 200)
    #expect(customers.send("GET", "me", by: browser).json["state"]?.text == "active")
  }

  @Test func `a node that lags behind one change of credentials accepts the next`() throws {
    let browser = try customers.customer("ada@example.com")
    let lagging = try customers.venue.frozenCatalog()
    let passwords = [
      CustomerFixture.password, "a quiet harbour at dusk", "seven lanterns in a row",
    ]
    for (current, new) in zip(passwords, passwords.dropFirst()) {
      let body = #"{"current":"\#(current)","new":"\#(new)"}"#
      let response = customers.send("POST", "password", body, by: browser, catalog: lagging)
      #expect(response.status == 200, "\(response.text)")
    }
  }

  @Test func `a lagging node creates no key once a second factor is mandatory`() throws {
    let browser = try customers.customer("ada@example.com")
    let lagging = try customers.venue.frozenCatalog()
    var policy = UserPolicy.standard
    policy.requiresFactor = true
    try customers.venue.administer(.users(.setPolicy(policy)))
    let body = #"{"password":"\#(CustomerFixture.password)"}"#
    #expect(customers.send("POST", "keys", body, by: browser, catalog: lagging).code == "factor")
  }

  @Test func `an invitation works only once`() throws {
    let token = try customers.invite("ada@example.com")
    let body = #"{"token":"\#(token)","password":"\#(CustomerFixture.password)"}"#
    // Fetching the link before the recipient does, as a mail scanner might, changes nothing.
    #expect(customers.send("GET", "signup/confirm", by: TestBrowser()).code == "unknown")
    #expect(customers.send("POST", "signup/confirm", body, by: TestBrowser()).status == 200)
    let again = customers.send("POST", "signup/confirm", body, by: TestBrowser())
    #expect(again.status == 410 && again.code == "link")
  }

  @Test func `an unknown name takes the same steps and gets the same response`() throws {
    _ = try customers.customer("ada@example.com")
    _ = try customers.invite("invited@example.com")
    var responses: Set<String> = []
    var steps: Set<[String]> = []
    for name in ["ada@example.com", "invited@example.com", "nobody@example.com"] {
      customers.venue.steps = []
      let response = customers.login(name, "a wrong password 12", by: TestBrowser())
      responses.insert("\(response.status) \(response.text)")
      steps.insert(customers.venue.steps)
    }
    let text = #""error":"The name, password or code is incorrect.""#
    #expect(responses == [#"401 {"code":"wrong",\#(text),"key":"error.wrong","values":{}}"#])
    #expect(steps == [["submit", "readState", "passwordHash", "respond"]])
  }

  @Test func `five wrong passwords throttle a name, except in a known browser`() throws {
    let known = try customers.customer("ada@example.com")
    customers.send("POST", "logout", by: known)
    let stranger = TestBrowser()
    for _ in 0..<5 {
      #expect(customers.login("ada@example.com", "no", by: stranger).code == "wrong")
    }
    customers.venue.steps = []
    let waits = customers.login("ada@example.com", by: stranger)
    #expect(waits.status == 429 && waits.code == "wait" && (waits.retryAfter ?? 0) <= 60)
    #expect(!customers.venue.steps.contains("passwordHash"))
    #expect(customers.login("ada@example.com", by: known).status == 200)
    customers.advance(61)
    #expect(customers.login("ada@example.com", by: stranger).status == 200)
  }

  @Test func `an IP address gets ten password attempts a minute across all names`() throws {
    customers.loginAttempts = RateLimiter(settings: GatewaySettings(weightPerMinute: 10))
    let codes = (0..<12).map { number in
      customers.send(
        "POST", "login", #"{"name":"leaked\#(number)@example.com","password":"leaked \#(number)"}"#,
        by: TestBrowser(), isRetry: false
      ).code
    }
    #expect(codes == [String](repeating: "wrong", count: 10) + ["wait", "wait"])
  }

  @Test func `a correct password allows only five guesses at the code`() throws {
    _ = try customers.addFactor(try customers.customer("ada@example.com"))
    let thief = TestBrowser()
    let codes = (0..<7).map {
      customers.login("ada@example.com", code: "00000\($0)", by: thief).code
    }
    #expect(codes == [String](repeating: "wrong", count: 5) + ["wait", "wait"])
  }

  @Test func `a cookie from before the login never works`() throws {
    let victim = try customers.customer("ada@example.com")
    let thief = try customers.customer("mallory@example.com")
    let injector = try #require(thief.cookies["castle"])
    victim.cookies["castle"] = injector
    #expect(customers.login("ada@example.com", by: victim).status == 200)
    #expect(victim.cookies["castle"] != injector)
    // Logging in ends the session that the attacker planted.
    #expect(customers.send("GET", "me", by: thief).code == "login")
  }

  @Test func `logout, locking and a password change end sessions, and the change keeps its own`()
    throws
  {
    let first = try customers.customer("ada@example.com")
    let second = TestBrowser()
    #expect(customers.login("ada@example.com", by: second).status == 200)
    let change = customers.send(
      "POST", "password",
      #"{"current":"\#(CustomerFixture.password)","new":"another horse, 8 batteries"}"#, by: first)
    #expect(change.status == 200, "\(change.text)")
    #expect(customers.send("GET", "me", by: first).status == 200)
    #expect(customers.send("GET", "me", by: second).code == "login")
    #expect(customers.trade("GET", "/api/v3/account", by: second).status != 200)
    #expect(customers.login("ada@example.com", by: second).code == "wrong")
    let user = try customers.user("ada@example.com")
    try customers.venue.administer(
      .users(.setUser(SetUser(user: user.id, change: .state(.locked)))))
    #expect(customers.send("GET", "me", by: first).code == "login")
    #expect(
      customers.login("ada@example.com", "another horse, 8 batteries", by: second).code == "locked")
    #expect(customers.login("ada@example.com", "a wrong password", by: second).code == "wrong")
  }

  // MARK: Second factor

  @Test func `login requires the second factor, and each code works once`() throws {
    let browser = try customers.customer("ada@example.com")
    let (factor, codes) = try customers.addFactor(browser)
    let other = TestBrowser()
    let missing = customers.login("ada@example.com", by: other)
    #expect(missing.status == 401 && missing.code == "code")
    #expect(customers.login("ada@example.com", code: "000000", by: other).code == "wrong")
    let code = factor.code(at: customers.venue.time)
    #expect(
      customers.login("ada@example.com", code: "\(code.prefix(3)) \(code.suffix(3))", by: other)
        .status
        == 200)
    #expect(customers.login("ada@example.com", code: code, by: TestBrowser()).code == "used")
    #expect(
      customers.login("ada@example.com", code: codes[3].lowercased(), by: TestBrowser()).status
        == 200)
    #expect(customers.login("ada@example.com", code: codes[3], by: TestBrowser()).code == "used")
    #expect(customers.send("GET", "me", by: other).json["codesLeft"]?.integer == 7)
  }

  @Test func `sensitive changes require a code, and five wrong codes end the session`() throws {
    let browser = try customers.customer("ada@example.com")
    _ = try customers.addFactor(browser)
    let password = #""password":"\#(CustomerFixture.password)""#
    let requested = [
      ("POST", "keys", "{}"), ("POST", "keys", "{\(password)}"),
      ("DELETE", "factor", "{\(password)}"),
      ("POST", "factor", "{\(password)}"), ("POST", "factor/codes", "{\(password)}"),
      ("DELETE", "me", "{\(password)}"),
      (
        "POST", "password",
        #"{"current":"\#(CustomerFixture.password)","new":"something else, 12"}"#
      ),
    ]
    for (method, path, body) in requested {
      #expect(customers.send(method, path, body, by: browser).code == "code", "\(method) \(path)")
    }
    for _ in 0..<5 {
      #expect(customers.send("POST", "keys", #"{"code":"000000"}"#, by: browser).code == "wrong")
    }
    #expect(customers.send("GET", "me", by: browser).code == "login")
  }

  @Test func `correct passwords of rejected requests neither end a session nor excuse wrong ones`()
    throws
  {
    let ada = try customers.customer("ada@example.com")
    func createKey(_ password: String) -> Response {
      customers.advance(10)
      return customers.send("POST", "keys", #"{"password":"\#(password)"}"#, by: ada)
    }
    for _ in 0..<10 { #expect(createKey(CustomerFixture.password).status == 200) }
    for _ in 0..<4 {
      #expect(createKey("wrong").code == "wrong")
      for _ in 0..<6 { #expect(createKey(CustomerFixture.password).code == "full") }
    }
    #expect(createKey("wrong").code == "wrong")
    #expect(customers.send("GET", "me", by: ada).status == 401)
  }

  @Test func `a password reset link also requires a code`() throws {
    let browser = try customers.customer("ada@example.com")
    let (factor, _) = try customers.addFactor(browser)
    let token = try customers.token(.password, "ada@example.com")
    func choose(_ code: String) -> Response {
      customers.send(
        "POST", "recover/confirm",
        #"{"token":"\#(token)","password":"a new horse, 9 batteries"\#(code)}"#, by: TestBrowser())
    }
    #expect(choose("").code == "code")
    #expect(choose(#","code":"000000""#).code == "wrong")
    #expect(choose(#","code":"\#(factor.code(at: customers.venue.time))""#).status == 200)
    #expect(customers.send("GET", "me", by: browser).code == "login")
    #expect(try customers.user("ada@example.com").heldUntil > customers.venue.time)
  }

  @Test func `a code cannot be used for both a login and a password change`() throws {
    let browser = try customers.customer("ada@example.com")
    let (factor, codes) = try customers.addFactor(browser)
    let code = factor.code(at: customers.venue.time)
    for code in [code, codes[2]] {
      #expect(customers.login("ada@example.com", code: code, by: TestBrowser()).status == 200)
    }
    let token = try customers.token(.password, "ada@example.com")
    let new = "a new horse, 9 batteries"
    func choose(_ code: String) -> Response {
      customers.send(
        "POST", "recover/confirm", #"{"token":"\#(token)","password":"\#(new)","code":"\#(code)"}"#,
        by: TestBrowser())
    }
    #expect(choose(code).code == "used")
    #expect(choose(codes[2]).code == "used")
    customers.advance(30)
    let next = factor.code(at: customers.venue.time)
    #expect(choose(next).text == "{}")
    #expect(customers.login("ada@example.com", new, code: next, by: TestBrowser()).code == "used")
    customers.advance(30)
    let last = factor.code(at: customers.venue.time)
    #expect(customers.login("ada@example.com", new, code: last, by: TestBrowser()).status == 200)
  }

  @Test func `a password change does not restore an expired lost factor`() throws {
    let browser = try customers.customer("ada@example.com")
    _ = try customers.addFactor(browser)
    let user = try customers.user("ada@example.com")
    try customers.venue.administer(
      .users(.setUser(SetUser(user: user.id, change: .factorEnds(true)))))
    #expect(customers.login("ada@example.com", by: browser).code == "code")
    customers.advance(86_401)
    #expect(customers.login("ada@example.com", by: browser).status == 200)
    let new = "another horse, 8 batteries"
    let ended = try customers.user("ada@example.com")
    let secrets = try #require(try customers.venue.model.secrets(of: ended.id))
    #expect(!secrets.factor.isEmpty)
    let sent = secrets.with(.placeholder, of: ended, at: customers.venue.time)
    #expect(sent.factor.isEmpty && sent.codes.isEmpty && sent.key == secrets.key)
    let change = customers.send(
      "POST", "password", #"{"current":"\#(CustomerFixture.password)","new":"\#(new)"}"#,
      by: browser)
    #expect(change.status == 200, "\(change.text)")
    #expect(customers.login("ada@example.com", new, by: TestBrowser()).status == 200)
  }

  @Test func `if a second factor is mandatory, users without one cannot trade or create keys`()
    throws
  {
    let alice = try #require(customers.directory.account(named: "alice")).id
    let browser = try customers.customer("alice@example.com", .account(alice))
    var policy = UserPolicy.standard
    policy.requiresFactor = true
    try customers.venue.administer(.users(.setPolicy(policy)))
    let order = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.01&price=20000"
    #expect(customers.trade("POST", "/api/v3/order", order, by: browser).status != 200)
    #expect(customers.trade("GET", "/api/v3/openOrders", by: browser).status == 200)
    let password = #"{"password":"\#(CustomerFixture.password)"}"#
    #expect(customers.send("POST", "keys", password, by: browser).code == "factor")
    _ = try customers.addFactor(browser)
    #expect(customers.trade("POST", "/api/v3/order", order, by: browser).status == 200)
    #expect(customers.send("DELETE", "factor", password, by: browser).code == "forbidden")
  }

  @Test func `stored rows contain no personal data in plain text`() throws {
    let browser = try customers.customer("planted-name@example.com")
    let (_, codes) = try customers.addFactor(browser)
    let profile = #"{"name":"BugInjector Person","phishingWord":"planted word"}"#
    #expect(customers.send("PUT", "profile", profile, by: browser).status == 200)
    let injector =
      ["planted", "Planted Person", CustomerFixture.password, browser.address, "Test/1"] + codes
    var (rows, found) = (0, Set<String>())
    try customers.venue.model.rows.scan(from: [], upTo: [0xFF], reverse: false) { key, value in
      let text = String(decoding: key + value, as: UTF8.self)
      rows += 1
      found.formUnion(injector.filter(text.contains))
      // Finding a non-secret value shows that the search would find a secret.
      if text.contains("alice") { found.insert("alice") }
      return true
    }
    #expect(rows > 20 && found == ["alice"], "\(found)")
  }

  // MARK: Statements

  @Test func `a long statement is complete and is charged its weight`() throws {
    let browser = try customers.customer("ada@example.com")
    let account = try customers.user("ada@example.com").account
    let asset = try #require(customers.venue.model.catalog.asset(named: "BTC")).id
    for number in 0..<6_000 {
      customers.venue.time += 1
      let funds = ManualMovement(account: account, asset: asset, amount: 1, id: "many-\(number)")
      try customers.venue.administer(.deposit(funds))
    }
    customers.advance(1)
    let first = customers.send("GET", "statement", by: browser)
    let next = try #require(first.headers.first { $0.0 == "X-Castle-Next" }?.1, "\(first.status)")
    let second = customers.send("GET", "statement", query: next, by: browser)
    #expect(!second.headers.contains { $0.0 == "X-Castle-Next" })
    let lines = (first.text + second.text).split(separator: "\r\n")
    #expect(lines.count { $0.contains(",deposit,") } == 6_000)
    #expect(lines.last?.contains(",closing,BTC,,0.00006000,") == true, "\(lines.last ?? "")")
    #expect(
      customers.send("GET", "statement", query: "from=5&to=9&after=9", by: browser).code == "input")
    customers.limiter = RateLimiter(settings: GatewaySettings(weightPerMinute: 150))
    let statuses = (0..<2).map { _ in
      customers.send("GET", "statement", by: browser, isRetry: false).status
    }
    #expect(statuses == [200, 429])
  }

  // MARK: API keys

  @Test func `a customer creates a key, trades with it and revokes it`() throws {
    let browser = try customers.customer("ada@example.com")
    let made = customers.send(
      "POST", "keys", #"{"label":" bot ","password":"\#(CustomerFixture.password)"}"#, by: browser)
    let key = try #require(made.json["apiKey"]?.text, "\(made.text)")
    #expect(made.json["secretKey"]?.text?.count == 64)
    let listed = try #require(customers.send("GET", "keys", by: browser).json["keys"]?.elements)
    #expect(listed.map { $0["label"]?.text } == ["bot"])
    // A key without an IP restriction expires after 30 days.
    let info = try #require(customers.directory.key(named: key))
    #expect(info.terms.end == customers.venue.time + 30 * 86_400_000_000)
    let bound = customers.send(
      "POST", "keys", #"{"permissions":["withdraw"],"password":"\#(CustomerFixture.password)"}"#,
      by: browser)
    #expect(bound.status == 400)
    #expect(customers.send("DELETE", "keys/\(RESTFixture.apiKey)", by: browser).code == "unknown")
    #expect(customers.send("DELETE", "keys/\(key)", by: browser).status == 200)
    #expect(customers.directory.key(named: key)?.revoked == true)
  }

  // MARK: Trading with the cookie

  @Test func `the session cookie replaces key, timestamp and signature`() throws {
    let alice = try #require(customers.directory.account(named: "alice")).id
    let browser = try customers.customer("alice@example.com", .account(alice))
    let order = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.01&price=20000"
    #expect(customers.trade("POST", "/api/v3/order", order, by: browser).status == 200)
    let open = customers.trade("GET", "/api/v3/openOrders", by: browser)
    #expect(open.json.elements?.count == 1, "\(open.text)")
    // Requests are deduplicated only if the page gives them an id.
    for _ in 0..<2 {
      #expect(customers.trade("POST", "/api/v3/order", order, by: browser).status == 200)
    }
    #expect(customers.trade("GET", "/api/v3/openOrders", by: browser).json.elements?.count == 3)
    for change: (inout BrowserHeaders) -> Void in [
      { $0.csrf = nil }, { $0.csrf = "none" }, { $0.origin = "https://evil.example" },
      { $0.fetchSite = "cross-site" },
    ] {
      #expect(customers.trade("POST", "/api/v3/order", order, by: browser, change).status == 403)
    }
    #expect(customers.trade("GET", "/api/v3/openOrders", by: TestBrowser()).status != 200)
    customers.advance(3601)
    #expect(customers.trade("GET", "/api/v3/openOrders", by: browser).status != 200)
  }

  @Test func `a session id without its secret cannot subscribe to user data`() throws {
    let browser = try customers.customer("ada@example.com")
    let cookie = try #require(browser.cookies["castle"])
    let token = try #require(SessionToken(cookie))
    let forged = try #require(SessionToken(String(cookie.dropLast(4)) + "AAAA"))
    #expect(forged.session == token.session)
    #expect(customers.directory.credential(of: .user(token)) != nil)
    #expect(customers.directory.credential(of: .user(forged)) == nil)
    let name = "session \(token.session.openingRecord)"
    #expect(customers.directory.credential(of: .key(name)) == nil)
  }

  @Test func `using a session extends it`() throws {
    let browser = try customers.customer("ada@example.com")
    for _ in 0..<5 {
      customers.advance(3000)
      #expect(customers.send("GET", "me", by: browser).status == 200)
    }
    customers.advance(3601)
    #expect(customers.send("GET", "me", by: browser).code == "login")
  }

  @Test func `the activity list shows a user's actions and their origin`() throws {
    let browser = try customers.customer("ada@example.com")
    customers.send("PUT", "profile", #"{"name":"Ada"}"#, by: browser)
    let records = try #require(
      customers.send("GET", "activity", by: browser).json["records"]?.elements)
    let actions = records.compactMap { $0["action"]?.text }
    #expect(actions.prefix(2) == ["person.profile", "session.open"], "\(actions)")
    #expect(records[1]["address"]?.text == "203.0.113.7")
    let sessions = try #require(
      customers.send("GET", "sessions", by: browser).json["sessions"]?.elements)
    #expect(sessions.map { $0["program"]?.text } == ["Test/1"])
  }

  @Test func `a link freezes an account without a login`() throws {
    let browser = try customers.customer("ada@example.com")
    let token = try customers.token(.freeze, "ada@example.com")
    #expect(
      customers.send("POST", "freeze", #"{"token":"\#(token)"}"#, by: TestBrowser()).status == 200)
    #expect(try customers.user("ada@example.com").state == .locked)
    #expect(customers.send("GET", "me", by: browser).code == "login")
  }

  @Test func `a sign-up waits for approval and does not reveal existing names`() throws {
    _ = try customers.customer("ada@example.com")
    func signUp(_ name: String) -> Response {
      customers.send(
        "POST", "signup", #"{"name":"\#(name)","password":"\#(CustomerFixture.password)"}"#,
        by: TestBrowser())
    }
    #expect(signUp("bob@example.com").status == 503)
    var policy = UserPolicy.standard
    policy.signUp = .approval
    try customers.venue.administer(.users(.setPolicy(policy)))
    #expect(signUp("bob@example.com").text == signUp("ada@example.com").text)
    #expect(try customers.user("bob@example.com").state == .pending)
    #expect(signUp("no address").code == "input")
    let bob = TestBrowser()
    #expect(customers.login("bob@example.com", by: bob).status == 200)
    let order = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.01&price=20000"
    #expect(customers.trade("POST", "/api/v3/order", order, by: bob).status != 200)
  }
}
