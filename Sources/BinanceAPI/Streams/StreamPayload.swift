// StreamPayload: the JSON of each market stream, in Binance's field order.
//
// Invariants: a removed level's quantity is 0.00000000, because clients compare the text;
// bookTicker has no `e` or `E`, which is how ccxt recognises it; partial depth has no symbol.
// Not here: candles and tickers (StreamPayload+Time), subscriptions (StreamRenderer).

import Gateway
import Market
import Schema
import Support

/// Writes the payloads of one symbol.
struct StreamPayload {
  let symbol: SymbolInfo
  let model: ReadModel
  let base: Int
  let quote: Int

  init(_ symbol: SymbolInfo, _ model: ReadModel) {
    self.symbol = symbol
    self.model = model
    base = model.catalog.baseScale(symbol)
    quote = model.catalog.quoteScale(symbol)
  }

  /// Renders an update for a kind of stream, or returns `nil` if it does not apply.
  func render(
    _ update: MarketUpdate, _ kind: StreamName.Kind, _ unit: TimeUnit
  ) -> [UInt8]? {
    switch (update, kind) {
    case (.trade(_, let trade), .trade): render(trade, unit)
    case (.aggregateTrade(let trade), .aggregateTrade): render(trade, unit)
    case (.bookTicker(let top), .bookTicker): render(top)
    case (.depth(let diff), .depth): render(diff, unit)
    case (.depth, .partialDepth(let levels, _)): partialDepth(levels)
    default: nil
    }
  }

  func object(_ body: (inout JSONWriter) -> Void) -> [UInt8] {
    var json = JSONWriter(capacity: 256)
    json.object(body)
    return json.bytes
  }

  func head(_ event: String, _ time: Int64, _ unit: TimeUnit, _ json: inout JSONWriter) {
    json.field("e", event)
    json.time("E", time, unit)
    json.field("s", symbol.name)
  }

  // MARK: Trades

  private func render(_ trade: TradeRecord, _ unit: TimeUnit) -> [UInt8] {
    object {
      head("trade", trade.time, unit, &$0)
      $0.field("t", trade.id.value)
      $0.field("p", decimal: trade.price, scale: quote)
      $0.field("q", decimal: trade.quantity, scale: base)
      $0.time("T", trade.time, unit)
      $0.field("m", trade.buyerIsMaker)
      $0.field("M", true)
    }
  }

  private func render(_ trade: AggregateTrade, _ unit: TimeUnit) -> [UInt8] {
    object {
      head("aggTrade", trade.time, unit, &$0)
      $0.aggregateTrade(trade, base: base, quote: quote, unit)
    }
  }

  // MARK: Book

  private func render(_ top: BookTicker) -> [UInt8] {
    object {
      $0.field("u", top.updateID)
      $0.field("s", symbol.name)
      $0.field("b", decimal: top.bid.price, scale: quote)
      $0.field("B", decimal: top.bid.quantity, scale: base)
      $0.field("a", decimal: top.ask.price, scale: quote)
      $0.field("A", decimal: top.ask.quantity, scale: base)
    }
  }

  private func render(_ diff: DepthDiff, _ unit: TimeUnit) -> [UInt8] {
    object {
      head("depthUpdate", diff.time, unit, &$0)
      $0.field("U", diff.firstUpdateID)
      $0.field("u", diff.lastUpdateID)
      $0.key("b")
      $0.levels(diff.bids, base: base, quote: quote)
      $0.key("a")
      $0.levels(diff.asks, base: base, quote: quote)
    }
  }

  private func partialDepth(_ levels: Int) -> [UInt8]? {
    model.depth(symbol.id, limit: levels).map { depth in
      object { $0.depth(depth, base: base, quote: quote) }
    }
  }
}
