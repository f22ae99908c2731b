// Writes ExecutionReport and ListStatus messages for changes to orders and lists.
//
// Invariant: a report is the same on every node, live and on replay.
// Not here: choosing the events (ReportBatch), refusals (OrderResponses).

import BinanceAPI
import Gateway
import Market
import Schema

/// A symbol's name and the scales of its amounts.
struct Instrument: Sendable {
  let id: SymbolID
  let name: String
  let base: Int
  let quote: Int

  init(_ symbol: SymbolInfo, _ catalog: Catalog) {
    id = symbol.id
    name = symbol.name
    base = catalog.baseScale(symbol)
    quote = catalog.quoteScale(symbol)
  }
}

extension FIXWriter {
  /// Writes the fields of an ExecutionReport. `number` is `nil` for an acknowledgement, which is
  /// not an event.
  mutating func execution(
    _ report: ExecutionReport, _ number: ExecutionNumber?, _ symbol: Instrument, _ catalog: Catalog
  ) {
    let order = report.order
    if let number { executionID(number) }
    switch report.kind {
    case .canceled(let id):
      text(.clOrdID, id)
      text(.origClOrdID, order.clientOrderID)
    case .replaced(let amendment):
      text(.clOrdID, order.clientOrderID)
      text(.origClOrdID, amendment.originalClientOrderID)
    default: text(.clOrdID, order.clientOrderID)
    }
    terms(order, symbol)
    time(.transactTime, order.updatedAt)
    time(.orderCreationTime, order.createdAt)
    code(.execType, Self.execType(report))
    code(.ordStatus, Self.status(order.status))
    decimal(.cumQty, order.executed, scale: symbol.base)
    let left = order.status.isOpen ? order.quantity - order.executed - order.extras.prevented : 0
    decimal(.leavesQty, left, scale: symbol.base)
    decimal(.cumQuoteQty, order.executedQuote, scale: symbol.quote)
    flag(.workingIndicator, report.isOnBook)
    if order.workingAt >= 0 { time(.workingTime, order.workingAt) }
    if case .trade(let trade, let isMaker) = report.kind {
      fill(trade, isMaker: isMaker, symbol, catalog)
    } else {
      decimal(.lastQty, 0, scale: 0)
    }
    if order.extras.prevented > 0 { prevention(report, symbol) }
    // The raw values are Binance's.
    // A client that validates messages would reject a value that Binance does not define.
    let reason: ExpiryReason =
      switch order.expiryReason {
      case .matchLimitReached, .operatorCanceled, .countdownCanceled: .exchangeCanceled
      case .insufficientFunds, .wouldTakeLiquidity: .rejected
      default: order.expiryReason
      }
    if reason != .none { int(.expiryReason, Int64(reason.rawValue)) }
  }

  /// Writes the fields of a ListStatus, with the orders in the sequence of a NewOrderList.
  mutating func listStatus(_ list: OrderListView, _ symbol: Instrument) {
    text(.symbol, symbol.name)
    int(.listID, list.id.value)
    text(.clListID, list.clientListID)
    text(.origClListID, list.clientListID)
    code(.contingencyType, list.kind == .oco ? "1" : "2")
    switch list.statusType {
    case .response: code(.listStatusType, "2")
    case .execStarted: code(.listStatusType, "4")
    case .allDone: code(.listStatusType, "5")
    case .updated: code(.listStatusType, "100")
    }
    code(.listOrderStatus, list.status == .executing ? "3" : list.status == .allDone ? "6" : "7")
    time(.transactTime, list.updatedAt)
    var legs = list.legs
    if list.kind.hasPair, legs.count >= 2 { legs.swapAt(legs.count - 2, legs.count - 1) }
    int(.noOrders, Int64(legs.count))
    for leg in legs {
      text(.clOrdID, leg.clientOrderID)
      text(.symbol, symbol.name)
      int(.orderID, leg.order.value)
    }
  }

  // MARK: Parts

  /// Writes an ExecID that no other report has. An amendment's stored id would repeat across symbols.
  private mutating func executionID(_ number: ExecutionNumber) {
    guard number.isUnique else { return text(.execID, number.event.description) }
    int(.execID, number.value)
  }

