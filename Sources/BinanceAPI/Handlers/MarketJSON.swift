// MarketJSON: JSON fragments shared by REST market data and streams.
//
// Not here: complete responses (MarketRoutes) and payloads (StreamPayload).

import Gateway
import Market
import Schema
import Support

extension JSONWriter {
  /// Writes price levels as `[["price","quantity"],...]`. A removed level has quantity 0.00000000.
  mutating func levels(_ levels: [PriceLevel], base: Int, quote: Int) {
    array {
      for level in levels {
        $0.array {
          $0.decimal(level.price, scale: quote)
          $0.decimal(level.quantity, scale: base)
        }
      }
    }
  }

  /// Writes the fields of an order book snapshot: `lastUpdateId`, `bids`, `asks`.
  mutating func depth(_ depth: DepthSnapshot, base: Int, quote: Int) {
    field("lastUpdateId", depth.lastUpdateID)
    key("bids")
    levels(depth.bids, base: base, quote: quote)
    key("asks")
    levels(depth.asks, base: base, quote: quote)
  }

  /// Writes the fields of an aggregate trade: one taker's trades at one price.
  mutating func aggregateTrade(
    _ trade: AggregateTrade, base: Int, quote: Int, _ unit: TimeUnit
  ) {
    field("a", trade.id)
    field("p", decimal: trade.price, scale: quote)
    field("q", decimal: trade.quantity, scale: base)
    field("f", trade.firstTrade.value)
    field("l", trade.lastTrade.value)
    time("T", trade.time, unit)
    field("m", trade.buyerIsMaker)
    field("M", true)
  }

  /// Writes a candle as Binance's twelve-element array. The last element is unused.
  mutating func candle(
    _ candle: Candle, closeTime: Int64, base: Int, quote: Int, _ unit: TimeUnit
  ) {
    array {
      $0.int(unit.print(candle.openTime))
      $0.decimal(candle.open, scale: quote)
      $0.decimal(candle.high, scale: quote)
      $0.decimal(candle.low, scale: quote)
      $0.decimal(candle.close, scale: quote)
      $0.decimal(sum: candle.volume, scale: base)
      $0.int(unit.print(closeTime))
      $0.decimal(sum: candle.quoteVolume, scale: quote)
      $0.int(candle.count)
      $0.decimal(sum: candle.takerBuyVolume, scale: base)
      $0.decimal(sum: candle.takerBuyQuoteVolume, scale: quote)
      $0.string("0")
    }
  }
}
