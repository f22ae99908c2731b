// SealedSizeTests: encrypted records with all fields at their largest either fit or give an error.

import Market
import Schema
import Support
import Testing

@testable import Gateway

@Suite struct SealedSizeTests {
  private static func longestName(_ letter: String) -> String {
    String(repeating: letter, count: 64) + "@" + String(repeating: "d", count: 189)
  }

  @Test(arguments: [true, false])
  func `the longest address changes from the largest device`(mails: Bool) throws {
    let customers = try CustomerFixture(mails: mails)
    let (old, new) = (Self.longestName("o"), Self.longestName("n"))
    let browser = try customers.customer(old)
    browser.address = "2001:1db8:1111:2222:3333:4444:5555:6666"
    browser.program = String(repeating: "\\\"", count: 100)
    let body = #"{"name":"\#(new)","password":"\#(CustomerFixture.password)"}"#
    var response = customers.send("POST", "email", body, by: browser)
    if mails {
      let token = try customers.mailed(new, "email")
      response = customers.send("POST", "email/confirm", #"{"token":"\#(token)"}"#, by: browser)
    }
    try #require(response.status == 200, "\(response.text)")
    #expect(customers.login(new, by: browser).status == 200)

    // The former address must stay whole, because it receives the notification.
    let (user, model) = (try customers.user(new).id, customers.venue.model)
    let cipher = try #require(PersonalDataCipher(try model.secrets(of: user), customers.vault))
    let notes = try model.records(of: user, before: nil, limit: 10).map(\.note)
    let device = cipher.device(try #require(notes.first { $0.action == "person.name" }).sealed)
    #expect(device.formerLogin == old && device.address == browser.address)
    #expect(device.program.count > 60 && browser.program.hasPrefix(device.program))
  }

  @Test func `a record that exceeds its field is an input error`() throws {
    let customers = try CustomerFixture()
    let (add, _) = AddUser.generate(
      try #require(LoginName(Self.longestName("a"))), .newAccount, .invited, [], level: 0,
      language: String(repeating: "x", count: 200), customers.vault)
    let action = UserSteps(time: customers.venue.time).submit(.users(.addUser(add)), as: .edge) {
      _, _ in .respond(Response(body: []))
    }
    #expect(customers.venue.finish(action).json["key"]?.text == "error.tooLong")
  }
}
