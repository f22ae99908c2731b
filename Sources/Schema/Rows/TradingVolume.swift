// TradingVolume: the daily trading volumes that decide fee tiers, and the rows of both.
//
// A main account's latest day is stored in its order counts row, which nearly every trade rewrites
// anyway. Its earlier days have a row of their own, which changes at most once a day.
// Not here: the tiers (FeeSchedule), counting (Engine's FeeTiers).

import Wire

/// The volume of a main account and its sub-accounts on one UTC day of log time.
public struct DayVolume: Hashable, Sendable {
  /// The `StoredFeeSchedule.epoch` in which the volume was counted.
  public var epoch: UInt32
  /// The day, counted from 1970.
  public var day: UInt32
  /// The volume in units of the valuation asset. It stops at `Int64.max`.
  public var amount: Int64
  /// The volume beyond `Int64.max`, from `Behaviour.wideVolumes` on. It affects no tier.
  package var excess: Int128 = 0

  /// The number of complete days that decide a tier.
  @inlinable public static var daysCounted: UInt32 { 30 }

  @inlinable public init(epoch: UInt32 = 0, day: UInt32 = 0, amount: Int64 = 0) {
    self.epoch = epoch
    self.day = day
    self.amount = amount
  }

  /// Returns the day of a timestamp in microseconds.
  @inlinable @inline(__always)
  public static func day(of stamp: Int64) -> UInt32 { UInt32(clamping: stamp / OrderWindows.day) }

  /// Adds a non-negative amount.
  @inlinable @inline(__always)
  public mutating func add(_ more: Int64) {
    let (sum, overflow) = amount.addingReportingOverflow(more)
    amount = overflow ? .max : sum
  }

  /// Returns whether this volume counts towards the tier of `today`.
  public func counts(on today: UInt32, epoch: UInt32) -> Bool {
    self.epoch == epoch && day < today && today - day <= Self.daysCounted
  }

  /// Returns the volume that decides the tier of `today`.
  public static func total(of days: [DayVolume], on today: UInt32, epoch: UInt32) -> Int64 {
    var total = DayVolume()
    for day in days where day.counts(on: today, epoch: epoch) { total.add(day.amount) }
    return total.amount
  }
}

extension DayVolume: Record {
  var layoutVersion: UInt16 { excess == 0 ? 1 : 2 }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var volume = try Self(
      epoch: c.field(v?.epoch), day: c.field(v?.day), amount: c.field(v?.amount))
    if c.version >= 2 { volume.excess = try c.field(v?.excess) }
    try c.check(volume.amount > 0 && volume.excess >> 120 == 0, "trading volume")
    return volume
  }
}

/// The fee schedule, and the valuation asset to which stored volumes refer.
public struct StoredFeeSchedule: Hashable, Sendable {
  public private(set) var schedule = FeeSchedule.none
  /// The latest valuation asset. It outlasts the schedule, so that restoring the schedule restores
  /// the volumes.
  public private(set) var asset = AssetID(0)
  /// The number of times that `asset` has changed. Volumes from earlier epochs count as zero.
  public private(set) var epoch: UInt32 = 0

  public init() {}

  /// Replaces the schedule, and starts a new epoch if it has another valuation asset.
  public mutating func replace(with new: FeeSchedule) {
    schedule = new
    guard new != .none, new.asset != asset else { return }
    asset = new.asset
    epoch &+= 1
  }
}

extension StoredFeeSchedule: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var stored = Self()
    stored.schedule = try c.field(v?.schedule)
    stored.asset = try c.field(v?.asset)
    stored.epoch = try c.field(v?.epoch)
    return stored
  }
}

extension EngineRows {
  /// The key of the fee schedule. The row is absent until a schedule is first set.
  public static let feeScheduleKey = RowKeys.of(RowKind.feeSchedule)

  package static func row(_ stored: StoredFeeSchedule) -> [UInt8] { value(of: stored) }

  /// Reads the row at `feeScheduleKey`.
  public static func decodeFeeSchedule(value: [UInt8]) throws(WireError) -> StoredFeeSchedule {
    try read(value)
  }

  /// Returns the row key of a main account's volumes before its latest day of trading.
  public static func pastVolumesKey(_ account: AccountID) -> [UInt8] {
    RowKeys.of(RowKind.pastVolumes, account.value)
  }

  /// Returns the row of an account's earlier volumes. In version 2, each day has its own layout version.
  package static func row(pastVolumes days: [DayVolume]) -> [UInt8] {
    guard days.contains(where: { $0.excess != 0 }) else { return value { $0.list(days) } }
    var w = ByteWriter(capacity: 1024)
    w.u8(2)
    w.u8(UInt8(days.count))
    for day in days {
      w.u8(UInt8(day.layoutVersion))
      w.write(day)
    }
    return w.bytes
  }

  /// Reads an account's earlier volumes, oldest first.
  public static func decodePastVolumes(_ value: [UInt8]) throws(WireError) -> [DayVolume] {
    var v = ByteReader(value)
    let isWide = try v.rowVersion(upTo: 2) == 2
    var days: [DayVolume] = []
    for _ in 0..<(try v.count(limit: Int(DayVolume.daysCounted))) {
      days.append(try .decode(&v, version: isWide ? UInt16(v.rowVersion(upTo: 2)) : 1))
    }
    try v.finish()
    return days
  }
}
