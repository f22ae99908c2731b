// SteppedQueryTests: the queries whose cost grows with the number of markets or with age, and who pays for queries.

import Market
import Schema
import Support
import Testing

@testable import BinanceAPI
@testable import Gateway

extension Venue {
  fileprivate static func name(_ number: Int) -> String { "M\(number)USDT" }

  fileprivate func list(markets: Int) throws {
    let alice = try #require(model.catalog.directory.account(named: "alice")).id
    for number in 0..<markets {
      try administer(.addAsset(AddAsset(name: "M\(number)", scale: 8)))
      try administer(
        .addSymbol(
          AddSymbol(
            name: Self.name(number), base: "M\(number)", quote: "USDT",
            filters: RESTFixture.btcusdt.filters, makerRate: 0, takerRate: 0)))
      let asset = try #require(model.catalog.asset(named: "M\(number)")).id
      try administer(
        .deposit(ManualMovement(account: alice, asset: asset, amount: 1 << 40, id: "m\(number)")))
    }
  }

  /// Lets Alice sell to Bob, after `pause` microseconds.
  fileprivate func trade(_ number: Int, price: Int = 10, after pause: Int64 = 200_000) throws {
    time += pause
    let order = "symbol=\(Self.name(number))&type=LIMIT&timeInForce=GTC&quantity=1&price=\(price)"
    for (side, key) in [("SELL", RESTFixture.apiKey), ("BUY", Self.bobKey)] {
      let response = send("POST", "/api/v3/order", "\(order)&side=\(side)", key: key)
      try #require(response.status == 200, "\(response.text)")
    }
  }

  /// Runs a query, and calls `between` after each step but the last.
  fileprivate func run(_ action: Action, between: () throws -> Void = {}) throws -> (
    response: Response, steps: Int, costliest: Int
  ) {
    var (action, steps, costliest) = (action, 0, 0)
    while case .readState(_, _, let step, _) = action {
      if steps > 0 { try between() }
      let before = rows.cost
      action = step(model)
      (steps, costliest) = (steps + 1, max(costliest, rows.cost - before))
    }
    return (finish(action), steps, costliest)
  }

  fileprivate func open(_ path: String, _ query: String = "") -> Action {
    let request = HTTPRequest(
      method: "GET", path: path, query: Array(query.utf8), address: ClientAddress("1.2.3.4"))
    return RESTAPI().handle(
      request, catalog: model.catalog, secrets: secrets, time: time, limiter: RateLimiter())
  }
}

@Suite struct SteppedQueryTests {
  private static let day: Int64 = 86_400_000_000

  @Test(arguments: [30, 300])
  func `a page across markets takes steps of the same size`(markets: Int) throws {
    let venue = try Venue()
    try venue.list(markets: markets)
    for number in 0..<markets { try venue.trade(number) }
    let middle = venue.time / 1000
    for number in 0..<markets { try venue.trade(number) }
    for kind in ["orders", "trades"] {
      let (response, steps, costliest) = try venue.run(
        venue.action("GET", "/castle/v1/\(kind)", "limit=10&endTime=\(middle)"))
      let symbols = response.json[kind]?.elements?.compactMap { $0["symbol"]?.text }
      #expect(symbols == (1...10).map { Venue.name(markets - $0) })
      #expect(steps > markets / 20 && costliest < 1000, "\(steps) \(costliest)")
    }
  }

  @Test func `trades between the steps change neither a page nor a statement`() throws {
    let (venue, markets) = (try Venue(), 610)
    try venue.list(markets: markets)
    for number in 0..<markets { try venue.trade(number) }
    let index = venue.model.appliedIndex
    // The first of these markets is read in the first step, and the second in a later one.
    let (page, steps, _) = try venue.run(venue.action("GET", "/castle/v1/trades", "limit=2")) {
      for number in [markets - 1, 0] { try venue.trade(number) }
    }
    #expect(page.index == index)
    let trades = page.json["trades"]?.elements
    #expect(steps > 1 && trades?.compactMap { $0["id"]?.integer } == [1, 1])
    #expect(trades?.compactMap { $0["symbol"]?.text } == [1, 2].map { Venue.name(markets - $0) })

    let alice = try #require(venue.model.catalog.directory.account(named: "alice")).id
    // A trade at the same time as the statement's start is either in all of its parts or in none.
    for pause in [0, 200_000] as [Int64] {
      let before = venue.rows.cost
      var reader = try StatementReader(of: alice, from: 0, to: .max, start: 0, venue.model)
      #expect(venue.rows.cost - before < 2 * markets)
      try venue.trade(0, after: pause)
      var lines: [Statement.Line] = []
      while !reader.isDone { lines += try reader.read(venue.model) }
      #expect(lines.allSatisfy { $0.kind != .opening || $0.amount == 0 })
      #expect(lines.last?.kind == .closing && lines.count { $0.kind == .trade } > 2 * markets)
    }
  }

  @Test func `lists of markets are complete, and need no leader`() throws {
    let venue = try Venue()
    try venue.list(markets: 1000)
    let names = venue.model.catalog.symbols.map(\.name)
    let some = "[" + names.prefix(100).map { "\"\($0)\"" }.joined(separator: ",") + "]"
    for (path, query, count, expected) in [
      ("exchangeInfo", "", 1001, 3), ("ticker/24hr", "", 1001, 2),
      ("ticker/24hr", "symbolStatus=HALT", 0, 2), ("ticker", "symbols=\(some)", 100, 5),
    ] {
      let action = venue.open("/api/v3/\(path)", query)
      if case .readState(let linearizable, _, _, _) = action { #expect(!linearizable) }
      let index = venue.model.appliedIndex
      let (response, steps, _) = try venue.run(action) { try venue.trade(0) }
      let json = try JSONValue.parse(response.body, bytesMax: 4 << 20)
      let list = (json["symbols"] ?? json).elements
      #expect(list?.compactMap { $0["symbol"]?.text } == Array(names.prefix(count)), "\(path)")
      #expect(steps == expected && response.index == index, "\(path)")
    }
  }

  @Test func `the candles of an old market cost what it has traded, in bounded steps`() throws {
    let (venue, query) = (try Venue(), "symbol=M0USDT&interval=1d&timeZone=5:37&limit=1000")
    try venue.list(markets: 1)
    for _ in 0..<16 { try venue.trade(0, after: 60 * Self.day) }
    let before = venue.rows.cost
    let quiet = try venue.run(venue.open("/api/v3/klines", query)).response
    #expect(quiet.json.elements?.count == 901)
    #expect(venue.rows.cost - before < 600)

    // Each day now has a trade in the quarter of an hour that the time zone divides.
    let midnight = Self.day - (5 * 60 + 37) * 60_000_000
    venue.time += Self.day - venue.time % Self.day + midnight
    for number in 0..<300 { try venue.trade(0, price: 10 + number, after: Self.day) }
    let (busy, _, costliest) = try venue.run(venue.open("/api/v3/klines", query))
    let closes = busy.json.elements?.suffix(300).compactMap { $0.elements?[4].text }
    #expect(closes == (0..<300).map { "\(10 + $0).00000000" })
    #expect(costliest < 1000)
  }

  @Test func `a signed read names its account`() throws {
    let venue = try Venue()
    let alice = try #require(venue.model.catalog.directory.account(named: "alice")).id
    for path in ["/api/v3/account", "/api/v3/openOrders", "/castle/v1/trades"] {
      switch venue.action("GET", path) {
      case .read(_, .account(let payer), _), .readState(_, .account(let payer), _, _):
        #expect(payer == alice)
      default: Issue.record("\(path) names no account")
      }
    }
  }
}
