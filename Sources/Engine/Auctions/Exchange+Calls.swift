// Exchange+Calls: starts call auctions, by an operator's command or by a volatility halt (circuit breaker).
//
// Invariant: a symbol has an indication if and only if its status is `auction`.
// Not here: the waiting orders (CallBook), the end of a call (Exchange+Uncross), planned calls (Exchange+Schedule).

import Schema
import Wire

extension Exchange {
  /// The commands that end the running calls. Send each at a random time up to `CallAuction.randomEndMax` after its
  /// `ends`.
  public var runningCalls: [Uncross] {
    symbols.scheduled.compactMap { symbol in
      guard symbols.states[symbol].status == .auction, !isUncrossing(symbol) else { return nil }
      return symbols[schedule: symbol].auction.map {
        Uncross(symbol: SymbolTable.id(symbol), ends: $0.ends)
      }
    }
  }

  mutating func startAuction(
    _ start: StartAuction, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard isAt(Behaviour.auctions) else { throw .levelRefused }
    guard let symbol = symbols.index(of: start.symbol) else { throw .symbolUnknown }
    guard start.period.isValid else { throw .invalidDefinition }
    guard !isDelisting(symbol, stamp) else { throw .delistingUnfinished }
    guard !isUncrossing(symbol) else { throw .auctionUnfinished }
    guard start.period.begins <= stamp || !symbols.states[symbol].status.takesOrders else {
      throw .marketStateRefused
    }
    schedule(start.period, symbol, stamp, &events)
    return .done
  }

  /// Begins an operator's call, or stores it until its time.
  mutating func schedule(
    _ period: CallPeriod, _ symbol: SymbolIndex, _ stamp: Int64, _ events: inout EventBatch
  ) {
    let begins = max(period.begins, stamp)
    var call = CallAuction(cause: .operator, begins: begins, ends: begins + period.duration)
    let status = symbols.states[symbol].status
    guard begins == stamp else { return setStatus(symbol, status, call: call, &events) }
    if !losesPrices(symbol) { call.reference = symbols.referencePrice(symbol, at: stamp) ?? 0 }
    setStatus(symbol, .auction, call: call, &events)
    indicate(symbol, clearing(symbol, stamp))
  }

  // MARK: Volatility halts

  /// Narrows a taker's price range to the volatility band. The order's funds were checked for the wider range, so an
  /// order that could not pay for its next fill halts nothing.
  @inline(never)
  func applyBand(
    _ order: PlaceOrder, _ admission: inout OrderAdmission, _ stamp: Int64
  ) throws(Rejection) {
    let symbol = admission.symbol
    let band = symbols.states[symbol].filters.rules.volatilityBand
    guard band > 0, stamp >= symbols[schedule: symbol].bandResumesAt,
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
    let (symbol, reference) = (admission.symbol, admission.bandReference)
    let next = book.levels[bestOpposite(taker.side, symbol)]
    let range = symbols.states[symbol].filters.rules.execution(taker.side).range(around: reference)
    guard range.contains(next.price), admission.mode == .none || !isSelf(admission, next.head)
    else {
      return false
    }
    let call = CallAuction(
      cause: .volatility, begins: stamp, ends: stamp + CallAuction.haltDuration,
      reference: reference)
    setStatus(symbol, .auction, call: call, &events)
    indicate(symbol, AuctionIndication(time: stamp))
    return admission.rests && !crossesOwnOrder(taker.side, admission)
  }

  // MARK: Indications

  /// Stores or removes a symbol's indication.
  mutating func indicate(_ symbol: SymbolIndex, _ new: AuctionIndication?) {
    shared.writer.write(
      EngineRows.indicationKey(SymbolTable.id(symbol)), new.map(EngineRows.row),
      insteadOf: symbols.calls[Int(symbol)].indication.map(EngineRows.row))
    symbols.calls[Int(symbol)].indication = new
    symbols.reschedule(symbol)
  }

  mutating func loadIndications(_ rows: any RowReader) throws {
    try each(rows, RowKind.indication) { exchange, key, value, _ throws(WireError) in
      let id = SymbolID(try RowKeys.id32(key, RowKind.indication))
      let indication = try EngineRows.decodeIndication(value: value)
      guard let symbol = exchange.symbols.index(of: id),
        exchange.symbols.states[symbol].status == .auction,
        (0..<1 << 62).contains(indication.time)
      else { throw .invalid("indication row") }
      exchange.symbols.calls[Int(symbol)].indication = indication
      exchange.symbols.reschedule(symbol)
    }
  }
}
