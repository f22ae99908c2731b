// FundingRows: row encodings for networks, withdrawal limits, address books, deposits and addresses.
//
// A string in a key has a length prefix unless it is the last field.
// Invariants: decoding never traps, and rejects trailing bytes.
// Not here: writing rows (Engine/Funds), derived data (Market).

import Wire

// Networks and daily withdrawal limits.
extension EngineRows {
  /// The key prefix of all networks, ordered by asset.
  public static let networkPrefix = RowKeys.of(RowKind.network)
  /// The key prefix of all withdrawal limits, by asset and verification level. An unset limit has
  /// no row.
  public static let allowancePrefix = RowKeys.of(RowKind.allowance)

  public static func networkKey(_ asset: AssetID, _ name: String) -> [UInt8] {
    RowKeys.of(RowKind.network, asset.value) + name.utf8
  }

  public static func allowanceKey(_ asset: AssetID, level: UInt8) -> [UInt8] {
    RowKeys.of(RowKind.allowance, asset.value) + [level]
  }

  package static func row(_ network: Network) -> [UInt8] { value { $0.network(network) } }

  public static func decodeNetwork(key: [UInt8], value: [UInt8]) throws(WireError) -> Network {
    var k = ByteReader(key)
    try k.keyStart(RowKind.network)
    let asset = AssetID(try k.u32())
    let name = try k.rest()
    return try read(value) { r throws(WireError) in try r.network(of: asset, name: name) }
  }

  package static func row(amount: Int64) -> [UInt8] { value { $0.i64(amount) } }

  public static func decodeAllowance(
    key: [UInt8], value: [UInt8]
  ) throws(WireError) -> Allowance {
    var k = ByteReader(key)
    try k.keyStart(RowKind.allowance)
    let (asset, level) = (AssetID(try k.u32()), try k.u8())
    try k.finish()
    let amount = try read(value) { r throws(WireError) in try r.i64() }
    return Allowance(asset: asset, level: level, amount: amount)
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

  package static func row(_ payee: Payee) -> [UInt8] {
    value {
      $0.u32(payee.asset.value)
      $0.text(payee.network)
      $0.text(payee.address)
      $0.text(payee.tag)
      $0.i64(payee.addedAt)
      $0.i64(payee.usableFrom)
      $0.blob16(payee.label)
    }
  }

  public static func decodePayee(key: [UInt8], value: [UInt8]) throws(WireError) -> Payee {
    var k = ByteReader(key)
    try k.keyStart(RowKind.payee)
    let (account, number) = (AccountID(try k.u64()), try k.u64())
    try k.finish()
    return try read(value) { r throws(WireError) in
      Payee(
        account: account, number: number, asset: AssetID(try r.u32()), network: try r.network(),
        address: try r.address(), tag: try r.address(), addedAt: try r.i64(),
        usableFrom: try r.i64(), label: try r.blob16(limit: Payee.labelMax))
    }
  }

  /// Returns the key prefix of an account's recent withdrawal totals, ordered by asset.
  public static func withdrawnPrefix(_ account: AccountID) -> [UInt8] {
    RowKeys.of(RowKind.withdrawn, account.value)
  }

  /// Returns the key of a withdrawal total. The row is absent while the total is empty.
  public static func withdrawnKey(_ account: AccountID, _ asset: AssetID) -> [UInt8] {
    RowKeys.of(RowKind.withdrawn, account.value, asset.value)
  }

  package static func row(_ withdrawn: Withdrawn) -> [UInt8] {
    value {
      $0.u8(UInt8(clamping: withdrawn.hours.count))
      for hour in withdrawn.hours {
        $0.i64(hour.number)
        $0.i64(hour.amount)
      }
    }
  }

  public static func decodeWithdrawn(
    key: [UInt8], value: [UInt8]
  ) throws(WireError) -> (AccountID, AssetID, Withdrawn) {
    var k = ByteReader(key)
    try k.keyStart(RowKind.withdrawn)
    let (account, asset) = (AccountID(try k.u64()), AssetID(try k.u32()))
    try k.finish()
    let withdrawn = try read(value) { r throws(WireError) in try r.withdrawn() }
    return (account, asset, withdrawn)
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

  package static func row(_ deposit: Deposit) -> [UInt8] { value { $0.deposit(deposit) } }

  public static func decodeDeposit(key: [UInt8], value: [UInt8]) throws(WireError) -> Deposit {
    var k = ByteReader(key)
    try k.keyStart(RowKind.deposit)
    let id = try k.rest()
    return try read(value) { r throws(WireError) in try r.deposit(id: id) }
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
      account: AccountID(try k.u64()), network: try k.network(), address: try k.rest(), tag: "")
    try read(value) { _ throws(WireError) in }
    return address
  }

  public static func holdingKey(_ asset: AssetID) -> [UInt8] {
    RowKeys.of(RowKind.holding, asset.value)
  }

  package static func row(_ holding: Holding) -> [UInt8] {
    value {
      $0.i64(holding.amount)
      $0.i64(holding.toldAt)
    }
  }

  public static func decodeHolding(key: [UInt8], value: [UInt8]) throws(WireError) -> Holding {
    let asset = AssetID(try RowKeys.id32(key, RowKind.holding))
    return try read(value) { r throws(WireError) in
      Holding(asset: asset, amount: try r.i64(), toldAt: try r.i64())
    }
  }
}

// Reversed deposits.
extension EngineRows {
  /// All deposit reversals, including cleared ones, by deposit id.
  public static let reversalPrefix = RowKeys.of(RowKind.reversal)

