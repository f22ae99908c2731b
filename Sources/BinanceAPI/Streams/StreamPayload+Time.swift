// StreamPayload+Time: payloads of the time-driven streams (candles, tickers, average and reference
// prices, auctions). A delisted market has none.
//
// Invariants: each candle is sent as closed exactly once, with its final values, even without
// trades; after a gap only the latest are sent, and clients fetch the rest from `klines`.
// Not here: advancing time in an idle market (Replica).

import Gateway
import Market
import Schema
import Support

extension StreamPayload {
  /// The maximum number of closed candles sent at once.
  private static let closedMax = 10

  /// The candles that closed after `from` and up to `to`, oldest first.
  func closedCandles(
    _ interval: Interval, offset: Int64, from: Int64, to: Int64, _ unit: TimeUnit
  ) -> [[UInt8]] {
    guard symbol.status != .break else { return [] }
    var closed: [[UInt8]] = []
    var end = interval.start(of: to, offset: offset)
    while end > from, closed.count < Self.closedMax {
      let openTime = interval.start(of: end - 1, offset: offset)
      guard let payload = candle(interval, offset, openTime, closed: true, time: to, unit) else {
        break
      }
      closed.append(payload)
      end = openTime
    }
    return closed.reversed()
  }

  /// Returns the stream's current payload at `time`, or `nil` if there is none.
  func present(_ kind: StreamName.Kind, time: Int64, _ unit: TimeUnit) -> [UInt8]? {
    guard symbol.status != .break else { return nil }
    switch kind {
    case .auction: return auction(time, unit)
    case .candle(let interval, let offset):
      let openTime = interval.start(of: time, offset: offset)
      return candle(interval, offset, openTime, closed: false, time: time, unit)
    case .averagePrice: return averagePrice(time, unit)
    case .referencePrice: return referencePrice(time, unit)
    case .ticker: return ticker(over: .day1, time) { full($0, time, unit, &$1) }
    case .miniTicker: return ticker(over: .day1, time) { mini($0, time, unit, &$1) }
    case .windowTicker(let window):
      return ticker(over: window, time) { self.window(window, $0, time, unit, &$1) }
    case .trade, .aggregateTrade, .bookTicker, .depth, .partialDepth, .allMiniTickers,
      .allWindowTickers:
      return nil
    }
  }

  // Ignores read errors. The next query for an unreadable row stops the node.
  private func candle(
    _ interval: Interval, _ offset: Int64, _ openTime: Int64, closed: Bool, time: Int64,
    _ unit: TimeUnit
  ) -> [UInt8]? {
    let found = try? model.candle(symbol.id, interval, openTime: openTime, offset: offset)
    guard let candle = found else { return nil }
    let end = interval.end(of: openTime, offset: offset)
    return object {
      head("kline", time, unit, &$0)
      $0.key("k")
      $0.object {
        $0.time("t", candle.openTime, unit)
        $0.time("T", end - 1, unit)
        $0.field("s", symbol.name)
        $0.field("i", interval.name)
        $0.field("f", candle.firstTrade)
        $0.field("L", candle.lastTrade)
        $0.field("o", decimal: candle.open, scale: quote)
        $0.field("c", decimal: candle.close, scale: quote)
        $0.field("h", decimal: candle.high, scale: quote)
        $0.field("l", decimal: candle.low, scale: quote)
        $0.field("v", sum: candle.volume, scale: base)
        $0.field("n", candle.count)
        $0.field("x", closed)
        $0.field("q", sum: candle.quoteVolume, scale: quote)
        $0.field("V", sum: candle.takerBuyVolume, scale: base)
        $0.field("Q", sum: candle.takerBuyQuoteVolume, scale: quote)
        $0.field("B", "0")
      }
    }
  }

  private func averagePrice(_ time: Int64, _ unit: TimeUnit) -> [UInt8]? {
    guard let average = model.averagePrice(symbol.id, now: time), average.closeTime > 0 else {
      return nil
    }
    return object {
      head("avgPrice", time, unit, &$0)
      $0.field("i", "\(average.minutes)m")
      $0.field("w", decimal: average.price, scale: quote)
      $0.time("T", average.closeTime, unit)
    }
  }

  private func referencePrice(_ time: Int64, _ unit: TimeUnit) -> [UInt8] {
    let reference = model.referencePrice(symbol, now: time)
    return object {
      $0.field("e", "referencePrice")
      $0.field("s", symbol.name)
      $0.key("r")
      if let price = reference.price { $0.decimal(price, scale: quote) } else { $0.null() }
      $0.time("t", reference.time, unit)
    }
  }

