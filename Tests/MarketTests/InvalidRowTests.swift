// InvalidRowTests: rows with valid checksums but impossible numbers. The state hash does not cover Market's rows,
// and they can come from a peer or a bucket.

import Schema
import Storage
import Testing
import Wire

@testable import Market

@Suite struct InvalidRowTests {
  @Test func `an extreme number in a row never traps`() throws {
    var venue = try Venue()
    for (trader, side) in zip(venue.traders, [Side.buy, .sell]) {
      let order = PlaceOrder(
        account: trader.account, symbol: SymbolID(1), side: side, type: .limit, timeInForce: .gtc,
        quantity: side == .buy ? 20_000 : 10_000, quoteOrderQuantity: 0, price: 1 << 30,
        clientOrderID: .empty)
      _ = venue.run([(trader.key, .placeOrder(order))])
    }
    let store = venue.publisher.rows
    try Self.read(store, venue)
    var rejected: Set<UInt8> = []
    let kinds = Set(MarketRows.statePrefix...MarketRows.candlePrefix).union([
      MarketRows.accountTradePrefix, MarketRows.transferPrefix, MarketRows.accountEventPrefix,
    ])
    for kind in kinds.sorted() {
      let row = try #require(store.rows.first { $0.key[0] == kind })
      let changes =
        Self.variants(row.key, from: 3).map { ($0, row.value) }
        + Self.variants(row.value, from: 1).map { (row.key, $0) }
      for (key, value) in changes where key == row.key || store.row(key) == nil {
        Self.replace(row.key, with: (key, value), store)
        do { try Self.read(store, venue) } catch is WireError { rejected.insert(kind) }
        Self.replace(key, with: row, store)
      }
    }
    #expect(rejected == kinds)
  }

  @Test func `an impossible user id, scale or balance is an error`() {
    let user = User(id: UserID(2), name: .none, state: .erased, createdAt: 0)
    let asset = AssetInfo(id: AssetID(1), name: "BTC", scale: Amounts.scaleMax + 1)
    let balance: [UInt8] = [1] + repeatElement(0x7F, count: 16)
    for row in [
      (EngineRows.balanceKey(account: .fees, asset: asset.id), balance),
      (EngineRows.userKey(user.id), EngineRows.row(user)),
      (EngineRows.assetKey(asset.id), EngineRows.row(asset)),
    ] {
      let store = MemoryStore()
      Self.replace(row.0, with: row, store)
      #expect(throws: WireError.self) {
        try PastBalances().each(ReadModel(rows: store, appliedIndex: 0, stamp: 0)) { _, _, _ in }
      }
    }
  }

  @Test func `a list without all its legs or a trade without a price is an error`() {
    let list = OrderListView(
      id: OrderListID(1), account: .firstCustomer, symbol: SymbolID(1), kind: .oco,
      statusType: .allDone, status: .allDone, clientListID: .empty, createdAt: 0, updatedAt: 0,
      legs: [ListLeg(order: OrderID(1), clientOrderID: .empty)])
    var row = MarketRows.start()
    OrderListCodec.encode(list, into: &row)
    #expect(throws: WireError.self) { try ReadModel.list(row.bytes) }
    let trade = TradeRecord(
      id: TradeID(1), price: 0, quantity: 1, quoteQuantity: 0, time: 1, buyerIsMaker: true)
    let key = MarketRows.key(MarketRows.tradePrefix, SymbolID(1), 1)
    #expect(throws: WireError.self) { try TradeRecord(key: key, value: trade.encoded()) }
  }

  private static func variants(_ bytes: [UInt8], from start: Int) -> [[UInt8]] {
    stride(from: start, through: bytes.count - 8, by: 1).flatMap { offset in
      [Int64.min, 1 << 62, .max].map { number in
        var changed = bytes
        changed.replaceSubrange(offset..<offset + 8, with: Packer.bytes(8) { $0.i64(number) })
        return changed
      }
    }
  }

  private static func replace(_ key: [UInt8], with row: ([UInt8], [UInt8]), _ store: MemoryStore) {
    var batch = RowBatch()
    batch.delete(key)
    batch.put(row.0, row.1)
    store.write(batch)
  }

  /// Loads a model, runs the queries that calculate with stored numbers, and closes the depth window.
  static func read(_ store: MemoryStore, _ venue: borrowing Venue) throws {
    let (symbol, account, now) = (SymbolID(1), venue.traders[0].account, venue.stamp)
    let model = try ReadModel(rows: store, appliedIndex: venue.index, stamp: now)
    for interval in [Interval.second1, .month1] {
      _ = try model.klines(symbol, interval, start: 0, end: nil, limit: 2, now: now).map(\.count)
    }
    _ = try model.statistics(symbol, since: 0, now: now)?.changePercent
    _ = model.averagePrice(symbol, now: now)
    _ = try model.trades(symbol, fromID: TradeID(1), limit: 5)
    _ = try model.aggregateTrades(symbol, fromID: nil, start: now + 1, end: nil, limit: 5)
    _ = try model.events(from: 0, of: account, limit: 100)
    var statement = try StatementReader(of: account, from: 0, to: now, start: 0, model)
    while !statement.isDone { _ = try statement.read(model) }
    var postings = PostingReader(since: 0)
    while try postings.read(model) != nil {}
    var (events, rows, updates) = (EventBatch(), RowBatch(), [MarketUpdate]())
    events.begin(index: venue.index + 1, stamp: now + 1_000_000)
    _ = model.fold(events, into: &rows, updates: &updates)
  }
}
