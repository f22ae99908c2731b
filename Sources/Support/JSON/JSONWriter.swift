// JSONWriter: writes JSON into a byte array, without reflection or intermediate values.
//
// Invariant: the writer inserts commas, and every opened container is closed.
// Generic functions and those that take a closure are inlinable, so that other modules specialise
// them.
// Not here: parsing JSON (JSONValue), response schemas.

/// A small JSON writer. Field order is the order of the calls.
public struct JSONWriter: Sendable {
  /// The JSON so far.
  public private(set) var bytes: [UInt8]
  private var needsComma = false

  public init(capacity: Int = 512) {
    bytes = []
    bytes.reserveCapacity(capacity)
  }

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
    comma()
    bytes.append(UInt8(ascii: "\""))
    name.withUTF8Buffer { bytes.append(contentsOf: $0) }
    bytes.append(UInt8(ascii: "\""))
    bytes.append(UInt8(ascii: ":"))
    needsComma = false
  }

  /// Writes a key that is not known at compile time.
  public mutating func key(dynamic name: String) {
    comma()
    quoted(name)
    bytes.append(UInt8(ascii: ":"))
    needsComma = false
  }

  // MARK: Values

  public mutating func null() { token("null") }
  public mutating func bool(_ value: Bool) { token(value ? "true" : "false") }

  @inlinable
  public mutating func int(_ value: some FixedWidthInteger) {
    if let value = Int64(exactly: value) { int64(value) } else { raw(Array(String(value).utf8)) }
  }

  public mutating func string(_ value: String) {
    comma()
    quoted(value)
    needsComma = true
  }

  public mutating func string(utf8: [UInt8]) {
    comma()
    bytes.append(UInt8(ascii: "\""))
    for byte in utf8 { escape(byte) }
    bytes.append(UInt8(ascii: "\""))
    needsComma = true
  }

  /// Writes `units` of 10^-scale as a decimal string with `decimals` digits after the point (Binance prints 8).
  public mutating func decimal(_ units: Int64, scale: Int, decimals: Int = 8) {
    comma()
    bytes.append(UInt8(ascii: "\""))
    Decimal.append(units, scale: scale, decimals: decimals, to: &bytes)
    bytes.append(UInt8(ascii: "\""))
    needsComma = true
  }

  /// Appends already encoded JSON.
  public mutating func raw(_ json: [UInt8]) {
    comma()
    bytes.append(contentsOf: json)
    needsComma = true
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

  // MARK: Bytes

  @usableFromInline
  mutating func open(_ bracket: UInt8) {
    comma()
    bytes.append(bracket)
    needsComma = false
  }

  @usableFromInline
  mutating func close(_ bracket: UInt8) {
    bytes.append(bracket)
    needsComma = true
  }

  @usableFromInline
  mutating func int64(_ value: Int64) {
    comma()
    Decimal.append(value, scale: 0, decimals: 0, to: &bytes)
    needsComma = true
  }

  private mutating func comma() {
    if needsComma { bytes.append(UInt8(ascii: ",")) }
  }

  private mutating func token(_ text: StaticString) {
    comma()
    text.withUTF8Buffer { bytes.append(contentsOf: $0) }
    needsComma = true
  }

  private mutating func quoted(_ text: String) {
    bytes.append(UInt8(ascii: "\""))
    let plain: Void? = text.utf8.withContiguousStorageIfAvailable { utf8 in
      if utf8.contains(where: Self.needsEscape) {
        for byte in utf8 { escape(byte) }
      } else {
        bytes.append(contentsOf: utf8)
      }
    }
    if plain == nil { for byte in text.utf8 { escape(byte) } }
    bytes.append(UInt8(ascii: "\""))
  }

  private static func needsEscape(_ byte: UInt8) -> Bool {
    byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\")
  }

  private mutating func escape(_ byte: UInt8) {
    switch byte {
    case UInt8(ascii: "\""), UInt8(ascii: "\\"):
      bytes.append(UInt8(ascii: "\\"))
      bytes.append(byte)
    case 0..<0x20:
      let digits = Array("0123456789abcdef".utf8)
      bytes.append(contentsOf: "\\u00".utf8)
      bytes.append(digits[Int(byte >> 4)])
      bytes.append(digits[Int(byte & 15)])
    default: bytes.append(byte)
    }
  }
}
