// RecoveryTests: the access that a stolen login leaves behind ends with a password change, a recovery or an erasure.
//
// Not here: restores (EngineTests.ErasureTests), open streams (Tests/Cluster/test_revocation.py).

import Market
import Schema
import Testing
import Wire

@testable import CustomerAPI
@testable import Gateway

struct RecoveryTests {
  private static let name = "ada@example.com"
  private static let recent = "bc1qxy2kgdygjrsqtzq2n0yrf2493p83kkfjhx0wlh"
  private static let newPassword = "another horse, 8 batteries"
  private static let subAccountKey = String(repeating: "S", count: 64)

  private let funds: FundsFixture
  private var customers: CustomerFixture { funds.customers }
  private var venue: Venue { funds.venue }

  /// Ada has an old payee and a recent one, old keys for trading and withdrawals, and a sub-account's withdrawal key.
  init() throws {
    funds = try FundsFixture()
    _ = try funds.addPayee()
    try funds.addAPIKeys()
    funds.customers.advance(9 * 86_400)
    try funds.login()
    _ = try funds.addPayee(Self.recent)
    var sub = CreateAccount(
      name: "sub", permissions: [.withdraw], limits: .standard, apiKey: Self.subAccountKey,
      sealedSecret: [])
    sub.parent = funds.account
    try funds.venue.administer(.createAccount(sub))
  }

  private func set(_ change: SetUser.Change) throws {
    let user = try customers.user(Self.name).id
    try venue.administer(.users(.setUser(SetUser(user: user, change: change))))
  }

  private var livingKeys: [String] {
    [FundsFixture.withdrawalKey, FundsFixture.tradingKey, Self.subAccountKey].filter {
      customers.directory.key(named: $0)?.revoked == false
    }
  }

  private func payees() throws -> [String] { try venue.model.payees(funds.account).map(\.address) }

  private func notices() throws -> [Mail] {
    var names = NetworkNames()
    names.byCode["BTC"] = "Bitcoin"
    let composer = MailComposer(
      venue: "Castle", site: CustomerFixture.site, vault: customers.vault, translations: .builtIn,
      networkNames: names)
    return try venue.model.records(after: 0, limit: 1000).flatMap {
      try composer.notices($0, venue.model, at: venue.time)
    }
  }

  private func resetPassword() throws {
    let token = try customers.token(.password, Self.name)
    let body = #"{"token":"\#(token)","password":"\#(Self.newPassword)","code":"\#(funds.code())"}"#
    let response = customers.send("POST", "recover/confirm", body, by: TestBrowser())
    try #require(response.status == 200, "\(response.text)")
  }

  @Test(arguments: ["reset", "change", "lock"])
  func `an intruder's trading key ends, and the owner's older one stays`(event: String) throws {
    let created = funds.send("POST", "keys", #"{"code":"\#(funds.code())"}"#)
    let key = try #require(created.json["apiKey"]?.text, "\(created.text)")
    customers.advance(6 * 86_400)
    try funds.login()
    switch event {
    case "reset": try resetPassword()
    case "lock": try set(.state(.locked))
    default:
      let body =
        #"{"current":"\#(CustomerFixture.password)","new":"\#(Self.newPassword)","code":"\#(funds.code())"}"#
      #expect(funds.send("POST", "password", body).status == 200)
    }
    #expect(customers.directory.key(named: key)?.revoked == true)
    #expect(livingKeys == [FundsFixture.tradingKey])
  }

  @Test func `a password change revokes withdrawal keys and keeps payees`() throws {
    let body =
      #"{"current":"\#(CustomerFixture.password)","new":"\#(Self.newPassword)","code":"\#(funds.code())"}"#
    #expect(funds.send("POST", "password", body).status == 200)
    #expect(livingKeys == [FundsFixture.tradingKey])
    #expect(funds.call("GET", "account/apiRestrictions").status == 401)
    #expect(try payees() == [FundsFixture.address, Self.recent])
  }

  @Test(arguments: ["reset", "recoveryCode", "lostFactor", "lock"])
  func `each kind of recovery also removes recent payees`(cause: String) throws {
    switch cause {
    case "reset": try resetPassword()
    case "recoveryCode":
      let body = #"{"password":"\#(CustomerFixture.password)","code":"\#(funds.code())"}"#
      let code = funds.send("POST", "factor/codes", body).json["recoveryCodes"]?.elements?.first
      #expect(customers.login(Self.name, code: code?.text, by: funds.ada).status == 200)
      #expect(funds.send("GET", "me").status == 200)
    case "lostFactor": try set(.factorEnds(true))
    default: try set(.state(.locked))
    }
    #expect(livingKeys == [FundsFixture.tradingKey])
    #expect(try payees() == [FundsFixture.address])
    let records = try venue.model.records(after: 0, limit: 1000).filter {
      $0.note.details.hasSuffix(" cause=\(cause)")
    }
    #expect(records.map(\.note.action) == ["key.revoke", "key.revoke", "payee.remove"])
    #expect(try notices().count { $0.subject.hasSuffix("to protect your account") } == 3)
  }

  @Test func `unlocking revokes a withdrawal key that was created during the lock`() throws {
    try set(.state(.locked))
    let key = String(repeating: "L", count: 64)
    try venue.administer(
      .createKey(
        CreateKey(account: funds.account, permissions: [.withdraw], apiKey: key, sealedSecret: [])))
    try set(.state(.active))
    #expect(customers.directory.key(named: key)?.revoked == true)
    #expect(livingKeys == [FundsFixture.tradingKey])
  }

  @Test func `a reset cancels unclaimed withdrawals to the removed payees only`() throws {
    customers.advance(86_400)
    try funds.login()
    let ids = try venue.model.payees(funds.account).map { payee in
      let response = funds.withdraw("0.1", to: Int64(payee.number))
      return try #require(response.json["id"]?.text, "\(response.text)")
    }
    try resetPassword()
    #expect(try ids.map { try venue.model.withdrawal($0)?.state } == [.requested, .cancelled])
  }

  @Test func `the email about a new payee shows its address`() throws {
    let address = "bc1q9h6tlmm3jq4xg2kdygjrsqtzq2n0yrf2493p83"
    _ = try funds.addPayee(address)
    let mail = try #require(try notices().last)
    #expect(mail.text.contains("Network: Bitcoin\nAddress: \(address)\n"), "\(mail.text)")
  }

  @Test(arguments: [
    ("https://evil.example/unlock", "https[:]//evil[.]example/unlock"),
    ("bitcoincash:qr95sy3j", "bitcoincash:qr95sy3j"), ("0.0.1234", "0.0.1234"),
  ])
  func `a payee's address cannot become a link in the email`(address: String, shown: String) throws
  {
    try funds.set { $0.addressPattern = "" }
    _ = try funds.addPayee(address)
    let mail = try #require(try notices().last)
    #expect(mail.text.contains("Address: \(shown)\n"), "\(mail.text)")
  }
}
