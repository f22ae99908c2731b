// ReadModel+FeeTiers: the fee schedule, and an account's volume, tier and commission rates.
//
// Tiers are computed from the engine's volume rows on each query, so they are current before the
// account's first order of the day.
// Not here: the rules (Schema's FeeSchedule), formatting (Gateway's FeeTierJSON).

import Schema
import Wire

/// An account's place in the fee schedule on one day. Volumes are those of its main account.
public struct FeeStanding: Sendable {
  public let account: AccountID
  public let schedule: FeeSchedule
  /// The volume of the previous 30 complete days, which decides today's tier.
  public fileprivate(set) var volume: Int128 = 0
  public fileprivate(set) var volumeToday: Int128 = 0
  /// The volume that decides tomorrow's tier, unless the account trades more today.
  public fileprivate(set) var volumeTomorrow: Int128 = 0

  /// The position of the account's tier in the schedule, or `nil` if it has none.
  public var position: Int? { schedule.position(for: Int64(clamping: volume)) }

  /// Returns the rates that a new order of the account pays on the symbol.
  public func commission(_ symbol: SymbolInfo, _ catalog: Catalog) -> Commission {
    let terms = catalog.commission(account, symbol)
    guard let position, schedule.covers(symbol.id), !catalog.hasOwnRates(account, symbol.id) else {
      return terms
    }
    return terms.applying(schedule.tiers[position])
  }
}

extension ReadModel {
  /// Returns the fee schedule, which is `.none` if there are no tiers.
  public func feeSchedule() throws -> FeeSchedule { try storedFeeSchedule().schedule }

  /// Returns the account's standing at `time`, in microseconds, or at the log's time if that is
  /// later. Reads at most three rows.
  public func feeStanding(_ account: AccountID, at time: Int64) throws -> FeeStanding {
    let stored = try storedFeeSchedule()
    var standing = FeeStanding(account: account, schedule: stored.schedule)
    guard stored.schedule != .none else { return standing }
    let main = catalog.mainAccount(of: account)
    var days = try rows.row(EngineRows.pastVolumesKey(main)).map(EngineRows.decodePastVolumes) ?? []
    if let row = try rows.row(EngineRows.orderCounts(account: main)),
      let latest = try EngineRows.decodeActivity(row).volume
    {
      days.append(latest)
    }
    let (today, epoch) = (DayVolume.day(of: max(time, stamp)), stored.epoch)
    for day in days {
      let amount = Int128(day.amount) + day.excess
      if day.counts(on: today, epoch: epoch) { standing.volume += amount }
      if day.day == today, day.epoch == epoch { standing.volumeToday = amount }
      if day.counts(on: today + 1, epoch: epoch) { standing.volumeTomorrow += amount }
    }
    return standing
  }

  private func storedFeeSchedule() throws -> StoredFeeSchedule {
    try rows.row(EngineRows.feeScheduleKey).map(EngineRows.decodeFeeSchedule) ?? StoredFeeSchedule()
  }
}
