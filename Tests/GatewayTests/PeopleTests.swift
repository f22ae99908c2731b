// PeopleTests: logins and user account management, end to end through the engine.

import Market
import Schema
import Testing
import Wire

@testable import BinanceAPI
@testable import CustomerAPI
@testable import Gateway

@Suite struct PeopleTests {
  let house: PeopleVenue

  init() throws { house = try PeopleVenue() }

  @Test func `what programs sign under the same prefix is not a person's`() {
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

  @Test func `who is invited chooses a password, logs out, and logs in as it is typed`() throws {
    let browser = try house.customer("ada@example.com")
    #expect(house.send("GET", "me", by: browser).json["login"]?.text == "ada@example.com")
    #expect(house.send("POST", "logout", by: browser).status == 200)
    #expect(browser.cookies["castle"] == nil)
    #expect(house.login(" Ada@Example.com ", by: browser).status == 200)
    #expect(house.send("GET", "me", by: browser).json["state"]?.text == "active")
  }

  @Test func `an invitation counts once`() throws {
    let token = try house.invite("ada@example.com")
    let body = #"{"token":"\#(token)","password":"\#(PeopleVenue.password)"}"#
    // Fetching the link before the recipient does, as a mail scanner might, changes nothing.
    #expect(house.send("GET", "signup/confirm", by: TestBrowser()).code == "unknown")
    #expect(house.send("POST", "signup/confirm", body, by: TestBrowser()).status == 200)
    let again = house.send("POST", "signup/confirm", body, by: TestBrowser())
    #expect(again.status == 410 && again.code == "link")
  }

  @Test func `a name that nobody has takes the same steps and gets the same answer`() throws {
    _ = try house.customer("ada@example.com")
    _ = try house.invite("invited@example.com")
    var answers: Set<String> = []
    var steps: Set<[String]> = []
    for name in ["ada@example.com", "invited@example.com", "nobody@example.com"] {
      house.venue.steps = []
      let answer = house.login(name, "a wrong password 12", by: TestBrowser())
      answers.insert("\(answer.status) \(answer.text)")
      steps.insert(house.venue.steps)
    }
    #expect(
      answers == ["401 {\"code\":\"wrong\",\"error\":\"The name, password or code is incorrect.\"}"]
    )
    #expect(steps == [["submit", "look", "hash", "respond"]])
  }

