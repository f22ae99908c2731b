// FeeTiers: Castle's own routes for the fee schedule and for the caller's tier.
//
// Not here: the rates in force on a symbol (AccountQueries), the JSON (FeeTierJSON).

import Gateway
import Market
import Schema

/// Handlers for fee tiers.
enum FeeTiers {
  static func schedule(_: Parameters, _: Catalog, _: GatewaySettings) -> HandlerResult {
    .read(linearizable: false) { model in
      let schedule = try model.feeSchedule()
      return .json { $0.object { FeeTierJSON.write(schedule, model.catalog, to: &$0) } }
    }
  }

  static func standing(_ parameters: Parameters, _: Catalog, _ caller: Caller) -> HandlerResult {
    let (account, now) = (caller.account.id, parameters.now)
    return .read(linearizable: true) { model in
      let standing = try model.feeStanding(account, at: now)
      return .json { $0.object { FeeTierJSON.write(standing, model.catalog, to: &$0) } }
    }
  }

  private static let tiers = JSONSchema.list(
    .object(["tier": .integer(), "volume": .decimal, "maker": .decimal, "taker": .decimal]))

  static let scheduleSchema = JSONSchema.object([
    "asset": .nullable(.text), "days": .integer(), "symbols": .list(.text), "tiers": tiers,
  ])

  static let standingSchema = JSONSchema.object([
    "asset": .nullable(.text), "days": .integer(), "symbols": .list(.text), "tiers": tiers,
    "tier": .nullable(.integer()), "volume": .decimal, "volumeToday": .decimal,
    "tierTomorrow": .nullable(.integer()), "nextTier": .nullable(.integer()),
    "volumeToNextTier": .nullable(.decimal), "ownRates": .list(.text),
  ])
}
