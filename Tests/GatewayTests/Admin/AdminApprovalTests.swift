// AdminApprovalTests: two-person approval on the admin API, with the real engine behind it.
//
// Not here: the engine's rules (EngineTests.ApprovalTests), the route table (AdminRouteTests).

import Market
import Schema
import Testing
import Wire

@testable import Admin
@testable import Gateway

@Suite struct AdminApprovalTests {
  private let admin: AdminFixture
  private let logins: [String: String]

  init() throws {
    admin = try AdminFixture()
    logins = [
      "ann": try admin.addOperator("ann", "admin,treasury"),
      "ben": try admin.addOperator("ben", "admin"),
    ]
    #expect(admin.post("networks", #"{"asset":"BTC","network":"BTC"}"#).status == 200)
    #expect(admin.post("policy", #"{"others":1,"requiresPeople":true}"#).status == 200)
  }

  private func post(_ path: String, _ body: String = "{}", by name: String) throws -> Response {
    admin.post(path, body, as: logins[name], code: try admin.code(of: name))
  }

  private func approve(_ proposed: Response) throws {
    let number = try #require(field(proposed, "proposal"), "\(proposed.text)")
    let response = try post("proposals/\(number)/approve", by: "ben")
    #expect(response.text == #"{"number":\#(number)}"#)
  }

  @Test func `only the proposer receives a service's token, which works after approval`() throws {
    let proposed = try post("services", #"{"name":"hot-1","role":"custody"}"#, by: "ann")
    #expect(proposed.status == 202)
    let token = try #require(field(proposed, "token"))
    #expect(admin.get("withdrawals", as: token).status == 401)
    let listed = admin.get("proposals", as: logins["ben"]).text
    #expect(listed.contains("roles=custody addresses=any login=hot-1") && !listed.contains(token))
    try approve(proposed)
    #expect(field(admin.get("whoami", as: token), "name") == "hot-1")
  }

  @Test(arguments: [
    ("keys", #"{"account":"alice"}"#), ("accounts", #"{"name":"below","parent":"alice"}"#),
  ])
  func `only the proposer receives a key's secret`(path: String, body: String) throws {
    let proposed = try post(path, body, by: "ann")
    let key = try #require(field(proposed, "apiKey"))
    let secret = try #require(field(proposed, "secretKey"))
    let listed = admin.get("proposals", as: logins["ben"]).text
    #expect(listed.contains("Name=alice") && !listed.contains(key) && !listed.contains(secret))
    #expect(admin.venue.model.catalog.directory.key(named: key) == nil)
    try approve(proposed)
    let stored = try #require(admin.venue.model.catalog.directory.key(named: key))
    #expect(
      SecretBox(admin.secrets, for: "api secrets").open(stored.sealedSecret) == Array(secret.utf8))
  }

  @Test(arguments: ["gone", "dismissed"])
  func `an assignment is not approved once its deposit is dropped or dismissed`(code: String) throws
  {
    let terms =
      #""deposits":true,"confirmations":1,"creditMax":"9","networkFeeMax":"1","addressPattern":".+""#
    let network = #""asset":"BTC","network":"BTC""#
    try approve(try post("networks", #"{\#(network),"sharedAddress":"pot",\#(terms)}"#, by: "ann"))
    let service = try post("services", #"{"name":"hot","role":"custody"}"#, by: "ann")
    try approve(service)
    let deposit = #"\#(network),"amount":"2","txId":"aa""#
    func report(_ status: String) -> Int {
      admin.post(
        "custody/deposits", #"{\#(deposit),"address":"pot",\#(status)}"#,
        as: field(service, "token")
      ).status
    }
    #expect(report(#""confirmations":1"#) == 404)
    let proposed = try post("deposits/assign", #"{\#(deposit),"account":"alice"}"#, by: "ann")
    let number = try #require(field(proposed, "proposal"), "\(proposed.text)")
    if code == "gone" {
      #expect(report(#""gone":true"#) == 404)
    } else {
      let id = try #require(
        field(admin.get("deposits/untagged", as: logins["ann"]), "deposits", "0", "id"))
      try approve(try post("deposits/dismiss", #"{"id":"\#(id)"}"#, by: "ann"))
    }
    #expect(field(try post("proposals/\(number)/approve", by: "ben"), "code") == code)
  }

  @Test func `a proposal shows the address, the account and the user`() throws {
    for (path, body) in [
      ("networks", #"{"asset":"BTC","network":"BTC","sharedAddress":"ELSEWHERE"}"#),
      ("people", #"{"name":"ada@example.com","account":"alice"}"#),
      ("people/ben/roles", #"{"roles":["treasury"]}"#),
    ] {
      #expect(try post(path, body, by: "ann").status == 202)
    }
    let listed = admin.get("proposals", as: logins["ben"]).text
    for part in [
      #""command":"network.set""#, #"{"name":"sharedAddress","value":"ELSEWHERE","current":""}"#,
      "accountName=alice login=ada@example.com", "roles=treasury login=ben",
      #"{"name":"roles","value":"treasury","current":"admin"}"#,
    ] {
      #expect(listed.contains(part), "\(listed)")
    }
    let audit = admin.get("audit", as: logins["ben"]).text
    #expect(audit.contains("sharedAddress=ELSEWHERE") && !audit.contains("ada@"))
  }

  @Test(arguments: [#""roles":["admin"]"#, #""account":"alice""#])
  func `only the inviter can print a pending invitation`(owner: String) throws {
    try approve(try post("people", #"{"name":"dan@example.com",\#(owner)}"#, by: "ann"))
    #expect(admin.post("people/dan@example.com/link", as: logins["ben"]).status == 403)
    #expect(field(admin.post("people/dan@example.com/link", as: logins["ann"]), "link") != nil)
  }

  @Test func `invitations do not reveal customers to the admin token`() throws {
    #expect(
      try post("people", #"{"name":"ada@example.com","account":"new"}"#, by: "ann").status == 200)
    let responses = ["ada@example.com", "nobody@example.com"].map {
      admin.post("people", #"{"name":"\#($0)","roles":["admin"]}"#)
    }
    #expect(responses.map(\.status) == [403, 403] && responses[0].text == responses[1].text)
    #expect(try post("people/ben/lock", by: "ann").status == 200)
    #expect(admin.post("people", #"{"name":"ben","roles":["admin"]}"#).status == 409)
  }

  @Test func `one admin cannot take over the name of the fee account`() throws {
    #expect(try post("accounts", #"{"name":"fees"}"#, by: "ann").status == 409)
    #expect(field(admin.get("accounts/fees", as: logins["ann"]), "accountId") == "2")
  }

  @Test func `an invitation from the admin token can be accepted only after 24 hours`() throws {
    let body = #"{"name":"eve","roles":["admin"]}"#
    #expect(admin.post("people", body).status == 403)
    #expect(try post("people/ben/lock", by: "ann").status == 200)
    let invited = admin.post("people", body)
    let link = try #require(field(invited, "link"), "\(invited.text)")
    let starts = try #require(field(invited, "starts").flatMap { Int64($0) })
    #expect((starts - admin.venue.time + 1_000_000) / 3_600_000_000 == 24)
    #expect(admin.post("people/eve/link", as: logins["ann"]).status == 403)
    let early = admin.post(
      "accept", #"{"token":"\#(link)","password":"\#(AdminFixture.password)"}"#, as: nil)
    #expect(early.status == 400 && early.text.contains("only from"), "\(early.text)")
    admin.venue.time = starts
    try admin.accept("eve", link)
    #expect(field(admin.get("whoami", as: try admin.login("eve")), "name") == "eve")
  }
}