  public static func reversalKey(_ id: String) -> [UInt8] { reversalPrefix + id.utf8 }

  package static func row(_ reversal: DepositReversal) -> [UInt8] {
    value {
      $0.u64(reversal.account.value)
      $0.u32(reversal.asset.value)
      $0.i64(reversal.amount)
      $0.text(reversal.network)
      $0.text(reversal.transaction)
      $0.u32(reversal.output)
      $0.u8(reversal.status.rawValue)
      $0.i64(reversal.reportedAt)
      $0.bool(reversal.isCleared)
    }
  }

  public static func decodeReversal(
    key: [UInt8], value: [UInt8]
  ) throws(WireError) -> DepositReversal {
    var k = ByteReader(key)
    try k.keyStart(RowKind.reversal)
    let id = try k.rest()
    return try read(value) { r throws(WireError) in
      DepositReversal(
        id: id, account: AccountID(try r.u64()), asset: AssetID(try r.u32()), amount: try r.i64(),
        network: try r.network(), transaction: try r.address(), output: try r.u32(),
        status: try r.reversalStatus(), reportedAt: try r.i64(), isCleared: try r.bool())
    }
  }
}

extension EngineRows {
  package static func value(_ body: (inout ByteWriter) -> Void) -> [UInt8] {
    var w = ByteWriter(capacity: 128)
    w.u8(1)
    body(&w)
    return w.bytes
  }

  private static func read<Value>(
    _ value: [UInt8], _ body: (inout ByteReader) throws(WireError) -> Value
  ) throws(WireError) -> Value {
    var r = ByteReader(value)
    try r.rowVersion()
    let value = try body(&r)
    try r.finish()
    return value
  }
}

extension ByteReader {
  /// Reads the remainder of a key as a string.
  fileprivate mutating func rest() throws(WireError) -> String {
    guard let text = String(validating: try raw(left), as: UTF8.self) else {
      throw .invalid("text in a row key")
    }
    return text
  }

  fileprivate mutating func reversalStatus() throws(WireError) -> DepositReversal.Status {
    guard let status = DepositReversal.Status(rawValue: try u8()) else {
      throw .invalid("reversal status")
    }
    return status
  }

  fileprivate mutating func withdrawn() throws(WireError) -> Withdrawn {
    var withdrawn = Withdrawn()
    for _ in 0..<(try u8()) {
      let hour = Withdrawn.Hour(number: try i64(), amount: try i64())
      guard hour.amount > 0, hour.number >= 0,
        withdrawn.hours.last.map({ $0.number < hour.number }) ?? true
      else { throw .invalid("withdrawn row") }
      withdrawn.append(hour)
    }
    return withdrawn
  }
}
