// AdminFeeTierTests: fee tiers from the admin request to the commission routes and the reports,
// with the real engine.

import Market
import Schema
import Support
import Testing

@testable import Gateway

@Suite struct AdminFeeTierTests {
  private static let day: Int64 = 86_400_000_000
  private static let schedule = """
    {"asset":" usdt","tiers":[{"volume":"0","maker":"0.0009","taker":"0.001"},\
    {"volume":"50 000","maker":-0.0001,"taker":"0.0008"}]}
    """

  private let admin: AdminFixture
  private var venue: Venue { admin.venue }

  init() throws {
    admin = try AdminFixture()
    let set = admin.post("fee-tiers", Self.schedule)
    #expect(field(set, "tiers", "1", "maker") == "-0.00010000", "\(set.text)")
  }

  /// Alice offers 1 BTC at 60,000 USDT, and Bob takes it.
  private func trade() {
    let order = "symbol=BTCUSDT&type=LIMIT&timeInForce=GTC&quantity=1&price=60000&side="
    #expect(venue.send("POST", "/api/v3/order", order + "SELL").status == 200)
    let bought = venue.send("POST", "/api/v3/order", order + "BUY", key: Venue.bobKey)
    #expect(field(bought, "status") == "FILLED")
  }

  /// Returns Alice's maker rate according to each commission route.
  private func makerRates() -> Set<String?> {
    let test = "symbol=BTCUSDT&side=BUY&type=MARKET&quantity=1&computeCommissionRates=true"
    return [
      field(venue.send("GET", "/api/v3/account"), "commissionRates", "maker"),
      field(
        venue.send("GET", "/api/v3/account/commission", "symbol=BTCUSDT"), "standardCommission",
        "maker"),
      field(venue.send("POST", "/api/v3/order/test", test), "standardCommissionForOrder", "maker"),
      field(venue.send("GET", "/sapi/v1/asset/tradeFee"), "0", "makerCommission"),
    ]
  }

  private func standing() -> [String?] {
    let response = venue.send("GET", "/castle/v1/account/feeTier")
    let seen = admin.get("accounts/alice/fee-tier")
    let names = ["tier", "volume", "volumeToday", "tierTomorrow"]
    #expect(names.map { field(seen, $0) } == names.map { field(response, $0) })
    return names.map { field(response, $0) }
  }

  @Test func `the commission routes follow the volume without a new order`() {
    #expect(field(venue.get("/castle/v1/feeTiers"), "symbols", "0") == "BTCUSDT")
    #expect(
      field(venue.send("GET", "/castle/v1/account/feeTier"), "volumeToNextTier") == "50000.00000000"
    )
    trade()
    #expect(makerRates() == ["0.00090000"])
    #expect(standing() == ["1", "0.00000000", "60000.00000000", "2"])
    venue.time += Self.day
    #expect(makerRates() == ["-0.00010000"])
    #expect(standing() == ["2", "60000.00000000", "0.00000000", "2"])
    venue.time += 29 * Self.day
    #expect(standing() == ["2", "60000.00000000", "0.00000000", "1"])
    venue.time += Self.day
    #expect(makerRates() == ["0.00090000"])
  }

  @Test func `own rates and excepted symbols replace the tier`() {
    let except = Self.schedule.dropLast() + #","exceptSymbols":["btc/usdt"]}"#
    #expect(field(admin.post("fee-tiers", String(except)), "exceptSymbols", "0") == "BTCUSDT")
    #expect(makerRates() == ["0.00100000"])
    #expect(admin.post("fee-tiers", Self.schedule).status == 200)
    let own = #"{"account":"alice","standard":{"maker":"0.0003"}}"#
    #expect(admin.post("symbols/BTCUSDT/commission", own).status == 200)
    #expect(makerRates() == ["0.00030000"])
    #expect(field(admin.get("accounts/alice/fee-tier"), "ownRates", "0") == "BTCUSDT")
  }

  @Test func `volumes outlast the schedule but not its valuation asset`() {
    trade()
    venue.time += Self.day
    #expect(admin.post("fee-tiers", #"{"none":true}"#).status == 200)
    #expect(
      venue.get("/castle/v1/feeTiers").text == #"{"asset":null,"days":30,"symbols":[],"tiers":[]}"#)
    #expect(admin.post("fee-tiers", Self.schedule).status == 200)
    #expect(standing()[1] == "60000.00000000")
    #expect(admin.post("fee-tiers", Self.schedule.replacing("usdt", with: "BTC")).status == 200)
    #expect(admin.post("fee-tiers", Self.schedule).status == 200)
    #expect(standing()[1] == "0.00000000")
  }

  @Test func `a rebate is a negative commission in the history and in every report`() throws {
    trade()
    venue.time += Self.day
    let start = venue.time
    trade()
    let trades = venue.send("GET", "/api/v3/myTrades", "symbol=BTCUSDT")
    #expect(field(trades, "1", "commission") == "-0.00010000")
    #expect(field(trades, "1", "commissionAsset") == "BTC")
    #expect(field(admin.get("reports/fees?days=1"), "fees", "0", "trades") == "0.00070000")
    #expect(field(admin.get("reports/market-fees?days=1"), "fees", "0", "amount") == "0.00070000")

    let catalog = venue.model.catalog
    let alice = try #require(catalog.directory.account(named: "alice")?.id)
    var statement = try StatementReader(
      of: alice, from: start, to: start + 1, start: start, venue.model)
    let lines = try statement.read(venue.model)
    let btc = lines.filter { $0.asset == RESTFixture.btc.id }
    #expect(btc.map(\.amount) == [900_000_000, -100_000_000, 10_000, -800_010_000])

    var (reader, past) = (PostingReader(since: start), PastBalances())
    while let postings = try reader.read(venue.model) {
      for posting in postings { past.undo(posting) }
    }
    var before: [Int64] = []
    try past.each(venue.model) { account, asset, amount in
      if asset == RESTFixture.btc.id, [.fees, alice].contains(account) { before.append(amount) }
    }
    #expect(before == [100_000, 900_000_000])
  }

  @Test(arguments: [
    (#"[]"#, "a schedule needs 1 to 16 tiers, not 0"),
    (#"[{"volume":0,"taker":0}]"#, "tiers[0].maker is missing"),
    (#"[{"volume":0,"maker":"--1","taker":0}]"#, "tiers[0].maker is not a decimal number"),
    (#"[{"volume":"1,000","maker":0,"taker":0}]"#, "tiers[0].volume is ambiguous"),
    (#"[{"volume":0,"maker":0,"taker":0.2}]"#, "the taker rate of tier 1 must be from 0 to 0.1"),
    (#"[{"volume":0,"maker":-0.002,"taker":0.001}]"#, "the lowest taker rate, 0.001"),
    (#"[],"symbols":[],"exceptSymbols":[]"#, "symbols cannot be combined with exceptSymbols"),
  ])
  func `an invalid schedule is rejected with its cause`(tiers: String, message: String) {
    let response = admin.post("fee-tiers", #"{"asset":"USDT","tiers":\#(tiers)}"#)
    #expect(response.status == 400 && response.text.contains(message), "\(response.text)")
    #expect(field(admin.get("fee-tiers"), "tiers", "1", "taker") == "0.00080000")
  }

  @Test func `the audit log records every field`() {
    let details =
      "asset=USDT tier1=volume:0,maker:0.0009,taker:0.001 "
      + "tier2=volume:50000,maker:-0.0001,taker:0.0008 symbols=all"
    let log = admin.get("audit").text
    #expect(log.contains("settings.feeTiers") && log.contains(details), "\(log)")
  }
}
