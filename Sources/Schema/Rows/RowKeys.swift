// RowKeys: the keys of the engine's rows.
//
// Prefixes are stored: never reuse one. Fields are big-endian, so that rows sort by them.
// Not here: row values (EngineRows, Engine's RowValues), writing rows (Exchange+Collect).

import Wire

/// The first byte of each kind of engine row. A new kind takes the next prefix of `RowPrefix.engineExtension`.
@usableFromInline
package enum RowKind {
  package static let genesis: UInt8 = 0x10
  package static let asset: UInt8 = 0x11
  package static let symbol: UInt8 = 0x12
  package static let account: UInt8 = 0x13
  package static let key: UInt8 = 0x14
  package static let balance: UInt8 = 0x15
  @inlinable package static var openOrder: UInt8 { 0x16 }
  package static let orderCounts: UInt8 = 0x17
  package static let symbolCounters: UInt8 = 0x18
  package static let averagePrice: UInt8 = 0x19
  package static let closedID: UInt8 = 0x1A
  package static let funds: UInt8 = 0x1B
  package static let engineCounters: UInt8 = 0x1C
  package static let settings: UInt8 = 0x1D
  package static let notice: UInt8 = 0x1E
  package static let identityDetails: UInt8 = 0x1F
  package static let identityOwner: UInt8 = 0x20
  package static let wallet: UInt8 = 0x21
  package static let networkFee: UInt8 = 0x22
  package static let binding: UInt8 = 0x23
  package static let reversal: UInt8 = 0x24
  package static let credited: UInt8 = 0x25
  package static let arrears: UInt8 = 0x26
  package static let screening: UInt8 = 0x27
  package static let withdrawal: UInt8 = 0x28
  package static let commission: UInt8 = 0x29
  package static let countdown: UInt8 = 0x2A
  package static let withdrawn: UInt8 = 0x2B
  package static let holding: UInt8 = 0x2C
  package static let feeSchedule: UInt8 = 0x2D
  package static let pastVolumes: UInt8 = 0x2E
  /// A second byte selects the kind of note.
  package static let custodyNote: UInt8 = 0x2F
  package static let orderList: UInt8 = 0x30
  package static let user: UInt8 = 0x31
  package static let session: UInt8 = 0x32
  package static let attempt: UInt8 = 0x33
  package static let policy: UInt8 = 0x34
  package static let trail: UInt8 = 0x35
  package static let userSecrets: UInt8 = 0x36
  package static let profile: UInt8 = 0x37
  package static let proposal: UInt8 = 0x38
  package static let network: UInt8 = 0x39
  package static let allowance: UInt8 = 0x3A
  package static let payee: UInt8 = 0x3B
  package static let deposit: UInt8 = 0x3C
  package static let address: UInt8 = 0x3D
  package static let secret: UInt8 = 0x3E
  package static let trailDay: UInt8 = 0x3F
  package static let issuedLink: UInt8 = 0x80
  package static let indication: UInt8 = 0x81
  package static let uncheckedPrices: UInt8 = 0x82
  package static let trailingGroup: UInt8 = 0x83
  package static let deferredRequest: UInt8 = 0x84
  package static let uncrossing: UInt8 = 0x85
  package static let anchor: UInt8 = 0x86
  package static let restore: UInt8 = 0x87
  package static let correction: UInt8 = 0x88
  package static let correctedSums: UInt8 = 0x89
  package static let depositSweep: UInt8 = 0x8A
  /// A second byte selects the `BookRow.Kind`.
  package static let books: UInt8 = 0x8B

  /// Every prefix that Engine owns, whether or not it is in use, so that the state hash cannot miss a new kind.
  package static let all = Array(RowPrefix.engine) + RowPrefix.engineExtension
}

