// Exchange+Load: rebuilds the exchange from its rows.
//
// Invariants: the rebuilt exchange has the same state hash as the original and handles every later
// command identically. Inconsistent rows throw and never trap.
// Not here: writing rows (Exchange+Collect), checks across rows (Exchange+Invariants).

import Schema
import Wire

extension Exchange {
  /// Rebuilds an exchange from its rows and fills `accounts`, which must be empty.
  ///
  /// - Throws: `WireError` if a row is malformed or refers to something that does not exist, or any
  ///   error from the reader.
  /// - Complexity: O(n log n) in the number of rows.
  public init(
    loading rows: any RowReader, horizon: ClientIDHorizon = .standard,
    accounts: AccountRegister = AccountRegister()
  ) throws {
    self.init(horizon: horizon, accounts: accounts)
    try loadDefinitions(rows)
    try users.load(rows, &shared)
    try loadRestore(rows)
    try loadFeeTiers(rows)
    try shared.audit.load(rows, &shared.writer)
    try loadBalances(rows)
    try loadCounters(rows)
    try loadAnchors(rows)
    try loadUncrossingPrices(rows)
    try loadUncheckedPrices(rows)
    try loadTrailingGroups(rows) { try $0.loadOrders(rows) }
    try loadLists(rows)
    try loadCountdowns(rows)
    try loadDeferred(rows)
    try loadIndications(rows)
    try loadIDs(rows)
    try funds.load(rows, symbols, &shared)
  }

  /// Computes the state hash of `rows` without loading an exchange.
  ///
  /// - Complexity: O(rows).
  public static func stateHash(of rows: any RowReader) throws -> UInt128 {
    var sum: UInt128 = 0
    for kind in RowKind.all {
      try rows.scan(prefix: RowKeys.of(kind)) { key, value in
        sum &+= RowHash.of(key: key, value: value)
        return true
      }
    }
    return sum
  }

  // Calls `body` for each row of a kind, adding the row's hash to the state hash.
  mutating func each(
    _ rows: any RowReader, _ kind: UInt8,
    _ body: (inout Exchange, [UInt8], [UInt8], UInt128) throws(WireError) -> Void
  ) throws {
    let sum = try rows.sumHashes(kind) { key, value, hash throws(WireError) in
      try body(&self, key, value, hash)
    }
    shared.writer.stateHash &+= sum
  }

  private mutating func loadDefinitions(_ rows: any RowReader) throws {
    try each(rows, RowKind.genesis) { exchange, _, value, hash throws(WireError) in
      exchange.genesis = try EngineRows.decodeGenesis(value: value)
      exchange.genesisHash = hash
    }
    try each(rows, RowKind.settings) { exchange, _, value, hash throws(WireError) in
      let settings = try EngineRows.decodeSettings(value: value)
      guard settings.behaviour >= Behaviour.first, settings.behaviour <= Behaviour.newest,
        Features.all.isSuperset(of: settings.disabledFeatures), settings.discount.isValid
      else { throw .invalid("settings row") }
      exchange.shared.settings = settings
      exchange.settingsHash = hash
    }
    try each(rows, RowKind.asset) { exchange, key, value, hash throws(WireError) in
      let info = try EngineRows.decodeAsset(key: key, value: value)
      guard info.id == exchange.symbols.nextAsset, info.scale <= Amounts.scaleMax,
        info.orderMax >= 0,
        exchange.symbols.assets.count < SymbolTable.assetsMax
      else { throw .invalid("asset row") }
      exchange.symbols.add(info)
      exchange.assetHashes.append(hash)
    }
    try each(rows, RowKind.symbol) { exchange, key, value, hash throws(WireError) in
      let info = try EngineRows.decodeSymbol(key: key, value: value)
      guard info.id == exchange.symbols.nextSymbol, info.filters.isValid,
        exchange.symbols.infos.count < SymbolTable.symbolsMax,
        (0...Amounts.rateMax).contains(info.makerRate),
        (0...Amounts.rateMax).contains(info.takerRate),
        exchange.symbols.asset(info.base) != nil, exchange.symbols.asset(info.quote) != nil
      else { throw .invalid("symbol row") }
      exchange.symbols.add(info)
      exchange.symbolHashes.append(hash)
    }
    try each(rows, RowKind.account) { exchange, key, value, _ throws(WireError) in
      let info = try EngineRows.decodeAccount(key: key, value: value)
      guard exchange.shared.accounts.continues(with: info.id), info.parent < info.id else {
        throw .invalid("account row")
      }
      exchange.shared.accounts.add(info, row: value)
      exchange.shared.ledger.addAccount()
    }
    try each(rows, RowKind.key) { exchange, key, value, _ throws(WireError) in
      let info = try EngineRows.decodeKey(key: key, value: value)
      guard exchange.shared.accounts.continues(with: info.id),
        let index = exchange.shared.accounts.index(of: info.account)
      else { throw .invalid("key row") }
      exchange.shared.accounts.add(info, account: index, row: value)
    }
    guard openDiscount() else { throw WireError.invalid("settings row") }
  }

