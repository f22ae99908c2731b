// Exchange+Admin: commands for accounts, keys, assets, symbols and genesis. These are operator
// commands, except that customers can invalidate their own listen keys and manage their own API
// keys (Exchange+OwnKeys).
//
// Invariants: names and API keys are unique. A key's permissions never exceed its account's.
// Definitions are fully validated before anything is added. An unchanged definition writes no row.
// Not here: authenticating the admin token (Admin/Routing/AdminAPI), funds (Exchange+Funds).

import Schema
import Wire

extension Exchange {
  private static let permissionsKnown: Permissions = [.trade, .withdraw, .transfer]

  mutating func createAccount(
    _ create: CreateAccount, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard Self.isName(create.name, Self.isAccountByte, CommandCodec.Limit.name),
      Self.permissionsKnown.isSuperset(of: create.permissions)
    else { throw .invalidDefinition }
    try checkKey(create.apiKey, create.sealedSecret)
    if create.parent != .operator {
      // Sub-accounts cannot be nested.
      guard let parent = customer(create.parent), accounts.info(parent).parent == .operator else {
        throw .accountUnknown
      }
    }
    guard !accounts.isNameTaken(create.name) else { throw .accountExists }
    guard accounts.key(apiKey: create.apiKey) == nil else { throw .apiKeyExists }
    guard accounts.count < AccountTable.countMax, accounts.keyCount < AccountTable.keysMax
    else { throw .limitReached }
    let info = AccountInfo(
      id: accounts.nextAccount, name: create.name, permissions: create.permissions,
      limits: create.limits, createdAt: stamp,
      parent: create.parent)
    add(info, &events)
    let key = addKey(
      info.id, create.permissions, create.apiKey, create.sealedSecret, .plain, stamp, &events)
    return .account(info.id, key)
  }

  mutating func add(_ info: AccountInfo, _ events: inout EventBatch) {
    let row = EngineRows.row(info)
    accounts.add(info, row: row)
    ledger.addAccount()
    _ = write(EngineRows.accountKey(info.id), row, replacing: 0)
    events.append(.accountChanged(info))
  }

  mutating func createKey(
    _ create: CreateKey, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let account = customer(create.account) else { throw .accountUnknown }
    try checkKey(create.apiKey, create.sealedSecret)
    try checkTerms(create, stamp)
    guard accounts.info(account).permissions.isSuperset(of: create.permissions) else {
      throw .permissionsExceedAccount
    }
    guard accounts.key(apiKey: create.apiKey) == nil else { throw .apiKeyExists }
    guard accounts.keyCount < AccountTable.keysMax else { throw .limitReached }
    return .key(
      addKey(
        create.account, create.permissions, create.apiKey, create.sealedSecret, create.terms, stamp,
        &events))
  }

  private func checkTerms(_ create: CreateKey, _ stamp: Int64) throws(Rejection) {
    if create.terms == .plain { return }
    guard isAt(Behaviour.publicKeys) else { throw .levelRefused }
    let (terms, secret) = (create.terms, create.sealedSecret)
    guard terms.isValid, terms.kind == .hmac || secret.isEmpty,
      terms.end == 0 || terms.end > stamp
    else { throw .invalidDefinition }
  }

  private mutating func addKey(
    _ account: AccountID, _ permissions: Permissions, _ apiKey: String, _ sealedSecret: [UInt8],
    _ terms: KeyTerms, _ stamp: Int64, _ events: inout EventBatch
  ) -> KeyID {
    guard let index = accounts.index(of: account) else {
      preconditionFailure("the key's account does not exist")
    }
    let key = KeyInfo(
      id: accounts.nextKey, account: account, apiKey: apiKey, sealedSecret: sealedSecret,
      permissions: permissions, revoked: false, createdAt: stamp, terms: terms)
    let row = EngineRows.row(key)
    accounts.add(key, account: index, row: row)
    _ = write(EngineRows.keyKey(key.id), row, replacing: 0)
    events.append(.keyChanged(key))
    return key.id
  }

  mutating func revokeKey(
    _ revoke: RevokeKey, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let id = accounts.key(apiKey: revoke.apiKey), var key = accounts.key(id) else {
      throw .keyUnknown
    }
    if key.revoked { return .done }
    key.revoked = true
    rewrite(key, &events)
    return .done
  }

  /// Invalidates the listen keys issued to the signing API key.
  mutating func endListening(
    _ end: EndListening, _ id: KeyID, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    _ = try activeKeyState(id, stamp)
    guard isAt(Behaviour.endedListenKeys) else { throw .levelRefused }
    guard end.until > 0 else { throw .invalidDefinition }
    guard var key = accounts.key(id) else { throw .keyUnknown }
    guard key.listensAfter < end.until else { return .done }
    key.listensAfter = end.until
    rewrite(key, &events)
    return .done
  }

  // Stores a changed key, updates the state hash and emits an event.
  mutating func rewrite(_ key: KeyInfo, _ events: inout EventBatch) {
    let rowKey = EngineRows.keyKey(key.id)
    let old = RowHash.of(key: rowKey, value: accounts.keyRow(key.id))
    accounts.change(key)
    _ = write(rowKey, accounts.keyRow(key.id), replacing: old)
    events.append(.keyChanged(key))
  }

  mutating func setOrderLimits(
    _ set: SetOrderLimits, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let account = customer(set.account) else { throw .accountUnknown }
    var info = accounts.info(account)
    if info.limits == set.limits { return .done }
    info.limits = set.limits
    rewrite(account, info, &events)
    return .done
  }

