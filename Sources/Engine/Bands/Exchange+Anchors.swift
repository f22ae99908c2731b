// Exchange+Anchors: sets and moves the anchor, which is the price that a protected market's bands surround.
//
// A few trades can move the reference price anywhere. The anchor moves by at most one band per minute, unless an
// auction or an operator sets it.
// Invariant: a symbol has a `PriceAnchor` if and only if it has a volatility band at `Behaviour.protectedStops`.
// Not here: the end of all bands (Exchange+BandRemoval), halts (Exchange+Halts).

import Schema
import Wire

/// The anchors of all symbols.
struct AnchorTable {
  fileprivate var current: [PriceAnchor?] = []
  /// The contents of the rows.
  fileprivate var stored: [PriceAnchor?] = []
  /// The symbols that have an anchor, in ascending order.
  fileprivate var symbols: [SymbolIndex] = []
  /// The end of the earliest period.
  fileprivate(set) var deadline = Int64.max

  mutating func addSymbol() {
    current.append(nil)
    stored.append(nil)
  }
}

extension PriceAnchor {
  fileprivate var periodEnds: Int64 { (periodBegins / SymbolTable.minute + 1) * SymbolTable.minute }
}

extension SymbolTable {
  /// A symbol's anchor. It is written to its row together with the symbol's counters.
  subscript(anchor index: SymbolIndex) -> PriceAnchor? {
    get { anchors.current[Int(index)] }
    set {
      guard newValue != anchors.current[Int(index)] else { return }
      place(newValue, index)
      markCounters(index)
    }
  }

  fileprivate mutating func place(_ anchor: PriceAnchor?, _ index: SymbolIndex) {
    anchors.current[Int(index)] = anchor
    guard states[index].isProtected != (anchor != nil) else { return }
    states[index].isProtected = anchor != nil
    let position = anchors.symbols.partitionPoint { $0 < index }
    if let anchor {
      anchors.symbols.insert(index, at: position)
      anchors.deadline = min(anchors.deadline, anchor.periodEnds)
    } else {
      anchors.symbols.remove(at: position)
      if anchors.symbols.isEmpty { anchors.deadline = .max }
    }
  }
}

extension Exchange {
  /// Returns the anchor price, or 0 if the symbol has none.
  func anchorPrice(_ symbol: SymbolIndex) -> Int64 { symbols[anchor: symbol]?.price ?? 0 }

  private func needsAnchor(_ symbol: SymbolIndex) -> Bool {
    symbols.states[symbol].filters.rules.volatilityBand > 0 && isAt(Behaviour.protectedStops)
  }

  mutating func protect(
    _ command: ProtectSymbol, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let symbol = symbols.index(of: command.symbol) else { throw .symbolUnknown }
    guard let filters = command.protection.applied(to: symbols.states[symbol].filters) else {
      throw .invalidDefinition
    }
    let old = symbols.infos[Int(symbol)]
    symbols.setFilters(symbol, filters)
    apply(command.protection, to: symbol, stamp)
    if symbols.infos[Int(symbol)] != old { publishSymbol(symbol, &events) }
    return .done
  }

  /// Applies the parts of a protection that are not filters.
  mutating func apply(_ protection: MarketProtection, to symbol: SymbolIndex, _ stamp: Int64) {
    let allowed = symbols.states[symbol].selfTrade.allowed | 1 << protection.selfTrade.rawValue
    symbols.setSelfTrade(symbol, SelfTradeRules(allowed: allowed, standard: protection.selfTrade))
    updateProtection(symbol, stamp)
    if protection.anchor > 0 { setAnchor(symbol, to: protection.anchor, stamp) }
  }

  /// Returns whether PERCENT_PRICE admits a price because the anchor may have to move there.
  func isWithinCollar(_ price: Int64, _ symbol: SymbolIndex) -> Bool {
    guard let anchor = symbols[anchor: symbol] else { return false }
    let collars = max(anchor.staleMinutes, isInVolatilityCall(symbol) ? anchor.extensions + 2 : 0)
    let band = symbols.states[symbol].filters.rules.volatilityBand
    return collars > 0
      && Collar.range(collars - 1, band: band, around: anchor.price).contains(price)
  }

  /// Adds or removes the anchor after a change of the volatility band or of the behaviour version.
  mutating func updateProtection(_ symbol: SymbolIndex, _ stamp: Int64) {
    let isProtected = needsAnchor(symbol)
    guard isProtected != symbols.states[symbol].isProtected else {
      return watchQuotes(symbol, stamp)
    }
    guard isProtected else {
      symbols[anchor: symbol] = nil
      return
    }
    let status = symbols.states[symbol].status
    let call = status == .auction ? symbols[schedule: symbol].auction : nil
    var anchor = PriceAnchor()
    anchor.periodBegins = max(0, stamp)
    anchor.extensions = call?.cause == .extendedVolatility ? 1 : 0
    symbols[anchor: symbol] = anchor
    let prices = [
      symbols.calls[Int(symbol)].uncrossingPrice, call?.reference,
      status == .break ? nil : symbols.referencePrice(symbol, at: stamp),
    ]
    setAnchor(symbol, to: prices.compactMap { $0 }.first { $0 > 0 } ?? 0, stamp)
    noteTriggerWork(symbol)
  }

