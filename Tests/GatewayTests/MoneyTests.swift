// MoneyTests: customer deposits and withdrawals, end to end through the engine.

import Schema
import Support
import Testing

@testable import Gateway

@Suite struct MoneyTests {
  let money: MoneyHouse

  init() throws { money = try MoneyHouse() }

  // MARK: Addresses

  @Test func `an address is entered with a code, and can be used a day later`() throws {
    let refused = money.send(
      "POST", "payees", #"{"asset":"BTC","address":"\#(MoneyHouse.address)"}"#)
    #expect(refused.code == "code")
    let number = try money.enter(label: "=1+1, cold")
    let listed = money.send("GET", "payees").json["payees"]?.elements?.first
    #expect(listed?["address"]?.text == MoneyHouse.address)
    #expect(listed?["label"]?.text == "=1+1, cold")
    let early = money.withdraw("0.5", to: number)
    #expect(early.status == 409 && early.code == "early")
    #expect(
      early.json["error"]?.text?.hasPrefix("This address can be used from 2017-07-13 ") == true)
    money.house.pass(86_400)
    try money.login()
    #expect(money.withdraw("0.5", to: number).json["arrives"]?.text == "0.49990000")
    #expect(money.send("DELETE", "payees/\(number)").status == 200)
    #expect(money.withdraw("0.5", to: number).code == "unknown")
  }

  @Test func `addresses are taken as they are pasted, and slips are told`() throws {
    _ = try money.enter("  \(MoneyHouse.address)\\n")
    #expect(
      money.send("GET", "payees").json["payees"]?.elements?.first?["address"]?.text
        == MoneyHouse.address)
    let bodies = [
      #""address":"bc1q nonsense""#: "This is not a valid address on BTC.",
      #""address":"\#(MoneyHouse.address)","tag":"7""#: "Withdrawals on BTC do not use a tag.",
      #""address":"\#(MoneyHouse.address)","network":"LTC""#: "There is no such network.",
    ]
    for (body, sentence) in bodies {
      let answer = money.send("POST", "payees", #"{"asset":"btc",\#(body),"code":"123456"}"#)
      #expect(answer.json["error"]?.text == sentence)
    }
    let again = money.send(
      "POST", "payees",
      #"{"asset":"BTC","address":"\#(MoneyHouse.address)","code":"\#(money.code())"}"#)
    #expect(again.code == "taken", "\(again.text)")
  }

  // MARK: Withdrawals

  @Test func `a withdrawal is held, seen and cancelled`() throws {
    let payee = try money.payee()
    let made = money.withdraw("1,2", to: payee)
    #expect(made.json["state"]?.text == "requested", "\(made.text)")
    #expect(made.json["fee"]?.text == "0.00010000")
    let balance = money.send("GET", "wallet").json["balances"]?.elements?.first
    #expect(balance?["free"]?.text == "8.80000000")
    #expect(balance?["withdrawing"]?.text == "1.20000000")
    #expect(balance?["locked"]?.text == "0.00000000")
    let network = money.send("GET", "networks").json["networks"]?.elements?.first
    #expect(network?["allowance"]?.text == "2.00000000" && network?["left"]?.text == "0.80000000")
    let id = try #require(made.json["id"]?.text)
    #expect(money.send("DELETE", "withdrawals/\(id)").status == 200)
    let listed = money.send("GET", "withdrawals").json["withdrawals"]?.elements?.first
    #expect(listed?["state"]?.text == "cancelled" && listed?["amount"]?.text == "1.20000000")
    #expect(
      money.send("GET", "networks").json["networks"]?.elements?.first?["left"]?.text == "2.00000000"
    )
    #expect(money.send("DELETE", "withdrawals/\(id)").status == 200, "again")
  }

  @Test func `what is sent again under one key is one withdrawal, without another code`() throws {
    let payee = try money.payee()
    let code = money.code()
    let first = money.withdraw("0.5", to: payee, key: "0123456789abcdef", code: code)
    let again = money.withdraw("0.5", to: payee, key: "0123456789abcdef", code: code)
    #expect(first.status == 200 && again.text == first.text)
    #expect(money.withdraw("0.6", to: payee, key: "0123456789abcdef").code == "taken")
    #expect(money.send("GET", "withdrawals").json["withdrawals"]?.elements?.count == 1)
  }

