// Metrics and log lines for alerts on volatility halts and on markets with an empty side.
//
// Invariant: the number of series is bounded, however many markets there are.
// Not here: the rules of a halt (Engine), responding to alerts (docs).

import Admin
import Market
import Schema
import Support

/// The state of the markets, refreshed every few seconds.
struct MarketMetrics: Sendable {
  /// The most markets that get a series of their own.
  static let namedMax = 100

  private var halts = 0
  private var withEmptySide = 0
  /// The labels of each empty side of the first `namedMax` such markets.
  private var emptySides: [String] = []

  init() {}

  /// O(symbols), and reads no row.
  init(_ model: ReadModel) {
    halts = model.catalog.symbols.count { $0.volatilityHalt != nil }
    let empty = model.marketsWithEmptySide()
    withEmptySide = empty.count
    for (symbol, lacksBids, lacksAsks) in empty.prefix(Self.namedMax) {
      if lacksBids { emptySides.append("symbol=\"\(symbol.name)\",side=\"bid\"") }
      if lacksAsks { emptySides.append("symbol=\"\(symbol.name)\",side=\"ask\"") }
    }
  }

  /// The figures for `/metrics`.
  var text: String {
    Metrics.gauge("volatility_halts_running", "Markets in a volatility halt.", [("", "\(halts)")])
      + Metrics.gauge(
        "markets_with_empty_side", "Open markets without bids or without asks.",
        [("", "\(withEmptySide)")])
      + Metrics.gauge(
        "market_side_empty", "1 for each empty side of the first \(Self.namedMax) such markets.",
        emptySides.map { ($0, "1") })
  }
}

/// The start, an extension or the end of a volatility halt.
struct HaltChange {
  let isStart: Bool
  /// The line for the server log.
  let text: String

  /// Returns the changes in a batch, given the catalog from before it. It follows the events, because one batch can
  /// end a halt and start the next.
  static func all(in batch: EventBatch, after catalog: Catalog) -> [HaltChange] {
    var latest: [SymbolID: SymbolInfo] = [:]
    return batch.infrequentPositions.compactMap { position in
      guard case .symbolChanged(let new) = batch.events[position] else { return nil }
      let old = latest.updateValue(new, forKey: new.id) ?? catalog.symbol(new.id)
      return HaltChange(from: old?.volatilityHalt, to: new)
    }
  }

  private init?(from old: CallAuction?, to symbol: SymbolInfo) {
    let subject = "volatility halt on \(symbol.name)"
    guard let new = symbol.volatilityHalt else {
      guard old != nil else { return nil }
      (isStart, text) = (false, "\(subject) has ended; the status is \(symbol.status.text)")
      return
    }
    guard new.ends != old?.ends else { return nil }
    isStart = old == nil
    text =
      "\(subject) \(isStart ? "has started" : "is extended"); "
      + "its call is planned until \(CivilTime.text(new.ends)) UTC"
  }
}
