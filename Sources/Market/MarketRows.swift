// MarketRows: the key layouts and value versions of Market's rows.
//
// A key consists of the prefix, the shard and the big-endian fields listed next to each prefix.
// Every value starts with a version byte.
// Invariant: a layout change requires a new version.
// Not here: writing rows (MarketState, HistoryRows), reading them (ReadModel).

import Schema
import Wire

/// Row layouts of Market.
enum MarketRows {
  // Never reuse a prefix for another purpose.
  static let statePrefix: UInt8 = 0x40  // symbol, number of a depth window's part
  static let levelPrefix: UInt8 = 0x41  // symbol, level name
  static let tradePrefix: UInt8 = 0x42  // symbol, trade id
  static let aggregatePrefix: UInt8 = 0x43  // symbol, aggregate id
  static let candlePrefix: UInt8 = 0x44  // symbol, interval, open time
  static let orderPrefix: UInt8 = 0x45  // account, symbol, order id
  static let clientIDPrefix: UInt8 = 0x46  // account, symbol, client order id
  static let accountTradePrefix: UInt8 = 0x47  // account, symbol, trade id, side
  static let orderTradePrefix: UInt8 = 0x48  // account, symbol, order id, trade id, side
  static let transferPrefix: UInt8 = 0x49  // account, log index, ordinal
  static let listPrefix: UInt8 = 0x4A  // account, list id
  static let listNamePrefix: UInt8 = 0x4B  // account, client list id
  static let openListPrefix: UInt8 = 0x4C  // account, list id
  static let preventedPrefix: UInt8 = 0x4D  // account, symbol, prevented match id
  static let orderPreventedPrefix: UInt8 = 0x4E  // account, symbol, order id, prevented match id
  static let amendmentPrefix: UInt8 = 0x4F  // account, symbol, order id, execution id

  static let eventPrefix: UInt8 = 0x50  // log index, ordinal of a later part
  static let accountEventPrefix: UInt8 = 0x5B  // day, account, log index / 64
  static let eventMarkPrefix: UInt8 = 0x5C  // one row: the extent of the event log
  static let accountChangePrefix: UInt8 = 0x53  // account
  static let recordPrefix: UInt8 = 0x54  // audit record number
  static let userRecordPrefix: UInt8 = 0x55  // user, audit record number
  static let depositPrefix: UInt8 = 0x56  // account, time, deposit id
  static let withdrawalPrefix: UInt8 = 0x57  // account, time, withdrawal id
  static let openWithdrawalPrefix: UInt8 = 0x58  // account, time, withdrawal id
  static let pendingDepositPrefix: UInt8 = 0x59  // time, deposit id

  static let feePrefix: UInt8 = 0x5A  // day, asset

  static let version: UInt8 = 1

  /// The longest key that has no text.
  static var keyBytesMax: Int { 32 }
  /// The longest key and value of a trade, aggregate trade, candle, level or index row.
  static var rowBytesMax: Int { 144 }

  // MARK: Keys

  static func key(_ prefix: UInt8, _ symbol: SymbolID) -> ByteWriter {
    var writer = RowKey.start(prefix)
    writer.u32(symbol.value)
    return writer
  }

  static func key(_ prefix: UInt8, _ symbol: SymbolID, _ number: Int64) -> [UInt8] {
    Packer.bytes(keyBytesMax) { $0.key(prefix, symbol, number) }
  }

  static func key(_ prefix: UInt8, _ account: AccountID, _ symbol: SymbolID) -> ByteWriter {
    var writer = RowKey.start(prefix)
    writer.u64(account.value)
    writer.u32(symbol.value)
    return writer
  }

  static func key(
    _ prefix: UInt8, _ account: AccountID, _ symbol: SymbolID, _ number: Int64
  ) -> [UInt8] {
    Packer.bytes(keyBytesMax) { $0.key(prefix, account, symbol, number) }
  }

  static func candlePrefix(_ symbol: SymbolID, _ interval: Interval) -> ByteWriter {
    var writer = key(candlePrefix, symbol)
    writer.u8(interval.rawValue)
    return writer
  }

