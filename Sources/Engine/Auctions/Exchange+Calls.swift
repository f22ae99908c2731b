// Exchange+Calls: starts an operator's call auction, and advances all calls once per second.
//
// Invariant: a symbol has an indication if and only if its status is `auction`.
// Not here: the waiting orders (CallBook), volatility halts (Exchange+Halts), the end of a call (Exchange+Uncross),
// planned calls (Exchange+Schedule).

import Schema
import Wire

extension Exchange {
  /// The commands that end the running calls. Send each at a random time up to `CallAuction.randomEndMax` after its
  /// `ends`.
  public var runningCalls: [Uncross] {
    symbols.scheduled.compactMap { symbol in
      guard symbols.states[symbol].status == .auction, mayUncross(symbol) else { return nil }
      return symbols[schedule: symbol].auction.map {
        Uncross(symbol: SymbolTable.id(symbol), ends: $0.ends)
      }
    }
  }

  mutating func startAuction(
    _ start: StartAuction, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard isAt(Behaviour.auctions) else { throw .behaviourRefused }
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
    if anchorPrice(symbol) == 0 { setAnchor(symbol, to: call.reference, stamp) }
    watchQuotes(symbol, stamp)
    noteTriggerWork(symbol)
  }

  /// Updates a running call's indication, extends the call after an outage, and ends a halt that has no purpose left.
  mutating func advanceCall(_ symbol: SymbolIndex, _ stamp: Int64, _ events: inout EventBatch) {
    let (result, last) = (clearing(symbol, stamp), symbols.calls[Int(symbol)].indication?.time)
    indicate(symbol, result)
    guard isAt(Behaviour.protectedStops), var call = symbols[schedule: symbol].auction else {
      return
    }
    // The leader appends an entry every second, so no trader could cancel during a longer gap.
    let isAfterOutage = stamp - (last ?? stamp) > CallAuction.outageMin
    let ends = stamp + min(CallAuction.outageGrace, call.ends - call.begins)
    if isAfterOutage, ends > call.ends {
      call.ends = ends
      setStatus(symbol, .auction, call: call, &events)
    }
    guard let since = symbols[anchor: symbol]?.uncrossedSince, call.cause != .operator else {
      return
    }
    if isAfterOutage || result.volume > 0 || symbols.calls[Int(symbol)].all.stops > 0
      || hasTriggerWork(symbol)
    {
      symbols[anchor: symbol]?.uncrossedSince = 0
    } else if since == 0 {
      symbols[anchor: symbol]?.uncrossedSince = stamp
    } else if stamp - since >= CallAuction.idleMax {
      setUncrossingPrice(symbol, 0)
    }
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
