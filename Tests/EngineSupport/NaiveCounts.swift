// NaiveCounts: the order rate limits' counts, as a list of all changes.

import Schema

struct NaiveCounts {
  private var changes: [AccountID: [(stamp: Int64, short: Int, daily: Int)]] = [:]

  mutating func add(_ account: AccountID, short: Int = 1, daily: Int = 1, _ stamp: Int64) {
    changes[account, default: []].append((stamp, short, daily))
  }

  /// Credits the orders of a trade between unrelated accounts.
  mutating func credit(_ trade: Trade, minNotional: Int64) {
    let isPaid = trade.makerFee > 0 || trade.takerFee + trade.makerFee > 0
    let least = max(1, minNotional / 2)
    for (order, credit) in [(trade.taker, 1), (trade.maker, 5)]
    where order.executedQuote >= least && order.executedQuote - trade.quoteQuantity < least {
      add(order.account, short: -credit, daily: isPaid ? -credit : 0, trade.stamp)
    }
  }

  /// Returns the counts for the windows containing `stamp`. A count never drops below zero.
  func counts(_ account: AccountID, _ stamp: Int64) -> OrderCounts {
    func recent(_ window: Int64) -> [(stamp: Int64, short: Int, daily: Int)] {
      (changes[account] ?? []).filter { $0.stamp / window == stamp / window }
    }
    return OrderCounts(
      in10Seconds: UInt32(recent(10_000_000).reduce(0) { max(0, $0 + $1.short) }),
      inDay: UInt32(recent(86_400_000_000).reduce(0) { max(0, $0 + $1.daily) }))
  }
}

extension NaiveExchange {
  /// Returns the symbol's minimum order value, or else the lowest one in its quote asset.
  private func minNotional(_ s: Int) -> Int64 {
    let peers = symbols.map(\.info).filter { $0.quote == symbols[s].info.quote }
    let own = symbols[s].info.filters.minNotional
    return own > 0 ? own : peers.map(\.filters.minNotional).filter { $0 > 0 }.min() ?? 0
  }

  /// Counts a new order, and the slices of an iceberg that could trade for next to nothing.
  mutating func count(
    new order: PlaceOrder, quantity: Int64, _ plan: NaivePlan?, _ s: Int, _ stamp: Int64
  ) {
    counted.add(order.account, stamp)
    let (slice, info) = (order.conditional.icebergQuantity, symbols[s].info)
    guard slice > 0 else { return }
    let further = Int((Int128(quantity) + Int128(slice) - 1) / Int128(slice)) - 1
    var price: Int128? = Int128(order.price)
    if order.conditional.peg != .none {
      price = averagePrice(s, stamp)
      if let plan, !order.type.isParked { price = Int128(plan.price) }
    }
    let all = commissions.last { $0.account == .operator && $0.symbol == info.id }?.commission
    let rates =
      all.map { $0.rates(order.side).maker + $0.rates(order.side.opposite).taker }
      ?? info.makerRate + info.takerRate
    let hasTiers =
      !tiers.schedule.tiers.isEmpty
      && tiers.schedule.symbols.contains(info.id) != tiers.schedule.isExclusion
    if let price, price * Int128(slice) / symbols[s].unit < Int128(max(1, minNotional(s) / 2)) {
      counted.add(order.account, short: further, daily: further, stamp)
    } else if rates == 0, !hasTiers {
      counted.add(order.account, short: 0, daily: further, stamp)
    }
  }

  /// Reports a trade, and lowers the counts.
  mutating func report(_ trade: Trade, _ s: Int) {
    events.append(.trade(trade))
    let (a, b) = (trade.taker.account, trade.maker.account)
    if [a, parents[a] ?? a].contains(where: { isSelf($0, b) || isSelf($0, parents[b] ?? b) }) {
      return
    }
    counted.credit(trade, minNotional: minNotional(s))
  }
}