  static func candleKey(_ symbol: SymbolID, _ interval: Interval, _ openTime: Int64) -> [UInt8] {
    Packer.bytes(keyBytesMax) { $0.candleKey(symbol, interval, openTime) }
  }

  static func clientIDKey(
    _ account: AccountID, _ symbol: SymbolID, _ text: ShortText
  ) -> [UInt8] {
    var writer = key(clientIDPrefix, account, symbol)
    writer.raw(text.bytes)
    return writer.bytes
  }

  static func accountTradeKey(
    _ account: AccountID, _ symbol: SymbolID, _ trade: Int64, _ side: Side
  ) -> [UInt8] {
    Packer.bytes(keyBytesMax) { $0.accountTradeKey(account, symbol, trade, side) }
  }

  static func orderTradeKey(
    _ account: AccountID, _ symbol: SymbolID, _ order: OrderID, _ trade: Int64, _ side: Side
  ) -> [UInt8] {
    Packer.bytes(keyBytesMax) { $0.orderTradeKey(account, symbol, order, trade, side) }
  }

  /// Returns the key prefix of an order's prevented matches or amendments.
  static func orderKey(
    _ prefix: UInt8, _ account: AccountID, _ symbol: SymbolID, _ order: OrderID
  ) -> ByteWriter {
    var writer = key(prefix, account, symbol)
    writer.i64(order.value)
    return writer
  }

  static func orderKey(
    _ prefix: UInt8, _ account: AccountID, _ symbol: SymbolID, _ order: OrderID, _ number: Int64
  ) -> [UInt8] {
    var writer = orderKey(prefix, account, symbol, order)
    writer.i64(number)
    return writer.bytes
  }

  static func key(_ prefix: UInt8, _ account: AccountID) -> ByteWriter {
    var writer = RowKey.start(prefix)
    writer.u64(account.value)
    return writer
  }

  static func key(_ prefix: UInt8, _ account: AccountID, _ list: OrderListID) -> [UInt8] {
    var writer = key(prefix, account)
    writer.i64(list.value)
    return writer.bytes
  }

  static func listNameKey(_ account: AccountID, _ text: ShortText) -> [UInt8] {
    var writer = key(listNamePrefix, account)
    writer.raw(text.bytes)
    return writer.bytes
  }

  static func transferPrefix(_ account: AccountID) -> ByteWriter {
    var writer = RowKey.start(transferPrefix)
    writer.u64(account.value)
    return writer
  }

  static func transferKey(_ account: AccountID, _ index: UInt64, _ ordinal: UInt32) -> [UInt8] {
    var writer = transferPrefix(account)
    writer.u64(index)
    writer.u32(ordinal)
    return writer.bytes
  }

  /// Returns the key of a deposit or withdrawal. `time` is when it was first seen or requested.
  static func accountFundsKey(
    _ prefix: UInt8, _ account: AccountID, _ time: Int64, _ id: String
  ) -> [UInt8] {
    var writer = key(prefix, account)
    writer.i64(time)
    writer.raw(id.utf8)
    return writer.bytes
  }

  static func pendingDepositKey(_ deposit: Deposit) -> [UInt8] {
    var writer = RowKey.start(pendingDepositPrefix)
    writer.i64(deposit.seenAt)
    writer.raw(deposit.id.utf8)
    return writer.bytes
  }

  static let eventMarkKey = RowKey.start(eventMarkPrefix).bytes

  static func eventKey(_ index: UInt64) -> [UInt8] {
    Packer.bytes(11) { pack(eventPrefix, index, into: &$0) }
  }

  /// Returns the key prefix of a day's fee totals.
  static func feeKey(_ day: Int64) -> [UInt8] {
    Packer.bytes(11) { pack(feePrefix, UInt64(bitPattern: day), into: &$0) }
  }

  static func recordKey(_ number: UInt64) -> [UInt8] {
    Packer.bytes(11) { pack(recordPrefix, number, into: &$0) }
  }

  static func userRecordKey(_ user: UserID, _ number: UInt64) -> [UInt8] {
    var writer = RowKey.start(userRecordPrefix)
    writer.u64(user.value)
    writer.u64(number)
    return writer.bytes
  }

