// HistoryPagesTests: compares paged orders and trades across markets with ReferenceExchange's records.

import Schema
import Testing
import Wire

@testable import Market

extension ReadModel {
  func orders(_ account: AccountID, _ filter: HistoryFilter, status: OrderStatus? = nil) throws
    -> HistoryPage<OrderView>
  {
    try page(HistoryPageReader(ordersOf: account, filter, status: status))
  }

  func trades(_ account: AccountID, _ filter: HistoryFilter) throws -> HistoryPage<AccountTrade> {
    try page(HistoryPageReader(tradesOf: account, filter))
  }
}

@Suite struct HistoryPagesTests {
  private static let account = AccountID(1001)

  private static func venue(seed: UInt64) throws -> (ReadModel, ReferenceExchange) {
    let publisher = try Publisher()
    _ = publisher.run(Fixture.definitions(stamp: HistoryTests.start))
    // Entries arrive so fast that many share a timestamp.
    var venue = ReferenceExchange(seed: seed, start: HistoryTests.start, step: 1)
    for _ in 0..<100 { _ = publisher.run(venue.run(entries: 7)) }
    return (publisher.model, venue)
  }

  /// Reads every page in order.
  private func allPages<Value>(
    _ filter: HistoryFilter, _ page: (HistoryFilter) throws -> HistoryPage<Value>
  ) throws -> [Value] {
    var (filter, all): (HistoryFilter, [Value]) = (filter, [])
    while true {
      let page = try page(filter)
      #expect(page.entries.count <= filter.limit)
      all += page.entries
      guard let next = page.next else { return all }
      #expect(filter.before.map { next < $0 } ?? true, "the walk goes on")
      filter.before = next
    }
  }

  private static func filters(seed: UInt64, from start: Int64, to end: Int64) -> [HistoryFilter] {
    var random = SeededRandom(seed)
    return (0..<60).map { number in
      var filter = HistoryFilter()
      filter.limit = [1, 3, 20, 1000][number % 4]
      let symbol = UInt32(random.below(5))
      if symbol > 1 { filter.symbol = SymbolID(symbol - 1) }
      filter.side = random.below(2) == 0 ? nil : random.below(2) == 0 ? .buy : .sell
      if random.below(2) == 0 { filter.start = start + random.below(end - start) }
      if random.below(2) == 0 {
        filter.before = HistoryPosition(time: start + random.below(end - start + 2))
      }
      return filter
    }
  }

  @Test func `closed orders of all symbols are merged into one paginated list`() throws {
    let (model, venue) = try Self.venue(seed: 61)
    let own = venue.latest.values.filter { $0.account == Self.account }
      .sorted { ($0.createdAt, $0.symbol, $0.id) > ($1.createdAt, $1.symbol, $1.id) }
    #expect(Set(own.map(\.createdAt)).count < own.count * 9 / 10, "the seed has moments of many")
    for filter in Self.filters(seed: 62, from: HistoryTests.start, to: venue.stamp) {
      for status in [nil, OrderStatus.canceled, .partiallyFilled] {
        let found = try allPages(filter) { try model.orders(Self.account, $0, status: status) }
        let expected = own.filter {
          (status.map { [$0] } ?? [.filled, .canceled]).contains($0.status)
            && filter.symbol ?? $0.symbol == $0.symbol && filter.side ?? $0.side == $0.side
            && $0.createdAt >= filter.start && $0.createdAt < filter.before?.time ?? .max
        }
        #expect(found == expected, "\(filter) \(String(describing: status))")
      }
    }
  }

  @Test func `trades of all symbols are merged into one list, with both sides of a self-trade`()
    throws
  {
    let (model, venue) = try Self.venue(seed: 63)
    var own: [(side: Side, trade: Trade)] = []
    for trade in venue.trades {
      for order in [trade.maker, trade.taker] where order.account == Self.account {
        own.append((order.side, trade))
      }
    }
    own.sort {
      ($0.trade.stamp, $0.trade.symbol, $0.trade.id, $0.side.rawValue)
        > ($1.trade.stamp, $1.trade.symbol, $1.trade.id, $1.side.rawValue)
    }
    #expect(own.count > 100)
    for filter in Self.filters(seed: 64, from: HistoryTests.start, to: venue.stamp) {
      let found = try allPages(filter) { try model.trades(Self.account, $0) }
      let expected = own.filter { side, trade in
        filter.symbol ?? trade.symbol == trade.symbol && filter.side ?? side == side
          && trade.stamp >= filter.start && trade.stamp < filter.before?.time ?? .max
      }
      #expect(found.map(\.id) == expected.map(\.trade.id), "\(filter)")
      #expect(found.map(\.isBuyer) == expected.map { $0.side == .buy }, "\(filter)")
    }
  }

  @Test func `a filter without matches ends a page early, and the next page resumes`() throws {
    let publisher = try Publisher()
    _ = publisher.run(Fixture.definitions(stamp: HistoryTests.start))
    var batch = EventBatch()
    batch.begin(index: 2, stamp: HistoryTests.start + 1)
    for id in 1...Int64(5_500) {
      var order = Fixture.order(
        id, id == 1 ? .sell : .buy, price: 1, quantity: 1, at: HistoryTests.start + 1)
      order.status = .canceled
      batch.append(.orderClosed(order, cancelClientOrderID: .empty))
    }
    _ = publisher.run(batch)
    var filter = HistoryFilter()
    filter.side = .sell
    let first = try publisher.model.orders(Self.account, filter)
    #expect(first.entries.isEmpty)
    filter.before = first.next
    #expect(first.next != nil)
    let second = try publisher.model.orders(Self.account, filter)
    #expect(second.entries.map(\.id) == [OrderID(1)])
    #expect(second.next == nil)
  }
}
