// MarketRowValues: encodes and decodes the values of history rows.
//
// Invariants: decode(encode(x)) == x; key fields are not repeated in the value.
// Not here: keys (MarketRows).

import Schema
import Wire

/// A row value that is written for every trade, and is therefore encoded without allocating.
protocol PackedRowValue {
  func pack(into packer: inout Packer)
}

extension PackedRowValue {
  func encoded() -> [UInt8] { Packer.bytes(MarketRows.rowBytesMax, pack) }
}

extension RowBatch {
  /// Whether the batch should be drained. Up to this size, it stays in the processor's cache.
  @inline(__always) var isLarge: Bool { byteCount >= 256 << 10 }

  /// Adds a row whose key and value are encoded in place.
  @inline(__always)
  mutating func put(_ value: some PackedRowValue, key: (inout Packer) -> Void) {
    add(atMost: MarketRows.rowBytesMax, key: key, value: value.pack)
  }
}

extension TradeRecord: PackedRowValue {
  func pack(into packer: inout Packer) {
    packer.u8(MarketRows.version)
    packer.i64(price)
    packer.i64(quantity)
    packer.i64(quoteQuantity)
    packer.i64(time)
    packer.u8(buyerIsMaker ? 1 : 0)
  }

  init(key: [UInt8], value: [UInt8]) throws(WireError) {
    id = TradeID(try MarketRows.number(key, at: MarketRows.afterSymbol))
    var reader = try MarketRows.open(value)
    price = try reader.i64(in: .tradePrices)
    quantity = try reader.i64(in: .amounts)
    quoteQuantity = try reader.i64(in: .amounts)
    time = try reader.i64(in: .counters)
    buyerIsMaker = try reader.bool()
    try reader.finish()
  }
}

extension AggregateTrade: PackedRowValue {
  func pack(into packer: inout Packer) {
    packer.u8(MarketRows.version)
    packer.i64(price)
    packer.i64(quantity)
    packer.i64(firstTrade.value)
    packer.i64(lastTrade.value)
    packer.i64(time)
    packer.u8(buyerIsMaker ? 1 : 0)
  }

  init(symbol: SymbolID, key: [UInt8], value: [UInt8]) throws(WireError) {
    self.symbol = symbol
    id = try MarketRows.number(key, at: MarketRows.afterSymbol)
    var reader = try MarketRows.open(value)
    price = try reader.i64(in: .tradePrices)
    quantity = try reader.i64(in: .amounts)
    firstTrade = TradeID(try reader.i64())
    lastTrade = TradeID(try reader.i64())
    time = try reader.i64(in: .counters)
    buyerIsMaker = try reader.bool()
    try reader.finish()
  }
}

extension Candle: PackedRowValue {
  func pack(into packer: inout Packer) {
    // Layout 2 has volumes of 128 bits. Layout 3 adds the number of skipped trade ids to that.
    let isWide = skippedIDs > 0 || max(volume, quoteVolume) > Int128(Int64.max)
    func put(_ sum: Int128) {
      if isWide {
        packer.u128(UInt128(truncatingIfNeeded: sum))
      } else {
        packer.i64(Int64(truncatingIfNeeded: sum))
      }
    }
    packer.u8(skippedIDs > 0 ? 3 : isWide ? 2 : 1)
    packer.i64(open)
    packer.i64(high)
    packer.i64(low)
    packer.i64(close)
    put(volume)
    put(quoteVolume)
    put(takerBuyVolume)
    put(takerBuyQuoteVolume)
    packer.i64(firstTrade)
    packer.i64(lastTrade)
    if skippedIDs > 0 { packer.i64(skippedIDs) }
  }

  init(key: [UInt8], value: [UInt8]) throws(WireError) {
    openTime = try MarketRows.number(key, at: MarketRows.afterSymbol + 1)
    var (reader, version) = try MarketRows.openVersioned(value, upTo: 3)
    func sum() throws(WireError) -> Int128 {
      try version >= 2 ? Int128(bitPattern: reader.u128()) : Int128(reader.i64())
    }
    open = try reader.i64(in: .amounts)
    high = try reader.i64(in: .amounts)
    low = try reader.i64(in: .amounts)
    close = try reader.i64(in: .amounts)
    volume = try sum()
    quoteVolume = try sum()
    takerBuyVolume = try sum()
    takerBuyQuoteVolume = try sum()
    firstTrade = try reader.i64(in: .countersOrNone)
    lastTrade = try reader.i64(in: .countersOrNone)
    if version == 3 { skippedIDs = try reader.i64(in: .counters) }
    try reader.finish()
  }
}

