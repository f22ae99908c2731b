// The naive engine's fee tiers and rebates. It keeps every trade and sums the volume for each order.

import Engine
import Schema

/// The fee schedule, and the trades that were counted in its valuation asset.
struct NaiveTiers {
  var schedule = FeeSchedule.none
  var asset = AssetID(0)
  var trades: [(account: AccountID, day: Int64, value: Int128)] = []
}

extension NaiveExchange {
  private static let day: Int64 = 86_400_000_000

  mutating func apply(schedule: FeeSchedule) throws(Rejection) -> Reply {
    guard settings.behaviour >= 9 else { throw .levelRefused }
    for tier in schedule.tiers where schedule.tiers.contains(where: { $0.taker < -tier.maker }) {
      throw .invalidDefinition
    }
    tiers.schedule = schedule
    if !schedule.tiers.isEmpty, schedule.asset != tiers.asset {
      (tiers.asset, tiers.trades) = (schedule.asset, [])
    }
    return .done
  }

  /// Returns the commission layers of an order that is accepted at `stamp`.
  func layers(_ account: AccountID, _ info: SymbolInfo, _ stamp: Int64) -> Commission {
    if let own = commissions.last(where: { $0.account == account && $0.symbol == info.id }) {
      return own.commission
    }
    var layers =
      commissions.last { $0.account == .operator && $0.symbol == info.id }?.commission
      ?? Commission(standard: CommissionRates(maker: info.makerRate, taker: info.takerRate))
    let isNamed = tiers.schedule.symbols.contains(info.id)
    guard tiers.schedule.isExclusion ? !isNamed : isNamed else { return layers }
    let today = stamp / Self.day
    let volume = tiers.trades
      .filter { $0.account == parents[account] ?? account && (today - 30..<today).contains($0.day) }
      .reduce(Int128(0)) { $0 + $1.value }
    for tier in tiers.schedule.tiers where Int128(tier.volume) <= volume {
      layers.standard = CommissionRates(maker: tier.maker, taker: tier.taker)
    }
    return layers
  }

  mutating func countVolume(
    _ a: AccountID, _ b: AccountID, _ quantity: Int128, _ quote: Int128, _ s: Int, _ stamp: Int64
  ) {
    let mains = [parents[a] ?? a, parents[b] ?? b]
    guard !tiers.schedule.tiers.isEmpty,
      ![a, mains[0]].contains(where: { isSelf($0, b) || isSelf($0, mains[1]) }),
      let value = value(100_000_000, in: tiers.asset, quantity, quote, s, stamp)
    else { return }
    for main in mains { tiers.trades.append((main, stamp / Self.day, value)) }
  }

  /// Pays the maker's rebate out of the taker's commission. Returns `nil` if there is none.
  mutating func rebate(_ maker: OrderView, from paid: NaiveFee) -> NaiveFee? {
    guard maker.makerRate < 0, paid.amount > 0 else { return nil }
    let amount = min(paid.amount, paid.amount * Int128(-maker.makerRate) / paid.rate)
    guard amount > 0 else { return nil }
    give(amount, paid.asset, from: .fees, to: maker.account)
    return NaiveFee(amount: -amount, asset: paid.asset, rate: 0)
  }
}
