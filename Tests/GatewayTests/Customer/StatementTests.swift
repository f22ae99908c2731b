// StatementTests: statements balance exactly for any activity and any period.

import Market
import Schema
import TestSupport
import Testing
import Wire

@testable import CustomerAPI
@testable import Gateway

@Suite struct StatementTests {
  @Test(arguments: 0..<6 as Range<UInt64>)
  func `a statement balances over any period`(seed: UInt64) throws {
    var random = SeededRandom(seed)
    let venue = try Venue()
    let start = venue.time
    for step in 0..<300 {
      venue.time += Int64.random(in: 1...5_000_000, using: &random)
      let key = Bool.random(using: &random) ? RESTFixture.apiKey : Venue.bobKey
      let side = Bool.random(using: &random) ? "BUY" : "SELL"
      let price = Int.random(in: 19_990...20_010, using: &random)
      let quantity = Int.random(in: 1...90, using: &random)
      _ = venue.send(
        "POST", "/api/v3/order",
        "symbol=BTCUSDT&side=\(side)&type=LIMIT&timeInForce=GTC&quantity=0.0\(quantity)&price=\(price)",
        key: key)
      if step % 20 == 0 { try move(venue, step, &random) }
    }
    let alice = try #require(venue.model.catalog.directory.account(named: "alice")).id
    for _ in 0..<20 {
      let from = Int64.random(in: (start - 10)...venue.time, using: &random)
      let to = Int64.random(in: (from + 1)...(venue.time + 10), using: &random)
      let lines = try Self.lines(of: alice, from: from, to: to, venue.model)
      var sums: [AssetID: Int64] = [:]
      for line in lines { sums[line.asset, default: 0] += line.amount }
      #expect(sums.values.allSatisfy { $0 == 0 }, "seed \(seed), \(from) to \(to): \(sums)")
      #expect(lines.allSatisfy { $0.kind != .opening || $0.amount >= 0 })
      // The next period's opening balances equal this period's closing balances.
      let next = try Self.lines(of: alice, from: to, to: to + 1, venue.model)
      for closing in lines where closing.kind == .closing {
        let opening = next.first { $0.kind == .opening && $0.asset == closing.asset }
        #expect((opening?.amount ?? 0) == 0 - closing.amount)
      }
    }
    let all = try Self.lines(of: alice, from: start + 1, to: .max, venue.model)
    #expect(all.contains { $0.kind == .fee } && all.contains { $0.kind == .withdrawal })
  }

  /// Reads all pages, each in as many steps as it needs.
  private static func lines(
    of account: AccountID, from: Int64, to: Int64, _ model: ReadModel
  ) throws -> [Statement.Line] {
    var (lines, next): ([Statement.Line], Int64?) = ([], from)
    while let start = next {
      var reader = try StatementReader(of: account, from: from, to: to, start: start, model)
      while !reader.isDone { lines += try reader.read(model) }
      next = reader.next
    }
    return lines
  }

  @Test func `pages a long statement without splitting simultaneous lines`() throws {
    let venue = try Venue()
    let (start, count) = (venue.time, 12_000)
    let asset = try #require(venue.model.catalog.asset(named: "BTC")).id
    let alice = try #require(venue.model.catalog.directory.account(named: "alice")).id
    for number in 0..<count {
      // Put more than a page of movements at one timestamp.
      if !(3_000..<9_000).contains(number) { venue.time += 1 }
      let funds = ManualMovement(account: alice, asset: asset, amount: 1, id: "many-\(number)")
      try venue.administer(.deposit(funds))
    }
    let lines = try Self.lines(of: alice, from: start + 1, to: venue.time + 1, venue.model)
    #expect(
      lines.filter { $0.kind == .deposit }.map(\.reference) == (0..<count).map { "many-\($0)" })
    #expect(lines.first?.kind == .opening && lines.last?.kind == .closing)
    #expect(lines.filter { $0.asset == asset }.reduce(0) { $0 + $1.amount } == 0)
  }

  @Test func `renders a long page in chunks, so that streams do not wait for it`() throws {
    let venue = try Venue()
    let (start, count) = (venue.time, 1_000)
    let asset = try #require(venue.model.catalog.asset(named: "BTC")).id
    let alice = try #require(venue.model.catalog.directory.account(named: "alice")).id
    venue.time += 1
    for number in 0..<count {
      try venue.administer(
        .deposit(ManualMovement(account: alice, asset: asset, amount: 1, id: "n\(number)")))
    }
    let reader = try StatementReader(
      of: alice, from: start + 1, to: venue.time + 1, start: start + 1, venue.model)
    let failure = Response(status: 500, body: [])
    let action = try StatementTable.page(
      reader, as: .ledger, venue.model, next: { "\($0)" },
      again: { step in
        .readState(then: { (try? step($0)) ?? .respond(failure) }, failure: failure)
      })
    venue.steps = []
    let rows = String(decoding: venue.finish(action).body, as: UTF8.self).split(separator: "\r\n")
    #expect(venue.steps.count(where: { $0 == "readState" }) == 5)
    let references = rows.filter { $0.contains(",deposit,") }.map { $0.split(separator: ",").last }
    #expect(references == (0..<count).map { "n\($0)"[...] })
  }

  private func move(
    _ venue: Venue, _ step: Int, _ random: inout SeededRandom
  ) throws {
    let directory = venue.model.catalog.directory
    let alice = try #require(directory.account(named: "alice")).id
    let bob = try #require(directory.account(named: "bob")).id
    let asset = try #require(venue.model.catalog.asset(named: "BTC")).id
    let amount = Int64.random(in: 1...1_000_000, using: &random)
    let funds = ManualMovement(account: alice, asset: asset, amount: amount, id: "random-\(step)")
    switch step % 60 {
    case 0: _ = venue.apply(.withdraw(funds))
    case 20: _ = venue.apply(.deposit(funds))
    default:
      _ = venue.apply(
        .transfer(
          InternalTransfer(from: alice, to: bob, asset: asset, amount: amount, id: "t-\(step)")))
    }
  }
}
