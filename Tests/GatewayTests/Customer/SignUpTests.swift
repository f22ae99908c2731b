// SignUpTests: sign-up, password reset and email changes through emailed links, and what a third
// party can learn or gain by requesting them.
//
// Not here: the mail server (Tests/Cluster/test_mail.py).

import Schema
import Testing
import Wire

@testable import Gateway

struct SignUpTests {
  let customers: CustomerFixture

  init() throws { customers = try CustomerFixture(mails: true) }

  private func call(_ path: String, _ name: String) -> Response {
    customers.send("POST", path, #"{"name":"\#(name)"}"#, by: TestBrowser())
  }

  private func confirm(
    _ path: String, _ token: String, _ password: String = CustomerFixture.password,
    code: String? = nil, by browser: TestBrowser = TestBrowser()
  ) -> Response {
    let code = code.map { #","code":"\#($0)""# } ?? ""
    return customers.send(
      "POST", "\(path)/confirm", #"{"token":"\#(token)","password":"\#(password)"\#(code)}"#,
      by: browser)
  }

  @Test func `an emailed link opens an account only once`() throws {
    #expect(call("signup", "ada@example.com").status == 503)
    try customers.open(.open)
    #expect(call("signup", " Ada@Example.com ").status == 202)
    let token = try customers.mailed("ada@example.com", "signup")
    let browser = TestBrowser()
    #expect(confirm("signup", token, "short", by: browser).code == "input")
    #expect(confirm("signup", token, by: browser).status == 200)
    let user = try customers.user("ada@example.com")
    #expect(user.state == .active && user.level == 1)
    #expect(customers.send("GET", "me", by: browser).json["login"]?.text == "ada@example.com")
    #expect(confirm("signup", token).code == "link")
    #expect(confirm("recover", token).code == "link")
  }

  private static let forms = ["\u{1EC7}", "e\u{323}\u{302}", "\u{EA}\u{323}"].map {
    "seven tall ships in Vi\($0)t Nam"
  }

  @Test(arguments: forms.indices)
  func `a password works in each of its Unicode forms`(chosen: Int) throws {
    let token = try customers.invite("ada@example.com")
    #expect(confirm("signup", token, Self.forms[chosen]).status == 200)
    for form in Self.forms {
      #expect(customers.login("ada@example.com", form, by: TestBrowser()).status == 200)
    }
    #expect(
      customers.login("ada@example.com", "seven tall ships in Viet Nam", by: TestBrowser()).code
        == "wrong")
  }

  @Test func `an email address works in each of its Unicode forms`() throws {
    #expect(confirm("signup", try customers.invite("j\u{FC}rgen@example.com")).status == 200)
    #expect(customers.login("ju\u{308}rgen@example.com", by: TestBrowser()).status == 200)
  }

  private func close(_ name: String) throws -> UserID {
    let id = try customers.user(name).id
    try customers.venue.administer(.users(.setUser(SetUser(user: id, change: .state(.closed)))))
    customers.advance(3_600)
    return id
  }

  @Test func `a closed customer signs up again with a new link, up to a limit`() throws {
    try customers.open(.open)
    _ = try customers.invite("ada@example.com")
    var closed = [try close("ada@example.com")]
    while closed.count < 20 {
      #expect(call("signup", "ada@example.com").status == 202)
      let token = try customers.mailed("ada@example.com", "signup")
      #expect(confirm("signup", token).status == 200)
      #expect(customers.login("ada@example.com", by: TestBrowser()).status == 200)
      closed.append(try close("ada@example.com"))
      #expect(confirm("signup", token).code == "link")
    }
    #expect(Set(closed).count == 20)
    #expect(closed.allSatisfy { customers.directory.user($0)?.state == .closed })
    #expect(call("signup", "ada@example.com").status == 202)
    #expect(customers.venue.mails.last?.text.contains("#signup=") == false)
  }

  @Test func `a sign-up waits if operator approval is required`() throws {
    try customers.open(.approval)
    _ = call("signup", "ada@example.com")
    let token = try customers.mailed("ada@example.com", "signup")
    #expect(confirm("signup", token).status == 200)
    #expect(try customers.user("ada@example.com").state == .pending)
    // A link issued before sign-up was closed no longer works.
    _ = call("signup", "bob@example.com")
    let late = try customers.mailed("bob@example.com", "signup")
    try customers.open(.off)
    #expect(confirm("signup", late).code == "unavailable")
  }

  @Test func `a lagging node applies the current sign-up policy`() throws {
    try customers.open(.open)
    let lagging = try customers.venue.frozenCatalog()
    _ = call("signup", "ada@example.com")
    let token = try customers.mailed("ada@example.com", "signup")
    let body = #"{"token":"\#(token)","password":"\#(CustomerFixture.password)"}"#
    func confirm() -> Response {
      customers.send("POST", "signup/confirm", body, by: TestBrowser(), catalog: lagging)
    }
    try customers.open(.off)
    #expect(confirm().code == "unavailable")
    try customers.open(.approval)
    #expect(confirm().status == 200)
    #expect(try customers.user("ada@example.com").state == .pending)
  }

  @Test func `neither responses nor their steps reveal whether a name exists`() throws {
    try customers.open(.open)
    _ = try customers.customer("ada@example.com")
    for path in ["signup", "recover"] {
      let responses = ["ada@example.com", "nobody@example.com"].map { name in
        customers.venue.steps = []
        let response = call(path, name)
        return (response.status, response.text, customers.venue.steps.filter { $0 != "mail" })
      }
      #expect(responses[0] == responses[1])
      #expect(responses[0].0 == 202)
    }
    // The owner is notified, and no link for a second account is sent.
    #expect(
      customers.venue.mails.map(\.to) == [
        "ada@example.com", "nobody@example.com", "ada@example.com",
      ])
    #expect(!customers.venue.mails[0].text.contains("#signup"))
  }

