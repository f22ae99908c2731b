// LinkTests: the error for a revoked link, and the credentials that closing an operator lists.
//
// Not here: which links the engine revokes (EngineTests.LinkTests).

import Market
import Schema
import Testing
import Wire

@testable import Admin
@testable import Gateway

@Suite struct LinkTests {
  private static let ada = "ada@example.com"
  private static let revoked = "error.linkRevoked"

  private let customers: CustomerFixture
  private let admin: AdminFixture
  private let ann: String

  init() throws {
    customers = try CustomerFixture()
    admin = try AdminFixture(venue: customers.venue)
    admin.startMail()
    ann = try admin.addOperator("ann", "admin")
  }

  private func post(_ path: String, _ body: String = "{}") throws -> Response {
    admin.post(path, body, as: ann, code: try admin.code(of: "ann"))
  }

  private func link(_ response: Response) throws -> String {
    try #require(field(response, "link"), "\(response.text)")
  }

  /// Returns the key of the error with which a customer's link is rejected.
  private func use(_ link: String) -> String? {
    let body = #"{"token":"\#(link)","password":"eleven geese fly south"}"#
    return field(customers.send("POST", "recover/confirm", body, by: TestBrowser()), "key")
  }

  @Test func `every kind of link says that it was revoked, and a freeze link stays valid`() throws {
    for name in [Self.ada, "bob@example.com"] { _ = try customers.customer(name) }
    let freeze = try customers.token(.freeze, Self.ada)
    var links = [
      try link(post("people", #"{"name":"cy@example.com","account":"new"}"#)),
      // This link is not valid yet.
      try link(post("people/\(Self.ada)/link")),
    ]
    #expect(use(links[1]) == "error.earlyLink")
    #expect(try post("people/bob@example.com/link", #"{"mail":true}"#).status == 200)
    links.append(try customers.mailed("bob@example.com", "password"))
    #expect(
      try post("people", #"{"name":"di@example.com","account":"new","mail":true}"#).status == 200)
    links.append(try customers.mailed("di@example.com", "invitation"))
    let operators = try link(post("people", #"{"name":"ben","roles":["admin"]}"#))
    #expect(["lock", "unlock"].map { admin.post("people/ann/\($0)").status } == [200, 200])

    #expect(links.map(use) == links.map { _ in Self.revoked })
    let accepted = admin.post(
      "accept", #"{"token":"\#(operators)","password":"\#(AdminFixture.password)"}"#, as: nil)
    #expect(accepted.status == 410 && field(accepted, "key") == Self.revoked)
    let frozen = customers.send("POST", "freeze", #"{"token":"\#(freeze)"}"#, by: TestBrowser())
    #expect(try frozen.status == 200 && customers.user(Self.ada).state == .locked)
  }

  @Test func `only the newest invitation works, and the earlier ones stay revoked after its use`()
    throws
  {
    let links = try [
      post("people", #"{"name":"\#(Self.ada)","account":"new"}"#),
      admin.post("people/\(Self.ada)/link"), post("people/\(Self.ada)/link"),
    ].map(link)
    #expect(links.map(use) == [Self.revoked, Self.revoked, nil])
    #expect(use(links[0]) == Self.revoked && use(links[2]) == "error.link")
  }

  @Test func `a customer's own link is revoked by an operator's, and revokes none`() throws {
    _ = try customers.customer(Self.ada)
    let own = try customers.token(.password, Self.ada)
    #expect(try post("people/\(Self.ada)/link", #"{"mail":true}"#).status == 200)
    #expect([own, try customers.mailed(Self.ada, "password")].map(use) == [Self.revoked, nil])
  }

  @Test func `a lock between the command and the response leaves the link revoked`() throws {
    _ = try customers.invite(Self.ada)
    for (path, body) in [
      ("people/\(Self.ada)/link", "{}"), ("people", #"{"name":"bob@example.com","account":"new"}"#),
    ] {
      let (session, id) = (try admin.login("ann"), try customers.user("ann").id)
      customers.venue.afterNextSubmit = {
        for state in [User.State.locked, .active] {
          _ = $0.apply(.users(.setUser(SetUser(user: id, change: .state(state)))))
        }
      }
      #expect(use(try link(admin.post(path, body, as: session))) == Self.revoked)
    }
  }

  @Test(arguments: [0, 1])
  func `closing an operator lists the working credentials that they created`(others: Int) throws {
    let ben = try admin.addOperator("ben", "admin")
    _ = try admin.addOperator("cleo", "admin")
    var keys = try [
      ("accounts", #"{"name":"desk"}"#), ("keys", #"{"account":"alice","label":"bot"}"#),
      ("keys", #"{"account":"alice"}"#),
    ].map { try #require(field(try post($0, $1), "apiKey")) }
    #expect(admin.post("keys/revoke", #"{"apiKey":"\#(keys.removeLast())"}"#).status == 200)
    for name in ["hot", "old"] {
      #expect(try post("services", #"{"name":"\#(name)","role":"custody"}"#).status == 200)
    }
    #expect(admin.post("people/old/close").status == 200)
    #expect(admin.post("keys", #"{"account":"bob"}"#).status == 200)
    // The credentials lie behind more than one step of the search.
    let note = AuditNote(subject: try customers.user("ann").id, action: "test.note", details: "")
    for _ in 0..<1_000 * others { try admin.venue.administer(.users(.note(note))) }
    #expect(admin.post("policy", #"{"others":\#(others)}"#).status == 200)
    let proposed = try post("keys", #"{"account":"bob"}"#)
    keys.append(try #require(field(proposed, "apiKey")))
    if let number = field(proposed, "proposal") {
      let code = try admin.code(of: "ben")
      #expect(admin.post("proposals/\(number)/approve", as: ben, code: code).status == 200)
    }

    let closed = admin.post("people/ann/close", as: ben, code: try admin.code(of: "ben"))
    #expect(closed.status == (others == 0 ? 200 : 202))
    let created = closed.json["created"]
    #expect(created?["services"]?.elements?.map { $0["name"]?.text } == ["hot"])
    #expect(created?["keys"]?.elements?.map { $0["apiKey"]?.text } == keys.reversed())
    #expect(field(closed, "created", "keys", "1", "label") == "bot")
  }
}