extension AccountTrade: PackedRowValue {
  func pack(into packer: inout Packer) {
    // Layout 2 appends the order's list id.
    packer.u8(list == .none ? 1 : 2)
    packer.i64(order.value)
    packer.i64(price)
    packer.i64(quantity)
    packer.i64(quoteQuantity)
    packer.i64(commission)
    packer.u32(commissionAsset.value)
    packer.i64(time)
    packer.u8(isMaker ? 1 : 0)
    if list != .none { packer.i64(list.value) }
  }

  init(symbol: SymbolID, key: [UInt8], value: [UInt8]) throws(WireError) {
    self.symbol = symbol
    id = TradeID(try MarketRows.number(key, at: MarketRows.afterAccountAndSymbol))
    guard let last = key.last, let side = Side(rawValue: last) else { throw .invalid("side") }
    isBuyer = side == .buy
    var (reader, version) = try MarketRows.openVersioned(value)
    order = OrderID(try reader.i64())
    price = try reader.i64(in: .tradePrices)
    quantity = try reader.i64(in: .amounts)
    quoteQuantity = try reader.i64(in: .amounts)
    commission = try reader.i64(in: .signedAmounts)
    commissionAsset = AssetID(try reader.u32())
    time = try reader.i64(in: .counters)
    isMaker = try reader.bool()
    if version == 2 { list = OrderListID(try reader.i64()) }
    try reader.finish()
  }
}

extension AccountPreventedMatch {
  func encoded() -> [UInt8] {
    var writer = MarketRows.start(capacity: 64)
    writer.i64(taker.value)
    writer.i64(maker.value)
    writer.i64(group.value)
    writer.u8(mode.rawValue)
    writer.i64(price)
    writer.i64(takerQuantity)
    writer.i64(makerQuantity)
    writer.i64(time)
    return writer.bytes
  }

  init(symbol: SymbolID, key: [UInt8], value: [UInt8]) throws(WireError) {
    self.symbol = symbol
    id = PreventedMatchID(try MarketRows.number(key, at: MarketRows.afterAccountAndSymbol))
    var reader = try MarketRows.open(value)
    taker = OrderID(try reader.i64())
    maker = OrderID(try reader.i64())
    group = TradeGroupID(try reader.i64())
    guard let mode = SelfTradePrevention(rawValue: try reader.u8()) else {
      throw .invalid("self-trade prevention")
    }
    self.mode = mode
    price = try reader.i64(in: .tradePrices)
    takerQuantity = try reader.i64()
    makerQuantity = try reader.i64()
    time = try reader.i64(in: .counters)
    try reader.finish()
  }
}

extension AccountAmendment {
  func encoded() -> [UInt8] {
    var writer = MarketRows.start(capacity: 112)
    originalClientOrderID.encode(into: &writer)
    newClientOrderID.encode(into: &writer)
    writer.i64(originalQuantity)
    writer.i64(newQuantity)
    writer.i64(time)
    return writer.bytes
  }

  init(
    symbol: SymbolID, order: OrderID, key: [UInt8], value: [UInt8]
  ) throws(WireError) {
    self.symbol = symbol
    self.order = order
    execution = ExecutionID(try MarketRows.number(key, at: MarketRows.afterOrder))
    var reader = try MarketRows.open(value)
    originalClientOrderID = try ShortText.decode(&reader)
    newClientOrderID = try ShortText.decode(&reader)
    originalQuantity = try reader.i64()
    newQuantity = try reader.i64()
    time = try reader.i64(in: .counters)
    try reader.finish()
  }
}

extension Transfer {
  func encoded() -> [UInt8] {
    var writer = MarketRows.start()
    writer.u32(asset.value)
    writer.i64(amount)
    writer.text(id)
    writer.i64(time)
    return writer.bytes
  }

  init(key: [UInt8], value: [UInt8]) throws(WireError) {
    guard key.count == 23 else { throw .invalid("transfer key") }
    var fields = ByteReader(key, in: 11..<23)
    index = try fields.u64()
    ordinal = try fields.u32()
    var reader = try MarketRows.open(value)
    asset = AssetID(try reader.u32())
    amount = try reader.i64(in: .signedAmounts)
    id = try reader.text()
    time = try reader.i64(in: .counters)
    try reader.finish()
  }
}

/// The valid ranges of stored numbers. The state hash does not cover Market's rows, so their decoders reject
/// numbers that would overflow later.
extension ClosedRange<Int64> {
  /// Ids, log indexes and times.
  static var counters: Self { 0...1 << 62 }
  static var countersOrNone: Self { -1...counters.upperBound }
  static var tradePrices: Self { 1...Int64.max }
  static var amounts: Self { 0...Int64.max }
  static var signedAmounts: Self { -Int64.max...Int64.max }
}

extension ByteReader {
  mutating func i64(in range: ClosedRange<Int64>) throws(WireError) -> Int64 {
    let value = try i64()
    guard range.contains(value) else { throw .invalid("number out of range in a market row") }
    return value
  }
}
