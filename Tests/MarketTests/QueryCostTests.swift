// QueryCostTests: counts the rows that queries read, and the sizes of rows, at two sizes of the state.

import Schema
import Testing
import Wire

@testable import Market

/// Counts each seek and each row.
private final class CountingReader: RowReader {
  let rows: any RowReader
  var count = 0

  init(_ rows: any RowReader) { self.rows = rows }

  func row(_ key: [UInt8]) throws -> [UInt8]? {
    count += 1
    return try rows.row(key)
  }

  func scan(from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: ([UInt8], [UInt8]) -> Bool) throws
  {
    count += 1
    try rows.scan(from: from, upTo: upTo, reverse: reverse) {
      count += 1
      return body($0, $1)
    }
  }
}

extension Venue {
  /// Makes `count` trades in one entry.
  fileprivate mutating func trade(count: Int) {
    stamp += 1_000
    _ = run(
      (0...count).map { number in
        let (isTaker, id) = (number == count, ShortText("o\(index)-\(number)") ?? .empty)
        let trader = traders[isTaker ? 0 : 1]
        let order = PlaceOrder(
          account: trader.account, symbol: SymbolID(1), side: isTaker ? .buy : .sell, type: .limit,
          timeInForce: .gtc, quantity: Int64(isTaker ? count : 1) * 1_000_000,
          quoteOrderQuantity: 0, price: 100_000_000, clientOrderID: id)
        return (trader.key, .placeOrder(order))
      })
  }

  fileprivate func restart() throws -> (ReadModel, CountingReader) {
    let rows = CountingReader(publisher.rows)
    defer { rows.count = 0 }
    return (try ReadModel(rows: rows, appliedIndex: index, stamp: stamp), rows)
  }
}

@Suite struct QueryCostTests {
  @Test(arguments: [(2, 500), (20, 500), (1, 7_000)])
  func `a statement reads each trade about twice, in bounded steps`(entries: Int, each: Int) throws
  {
    var venue = try Venue()
    for _ in 0..<entries { venue.trade(count: each) }
    let (model, rows) = try venue.restart()
    var (next, trades, sum) = (Int64?(0), [Int64](), Int64(0))
    while let start = next {
      var reader = try StatementReader(
        of: venue.traders[0].account, from: 0, to: .max, start: start, model)
      while !reader.isDone {
        let (before, lines) = (rows.count, try reader.read(model))
        #expect(rows.count - before < 4_500 && lines.count < 1_100)
        trades += lines.filter { $0.kind == .fee }.compactMap(\.trade?.id.value)
        sum += lines.reduce(0) { $0 + $1.amount }
      }
      next = reader.next
    }
    #expect(trades.elementsEqual(1...Int64(entries * each)) && sum == 0)
    #expect(rows.count < entries * each * 5 / 2)
  }

  @Test(arguments: [500, 5_000], [18, 19, Behaviour.newest])
  func `the events of a large entry are split into rows and pages`(count: Int, version: UInt32)
    throws
  {
    var venue = try Venue(version: version)
    venue.trade(count: count)
    let (model, rows) = try venue.restart()
    let sizes = try rows.collect(prefix: MarketRows.eventKey(venue.index)) { $1.count }
    #expect(version < 19 ? sizes.count == 1 : sizes.allSatisfy { $0 < 80 << 10 })
    var (next, ordinal, pages, trades) = (UInt32?(0), UInt32(0), 0, 0)
    while let start = next {
      let page = try #require(try model.events(from: venue.index, ordinal: start, limit: 1).first)
      for (number, event) in page.events {
        try #require(number == ordinal)
        ordinal += event.numbers
        if case .trade = event { trades += 1 }
      }
      (next, pages) = (page.nextOrdinal, pages + 1)
    }
    #expect(pages == sizes.count && trades == count)
  }

  @Test(arguments: [300, 3_000])
  func `the withdrawal queues read only their results, also after a restart`(count: Int) throws {
    var venue = try Venue()
    let (ids, account) = ((0..<count).map { "w\(10_000 + $0)" }, venue.traders[0].account)
    _ = venue.run(
      ids.map {
        (
          .admin,
          .requestWithdrawal(
            RequestWithdrawal(
              account: account, asset: AssetID(1), amount: 100, fee: 1, network: "BTC",
              address: "bc1q", id: $0))
        )
      })
    _ = venue.run(
      ids.dropLast(50).enumerated().map {
        (
          .admin,
          .moveWithdrawal(
            MoveWithdrawal(
              account: .operator, id: $1, state: $0 < count - 100 ? .rejected : .approved))
        )
      })
    let (restarted, rows) = try venue.restart()
    for model in [venue.publisher.model, restarted] {
      let first = try model.payments(in: [.approved], limit: 10) { _ in true }
      let second = try model.payments(
        in: [.approved], after: first.next.flatMap { Hex.decode($0.utf8) }, limit: 10
      ) { _ in true }
      #expect((first.items + second.items).map(\.id) == Array(ids.suffix(100).prefix(20)))
      #expect(try model.payments(in: [.approved], limit: 10) { $0.network == "ETH" }.items.isEmpty)
      let review = try model.withdrawalQueue(inReview: true, offset: 45, limit: 10)
      #expect(review.page.map(\.id) == ids.suffix(5) && review.total == 50)
      #expect(model.waitingWithdrawals().mapValues(\.count) == [.requested: 50, .approved: 50])
    }
    #expect(rows.count == 25)
  }
}
