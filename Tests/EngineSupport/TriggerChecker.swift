// TriggerChecker: derives from events alone which waiting orders a command's trades must trigger, and
// in which order. It tracks each trailing order's extreme price independently.
//
// Triggers are evaluated after a taker finishes. Orders triggered by one evaluation (a "look")
// activate in id order, before any that their own trades trigger. An evaluation therefore ends
// where the next activation begins. The checker knows no mark, so all prices must lie within 2 % (guarantee 4).
// Not here: holds and queue positions (ConditionalRun).

import Engine
import Schema

struct TriggerChecker {
  typealias Key = PropertyRun.NaiveKey

  struct Waiting {
    var view: OrderView
    /// The index of the current command's first price that applies to this order.
    var since: Int
    var follows: Bool
    /// The best price since the order began trailing, or 0 if there is none yet.
    var extreme: Int64
    /// The index of the current command's price that triggered the order, or -1 if a pending leg has found its stop
    /// price passed.
    var met: Int?
  }

  /// The violation found, if any.
  private(set) var wrong: String?
  private(set) var trails = 0
  private(set) var together = 0
  private var waiting: [Key: Waiting] = [:]
  private var last: [SymbolID: Int64] = [:]
  /// The current command's trade prices. A command trades on only one symbol.
  private var prices: [Int64] = []
  private var symbol = SymbolID(0)
  private var taker: OrderID?
  private var evaluations: Set<Int> = []
  private var activation: (checkTriggers: Int, id: OrderID)?

  mutating func begin() {
    prices = []
    evaluations = []
    activation = nil
    for key in waiting.keys { waiting[key]?.since = 0 }
  }

  mutating func note(_ trade: Trade) {
    // An unfilled stop begins to trade again without an event.
    if trade.taker.id != taker { markEvaluation() }
    taker = trade.taker.id
    prices.append(trade.price)
    symbol = trade.symbol
    last[trade.symbol] = trade.price
  }

  /// Starts tracking an order that waits for a price.
  mutating func add(_ view: OrderView) {
    let (terms, price) = (view.extras.terms, last[view.symbol] ?? 0)
    let isPassed = terms.stopPrice > 0 && price > 0 && Self.meets(view, price)
    let follows = terms.trailingDelta > 0 && (terms.stopPrice == 0 || isPassed)
    waiting[Key(symbol: view.symbol, id: view.id)] = Waiting(
      view: view, since: view.symbol == symbol ? prices.count : 0, follows: follows,
      extreme: follows ? price : 0, met: isPassed && !follows ? -1 : nil)
  }

  mutating func remove(_ key: Key) { waiting[key] = nil }

  /// Marks the start of an activation, by which all earlier trades have been evaluated.
  mutating func markEvaluation() { evaluations.insert(prices.count) }

  /// Records that a waiting order entered the market.
  mutating func fired(_ key: Key) {
    advance(key)
    guard let order = waiting[key] else { return }
    waiting[key] = nil
    guard let met = order.met else {
      wrong = wrong ?? "order \(key.id.value) fired, and no trade met it"
      return
    }
    if met < 0 { return }
    if order.follows { trails += 1 }
    let checkTriggers = evaluations.count { $0 <= met }
    if let activation, (checkTriggers, key.id) < activation {
      wrong = wrong ?? "order \(key.id.value) fired after order \(activation.id.value)"
    }
    if activation?.checkTriggers == checkTriggers { together += 1 }
    activation = (checkTriggers, key.id)
  }

  /// Checks at the end of a command that no triggered order is still waiting.
  mutating func end() {
    for key in waiting.keys {
      advance(key)
      if waiting[key]?.met != nil { wrong = wrong ?? "order \(key.id.value) was met and waits" }
    }
  }

  private mutating func advance(_ key: Key) {
    guard key.symbol == symbol, var order = waiting[key], order.met == nil else { return }
    for i in order.since..<max(order.since, prices.count) {
      let price = prices[i]
      order.since = i + 1
      if !order.follows {
        guard Self.meets(order.view, price) else { continue }
        if order.view.extras.terms.trailingDelta == 0 {
          order.met = i
          break
        }
        order.follows = true
        order.extreme = price
      } else if order.extreme == 0
        || (order.view.side == .sell ? price > order.extreme : price < order.extreme)
      {
        order.extreme = price
      } else if Self.hasReversed(order, price) {
        order.met = i
        break
      }
    }
    waiting[key] = order
  }

  // Returns whether the price has moved from the extreme by the trailing delta, in basis points.
  private static func hasReversed(_ order: Waiting, _ price: Int64) -> Bool {
    let distance = (Int128(price) - Int128(order.extreme)).magnitude * 10_000
    return distance
      >= UInt128(order.extreme.magnitude) * UInt128(order.view.extras.terms.trailingDelta)
  }

  /// Returns whether `price` is on the triggering side of the order's stop price.
  static func meets(_ view: OrderView, _ price: Int64) -> Bool {
    let stop = view.extras.terms.stopPrice
    return switch (view.type, view.side) {
    case (.stopLoss, .buy), (.stopLossLimit, .buy), (.takeProfit, .sell),
      (.takeProfitLimit, .sell):
      price >= stop
    default: price <= stop
    }
  }
}
