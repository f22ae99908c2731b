// Serves instrument lists and market data subscriptions.
//
// Invariants: snapshots are read one at a time and only while the client keeps up; a client that
// falls too far behind is logged out rather than sent a gap.
// Not here: the rules for subscriptions (Subscriptions), rendering (MarketStream).

import BinanceAPI
import Gateway
import Market
import Schema
import Synchronization

/// A snapshot that the publisher thread is reading.
struct PendingSnapshot {
  /// Carries the snapshot from the publisher, which leaves the rendering to the event loop.
  final class Result: Sendable {
    let depth = Mutex<DepthSnapshot?>(nil)
  }

  let stream: MarketStream
  let result = Result()
  /// Whether the read failed, so that the next must wait for a tick.
  var isDelayed = false
}

extension FIXSession {
  /// Handles an update of a symbol that the session watches.
  public func deliver(_ update: MarketUpdate, of symbol: SymbolID) {
    guard let streams = subscriptions.bySymbol[symbol] else { return }
    for stream in streams { stream.write(update, &writer) }
    sendWritten()
  }

  /// Sends a SecurityStatus if the session watches the symbol and the client does not know its status.
  public func reportStatus(of id: SymbolID) {
    guard let symbol = catalog().symbol(id), subscriptions.setStatus(symbol.status, of: id) else {
      return
    }
    let code: StaticString =
      switch symbol.status {
      case .trading: "17"
      case .halt: "2"
      case .auction: "21"
      case .break, .cancelOnly, .endOfDay: "18"
      }
    send("f") {
      $0.text(.symbol, symbol.name)
      $0.code(.securityTradingStatus, code)
      $0.text(.text, symbol.status.text)
    }
  }

  func subscribe(_ request: FIXRequest) throws(FIXError) {
    let hasSnapshots = request.fields.entries(.noMDEntryTypes).count > 1
    try admit(
      request, as: .depth, times: hasSnapshots ? request.fields.entries(.noRelatedSym).count : 0)
    let (fields, catalog) = (request.fields, catalog())
    let isAdding = fields.choice(.subscriptionRequestType) == "1"
    let symbols = try fields.entries(.noRelatedSym).map { entry throws(FIXError) in
      Instrument(try Self.symbol(entry, catalog), catalog)
    }
    do throws(Subscriptions.Refusal) {
      let streams =
        isAdding
        ? try subscriptions.add(fields, symbols, streamsMax: limits.marketStreams)
        : try subscriptions.remove(fields)
      effects += streams.map { .watch($0.symbol.id, change: isAdding ? 1 : -1) }
      // The status of a book follows its snapshot.
      for stream in streams where stream.kind == .trades { reportStatus(of: stream.symbol.id) }
    } catch {
      send("Y") {
        $0.copy(.mdReqID, fields[.mdReqID])
        if let reason = error.reason { $0.int(.mdReqRejReason, reason) }
        $0.error(error.error)
      }
    }
  }

  /// Applies the request's RecvWindow, and charges the address as for this many REST calls.
  private func admit(_ request: FIXRequest, as endpoint: Endpoint, times: Int) throws(FIXError) {
    var builder = ParameterBuilder(request.fields)
    builder.add("limit", request.fields, .marketDepth)
    let parameters = builder.finish(request.fields, now: clock.time)
    do throws(APIError) {
      try gateway.limiter.admit(address.group, at: clock.time)
      let weight = max(1, times * SessionAPI.weight(endpoint, parameters))
      try gateway.limiter.use(weight, address.group, at: clock.time)
      try RequestWindow(parameters).check(at: clock.time)
    } catch {
      throw FIXError(error)
    }
  }

  private static func symbol(_ fields: Fields, _ catalog: Catalog) throws(FIXError) -> SymbolInfo {
    guard let name = fields[.symbol] else { throw .missing(.symbol) }
    guard let symbol = catalog.symbol(named: name.string) else {
      throw .value(.symbol, "'\(name.prefix(50).string)' is unknown", code: -1121)
    }
    return symbol
  }

  // MARK: Snapshots

  func requestSnapshot() {
    guard snapshot == nil, let stream = subscriptions.withoutSnapshot.first, keepsUp else { return }
    let pending = PendingSnapshot(stream: stream)
    snapshot = pending
    let (symbol, levels, result) = (stream.symbol.id, stream.levels, pending.result)
    let read = Action.read(linearizable: false) { model in
      let depth = model.depth(symbol, limit: levels)
      result.depth.withLock { $0 = depth }
      return Response(body: [])
    }
    run(.snapshot, read)
  }

  func receiveSnapshot(_ response: Response) {
    guard let pending = snapshot else { return }
    guard response.status == 200, let depth = pending.result.depth.withLock({ $0 }) else {
      snapshot?.isDelayed = true
      return
    }
    snapshot = nil
    // The client may have unsubscribed meanwhile.
    guard subscriptions.withoutSnapshot.first === pending.stream else { return }
    subscriptions.withoutSnapshot.removeFirst()
    pending.stream.start(depth, &writer)
    sendWritten()
    reportStatus(of: pending.stream.symbol.id)
  }

  // MARK: Instruments

  func listInstruments(_ request: FIXRequest) throws(FIXError) {
    try admit(request, as: .exchangeInfo, times: 1)
    let (fields, catalog) = (request.fields, catalog())
    let isAll = fields.choice(.instrumentListRequestType) == "4"
    let symbols = isAll ? catalog.symbols : [try Self.symbol(fields, catalog)]
    send("y") { writer in
      writer.copy(.instrumentReqID, fields[.instrumentReqID])
      writer.int(.noRelatedSym, Int64(symbols.count))
      for symbol in symbols { writer.instrument(symbol, catalog) }
    }
  }
}

extension FIXWriter {
  /// Writes one entry of an InstrumentList. Limits that are not set are omitted.
  fileprivate mutating func instrument(_ symbol: SymbolInfo, _ catalog: Catalog) {
    let (base, quote) = (catalog.baseScale(symbol), catalog.quoteScale(symbol))
    let filters = symbol.filters
    text(.symbol, symbol.name)
    text(.currency, catalog.asset(symbol.quote)?.name ?? "")
    let limits: [(FIXTag, Int64, Int)] = [
      (.minTradeVol, filters.minQuantity, base), (.maxTradeVol, filters.maxQuantity, base),
      (.minQtyIncrement, filters.stepSize, base),
      (.marketMinTradeVol, filters.marketMinQuantity, base),
      (.marketMaxTradeVol, filters.marketMaxQuantity, base),
      (.marketMinQtyIncrement, filters.marketStepSize, base),
      (.startPriceRange, filters.minPrice, quote), (.endPriceRange, filters.maxPrice, quote),
      (.minPriceIncrement, filters.tickSize, quote),
    ]
    for (tag, value, scale) in limits
    where value != 0 || tag == .minTradeVol || tag == .startPriceRange {
      decimal(tag, value, scale: scale)
    }
  }
}