  private mutating func loadBalances(_ rows: any RowReader) throws {
    try each(rows, RowKind.balance) { exchange, key, value, hash throws(WireError) in
      let balance = try EngineRows.decodeBalance(key: key, value: value)
      guard let index = exchange.shared.accounts.index(of: balance.account),
        exchange.symbols.asset(balance.asset) != nil, balance.locked >= 0,
        balance.free >= 0 || index == AccountTable.custody,
        balance.free >= -Amounts.amountMax, balance.free <= Amounts.amountMax,
        balance.locked <= Amounts.amountMax
      else { throw .invalid("balance row") }
      exchange.shared.ledger.load(
        BalanceName(account: index, asset: balance.asset), free: balance.free,
        locked: balance.locked, hash: hash)
    }
  }

  private mutating func loadCounters(_ rows: any RowReader) throws {
    try each(rows, RowKind.orderCounts) { exchange, key, value, hash throws(WireError) in
      let account = AccountID(try RowKeys.id64(key, RowKind.orderCounts))
      guard let index = exchange.shared.accounts.index(of: account) else {
        throw .invalid("counts row")
      }
      let (windows, volume) = try EngineRows.decodeActivity(value)
      if let volume { exchange.tiers.load(latest: volume, index) }
      exchange.shared.accounts.states[index].windows = windows
      exchange.shared.accounts.states[index].windowsTag.hash = hash
    }
    try each(rows, RowKind.symbolCounters) { exchange, key, value, hash throws(WireError) in
      let id = SymbolID(try RowKeys.id32(key, RowKind.symbolCounters))
      guard let index = exchange.symbols.index(of: id) else { throw .invalid("counters row") }
      let (counters, mark) = try RowValues.counters(value)
      guard counters.isValid, mark.isEmpty || counters.lastPrice > 0 else {
        throw .invalid("counters row")
      }
      exchange.symbols.load(index, counters, mark, hash: hash)
    }
    try each(rows, RowKind.averagePrice) { exchange, key, value, hash throws(WireError) in
      var reader = ByteReader(key)
      try reader.keyStart(RowKind.averagePrice)
      let id = SymbolID(try reader.u32())
      let number = try reader.u32()
      try reader.finish()
      guard let index = exchange.symbols.index(of: id),
        number < exchange.symbols.states[index].filters.averagePriceMinutes
      else { throw .invalid("average price row") }
      let bucket = try RowValues.bucket(value)
      guard bucket.quote >> 120 == 0, bucket.base >> 120 == 0 else {
        throw .invalid("average price row")
      }
      exchange.symbols.load(index, number: number, bucket, hash: hash)
    }
  }

  private mutating func loadIDs(_ rows: any RowReader) throws {
    try each(rows, RowKind.engineCounters) { exchange, _, value, hash throws(WireError) in
      let next = try RowValues.engineCounters(value)
      guard next.nextClosedID <= SymbolCounters.countMax, next.nextList > 0,
        UInt64(next.nextList) <= SymbolCounters.countMax
      else { throw .invalid("engine counters row") }
      exchange.clientIDs.load(nextSequence: next.nextClosedID)
      exchange.countersWritten = next.nextClosedID
      exchange.lists.next = next.nextList
      exchange.listsWritten = next.nextList
      exchange.countersHash = hash
    }
    try loadClosedIDs(rows)
    try each(rows, RowKind.commission) { exchange, key, value, hash throws(WireError) in
      let entry = try EngineRows.decodeCommission(key: key, value: value)
      guard exchange.shared.accounts.index(of: entry.account) != nil,
        exchange.symbols.index(of: entry.symbol) != nil, entry.commission.isValid
      else { throw .invalid("commission row") }
      exchange.commissions.set(entry, hash: hash)
    }
  }

  private mutating func loadClosedIDs(_ rows: any RowReader) throws {
    clientIDs.packs = isAt(Behaviour.compactOutcomes)
    try clientIDs.packed.loadFloor(rows)
    try each(rows, RowKind.closedID) { exchange, key, value, hash throws(WireError) in
      let name = try RowKeys.id64(key, RowKind.closedID)
      let isPacked = ClosedIDRows.isShared(name)
      let next = exchange.clientIDs.nextSequence
      let ids =
        isPacked
        ? try exchange.clientIDs.packed.load(name, value, hash: hash, next: next)
        : [(sequence: name, id: try RowValues.closedID(value))]
      for (sequence, id) in ids {
        guard let index = exchange.shared.accounts.index(of: id.account) else {
          throw .invalid("closed id row")
        }
        try exchange.clientIDs.load(
          ClosedID(
            fingerprint: id.fingerprint, closedAt: id.closedAt, sequence: sequence, account: index,
            stored: !isPacked, isPacked: isPacked), accounts: &exchange.shared.accounts.states)
      }
    }
  }
}