  @Test func `each refusal is told before a code is compared, in one sentence`() throws {
    let payee = try money.payee()
    func expect(_ amount: String, _ code: String, _ sentence: String) {
      // The code is wrong, but the request is rejected before the code is checked.
      let answer = money.withdraw(amount, to: payee, code: "000000")
      #expect(answer.code == code && answer.json["error"]?.text == sentence, "\(answer.text)")
    }
    expect("0.0001", "amount", "The amount must be between 0.001 and 5.")
    expect("0.00100001", "amount", "The amount must be a multiple of 0.00001.")
    expect("2.5", "allowance", "2 BTC can be withdrawn now.")
    expect("0,001,5", "input", "amount must be a number such as 0.5.")
    try money.set { $0.withdrawalMax = Amounts.amountMax }
    expect("0", "amount", "The amount must be 0.001 or more.")
    try money.set { $0.takesWithdrawals = false }
    expect("0.5", "closed", "Withdrawals of BTC on BTC are closed.")
    try money.set { _ in }
    let person = try money.house.person("ada@example.com")
    let until = money.venue.time + 3_600_000_000
    try money.venue.administer(
      .people(.setPerson(SetPerson(person: person.id, change: .heldUntil(until)))))
    let end = CivilTime.text(until + 59_999_999).dropLast(3)
    expect(
      "0.5", "held", "Withdrawals are on hold until \(end) UTC, because login details were changed."
    )
  }

  @Test func `nothing leaves without a second factor`() throws {
    let browser = try money.house.customer("bob@example.com")
    let entered = money.house.send(
      "POST", "payees",
      #"{"asset":"BTC","address":"\#(MoneyHouse.address)","password":"\#(PeopleVenue.password)"}"#,
      by: browser)
    let number = try #require(entered.json["number"]?.integer, "\(entered.text)")
    money.house.pass(3_000)
    let answer = money.house.send(
      "POST", "withdrawals",
      #"{"payee":\#(number),"amount":"1","password":"\#(PeopleVenue.password)"}"#, by: browser)
    #expect(answer.json["error"]?.text == "Enable two-factor authentication first.")
  }

  // MARK: Deposits

  @Test func `an account keeps its address, and a deposit counts once it is confirmed`() throws {
    let none = money.send("GET", "deposits/address", query: "asset=btc")
    #expect(none.status == 409 && none.code == "closed")
    try money.venue.administer(
      .money(.addAddresses(AddAddresses(network: "BTC", addresses: ["1first", "1second"]))))
    let taken = money.send("GET", "deposits/address", query: "asset=BTC&network=btc")
    #expect(taken.json["address"]?.text == "1first", "\(taken.text)")
    #expect(taken.json["qr"]?.elements?.isEmpty == false)
    #expect(money.send("GET", "deposits/address", query: "asset=BTC").text == taken.text)
    try money.report("tx-1", 25_000_000, confirmations: 1)
    try money.addPrograms()
    let path = "capital/deposit/hisrec"
    let seen = money.ask("GET", path, "limit=1")
    #expect(field(seen, "0", "status") == "0" && field(seen, "0", "confirmTimes") == "1/2")
    try money.report("tx-1", 25_000_000, confirmations: 2)
    let listed = money.send("GET", "deposits", query: "limit=1").json
    #expect(listed["deposits"]?.elements?.first?["state"]?.text == "credited")
    #expect(listed["deposits"]?.elements?.first?["txId"]?.text == "tx-1")
    #expect(field(money.ask("GET", path, "limit=1"), "0", "status") == "1")
    // The list includes deposits that operators booked manually.
    let next = try #require(listed["next"]?.integer)
    let older = money.send("GET", "deposits", query: "before=\(next)").json["deposits"]?.elements
    #expect(older?.map { $0["id"]?.text } == ["by-hand"])
    // A statement excludes the current instant.
    money.house.pass(1)
    let statement = money.send("GET", "statement").text
    #expect(statement.contains(",deposit,BTC,0.25000000,,,,,,BTC,1first,tx-1,"))
  }
}
