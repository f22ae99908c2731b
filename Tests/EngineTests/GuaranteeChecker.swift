// GuaranteeChecker: checks the guarantees for stop orders and protected markets from one market's events.
//
// The numbers are those of docs/reference/auctions.md. The sixth guarantee needs time, and has its own test.
// Not here: the traders (GuaranteeTests).

import Schema

struct GuaranteeChecker {
  /// The volatility band in basis points, or 0.
  let band: Int64
  /// The market maker, and the only account whose funds can run out.
  let (maker, poor): (AccountID, AccountID)
  /// The first violation of each guarantee.
  private(set) var violated: [Int: String] = [:]
  /// The situations that the events have shown.
  private(set) var reached: Set<String> = []
  private(set) var open: [OrderID: OrderView] = [:]
  private(set) var status = SymbolStatus.trading
  private(set) var last: Int64 = 0
  private var anchor: Int64 = 0
  /// The newest order, and the one that entered the market last.
  private var (newest, entering) = (OrderID(0), OrderID(0))
  /// For each stop that a trade has reached, the newest order at that time.
  private var due: [OrderID: OrderID] = [:]
  /// The worst trigger price that each trailing stop can have.
  private var trails: [OrderID: Int64] = [:]
  private var isUncrossing = false

  init(band: Int64, maker: AccountID, poor: AccountID) {
    (self.band, self.maker, self.poor) = (band, maker, poor)
  }

  private mutating func fail(_ guarantee: Int, _ text: String) {
    if violated[guarantee] == nil { violated[guarantee] = text }
  }

  /// Checks the events of one log entry. `anchor` is the anchor after it, or 0 if there is none.
  mutating func watch(_ events: [Event], anchor new: Int64) {
    let old = anchor
    let endsCall = status == .auction
    if old > 0, !endsCall, abs(new - old) * 10_000 > old * band {
      fail(5, "the anchor jumped from \(old) to \(new)")
    }
    anchor = new
    for event in events { watch(event) }
    if status == .trading { isUncrossing = false }
  }

  private mutating func watch(_ event: Event) {
    switch event {
    case .orderAccepted(let view), .orderTriggered(let view):
      (open[view.id], newest, entering) = (view, max(newest, view.id), view.id)
      if status == .trading { isUncrossing = false }
      if view.workingAt >= 0 { due[view.id] = nil } else { track(view, at: last) }
    case .orderAmended(let amendment): open[amendment.order.id] = amendment.order
    case .trade(let trade): watch(trade)
    case .orderClosed(let view, let cancelID):
      (open[view.id], due[view.id]) = (nil, nil)
      if cancelID.isEmpty { checkEnd(of: view) }
    case .symbolChanged(let symbol):
      if status == .trading, symbol.schedule.auction?.cause == .volatility { checkHalt() }
      status = symbol.status
      if status == .auction { isUncrossing = true }
    default: break
    }
  }

  private mutating func track(_ view: OrderView, at price: Int64) {
    guard view.type.waitsForPrice, view.status == .new, view.workingAt < 0, price > 0 else {
      return
    }
    let delta = Int64(view.extras.terms.trailingDelta)
    if delta == 0 {
      if due[view.id] == nil, TriggerChecker.meets(view, price) { due[view.id] = newest }
      return
    }
    // A stop that has triggered no longer follows the price.
    let (isSell, old) = (view.side == .sell, trails[view.id])
    if let old, due[view.id] != nil || (isSell ? price <= old : price >= old) {
      due[view.id] = due[view.id] ?? newest
    } else {
      let new =
        isSell ? price * (10_000 - delta) / 10_000 : (price * (10_000 + delta) + 9_999) / 10_000
      trails[view.id] = isSell ? max(new, old ?? new) : min(new, old ?? new)
    }
  }

  private mutating func watch(_ trade: Trade) {
    if !isUncrossing {
      if anchor > 0, abs(trade.price - anchor) * 10_000 > anchor * band {
        fail(5, "a trade at \(trade.price) with the anchor at \(anchor)")
      }
      let isNew = !trade.taker.type.waitsForPrice && trade.taker.workingAt == trade.taker.createdAt
      if isNew, let stop = due.first(where: { $0.value < trade.taker.id }) {
        fail(2, "order \(trade.taker.id.value) traded before stop \(stop.key.value)")
      }
      if trade.price != trade.maker.price { reached.insert("edge") }
    }
    for view in [trade.maker, trade.taker] {
      open[view.id] = view.status == .filled ? nil : view
      guard band > 0, view.type.waitsForPrice, view.type.working == .market else { continue }
      reached.insert(isUncrossing ? "\(view.side) stop in an auction" : "\(view.side) stop")
      let trigger = trails[view.id] ?? view.extras.terms.stopPrice
      let loss = view.side == .sell ? trigger - trade.price : trade.price - trigger
      if loss * 10_000 > 2 * band * trigger {
        fail(4, "a stop at \(trigger) traded at \(trade.price)")
      }
    }
    last = trade.price
    for view in open.values { track(view, at: trade.price) }
  }

  private mutating func checkEnd(of view: OrderView) {
    let reason = view.expiryReason
    reached.insert("\(reason)")
    guard view.status != .expiredInMatch else { return }
    if reason == .none || reason == .rejected {
      fail(3, "order \(view.id.value) ended as \(reason)")
    }
    guard view.type.waitsForPrice else { return }
    let hasCounterpart = open.values.contains {
      $0.side != view.side && $0.workingAt >= 0 && $0.account != view.account
    }
    let isAllowed =
      switch reason {
      case .ocoTrigger, .otoPhaseOneExpired: view.workingAt < 0
      case .unfilledIOC, .unfilledFOK: view.timeInForce != .gtc
      case .executionRulePriceRangeExceeded: band == 0 || view.timeInForce != .gtc
      case .insufficientLiquidity: band == 0 && view.type.working == .market && !hasCounterpart
      case .insufficientFunds: view.account == poor
      default: false
      }
    if !isAllowed { fail(1, "stop \(view.id.value) ended as \(reason)") }
  }

  private mutating func checkHalt() {
    reached.insert("halt")
    let quotes = open.values.filter {
      $0.account == maker && $0.id != entering && abs($0.price - anchor) * 10_000 <= anchor * band
    }
    if Set(quotes.map(\.side)).count == 2 { fail(7, "a halt began behind the quotes") }
  }
}
