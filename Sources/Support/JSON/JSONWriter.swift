// JSONWriter: writes JSON into a byte array, without reflection or intermediate values.
//
// Invariant: the writer inserts commas, and every opened container is closed.
// Generic functions and those that take a closure are inlinable, so that other modules specialise
// them.
// Not here: parsing JSON (JSONValue), response schemas.

import Wire

/// A small JSON writer. Field order is the order of the calls.
public struct JSONWriter: Sendable {
  private var buffer = PackedBytes()
  private var needsComma = false

  public init(capacity: Int = 512) { buffer.pack(atMost: capacity) { _ in } }

  /// A copy of the JSON so far.
  public var bytes: [UInt8] { buffer[0..<buffer.count] }

  // MARK: Structure

  /// Writes an object whose members `body` writes.
  @inlinable
  @inline(__always)
  public mutating func object(_ body: (inout JSONWriter) -> Void) {
    open(UInt8(ascii: "{"))
    body(&self)
    close(UInt8(ascii: "}"))
  }

  /// Writes an array whose elements `body` writes.
  @inlinable
  @inline(__always)
  public mutating func array(_ body: (inout JSONWriter) throws -> Void) rethrows {
    open(UInt8(ascii: "["))
    try body(&self)
    close(UInt8(ascii: "]"))
  }

  /// Writes the key of the next value.
  public mutating func key(_ name: StaticString) {
    token(atMost: name.utf8CodeUnitCount + 3) { packer in
      packer.u8(Self.quote)
      packer.literal(name)
      packer.u8(Self.quote)
      packer.u8(UInt8(ascii: ":"))
    }
    needsComma = false
  }

  /// Writes a key that is not known at compile time.
  public mutating func key(dynamic name: String) {
    string(name)
    buffer.pack(atMost: 1) { $0.u8(UInt8(ascii: ":")) }
    needsComma = false
  }

  // MARK: Values

  public mutating func null() { literal("null") }
  public mutating func bool(_ value: Bool) { literal(value ? "true" : "false") }

  @inlinable
  public mutating func int(_ value: some FixedWidthInteger) {
    if let value = Int64(exactly: value) { int64(value) } else { raw(Array(String(value).utf8)) }
  }

  public mutating func string(_ value: String) {
    var value = value
    value.withUTF8 { string(utf8: UnsafeRawBufferPointer($0)) }
  }

  public mutating func string(utf8: [UInt8]) { utf8.withUnsafeBytes { string(utf8: $0) } }

  package mutating func string(utf8: UnsafeRawBufferPointer) {
    let special = utf8.position(where: JSONParser.isSpecial)
    token(atMost: special + Packer.quotedBytesMax(utf8.count - special)) { $0.quoted(utf8: utf8) }
  }

  /// Writes `units` of 10^-scale as a decimal string with `decimals` digits after the point (Binance prints 8).
  public mutating func decimal(_ units: Int64, scale: Int, decimals: Int = 8) {
    token(atMost: Decimal.bytesMax(decimals: decimals) + 2) {
      $0.quoted(decimal: units, scale: scale, decimals: decimals)
    }
  }

  /// Writes a sum, which can exceed 64 bits, like `decimal(_:scale:decimals:)`.
  public mutating func decimal(sum units: Int128, scale: Int, decimals: Int = 8) {
    if let narrow = Int64(exactly: units) {
      return decimal(narrow, scale: scale, decimals: decimals)
    }
    string(Decimal.text(sum: units, scale: scale, decimals: decimals))
  }

  /// Appends already encoded JSON.
  public mutating func raw(_ json: [UInt8]) {
    token(atMost: json.count) { packer in json.withUnsafeBytes { packer.raw($0) } }
  }

  /// Appends a value of at most `count` bytes, which `body` encodes.
  package mutating func value(atMost count: Int, _ body: (inout Packer) -> Void) {
    token(atMost: count, body)
  }

  // MARK: Key and value in one call

  @inlinable
  public mutating func field(_ name: StaticString, _ value: String) {
    key(name)
    string(value)
  }

  @inlinable
  public mutating func field(_ name: StaticString, _ value: Bool) {
    key(name)
    bool(value)
  }

  @inlinable
  public mutating func field(_ name: StaticString, _ value: some FixedWidthInteger) {
    key(name)
    int(value)
  }

  @inlinable
  public mutating func field(_ name: StaticString, decimal units: Int64, scale: Int) {
    key(name)
    decimal(units, scale: scale)
  }

  public mutating func field(_ name: StaticString, sum units: Int128, scale: Int) {
    key(name)
    decimal(sum: units, scale: scale)
  }

  /// Writes a string, or null.
  public mutating func field(_ name: StaticString, optional value: String?) {
    key(name)
    if let value { string(value) } else { null() }
  }

  /// Writes an integer, or null.
  public mutating func field(_ name: StaticString, optional value: (some FixedWidthInteger)?) {
    key(name)
    if let value { int(value) } else { null() }
  }

  // MARK: Bytes

  private static var quote: UInt8 { UInt8(ascii: "\"") }

  @usableFromInline
  mutating func open(_ bracket: UInt8) {
    token(atMost: 1) { $0.u8(bracket) }
    needsComma = false
  }

  @usableFromInline
  mutating func close(_ bracket: UInt8) {
    buffer.pack(atMost: 1) { $0.u8(bracket) }
    needsComma = true
  }

  @usableFromInline
  mutating func int64(_ value: Int64) {
    token(atMost: Decimal.bytesMax(decimals: 0)) { $0.number(value) }
  }

  private mutating func literal(_ text: StaticString) {
    token(atMost: text.utf8CodeUnitCount) { $0.literal(text) }
  }

  /// Writes a comma if one is due, and then the at most `count` bytes that `body` writes.
  @inline(__always)
  private mutating func token(atMost count: Int, _ body: (inout Packer) -> Void) {
    let comma = needsComma
    buffer.pack(atMost: count + 1) { packer in
      if comma { packer.u8(UInt8(ascii: ",")) }
      body(&packer)
    }
    needsComma = true
  }
}
