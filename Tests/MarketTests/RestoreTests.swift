// RestoreTests: market data and account queries across the ids that a restore skips, from the real engine's events.

import Engine
import Schema
import Testing
import Wire

@testable import Market

private let symbol = SymbolID(1)

extension Venue {
  fileprivate mutating func restore() {
    let (lastIndex, lastTime) = (index, stamp)
    (index, stamp) = (index + 1, stamp + 200_000)
    var (events, rows) = (EventBatch(), RowBatch())
    events.begin(index: index, stamp: stamp)
    exchange.beginRestore(lastIndex: lastIndex, stamp: lastTime, &events)
    exchange.passTime(to: stamp, &events)
    exchange.collectRows(into: &rows)
    _ = publisher.run(events, with: rows)
  }

  fileprivate mutating func place(_ side: Side, by trader: (account: AccountID, key: KeyID))
    -> OrderID?
  {
    let order = PlaceOrder(
      account: trader.account, symbol: symbol, side: side, type: .limit, timeInForce: .gtc,
      quantity: 100_000_000, quoteOrderQuantity: 0, price: 100,
      clientOrderID: ShortText("r\(requests)") ?? .empty)
    guard case .placed(let placed)? = run([(trader.key, .placeOrder(order))]).first else {
      return nil
    }
    return placed.order.id
  }

  /// Trades twice before a restore and three times after it, within one second.
  fileprivate static func restored() throws -> Venue {
    var venue = try Venue()
    for trade in 0..<5 {
      if trade == 2 { venue.restore() }
      _ = venue.place(.sell, by: venue.traders[0])
      _ = venue.place(.buy, by: venue.traders[1])
    }
    return venue
  }

  /// The running model, and one that is rebuilt from its rows.
  fileprivate func models() throws -> [ReadModel] {
    [publisher.model, try ReadModel(rows: publisher.model.rows, appliedIndex: index, stamp: stamp)]
  }
}

struct RestoreTests {
  @Test func `candles and tickers count trades, not their ids`() throws {
    var venue = try Venue.restored()
    for _ in 0..<2 {
      for model in try venue.models() {
        #expect(model.ticker24(symbol, now: venue.stamp)?.count == 5)
        #expect(try model.statistics(symbol, since: 0, now: venue.stamp)?.count == 5)
        #expect(try CandleRows.last(model.rows, symbol, .minute1, before: .max)?.count == 5)
      }
      venue.stamp += 120_000_000
      _ = venue.run([])
    }
  }

  @Test func `trades are paged by id across the gap`() throws {
    for model in try Venue.restored().models() {
      let all = try model.trades(symbol, fromID: nil, limit: 10).map(\.id)
      try #require(all.count == 5 && all[1] == TradeID(2) && all[2].value > 1 << 40)
      for (from, first) in [(2, 1), (3, 2), (all[3].value, 3), (all[4].value + 1, 5)] {
        let page = try model.trades(symbol, fromID: TradeID(from), limit: 2)
        #expect(page.map(\.id) == Array(all[first...].prefix(2)))
      }
      let aggregates = try model.aggregateTrades(symbol, fromID: 2, start: nil, end: nil, limit: 2)
      #expect(aggregates.map(\.id) == [2, all[2].value])
    }
  }

  @Test func `the next depth update continues a snapshot from after the restore`() throws {
    var venue = try Venue.restored()
    venue.stamp += 1_000_000
    venue.restore()
    let snapshots = try venue.models().map { $0.depth(symbol, limit: 1)?.lastUpdateID }
    _ = venue.place(.buy, by: venue.traders[0])
    let next = try #require(venue.publisher.model.depth(symbol, limit: 1)).lastUpdateID
    #expect(snapshots == [next - 1, next - 1])
  }

  @Test func `the open order of a new account is found by account and by id`() throws {
    var venue = try Venue.restored()
    let create = CreateAccount(
      name: "new", permissions: .trade, limits: .standard,
      apiKey: String(repeating: "n", count: 64), sealedSecret: [1])
    guard case .account(let account, let key)? = venue.run([(.admin, .createAccount(create))]).first
    else { throw WireError.invalid("account") }
    let funds = ManualMovement(account: account, asset: AssetID(2), amount: 1_000, id: "new")
    _ = venue.run([(.admin, .deposit(funds))])
    let placed = venue.place(.buy, by: (account, key))
    let order = try #require(placed)
    for model in try venue.models() {
      #expect(try model.account(ofOrder: order, symbol) == account)
      let open = model.indexes.orders.items(of: account, on: symbol, limit: 9)
      #expect(open.map(\.key.orderRow) == [RowKeys.openOrder(account, symbol, order)])
      #expect(model.catalog.directory.nextKey(after: venue.traders[1].key)?.id == key)
    }
  }

  @Test func `the audit log is read in both directions across the gap`() throws {
    var venue = try Venue.restored()
    _ = venue.run([(.admin, .setFeatures(.icebergs))])
    let model = venue.publisher.model
    let all = try model.records(after: 0, limit: 100)
    try #require(all.count >= 2 && all[all.count - 2].note.action == AuditRecord.restoreAction)
    #expect(try model.records(before: .max, limit: 100) == all.reversed())
    let first = try model.firstRecord(from: venue.stamp)
    #expect(try model.records(after: first - 1, limit: 10) == all.suffix(2))
    #expect(try model.records(after: model.recordNumber(beforeLast: 2), limit: 10) == all.suffix(2))
  }
}