  mutating func setTradeGroup(
    _ set: SetTradeGroup, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let account = customer(set.account) else { throw .accountUnknown }
    guard set.group == .none || set.group.value > 0 else { throw .invalidDefinition }
    var info = accounts.info(account)
    if info.tradeGroup == set.group { return .done }
    info.tradeGroup = set.group
    rewrite(account, info, &events)
    return .done
  }

  // Stores a changed account, updates the state hash and emits an event.
  mutating func rewrite(
    _ account: Int32, _ info: AccountInfo, _ events: inout EventBatch
  ) {
    let key = EngineRows.accountKey(info.id)
    let old = RowHash.of(key: key, value: accounts.row(account))
    accounts.change(account, info)
    _ = write(key, accounts.row(account), replacing: old)
    events.append(.accountChanged(info))
  }

  mutating func addAsset(
    _ add: AddAsset, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard Self.isName(add.name, Self.isMarketByte, CommandCodec.Limit.asset),
      add.scale <= Amounts.scaleMax
    else { throw .invalidDefinition }
    if let known = symbols.asset(named: add.name) {
      guard known.scale == add.scale else { throw .assetExists }
      return .asset(known.id)
    }
    guard symbols.assets.count < SymbolTable.assetsMax else { throw .limitReached }
    let info = AssetInfo(id: symbols.nextAsset, name: add.name, scale: add.scale)
    symbols.add(info)
    assetHashes.append(write(EngineRows.assetKey(info.id), RowValues.asset(info), replacing: 0))
    events.append(.assetAdded(info))
    return .asset(info.id)
  }

  mutating func addSymbol(
    _ add: AddSymbol, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    if add.isHalted, !isAt(Behaviour.symbolCorrections) { throw .levelRefused }
    guard Self.isName(add.name, Self.isMarketByte, CommandCodec.Limit.symbol),
      add.filters.isValid, add.makerRate >= 0, add.makerRate <= Amounts.rateMax,
      add.takerRate >= 0, add.takerRate <= Amounts.rateMax, add.base != add.quote
    else { throw .invalidDefinition }
    guard let base = symbols.asset(named: add.base), let quote = symbols.asset(named: add.quote)
    else { throw .assetUnknown }
    guard symbols.symbol(named: add.name) == nil else { throw .symbolExists }
    guard symbols.infos.count < SymbolTable.symbolsMax else { throw .limitReached }
    let info = SymbolInfo(
      id: symbols.nextSymbol, name: add.name, base: base.id, quote: quote.id,
      status: add.isHalted ? .halt : .trading,
      filters: add.filters, makerRate: add.makerRate, takerRate: add.takerRate)
    symbols.add(info)
    openDiscount()
    symbolHashes.append(write(EngineRows.symbolKey(info.id), RowValues.symbol(info), replacing: 0))
    events.append(.symbolChanged(info))
    return .symbol(info.id)
  }

  mutating func setSymbolStatus(
    _ set: SetSymbolStatus, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let symbol = symbols.index(of: set.symbol) else { throw .symbolUnknown }
    if symbols.states[symbol].status == set.status { return .done }
    symbols.setStatus(symbol, set.status)
    noteChanged(symbol, &events)
    runActivations(symbol, stamp, &events)
    report(&events)
    return .done
  }

  mutating func setSelfTradeRules(
    _ set: SetSelfTradeRules, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let symbol = symbols.index(of: set.symbol) else { throw .symbolUnknown }
    guard set.rules.isValid else { throw .invalidDefinition }
    if symbols.infos[Int(symbol)].selfTrade == set.rules { return .done }
    symbols.setSelfTrade(symbol, set.rules)
    noteChanged(symbol, &events)
    return .done
  }

  mutating func markGenesis(_ mark: GenesisMark) throws(Rejection) -> Reply {
    guard genesis == nil, symbols.assets.isEmpty, accounts.count == 0 else {
      throw .genesisRepeated
    }
    let id = mark.clusterID.utf8
    guard id.count >= 1, id.count <= CommandCodec.Limit.name,
      mark.hash.count == CommandCodec.Limit.hash
    else { throw .invalidDefinition }
    genesis = mark
    genesisHash = write(EngineRows.genesisKey, RowValues.genesis(mark), replacing: 0)
    return .done
  }

  func customer(_ id: AccountID) -> Int32? {
    guard id >= AccountID.firstCustomer else { return nil }
    return accounts.index(of: id)
  }

  private func checkKey(_ apiKey: String, _ sealedSecret: [UInt8]) throws(Rejection) {
    guard Self.isName(apiKey, Self.isAccountByte, CommandCodec.Limit.apiKey),
      sealedSecret.count <= CommandCodec.Limit.sealedSecret
    else { throw .invalidDefinition }
    if !sealedSecret.isEmpty { try check(SecretName(in: sealedSecret) ?? .first) }
  }

  private static func isName(_ name: String, _ allowed: (UInt8) -> Bool, _ limit: Int) -> Bool {
    name.utf8.count >= 1 && name.utf8.count <= limit && name.utf8.allSatisfy(allowed)
  }

  private static func isMarketByte(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"): true
    default: false
    }
  }

  private static func isAccountByte(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "."), UInt8(ascii: "_"),
      UInt8(ascii: "-"):
      true
    default: isMarketByte(byte)
    }
  }
}
