// CapitalTests: Binance's withdrawal and deposit address endpoints, with the real engine.

import Schema
import Support
import Testing

@testable import Gateway

@Suite struct CapitalTests {
  static let apply = "coin=BTC&address=\(FundsFixture.address)&amount="

  let funds: FundsFixture

  init() throws {
    funds = try FundsFixture()
    try funds.addAPIKeys()
  }

  @Test func `a key withdraws only to payees, and the error says when a payee becomes usable`()
    throws
  {
    #expect(
      funds.apply(Self.apply + "0.5").failure
        == "400 -4035 Add this address to your address book first.")
    _ = try funds.addPayee()
    let early = funds.apply(Self.apply + "0.5").failure
    #expect(early.hasPrefix("400 -4036 This address can be used from 2017-07-13 "))
    funds.customers.advance(86_400)
    #expect(field(funds.apply(Self.apply + "0.5"), "id")?.count == 32)
    // A key that may only trade is rejected.
    #expect(
      funds.apply(Self.apply + "0.5", key: FundsFixture.tradingKey).failure.hasPrefix("401 -2015 "))
  }

  @Test func `identical signed bytes make one withdrawal`() throws {
    _ = try funds.payee()
    let first = funds.apply(Self.apply + "0.5")
    #expect(first.status == 200 && funds.apply(Self.apply + "0.5").text == first.text)
    #expect(try values("id", "withdraw/history", "") == [field(first, "id")])
    funds.customers.advance(1)
    #expect(funds.apply(Self.apply + "0.5").status == 200)
    #expect(try values("id", "withdraw/history", "").count == 2)
  }

  @Test func `a withdrawOrderId identifies one withdrawal regardless of the other parameters`()
    throws
  {
    _ = try funds.payee()
    let first = funds.apply(Self.apply + "0.5&withdrawOrderId=w-17")
    funds.customers.advance(1)
    #expect(
      first.status == 200 && funds.apply(Self.apply + "0.5&withdrawOrderId=w-17").text == first.text
    )
    #expect(funds.apply(Self.apply + "0.6&withdrawOrderId=w-17").failure.hasPrefix("400 -4032 "))
    let history = "capital/withdraw/history"
    let named = funds.call("GET", history, "withdrawOrderId=w-17")
    #expect(field(named, "0", "id") == field(first, "id"))
    #expect(field(named, "0", "withdrawOrderId") == "w-17" && field(named, "0", "status") == "2")
    #expect(field(named, "0", "amount") == "0.49990000")
    #expect(funds.call("GET", history, "withdrawOrderId=other").text == "[]")
    #expect(funds.call("GET", history, "status=6").text == "[]")
    #expect(field(funds.call("GET", history, "coin=BTC"), "0", "network") == "BTC")
  }

  private func values(_ name: String, _ path: String, _ parameters: String) throws -> [String] {
    let response = funds.call("GET", "capital/" + path, parameters)
    let entries = try #require(try JSONValue.parse(response.body).elements, "\(response.text)")
    return entries.map { $0[name]?.text ?? "-" }
  }

  @Test func `the filters of the deposit history combine`() throws {
    try funds.venue.administer(
      .funds(.addAddresses(AddAddresses(network: "BTC", addresses: ["1first"]))))
    #expect(funds.call("GET", "capital/deposit/address", "coin=BTC&amount=1").status == 200)
    for (transaction, confirmations) in [("0xAB", 1), ("5Kd3", 2), ("cd", 2)] as [(String, UInt32)]
    {
      funds.customers.advance(1)
      try funds.report(transaction, 5_000, confirmations: confirmations)
    }
    let all = ["cd", "5Kd3", "0xAB", "by-hand"]
    let expected: [String: [String]] = [
      "txId=ab": ["0xAB"], "txId=0xCD&limit=1": ["cd"], "txId=5Kd3": ["5Kd3"], "txId=5kd3": [],
      "txId=by-hand&limit=1": ["by-hand"], "txId=ab&status=0&coin=btc": ["0xAB"],
      "txId=ab&status=1": [], "txId=ab&coin=USDT": [], "txId=ab&offset=1": [],
      "txId=ab&startTime=\(funds.venue.time / 1000)": [], "status=1&offset=1&limit=1": ["5Kd3"],
      "txId=&includeSource=": all, "includeSource=maybe&idList=x": all,
    ]
    for (parameters, found) in expected {
      #expect(try values("txId", "deposit/hisrec", parameters) == found, "\(parameters)")
    }
    #expect(try values("sourceAddress", "deposit/hisrec", "limit=1&includeSource=True") == [""])
    #expect(try values("sourceAddress", "deposit/hisrec", "limit=1") == ["-"])
  }

  @Test func `the filters of the withdrawal history combine`() throws {
    _ = try funds.payee()
    var ids: [String] = []
    for name in ["a", "b", "c"] {
      funds.customers.advance(1)
      let made = funds.apply(Self.apply + "0.1&name=cold&withdrawOrderId=\(name)")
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
      "withdrawOrderId=a&startTime=\(funds.venue.time / 1000)": [],
    ]
    for (parameters, found) in expected {
      #expect(try values("id", "withdraw/history", parameters) == found, "\(parameters)")
    }
  }

  @Test func `rejections have Binance's error codes`() throws {
    _ = try funds.payee()
    let expected = [
      "2.5": "-4023 2 BTC can be withdrawn now.",
      "0.0001": "-4022 The amount must be between 0.001 and 5.",
      "0.00100001": "-4021 The amount must be a multiple of 0.00001.",
      "0.5&addressTag=7": "-4106 Withdrawals on BTC do not use a tag.",
      "0.5&walletType=1": "-1020 This operation is not supported.",
      "0.5&transactionFeeFlag=true": "-1020 This operation is not supported.",
    ]
    for (amount, failure) in expected {
      #expect(funds.apply(Self.apply + amount).failure == "400 " + failure)
    }
    #expect(
      funds.apply("coin=BTC&address=bc1q&amount=1").failure
        == "400 -4007 This is not a valid address on BTC.")
    #expect(funds.apply("coin=XYZ&address=bc1q&amount=1").failure.hasPrefix("400 -4018 "))
    try funds.set { $0.takesWithdrawals = false }
    #expect(
      funds.apply(Self.apply + "1").failure == "400 -4019 Withdrawals of BTC on BTC are closed.")
  }

  @Test func `lists coin networks, the address book and the withdrawal quota`() throws {
    _ = try funds.payee()
    _ = funds.apply(Self.apply + "0.5")
    let coins = funds.call("GET", "capital/config/getall")
    #expect(field(coins, "0", "networkList", "0", "withdrawFee") == "0.00010000")
    #expect(field(coins, "0", "networkList", "0", "minConfirm") == "2")
    #expect(field(coins, "0", "withdrawing") == "0.50000000")
    #expect(field(coins, "0", "locked") == "0.00000000")
    let book = funds.call("GET", "capital/withdraw/address/list")
    #expect(field(book, "0", "address") == FundsFixture.address)
    #expect(book.text.contains("\"whiteStatus\":true"))
    #expect(
      field(funds.call("GET", "asset/assetDetail"), "BTC", "withdrawFee")
        == "0.00010000")
    _ = funds.venue.send("POST", "/api/v3/order", AdvancedTradingTests.sell)
    _ = funds.venue.send("POST", "/api/v3/order", AdvancedTradingTests.buy, key: Venue.bobKey)
    let quota = funds.call("GET", "capital/withdraw/quota")
    #expect(field(quota, "wdQuota") == "120000.00000000", "\(quota.text)")
    #expect(field(quota, "usedWdQuota") == "30000.00000000")
  }

  @Test func `assigns a deposit address only once`() throws {
    let path = "capital/deposit/address"
    #expect(funds.call("GET", path, "coin=BTC").failure.hasPrefix("400 -4042 "))
    try funds.venue.administer(
      .funds(.addAddresses(AddAddresses(network: "BTC", addresses: ["1first", "1second"]))))
    let taken = funds.call("GET", path, "coin=BTC&network=BTC")
    #expect(taken.text == "{\"address\":\"1first\",\"coin\":\"BTC\",\"tag\":\"\",\"url\":\"\"}")
    #expect(funds.call("GET", path, "coin=BTC").text == taken.text)
    try funds.set { $0.takesDeposits = false }
    #expect(funds.call("GET", path, "coin=BTC").failure.hasPrefix("400 -4042 "))
  }

  @Test func `assigns no deposit address to a locked customer`() throws {
    try funds.venue.administer(
      .funds(.addAddresses(AddAddresses(network: "BTC", addresses: ["1first"]))))
    let user = try funds.customers.user("ada@example.com").id
    // A lock revokes younger keys.
    funds.customers.advance(8 * 86_400)
    try funds.venue.administer(
      .users(.setUser(SetUser(user: user, change: .state(.locked)))))
    let response = funds.venue.send(
      "GET", "/sapi/v1/capital/deposit/address", "coin=BTC", key: FundsFixture.tradingKey)
    #expect(response.failure.hasPrefix("400 -4042 A locked or closed account"))
    #expect(try funds.venue.model.depositAddress(funds.account, network: "BTC") == nil)
  }

  @Test func `values are not shown in the asset of a delisted market`() throws {
    let venue = funds.venue
    let sample = RESTFixture.btcusdt
    try venue.administer(.addAsset(AddAsset(name: "EUR", scale: 8)))
    try venue.administer(
      .addSymbol(
        AddSymbol(
          name: "BTCEUR", base: "BTC", quote: "EUR", filters: sample.filters, makerRate: 0,
          takerRate: 0)))
    #expect(field(funds.send("GET", "wallet"), "quote") == "USDT")
    let symbol = try #require(venue.model.catalog.symbol(named: sample.name)).id
    try venue.administer(.delistSymbol(DelistSymbol(symbol: symbol, time: 0)))
    #expect(field(funds.send("GET", "wallet"), "quote") == "EUR")
    let coins = try JSONValue.parse(funds.call("GET", "capital/config/getall").body).elements
    #expect(coins?.first { $0["coin"]?.text == "USDT" }?["trading"] == .bool(false))
  }

  @Test func `an account without a user cannot use the funding routes`() {
    let key = Venue.bobKey
    for (method, path) in [
      ("POST", "withdraw/apply"), ("GET", "deposit/address"), ("GET", "withdraw/quota"),
    ] {
      let response = funds.venue.send(method, "/sapi/v1/capital/\(path)", key: key)
      #expect(response.failure == "400 -1020 This operation is not supported.")
    }
    let coins = funds.venue.send("GET", "/sapi/v1/capital/config/getall", key: key)
    #expect(coins.text.contains("\"networkList\":[]") && !coins.text.contains("withdrawFee"))
  }
}