  static func pack(_ prefix: UInt8, _ number: UInt64, into packer: inout Packer) {
    packer.u8(prefix)
    packer.u16(0)
    packer.u64(number)
  }

  /// Decodes the 8-byte number at `offset` in a key.
  static func number(
    _ key: [UInt8], at offset: Int, in range: ClosedRange<Int64> = .counters
  ) throws(WireError) -> Int64 {
    guard offset + 8 <= key.count else {
      throw .truncated(needed: offset + 8, left: key.count)
    }
    var reader = ByteReader(key, in: offset..<offset + 8)
    return try reader.i64(in: range)
  }

  /// Decodes the symbol from a key that starts with (account, symbol).
  static func symbol(_ key: [UInt8]) throws(WireError) -> SymbolID {
    guard key.count >= afterAccountAndSymbol else {
      throw .truncated(needed: afterAccountAndSymbol, left: key.count)
    }
    var reader = ByteReader(key, in: afterAccount..<afterAccountAndSymbol)
    return SymbolID(try reader.u32())
  }

  /// Decodes the text from `offset` to the end of a key.
  static func id(_ key: [UInt8], at offset: Int) throws(WireError) -> String {
    guard offset <= key.count, let id = String(validating: key[offset...], as: UTF8.self) else {
      throw .invalid("id in a row key")
    }
    return id
  }

  /// The byte offset of the field that follows the time, in a key that starts with a time.
  static let afterTime = 11
  /// The byte offset of the field that follows the log index in an event's key.
  static let afterIndex = 11
  /// The byte offsets of the fields that follow the account, and the account and time, in a key.
  static let afterAccount = 11
  static let afterAccountAndTime = 19
  /// The byte offset of the field that follows the symbol, in a key that starts with a symbol.
  static let afterSymbol = 7
  /// The byte offset of the field that follows the account and symbol in a key.
  static let afterAccountAndSymbol = 15
  /// The byte offset of the field that follows the account, symbol and order id in a key.
  static let afterOrder = 23

  // MARK: Values

  static func start(capacity: Int = 64, version: UInt8 = version) -> ByteWriter {
    var writer = ByteWriter(capacity: capacity)
    writer.u8(version)
    return writer
  }

  /// Returns a reader and the version for a value that may have any layout from 1 to `newest`.
  static func openVersioned(
    _ value: [UInt8], upTo newest: UInt8 = 2
  ) throws(WireError) -> (reader: ByteReader, version: UInt8) {
    var reader = ByteReader(value)
    let version = try reader.u8()
    guard version >= 1, version <= newest else { throw .invalid("market row version") }
    return (reader, version)
  }

  /// Returns a reader for a value. Throws if its version is unknown.
  static func open(_ value: [UInt8]) throws(WireError) -> ByteReader {
    var reader = ByteReader(value)
    guard try reader.u8() == version else { throw .invalid("market row version") }
    return reader
  }
}

// Packs the keys of frequently written rows in place.
extension Packer {
  mutating func key(_ prefix: UInt8, _ symbol: SymbolID, _ number: Int64) {
    key(prefix, symbol.value)
    i64(number)
  }

  mutating func key(_ prefix: UInt8, _ account: AccountID, _ symbol: SymbolID, _ number: Int64) {
    key(prefix, account.value, symbol.value)
    i64(number)
  }

  mutating func candleKey(_ symbol: SymbolID, _ interval: Interval, _ openTime: Int64) {
    key(MarketRows.candlePrefix, symbol.value)
    u8(interval.rawValue)
    i64(openTime)
  }

  mutating func accountTradeKey(
    _ account: AccountID, _ symbol: SymbolID, _ trade: Int64, _ side: Side
  ) {
    key(MarketRows.accountTradePrefix, account, symbol, trade)
    u8(side.rawValue)
  }

  mutating func orderTradeKey(
    _ account: AccountID, _ symbol: SymbolID, _ order: OrderID, _ trade: Int64, _ side: Side
  ) {
    key(MarketRows.orderTradePrefix, account, symbol, order.value)
    i64(trade)
    u8(side.rawValue)
  }
}
