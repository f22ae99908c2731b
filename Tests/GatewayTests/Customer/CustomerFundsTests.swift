// CustomerFundsTests: customer deposits and withdrawals, end to end through the engine.

import Schema
import Support
import Testing

@testable import Gateway

@Suite struct CustomerFundsTests {
  let funds: FundsFixture

  init() throws { funds = try FundsFixture() }

  // MARK: Addresses

  @Test func `adding a payee requires a code, and it becomes usable a day later`() throws {
    let rejected = funds.send(
      "POST", "payees", #"{"asset":"BTC","address":"\#(FundsFixture.address)"}"#)
    #expect(rejected.code == "code")
    let number = try funds.addPayee(label: "=1+1, cold")
    let listed = funds.send("GET", "payees").json["payees"]?.elements?.first
    #expect(listed?["address"]?.text == FundsFixture.address)
    #expect(listed?["label"]?.text == "=1+1, cold")
    let early = funds.withdraw("0.5", to: number)
    #expect(early.status == 409 && early.code == "early")
    #expect(
      early.json["error"]?.text?.hasPrefix("This address can be used from 2017-07-13 ") == true)
    funds.customers.advance(86_400)
    try funds.login()
    #expect(funds.withdraw("0.5", to: number).json["arrives"]?.text == "0.49990000")
    #expect(funds.send("DELETE", "payees/\(number)").status == 200)
    #expect(funds.withdraw("0.5", to: number).code == "unknown")
  }

  @Test func `accepts pasted addresses and reports mistakes`() throws {
    _ = try funds.addPayee("  \(FundsFixture.address)\\n")
    #expect(
      funds.send("GET", "payees").json["payees"]?.elements?.first?["address"]?.text
        == FundsFixture.address)
    let bodies = [
      #""address":"bc1q nonsense""#: "This is not a valid address on BTC.",
      #""address":"\#(FundsFixture.address)","tag":"7""#: "Withdrawals on BTC do not use a tag.",
      #""address":"\#(FundsFixture.address)","network":"LTC""#: "There is no such network.",
    ]
    for (body, message) in bodies {
      let response = funds.send("POST", "payees", #"{"asset":"btc",\#(body),"code":"123456"}"#)
      #expect(response.json["error"]?.text == message)
    }
    let again = funds.send(
      "POST", "payees",
      #"{"asset":"BTC","address":"\#(FundsFixture.address)","code":"\#(funds.code())"}"#)
    #expect(again.code == "taken", "\(again.text)")
  }

  // MARK: Withdrawals

  @Test func `the account pays for every read of a withdrawal`() throws {
    let payee = try funds.payee()
    funds.venue.payers = []
    #expect(funds.withdraw("1", to: payee).status == 200)
    #expect(funds.send("DELETE", "withdrawals/unknown").status == 404)
    let accounts = funds.venue.payers.map { payer -> AccountID? in
      if case .account(let account) = payer { account } else { nil }
    }
    #expect(accounts.count >= 4 && accounts.allSatisfy { $0 == funds.account }, "\(accounts)")
  }

  @Test func `a withdrawal locks funds, is listed and can be cancelled`() throws {
    let payee = try funds.payee()
    let made = funds.withdraw("1,2", to: payee)
    #expect(made.json["state"]?.text == "requested", "\(made.text)")
    #expect(made.json["fee"]?.text == "0.00010000")
    let balance = funds.send("GET", "wallet").json["balances"]?.elements?.first
    #expect(balance?["free"]?.text == "8.80000000")
    #expect(balance?["withdrawing"]?.text == "1.20000000")
    #expect(balance?["locked"]?.text == "0.00000000")
    let network = funds.send("GET", "networks").json["networks"]?.elements?.first
    #expect(network?["allowance"]?.text == "2.00000000" && network?["left"]?.text == "0.80000000")
    let id = try #require(made.json["id"]?.text)
    #expect(funds.send("DELETE", "withdrawals/\(id)").status == 200)
    let listed = funds.send("GET", "withdrawals").json["withdrawals"]?.elements?.first
    #expect(listed?["state"]?.text == "cancelled" && listed?["amount"]?.text == "1.20000000")
    #expect(
      funds.send("GET", "networks").json["networks"]?.elements?.first?["left"]?.text == "2.00000000"
    )
    #expect(funds.send("DELETE", "withdrawals/\(id)").status == 200, "again")
  }

  @Test func `a retry with the same idempotency key is one withdrawal and needs no new code`()
    throws
  {
    let payee = try funds.payee()
    let code = funds.code()
    let first = funds.withdraw("0.5", to: payee, key: "0123456789abcdef", code: code)
    let again = funds.withdraw("0.5", to: payee, key: "0123456789abcdef", code: code)
    #expect(first.status == 200 && again.text == first.text)
    #expect(funds.withdraw("0.6", to: payee, key: "0123456789abcdef").code == "taken")
    #expect(funds.send("GET", "withdrawals").json["withdrawals"]?.elements?.count == 1)
  }

