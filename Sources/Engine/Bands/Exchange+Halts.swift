// Exchange+Halts: keeps continuous trades within the volatility band, and starts a call (circuit breaker) beyond it.
//
// Invariant: on a protected market, a halt begins only together with an order that joins its call.
// Not here: the band's centre (Exchange+Anchors), stops that start a halt (Exchange+TriggeredStops), the end of a
// call (Exchange+Uncross).

import Schema

extension Exchange {
  func isInVolatilityCall(_ symbol: SymbolIndex) -> Bool {
    symbols.infos[Int(symbol)].volatilityHalt != nil
  }

  /// Limits a taker on a protected market to the ticks within the band. Without an anchor, the band surrounds the
  /// price of the first trade.
  func limitToBand(_ side: Side, _ admission: inout OrderAdmission) {
    let (symbol, best) = (admission.symbol, bestOpposite(side, admission.symbol))
    var anchor = anchorPrice(symbol)
    if anchor == 0, best >= 0 { anchor = book.levels[best].price }
    guard anchor > 0 else { return }
    let filters = symbols.states[symbol].filters
    let range = PriceBand(width: filters.rules.volatilityBand).range(around: anchor)
    admission.range.low = Amounts.rounded(range.low, upTo: filters.tickSize)
    admission.range.high = range.high - range.high % filters.tickSize
    admission.bandReference = anchor
  }

  /// Returns the price at which a taker can trade with a resting order that lies outside its range, if any.
  ///
  /// A stop that rests beyond the band trades at the band's edge, so that it does not block the market. An iceberg
  /// does not, because its slices could be too small for that price.
  @inline(never)
  func edgePrice(_ maker: Int32, _ admission: OrderAdmission) -> Int64? {
    guard symbols.states[admission.symbol].isProtected, case let view = book.orders[view: maker],
      view.type.waitsForPrice, view.extras.terms.icebergQuantity == 0
    else { return nil }
    let edge = view.side == .sell ? admission.range.low : admission.range.high
    guard admission.range.contains(edge), Self.crosses(view.side, limit: view.price, price: edge),
      Self.crosses(view.side.opposite, limit: admission.price, price: edge)
    else { return nil }
    return edge
  }

  /// Below `Behaviour.protectedStops`, narrows a taker's price range to the volatility band. The order's funds were
  /// checked for the wider range, so an order that could not pay for its next fill halts nothing.
  @inline(never)
  func applyBand(
    _ order: PlaceOrder, _ admission: inout OrderAdmission, _ stamp: Int64
  ) throws(Rejection) {
    let symbol = admission.symbol
    let band = symbols.states[symbol].filters.rules.volatilityBand
    guard band > 0, !isAt(Behaviour.protectedStops),
      stamp >= symbols[schedule: symbol].bandResumesAt,
      let reference = symbols.referencePrice(symbol, at: stamp), reference > 0
    else { return }
    admission.range = PriceBand(width: band).range(around: reference)
    if order.type == .limit, order.timeInForce == .fok {
      try plan(limit: order, &admission)
    } else {
      admission.bandReference = reference
    }
  }

  /// Begins a call if the band has prevented the taker's next fill. Returns whether its remainder joins the call.
  @inline(never)
  mutating func haltIfVolatile(
    _ taker: OrderView, _ admission: OrderAdmission, left: Int64, _ stamp: Int64,
    _ events: inout EventBatch
  ) -> Bool {
    guard left > 0, taker.status != .expiredInMatch, isStoppedByRange(taker.side, admission) else {
      return false
    }
    let symbol = admission.symbol
    let joins = admission.rests && ownCrossedOrders(taker.side, admission, atMost: 1).isEmpty
    if symbols.states[symbol].isProtected {
      guard joins else { return false }
    } else {
      let next = book.levels[bestOpposite(taker.side, symbol)]
      let rule = symbols.states[symbol].filters.rules.execution(taker.side)
      guard rule.range(around: admission.bandReference).contains(next.price),
        admission.mode == .none || !isSelf(admission, next.head)
      else { return false }
    }
    beginHalt(admission, stamp, &events)
    return joins
  }

  /// Returns whether the remainder of a triggered stop could trade beyond the band, and so starts a halt.
  func startsHalt(stop side: Side, _ admission: OrderAdmission) -> Bool {
    guard symbols.states[admission.symbol].isProtected else { return false }
    let isBeyond =
      side == .sell ? admission.price < admission.range.low : admission.price > admission.range.high
    return isBeyond || isStoppedByRange(side, admission)
  }

  /// Returns whether the price lies outside a volatility call's collar. Below `Behaviour.protectedStops`, the only
  /// collar is twice the band from the reference price.
  func needsExtension(_ call: CallAuction, at price: Int64, _ symbol: SymbolIndex) -> Bool {
    let band = symbols.states[symbol].filters.rules.volatilityBand
    guard call.cause != .operator, band > 0 else { return false }
    if let anchor = symbols[anchor: symbol] {
      return !Collar.range(anchor.extensions, band: band, around: anchor.price).contains(price)
    }
    return call.cause == .volatility
      && !PriceBand(width: 2 * band).range(around: call.reference).contains(price)
  }

  mutating func beginHalt(_ admission: OrderAdmission, _ stamp: Int64, _ events: inout EventBatch) {
    let symbol = admission.symbol
    let call = CallAuction(
      cause: .volatility, begins: stamp, ends: stamp + CallAuction.haltDuration,
      reference: admission.bandReference)
    setStatus(symbol, .auction, call: call, &events)
    indicate(symbol, AuctionIndication(time: stamp))
    watchQuotes(symbol, stamp)
  }
}
