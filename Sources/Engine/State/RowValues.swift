// RowValues: encodes the values of the engine's rows. Each value starts with a version byte.
//
// Invariants: encoded values decode to the same fields. Every field of the replicated state is in
// one row.
// Not here: keys (RowKeys), definition rows and public decoders (EngineRows).

import Schema
import Wire

/// A stored open order and its queue priority.
struct StoredOrder {
  var view: OrderView
  /// Orders at the same price trade in ascending priority.
  var priority: UInt64
  /// `nil` for an unconditional order. The link to the order's list is not stored.
  var conditional: ConditionalState?
  var fractions: RoundingFractions
}

/// A symbol's increasing counters and its last price.
struct SymbolCounters: Equatable {
  var nextOrder: Int64 = 1
  var nextTrade: Int64 = 1
  /// The update id given to the last level change.
  var depthUpdate: Int64 = 0
  var nextPriority: UInt64 = 1
  /// The last trade price, or 0 before the first trade.
  var lastPrice: Int64 = 0
  var nextPrevented: Int64 = 1
  var nextExecution: Int64 = 1
  var volumeLimit = VolumeLimit()

  /// An upper bound for all counters. At a million increments per second, it lasts 146,000 years.
  static let countMax: UInt64 = 1 << 62

  var isValid: Bool {
    nextOrder > 0 && nextTrade > 0 && depthUpdate >= 0 && lastPrice >= 0 && nextPrevented > 0
      && nextExecution > 0 && volumeLimit.isValid
      && UInt64(max(nextPrevented, nextExecution)) <= Self.countMax
      && UInt64(max(nextOrder, nextTrade, depthUpdate)) <= Self.countMax
      && nextPriority <= Self.countMax
  }
}

/// The volume traded in one minute of cluster time.
struct PriceBucket {
  var minute: Int64 = 0
  var quote: UInt128 = 0
  var base: UInt128 = 0
  /// The highest trade price, or 0 if the minute has a trade from below `Behaviour.fairRounding`.
  var high: Int64 = 0
  /// The lowest trade price, or 0 if the minute has a trade from below `Behaviour.takerRounding`.
  var low: Int64 = 0
  var hash = RowTag()

  mutating func clear() { (quote, base, high, low) = (0, 0, 0, 0) }
}

/// A closed order's client order id, retained to prevent reuse.
struct StoredClosedID {
  var account: AccountID
  var fingerprint: UInt64
  var closedAt: Int64
}

/// The hash of a record's stored row, and whether the row is out of date.
struct RowTag {
  private var high: UInt64 = 0
  private var low: UInt64 = 0
  /// Whether the record is in a list of changed records.
  var dirty = false

  /// The row hash, or 0 if no row is stored.
  var hash: UInt128 {
    get { UInt128(high) << 64 | UInt128(low) }
    set {
      high = UInt64(truncatingIfNeeded: newValue >> 64)
      low = UInt64(truncatingIfNeeded: newValue)
    }
  }
}

enum RowValues {
  static let version: UInt8 = 1
  /// The maximum size in bytes of the value of a frequently changing row.
  static let hotBytesMax = 9 + 34 + 12 + OrderViewCodec.bytesMax

  @inline(__always)
  static func balance(free: Int64, locked: Int64, into packer: inout Packer) {
    packer.u8(version)
    packer.i64(free)
    packer.i64(locked)
  }

  /// Encodes an open order as a row value. Row version 2 includes the conditional state. Versions 3 and 4 are
  /// versions 1 and 2 with the rounding fractions.
  @inline(__always)
  static func openOrder(
    _ view: inout OrderView, isPlain: Bool, priority: UInt64, conditional: ConditionalState?,
    fractions: RoundingFractions, into packer: inout Packer
  ) {
    let hasFractions = fractions != RoundingFractions()
    packer.u8((conditional == nil ? 1 : 2) + (hasFractions ? 2 : 0))
    packer.u64(priority)
    if let conditional {
      packer.u8(conditional.phase.rawValue)
      packer.i64(conditional.hidden)
      packer.i64(conditional.holdPrice)
      packer.i64(conditional.extreme)
      packer.u64(conditional.activation)
      packer.u8(conditional.leg)
    }
    if hasFractions {
      packer.u32(fractions.received)
      packer.u32(fractions.discounted)
      packer.u32(fractions.lost)
    }
    OrderViewCodec.pack(&view, isPlain: isPlain, at: 0, into: &packer)
  }

  static func openOrder(key: [UInt8], value: [UInt8]) throws(WireError) -> StoredOrder {
    var priority: UInt64 = 0
    var conditional: ConditionalState?
    var fractions = RoundingFractions()
    let view = try EngineRows.openOrder(key: key, value: value) { version, v throws(WireError) in
      priority = try v.u64()
      if version % 2 == 0 {
        guard let phase = OrderPhase(rawValue: try v.u8()) else { throw .invalid("order phase") }
        conditional = ConditionalState(
          phase: phase, hidden: try v.i64(), holdPrice: try v.i64(), extreme: try v.i64(),
          activation: try v.u64(), leg: try v.u8())
      }
      if version > 2 {
        fractions = try RoundingFractions(received: v.u32(), discounted: v.u32(), lost: v.u32())
      }
    }
    return StoredOrder(
      view: view, priority: priority, conditional: conditional, fractions: fractions)
  }

