// EngineRows: lets code outside the engine, such as publisher queries and exctl, read stored rows.
//
// Invariants: decoding never traps, and rejects trailing bytes.
// Not here: engine-private rows (Engine's RowValues), writing rows (Exchange+Collect).

import Wire

/// Keys and decoders for the engine's public rows.
public enum EngineRows {
  /// The key prefix of all assets, in id order.
  public static let assetPrefix = RowKeys.of(RowKind.asset)
  /// The key prefix of all symbols, in id order.
  public static let symbolPrefix = RowKeys.of(RowKind.symbol)
  /// The key prefix of all customer accounts, in id order.
  public static let accountPrefix = RowKeys.of(RowKind.account)
  /// The key prefix of all API keys, in id order.
  public static let keyPrefix = RowKeys.of(RowKind.key)
  /// The key of the cluster identity.
  public static let genesisKey = RowKeys.of(RowKind.genesis)
  /// The key of the exchange settings. The row is absent until the settings are first changed.
  public static let settingsKey = RowKeys.of(RowKind.settings)

  /// Returns the row key of an asset.
  public static func assetKey(_ asset: AssetID) -> [UInt8] {
    RowKeys.of(RowKind.asset, asset.value)
  }
  /// Returns the row key of a symbol.
  public static func symbolKey(_ symbol: SymbolID) -> [UInt8] {
    RowKeys.of(RowKind.symbol, symbol.value)
  }
  /// Returns the row key of a customer account.
  public static func accountKey(_ account: AccountID) -> [UInt8] {
    RowKeys.of(RowKind.account, account.value)
  }
  /// Returns the row key of an API key.
  public static func keyKey(_ key: KeyID) -> [UInt8] { RowKeys.of(RowKind.key, key.value) }

  /// Returns the row key of a balance. The row is absent while both amounts are zero.
  public static func balanceKey(account: AccountID, asset: AssetID) -> [UInt8] {
    RowKeys.of(RowKind.balance, account.value, asset.value)
  }

  /// The key prefix of all balances, ordered by account.
  public static let balances = RowKeys.of(RowKind.balance)

  /// Returns the key prefix of an account's balances, ordered by asset.
  public static func balancePrefix(account: AccountID) -> [UInt8] {
    RowKeys.of(RowKind.balance, account.value)
  }

  /// Returns the row key of an open order. The row is deleted when the order closes.
  public static func openOrderKey(account: AccountID, symbol: SymbolID, id: OrderID) -> [UInt8] {
    RowKeys.openOrder(account, symbol, id)
  }

  /// The key prefix of all open orders, ordered by account.
  public static let openOrders = RowKeys.of(RowKind.openOrder)

  /// Returns the key prefix of an account's open orders, ordered by symbol and order id.
  public static func openOrderPrefix(account: AccountID) -> [UInt8] {
    RowKeys.of(RowKind.openOrder, account.value)
  }

  /// Returns the key prefix of an account's open orders on a symbol, ordered by order id.
  public static func openOrderPrefix(account: AccountID, symbol: SymbolID) -> [UInt8] {
    RowKeys.of(RowKind.openOrder, account.value, symbol.value)
  }

  /// Returns the row key of an account's order counts. The row is absent until its first order, or a
  /// sub-account's first trade that adds volume.
  public static func orderCounts(account: AccountID) -> [UInt8] {
    RowKeys.of(RowKind.orderCounts, account.value)
  }

  /// Reads a balance.
  public static func decodeBalance(key: [UInt8], value: [UInt8]) throws(WireError) -> BalanceChange
  {
    var k = ByteReader(key)
    try k.keyStart(RowKind.balance)
    let account = AccountID(try k.u64())
    let asset = AssetID(try k.u32())
    try k.finish()
    var v = ByteReader(value)
    try v.rowVersion()
    let change = BalanceChange(
      account: account, asset: asset, free: try v.i64(), locked: try v.i64())
    try v.finish()
    return change
  }

  /// Reads an open order. Throws if the value does not match the key.
  public static func decodeOpenOrder(key: [UInt8], value: [UInt8]) throws(WireError) -> OrderView {
    try openOrder(key: key, value: value) { version, reader throws(WireError) in
      _ = try reader.raw((version % 2 == 1 ? 8 : 42) + (version > 2 ? 12 : 0))
    }
  }

  /// Reads an open order. `head` receives the row version and reads the engine-private prefix: the
  /// queue priority, in versions 2 and 4 the conditional state, and from version 3 on the rounding fractions.
  package static func openOrder(
    key: [UInt8], value: [UInt8], head: (UInt8, inout ByteReader) throws(WireError) -> Void
  ) throws(WireError) -> OrderView {
    var k = ByteReader(key)
    try k.keyStart(RowKind.openOrder)
    let account = AccountID(try k.u64())
    let symbol = SymbolID(try k.u32())
    let id = OrderID(try k.i64())
    try k.finish()
    var v = ByteReader(value)
    try head(try v.rowVersion(upTo: 4), &v)
    let view = try OrderViewCodec.decode(&v)
    try v.finish()
    guard view.account == account, view.symbol == symbol, view.id == id else {
      throw .invalid("open order under another order's key")
    }
    return view
  }

  package static func row(_ asset: AssetInfo) -> [UInt8] { asset.rowValue }

  /// Reads an asset.
  public static func decodeAsset(key: [UInt8], value: [UInt8]) throws(WireError) -> AssetInfo {
    try .decode(rowValue: value, id: AssetID(RowKeys.id32(key, RowKind.asset)))
  }

  package static func row(_ symbol: SymbolInfo) -> [UInt8] { symbol.rowValue }

