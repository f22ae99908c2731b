// FundsRows: row encodings for networks, withdrawal limits, address books, deposits and addresses.
//
// A string in a key has a length prefix unless it is the last field.
// Invariants: decoding never traps, and rejects trailing bytes.
// Not here: writing rows (Engine/Funds), derived data (Market).

import Wire

// Networks and daily withdrawal limits.
extension EngineRows {
  /// The key prefix of all networks, ordered by asset.
  public static let networkPrefix = RowKeys.of(RowKind.network)

  public static func networkKey(_ asset: AssetID, _ name: String) -> [UInt8] {
    RowKeys.of(RowKind.network, asset.value) + name.utf8
  }

  public static func allowanceKey(_ asset: AssetID, level: UInt8) -> [UInt8] {
    RowKeys.of(RowKind.allowance, asset.value) + [level]
  }

  package static func row(_ network: Network) -> [UInt8] { network.rowValue }

  public static func decodeNetwork(key: [UInt8], value: [UInt8]) throws(WireError) -> Network {
    var k = ByteReader(key)
    try k.keyStart(RowKind.network)
    return try .decode(rowValue: value, id: (k.read(), k.remainingText()))
  }

  package static func row(amount: Int64) -> [UInt8] { value(of: amount) }

  public static func decodeAllowance(
    key: [UInt8], value: [UInt8]
  ) throws(WireError) -> Allowance {
    var k = ByteReader(key)
    try k.keyStart(RowKind.allowance)
    let (asset, level) = (AssetID(try k.u32()), try k.u8())
    try k.finish()
    return Allowance(asset: asset, level: level, amount: try read(value))
  }
}

// Payees and withdrawal totals.
extension EngineRows {
  /// The key prefix of all address books.
  public static let payeePrefix = RowKeys.of(RowKind.payee)

  /// Returns the key prefix of an account's payees, which sort oldest first.
  public static func payeePrefix(_ account: AccountID) -> [UInt8] {
    RowKeys.of(RowKind.payee, account.value)
  }

  public static func payeeKey(_ account: AccountID, _ number: UInt64) -> [UInt8] {
    var w = RowKey.start(RowKind.payee)
    w.u64(account.value)
    w.u64(number)
    return w.bytes
  }

  package static func row(_ payee: Payee) -> [UInt8] { payee.rowValue }

  public static func decodePayee(key: [UInt8], value: [UInt8]) throws(WireError) -> Payee {
    var k = ByteReader(key)
    try k.keyStart(RowKind.payee)
    let (account, number) = (AccountID(try k.u64()), try k.u64())
    try k.finish()
    return try .decode(rowValue: value, id: (account, number))
  }

  /// Returns the key of a withdrawal total. The row is absent while the total is empty.
  public static func withdrawnKey(_ account: AccountID, _ asset: AssetID) -> [UInt8] {
    RowKeys.of(RowKind.withdrawn, account.value, asset.value)
  }

  package static func row(_ withdrawn: Withdrawn) -> [UInt8] { value(of: withdrawn) }

  public static func decodeWithdrawn(
    key: [UInt8], value: [UInt8]
  ) throws(WireError) -> (AccountID, AssetID, Withdrawn) {
    var k = ByteReader(key)
    try k.keyStart(RowKind.withdrawn)
    let (account, asset) = (AccountID(try k.u64()), AssetID(try k.u32()))
    try k.finish()
    return (account, asset, try read(value))
  }
}

// Deposits and wallet holdings.
extension EngineRows {
  /// The key prefix of all reported deposits that were not dropped, ordered by id.
  public static let depositPrefix = RowKeys.of(RowKind.deposit)
  /// The key prefix of all deposit addresses, ordered by owner.
  public static let addressPrefix = RowKeys.of(RowKind.address)
  /// The key prefix of the wallet holdings, ordered by asset.
  public static let holdingPrefix = RowKeys.of(RowKind.holding)

  public static func depositKey(_ id: String) -> [UInt8] { RowKeys.of(RowKind.deposit) + id.utf8 }

  package static func row(_ deposit: Deposit) -> [UInt8] { deposit.rowValue }

  public static func decodeDeposit(key: [UInt8], value: [UInt8]) throws(WireError) -> Deposit {
    var k = ByteReader(key)
    try k.keyStart(RowKind.deposit)
    return try .decode(rowValue: value, id: k.remainingText())
  }

  /// Returns the key prefix of `owner`'s deposit addresses on a network.
  ///
  /// A customer has at most one. `AccountID.operator` owns the unused addresses, and
  /// `AccountID.custody` owns current and former shared addresses.
  public static func addressPrefix(_ owner: AccountID, _ network: String) -> [UInt8] {
    var w = RowKey.start(RowKind.address)
    w.u64(owner.value)
    w.text(network)
    return w.bytes
  }

  package static func row(_ address: DepositAddress) -> (key: [UInt8], value: [UInt8]) {
    (addressPrefix(address.account, address.network) + address.address.utf8, [1])
  }

  /// Decodes a deposit address with an empty tag. For a shared address, get the tag from
  /// `DepositTag`.
  public static func decodeAddress(
    key: [UInt8], value: [UInt8]
  ) throws(WireError) -> DepositAddress {
    var k = ByteReader(key)
    try k.keyStart(RowKind.address)
    let address = DepositAddress(
      account: AccountID(try k.u64()), network: try k.network(), address: try k.remainingText(),
      tag: "")
    var r = ByteReader(value)
    try r.rowVersion()
    try r.finish()
    return address
  }

  public static func holdingKey(_ asset: AssetID) -> [UInt8] {
    RowKeys.of(RowKind.holding, asset.value)
  }

  package static func row(_ holding: Holding) -> [UInt8] { holding.rowValue }

  public static func decodeHolding(key: [UInt8], value: [UInt8]) throws(WireError) -> Holding {
    try .decode(rowValue: value, id: AssetID(RowKeys.id32(key, RowKind.holding)))
  }
}

// Reversed deposits.
extension EngineRows {
  /// All deposit reversals, including cleared ones, by deposit id.
  public static let reversalPrefix = RowKeys.of(RowKind.reversal)

  public static func reversalKey(_ id: String) -> [UInt8] { reversalPrefix + id.utf8 }

  package static func row(_ reversal: DepositReversal) -> [UInt8] { reversal.rowValue }

  public static func decodeReversal(
    key: [UInt8], value: [UInt8]
  ) throws(WireError) -> DepositReversal {
    var k = ByteReader(key)
    try k.keyStart(RowKind.reversal)
    return try .decode(rowValue: value, id: k.remainingText())
  }
}
