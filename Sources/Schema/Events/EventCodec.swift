// EventCodec: the binary encoding of events in the stored event sequence.
//
// An event is its kind (u8) followed by its fields. Order times are stored relative to the entry
// timestamp.
// Invariants: decode(encode(x)) == x, except that API key secrets are omitted. Decoding never
// traps.
// Not here: row keys and versions (Market), definitions (EventCodec+Infrequent).

import Wire

/// Encodes and decodes events, except level changes and user and funds events.
public enum EventCodec {
  // Raw values are stored: never reuse one.
  enum Kind: UInt8 {
    case accepted = 1
    case trade = 2
    case closed = 3
    case prevented = 4
    case triggered = 5
    case amended = 6
    case rejected = 28
    case list = 7
    case balance = 8
    case funds = 9
    case withdrawal = 10
    case commission = 11
    case discount = 12
    case asset = 13
    case symbol = 14
    case account = 15
    case key = 16
    case settings = 17
    /// A withdrawal with the fields added by `Behaviour.users`.
    case payOut = 18
    /// A withdrawal with the fields added by `Behaviour.chainCustody`.
    case payment = 29
    case feeSchedule = 30
    case withdrawalWithClientID = 31
    /// A symbol with the fields added by `Behaviour.auctions`.
    case scheduledSymbol = 32
    case customer = 33
    case restored = 34
    /// A symbol with the slippage limit of `Behaviour.priceLimits`.
    case limitedSymbol = 35
  }

  /// Appends an event of the entry with timestamp `stamp`. Skips events that are not stored.
  public static func encode(_ event: Event, at stamp: Int64, into bytes: inout PackedBytes) {
    switch event {
    case .levelChanged, .users, .funds: return
    case .orderAccepted(let order): encode(accepted: order, at: stamp, into: &bytes)
    case .orderClosed(let order, let cancelID):
      encode(closed: order, cancelID, at: stamp, into: &bytes)
    case .trade(let trade): encode(trade, at: stamp, into: &bytes)
    case .balanceChanged(let change): encode(change, into: &bytes)
    default:
      var writer = ByteWriter(capacity: 512)
      encode(rare: event, stamp, into: &writer)
      bytes.pack(atMost: writer.count) { packer in
        writer.bytes.withUnsafeBytes { packer.raw($0) }
      }
    }
  }

  /// Reads all events to the end of `r`. Throws on unknown kinds and values out of range.
  public static func decode(
    _ r: inout ByteReader, at stamp: Int64
  ) throws(WireError) -> [Event] {
    var events: [Event] = []
    while r.left > 0 {
      guard let kind = Kind(rawValue: try r.u8()) else { throw .invalid("event kind") }
      events.append(try event(kind, &r, stamp))
    }
    return events
  }

  // MARK: Frequent order events

  package static func encode(
    accepted order: OrderView, at stamp: Int64, into bytes: inout PackedBytes
  ) {
    var order = order
    bytes.pack(atMost: 1 + OrderViewCodec.bytesMax) { pack(.accepted, &order, stamp, into: &$0) }
  }

  package static func encode(
    closed order: OrderView, _ cancelID: ShortText, at stamp: Int64, into bytes: inout PackedBytes
  ) {
    var order = order
    bytes.pack(atMost: 1 + OrderViewCodec.bytesMax + ShortText.bytesMax) {
      pack(.closed, &order, stamp, into: &$0)
      $0.text(cancelID)
    }
  }

  private static func pack(
    _ kind: Kind, _ order: inout OrderView, _ stamp: Int64, into packer: inout Packer
  ) {
    packer.u8(kind.rawValue)
    OrderViewCodec.pack(&order, isPlain: order.isPlain, at: stamp, into: &packer)
  }

  private static let tradeBytesMax = 9 + 9 * 8

