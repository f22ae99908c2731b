// Exchange+Settings: operator changes to filters, limits, feature switches and the behaviour version. A
// feature switch is an exchange-wide kill switch for one feature, such as market orders or withdrawals.
//
// Invariants: a setting is fully validated before it is applied. An unchanged setting writes no row
// and emits no event. Resting orders are unaffected.
// Not here: adding definitions (Exchange+Admin), checking orders (Exchange+Rules).

import Schema

extension Exchange {
  mutating func setSymbolFilters(
    _ set: SetSymbolFilters, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let symbol = symbols.index(of: set.symbol) else { throw .symbolUnknown }
    guard isAt(Command.setSymbolFilters(set).behaviour) else { throw .behaviourRefused }
    let old = symbols.states[symbol].filters
    var set = set
    if set.filters.rules.slippageLimit == 0 {
      set.filters.rules.slippageLimit = old.rules.slippageLimit
    }
    guard set.filters.isValid, allowsSizes(of: set.filters, symbol),
      set.filters.averagePriceMinutes == old.averagePriceMinutes
    else { throw .invalidDefinition }
    if set.filters == old { return .done }
    symbols.setFilters(symbol, set.filters)
    if set.filters.tickSize != old.tickSize, !injector.has(.ticksKept) { reindexLevels(symbol) }
    updateProtection(symbol, stamp)
    publishSymbol(symbol, &events)
    return .done
  }

  /// Returns whether the symbol can change to the tick and step size of `new`.
  private func allowsSizes(of new: SymbolFilters, _ symbol: SymbolIndex) -> Bool {
    let old = symbols.states[symbol].filters
    if isAt(Behaviour.liveFilters) {
      return new.dividesSizes(of: old) || !symbols.hasOpenOrders(symbol)
    }
    return (new.tickSize, new.stepSize) == (old.tickSize, old.stepSize)
      || isAt(Behaviour.symbolCorrections) && symbols.states[symbol].counters.nextOrder == 1
  }

  private mutating func reindexLevels(_ symbol: SymbolIndex) {
    let size = symbols.states[symbol].filters.tickSize
    book.levels.reindex(&symbols.states[symbol].bids, tickSize: size)
    book.levels.reindex(&symbols.states[symbol].asks, tickSize: size)
    book.levels.reindex(&symbols.calls[Int(symbol)].bids, tickSize: size)
    book.levels.reindex(&symbols.calls[Int(symbol)].asks, tickSize: size)
  }

  mutating func setAssetLimit(
    _ set: SetAssetLimit, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let asset = symbols.asset(set.asset) else { throw .assetUnknown }
    guard set.orderMax >= 0 else { throw .invalidDefinition }
    if asset.orderMax == set.orderMax { return .done }
    symbols.setOrderMax(set.asset, set.orderMax)
    let index = Int(set.asset.value) - 1
    let info = symbols.assets[index]
    assetHashes[index] = shared.writer.write(
      EngineRows.assetKey(info.id), EngineRows.row(info), replacing: assetHashes[index])
    events.append(.assetAdded(info))
    return .done
  }

  mutating func setBehaviour(
    _ set: SetBehaviour, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard set.version >= settings.behaviour, set.version <= newestBehaviour else {
      throw .behaviourRefused
    }
    if !isAt(Behaviour.accountRecovery), set.version >= Behaviour.accountRecovery {
      users.eraseKeysOfErasedUsers(&shared, &events)
    }
    clientIDs.packs = set.version >= Behaviour.compactOutcomes
    var new = settings
    new.behaviour = set.version
    let endsBands = !isAt(Behaviour.priceLimits) && set.version >= Behaviour.priceLimits
    defer {
      findPriceRoutes()
      if endsBands { replaceBands(stamp, &events) }
      for symbol in symbols.states.indices { updateProtection(symbol, stamp) }
    }
    return change(new, &events)
  }

  mutating func setFeatures(
    _ refused: Features, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard Features.all.isSuperset(of: refused) else { throw .invalidDefinition }
    var new = settings
    new.disabledFeatures = refused
    return change(new, &events)
  }

  mutating func setExchangeLimits(_ limits: ExchangeLimits, _ events: inout EventBatch) -> Reply {
    var new = settings
    new.limits = limits
    return change(new, &events)
  }

  mutating func change(_ new: ExchangeSettings, _ events: inout EventBatch) -> Reply {
    if new == settings { return .done }
    shared.settings = new
    settingsHash = shared.writer.write(
      EngineRows.settingsKey, EngineRows.row(new), replacing: settingsHash)
    events.append(.settingsChanged(new))
    return .done
  }

  /// Writes a symbol's row and emits `symbolChanged`.
  mutating func publishSymbol(_ symbol: SymbolIndex, _ events: inout EventBatch) {
    let info = symbols.infos[Int(symbol)]
    symbolHashes[Int(symbol)] = shared.writer.write(
      EngineRows.symbolKey(info.id), EngineRows.row(info), replacing: symbolHashes[Int(symbol)])
    events.append(.symbolChanged(info))
  }

  /// Returns whether the behaviour version is at least `version`.
  @inline(__always)
  func isAt(_ version: UInt32) -> Bool { shared.settings.behaviour >= version }
}
