// MarketMetricsTests: the log lines of volatility halts, and the bound on the series of markets.

import Market
import Schema
import Testing
import Wire

@testable import exnode

private final class NoRows: RowReader {
  func row(_ key: [UInt8]) -> [UInt8]? { nil }
  func scan(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) {}
}

@Suite struct MarketMetricsTests {
  /// Returns a market that trades, or is in a call until the second `ends`.
  private func market(_ id: UInt32 = 1, _ cause: CallAuction.Cause? = nil, ends: Int64 = 120)
    -> Event
  {
    var symbol = SymbolInfo(
      id: SymbolID(id), name: "M\(id)", base: AssetID(1), quote: AssetID(2),
      status: cause == nil ? .trading : .auction,
      filters: SymbolFilters(
        minPrice: 1, maxPrice: 10, tickSize: 1, minQuantity: 1, maxQuantity: 10, stepSize: 1),
      makerRate: 0, takerRate: 0)
    symbol.schedule.auction = cause.map {
      CallAuction(cause: $0, begins: 0, ends: ends * 1_000_000)
    }
    return .symbolChanged(symbol)
  }

  private func batch(_ events: [Event]) -> EventBatch {
    var batch = EventBatch()
    batch.begin(index: 1, stamp: 1)
    for event in events { batch.append(event) }
    return batch
  }

  @Test func `one batch can extend a halt, end it and start the next`() {
    var catalog = Catalog()
    _ = catalog.fold(market(1, .volatility))
    let events = [
      market(1, .volatility), market(1, .extendedVolatility, ends: 240), market(),
      market(2, .operator), market(2), market(1, .volatility, ends: 400), market(1, .operator),
    ]
    let changes = HaltChange.all(in: batch(events), after: catalog)
    #expect(changes.map(\.isStart) == [false, false, true, false])
    #expect(
      changes.map(\.text) == [
        "volatility halt on M1 is extended; its call is planned until 1970-01-01 00:04:00 UTC",
        "volatility halt on M1 has ended; the status is TRADING",
        "volatility halt on M1 has started; its call is planned until 1970-01-01 00:06:40 UTC",
        "volatility halt on M1 has ended; the status is AUCTION",
      ])
  }

  @Test func `all markets are counted, and only the first ones are named`() throws {
    let model = try ReadModel(rows: NoRows(), appliedIndex: 0, stamp: 0)
    var (rows, updates) = (RowBatch(), [MarketUpdate]())
    let events = [market(1, .volatility), market(2, .operator)] + (3...152).map { market($0) }
    _ = model.fold(batch(events), into: &rows, updates: &updates)
    let lines = MarketMetrics(model).text.split(separator: "\n")
    #expect(lines.contains("castle_volatility_halts_running 1"))
    #expect(lines.contains("castle_markets_with_empty_side 150"))
    #expect(lines.count { $0.hasPrefix("castle_market_side_empty{") } == 200)
  }
}