  /// Reads a symbol.
  public static func decodeSymbol(key: [UInt8], value: [UInt8]) throws(WireError) -> SymbolInfo {
    try .decode(rowValue: value, id: SymbolID(RowKeys.id32(key, RowKind.symbol)))
  }

  /// Reads an account.
  public static func decodeAccount(key: [UInt8], value: [UInt8]) throws(WireError) -> AccountInfo {
    let id = AccountID(try RowKeys.id64(key, RowKind.account))
    var v = ByteReader(value)
    let version = try v.rowVersion(upTo: 4)
    var info = AccountInfo(
      id: id, name: try v.text(limit: Limit.storedName), permissions: try v.read(),
      limits: try v.read(), createdAt: try v.i64())
    if version >= 2 { info.tradeGroup = TradeGroupID(try v.i64()) }
    if version >= 3 { info.parent = AccountID(try v.u64()) }
    if version >= 4 { info.usesDiscount = try v.isTrue() }
    try v.finish()
    return info
  }

  /// Reads an API key.
  public static func decodeKey(key: [UInt8], value: [UInt8]) throws(WireError) -> KeyInfo {
    let id = KeyID(try RowKeys.id64(key, RowKind.key))
    var v = ByteReader(value)
    let version = try v.rowVersion(upTo: 3)
    var info = KeyInfo(
      id: id, account: AccountID(try v.u64()),
      apiKey: try v.text(limit: CommandCodec.Limit.apiKey),
      sealedSecret: try v.blob16(limit: CommandCodec.Limit.sealedSecret),
      permissions: try v.read(), revoked: try v.bool(), createdAt: try v.i64())
    if version >= 3 {
      info.listensAfter = try v.i64()
      guard info.listensAfter > 0 else { throw .invalid("end of listen keys") }
    }
    if version == 2 ? true : version > 2 ? try v.bool() : false { info.terms = try v.read() }
    try v.finish()
    return info
  }

  package static func row(_ mark: GenesisMark) -> [UInt8] { value(of: mark) }

  /// Reads the cluster identity from the row at `genesisKey`.
  public static func decodeGenesis(value: [UInt8]) throws(WireError) -> GenesisMark {
    try read(value)
  }

  /// Returns the row key of an account's commission rates on a symbol. `.operator` selects the
  /// default for accounts without their own rates.
  public static func commissionKey(_ account: AccountID, _ symbol: SymbolID) -> [UInt8] {
    RowKeys.of(RowKind.commission, account.value, symbol.value)
  }

  /// The key prefix of all commission overrides.
  public static let commissionPrefix = RowKeys.of(RowKind.commission)

  package static func row(_ commission: Commission) -> [UInt8] { value(of: commission) }

  /// Reads an account's commission rates on a symbol.
  public static func decodeCommission(
    key: [UInt8], value: [UInt8]
  ) throws(WireError) -> AccountCommission {
    var k = ByteReader(key)
    try k.keyStart(RowKind.commission)
    let account = AccountID(try k.u64())
    let symbol = SymbolID(try k.u32())
    try k.finish()
    return AccountCommission(account: account, symbol: symbol, commission: try read(value))
  }

  /// Returns the row key of an internal transfer.
  public static func transferKey(_ id: String) -> [UInt8] { RowKeys.funds(.transfer, id: id) }

  /// Reads an internal transfer.
  public static func decodeTransfer(
    id: String, value: [UInt8]
  ) throws(WireError) -> InternalTransfer {
    let record = try FundsRecord(row: value)
    return InternalTransfer(
      from: record.account, to: record.to, asset: record.asset, amount: record.amount, id: id)
  }

  /// Returns the row key of a two-phase withdrawal, whether open or closed.
  public static func withdrawalKey(_ id: String) -> [UInt8] {
    var writer = RowKey.start(RowKind.withdrawal)
    writer.raw(id.utf8)
    return writer.bytes
  }

  /// The key prefix of all two-phase withdrawals, ordered by id.
  public static let withdrawalPrefix = RowKeys.of(RowKind.withdrawal)

  package static func row(_ withdrawal: Withdrawal) -> [UInt8] { withdrawal.rowValue }

  /// Reads a withdrawal.
  public static func decodeWithdrawal(key: [UInt8], value: [UInt8]) throws(WireError) -> Withdrawal
  {
    var k = ByteReader(key)
    try k.keyStart(RowKind.withdrawal)
    return try .decode(rowValue: value, id: k.remainingText())
  }

  package static func row(_ settings: ExchangeSettings) -> [UInt8] { settings.rowValue }

  /// Reads the exchange settings from the row at `settingsKey`.
  public static func decodeSettings(value: [UInt8]) throws(WireError) -> ExchangeSettings {
    try .decode(rowValue: value, id: ())
  }

  /// Reads the order counts of an account.
  public static func decodeOrderCounts(_ value: [UInt8]) throws(WireError) -> OrderWindows {
    try decodeActivity(value).windows
  }

  /// Reads an order counts row. Version 2 adds the account's latest day of trading volume, and 3 its excess.
  public static func decodeActivity(
    _ value: [UInt8]
  ) throws(WireError) -> (windows: OrderWindows, volume: DayVolume?) {
    var v = ByteReader(value)
    let version = try v.rowVersion(upTo: 3)
    let windows = OrderWindows(
      window10Seconds: try v.i64(), count10Seconds: try v.u32(), windowDay: try v.i64(),
      countDay: try v.u32())
    let volume = version > 1 ? try DayVolume.decode(&v, version: UInt16(version) - 1) : nil
    try v.finish()
    return (windows, volume)
  }
}
