// CandleCacheTests: candle streams are served from memory and match the stored rows.

import Schema
import Storage
import Testing
import Wire

@testable import Market

@Suite struct CandleCacheTests {
  /// A row reader that counts its reads.
  private final class CountedRows: RowReader {
    let store = MemoryStore()
    var reads = 0

    func row(_ key: [UInt8]) -> [UInt8]? {
      reads += 1
      return store.row(key)
    }

    func scan(
      from: [UInt8], upTo: [UInt8], reverse: Bool,
      _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
    ) {
      reads += 1
      store.scan(from: from, upTo: upTo, reverse: reverse, body)
    }
  }

  private static let start: Int64 = 1_795_237_445_123_456

  @Test(arguments: [300_000, 40_000_000, 14_400_000_000] as [Int64])
  func `current and just-closed candles are published without reading rows`(
    step: Int64
  ) throws {
    let rows = CountedRows()
    let model = try ReadModel(rows: rows, appliedIndex: 0, stamp: 0)
    func run(_ batch: EventBatch) {
      var changes = RowBatch()
      var updates: [MarketUpdate] = []
      _ = model.fold(batch, into: &changes, updates: &updates)
      rows.store.write(changes)
    }
    run(Fixture.definitions(stamp: Self.start))
    var venue = ReferenceExchange(seed: 3, start: Self.start, step: step)
    var updateCount = 0
    for entry in 0..<300 {
      let before = venue.stamp
      run(venue.run(entries: 1))
      guard let first = venue.trades.first(where: { $0.symbol.value == 1 }) else { continue }
      for interval in Interval.allCases {
        for offset in [0, Interval.utcPlus8] {
          let running = interval.start(of: venue.stamp, offset: offset)
          let closed = interval.start(of: running - 1, offset: offset)
          for openTime in running > before ? [closed, running] : [running]
          where openTime >= first.stamp {
            rows.reads = 0
            let candle = try model.candle(
              SymbolID(1), interval, openTime: openTime, offset: offset)
            let end = interval.end(of: openTime, offset: offset)
            #expect(
              candle == CandleTests.naive(venue.trades, 1, from: openTime, upTo: end),
              "\(interval.name) \(offset) entry \(entry)")
            #expect(rows.reads == 0, "\(interval.name) \(offset) entry \(entry)")
            updateCount += 1
          }
        }
      }
    }
    #expect(updateCount > 1000)
  }
}
