// ExecutionReport: the order changes in an event, and Binance's executionReport JSON for each.
//
// Invariant: `C` is empty except for cancels and amendments, because clients would otherwise use it
// as the order's id.
// Not here: selecting the accounts (UserDataRenderer).

import Gateway
import Market
import Schema
import Support

/// A change to an order.
package struct ExecutionReport {
  package enum Kind {
    case new
    case canceled(by: ShortText)
    case replaced(Amendment)
    case rejected(Rejection)
    case trade(Trade, isMaker: Bool)
    case expired
    case prevented(PreventedMatch, isMaker: Bool)

    var text: String {
      switch self {
      case .new: "NEW"
      case .canceled: "CANCELED"
      case .replaced: "REPLACED"
      case .rejected: "REJECTED"
      case .trade: "TRADE"
      case .expired: "EXPIRED"
      case .prevented: "TRADE_PREVENTION"
      }
    }
  }

  /// The order after the change.
  package let order: OrderView
  package let kind: Kind

  package init(_ order: OrderView, _ kind: Kind) {
    self.order = order
    self.kind = kind
  }

  /// Calls `report` for each order that the event with this `number` changed. Each report has its
  /// own number.
  package static func forEach(
    in event: Event, _ number: EventNumber, _ report: (ExecutionReport, EventNumber) -> Void
  ) {
    switch event {
    case .orderAccepted(let order), .orderTriggered(let order):
      report(ExecutionReport(order, .new), number)
    case .orderClosed(let order, let cancelID):
      // An order expired by self-trade prevention was reported with the prevented match.
      guard order.status != .expiredInMatch else { return }
      report(ExecutionReport(order, cancelID.isEmpty ? .expired : .canceled(by: cancelID)), number)
    case .orderAmended(let amendment):
      report(ExecutionReport(amendment.order, .replaced(amendment)), number)
    case .orderRejected(let order, let reason):
      report(ExecutionReport(order, .rejected(reason)), number)
    case .trade(let trade):
      report(ExecutionReport(trade.taker, .trade(trade, isMaker: false)), number)
      report(ExecutionReport(trade.maker, .trade(trade, isMaker: true)), number.next)
    case .matchPrevented(let match):
      if match.takerQuantity > 0 {
        report(ExecutionReport(match.taker, .prevented(match, isMaker: false)), number)
      }
      if match.makerQuantity > 0 {
        report(ExecutionReport(match.maker, .prevented(match, isMaker: true)), number.next)
      }
    default: return
    }
  }

  /// Writes everything after the event's time.
  func write(
    _ symbol: SymbolInfo, _ catalog: Catalog, _ id: ExecutionNumber, _ unit: TimeUnit,
    into json: inout JSONWriter
  ) {
    let (base, quote) = (catalog.baseScale(symbol), catalog.quoteScale(symbol))
    let terms = order.extras.terms
    json.field("s", symbol.name)
    names(into: &json)
    json.field("q", decimal: order.quantity, scale: base)
    json.field(
      "p", decimal: terms.peg == .none ? order.price : order.extras.sentPrice, scale: quote)
    json.field("P", decimal: terms.stopPrice, scale: quote)
    if terms.trailingDelta != 0 {
      json.field("d", terms.trailingDelta)
      if order.extras.trailingSince >= 0 { json.time("D", order.extras.trailingSince, unit) }
    }
    json.field("F", decimal: terms.icebergQuantity, scale: base)
    json.field("g", order.extras.list.value)
    json.field("C", original)
    json.field("x", kind.text)
    json.field("X", order.status.text)
    json.field("r", rejectReason)
    json.field("i", order.id.value)
    execution(base, quote, catalog, unit, into: &json)
    prevention(symbol, base, quote, into: &json)
    json.field("I", executionID(id))
    json.field("w", isOnBook)
    json.field("m", isMaker)
    json.field("M", isTrade)
    json.time("O", order.createdAt, unit)
    json.field("Z", decimal: order.executedQuote, scale: quote)
    json.field("Y", decimal: lastTrade?.quoteQuantity ?? 0, scale: quote)
    json.field("Q", decimal: order.quoteOrderQuantity, scale: quote)
    if order.workingAt >= 0 { json.time("W", order.workingAt, unit) }
    json.field("V", order.selfTradePrevention.text)
    optionalFields(quote, into: &json)
  }

  // MARK: Parts

  /// Writes the order's client id, side, type and time in force. For a cancel, `c` is the cancel's
  /// own id.
  private func names(into json: inout JSONWriter) {
    if case .canceled(let id) = kind {
      json.field("c", id)
    } else {
      json.field("c", order.clientOrderID)
    }
    json.field("S", order.side.text)
    json.field("o", order.type.text)
    json.field("f", order.timeInForce.text)
  }

  private var original: ShortText {
    switch kind {
    case .canceled: order.clientOrderID
    case .replaced(let amendment): amendment.originalClientOrderID
    default: .empty
    }
  }

  /// The report's rejection reason. Binance defines only three rejection reasons for a single
  /// order. The response to the request has the exact error.
  private var rejectReason: String {
    switch kind {
    case .rejected(.insufficientBalance): "INSUFFICIENT_BALANCES"
    case .rejected(.wouldTriggerImmediately): "STOP_PRICE_WOULD_TRIGGER_IMMEDIATELY"
    case .rejected(.wouldTakeImmediately): "WOULD_MATCH_IMMEDIATELY"
    case .rejected: "OTHER"
    default: "NONE"
    }
  }

  private var lastTrade: Trade? {
    if case .trade(let trade, _) = kind { trade } else { nil }
  }

  private var isTrade: Bool { lastTrade != nil }

  private var isMaker: Bool {
    if case .trade(_, let isMaker) = kind { isMaker } else { false }
  }

  /// Whether the order is reported as on the book. A new order of any type counts as on the book
  /// until its first trade.
  package var isOnBook: Bool {
    guard order.workingAt >= 0, order.status.isOpen else { return false }
    if case .new = kind { return true }
    return order.price > 0 && order.timeInForce == .gtc
  }

  /// Returns an amendment's stored execution id, or else that of the event.
  private func executionID(_ id: ExecutionNumber) -> Int64 {
    if case .replaced(let amendment) = kind { return amendment.execution.value }
    return id.value
  }

  private func execution(
    _ base: Int, _ quote: Int, _ catalog: Catalog, _ unit: TimeUnit, into json: inout JSONWriter
  ) {
    let trade = lastTrade
    json.field("l", decimal: trade?.quantity ?? 0, scale: base)
    json.field("z", decimal: order.executed, scale: base)
    json.field("L", decimal: trade?.price ?? 0, scale: quote)
    if let trade, let asset = catalog.asset(isMaker ? trade.makerFeeAsset : trade.takerFeeAsset) {
      let fee = isMaker ? trade.makerFee : trade.takerFee
      json.field("n", decimal: fee, scale: Int(asset.scale))
      json.field("N", asset.name)
    } else {
      json.field("n", "0")
      json.key("N")
      json.null()
    }
    json.time("T", order.updatedAt, unit)
    json.field("t", trade?.id.value ?? -1)
  }

  private func prevention(
    _ symbol: SymbolInfo, _ base: Int, _ quote: Int, into json: inout JSONWriter
  ) {
    guard order.extras.prevented > 0 else { return }
    json.field("v", order.extras.preventedMatch.value)
    json.field("A", decimal: order.extras.prevented, scale: base)
    guard case .prevented(let match, let isMaker) = kind else { return }
    let lost = isMaker ? match.makerQuantity : match.takerQuantity
    json.field("B", decimal: lost, scale: base)
    if match.group != .none { json.field("u", match.group.value) }
    json.field("U", isMaker ? match.taker.id.value : match.maker.id.value)
    json.field("Cs", symbol.name)
    let traded = match.tradableQuantity
    json.field("pl", decimal: traded, scale: base)
    json.field("pL", decimal: match.price, scale: quote)
    let worth = Amounts.scaled(match.price, times: traded, over: Amounts.unit(scale: UInt8(base)))
    json.field("pY", decimal: worth ?? 0, scale: quote)
  }

  private func optionalFields(_ quote: Int, into json: inout JSONWriter) {
    if order.strategyID != 0 { json.field("j", order.strategyID) }
    if order.strategyType != 0 { json.field("J", order.strategyType) }
    if let peg = order.extras.terms.peg.text {
      json.field("gP", peg)
      if let levels = order.extras.terms.pegLevels {
        json.field("gOT", "PRICE_LEVEL")
        json.field("gOV", levels)
      }
      if order.price > 0 { json.field("gp", decimal: order.price, scale: quote) }
    }
    if order.expiryReason != .none { json.field("eR", order.expiryReason.text) }
  }
}

