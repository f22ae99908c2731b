// AdminReportTests: daily fees, statements for operators, and verification levels that expire.

import Market
import Schema
import Support
import Testing

@testable import Admin
@testable import Gateway

@Suite struct AdminReportTests {
  private let desk: OperatorDesk
  private static let day: Int64 = 86_400_000_000

  init() throws { desk = try OperatorDesk() }

  private func trade() {
    for (side, key) in [("SELL", Edge.apiKey), ("BUY", Venue.bobKey)] {
      let order = "symbol=BTCUSDT&side=\(side)&type=LIMIT&timeInForce=GTC&quantity=1&price=20000"
      let answer = desk.venue.finish(
        desk.venue.action("POST", "/api/v3/order", order, key: key))
      #expect(answer.status == 200, "\(answer.text)")
    }
  }

  @Test func `the fees of all days are what the fee account holds`() throws {
    trade()
    desk.venue.time += Self.day
    trade()
    trade()
    let fees = try desk.venue.model.fees(since: 0)
    #expect(Set(fees.map(\.day)).count == 2)
    var sums: [AssetID: Int64] = [:]
    for sum in fees { sums[sum.asset, default: 0] += sum.ofTrades + sum.ofWithdrawals }
    var held: [AssetID: Int64] = [:]
    for balance in try desk.venue.model.balances(.fees) where balance.free != 0 {
      held[balance.asset] = balance.free
    }
    #expect(sums == held && !sums.isEmpty)
    let answer = desk.get("reports/fees?days=1")
    #expect(answer.json["fees"]?.elements?.count == fees.count { $0.day == fees.last?.day })
    #expect(desk.get("reports/fees?days=0").status == 400)
  }

  @Test func `operators get the statement that the customer gets`() throws {
    trade()
    desk.venue.time += 1
    let answer = desk.get("accounts/alice/statement?days=7")
    #expect(answer.status == 200 && answer.text.hasPrefix("time,kind,asset,in,out"))
    #expect(answer.text.contains(",trade,BTC,"))
    #expect(desk.get("accounts/nobody/statement").status != 200)
  }

  @Test func `a level ends after its last day, and the one below holds`() throws {
    let invited = desk.post("people", #"{"name":"ada@example.com","account":"new"}"#)
    let person = PersonID(UInt64(try #require(field(invited, "person"))) ?? 0)
    let date = CivilTime.text(desk.venue.time + Self.day).prefix(10)
    let told = #"{"level":2,"until":"\#(date)","note":"case 17"}"#
    #expect(desk.post("people/\(person.value)/level", told).status == 200)
    let found = try #require(desk.venue.model.catalog.directory.person(person))
    let lastDay = (desk.venue.time / Self.day + 1) * Self.day
    #expect(found.level(at: lastDay) == 2 && found.level(at: lastDay + Self.day) == 1)
    #expect(desk.get("audit?last=1").text.contains("note=case-17"))
    for wrong in [
      #"{"level":2,"until":"2001-01-01"}"#, #"{"level":4}"#, #"{"until":"2099-01-01"}"#,
    ] { #expect(desk.post("people/\(person.value)/level", wrong).status == 400) }
  }
}
