// Exchange+Admin: commands for assets, symbols, genesis and listen keys.
//
// Invariants: names are unique. Definitions are fully validated before anything is added. An
// unchanged definition writes no row.
// Not here: authenticating the admin token (Admin), accounts and keys (SharedState+Accounts).

import Schema
import Wire

extension Exchange {
  /// Invalidates the listen keys issued to the signing API key.
  mutating func endListening(
    _ end: EndListening, _ id: KeyID, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    _ = try users.activeKeyState(id, stamp, shared)
    guard isAt(Behaviour.endedListenKeys) else { throw .behaviourRefused }
    guard end.until > 0 else { throw .invalidDefinition }
    guard var key = shared.accounts.key(id) else { throw .keyUnknown }
    guard key.listensAfter < end.until else { return .done }
    key.listensAfter = end.until
    shared.rewrite(key, &events)
    return .done
  }

  mutating func addAsset(
    _ add: AddAsset, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard Names.isValid(add.name, Names.isMarketByte, CommandCodec.Limit.asset),
      add.scale <= Amounts.scaleMax
    else { throw .invalidDefinition }
    if let known = symbols.asset(named: add.name) {
      guard known.scale == add.scale else { throw .assetExists }
      return .asset(known.id)
    }
    guard symbols.assets.count < SymbolTable.assetsMax else { throw shared.reached(.assets) }
    let info = AssetInfo(id: symbols.nextAsset, name: add.name, scale: add.scale)
    symbols.add(info)
    assetHashes.append(
      shared.writer.write(EngineRows.assetKey(info.id), EngineRows.row(info), replacing: 0))
    events.append(.assetAdded(info))
    return .asset(info.id)
  }

  mutating func addSymbol(
    _ add: AddSymbol, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard isAt(Command.addSymbol(add).behaviour) else { throw .behaviourRefused }
    var (add, selfTrade) = (add, SelfTradeRules.all)
    if isAt(Behaviour.priceLimits) {
      selfTrade.standard = .expireMaker
      if add.filters.rules.slippageLimit == 0 {
        add.filters.rules.slippageLimit = SymbolRules.standardSlippageLimit
      }
    }
    guard Names.isValid(add.name, Names.isMarketByte, CommandCodec.Limit.symbol),
      add.filters.isValid, add.makerRate >= 0, add.makerRate <= Amounts.rateMax,
      add.takerRate >= 0, add.takerRate <= Amounts.rateMax, add.base != add.quote,
      add.auction?.isValid ?? true,
      let filters = add.protection.map({ $0.applied(to: add.filters) }) ?? add.filters
    else { throw .invalidDefinition }
    guard let base = symbols.asset(named: add.base), let quote = symbols.asset(named: add.quote)
    else { throw .assetUnknown }
    guard symbols.symbol(named: add.name) == nil else { throw .symbolExists }
    guard symbols.infos.count < SymbolTable.symbolsMax else { throw shared.reached(.symbols) }
    let info = SymbolInfo(
      id: symbols.nextSymbol, name: add.name, base: base.id, quote: quote.id,
      status: add.isHalted || add.auction != nil ? .halt : .trading,
      filters: filters, makerRate: add.makerRate, takerRate: add.takerRate, selfTrade: selfTrade)
    symbols.add(info)
    findPriceRoutes()
    let symbol = SymbolIndex(symbols.states.count - 1)
    skipLostNumbers(symbol)
    updateProtection(symbol, stamp)
    if let protection = add.protection { apply(protection, to: symbol, stamp) }
    symbolHashes.append(0)
    publishSymbol(symbol, &events)
    if let period = add.auction { schedule(period, symbol, stamp, &events) }
    return .symbol(info.id)
  }

  mutating func setSelfTradeRules(
    _ set: SetSelfTradeRules, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let symbol = symbols.index(of: set.symbol) else { throw .symbolUnknown }
    guard set.rules.isValid else { throw .invalidDefinition }
    if symbols.infos[Int(symbol)].selfTrade == set.rules { return .done }
    symbols.setSelfTrade(symbol, set.rules)
    publishSymbol(symbol, &events)
    return .done
  }

  mutating func markGenesis(_ mark: GenesisMark) throws(Rejection) -> Reply {
    guard genesis == nil, symbols.assets.isEmpty, shared.accounts.count == 0 else {
      throw .genesisRepeated
    }
    let id = mark.clusterID.utf8
    guard id.count >= 1, id.count <= CommandCodec.Limit.name,
      mark.hash.count == CommandCodec.Limit.hash
    else { throw .invalidDefinition }
    genesis = mark
    genesisHash = shared.writer.write(EngineRows.genesisKey, EngineRows.row(mark), replacing: 0)
    return .done
  }
}