  private mutating func terms(_ order: OrderView, _ symbol: Instrument) {
    let terms = order.extras.terms
    int(.orderID, order.id.value)
    decimal(.orderQty, order.quantity, scale: symbol.base)
    code(.ordType, terms.peg == .none ? Self.ordType(order.type) : "P")
    code(.side, order.side == .buy ? "1" : "2")
    text(.symbol, symbol.name)
    if order.type == .limitMaker { code(.execInst, "6") }
    let price = terms.peg == .none ? order.price : order.extras.sentPrice
    if price > 0 { decimal(.price, price, scale: symbol.quote) }
    if order.type.working == .limit {
      code(.timeInForce, order.timeInForce == .gtc ? "1" : order.timeInForce == .ioc ? "3" : "4")
    }
    if order.type.waitsForPrice { trigger(order, symbol) }
    if terms.peg != .none {
      if let levels = terms.pegLevels { int(.pegOffsetValue, Int64(levels)) }
      code(.pegPriceType, terms.peg == .market ? "4" : "5")
      code(.pegMoveType, "1")
      if terms.pegLevels != nil { code(.pegOffsetType, "3") }
      if order.price > 0 { decimal(.peggedPrice, order.price, scale: symbol.quote) }
    }
    if terms.icebergQuantity > 0 { decimal(.maxFloor, terms.icebergQuantity, scale: symbol.base) }
    if order.extras.list != .none { int(.listID, order.extras.list.value) }
    if order.quoteOrderQuantity > 0 {
      decimal(.cashOrderQty, order.quoteOrderQuantity, scale: symbol.quote)
    }
    if order.strategyType != 0 { int(.targetStrategy, order.strategyType) }
    if order.strategyID != 0 { int(.strategyID, order.strategyID) }
    int(.selfTradePreventionMode, Int64(order.selfTradePrevention.rawValue) + 1)
  }

  private mutating func trigger(_ order: OrderView, _ symbol: Instrument) {
    let terms = order.extras.terms
    code(.triggerType, "4")
    code(.triggerAction, "1")
    if terms.stopPrice > 0 { decimal(.triggerPrice, terms.stopPrice, scale: symbol.quote) }
    code(.triggerPriceType, "2")
    if terms.stopPrice > 0 || order.type.isStopLoss {
      code(.triggerPriceDirection, order.type.isStopLoss == (order.side == .buy) ? "U" : "D")
    }
    guard terms.trailingDelta != 0 else { return }
    int(.triggerTrailingDeltaBips, Int64(terms.trailingDelta))
    if order.extras.trailingSince >= 0 { time(.trailingTime, order.extras.trailingSince) }
  }

  private mutating func fill(
    _ trade: Trade, isMaker: Bool, _ symbol: Instrument, _ catalog: Catalog
  ) {
    decimal(.lastQty, trade.quantity, scale: symbol.base)
    decimal(.lastPx, trade.price, scale: symbol.quote)
    int(.tradeID, trade.id.value)
    flag(.aggressorIndicator, !isMaker)
    guard let asset = catalog.asset(isMaker ? trade.makerFeeAsset : trade.takerFeeAsset) else {
      return
    }
    code(.noMiscFees, "1")
    decimal(.miscFeeAmt, isMaker ? trade.makerFee : trade.takerFee, scale: Int(asset.scale))
    text(.miscFeeCurr, asset.name)
    code(.miscFeeType, "4")
  }

  private mutating func prevention(_ report: ExecutionReport, _ symbol: Instrument) {
    int(.preventedMatchID, report.order.extras.preventedMatch.value)
    decimal(.preventedQty, report.order.extras.prevented, scale: symbol.base)
    guard case .prevented(let match, let isMaker) = report.kind else { return }
    decimal(.preventedExecutionPrice, match.price, scale: symbol.quote)
    decimal(.preventedExecutionQty, match.tradableQuantity, scale: symbol.base)
    if match.group != .none { int(.tradeGroupID, match.group.value) }
    text(.counterSymbol, symbol.name)
    int(.counterOrderID, isMaker ? match.taker.id.value : match.maker.id.value)
    let lost = isMaker ? match.makerQuantity : match.takerQuantity
    decimal(.lastPreventedQty, lost, scale: symbol.base)
  }

  private static func execType(_ report: ExecutionReport) -> StaticString {
    switch report.kind {
    case .new: "0"
    case .canceled: "4"
    case .replaced: "5"
    case .rejected: "8"
    case .trade: "F"
    case .expired: "C"
    // FIX has no type for self-trade prevention. An order that stays open was only reduced.
    case .prevented: report.order.status.isOpen ? "5" : "C"
    }
  }

  private static func status(_ status: OrderStatus) -> StaticString {
    switch status {
    case .new: "0"
    case .partiallyFilled: "1"
    case .filled: "2"
    case .canceled: "4"
    case .rejected: "8"
    case .pendingNew: "A"
    case .expired, .expiredInMatch: "C"
    }
  }

  private static func ordType(_ type: OrderType) -> StaticString {
    switch type {
    case .market: "1"
    case .limit, .limitMaker: "2"
    case .stopLoss, .takeProfit: "3"
    case .stopLossLimit, .takeProfitLimit: "4"
    }
  }
}