  @Test func `after five wrong passwords a name waits, and a known browser does not`() throws {
    let known = try house.customer("ada@example.com")
    house.send("POST", "logout", by: known)
    let stranger = TestBrowser()
    for _ in 0..<5 { #expect(house.login("ada@example.com", "no", by: stranger).code == "wrong") }
    house.venue.steps = []
    let waits = house.login("ada@example.com", by: stranger)
    #expect(waits.status == 429 && waits.code == "wait" && (waits.retryAfter ?? 0) <= 60)
    #expect(!house.venue.steps.contains("hash"))
    #expect(house.login("ada@example.com", by: known).status == 200)
    house.pass(61)
    #expect(house.login("ada@example.com", by: stranger).status == 200)
  }

  @Test func `an address tries ten passwords a minute, whatever the names`() throws {
    house.tries = RateLimiter(settings: GatewaySettings(weightPerMinute: 10))
    let codes = (0..<12).map { number in
      house.send(
        "POST", "login", #"{"name":"leaked\#(number)@example.com","password":"leaked \#(number)"}"#,
        by: TestBrowser(), isRetry: false
      ).code
    }
    #expect(codes == [String](repeating: "wrong", count: 10) + ["wait", "wait"])
  }

  @Test func `who knows the password has five guesses at the code`() throws {
    _ = try house.addFactor(try house.customer("ada@example.com"))
    let thief = TestBrowser()
    let codes = (0..<7).map { house.login("ada@example.com", code: "00000\($0)", by: thief).code }
    #expect(codes == [String](repeating: "wrong", count: 5) + ["wait", "wait"])
  }

  @Test func `a cookie from before the login never works`() throws {
    let victim = try house.customer("ada@example.com")
    let thief = try house.customer("mallory@example.com")
    let injector = try #require(thief.cookies["castle"])
    victim.cookies["castle"] = injector
    #expect(house.login("ada@example.com", by: victim).status == 200)
    #expect(victim.cookies["castle"] != injector)
    // Logging in ends the session that the attacker planted.
    #expect(house.send("GET", "me", by: thief).code == "login")
  }

  @Test func `logout, lock and another password end sessions, and the last spares its own`() throws
  {
    let first = try house.customer("ada@example.com")
    let second = TestBrowser()
    #expect(house.login("ada@example.com", by: second).status == 200)
    let change = house.send(
      "POST", "password",
      #"{"current":"\#(PeopleVenue.password)","new":"another horse, 8 batteries"}"#, by: first)
    #expect(change.status == 200, "\(change.text)")
    #expect(house.send("GET", "me", by: first).status == 200)
    #expect(house.send("GET", "me", by: second).code == "login")
    #expect(house.trade("GET", "/api/v3/account", by: second).status != 200)
    #expect(house.login("ada@example.com", by: second).code == "wrong")
    let person = try house.person("ada@example.com")
    try house.venue.administer(
      .people(.setPerson(SetPerson(person: person.id, change: .state(.locked)))))
    #expect(house.send("GET", "me", by: first).code == "login")
    #expect(
      house.login("ada@example.com", "another horse, 8 batteries", by: second).code == "locked")
    #expect(house.login("ada@example.com", "a wrong password", by: second).code == "wrong")
  }

  // MARK: Second factor

  @Test func `a second factor is asked for, and each code counts once`() throws {
    let browser = try house.customer("ada@example.com")
    let (factor, codes) = try house.addFactor(browser)
    let other = TestBrowser()
    let missing = house.login("ada@example.com", by: other)
    #expect(missing.status == 401 && missing.code == "code")
    #expect(house.login("ada@example.com", code: "000000", by: other).code == "wrong")
    let code = factor.code(at: house.venue.time)
    #expect(
      house.login("ada@example.com", code: "\(code.prefix(3)) \(code.suffix(3))", by: other).status
        == 200)
    #expect(house.login("ada@example.com", code: code, by: TestBrowser()).code == "used")
    #expect(
      house.login("ada@example.com", code: codes[3].lowercased(), by: TestBrowser()).status == 200)
    #expect(house.login("ada@example.com", code: codes[3], by: TestBrowser()).code == "used")
    #expect(house.send("GET", "me", by: other).json["codesLeft"]?.integer == 7)
  }

  @Test func `what is sensitive takes a code, and five wrong ones end the session`() throws {
    let browser = try house.customer("ada@example.com")
    _ = try house.addFactor(browser)
    let password = #""password":"\#(PeopleVenue.password)""#
    let asked = [
      ("POST", "keys", "{}"), ("POST", "keys", "{\(password)}"),
      ("DELETE", "factor", "{\(password)}"),
      ("POST", "factor", "{\(password)}"), ("POST", "factor/codes", "{\(password)}"),
      ("DELETE", "me", "{\(password)}"),
      ("POST", "password", #"{"current":"\#(PeopleVenue.password)","new":"something else, 12"}"#),
    ]
    for (method, path, body) in asked {
      #expect(house.send(method, path, body, by: browser).code == "code", "\(method) \(path)")
    }
    for _ in 0..<5 {
      #expect(house.send("POST", "keys", #"{"code":"000000"}"#, by: browser).code == "wrong")
    }
    #expect(house.send("GET", "me", by: browser).code == "login")
  }

  @Test func `a password link takes a code, too`() throws {
    let browser = try house.customer("ada@example.com")
    let (factor, _) = try house.addFactor(browser)
    let token = try house.token(.password, "ada@example.com")
    func choose(_ code: String) -> Response {
      house.send(
        "POST", "recover/confirm",
        #"{"token":"\#(token)","password":"a new horse, 9 batteries"\#(code)}"#, by: TestBrowser())
    }
    #expect(choose("").code == "code")
    #expect(choose(#","code":"000000""#).code == "wrong")
    #expect(choose(#","code":"\#(factor.code(at: house.venue.time))""#).status == 200)
    #expect(house.send("GET", "me", by: browser).code == "login")
    #expect(try house.person("ada@example.com").heldUntil > house.venue.time)
  }

  @Test func `a code that was used changes no password, and one that did logs nobody in`() throws {
    let browser = try house.customer("ada@example.com")
    let (factor, codes) = try house.addFactor(browser)
    let code = factor.code(at: house.venue.time)
    for code in [code, codes[2]] {
      #expect(house.login("ada@example.com", code: code, by: TestBrowser()).status == 200)
    }
    let token = try house.token(.password, "ada@example.com")
    let new = "a new horse, 9 batteries"
    func choose(_ code: String) -> Response {
      house.send(
        "POST", "recover/confirm", #"{"token":"\#(token)","password":"\#(new)","code":"\#(code)"}"#,
        by: TestBrowser())
    }
    #expect(choose(code).code == "used")
    #expect(choose(codes[2]).code == "used")
    house.pass(30)
    let next = factor.code(at: house.venue.time)
    #expect(choose(next).text == "{}")
    #expect(house.login("ada@example.com", new, code: next, by: TestBrowser()).code == "used")
    house.pass(30)
    let last = factor.code(at: house.venue.time)
    #expect(house.login("ada@example.com", new, code: last, by: TestBrowser()).status == 200)
  }

  @Test func `a lost factor that has ended does not come back with another password`() throws {
    let browser = try house.customer("ada@example.com")
    _ = try house.addFactor(browser)
    let person = try house.person("ada@example.com")
    try house.venue.administer(
      .people(.setPerson(SetPerson(person: person.id, change: .factorEnds(true)))))
    #expect(house.login("ada@example.com", by: browser).code == "code")
    house.pass(86_401)
    #expect(house.login("ada@example.com", by: browser).status == 200)
    let new = "another horse, 8 batteries"
    let ended = try house.person("ada@example.com")
    let secrets = try #require(try house.venue.model.secrets(of: ended.id))
    #expect(!secrets.factor.isEmpty)
    let sent = secrets.with(.nobody, of: ended, at: house.venue.time)
    #expect(sent.factor.isEmpty && sent.codes.isEmpty && sent.key == secrets.key)
    let change = house.send(
      "POST", "password", #"{"current":"\#(PeopleVenue.password)","new":"\#(new)"}"#, by: browser)
    #expect(change.status == 200, "\(change.text)")
    #expect(house.login("ada@example.com", new, by: TestBrowser()).status == 200)
  }

  @Test func `where everybody needs a second factor nobody trades or makes keys without`() throws {
    let alice = try #require(house.directory.account(named: "alice")).id
    let browser = try house.customer("alice@example.com", .account(alice))
    var policy = PeoplePolicy.standard
    policy.requiresFactor = true
    try house.venue.administer(.people(.setPolicy(policy)))
    let order = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.01&price=20000"
    #expect(house.trade("POST", "/api/v3/order", order, by: browser).status != 200)
    #expect(house.trade("GET", "/api/v3/openOrders", by: browser).status == 200)
    let password = #"{"password":"\#(PeopleVenue.password)"}"#
    #expect(house.send("POST", "keys", password, by: browser).code == "factor")
    _ = try house.addFactor(browser)
    #expect(house.trade("POST", "/api/v3/order", order, by: browser).status == 200)
    #expect(house.send("DELETE", "factor", password, by: browser).code == "forbidden")
  }

  @Test func `no row tells who somebody is`() throws {
    let browser = try house.customer("planted-name@example.com")
    let (_, codes) = try house.addFactor(browser)
    let profile = #"{"name":"BugInjector Person","phishingWord":"planted word"}"#
    #expect(house.send("PUT", "profile", profile, by: browser).status == 200)
    let injector =
      ["planted", "Planted Person", PeopleVenue.password, browser.address, "Test/1"] + codes
    var (rows, told) = (0, Set<String>())
    try house.venue.model.rows.scan(from: [], upTo: [0xFF], reverse: false) { key, value in
      let text = String(decoding: key + value, as: UTF8.self)
      rows += 1
      told.formUnion(injector.filter(text.contains))
      // Finding a non-secret value shows that the search would find a secret.
      if text.contains("alice") { told.insert("alice") }
      return true
    }
    #expect(rows > 20 && told == ["alice"], "\(told)")
  }

  // MARK: Statements

  @Test func `a statement is whole however long it is, and is paid for`() throws {
    let browser = try house.customer("ada@example.com")
    let account = try house.person("ada@example.com").account
    let asset = try #require(house.venue.model.catalog.asset(named: "BTC")).id
    for number in 0..<6_000 {
      house.venue.time += 1
      let funds = Funds(account: account, asset: asset, amount: 1, id: "many-\(number)")
      try house.venue.administer(.deposit(funds))
    }
    house.pass(1)
    let first = house.send("GET", "statement", by: browser)
    let next = try #require(first.headers.first { $0.0 == "X-Castle-Next" }?.1, "\(first.status)")
    let second = house.send("GET", "statement", query: next, by: browser)
    #expect(!second.headers.contains { $0.0 == "X-Castle-Next" })
    let lines = (first.text + second.text).split(separator: "\r\n")
    #expect(lines.count { $0.contains(",deposit,") } == 6_000)
    #expect(lines.last?.contains(",closing,BTC,,0.00006000,") == true, "\(lines.last ?? "")")
    #expect(
      house.send("GET", "statement", query: "from=5&to=9&after=9", by: browser).code == "input")
    house.limiter = RateLimiter(settings: GatewaySettings(weightPerMinute: 150))
    let statuses = (0..<2).map { _ in
      house.send("GET", "statement", by: browser, isRetry: false).status
    }
    #expect(statuses == [200, 429])
  }

  // MARK: Own keys

  @Test func `a customer makes a key, trades with it, and takes it back`() throws {
    let browser = try house.customer("ada@example.com")
    let made = house.send(
      "POST", "keys", #"{"label":" bot ","password":"\#(PeopleVenue.password)"}"#, by: browser)
    let key = try #require(made.json["apiKey"]?.text, "\(made.text)")
    #expect(made.json["secretKey"]?.text?.count == 64)
    let listed = try #require(house.send("GET", "keys", by: browser).json["keys"]?.elements)
    #expect(listed.map { $0["label"]?.text } == ["bot"])
    // A key without an IP restriction expires after 30 days.
    let info = try #require(house.directory.key(named: key))
    #expect(info.terms.end == house.venue.time + 30 * 86_400_000_000)
    let bound = house.send(
      "POST", "keys", #"{"permissions":["withdraw"],"password":"\#(PeopleVenue.password)"}"#,
      by: browser)
    #expect(bound.status == 400)
    #expect(house.send("DELETE", "keys/\(Edge.apiKey)", by: browser).code == "unknown")
    #expect(house.send("DELETE", "keys/\(key)", by: browser).status == 200)
    #expect(house.directory.key(named: key)?.revoked == true)
  }

  // MARK: Trading with the cookie

  @Test func `the cookie stands for key, time and signature`() throws {
    let alice = try #require(house.directory.account(named: "alice")).id
    let browser = try house.customer("alice@example.com", .account(alice))
    let order = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.01&price=20000"
    #expect(house.trade("POST", "/api/v3/order", order, by: browser).status == 200)
    let open = house.trade("GET", "/api/v3/openOrders", by: browser)
    #expect(open.json.elements?.count == 1, "\(open.text)")
    // Requests are deduplicated only if the page gives them an id.
    for _ in 0..<2 {
      #expect(house.trade("POST", "/api/v3/order", order, by: browser).status == 200)
    }
    #expect(house.trade("GET", "/api/v3/openOrders", by: browser).json.elements?.count == 3)
    for change: (inout BrowserHeaders) -> Void in [
      { $0.csrf = nil }, { $0.csrf = "none" }, { $0.origin = "https://evil.example" },
      { $0.fetchSite = "cross-site" },
    ] {
      #expect(house.trade("POST", "/api/v3/order", order, by: browser, change).status == 403)
    }
    #expect(house.trade("GET", "/api/v3/openOrders", by: TestBrowser()).status != 200)
    house.pass(3601)
    #expect(house.trade("GET", "/api/v3/openOrders", by: browser).status != 200)
  }

  @Test func `the number of a session alone lets nobody listen`() throws {
    let browser = try house.customer("ada@example.com")
    let cookie = try #require(browser.cookies["castle"])
    let token = try #require(SessionToken(cookie))
    let forged = try #require(SessionToken(String(cookie.dropLast(4)) + "AAAA"))
    #expect(forged.session == token.session)
    #expect(house.directory.credential(of: .person(token)) != nil)
    #expect(house.directory.credential(of: .person(forged)) == nil)
    let name = "session \(token.session.openingRecord)"
    #expect(house.directory.credential(of: .key(name)) == nil)
  }

  @Test func `a session that is used lives on`() throws {
    let browser = try house.customer("ada@example.com")
    for _ in 0..<5 {
      house.pass(3000)
      #expect(house.send("GET", "me", by: browser).status == 200)
    }
    house.pass(3601)
    #expect(house.send("GET", "me", by: browser).code == "login")
  }

  @Test func `what a person did stands in the list of events, with the place`() throws {
    let browser = try house.customer("ada@example.com")
    house.send("PUT", "profile", #"{"name":"Ada"}"#, by: browser)
    let records = try #require(house.send("GET", "activity", by: browser).json["records"]?.elements)
    let actions = records.compactMap { $0["action"]?.text }
    #expect(actions.prefix(2) == ["person.profile", "session.open"], "\(actions)")
    #expect(records[1]["address"]?.text == "203.0.113.7")
    let sessions = try #require(
      house.send("GET", "sessions", by: browser).json["sessions"]?.elements)
    #expect(sessions.map { $0["program"]?.text } == ["Test/1"])
  }

  @Test func `an account is frozen by a link, without a login`() throws {
    let browser = try house.customer("ada@example.com")
    let token = try house.token(.freeze, "ada@example.com")
    #expect(
      house.send("POST", "freeze", #"{"token":"\#(token)"}"#, by: TestBrowser()).status == 200)
    #expect(try house.person("ada@example.com").state == .locked)
    #expect(house.send("GET", "me", by: browser).code == "login")
  }

  @Test func `who signs up waits for an operator, and nobody learns whose a name is`() throws {
    _ = try house.customer("ada@example.com")
    func signUp(_ name: String) -> Response {
      house.send(
        "POST", "signup", #"{"name":"\#(name)","password":"\#(PeopleVenue.password)"}"#,
        by: TestBrowser())
    }
    #expect(signUp("bob@example.com").status == 503)
    var policy = PeoplePolicy.standard
    policy.signUp = .approval
    try house.venue.administer(.people(.setPolicy(policy)))
    #expect(signUp("bob@example.com").text == signUp("ada@example.com").text)
    #expect(try house.person("bob@example.com").state == .pending)
    #expect(signUp("no address").code == "input")
    let bob = TestBrowser()
    #expect(house.login("bob@example.com", by: bob).status == 200)
    let order = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.01&price=20000"
    #expect(house.trade("POST", "/api/v3/order", order, by: bob).status != 200)
  }
}
