// AdminConsoleTests: tests replaced values and notes in the audit log, privileges, trades and the finance report.

import Market
import Schema
import Support
import Testing

@testable import Admin
@testable import Gateway

@Suite struct AdminConsoleTests {
  private static let day: Int64 = 86_400_000_000

  private func newestDetails(_ admin: AdminFixture) -> String {
    field(admin.get("audit/search?limit=1"), "records", "0", "details") ?? ""
  }

  private func trade(_ admin: AdminFixture, buyer: String = Venue.bobKey) {
    for (side, key) in [("SELL", RESTFixture.apiKey), ("BUY", buyer)] {
      let order = "symbol=BTCUSDT&side=\(side)&type=LIMIT&timeInForce=GTC&quantity=1&price=20000"
      let response = admin.venue.finish(
        admin.venue.action("POST", "/api/v3/order", order, key: key))
      #expect(response.status == 200, "\(response.text)")
    }
  }

  @Test func `an audit record lists the replaced values`() throws {
    let admin = try AdminFixture()
    let changes = [
      ("policy", #"{"newAddressHours":48}"#, "old.newAddressHours=24"),
      ("symbols/BTCUSDT/status", #"{"status":"HALT"}"#, "old.status=trading"),
      ("allowances", #"{"asset":"BTC","levels":[{"level":1,"amount":"2"}]}"#, "old.amount=0"),
      ("limits", #"{"maxOrders":7}"#, "old.maxOrders=0"),
    ]
    for (path, body, old) in changes {
      #expect(admin.post(path, body).status == 200, "\(path)")
      let found = newestDetails(admin).split(separator: " ").filter { $0.hasPrefix("old.") }
      #expect(found == [old[...]])
    }
  }

  @Test func `a note keeps its language and spaces, and cannot imitate a field`() throws {
    let admin = try AdminFixture()
    #expect(admin.post("people", #"{"name":"ada@example.com","account":"new"}"#).status == 200)
    let watch = { (note: String) in
      admin.post("people/1/watch", #"{"watched":true,"note":"\#(note)"}"#).status
    }
    #expect(watch(#"a\u202eb"#) == 400 && watch(String(repeating: "€", count: 43)) == 400)
    #expect(watch(" Straße  AML-12 on=false") == 200)
    #expect(
      newestDetails(admin).contains("note=Stra%c3%9fe%20AML-12%20on=false"))
  }

  @Test func `callers learn their privileges`() throws {
    let admin = try AdminFixture()
    func privileges(_ token: String) -> [String] {
      admin.get("whoami", as: token).json["privileges"]?.elements?.compactMap(\.text) ?? []
    }
    let support = privileges(try admin.addOperator("sam", "support"))
    #expect(
      support.contains("lockCustomer") && !support.contains("configureMarkets")
        && !support.contains("decide"))
    #expect(
      privileges(AdminFixture.token).contains("bookFunds")
        && !privileges(AdminFixture.token).contains("decide"))
  }

  @Test func `a customer's trades are paged newest first`() throws {
    let admin = try AdminFixture()
    for _ in 0..<3 { trade(admin) }
    let path = "customers/bob/trades?symbol=BTCUSDT&limit=2"
    let first = admin.get(path)
    let second = admin.get(
      path + "&before=" + (try #require(field(first, "next"), "\(first.text)")))
    let ids = [first, second].flatMap { $0.json["trades"]?.elements ?? [] }.compactMap {
      $0["id"]?.integer
    }
    #expect(ids.count == 3 && ids == Set(ids).sorted(by: >) && second.json["next"] == .null)
    #expect(field(first, "trades", "0", "quoteQty") == "20000.00000000")
  }

  @Test
  func `the finance report has daily volume, fees and the coverage of each day's first report`()
    throws
  {
    let admin = try AdminFixture()
    let btc = try #require(admin.venue.model.catalog.asset(named: "BTC")?.id)
    let owed = try #require(admin.venue.model.reserves().first { $0.asset == btc }).owed
    func report(percent: Int64) {
      let amount = CommandFields.decimal(owed / 100 * percent, scale: 8)
      #expect(
        admin.post("custody/holdings", #"{"asset":"BTC","amount":"\#(amount)"}"#).status == 200)
    }
    report(percent: 10)
    admin.venue.time += Self.day
    for percent: Int64 in [90, 50] { report(percent: percent) }
    for _ in 0..<2 { trade(admin) }
    admin.venue.time += Self.day
    let response = admin.get("reports/finance?days=3&asset=usdt")
    let days = try #require(response.json["days"]?.elements, "\(response.text)")
    #expect(days.map { $0["volume"]?.text } == ["0.00000000", "40000.00000000", "0.00000000"])
    #expect(days[1]["fees"] == response.json["fees"] && days[1]["fees"]?.text != "0.00000000")
    #expect(
      days.map { $0["coverage"]?.text } == [nil, "0.9", "0"] && days[1]["weakest"]?.text == "BTC")
  }
}