/// An event's number as one integer, which is the execution id of its report.
package struct ExecutionNumber {
  package let event: EventNumber
  private let first: Int64

  /// `first` is the `firstExecution` of the event's entry.
  package init(_ event: EventNumber, first: Int64) { (self.event, self.first) = (event, first) }

  package var value: Int64 {
    (first > 0 ? first : Int64(truncatingIfNeeded: event.index << 16)) &+ Int64(event.ordinal)
  }

  /// Whether no other event has this value. One that is derived from the log index has room for 65,536 in an entry.
  package var isUnique: Bool { first > 0 || event.ordinal <= UInt16.max }
}

extension PreventedMatch {
  /// The quantity that would have traded without self-trade prevention.
  ///
  /// The event does not record how much of an iceberg's slice was left, so a maker is assumed to have had a full slice.
  package var tradableQuantity: Int64 {
    if mode == .decrement || mode == .transfer { return makerQuantity }
    let makerLeft = maker.quantity - maker.executed - maker.extras.prevented + makerQuantity
    let takerLeft = taker.quantity - taker.executed - taker.extras.prevented + takerQuantity
    // 0 means no bound: no iceberg, or a quote order from before `Behaviour.plannedQuantity`.
    return [takerLeft, maker.extras.terms.icebergQuantity].filter { $0 > 0 }.reduce(makerLeft, min)
  }
}
