// EventRowTests: stored events are complete, numbered, indexed by account and subject to retention.

import Schema
import Storage
import Testing
import Wire

@testable import Market

@Suite struct EventRowTests {
  private static let start: Int64 = 1_795_237_445_123_456

  private static func entries(_ batch: EventBatch) -> [EntryEvents] {
    batch.entries.indices.map {
      EntryEvents(
        index: batch.entries[$0].index, stamp: batch.entries[$0].stamp, batch.events(of: $0))
    }.filter { !$0.events.isEmpty }
  }

  @Test func `pages of any size return all events, and all entries of an account`()
    throws
  {
    let publisher = try Publisher()
    _ = publisher.run(Fixture.definitions(stamp: Self.start))
    var venue = ReferenceExchange(seed: 5, start: Self.start, step: 600_000_000)
    let batch = venue.run(entries: 300)
    _ = publisher.run(batch)
    let all = Self.entries(batch)
    for limit in [1, 7, 10_000] {
      var found: [EntryEvents] = []
      while case let page = try publisher.model.events(
        from: found.last.map { $0.index + 1 } ?? 2, limit: limit), !page.isEmpty
      {
        found += page
      }
      #expect(found == all)
    }
    var accounts: Set<AccountID> = []
    for entry in all {
      for event in entry.events { event.event.forEachAccount { accounts.insert($0) } }
    }
    #expect(accounts.count > 1)
    for account in accounts {
      let own = all.filter { entry in
        var isOwn = false
        for event in entry.events { event.event.forEachAccount { isOwn = isOwn || $0 == account } }
        return isOwn
      }
      var found: [EntryEvents] = []
      while case let page = try publisher.model.events(
        from: found.last.map { $0.index + 1 } ?? 0, of: account, limit: 9), !page.isEmpty
      {
        found += page
      }
      #expect(found == own)
      #expect(try publisher.model.lastChange(account) == own.last?.stamp)
    }
  }

  @Test func `expired days are removed whole, and the oldest retained position is reported`()
    throws
  {
    let publisher = try Publisher()
    _ = publisher.run(Fixture.definitions(stamp: Self.start))
    #expect(publisher.model.oldestEvent == 1)
    var venue = ReferenceExchange(seed: 6, start: Self.start, step: 3_600_000_000)
    let batch = venue.run(entries: 400)
    _ = publisher.run(batch)
    let oldest = publisher.model.oldestEvent
    let today = (batch.entries.last?.stamp ?? 0) / EventRows.dayLength
    let first = try #require(batch.entries.first { $0.stamp / EventRows.dayLength >= today - 7 })
    #expect(oldest == first.index)
    let expired = publisher.model.takeExpiredRows()
    #expect(expired.count == 2)
    for range in expired { #expect(range.from.lexicographicallyPrecedes(range.upTo)) }
    #expect(expired[0].upTo == MarketRows.eventKey(oldest))
    #expect(publisher.model.takeExpiredRows().isEmpty)
    #expect(try publisher.model.events(from: 0, limit: 1).first?.index ?? 0 >= oldest)
  }

  @Test func `completed days can be removed early, but the current day cannot`() throws {
    let publisher = try Publisher()
    _ = publisher.run(Fixture.definitions(stamp: Self.start))
    var venue = ReferenceExchange(seed: 6, start: Self.start, step: 3_600_000_000)
    let batch = venue.run(entries: 70)
    _ = publisher.run(batch)
    let days = Set(batch.entries.map { $0.stamp / EventRows.dayLength }).sorted()
    #expect(days.count > 2)
    var rows = RowBatch()
    for day in days.dropFirst() {
      #expect(publisher.model.expireOldestEvents(into: &rows))
      let first = batch.entries.first { $0.stamp / EventRows.dayLength == day }
      #expect(publisher.model.oldestEvent == first?.index)
      let ranges = publisher.model.takeExpiredRows()
      #expect(ranges.first?.upTo == MarketRows.eventKey(publisher.model.oldestEvent))
    }
    #expect(!publisher.model.expireOldestEvents(into: &rows))
    #expect(publisher.model.takeExpiredRows().isEmpty)
    publisher.rows.write(rows)
    let again = try ReadModel(
      rows: publisher.rows, appliedIndex: publisher.model.appliedIndex, stamp: venue.stamp)
    #expect(again.oldestEvent == publisher.model.oldestEvent)
  }

  @Test func `an account's page counts only its own events and ends at the read limit`()
    throws
  {
    let publisher = try Publisher()
    _ = publisher.run(Fixture.definitions(stamp: Self.start))
    func run(_ indexes: ClosedRange<UInt64>, others: Int64) {
      var batch = EventBatch()
      for index in indexes {
        batch.begin(index: index, stamp: Self.start)
        for id in 0...others {
          let account: UInt64 = id == 0 ? 1001 : 1002
          batch.append(
            .orderAccepted(
              Fixture.order(id, account: account, .buy, price: 1, quantity: 1, at: Self.start)))
        }
      }
      _ = publisher.run(batch)
    }
    func page(from index: UInt64) throws -> [UInt64] {
      try publisher.model.events(from: index, of: AccountID(1001), limit: 20).map(\.index)
    }
    run(2...41, others: 50)
    #expect(try page(from: 2) == Array(2...21))
    run(42...61, others: 5000)
    let short = try page(from: 42)
    #expect((1..<10).contains(short.count), "\(short.count)")
    #expect(short == Array((42...).prefix(short.count)))
  }

  @Test func `the event sequence restarts after an older binary has run`() throws {
    let publisher = try Publisher()
    _ = publisher.run(Fixture.definitions(stamp: Self.start))
    var venue = ReferenceExchange(seed: 7, start: Self.start, step: 1000)
    _ = publisher.run(venue.run(entries: 10))
    let later = try ReadModel(rows: publisher.rows, appliedIndex: 20, stamp: Self.start)
    #expect(later.oldestEvent == 21)
    #expect(try later.events(from: 0, limit: 100).isEmpty)
    var batch = EventBatch()
    batch.begin(index: 21, stamp: Self.start + 1_000_000)
    batch.append(.orderAccepted(Fixture.order(1, .buy, price: 1, quantity: 1, at: Self.start)))
    var rows = RowBatch()
    var updates: [MarketUpdate] = []
    _ = later.fold(batch, into: &rows, updates: &updates)
    publisher.rows.write(rows)
    #expect(later.oldestEvent == 21)
    #expect(try later.events(from: 0, limit: 100) == Self.entries(batch))
    #expect(try later.events(from: 0, of: AccountID(1001), limit: 100) == Self.entries(batch))
  }

  @Test func `a node that retains no events still tracks when an account changed`() throws {
    let rows = MemoryStore()
    let model = try ReadModel(rows: rows, appliedIndex: 0, stamp: 0, eventDays: 0)
    var batch = EventBatch()
    batch.begin(index: 1, stamp: 50)
    batch.append(.orderAccepted(Fixture.order(1, .buy, price: 1, quantity: 1, at: 50)))
    var changes = RowBatch()
    var updates: [MarketUpdate] = []
    _ = model.fold(batch, into: &changes, updates: &updates)
    rows.write(changes)
    #expect(model.oldestEvent == 2)
    #expect(try model.events(from: 0, limit: 10).isEmpty)
    #expect(try model.lastChange(AccountID(1001)) == 50)
    #expect(try model.lastChange(AccountID(1002)) == nil)
  }
}
