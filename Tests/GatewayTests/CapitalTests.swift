// CapitalTests: Binance's withdrawal and deposit address endpoints, with the real engine.

import Schema
import Support
import Testing

@testable import Gateway

@Suite struct CapitalTests {
  static let apply = "coin=BTC&address=\(MoneyHouse.address)&amount="

  let money: MoneyHouse

  init() throws {
    money = try MoneyHouse()
    try money.addPrograms()
  }

  @Test func `a key reaches known addresses only, and learns when`() throws {
    #expect(
      money.apply(Self.apply + "0.5").failure
        == "400 -4035 Add this address to your address book first.")
    _ = try money.enter()
    let early = money.apply(Self.apply + "0.5").failure
    #expect(early.hasPrefix("400 -4036 This address can be used from 2017-07-13 "))
    money.house.pass(86_400)
    #expect(field(money.apply(Self.apply + "0.5"), "id")?.count == 32)
    // A key that may only trade is rejected.
    #expect(money.apply(Self.apply + "0.5", key: MoneyHouse.trader).failure.hasPrefix("401 -2015 "))
  }

  @Test func `a withdrawOrderId names one withdrawal, whatever else is sent under it`() throws {
    _ = try money.payee()
    let first = money.apply(Self.apply + "0.5&withdrawOrderId=w-17")
    money.house.pass(1)
    #expect(
      first.status == 200 && money.apply(Self.apply + "0.5&withdrawOrderId=w-17").text == first.text
    )
    #expect(money.apply(Self.apply + "0.6&withdrawOrderId=w-17").failure.hasPrefix("400 -4032 "))
    let history = "capital/withdraw/history"
    let named = money.ask("GET", history, "withdrawOrderId=w-17")
    #expect(field(named, "0", "id") == field(first, "id"))
    #expect(field(named, "0", "withdrawOrderId") == "w-17" && field(named, "0", "status") == "2")
    #expect(field(named, "0", "amount") == "0.49990000")
    #expect(money.ask("GET", history, "withdrawOrderId=other").text == "[]")
    #expect(money.ask("GET", history, "status=6").text == "[]")
    #expect(field(money.ask("GET", history, "coin=BTC"), "0", "network") == "BTC")
  }

  private func values(_ name: String, _ path: String, _ parameters: String) throws -> [String] {
    let answer = money.ask("GET", "capital/" + path, parameters)
    let entries = try #require(try JSONValue.parse(answer.body).elements, "\(answer.text)")
    return entries.map { $0[name]?.text ?? "-" }
  }

  @Test func `the filters of the deposit history combine`() throws {
    try money.venue.administer(
      .money(.addAddresses(AddAddresses(network: "BTC", addresses: ["1first"]))))
    #expect(money.ask("GET", "capital/deposit/address", "coin=BTC&amount=1").status == 200)
    for (transaction, confirmations) in [("0xAB", 1), ("5Kd3", 2), ("cd", 2)] as [(String, UInt32)]
    {
      money.house.pass(1)
      try money.report(transaction, 5_000, confirmations: confirmations)
    }
    let all = ["cd", "5Kd3", "0xAB", "by-hand"]
    let expected: [String: [String]] = [
      "txId=ab": ["0xAB"], "txId=0xCD&limit=1": ["cd"], "txId=5Kd3": ["5Kd3"], "txId=5kd3": [],
      "txId=by-hand&limit=1": ["by-hand"], "txId=ab&status=0&coin=btc": ["0xAB"],
      "txId=ab&status=1": [], "txId=ab&coin=USDT": [], "txId=ab&offset=1": [],
      "txId=ab&startTime=\(money.venue.time / 1000)": [], "status=1&offset=1&limit=1": ["5Kd3"],
      "txId=&includeSource=": all, "includeSource=maybe&idList=x": all,
    ]
    for (parameters, found) in expected {
      #expect(try values("txId", "deposit/hisrec", parameters) == found, "\(parameters)")
    }
    #expect(try values("sourceAddress", "deposit/hisrec", "limit=1&includeSource=True") == [""])
    #expect(try values("sourceAddress", "deposit/hisrec", "limit=1") == ["-"])
  }

  @Test func `the filters of the withdrawal history combine`() throws {
    _ = try money.payee()
    var ids: [String] = []
    for name in ["a", "b", "c"] {
      money.house.pass(1)
      let made = money.apply(Self.apply + "0.1&name=cold&withdrawOrderId=\(name)")
      ids.append(try #require(field(made, "id")))
    }
    let (a, b, c) = (ids[0], ids[1], ids[2])
    let expected: [String: [String]] = [
      "idList=\(a),\(c),other": [c, a], "idList=\(a)%2C%20\(b)&offset=1": [a],
      "idList=": [c, b, a],
      "idList=%5B%22\(a)%22%5D&limit=1": [a], "idList=\(a)&status=6": [],
      "withdrawOrderId=a&idList=\(a)&status=2&coin=BTC": [a], "withdrawOrderId=a&idList=\(b)": [],
      "withdrawOrderId=a&status=6": [], "withdrawOrderId=a&coin=USDT": [],
      "withdrawOrderId=a&offset=1": [],
      "withdrawOrderId=a&startTime=\(money.venue.time / 1000)": [],
    ]
    for (parameters, found) in expected {
      #expect(try values("id", "withdraw/history", parameters) == found, "\(parameters)")
    }
  }

  @Test func `refusals have the numbers that clients know`() throws {
    _ = try money.payee()
    let expected = [
      "2.5": "-4023 2 BTC can be withdrawn now.",
      "0.0001": "-4022 The amount must be between 0.001 and 5.",
      "0.00100001": "-4021 The amount must be a multiple of 0.00001.",
      "0.5&addressTag=7": "-4106 Withdrawals on BTC do not use a tag.",
      "0.5&walletType=1": "-1020 This operation is not supported.",
      "0.5&transactionFeeFlag=true": "-1020 This operation is not supported.",
    ]
    for (amount, failure) in expected {
      #expect(money.apply(Self.apply + amount).failure == "400 " + failure)
    }
    #expect(
      money.apply("coin=BTC&address=bc1q&amount=1").failure
        == "400 -4007 This is not a valid address on BTC.")
    #expect(money.apply("coin=XYZ&address=bc1q&amount=1").failure.hasPrefix("400 -4018 "))
    try money.set { $0.takesWithdrawals = false }
    #expect(
      money.apply(Self.apply + "1").failure == "400 -4019 Withdrawals of BTC on BTC are closed.")
  }

  @Test func `coins tell their networks, and the book and the quota what may leave`() throws {
    _ = try money.payee()
    _ = money.apply(Self.apply + "0.5")
    let coins = money.ask("GET", "capital/config/getall")
    #expect(field(coins, "0", "networkList", "0", "withdrawFee") == "0.00010000")
    #expect(field(coins, "0", "networkList", "0", "minConfirm") == "2")
    #expect(field(coins, "0", "withdrawing") == "0.50000000")
    #expect(field(coins, "0", "locked") == "0.00000000")
    let book = money.ask("GET", "capital/withdraw/address/list")
    #expect(field(book, "0", "address") == MoneyHouse.address)
    #expect(book.text.contains("\"whiteStatus\":true"))
    #expect(
      field(money.ask("GET", "asset/assetDetail"), "BTC", "withdrawFee")
        == "0.00010000")
    _ = money.venue.send("POST", "/api/v3/order", SpecialVenueTests.sell)
    _ = money.venue.send("POST", "/api/v3/order", SpecialVenueTests.buy, key: Venue.bobKey)
    let quota = money.ask("GET", "capital/withdraw/quota")
    #expect(field(quota, "wdQuota") == "120000.00000000", "\(quota.text)")
    #expect(field(quota, "usedWdQuota") == "30000.00000000")
  }

  @Test func `an address for deposits is taken once`() throws {
    let path = "capital/deposit/address"
    #expect(money.ask("GET", path, "coin=BTC").failure.hasPrefix("400 -4042 "))
    try money.venue.administer(
      .money(.addAddresses(AddAddresses(network: "BTC", addresses: ["1first", "1second"]))))
    let taken = money.ask("GET", path, "coin=BTC&network=BTC")
    #expect(taken.text == "{\"address\":\"1first\",\"coin\":\"BTC\",\"tag\":\"\",\"url\":\"\"}")
    #expect(money.ask("GET", path, "coin=BTC").text == taken.text)
    try money.set { $0.takesDeposits = false }
    #expect(money.ask("GET", path, "coin=BTC").failure.hasPrefix("400 -4042 "))
  }

  @Test func `an account without a person keeps its answers`() {
    let key = Venue.bobKey
    for (method, path) in [
      ("POST", "withdraw/apply"), ("GET", "deposit/address"), ("GET", "withdraw/quota"),
    ] {
      let answer = money.venue.send(method, "/sapi/v1/capital/\(path)", key: key)
      #expect(answer.failure == "400 -1020 This operation is not supported.")
    }
    let coins = money.venue.send("GET", "/sapi/v1/capital/config/getall", key: key)
    #expect(coins.text.contains("\"networkList\":[]") && !coins.text.contains("withdrawFee"))
  }
}