  private func auction(_ time: Int64, _ unit: TimeUnit) -> [UInt8]? {
    guard let call = symbol.schedule.auction, let indication = try? model.indication(symbol) else {
      return nil
    }
    return auction(call, indication, time, unit)
  }

  /// Returns the last payload about a call, which has ended or was cancelled.
  func auction(ended call: CallAuction, _ unit: TimeUnit) -> [UInt8] {
    var call = call
    call.ends = model.stamp
    return auction(call, AuctionIndication(time: model.stamp), model.stamp, unit)
  }

  private func auction(
    _ call: CallAuction, _ indication: AuctionIndication, _ time: Int64, _ unit: TimeUnit
  ) -> [UInt8] {
    object {
      head("auction", time, unit, &$0)
      AuctionJSON.write(call, of: symbol, unit, to: &$0)
      AuctionJSON.write(indication, of: call, scales: (base, quote), unit, to: &$0)
      $0.field("status", symbol.publishedStatus.text)
    }
  }

  private func ticker(
    over window: Interval, _ time: Int64, _ body: (TickerStatistics, inout JSONWriter) -> Void
  ) -> [UInt8]? {
    model.ticker(symbol.id, over: window, now: time).map { ticker in object { body(ticker, &$0) } }
  }

  private func mini(
    _ ticker: TickerStatistics, _ time: Int64, _ unit: TimeUnit, _ json: inout JSONWriter
  ) {
    head("24hrMiniTicker", time, unit, &json)
    json.field("c", decimal: ticker.last, scale: quote)
    json.field("o", decimal: ticker.open, scale: quote)
    json.field("h", decimal: ticker.high, scale: quote)
    json.field("l", decimal: ticker.low, scale: quote)
    json.field("v", sum: ticker.volume, scale: base)
    json.field("q", sum: ticker.quoteVolume, scale: quote)
  }

  private func change(_ ticker: TickerStatistics, _ json: inout JSONWriter) {
    json.field("p", decimal: ticker.change, scale: quote)
    json.key("P")
    json.decimal(sum: ticker.changePercent, scale: 3, decimals: 3)
  }

  private func period(_ ticker: TickerStatistics, _ unit: TimeUnit, _ json: inout JSONWriter) {
    json.time("O", ticker.openTime, unit)
    json.time("C", ticker.closeTime, unit)
    json.field("F", ticker.firstTrade)
    json.field("L", ticker.lastTrade)
    json.field("n", ticker.count)
  }

  private func full(
    _ ticker: TickerStatistics, _ time: Int64, _ unit: TimeUnit, _ json: inout JSONWriter
  ) {
    head("24hrTicker", time, unit, &json)
    change(ticker, &json)
    json.field("w", decimal: ticker.weightedAverage, scale: quote)
    json.field("x", decimal: ticker.previousClose, scale: quote)
    json.field("c", decimal: ticker.last, scale: quote)
    json.field("Q", decimal: ticker.lastQuantity, scale: base)
    json.field("b", decimal: ticker.bid.price, scale: quote)
    json.field("B", decimal: ticker.bid.quantity, scale: base)
    json.field("a", decimal: ticker.ask.price, scale: quote)
    json.field("A", decimal: ticker.ask.quantity, scale: base)
    json.field("o", decimal: ticker.open, scale: quote)
    json.field("h", decimal: ticker.high, scale: quote)
    json.field("l", decimal: ticker.low, scale: quote)
    json.field("v", sum: ticker.volume, scale: base)
    json.field("q", sum: ticker.quoteVolume, scale: quote)
    period(ticker, unit, &json)
  }

  private func window(
    _ window: Interval, _ ticker: TickerStatistics, _ time: Int64, _ unit: TimeUnit,
    _ json: inout JSONWriter
  ) {
    head("\(window.name)Ticker", time, unit, &json)
    change(ticker, &json)
    json.field("o", decimal: ticker.open, scale: quote)
    json.field("h", decimal: ticker.high, scale: quote)
    json.field("l", decimal: ticker.low, scale: quote)
    json.field("c", decimal: ticker.last, scale: quote)
    json.field("w", decimal: ticker.weightedAverage, scale: quote)
    json.field("v", sum: ticker.volume, scale: base)
    json.field("q", sum: ticker.quoteVolume, scale: quote)
    period(ticker, unit, &json)
  }
}
