// MarketFees: daily commission revenue per symbol and asset.
//
// Counting starts at `Behaviour.marketReports`, when every node supports it.
// Invariant: the totals depend only on the log, regardless of batching.
// Not here: totals per asset, which include withdrawal fees (FeeDays), formatting (Admin).

import Schema
import Wire

/// The commission that one symbol earned in one asset on one day.
public struct MarketFee: Hashable, Sendable {
  /// The day, counted from the start of 1970.
  public var day: Int64
  public var symbol: SymbolID
  public var asset: AssetID
  public var amount: Int64 = 0

  public init(day: Int64, symbol: SymbolID, asset: AssetID) {
    self.day = day
    self.symbol = symbol
    self.asset = asset
  }
}

/// Accumulates the latest day's totals.
struct MarketFees {
  private var sums: [(fee: MarketFee, isChanged: Bool)] = []
  /// Positions in `sums`, by symbol and asset.
  private var positions = DistinctNumbers()
  private var changed: [Int] = []

  init(rows: any RowReader) throws {
    let all = RowKey.start(MarketRows.marketFeePrefix).bytes
    let newest = try rows.collect(
      from: all, upTo: RowKey.after(all), reverse: true, limit: 1, MarketFee.read)
    guard let day = newest.first?.day else { return }
    for fee in try rows.collect(prefix: MarketFee.prefix(day).bytes, MarketFee.read) {
      sums[position(of: fee)].fee = fee
    }
  }

  mutating func note(_ trade: Trade, into rows: inout RowBatch) {
    let day = trade.stamp / EventRows.dayLength
    if let first = sums.first, first.fee.day != day {
      store(into: &rows)
      sums.removeAll()
      positions.removeAll()
    }
    add(trade.makerFee, to: MarketFee(day: day, symbol: trade.symbol, asset: trade.makerFeeAsset))
    add(trade.takerFee, to: MarketFee(day: day, symbol: trade.symbol, asset: trade.takerFeeAsset))
  }

  private mutating func add(_ amount: Int64, to total: MarketFee) {
    guard amount != 0 else { return }
    let at = position(of: total)
    sums[at].fee.amount = saturating(sums[at].fee.amount, amount)
    if !sums[at].isChanged { changed.append(at) }
    sums[at].isChanged = true
  }

  /// Returns the position of the total with this symbol and asset, and adds it if there is none.
  private mutating func position(of fee: MarketFee) -> Int {
    let at = positions.insert(Int64(fee.symbol.value) << 32 | Int64(fee.asset.value))
    if at == sums.count { sums.append((fee, false)) }
    return at
  }

  /// Writes the totals that changed since the last call.
  mutating func store(into rows: inout RowBatch) {
    for at in changed {
      sums[at].isChanged = false
      var value = MarketRows.start(capacity: 16)
      value.i64(sums[at].fee.amount)
      rows.put(sums[at].fee.key, value.bytes)
    }
    changed.removeAll(keepingCapacity: true)
  }
}

extension MarketFee {
  fileprivate static func prefix(_ day: Int64) -> ByteWriter {
    var writer = RowKey.start(MarketRows.marketFeePrefix)
    writer.i64(day)
    return writer
  }

  fileprivate var key: [UInt8] {
    var writer = Self.prefix(day)
    writer.u32(symbol.value)
    writer.u32(asset.value)
    return writer.bytes
  }

  fileprivate static func read(_ key: [UInt8], _ value: [UInt8]) throws(WireError) -> MarketFee {
    var reader = ByteReader(key)
    _ = try reader.raw(3)
    var fee = MarketFee(
      day: try reader.i64(), symbol: SymbolID(try reader.u32()), asset: AssetID(try reader.u32()))
    try reader.finish()
    reader = try MarketRows.open(value)
    fee.amount = try reader.i64()
    try reader.finish()
    return fee
  }
}

extension ReadModel {
  /// Returns up to `limit` totals from day `first` on, newest day first, starting below `before` if
  /// it is given.
  public func marketFees(since first: Int64, before: MarketFee?, limit: Int) throws -> [MarketFee] {
    let start = MarketFee.prefix(max(0, first)).bytes
    let end = before?.key ?? RowKey.after(RowKey.start(MarketRows.marketFeePrefix).bytes)
    guard start.lexicographicallyPrecedes(end) else { return [] }
    return try rows.collect(from: start, upTo: end, reverse: true, limit: limit, MarketFee.read)
  }
}
