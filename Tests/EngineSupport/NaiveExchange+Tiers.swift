// The naive engine's fee tiers and rebates. It keeps every trade and sums the volume for each order.

import Engine
import Schema

/// The fee schedule, and the trades that were counted in its valuation asset.
struct NaiveTiers {
  var schedule = FeeSchedule.none
  var asset = AssetID(0)
  var trades: [(account: AccountID, day: Int64, value: Int128)] = []
  /// Each symbol's allowance for trades at an inflated price.
  var allowances: [Int: (amount: Int128, day: Int64)] = [:]
}

extension NaiveExchange {
  private static let day: Int64 = 86_400_000_000

  mutating func apply(schedule: FeeSchedule) throws(Rejection) -> Reply {
    for tier in schedule.tiers where schedule.tiers.contains(where: { $0.taker < -tier.maker }) {
      throw .invalidDefinition
    }
    tiers.schedule = schedule
    if !schedule.tiers.isEmpty, schedule.asset != tiers.asset {
      (tiers.asset, tiers.trades, tiers.allowances) = (schedule.asset, [], [:])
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
    _ a: AccountID, _ b: AccountID, _ price: Int128, _ quantity: Int128, _ quote: Int128,
    _ fees: (maker: NaiveFee, taker: NaiveFee), _ s: Int, _ stamp: Int64
  ) {
    let mains = [parents[a] ?? a, parents[b] ?? b]
    guard !tiers.schedule.tiers.isEmpty,
      ![a, mains[0]].contains(where: { isSelf($0, b) || isSelf($0, mains[1]) }),
      var value = exactValue(100_000_000, in: tiers.asset, quantity, quote, s, stamp).map({
        $0 / 100_000_000
      })
    else { return }
    let kept = [
      (fees.taker.amount + min(0, fees.maker.amount), fees.taker.asset),
      (fees.maker.amount, fees.maker.asset),
    ]
    .filter { $0.0 > 0 }
    guard !kept.isEmpty else { return }
    let isOfQuote = exactValue(100_000_000, in: tiers.asset, 0, 1 << 40, s, stamp) != 0
    let other = isOfQuote ? symbols[s].info.base : symbols[s].info.quote
    value = limited(
      value, price, isOfQuote: isOfQuote, isPaid: kept.contains { $0.1 != other }, s,
      stamp / Self.day)
    for main in mains { tiers.trades.append((main, stamp / Self.day, value)) }
  }

  private mutating func limited(
    _ value: Int128, _ price: Int128, isOfQuote: Bool, isPaid: Bool, _ s: Int, _ today: Int64
  ) -> Int128 {
    let prices =
      symbols[s].trades.map { Int128($0.price) }
      + [price]
    let old = tiers.allowances[s] ?? (0, today)
    var allowance = old.amount
    for _ in old.day..<today { allowance /= 2 }
    let plausible =
      isOfQuote ? value * 2 * (prices.min() ?? 0) / price : value * 2 * price / (prices.max() ?? 1)
    let counted = isPaid ? value : min(value, plausible + allowance)
    allowance += isPaid ? 4 * value : -max(0, counted - plausible)
    tiers.allowances[s] = (min(allowance, 1 << 61), today)
    return counted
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
