// CandleRows+Volumes: restores the volumes of candles that were stored in 64 bits and did not fit.
//
// Below `Behaviour.wideVolumes`, such a row holds `Int64.max`. Finer candles, and finally the trades, have the sums.
// Not here: the row layouts (MarketRowValues).

import Schema
import Wire

extension CandleRows {
  /// Returns a stored candle with its exact volumes.
  static func restoringVolumes(
    of stored: Candle, _ rows: any RowReader, _ symbol: SymbolID, _ interval: Interval
  ) throws -> Candle {
    guard stored.volume == Int64.max || stored.quoteVolume == Int64.max else { return stored }
    let (start, end) = (stored.openTime, interval.end(of: stored.openTime))
    for finer in Interval.bases.reversed() where finer.rawValue < interval.rawValue {
      var sum = Candle(flatAt: 0, openTime: start)
      for part in try read(rows, symbol, finer, from: start, upTo: end) { sum.add(part) }
      // Older releases stored fewer intervals.
      if sum.count == stored.count { return sum }
    }
    func key(_ id: Int64) -> [UInt8] {
      Packer.bytes(MarketRows.keyBytesMax) { $0.key(MarketRows.tradePrefix, symbol, id) }
    }
    // Startup and streams read candles, and cannot wait for the archive.
    let trades = try rows.collect(
      from: key(stored.firstTrade), upTo: key(stored.lastTrade + 1), reverse: false, limit: .max,
      isLocal: true, TradeRecord.init)
    guard trades.count == stored.count else { return stored }
    var exact = stored
    (exact.volume, exact.quoteVolume, exact.takerBuyVolume, exact.takerBuyQuoteVolume) = (
      0, 0, 0, 0
    )
    for trade in trades {
      exact.addVolume(trade.quantity, trade.quoteQuantity, buyerIsMaker: trade.buyerIsMaker)
    }
    return exact
  }
}
