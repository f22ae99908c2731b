// OperatorRowTests: fees per symbol and the accounts of orders, compared with the events.

import Schema
import Storage
import Testing
import Wire

@testable import Market

@Suite struct OperatorRowTests {
  private static let start: Int64 = 1_795_237_445_123_456

  private func publisher() throws -> Publisher {
    let publisher = try Publisher()
    _ = publisher.run(Fixture.definitions(stamp: Self.start))
    return publisher
  }

  private func stored(_ rows: MemoryStore) -> [RowChange] {
    rows.rows.filter {
      [MarketRows.marketFeePrefix, MarketRows.orderOwnerPrefix].contains($0.key[0])
    }
    .map { RowChange(key: $0.key, value: $0.value) }
  }

  @Test(arguments: [UInt64(41), 42])
  func `rows match the events, regardless of batches and restarts`(seed: UInt64) throws {
    var venue = ReferenceExchange(seed: seed, start: Self.start, step: 3_000_000_000)
    let events = venue.run(entries: 400)
    let whole = try publisher()
    _ = whole.run(events)
    var fees: [MarketFee: Int64] = [:]
    for event in events.events {
      if case .orderAccepted(let order) = event {
        #expect(try whole.model.account(ofOrder: order.id, order.symbol) == order.account)
      }
      guard case .trade(let trade) = event else { continue }
      for (fee, asset) in [
        (trade.makerFee, trade.makerFeeAsset), (trade.takerFee, trade.takerFeeAsset),
      ]
      where fee != 0 {
        let day = trade.stamp / EventRows.dayLength
        fees[MarketFee(day: day, symbol: trade.symbol, asset: asset), default: 0] += fee
      }
    }
    let totals = try whole.model.marketFees(since: 0, before: nil, limit: .max)
    #expect(totals.count == fees.count && Set(totals.map(\.day)).count > 1, "seed \(seed)")
    for total in totals {
      #expect(
        fees[MarketFee(day: total.day, symbol: total.symbol, asset: total.asset)] == total.amount)
    }

    var random = SeededRandom(seed)
    let (rows, catalog) = (MemoryStore(), whole.model.catalog)
    var writer = try OperatorRows(rows: rows, catalog: catalog)
    var batch = RowBatch()
    for position in events.events.indices {
      writer.note(events, position..<position + 1, behaviour: Behaviour.newest, into: &batch)
      guard random.below(20) == 0 else { continue }
      writer.store(into: &batch)
      rows.write(batch)
      batch = RowBatch()
      if random.below(3) == 0 { writer = try OperatorRows(rows: rows, catalog: catalog) }
    }
    writer.store(into: &batch)
    rows.write(batch)
    #expect(stored(rows) == stored(whole.rows), "seed \(seed)")
  }

  @Test func `the accounts of the oldest orders are forgotten`() throws {
    let (publisher, symbol) = (try Publisher(), SymbolID(1))
    var owners = try OrderOwners(MarketRows.orderOwnerPrefix, rows: publisher.rows, symbols: [])
    var batch = RowBatch()
    let ids = [1, 64, 1 << 24].map { OrderID($0) }
    for id in ids { owners.note(id.value, symbol, of: .firstCustomer, into: &batch) }
    owners.store(into: &batch)
    publisher.rows.write(batch)
    let found = try ids.map { try publisher.model.account(ofOrder: $0, symbol) }
    #expect(found == [nil, .firstCustomer, .firstCustomer])
  }
}
