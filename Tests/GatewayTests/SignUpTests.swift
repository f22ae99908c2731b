// SignUpTests: sign-up, password reset and email changes through emailed links, and what a third
// party can learn or gain by requesting them.
//
// Not here: the mail server (Tests/Cluster/test_mail.py).

import Schema
import Testing
import Wire

@testable import Gateway

struct SignUpTests {
  let house: PeopleVenue

  init() throws { house = try PeopleVenue(mails: true) }

  private func ask(_ path: String, _ name: String) -> Response {
    house.send("POST", path, #"{"name":"\#(name)"}"#, by: TestBrowser())
  }

  private func confirm(
    _ path: String, _ token: String, _ password: String = PeopleVenue.password,
    code: String? = nil, by browser: TestBrowser = TestBrowser()
  ) -> Response {
    let code = code.map { #","code":"\#($0)""# } ?? ""
    return house.send(
      "POST", "\(path)/confirm", #"{"token":"\#(token)","password":"\#(password)"\#(code)}"#,
      by: browser)
  }

  @Test func `a mailed link opens an account, once`() throws {
    #expect(ask("signup", "ada@example.com").status == 503)
    try house.open(.open)
    #expect(ask("signup", " Ada@Example.com ").status == 202)
    let token = try house.mailed("ada@example.com", "signup")
    let browser = TestBrowser()
    #expect(confirm("signup", token, "short", by: browser).code == "input")
    #expect(confirm("signup", token, by: browser).status == 200)
    let person = try house.person("ada@example.com")
    #expect(person.state == .active && person.level == 1)
    #expect(house.send("GET", "me", by: browser).json["login"]?.text == "ada@example.com")
    #expect(confirm("signup", token).code == "link")
    #expect(confirm("recover", token).code == "link")
  }

  @Test func `where operators approve, who has signed up waits`() throws {
    try house.open(.approval)
    _ = ask("signup", "ada@example.com")
    let token = try house.mailed("ada@example.com", "signup")
    #expect(confirm("signup", token).status == 200)
    #expect(try house.person("ada@example.com").state == .pending)
    // A link issued before sign-up was closed no longer works.
    _ = ask("signup", "bob@example.com")
    let late = try house.mailed("bob@example.com", "signup")
    try house.open(.off)
    #expect(confirm("signup", late).code == "unavailable")
  }

  @Test func `no answer tells whose a name is, nor do the steps to it`() throws {
    try house.open(.open)
    _ = try house.customer("ada@example.com")
    for path in ["signup", "recover"] {
      let answers = ["ada@example.com", "nobody@example.com"].map { name in
        house.venue.steps = []
        let response = ask(path, name)
        return (response.status, response.text, house.venue.steps.filter { $0 != "mail" })
      }
      #expect(answers[0] == answers[1])
      #expect(answers[0].0 == 202)
    }
    // The owner is notified, and no link for a second account is sent.
    #expect(
      house.venue.mails.map(\.to) == ["ada@example.com", "nobody@example.com", "ada@example.com"])
    #expect(!house.venue.mails[0].text.contains("#signup"))
  }

  @Test func `a name gets three mails an hour, and nobody a row before the link`() throws {
    try house.open(.open)
    let people = house.directory.persons(after: nil, limit: 10).count
    for _ in 0..<4 { #expect(ask("signup", "ada@example.com").status == 202) }
    #expect(ask("recover", "ada@example.com").status == 202)
    #expect(house.venue.mails.count == 3)
    house.pass(3_599)
    _ = ask("signup", "ada@example.com")
    #expect(house.venue.mails.count == 3)
    house.pass(1)
    _ = ask("signup", "ada@example.com")
    #expect(house.venue.mails.count == 4)
    for number in 0..<100 { _ = ask("signup", "flood\(number)@example.com") }
    #expect(house.directory.persons(after: nil, limit: 10).count == people)
  }

  @Test func `a forgotten password takes the second factor, too`() throws {
    let browser = try house.customer("ada@example.com")
    let (factor, _) = try house.addFactor(browser)
    #expect(ask("recover", "ada@example.com").status == 202)
    let token = try house.mailed("ada@example.com", "password")
    let new = "another horse, 9 batteries"
    #expect(confirm("recover", token, new).code == "code")
    #expect(confirm("recover", token, new, code: "000000").code == "wrong")
    #expect(house.login("ada@example.com", new, by: TestBrowser()).code == "wrong")
    let code = factor.code(at: house.venue.time)
    #expect(confirm("recover", token, new, code: code).status == 200)
    #expect(try house.person("ada@example.com").heldUntil > house.venue.time)
    #expect(confirm("recover", token, new, code: code).code == "link")
  }

  @Test func `a link that an operator has in hand waits for a day, in which its person is told`()
    throws
  {
    let browser = try house.customer("ada@example.com")
    let token = try house.token(.laterPassword, "ada@example.com")
    let new = "another horse, 9 batteries"
    house.pass(86_398)
    let early = confirm("recover", token, new)
    #expect(early.code == "input" && early.text.contains("can be used from"), "\(early.text)")
    // Changing the password invalidates any other link that is still waiting.
    let other = try house.token(.laterPassword, "ada@example.com")
    house.pass(2)
    #expect(confirm("recover", token, new).status == 200)
    house.pass(86_400)
    #expect(confirm("recover", other, new).code == "link")
    #expect(house.send("GET", "me", by: browser).code == "login")
  }

  @Test func `another address is proven, and the old one stands in the trail`() throws {
    let browser = try house.customer("ada@example.com")
    let mails = house.venue.mails.count
    func change(_ name: String, _ password: String = PeopleVenue.password) -> Response {
      house.send(
        "POST", "email", #"{"name":"\#(name)","password":"\#(password)"}"#, by: browser)
    }
    #expect(change("ada@other.example", "a wrong password").code == "wrong")
    #expect(house.venue.mails.count == mails)
    #expect(change("ada@other.example").status == 202)
    let token = try house.mailed("ada@other.example", "email")
    #expect(try house.person("ada@example.com").state == .active)
    let confirmed = house.send("POST", "email/confirm", #"{"token":"\#(token)"}"#, by: browser)
    #expect(confirmed.status == 200, "\(confirmed.text)")
    let person = try house.person("ada@other.example")
    #expect(person.heldUntil > house.venue.time)
    #expect(house.send("GET", "me", by: browser).code == "login")
    #expect(house.login("ada@example.com", by: TestBrowser()).code == "wrong")
    #expect(house.login("ada@other.example", by: TestBrowser()).status == 200)
    let model = house.venue.model
    let record = try #require(
      try model.records(of: person.id, before: nil, limit: 10).first {
        $0.note.action == "person.name"
      })
    let seal = try #require(PersonalDataCipher(try model.secrets(of: person.id), house.vault))
    #expect(seal.device(record.note.sealed).formerLogin == "ada@example.com")
  }

  @Test func `who gets the mail to a mistyped address gets no account by it`() throws {
    let browser = try house.customer("ada@example.com")
    let stranger = try house.customer("eve@example.com")
    let body = #"{"name":"ada@exmaple.com","password":"\#(PeopleVenue.password)"}"#
    #expect(house.send("POST", "email", body, by: browser).status == 202)
    let token = try house.mailed("ada@exmaple.com", "email")
    func confirm(_ password: String?, by browser: TestBrowser) -> String? {
      let password = password.map { #","password":"\#($0)""# } ?? ""
      let body = #"{"token":"\#(token)"\#(password)}"#
      return house.send("POST", "email/confirm", body, by: browser).code
    }
    #expect(confirm(nil, by: stranger) == "password")
    #expect(confirm("a guess at it, 7", by: stranger) == "wrong")
    // The owner of the mistyped address has no account, so no reset link is sent.
    let mails = house.venue.mails.count
    #expect(ask("recover", "ada@exmaple.com").status == 202)
    #expect(house.venue.mails.count == mails)
    // The user opens the link on another device, without a session.
    #expect(confirm(PeopleVenue.password, by: TestBrowser()) == nil)
    #expect(house.login("ada@exmaple.com", by: TestBrowser()).status == 200)
  }

  @Test func `without a mail server an address counts at once, and an hour has three tries`() throws
  {
    let house = try PeopleVenue()
    _ = try house.customer("bob@example.com")
    let browser = try house.customer("ada@example.com")
    func change(_ name: String) -> Response {
      house.send(
        "POST", "email", #"{"name":"\#(name)","password":"\#(PeopleVenue.password)"}"#, by: browser)
    }
    #expect(change("ada@other.example").status == 200)
    #expect(house.login("ada@other.example", by: TestBrowser()).status == 200)
    #expect(change("bob@example.com").code == "taken")
    #expect(change("bob@example.com").code == "taken")
    #expect(change("free@example.com").code == "wait")
    let recover = house.send("POST", "recover", #"{"name":"a@b.example"}"#, by: TestBrowser())
    #expect(recover.code == "unavailable")
    #expect(
      house.send("GET", "venue", by: TestBrowser()).text
        == #"{"signUp":"off","mail":false,"notice":null}"#)
  }

  @Test func `everybody sees a notice until it ends`() throws {
    let now = house.venue.time
    let notice = VenueNotice(
      text: "<b>Closed</b> on Sunday", begins: now + 60_000_000, ends: now + 120_000_000,
      stops: true)
    try house.venue.administer(.people(.setNotice(notice)))
    let shown = house.send("GET", "venue", by: TestBrowser()).json["notice"]
    #expect(shown?["text"]?.text == notice.text && shown?["begins"]?.integer == notice.begins)
    house.pass(120)
    #expect(house.send("GET", "venue", by: TestBrowser()).json["notice"] == .null)
  }
}
