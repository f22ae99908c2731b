// FeeTierJSON: writes the fee schedule and an account's tier, for the public and admin APIs.
//
// Tiers are numbered from 1.
// Not here: the rates of a symbol (Rates).

import Market
import Schema
import Support

/// Writes the members of fee tier objects.
package enum FeeTierJSON {
  /// Writes `asset`, `days`, `symbols` and `tiers`. `symbols` names every symbol that uses the tiers.
  package static func write(_ schedule: FeeSchedule, _ catalog: Catalog, to w: inout JSONWriter) {
    let asset = catalog.asset(schedule.asset)
    w.field("asset", optional: asset?.name)
    w.field("days", DayVolume.daysCounted)
    w.key("symbols")
    w.array { w in
      for symbol in catalog.symbols where schedule.covers(symbol.id) { w.string(symbol.name) }
    }
    w.key("tiers")
    w.array { w in
      for (position, tier) in schedule.tiers.enumerated() {
        w.object { w in
          w.field("tier", position + 1)
          w.field("volume", decimal: tier.volume, scale: Int(asset?.scale ?? 0))
          w.field("maker", decimal: tier.maker, scale: 8)
          w.field("taker", decimal: tier.taker, scale: 8)
        }
      }
    }
  }

  /// Writes the schedule, followed by the account's tier, its volumes and its next tier.
  package static func write(_ standing: FeeStanding, _ catalog: Catalog, to w: inout JSONWriter) {
    let schedule = standing.schedule
    let scale = Int(catalog.asset(schedule.asset)?.scale ?? 0)
    let tomorrow = Int64(clamping: standing.volumeTomorrow)
    let next = schedule.tiers.firstIndex { $0.volume > standing.volume }
    write(schedule, catalog, to: &w)
    w.field("tier", optional: standing.position.map { $0 + 1 })
    w.field("volume", sum: standing.volume, scale: scale)
    w.field("volumeToday", sum: standing.volumeToday, scale: scale)
    w.field(
      "tierTomorrow", optional: schedule.position(for: tomorrow).map { $0 + 1 })
    w.field("nextTier", optional: next.map { $0 + 1 })
    w.key("volumeToNextTier")
    if let next {
      w.decimal(max(0, schedule.tiers[next].volume - tomorrow), scale: scale)
    } else {
      w.null()
    }
    w.key("ownRates")
    w.array { w in
      for symbol in catalog.symbols
      where schedule.covers(symbol.id) && catalog.hasOwnRates(standing.account, symbol.id) {
        w.string(symbol.name)
      }
    }
  }
}
