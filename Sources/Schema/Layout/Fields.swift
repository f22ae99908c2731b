// Fields: the encodings of integers, ids and option sets, and the reader and writer methods that
// enums with associated values use.
//
// Not here: structs (Record).

import Wire

extension ByteWriter {
  mutating func write(_ value: some BinaryCodable) { value.encode(into: &self) }

  /// Writes a tag byte followed by the associated values.
  mutating func tagged(_ tag: some RawRepresentable<UInt8>, _ values: any BinaryCodable...) {
    u8(tag.rawValue)
    for value in values { value.encode(into: &self) }
  }

  /// Writes a command's text with a 16-bit length, like `blob16(clamping:)`.
  mutating func text(clamping value: String) { blob16(clamping: value.utf8) }

  /// Writes a command's bytes with a 16-bit length. A clamped length exceeds every field's limit, so decoding fails.
  mutating func blob16(clamping value: some Collection<UInt8>) {
    u16(UInt16(clamping: value.count))
    raw(value)
  }

  /// Writes an 8-bit count followed by the elements.
  mutating func list(_ values: [some BinaryCodable]) {
    u8(UInt8(clamping: values.count))
    for value in values { write(value) }
  }
}

extension ByteReader {
  mutating func read<Value: BinaryCodable>() throws(WireError) -> Value { try Value.decode(&self) }

  /// Reads a one-byte raw value. `name` appears in the error for an unknown value.
  mutating func tag<Tag: RawRepresentable<UInt8>>(_ name: StaticString) throws(WireError) -> Tag {
    guard let tag = Tag(rawValue: try u8()) else { throw .invalid(name) }
    return tag
  }

  /// Reads an 8-bit count. Throws if it exceeds `limit`.
  mutating func count(limit: Int) throws(WireError) -> Int {
    let count = Int(try u8())
    guard count <= limit else { throw .tooLong(length: count, limit: limit) }
    return count
  }

  /// Reads an 8-bit count followed by the elements.
  mutating func list<Element: BinaryCodable>(countMax: Int) throws(WireError) -> [Element] {
    var values: [Element] = []
    for _ in 0..<(try count(limit: countMax)) { values.append(try read()) }
    return values
  }
}

// MARK: Integers

extension Bool: BinaryCodable {
  func encode(into w: inout ByteWriter) { w.bool(self) }
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self { try r.bool() }
}

extension UInt8: BinaryCodable {
  func encode(into w: inout ByteWriter) { w.u8(self) }
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self { try r.u8() }
}

extension UInt16: BinaryCodable {
  func encode(into w: inout ByteWriter) { w.u16(self) }
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self { try r.u16() }
}

extension UInt32: BinaryCodable {
  func encode(into w: inout ByteWriter) { w.u32(self) }
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self { try r.u32() }
}

extension UInt64: BinaryCodable {
  func encode(into w: inout ByteWriter) { w.u64(self) }
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self { try r.u64() }
}

extension Int64: BinaryCodable {
  func encode(into w: inout ByteWriter) { w.i64(self) }
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self { try r.i64() }
}

extension UInt128: BinaryCodable {
  func encode(into w: inout ByteWriter) { w.u128(self) }
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self { try r.u128() }
}

extension Int128: BinaryCodable {
  func encode(into w: inout ByteWriter) { w.u128(UInt128(bitPattern: self)) }
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    Self(bitPattern: try r.u128())
  }
}

// MARK: Ids and option sets

/// An id that is stored as its integer value.
protocol IntegerID: BinaryCodable {
  associatedtype Value: BinaryCodable
  var value: Value { get }
  init(_ value: Value)
}

extension IntegerID {
  func encode(into w: inout ByteWriter) { w.write(value) }
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self { Self(try r.read()) }
}

extension AccountID: IntegerID {}
extension AssetID: IntegerID {}
extension SymbolID: IntegerID {}
extension TradeGroupID: IntegerID {}
extension KeyID: IntegerID {}
extension UserID: IntegerID {}
extension SecretName: IntegerID {}

extension Permissions: BinaryCodable {
  func encode(into w: inout ByteWriter) { w.u16(rawValue) }
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    Self(rawValue: try r.u16())
  }
}

extension Roles: BinaryCodable {
  func encode(into w: inout ByteWriter) { w.u16(rawValue) }
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    Self(rawValue: try r.u16())
  }
}
