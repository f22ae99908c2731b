// SingleUseTests: codes and links work once, and the fifth wrong code ends a session.

import Market
import Schema
import Testing
import Wire

@testable import Gateway

struct SingleUseTests {
  private static let name = "ada@example.com"
  private static let password = #""password":"\#(CustomerFixture.password)""#

  private let customers: CustomerFixture

  init() throws { customers = try CustomerFixture(mails: true) }

  private func beginFactor(_ browser: TestBrowser, code: String? = nil) -> Response {
    let code = code.map { #","code":"\#($0)""# } ?? ""
    return customers.send("POST", "factor", "{\(Self.password)\(code)}", by: browser)
  }

  /// Confirms a setup with the code that its app shows `ahead` seconds from now.
  private func confirm(
    _ begun: Response, _ browser: TestBrowser, ahead: Int64 = 0
  ) throws -> (status: Int, code: String) {
    let setup = try #require(begun.json["setup"]?.text, "\(begun.text)")
    let factor = Factor(secret: try #require(begun.json["secret"]?.text))
    let code = factor.code(at: customers.venue.time + ahead * 1_000_000)
    let body = #"{"setup":"\#(setup)","code":"\#(code)"}"#
    return (customers.send("POST", "factor/confirm", body, by: browser).status, code)
  }

  @Test(arguments: [-30, 0, 30] as [Int64])
  func `the code that confirmed a factor does not log in`(ahead: Int64) throws {
    let browser = try customers.customer(Self.name)
    let (status, code) = try confirm(beginFactor(browser), browser, ahead: ahead)
    #expect(status == 200)
    #expect(customers.login(Self.name, code: code, by: TestBrowser()).code == "used")
  }

  @Test(arguments: [false, true])
  func `starting a factor setup consumes its code`(isRecoveryCode: Bool) throws {
    let browser = try customers.customer(Self.name)
    let (factor, codes) = try customers.addFactor(browser)
    let code = isRecoveryCode ? codes[0] : factor.code(at: customers.venue.time)
    let begun = beginFactor(browser, code: code)
    #expect(beginFactor(browser, code: code).code == "used")
    #expect(customers.login(Self.name, code: code, by: TestBrowser()).code == "used")
    #expect(try confirm(begun, browser).status == 200)
    #expect(try confirm(begun, browser, ahead: 30).status == 409)
  }

  @Test func `the fifth wrong code of a factor setup ends the session`() throws {
    let browser = try customers.customer(Self.name)
    let begun = beginFactor(browser)
    for _ in 0..<5 {
      #expect(customers.send("GET", "me", by: browser).status == 200)
      #expect(try confirm(begun, browser, ahead: 600).status == 401)
    }
    #expect(customers.send("GET", "me", by: browser).code == "login")
  }

  @Test func `the fifth wrong password ends the session`() throws {
    let browser = try customers.customer(Self.name)
    for _ in 0..<5 {
      #expect(customers.send("POST", "keys", #"{"password":"no"}"#, by: browser).code == "wrong")
    }
    #expect(customers.send("GET", "me", by: browser).code == "login")
  }

  @Test func `an operator's confirming code does not log in`() throws {
    let admin = try AdminFixture()
    let link = try #require(
      field(admin.post("people", #"{"name":"ann","roles":["admin"]}"#), "link"))
    let password = #""password":"\#(AdminFixture.password)""#
    let shown = admin.post("accept", #"{"token":"\#(link)",\#(password)}"#, as: nil)
    let setup = try #require(field(shown, "setup"))
    let code = Factor(secret: try #require(field(shown, "secret")))
      .code(at: admin.venue.time + 30_000_000)
    let proof = #"\#(password),"code":"\#(code)""#
    let body = #"{"token":"\#(link)","setup":"\#(setup)",\#(proof)}"#
    #expect(admin.post("accept", body, as: nil).status == 200)
    #expect(admin.post("login", #"{"name":"ann",\#(proof)}"#, as: nil).code == "used")
  }

  @Test func `an operator's fifth wrong code ends the session`() throws {
    let admin = try AdminFixture()
    let token = try admin.addOperator("ann", "treasury")
    let deposit = #"{"account":"alice","asset":"BTC","amount":"1","id":"x"}"#
    for _ in 0..<5 {
      #expect(admin.get("accounts", as: token).status == 200)
      #expect(admin.post("deposits", deposit, as: token, code: "000000").status == 400)
    }
    #expect(admin.get("accounts", as: token).status == 401)
  }

  @Test(arguments: [false, true])
  func `a used sign-up link stays used when its address becomes free`(isErased: Bool) throws {
    try customers.open(.open)
    let browser = TestBrowser()
    func requestLink() throws -> String {
      customers.send("POST", "signup", #"{"name":"\#(Self.name)"}"#, by: TestBrowser())
      return try customers.mailed(Self.name, "signup")
    }
    func use(_ token: String) -> Response {
      customers.send(
        "POST", "signup/confirm", #"{"token":"\#(token)",\#(Self.password)}"#, by: browser)
    }
    let token = try requestLink()
    #expect(use(token).status == 200)
    if isErased {
      let user = try customers.user(Self.name).id
      #expect(customers.send("DELETE", "me", "{\(Self.password)}", by: browser).status == 200)
      try customers.venue.administer(.users(.eraseUser(user)))
    } else {
      customers.send("POST", "email", #"{"name":"new@example.com",\#(Self.password)}"#, by: browser)
      let body = #"{"token":"\#(try customers.mailed("new@example.com", "email"))"}"#
      #expect(customers.send("POST", "email/confirm", body, by: browser).status == 200)
    }
    browser.csrf = "none"
    customers.venue.time += 1
    #expect(use(token).code == "link")
    #expect(use(try requestLink()).status == 200)
  }
}
