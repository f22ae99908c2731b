// Candle: the open, high, low, close and volumes of one period.
//
// Candles are also known as candlesticks, klines or OHLCV bars.
// Invariants: open and close lie between low and high; `count` is the number of trades. Volumes have 128 bits,
// which hold the sum of 2^62 trades of the largest size.
// Not here: period boundaries (Interval), closing and storing candles (SymbolMarket, MarketRows).

import Schema

/// A summary of the trades in one period.
public struct Candle: Hashable, Sendable {
  /// The start of the period.
  public var openTime: Int64
  public var open: Int64
  public var high: Int64
  public var low: Int64
  public var close: Int64
  public var volume: Int128
  public var quoteVolume: Int128
  /// The base and quote volume of trades in which the taker was the buyer.
  public var takerBuyVolume: Int128
  public var takerBuyQuoteVolume: Int128
  /// Ids of the first and last trade, -1 if there was none.
  public var firstTrade: Int64
  public var lastTrade: Int64
  /// The number of ids between those two that a restore has skipped.
  var skippedIDs: Int64 = 0

  /// Creates a candle without trades, flat at the previous trade's price.
  public init(flatAt price: Int64, openTime: Int64) {
    self.openTime = openTime
    open = price
    high = price
    low = price
    close = price
    volume = 0
    quoteVolume = 0
    takerBuyVolume = 0
    takerBuyQuoteVolume = 0
    firstTrade = -1
    lastTrade = -1
  }

  /// Creates a candle from the period's first trade.
  public init(first trade: Trade, openTime: Int64) {
    self.init(flatAt: trade.price, openTime: openTime)
    add(trade)
  }

  /// The number of trades.
  public var count: Int64 { firstTrade < 0 ? 0 : lastTrade - firstTrade + 1 - skippedIDs }

  /// The candle with its volumes limited to 64 bits, as binaries without `Behaviour.wideVolumes` store it.
  var narrowed: Candle {
    var (candle, most) = (self, Int128(Int64.max))
    (candle.volume, candle.quoteVolume) = (min(volume, most), min(quoteVolume, most))
    candle.takerBuyVolume = min(takerBuyVolume, most)
    candle.takerBuyQuoteVolume = min(takerBuyQuoteVolume, most)
    return candle
  }

  /// Adds the next trade of the period.
  mutating func add(_ trade: Trade) {
    if firstTrade < 0 {
      open = trade.price
      high = trade.price
      low = trade.price
      firstTrade = trade.id.value
    } else {
      skip(to: trade.id.value)
    }
    high = max(high, trade.price)
    low = min(low, trade.price)
    close = trade.price
    lastTrade = trade.id.value
    addVolume(trade.quantity, trade.quoteQuantity, buyerIsMaker: trade.buyerIsMaker)
  }

  @inline(__always)
  private mutating func skip(to trade: Int64) { skippedIDs &+= max(0, trade &- lastTrade &- 1) }

  @inline(__always)
  mutating func addVolume(_ base: Int64, _ quote: Int64, buyerIsMaker: Bool) {
    volume &+= Int128(base)
    quoteVolume &+= Int128(quote)
    guard !buyerIsMaker else { return }
    takerBuyVolume &+= Int128(base)
    takerBuyQuoteVolume &+= Int128(quote)
  }

  /// Merges a later candle of the same period. A candle without trades has no effect.
  mutating func add(_ part: Candle) {
    guard part.firstTrade >= 0 else { return }
    if firstTrade < 0 {
      open = part.open
      high = part.high
      low = part.low
      firstTrade = part.firstTrade
    } else {
      skip(to: part.firstTrade)
    }
    skippedIDs &+= part.skippedIDs
    high = max(high, part.high)
    low = min(low, part.low)
    close = part.close
    lastTrade = part.lastTrade
    volume &+= part.volume
    quoteVolume &+= part.quoteVolume
    takerBuyVolume &+= part.takerBuyVolume
    takerBuyQuoteVolume &+= part.takerBuyQuoteVolume
  }
}

/// Adds two amounts, saturating at `Int64.max`. Unlike `Amounts.saturatingSum`, it accepts a rebate, which is negative.
func saturating(_ a: Int64, _ b: Int64) -> Int64 {
  let (sum, overflow) = a.addingReportingOverflow(b)
  return overflow ? Int64.max : sum
}

extension Candle {
  /// Returns the quote volume divided by the volume, in quote units per whole base unit, rounded down; 0 if the volume
  /// is 0. It stays within the candle's prices, which the rounding of tiny fills would otherwise exceed.
  func averagePrice(baseScale: Int) -> Int64 {
    let product = quoteVolume.magnitude.multipliedFullWidth(
      by: UInt128(Amounts.unit(scale: UInt8(baseScale))))
    guard volume.magnitude > product.high else { return 0 }
    return min(
      max(Int64(clamping: volume.magnitude.dividingFullWidth(product).quotient), low), high)
  }
}