  @Test func `reports each rejection before checking the code`() throws {
    let payee = try funds.payee()
    func expect(_ amount: String, _ code: String, _ message: String) {
      // The code is wrong, but the request is rejected before the code is checked.
      let response = funds.withdraw(amount, to: payee, code: "000000")
      #expect(response.code == code && response.json["error"]?.text == message, "\(response.text)")
    }
    expect("0.0001", "amount", "The amount must be between 0.001 and 5.")
    expect("0.00100001", "amount", "The amount must be a multiple of 0.00001.")
    expect("2.5", "allowance", "2 BTC can be withdrawn now.")
    expect("0,001,5", "input", "amount must be a number such as 0.5.")
    try funds.set { $0.withdrawalMax = Amounts.amountMax }
    expect("0", "amount", "The amount must be 0.001 or more.")
    try funds.set { $0.takesWithdrawals = false }
    expect("0.5", "closed", "Withdrawals of BTC on BTC are closed.")
    try funds.set { _ in }
    let user = try funds.customers.user("ada@example.com")
    let until = funds.venue.time + 3_600_000_000
    try funds.venue.administer(
      .users(.setUser(SetUser(user: user.id, change: .heldUntil(until)))))
    let end = CivilTime.text(until + 59_999_999).dropLast(3)
    expect(
      "0.5", "held", "Withdrawals are on hold until \(end) UTC, because login details were changed."
    )
  }

  @Test func `withdrawals require a second factor`() throws {
    let browser = try funds.customers.customer("bob@example.com")
    let entered = funds.customers.send(
      "POST", "payees",
      #"{"asset":"BTC","address":"\#(FundsFixture.address)","password":"\#(CustomerFixture.password)"}"#,
      by: browser)
    let number = try #require(entered.json["number"]?.integer, "\(entered.text)")
    funds.customers.advance(3_000)
    let response = funds.customers.send(
      "POST", "withdrawals",
      #"{"payee":\#(number),"amount":"1","password":"\#(CustomerFixture.password)"}"#, by: browser)
    #expect(response.json["error"]?.text == "Enable two-factor authentication first.")
  }

  // MARK: Deposits

  @Test(arguments: [("NEW", "BTC"), ("BTC", "NEW")])
  func `an asset or network is unknown only after the node has caught up`(
    asset: String, network: String
  ) {
    let body = #"{"asset":"\#(asset)","network":"\#(network)","address":"1first","code":"123456"}"#
    // The fixture returns the status 0 for a barrier.
    for (isRetry, status) in [(false, 0), (true, 404)] {
      let address = funds.customers.send(
        "GET", "deposits/address", query: "asset=\(asset)&network=\(network)", by: funds.ada,
        isRetry: isRetry)
      let payee = funds.customers.send("POST", "payees", body, by: funds.ada, isRetry: isRetry)
      #expect([address.status, payee.status] == [status, status])
    }
  }

  @Test func `a withdrawal finds an asset that the node's catalog does not have yet`() throws {
    let payee = try funds.payee()
    let lagging = funds.venue.model.catalog
    let token = try #require(lagging.asset(named: "USDT")?.id)
    try funds.set { $0.asset = token }
    try funds.venue.administer(
      .funds(.setAllowances([Allowance(asset: token, level: 0, amount: 100_000_000)])))
    try funds.venue.administer(
      .deposit(ManualMovement(account: funds.account, asset: token, amount: 100_000_000, id: "t")))
    let body = #"{"payee":\#(payee),"asset":"USDT","amount":"0.5","code":"\#(funds.code())"}"#
    let response = funds.customers.send(
      "POST", "withdrawals", body, by: funds.ada, isRetry: false, catalog: lagging)
    #expect(response.status == 200, "\(response.text)")
  }

  @Test func `an account keeps its deposit address, and a deposit is credited once confirmed`()
    throws
  {
    let none = funds.send("GET", "deposits/address", query: "asset=btc")
    #expect(none.status == 409 && none.code == "closed")
    try funds.venue.administer(
      .funds(.addAddresses(AddAddresses(network: "BTC", addresses: ["1first", "1second"]))))
    let taken = funds.send("GET", "deposits/address", query: "asset=BTC&network=btc")
    #expect(taken.json["address"]?.text == "1first", "\(taken.text)")
    #expect(taken.json["qr"]?.elements?.isEmpty == false)
    #expect(funds.send("GET", "deposits/address", query: "asset=BTC").text == taken.text)
    try funds.report("tx-1", 25_000_000, confirmations: 1)
    try funds.addAPIKeys()
    let path = "capital/deposit/hisrec"
    let seen = funds.call("GET", path, "limit=1")
    #expect(field(seen, "0", "status") == "0" && field(seen, "0", "confirmTimes") == "1/2")
    try funds.report("tx-1", 25_000_000, confirmations: 2)
    let listed = funds.send("GET", "deposits", query: "limit=1").json
    #expect(listed["deposits"]?.elements?.first?["state"]?.text == "credited")
    #expect(listed["deposits"]?.elements?.first?["txId"]?.text == "tx-1")
    #expect(field(funds.call("GET", path, "limit=1"), "0", "status") == "1")
    // The list includes deposits that operators booked manually.
    let next = try #require(listed["next"]?.integer)
    let older = funds.send("GET", "deposits", query: "before=\(next)").json["deposits"]?.elements
    #expect(older?.map { $0["id"]?.text } == ["by-hand"])
    // A statement excludes the current instant.
    funds.customers.advance(1)
    let statement = funds.send("GET", "statement").text
    #expect(statement.contains(",deposit,BTC,0.25000000,,,,,,BTC,1first,tx-1,"))
  }
}