/// Builds row keys. Each key starts with the kind byte and the shard.
package enum RowKeys {
  /// The maximum key length, except for countdowns and keys that contain a string.
  package static let bytesMax = 23

  package static func of(_ kind: UInt8) -> [UInt8] { Packer.bytes(3) { $0.key(kind) } }

  package static func of(_ kind: UInt8, _ id: UInt32) -> [UInt8] {
    Packer.bytes(7) { $0.key(kind, id) }
  }

  package static func of(_ kind: UInt8, _ id: UInt64) -> [UInt8] {
    Packer.bytes(11) { $0.key(kind, id) }
  }

  package static func of(_ kind: UInt8, _ a: UInt64, _ b: UInt32) -> [UInt8] {
    Packer.bytes(15) { $0.key(kind, a, b) }
  }

  package static func attempt(_ subject: ShortHash) -> [UInt8] {
    var writer = RowKey.start(RowKind.attempt)
    writer.u128(subject.bits)
    return writer.bytes
  }

  package static func openOrder(_ account: AccountID, _ symbol: SymbolID, _ id: OrderID) -> [UInt8]
  {
    Packer.bytes(23) { $0.openOrderKey(account, symbol, id) }
  }

  package static func orderList(_ account: AccountID, _ id: OrderListID) -> [UInt8] {
    Packer.bytes(19) {
      $0.key(RowKind.orderList, account.value)
      $0.i64(id.value)
    }
  }

  /// Returns the key of a countdown. Symbol 0 means all symbols, and session 0 is omitted.
  package static func countdown(
    _ deadline: Int64, _ account: AccountID, _ symbol: UInt32, session: UInt64
  ) -> [UInt8] {
    var writer = RowKey.start(RowKind.countdown)
    writer.i64(deadline)
    writer.u64(account.value)
    writer.u32(symbol)
    if session != 0 { writer.u64(session) }
    return writer.bytes
  }

  package static func funds(_ kind: FundsKind, id: String) -> [UInt8] {
    var writer = RowKey.start(RowKind.funds)
    writer.u8(kind.rawValue)
    writer.raw(id.utf8)
    return writer.bytes
  }

  package static func id32(_ key: [UInt8], _ kind: UInt8) throws(WireError) -> UInt32 {
    var k = ByteReader(key)
    try k.keyStart(kind)
    let id = try k.u32()
    try k.finish()
    return id
  }

  package static func id64(_ key: [UInt8], _ kind: UInt8) throws(WireError) -> UInt64 {
    var k = ByteReader(key)
    try k.keyStart(kind)
    let id = try k.u64()
    try k.finish()
    return id
  }
}

// Packs row keys in place.
extension Packer {
  @inlinable @inline(__always)
  package mutating func key(_ kind: UInt8) {
    u8(kind)
    u16(0)
  }

  @inlinable @inline(__always)
  package mutating func key(_ kind: UInt8, _ id: UInt32) {
    key(kind)
    u32(id)
  }

  @inlinable @inline(__always)
  package mutating func key(_ kind: UInt8, _ id: UInt64) {
    key(kind)
    u64(id)
  }

  @inlinable @inline(__always)
  package mutating func key(_ kind: UInt8, _ a: UInt32, _ b: UInt32) {
    key(kind)
    u32(a)
    u32(b)
  }

  @inlinable @inline(__always)
  package mutating func key(_ kind: UInt8, _ a: UInt64, _ b: UInt32) {
    key(kind)
    u64(a)
    u32(b)
  }

  @inlinable @inline(__always)
  package mutating func openOrderKey(_ account: AccountID, _ symbol: SymbolID, _ id: OrderID) {
    key(RowKind.openOrder, account.value, symbol.value)
    i64(id.value)
  }
}

extension ByteReader {
  /// Reads the start of a key and checks its kind.
  package mutating func keyStart(_ kind: UInt8) throws(WireError) {
    guard try u8() == kind, try u16() == 0 else { throw .invalid("row key") }
  }

  /// Reads the remainder of a key as a string.
  mutating func remainingText() throws(WireError) -> String {
    guard let text = String(validating: try raw(left), as: UTF8.self) else {
      throw .invalid("text in a row key")
    }
    return text
  }

  /// Reads the version byte of a row with several layouts. Versions start at 1.
  package mutating func rowVersion(upTo newest: UInt8) throws(WireError) -> UInt8 {
    let version = try u8()
    guard version >= 1, version <= newest else { throw .invalid("row version") }
    return version
  }

  /// Reads a flag that is written only when it is true.
  package mutating func isTrue() throws(WireError) -> Bool {
    guard try bool() else { throw .invalid("row field") }
    return true
  }

  /// Reads the version byte that every row value starts with.
  package mutating func rowVersion() throws(WireError) {
    _ = try rowVersion(upTo: 1)
  }
}