  /// Sets the anchor of a protected symbol, and discards the earlier trades and quotes that would move it back.
  mutating func setAnchor(_ symbol: SymbolIndex, to price: Int64, _ stamp: Int64) {
    guard var anchor = symbols[anchor: symbol] else { return }
    (anchor.price, anchor.staleMinutes) = (price, 0)
    anchor.firstTrade = symbols.states[symbol].counters.nextTrade
    (anchor.quotedSince, anchor.quotedFor) = (0, 0)
    symbols[anchor: symbol] = anchor
    watchQuotes(symbol, stamp)
  }

  /// Records whether an open market has a bid and an ask within two bands of each other.
  @inline(never)
  mutating func watchQuotes(_ symbol: SymbolIndex, _ stamp: Int64) {
    guard var anchor = symbols[anchor: symbol] else { return }
    let (bids, asks) = (bestOpposite(.sell, symbol), bestOpposite(.buy, symbol))
    let band = symbols.states[symbol].filters.rules.volatilityBand
    if symbols.states[symbol].status == .trading, bids >= 0, asks >= 0,
      case (let bid, let ask) = (book.levels[bids].price, book.levels[asks].price),
      ask - bid <= symbols.states[symbol].filters.tickSize
        || ask <= Collar.range(0, band: band, around: bid).high
    {
      (anchor.bid, anchor.ask) = (bid, ask)
      if anchor.quotedSince == 0 { anchor.quotedSince = max(1, stamp) }
    } else if anchor.quotedSince > 0 {
      anchor.quotedFor += max(0, stamp - anchor.quotedSince)
      anchor.quotedSince = 0
    }
    symbols[anchor: symbol] = anchor
  }

  /// Ends the periods that are over. An outage counts as one period. O(protected symbols).
  @inline(never)
  mutating func moveAnchors(_ stamp: Int64) {
    symbols.anchors.deadline = .max
    for symbol in symbols.anchors.symbols {
      guard var anchor = symbols[anchor: symbol] else { continue }
      if anchor.periodEnds <= stamp {
        move(&anchor, symbol)
        (anchor.periodBegins, anchor.quotedSince, anchor.quotedFor) = (stamp, 0, 0)
        anchor.firstTrade = symbols.states[symbol].counters.nextTrade
        symbols[anchor: symbol] = anchor
        watchQuotes(symbol, stamp)
      }
      symbols.anchors.deadline = min(symbols.anchors.deadline, anchor.periodEnds)
    }
  }

  private func move(_ anchor: inout PriceAnchor, _ symbol: SymbolIndex) {
    let (state, end) = (symbols.states[symbol], anchor.periodEnds)
    guard anchor.price > 0, state.status == .trading || isInVolatilityCall(symbol) else { return }
    anchor.staleMinutes = min(Collar.count, anchor.staleMinutes + 1)
    guard state.status == .trading else { return }
    let hasTraded = state.counters.nextTrade > anchor.firstTrade
    let quotedFor = anchor.quotedFor + (anchor.quotedSince > 0 ? end - anchor.quotedSince : 0)
    let isQuoted = quotedFor > SymbolTable.minute / 2
    // An old trade must not pull the anchor back from a price that the quotes or an operator have given it.
    var target = (hasTraded ? symbols.referencePrice(symbol, at: end - 1) : nil) ?? anchor.price
    if isQuoted { target = min(max(target, anchor.bid), anchor.ask) }
    // A band that is narrower than a tick must not hold the anchor in place.
    let band = Int64(state.filters.rules.volatilityBand)
    let step = max(
      Amounts.scaled(anchor.price, times: band, over: PriceBand.unit) ?? 0, state.filters.tickSize)
    anchor.price += min(max(max(1, target) - anchor.price, -step), step)
    if hasTraded || isQuoted && anchor.price == target { anchor.staleMinutes = 0 }
  }

  // MARK: Rows

  /// Writes the anchors that have changed.
  @inline(__always)
  mutating func collectAnchors() {
    for i in 0..<symbols.dirtyCounters.count where isAt(Behaviour.protectedStops) {
      let symbol = symbols.dirtyCounters[i]
      let (new, old) = (symbols[anchor: symbol], symbols.anchors.stored[Int(symbol)])
      guard new != old else { continue }
      symbols.anchors.stored[Int(symbol)] = new
      shared.writer.write(
        EngineRows.anchorKey(SymbolTable.id(symbol)), new.map(EngineRows.row),
        insteadOf: old.map(EngineRows.row))
    }
  }

  mutating func loadAnchors(_ rows: any RowReader) throws {
    try each(rows, RowKind.anchor) { exchange, key, value, _ throws(WireError) in
      let id = SymbolID(try RowKeys.id32(key, RowKind.anchor))
      guard let symbol = exchange.symbols.index(of: id) else { throw .invalid("anchor row") }
      let anchor = try EngineRows.decodeAnchor(value: value)
      exchange.symbols.place(anchor, symbol)
      exchange.symbols.anchors.stored[Int(symbol)] = anchor
    }
    guard symbols.states.indices.allSatisfy({ symbols.states[$0].isProtected == needsAnchor($0) })
    else { throw WireError.invalid("anchor row") }
  }
}