  /// Encodes a symbol's counters. Row version 3 adds the volume limit, and 4 the mark.
  static func counters(_ c: SymbolCounters, _ mark: Mark, into packer: inout Packer) {
    let hasMark = !mark.isEmpty || mark.pricesWithoutTrade > 0
    packer.u8(hasMark ? 4 : c.volumeLimit.low == 0 ? 2 : 3)
    packer.i64(c.nextOrder)
    packer.i64(c.nextTrade)
    packer.i64(c.depthUpdate)
    packer.u64(c.nextPriority)
    packer.i64(c.lastPrice)
    packer.i64(c.nextPrevented)
    packer.i64(c.nextExecution)
    guard c.volumeLimit.low != 0 || hasMark else { return }
    packer.i64(c.volumeLimit.low)
    packer.i64(c.volumeLimit.high)
    packer.u32(c.volumeLimit.epoch)
    packer.u32(c.volumeLimit.day)
    packer.i64(c.volumeLimit.allowance)
    if hasMark { mark.pack(into: &packer) }
  }

  static func counters(_ value: [UInt8]) throws(WireError) -> (SymbolCounters, Mark) {
    var v = ByteReader(value)
    let version = try v.rowVersion(upTo: 4)
    var counters = SymbolCounters(
      nextOrder: try v.i64(), nextTrade: try v.i64(), depthUpdate: try v.i64(),
      nextPriority: try v.u64(), lastPrice: try v.i64())
    if version > 1 {
      counters.nextPrevented = try v.i64()
      counters.nextExecution = try v.i64()
    }
    if version > 2 {
      counters.volumeLimit = VolumeLimit(
        low: try v.i64(), high: try v.i64(), epoch: try v.u32(), day: try v.u32(),
        allowance: try v.i64())
    }
    let mark = version > 3 ? try Mark(&v) : Mark()
    try v.finish()
    return (counters, mark)
  }

  static func bucket(_ bucket: PriceBucket, into packer: inout Packer) {
    packer.u8(bucket.high == 0 ? 1 : bucket.low == 0 ? 2 : 3)
    packer.i64(bucket.minute)
    packer.u128(bucket.quote)
    packer.u128(bucket.base)
    if bucket.high != 0 { packer.i64(bucket.high) }
    if bucket.low != 0 { packer.i64(bucket.low) }
  }

  static func bucket(_ value: [UInt8]) throws(WireError) -> PriceBucket {
    var v = ByteReader(value)
    let version = try v.rowVersion(upTo: 3)
    var bucket = PriceBucket(minute: try v.i64(), quote: try v.u128(), base: try v.u128())
    if version > 1 {
      bucket.high = try v.i64()
      guard bucket.high > 0 else { throw .invalid("average price row") }
    }
    if version > 2 {
      bucket.low = try v.i64()
      guard (1...bucket.high).contains(bucket.low) else { throw .invalid("average price row") }
    }
    try v.finish()
    return bucket
  }

  /// Encodes an account's order counts. Row version 2 adds its latest day of trading volume, and 3 its excess.
  @inline(__always)
  static func orderCounts(_ windows: OrderWindows, _ volume: DayVolume, into packer: inout Packer) {
    packer.u8(volume.amount == 0 ? 1 : volume.excess == 0 ? 2 : 3)
    packer.i64(windows.window10Seconds)
    packer.u32(windows.count10Seconds)
    packer.i64(windows.windowDay)
    packer.u32(windows.countDay)
    guard volume.amount != 0 else { return }
    packer.u32(volume.epoch)
    packer.u32(volume.day)
    packer.i64(volume.amount)
    if volume.excess != 0 { packer.u128(UInt128(volume.excess)) }
  }

  @inline(__always)
  static func closedID(_ closed: StoredClosedID, into packer: inout Packer) {
    packer.u8(version)
    packer.u64(closed.account.value)
    packer.u64(closed.fingerprint)
    packer.i64(closed.closedAt)
  }

  static func closedID(_ value: [UInt8]) throws(WireError) -> StoredClosedID {
    var v = ByteReader(value)
    try v.rowVersion()
    let closed = StoredClosedID(
      account: AccountID(try v.u64()), fingerprint: try v.u64(), closedAt: try v.i64())
    try v.finish()
    return closed
  }

  static func engineCounters(
    nextClosedID: UInt64, nextList: Int64, into packer: inout Packer
  ) {
    packer.u8(2)
    packer.u64(nextClosedID)
    packer.i64(nextList)
  }

  static func engineCounters(
    _ value: [UInt8]
  ) throws(WireError) -> (nextClosedID: UInt64, nextList: Int64) {
    var v = ByteReader(value)
    let version = try v.rowVersion(upTo: 2)
    let next = try v.u64()
    let list = version > 1 ? try v.i64() : 1
    try v.finish()
    return (next, list)
  }
}