  @Test func `a name gets three emails an hour, and no user is stored before confirmation`() throws
  {
    try customers.open(.open)
    let users = customers.directory.users(after: nil, limit: 10).count
    for _ in 0..<4 { #expect(call("signup", "ada@example.com").status == 202) }
    #expect(call("recover", "ada@example.com").status == 202)
    #expect(customers.venue.mails.count == 3)
    customers.advance(3_599)
    _ = call("signup", "ada@example.com")
    #expect(customers.venue.mails.count == 3)
    customers.advance(1)
    _ = call("signup", "ada@example.com")
    #expect(customers.venue.mails.count == 4)
    for number in 0..<100 { _ = call("signup", "flood\(number)@example.com") }
    #expect(customers.directory.users(after: nil, limit: 10).count == users)
  }

  @Test func `a password reset also requires the second factor`() throws {
    let browser = try customers.customer("ada@example.com")
    let (factor, _) = try customers.addFactor(browser)
    #expect(call("recover", "ada@example.com").status == 202)
    let token = try customers.mailed("ada@example.com", "password")
    let new = "another horse, 9 batteries"
    #expect(confirm("recover", token, new).code == "code")
    #expect(confirm("recover", token, new, code: "000000").code == "wrong")
    #expect(customers.login("ada@example.com", new, by: TestBrowser()).code == "wrong")
    let code = factor.code(at: customers.venue.time)
    #expect(confirm("recover", token, new, code: code).status == 200)
    #expect(try customers.user("ada@example.com").heldUntil > customers.venue.time)
    #expect(confirm("recover", token, new, code: code).code == "link")
  }

  @Test func `a link issued to an operator is delayed by a day, and the user is notified`()
    throws
  {
    let browser = try customers.customer("ada@example.com")
    let token = try customers.token(.laterPassword, "ada@example.com")
    let new = "another horse, 9 batteries"
    customers.advance(86_398)
    let early = confirm("recover", token, new)
    #expect(early.code == "input" && early.text.contains("can be used from"), "\(early.text)")
    // Changing the password invalidates any other link that is still waiting.
    let other = try customers.token(.laterPassword, "ada@example.com")
    customers.advance(2)
    #expect(confirm("recover", token, new).status == 200)
    customers.advance(86_400)
    #expect(confirm("recover", other, new).code == "link")
    #expect(customers.send("GET", "me", by: browser).code == "login")
  }

  @Test func `a new email address must be confirmed, and the old one is audited`() throws {
    let browser = try customers.customer("ada@example.com")
    let mails = customers.venue.mails.count
    func change(_ name: String, _ password: String = CustomerFixture.password) -> Response {
      customers.send(
        "POST", "email", #"{"name":"\#(name)","password":"\#(password)"}"#, by: browser)
    }
    #expect(change("ada@other.example", "a wrong password").code == "wrong")
    #expect(customers.venue.mails.count == mails)
    #expect(change("ada@other.example").status == 202)
    let token = try customers.mailed("ada@other.example", "email")
    #expect(try customers.user("ada@example.com").state == .active)
    let confirmed = customers.send("POST", "email/confirm", #"{"token":"\#(token)"}"#, by: browser)
    #expect(confirmed.status == 200, "\(confirmed.text)")
    let user = try customers.user("ada@other.example")
    #expect(user.heldUntil > customers.venue.time)
    #expect(customers.send("GET", "me", by: browser).code == "login")
    #expect(customers.login("ada@example.com", by: TestBrowser()).code == "wrong")
    #expect(customers.login("ada@other.example", by: TestBrowser()).status == 200)
    let model = customers.venue.model
    let record = try #require(
      try model.records(of: user.id, before: nil, limit: 10).first {
        $0.note.action == "person.name"
      })
    let seal = try #require(PersonalDataCipher(try model.secrets(of: user.id), customers.vault))
    #expect(seal.device(record.note.sealed).formerLogin == "ada@example.com")
  }

  @Test func `the recipient of a mistyped address cannot take over the account`() throws {
    let browser = try customers.customer("ada@example.com")
    let stranger = try customers.customer("eve@example.com")
    let body = #"{"name":"ada@exmaple.com","password":"\#(CustomerFixture.password)"}"#
    #expect(customers.send("POST", "email", body, by: browser).status == 202)
    let token = try customers.mailed("ada@exmaple.com", "email")
    func confirm(_ password: String?, by browser: TestBrowser) -> String? {
      let password = password.map { #","password":"\#($0)""# } ?? ""
      let body = #"{"token":"\#(token)"\#(password)}"#
      return customers.send("POST", "email/confirm", body, by: browser).code
    }
    #expect(confirm(nil, by: stranger) == "password")
    #expect(confirm("a guess at it, 7", by: stranger) == "wrong")
    // The owner of the mistyped address has no account, so no reset link is sent.
    let mails = customers.venue.mails.count
    #expect(call("recover", "ada@exmaple.com").status == 202)
    #expect(customers.venue.mails.count == mails)
    // The user opens the link on another device, without a session.
    #expect(confirm(CustomerFixture.password, by: TestBrowser()) == nil)
    #expect(customers.login("ada@exmaple.com", by: TestBrowser()).status == 200)
  }

  @Test func `without a mail server an address changes immediately, at most three times an hour`()
    throws
  {
    let customers = try CustomerFixture()
    _ = try customers.customer("bob@example.com")
    let browser = try customers.customer("ada@example.com")
    func change(_ name: String) -> Response {
      customers.send(
        "POST", "email", #"{"name":"\#(name)","password":"\#(CustomerFixture.password)"}"#,
        by: browser)
    }
    #expect(change("ada@other.example").status == 200)
    #expect(customers.login("ada@other.example", by: TestBrowser()).status == 200)
    #expect(change("bob@example.com").code == "taken")
    #expect(change("bob@example.com").code == "taken")
    #expect(change("free@example.com").code == "wait")
    let recover = customers.send("POST", "recover", #"{"name":"a@b.example"}"#, by: TestBrowser())
    #expect(recover.code == "unavailable")
    #expect(
      customers.send("GET", "venue", by: TestBrowser()).text
        == #"{"signUp":"off","mail":false,"openID":null,"passkeySite":"localhost","notice":null}"#)
  }

  @Test func `a notice is public until it expires`() throws {
    let now = customers.venue.time
    let notice = VenueNotice(
      text: "<b>Closed</b> on Sunday", begins: now + 60_000_000, ends: now + 120_000_000,
      stops: true)
    try customers.venue.administer(.users(.setNotice(notice)))
    let shown = customers.send("GET", "venue", by: TestBrowser()).json["notice"]
    #expect(shown?["text"]?.text == notice.text && shown?["begins"]?.integer == notice.begins)
    customers.advance(120)
    #expect(customers.send("GET", "venue", by: TestBrowser()).json["notice"] == .null)
  }
}
