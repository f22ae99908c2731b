// MarketMetricsTests: the bound on the series of markets.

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
  private func market(_ id: UInt32, _ status: SymbolStatus = .trading) -> Event {
    let symbol = SymbolInfo(
      id: SymbolID(id), name: "M\(id)", base: AssetID(1), quote: AssetID(2),
      status: status,
      filters: SymbolFilters(
        minPrice: 1, maxPrice: 10, tickSize: 1, minQuantity: 1, maxQuantity: 10, stepSize: 1),
      makerRate: 0, takerRate: 0)
    return .symbolChanged(symbol)
  }

  private func batch(_ events: [Event]) -> EventBatch {
    var batch = EventBatch()
    batch.begin(index: 1, stamp: 1)
    for event in events { batch.append(event) }
    return batch
  }

  @Test func `all markets are counted, and only the first ones are named`() throws {
    let model = try ReadModel(rows: NoRows(), appliedIndex: 0, stamp: 0)
    var (rows, updates) = (RowBatch(), [MarketUpdate]())
    let events = [market(1, .halt), market(2, .auction)] + (3...152).map { market($0) }
    _ = model.fold(batch(events), into: &rows, updates: &updates)
    let lines = MarketMetrics(model).text.split(separator: "\n")
    #expect(lines.contains("castle_markets_with_empty_side 150"))
    #expect(lines.count { $0.hasPrefix("castle_market_side_empty{") } == 200)
  }
}
