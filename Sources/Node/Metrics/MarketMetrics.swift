// Metrics for alerts on markets with an empty side.
//
// Invariant: the number of series is bounded, however many markets there are.
// Not here: responding to alerts (docs).

import Admin
import Market
import Schema
import Support

/// The state of the markets, refreshed every few seconds.
struct MarketMetrics: Sendable {
  /// The most markets that get a series of their own.
  static let namedMax = 100

  private var withEmptySide = 0
  /// The labels of each empty side of the first `namedMax` such markets.
  private var emptySides: [String] = []

  init() {}

  /// O(symbols), and reads no row.
  init(_ model: ReadModel) {
    let empty = model.marketsWithEmptySide()
    withEmptySide = empty.count
    for (symbol, lacksBids, lacksAsks) in empty.prefix(Self.namedMax) {
      if lacksBids { emptySides.append("symbol=\"\(symbol.name)\",side=\"bid\"") }
      if lacksAsks { emptySides.append("symbol=\"\(symbol.name)\",side=\"ask\"") }
    }
  }

  /// The figures for `/metrics`.
  var text: String {
    Metrics.gauge(
      "markets_with_empty_side", "Open markets without bids or without asks.",
      [("", "\(withEmptySide)")])
      + Metrics.gauge(
        "market_side_empty", "1 for each empty side of the first \(Self.namedMax) such markets.",
        emptySides.map { ($0, "1") })
  }
}
