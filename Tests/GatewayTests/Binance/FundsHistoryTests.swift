// FundsHistoryTests: customers' deposit and withdrawal history, with the real engine.

import Market
import Schema
import Support
import Testing

@testable import Gateway

@Suite struct FundsHistoryTests {
  static let deposits = "/sapi/v1/capital/deposit/hisrec"
  static let withdrawals = "/sapi/v1/capital/withdraw/history"

  /// A venue with Alice and Bob in which commands are one second apart.
  struct Bank {
    let venue: Venue
    let alice: AccountID
    let bob: AccountID
    let btc: AssetID

    init() throws {
      venue = try Venue()
      alice = try #require(venue.model.catalog.directory.account(named: "alice")?.id)
      bob = try #require(venue.model.catalog.directory.account(named: "bob")?.id)
      btc = try #require(venue.model.catalog.asset(named: "BTC")?.id)
    }

    func run(_ command: Command) throws {
      venue.time += 1_000_000
      try venue.administer(command)
    }

    func withdraw(_ id: String, _ moves: [(WithdrawalState, String)]) throws {
      try run(
        .requestWithdrawal(
          RequestWithdrawal(
            account: alice, asset: btc, amount: 300_000_000, fee: 50_000, network: "BTC",
            address: "bc1q", id: id)))
      for (state, note) in moves {
        try run(
          .moveWithdrawal(MoveWithdrawal(account: .operator, id: id, state: state, note: note)))
      }
    }

    /// Returns the ids in a history response, in order.
    func ids(_ path: String, _ parameters: String = "", key: String = RESTFixture.apiKey)
      -> [String]
    {
      let response = venue.send("GET", path, parameters, key: key)
      let entries = (try? JSONValue.parse(response.body))?.elements ?? []
      return entries.map { $0["id"]?.text ?? "" }
    }
  }

  @Test func `a withdrawal shows its destination, fee and times`() throws {
    let bank = try Bank()
    try bank.withdraw("w1", [(.approved, "seen"), (.sent, "0xabc"), (.confirmed, "")])
    #expect(
      bank.venue.send("GET", Self.withdrawals).text
        == "[{\"id\":\"w1\",\"amount\":\"3.00000000\",\"transactionFee\":\"0.00050000\","
        + "\"coin\":\"BTC\",\"status\":6,\"address\":\"bc1q\",\"addressTag\":\"\","
        + "\"txId\":\"0xabc\",\"applyTime\":\"2017-07-12 02:42:00\","
        + "\"completeTime\":\"2017-07-12 02:42:03\",\"network\":\"BTC\",\"transferType\":0,"
        + "\"info\":\"\",\"confirmNo\":1,\"walletType\":0,\"txKey\":\"\"}]")
  }

  @Test func `a withdrawal booked directly by an operator shows its evidence`() throws {
    let bank = try Bank()
    try bank.run(
      .withdraw(
        ManualMovement(account: bank.alice, asset: bank.btc, amount: 100_000_000, id: "tx9")))
    let response = bank.venue.send("GET", Self.withdrawals)
    #expect(field(response, "0", "amount") == "1.00000000")
    #expect(field(response, "0", "transactionFee") == "0.00000000")
    #expect(field(response, "0", "txId") == "tx9")
    #expect(field(response, "0", "applyTime") == field(response, "0", "completeTime"))
  }

  @Test func `a deposit has Binance's format`() throws {
    let bank = try Bank()
    try bank.run(
      .deposit(ManualMovement(account: bank.alice, asset: bank.btc, amount: 150_000_000, id: "tx1"))
    )
    #expect(
      bank.venue.send("GET", Self.deposits, "limit=1").text
        == "[{\"id\":\"tx1\",\"amount\":\"1.50000000\",\"coin\":\"BTC\",\"network\":\"\","
        + "\"status\":1,\"address\":\"\",\"addressTag\":\"\",\"txId\":\"tx1\","
        + "\"insertTime\":1499827320600,\"completeTime\":1499827320600,\"transferType\":0,"
        + "\"confirmTimes\":\"1/1\",\"unlockConfirm\":1,\"walletType\":0}]")
  }

  /// Each kind of movement has its own id namespace, so all of these can use the id "x".
  @Test func `transfers between accounts are neither deposits nor withdrawals`() throws {
    let bank = try Bank()
    let funds = ManualMovement(account: bank.bob, asset: bank.btc, amount: 100_000_000, id: "x")
    func transfer(_ id: String) throws {
      try bank.run(
        .transfer(
          InternalTransfer(
            from: bank.alice, to: bank.bob, asset: bank.btc, amount: 100_000_000, id: id)))
    }
    try transfer("x")
    try transfer("y")
    #expect(bank.ids(Self.withdrawals) == [])
    #expect(bank.ids(Self.deposits, key: Venue.bobKey) == ["bob-USDT", "bob-BTC"])
    try bank.run(.deposit(funds))
    var out = funds
    out.account = bank.alice
    try bank.run(.withdraw(out))
    #expect(bank.ids(Self.withdrawals) == ["x"])
    #expect(bank.ids(Self.deposits, key: Venue.bobKey) == ["x", "bob-USDT", "bob-BTC"])
  }

  @Test func `histories are newest first and filtered by coin, time and limit`() throws {
    let bank = try Bank()
    for number in 1...3 {
      // The withdrawals are requested at :01, :04 and :07, and each is booked three seconds later.
      try bank.withdraw("w\(number)", [(.approved, ""), (.sent, ""), (.confirmed, "")])
      bank.venue.time -= 1_000_000
    }
    #expect(bank.ids(Self.withdrawals) == ["w3", "w2", "w1"])
    #expect(bank.ids(Self.withdrawals, "limit=2") == ["w3", "w2"])
    #expect(bank.ids(Self.withdrawals, "coin=BTC") == ["w3", "w2", "w1"])
    #expect(bank.ids(Self.withdrawals, "coin=USDT") == [])
    let second = RESTFixture.start / 1000 + 4_000
    #expect(bank.ids(Self.withdrawals, "startTime=\(second)&endTime=\(second)") == ["w2"])
    #expect(bank.ids(Self.withdrawals, "startTime=\(second)&endTime=\(second - 1)") == [])
    #expect(bank.ids(Self.deposits, "coin=USDT") == ["alice-USDT"])
  }

  @Test func `calendar times are correct across leap years`() {
    for (seconds, text) in [
      (0, "1970-01-01 00:00:00"), (951_782_400, "2000-02-29 00:00:00"),
      (951_868_799, "2000-02-29 23:59:59"), (951_868_800, "2000-03-01 00:00:00"),
      (1_709_164_800, "2024-02-29 00:00:00"), (4_107_542_400, "2100-03-01 00:00:00"),
      (1_735_689_599, "2024-12-31 23:59:59"),
    ] as [(Int64, String)] {
      #expect(CivilTime.text(seconds * 1_000_000) == text)
    }
  }
}
