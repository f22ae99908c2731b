// GuaranteeChecker: checks the first three guarantees of docs/reference/price-protection.md from one market's events.
//
// It reports an order that closes a market under the fifth.
// Not here: the traders (GuaranteeVenue, GuaranteeTests), the other guarantees (PriceMoveTests, EarlyCancelTests,
// RoundingTests).

import Schema

@testable import EngineSupport

struct GuaranteeChecker {
  /// The slippage limit in basis points, and the tick size.
  let (limit, tick): (Int64, Int64)
  /// The only account whose funds can run out.
  let poor: AccountID
  /// The first violation of each guarantee.
  private(set) var violated: [Int: String] = [:]
  /// The situations that the events have shown.
  private(set) var reached: Set<String> = []
  private(set) var open: [OrderID: OrderView] = [:]
  private(set) var trades: [Trade] = []
  private(set) var triggered: [OrderView] = []
  private(set) var status = SymbolStatus.trading

  init(limit: Int64, tick: Int64, poor: AccountID) {
    (self.limit, self.tick, self.poor) = (limit, tick, poor)
  }

  var last: Int64 { trades.last?.price ?? 0 }

  private mutating func fail(_ guarantee: Int, _ text: String) {
    if violated[guarantee] == nil { violated[guarantee] = text }
  }

  /// Checks the events of one log entry.
  ///
  /// - Parameters:
  ///   - marks: The marks with which a market order of the entry can have started.
  ///   - isOperator: Whether an operator's command may have changed the status.
  ///   - isIdle: Whether no work is left for the next entry.
  mutating func watch(_ events: [Event], marks: ClosedRange<Int64>, isOperator: Bool, isIdle: Bool)
  {
    let wasInCall = status == .auction
    for event in events {
      switch event {
      case .orderAccepted(let view): open[view.id] = view
      case .orderTriggered(let view):
        open[view.id] = view
        if view.type.waitsForPrice, view.workingAt >= 0 { triggered.append(view) }
      case .orderAmended(let amendment): open[amendment.order.id] = amendment.order
      case .trade(let trade): watch(trade, marks: wasInCall ? nil : marks)
      case .orderClosed(let view, let cancelID):
        open[view.id] = nil
        if cancelID.isEmpty { checkEnd(of: view) }
      case .symbolChanged(let symbol):
        if status == .trading, symbol.status != .trading, !isOperator {
          fail(5, "the market closed by itself")
        }
        status = symbol.status
      default: break
      }
    }
    if isIdle, status == .trading { checkTriggeredStops() }
  }

  private func exceedsLimit(_ price: Int64, from start: Int64, _ side: Side) -> Bool {
    let loss = side == .sell ? start - price : price - start
    return loss > tick && loss * 10_000 > limit * start
  }

  private mutating func watch(_ trade: Trade, marks: ClosedRange<Int64>?) {
    trades.append(trade)
    for view in [trade.maker, trade.taker] {
      open[view.id] = view.status == .filled ? nil : view
      if view.type == .market, let marks,
        exceedsLimit(
          trade.price, from: view.side == .sell ? marks.lowerBound : marks.upperBound, view.side)
      {
        fail(3, "a market order traded at \(trade.price) with a mark of \(marks)")
      }
      guard view.type.waitsForPrice, view.type.isMarket else { continue }
      reached.insert(marks == nil ? "\(view.side) stop in an auction" : "\(view.side) stop")
      if view.workingAt < trade.stamp { reached.insert("\(view.side) stop after a wait") }
      let trigger = view.extras.terms.stopPrice
      if trigger > 0, exceedsLimit(trade.price, from: trigger, view.side) {
        fail(2, "a stop at \(trigger) traded at \(trade.price)")
      }
      if marks != nil, view.id == trade.maker.id { fail(2, "a stop's remainder was in the book") }
    }
  }

  private mutating func checkEnd(of view: OrderView) {
    let reason = view.expiryReason
    reached.insert("\(reason)")
    guard view.status != .expiredInMatch else { return }
    if reason == .none || reason == .rejected {
      fail(3, "order \(view.id.value) ended as \(reason)")
    }
    guard view.type.waitsForPrice else { return }
    let isAllowed =
      switch reason {
      case .ocoTrigger, .otoPhaseOneExpired: view.workingAt < 0
      case .unfilledIOC, .unfilledFOK: view.timeInForce != .gtc
      case .insufficientFunds: view.account == poor
      default: false
      }
    if !isAllowed { fail(2, "stop \(view.id.value) ended as \(reason)") }
  }

  private mutating func checkTriggeredStops() {
    let working = open.values.filter { $0.workingAt >= 0 }
    for stop in working where stop.type.waitsForPrice {
      let quote = working.first {
        !$0.type.isMarket && $0.side != stop.side && $0.account != stop.account
          && (stop.side == .sell ? $0.price >= stop.price : $0.price <= stop.price)
      }
      if let quote { fail(1, "a stop with the limit \(stop.price) ignores \(quote.price)") }
    }
  }
}