  package static func encode(_ trade: Trade, at stamp: Int64, into bytes: inout PackedBytes) {
    var (taker, maker) = (trade.taker, trade.maker)
    bytes.pack(atMost: tradeBytesMax + 2 * OrderViewCodec.bytesMax) { packer in
      packer.block(atMost: tradeBytesMax) { memory in
        memory.storeBytes(of: Kind.trade.rawValue, as: UInt8.self)
        var numbers = NumberPacker(memory, at: 9)
        numbers.put(trade.id.value)
        numbers.put(trade.price)
        numbers.put(trade.quantity)
        numbers.put(trade.quoteQuantity)
        numbers.put(trade.makerFee)
        numbers.put(trade.takerFee)
        numbers.put(UInt64(trade.makerFeeAsset.value))
        numbers.put(UInt64(trade.takerFeeAsset.value))
        numbers.put(stamp &- trade.stamp)
        memory.storeBytes(of: numbers.lengths.bigEndian, toByteOffset: 1, as: UInt64.self)
        return numbers.end
      }
      OrderViewCodec.pack(&taker, isPlain: taker.isPlain, at: stamp, into: &packer)
      OrderViewCodec.pack(&maker, isPlain: maker.isPlain, at: stamp, into: &packer)
    }
  }

  private static func trade(_ r: inout ByteReader, _ stamp: Int64) throws(WireError) -> Trade {
    let n = try r.borrowing { r throws(WireError) in
      var numbers = NumberLengths(try r.u64())
      var values = InlineArray<9, Int64>(repeating: 0)
      for i in 0..<9 { values[i] = try numbers.signed(&r) }
      try numbers.finish()
      return values
    }
    guard let makerAsset = UInt32(exactly: n[6]), let takerAsset = UInt32(exactly: n[7]) else {
      throw .invalid("fee asset")
    }
    let taker = try OrderViewCodec.decode(&r, at: stamp)
    let maker = try OrderViewCodec.decode(&r, at: stamp)
    return Trade(
      symbol: maker.symbol, id: TradeID(n[0]), price: n[1], quantity: n[2], quoteQuantity: n[3],
      maker: maker, taker: taker, makerFee: n[4], takerFee: n[5],
      makerFeeAsset: AssetID(makerAsset), takerFeeAsset: AssetID(takerAsset), stamp: stamp &- n[8])
  }

  package static func encode(_ change: BalanceChange, into bytes: inout PackedBytes) {
    bytes.pack(atMost: 3 + 4 * 8) { packer in
      packer.block(atMost: 3 + 4 * 8) { memory in
        memory.storeBytes(of: Kind.balance.rawValue, as: UInt8.self)
        var numbers = NumberPacker(memory, at: 3)
        numbers.put(change.account.value)
        numbers.put(UInt64(change.asset.value))
        numbers.put(change.free)
        numbers.put(change.locked)
        let lengths = UInt16(truncatingIfNeeded: numbers.lengths)
        memory.storeBytes(of: lengths.bigEndian, toByteOffset: 1, as: UInt16.self)
        return numbers.end
      }
    }
  }

  private static func balance(_ r: inout ByteReader) throws(WireError) -> BalanceChange {
    try r.borrowing { r throws(WireError) in
      var numbers = NumberLengths(UInt64(try r.u16()))
      return BalanceChange(
        account: AccountID(try numbers.next(&r)), asset: AssetID(try numbers.short(&r)),
        free: try numbers.signed(&r), locked: try numbers.signed(&r))
    }
  }

  private static func event(
    _ kind: Kind, _ r: inout ByteReader, _ stamp: Int64
  ) throws(WireError) -> Event {
    switch kind {
    case .accepted: return .orderAccepted(try OrderViewCodec.decode(&r, at: stamp))
    case .closed:
      return .orderClosed(
        try OrderViewCodec.decode(&r, at: stamp), cancelClientOrderID: try ShortText.decode(&r))
    case .trade: return .trade(try trade(&r, stamp))
    case .balance: return .balanceChanged(try balance(&r))
    default: return try rare(kind, &r, stamp)
    }
  }
}
