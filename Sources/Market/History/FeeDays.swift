// FeeDays: daily revenue per asset from trading commissions, less rebates, and withdrawal fees.
//
// Counting starts at `Behaviour.users`, when every node supports it.
// Invariant: the totals depend only on the log, regardless of batching.
// Not here: formatting (Admin).

import Schema
import Wire

/// The fees collected in one asset on one day.
public struct FeeDay: Hashable, Sendable {
  /// The day, counted from the start of 1970.
  public var day: Int64
  public var asset: AssetID
  public var ofTrades: Int64 = 0
  public var ofWithdrawals: Int64 = 0
}

/// Accumulates the latest day's fee totals.
struct FeeDays {
  /// One total per asset, in asset order.
  private var sums: [FeeDay] = []
  /// Whether each total has unwritten changes.
  private var isChanged: [Bool] = []
  private var isCounting = false

  init() {}

  init(rows: any RowReader) throws {
    if let settings = try rows.row(EngineRows.settingsKey) {
      isCounting = try EngineRows.decodeSettings(value: settings).behaviour >= Behaviour.users
    }
    let all = RowKey.start(MarketRows.feePrefix).bytes
    let newest = try rows.collect(
      from: all, upTo: RowKey.after(all), reverse: true, limit: 1, FeeDay.read)
    guard let day = newest.first?.day else { return }
    sums = try rows.collect(prefix: MarketRows.feeKey(day), FeeDay.read)
    isChanged = sums.map { _ in false }
  }

  mutating func note(_ settings: ExchangeSettings) {
    isCounting = settings.behaviour >= Behaviour.users
  }

  mutating func note(_ trade: Trade, into rows: inout RowBatch) {
    add(trade.makerFee, trade.makerFeeAsset, trade.stamp, into: &rows) {
      $0.ofTrades = saturating($0.ofTrades, $1)
    }
    add(trade.takerFee, trade.takerFeeAsset, trade.stamp, into: &rows) {
      $0.ofTrades = saturating($0.ofTrades, $1)
    }
  }

  mutating func note(_ withdrawal: Withdrawal, into rows: inout RowBatch) {
    guard withdrawal.state == .confirmed else { return }
    add(withdrawal.fee, withdrawal.asset, withdrawal.updatedAt, into: &rows) {
      $0.ofWithdrawals = saturating($0.ofWithdrawals, $1)
    }
  }

  private mutating func add(
    _ fee: Int64, _ asset: AssetID, _ stamp: Int64, into rows: inout RowBatch,
    _ change: (inout FeeDay, Int64) -> Void
  ) {
    guard isCounting, fee != 0 else { return }
    let day = stamp / EventRows.dayLength
    if let first = sums.first, first.day != day {
      store(into: &rows)
      sums.removeAll()
      isChanged.removeAll()
    }
    let position = sums.firstIndex { $0.asset >= asset } ?? sums.count
    if position == sums.count || sums[position].asset != asset {
      sums.insert(FeeDay(day: day, asset: asset), at: position)
      isChanged.insert(true, at: position)
    }
    change(&sums[position], fee)
    isChanged[position] = true
  }

  /// Writes the totals that changed since the last call.
  mutating func store(into rows: inout RowBatch) {
    for position in sums.indices where isChanged[position] {
      isChanged[position] = false
      rows.put(sums[position].key, sums[position].value)
    }
  }
}

extension FeeDay {
  fileprivate var key: [UInt8] {
    var writer = ByteWriter(capacity: 16)
    writer.raw(MarketRows.feeKey(day))
    writer.u32(asset.value)
    return writer.bytes
  }

  fileprivate var value: [UInt8] {
    var writer = MarketRows.start(capacity: 24)
    writer.i64(ofTrades)
    writer.i64(ofWithdrawals)
    return writer.bytes
  }

  static func read(_ key: [UInt8], _ value: [UInt8]) throws(WireError) -> FeeDay {
    var reader = ByteReader(key)
    _ = try reader.raw(3)
    var sum = FeeDay(day: try reader.i64(), asset: AssetID(try reader.u32()))
    try reader.finish()
    reader = try MarketRows.open(value)
    sum.ofTrades = try reader.i64()
    sum.ofWithdrawals = try reader.i64()
    try reader.finish()
    return sum
  }
}

extension ReadModel {
  /// Returns the fee totals from day `first` (days since 1970) on, oldest first. A page ends with the day that reaches
  /// `limit`.
  package func fees(since first: Int64, limit: Int) throws -> ListPage<FeeDay, Int64> {
    var page = ListPage<FeeDay, Int64>(items: [])
    try rows.visit(
      from: MarketRows.feeKey(max(0, first)),
      upTo: RowKey.after(RowKey.start(MarketRows.feePrefix).bytes)
    ) { key, value in
      let sum = try FeeDay.read(key, value)
      if page.items.count < limit || page.items.last?.day == sum.day {
        page.items.append(sum)
      } else {
        page.next = sum.day
      }
      return page.next == nil
    }
    return page
  }
}
