// FieldCoder: writes or reads the fields of a `Record`.
//
// Each method writes its argument and returns it, or reads a value if the argument is `nil`.
// Invariant: limits and checks apply only when decoding. Encoding writes an oversized value as it
// is, so that `CommandCodec.roundTrips` can reject it.
// Not here: how to declare a layout (Record), the encodings of integers and ids (Fields).

import Wire

/// The state of one encoding or decoding pass over a layout.
struct FieldCoder {
  /// The layout version that is being written or read.
  let version: UInt16
  private let isDecoding: Bool
  private var writer = ByteWriter(capacity: 0)
  private var reader = ByteReader([])

  /// Runs `layout` to append a value to `w`.
  static func encode<Value>(
    into w: inout ByteWriter, version: UInt16 = 1,
    _ layout: (inout FieldCoder) throws(WireError) -> Value
  ) {
    var coder = FieldCoder(version: version, isDecoding: false)
    swap(&coder.writer, &w)
    defer { swap(&coder.writer, &w) }
    do { _ = try layout(&coder) } catch { preconditionFailure("cannot encode a layout: \(error)") }
  }

  /// Runs `layout` to read a value from `r`.
  static func decode<Value>(
    _ r: inout ByteReader, version: UInt16 = 1,
    _ layout: (inout FieldCoder) throws(WireError) -> Value
  ) throws(WireError) -> Value {
    var coder = FieldCoder(version: version, isDecoding: true)
    swap(&coder.reader, &r)
    defer { swap(&coder.reader, &r) }
    return try layout(&coder)
  }

  /// Writes or reads an integer, Boolean, id or nested record.
  mutating func field<Value: BinaryCodable>(_ value: Value?) throws(WireError) -> Value {
    guard let value else { return try reader.read() }
    writer.write(value)
    return value
  }

  /// Writes or reads an enum, stored as its one-byte raw value. `name` appears in the error for an
  /// unknown value.
  mutating func tag<Tag: RawRepresentable<UInt8>>(
    _ value: Tag?, _ name: StaticString
  ) throws(WireError) -> Tag {
    guard let value else { return try reader.tag(name) }
    writer.u8(value.rawValue)
    return value
  }

  /// Writes or reads a UTF-8 string of at most `limit` bytes, with a 16-bit length.
  mutating func text(_ value: String?, limit: Int) throws(WireError) -> String {
    guard let value else { return try reader.text(limit: limit) }
    writer.text(clamping: value)
    return value
  }

  /// Writes or reads at most `limit` bytes, with a 16-bit length.
  mutating func bytes(_ value: [UInt8]?, limit: Int) throws(WireError) -> [UInt8] {
    guard let value else { return try reader.blob16(limit: limit) }
    writer.blob16(clamping: value)
    return value
  }

  /// Writes or reads up to `countMax` elements, with an 8-bit count.
  mutating func list<Element: BinaryCodable>(
    _ values: [Element]?, countMax: Int
  ) throws(WireError) -> [Element] {
    guard let values else { return try reader.list(countMax: countMax) }
    writer.list(values)
    return values
  }

  /// Writes or reads up to `countMax` strings of at most `limit` bytes each, with an 8-bit count.
  mutating func texts(_ values: [String]?, countMax: Int, limit: Int) throws(WireError) -> [String]
  {
    if let values {
      writer.u8(UInt8(clamping: values.count))
      for value in values { writer.text(clamping: value) }
      return values
    }
    var texts: [String] = []
    for _ in 0..<(try reader.count(limit: countMax)) { texts.append(try reader.text(limit: limit)) }
    return texts
  }

  /// Writes or reads up to seven Booleans in one byte, starting at the lowest bit. The unused bits
  /// must be zero.
  mutating func flags(_ values: Bool?...) throws(WireError) -> [Bool] {
    let written = values.reversed().reduce(0 as UInt8) { $0 << 1 | ($1 == true ? 1 : 0) }
    let byte = try field(isDecoding ? nil : written)
    try check(byte >> values.count == 0, "flags")
    return values.indices.map { byte >> $0 & 1 == 1 }
  }

  /// Rejects the input unless `condition` holds. `name` appears in the error.
  func check(_ condition: Bool, _ name: StaticString) throws(WireError) {
    if isDecoding && !condition { throw .invalid(name) }
  }
}
