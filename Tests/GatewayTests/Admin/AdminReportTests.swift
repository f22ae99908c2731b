// AdminReportTests: daily fees, statements for operators, and verification levels that expire.

import Market
import Schema
import Support
import Testing

@testable import Admin
@testable import Gateway

@Suite struct AdminReportTests {
  private let admin: AdminFixture
  private static let day: Int64 = 86_400_000_000

  init() throws { admin = try AdminFixture() }

  private func trade() {
    for (side, key) in [("SELL", RESTFixture.apiKey), ("BUY", Venue.bobKey)] {
      let order = "symbol=BTCUSDT&side=\(side)&type=LIMIT&timeInForce=GTC&quantity=1&price=20000"
      let response = admin.venue.finish(
        admin.venue.action("POST", "/api/v3/order", order, key: key))
      #expect(response.status == 200, "\(response.text)")
    }
  }

  @Test func `the daily fees add up to the fee account's balance`() throws {
    trade()
    admin.venue.time += Self.day
    trade()
    trade()
    let fees = try admin.venue.model.fees(since: 0, limit: 100).items
    #expect(try admin.venue.model.fees(since: 0, limit: 1).next == fees.last?.day)
    #expect(Set(fees.map(\.day)).count == 2)
    var sums: [AssetID: Int64] = [:]
    for sum in fees { sums[sum.asset, default: 0] += sum.ofTrades + sum.ofWithdrawals }
    var held: [AssetID: Int64] = [:]
    for balance in try admin.venue.model.balances(.fees) where balance.free != 0 {
      held[balance.asset] = balance.free
    }
    #expect(sums == held && !sums.isEmpty)
    let response = admin.get("reports/fees?days=1")
    #expect(response.json["fees"]?.elements?.count == fees.count { $0.day == fees.last?.day })
    #expect(admin.get("reports/fees?days=0").status == 400)
  }

  @Test func `operators get the same statement as the customer`() throws {
    trade()
    admin.venue.time += 1
    let response = admin.get("accounts/alice/statement?days=7")
    #expect(response.status == 200 && response.text.hasPrefix("time,kind,asset,in,out"))
    #expect(response.text.contains(",trade,BTC,"))
    #expect(admin.get("accounts/nobody/statement").status != 200)
  }

  @Test func `a verification level expires after its last day and falls back to the one below`()
    throws
  {
    let invited = admin.post("people", #"{"name":"ada@example.com","account":"new"}"#)
    let user = UserID(UInt64(try #require(field(invited, "person"))) ?? 0)
    let date = CivilTime.text(admin.venue.time + Self.day).prefix(10)
    let reported = #"{"level":2,"until":"\#(date)","note":"case 17"}"#
    #expect(admin.post("people/\(user.value)/level", reported).status == 200)
    let found = try #require(admin.venue.model.catalog.directory.user(user))
    let lastDay = (admin.venue.time / Self.day + 1) * Self.day
    #expect(found.level(at: lastDay) == 2 && found.level(at: lastDay + Self.day) == 1)
    #expect(admin.get("audit?last=1").text.contains("note=case%2017"))
    for wrong in [
      #"{"level":2,"until":"2001-01-01"}"#, #"{"level":4}"#, #"{"until":"2099-01-01"}"#,
    ] { #expect(admin.post("people/\(user.value)/level", wrong).status == 400) }
  }
}
