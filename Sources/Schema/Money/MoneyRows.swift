// MoneyRows: networks, allowances, address books, deposits and addresses as rows.
//
// Texts in keys that something follows have their length before them.
// Invariants: decoding never traps; bytes after a value are refused.
// Not here: when rows are written (Engine/Money), what is derived from them (Market).

import Wire

// Networks and allowances.
extension EngineRows {
  /// All networks, by asset.
  public static let networkPrefix = RowKeys.of(RowKind.network)
  /// All allowances, by asset and level. What is not set has no row.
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

// What customers withdraw.
extension EngineRows {
  /// The address books of all accounts.
  public static let payeePrefix = RowKeys.of(RowKind.payee)

  /// The address book of an account, oldest entry first.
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

  /// What an account has withdrawn lately, by asset.
  public static func withdrawnPrefix(_ account: AccountID) -> [UInt8] {
    RowKeys.of(RowKind.withdrawn, account.value)
  }

  /// There is no row while nothing counts.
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

// What comes in, and what the wallets hold.
extension EngineRows {
  /// All deposits that a connector reported and the chain did not drop, by id.
  public static let depositPrefix = RowKeys.of(RowKind.deposit)
  /// All addresses for deposits, by owner.
  public static let addressPrefix = RowKeys.of(RowKind.address)
  /// What the wallets hold, by asset.
  public static let holdingPrefix = RowKeys.of(RowKind.holding)

  public static func depositKey(_ id: String) -> [UInt8] { RowKeys.of(RowKind.deposit) + id.utf8 }

  package static func row(_ deposit: Deposit) -> [UInt8] { value { $0.deposit(deposit) } }

  public static func decodeDeposit(key: [UInt8], value: [UInt8]) throws(WireError) -> Deposit {
    var k = ByteReader(key)
    try k.keyStart(RowKind.deposit)
    let id = try k.rest()
    return try read(value) { r throws(WireError) in try r.deposit(id: id) }
  }

  /// Where the deposits of `owner` go on a network: one at most for a customer. `AccountID.operator` has the stock of
  /// unused ones, `AccountID.custody` those that many accounts share, also those that were shared once.
  public static func addressPrefix(_ owner: AccountID, _ network: String) -> [UInt8] {
    var w = RowKey.start(RowKind.address)
    w.u64(owner.value)
    w.text(network)
    return w.bytes
  }

  package static func row(_ address: DepositAddress) -> (key: [UInt8], value: [UInt8]) {
    (addressPrefix(address.account, address.network) + address.address.utf8, [1])
  }

  /// Its tag is empty: where an address is shared, `DepositTag` has the tag.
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
  /// The rest of a key, which is a text.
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
