// Record: declares a binary layout once, for both encoding and decoding.
//
// A layout is a function that passes each field to a `FieldCoder`, in stored order:
//
//     extension SetAssetLimit: Record {
//       static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
//         try Self(asset: c.field(v?.asset), orderMax: c.field(v?.orderMax))
//       }
//     }
//
// When encoding, `v` is the value and each call writes one field. When decoding, `v` is `nil` and
// each call reads one field. A field's type determines its width.
// Invariant: layouts are stored and replicated, so a change needs a new version. SchemaTests pins
// their bytes.
// Not here: the layouts of orders and replies, which are handwritten for speed.

import Wire

/// A value with a binary encoding. Structs conform through `Record`. Enums with associated values
/// conform directly, with a tag byte for each case.
protocol BinaryCodable {
  func encode(into w: inout ByteWriter)
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self
}

/// A struct whose encoding is a list of fields.
protocol Record: BinaryCodable {
  /// The layout version in which this value is written; 1 by default. The enclosing frame or tag
  /// stores it.
  var layoutVersion: UInt16 { get }

  /// Encodes `v`, or decodes a value if `v` is `nil`.
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self
}

extension Record {
  var layoutVersion: UInt16 { 1 }

  func encode(into w: inout ByteWriter) {
    FieldCoder.encode(into: &w, version: layoutVersion) { c throws(WireError) in
      try Self.layout(self, &c)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> Self { try decode(&r, version: 1) }

  static func decode(_ r: inout ByteReader, version: UInt16) throws(WireError) -> Self {
    try FieldCoder.decode(&r, version: version) { c throws(WireError) in try layout(nil, &c) }
  }
}

/// A struct that is stored as a row: its id is in the key, and its other fields follow a version
/// byte in the value.
protocol RowRecord {
  associatedtype RowID

  /// The fields that the row key holds.
  var rowID: RowID { get }
  /// The row version in which this value is written; 1 by default.
  var rowVersion: UInt8 { get }
  /// The highest row version that can be decoded; 1 by default.
  static var newestRowVersion: UInt8 { get }

  /// Encodes `v` without its id, or decodes a value if `v` is `nil`.
  static func rowLayout(_ v: Self?, id: RowID, _ c: inout FieldCoder) throws(WireError) -> Self
}

extension RowRecord {
  var rowVersion: UInt8 { 1 }
  static var newestRowVersion: UInt8 { 1 }

  /// The encoded row value.
  var rowValue: [UInt8] {
    var w = ByteWriter(capacity: 256)
    w.u8(rowVersion)
    FieldCoder.encode(into: &w, version: UInt16(rowVersion)) { c throws(WireError) in
      try Self.rowLayout(self, id: rowID, &c)
    }
    return w.bytes
  }

  /// Decodes a row value. Throws on an unknown version and on trailing bytes.
  static func decode(rowValue: [UInt8], id: RowID) throws(WireError) -> Self {
    var r = ByteReader(rowValue)
    let version = UInt16(try r.rowVersion(upTo: newestRowVersion))
    let value = try FieldCoder.decode(&r, version: version) { c throws(WireError) in
      try rowLayout(nil, id: id, &c)
    }
    try r.finish()
    return value
  }
}

// Helpers for rows that have a single layout version and do not store their id in the value.
extension EngineRows {
  /// Returns a row value: version 1, followed by the bytes that `body` writes.
  package static func value(_ body: (inout ByteWriter) -> Void) -> [UInt8] {
    var w = ByteWriter(capacity: 128)
    w.u8(1)
    body(&w)
    return w.bytes
  }

  static func value(of field: some BinaryCodable) -> [UInt8] { value { $0.write(field) } }

  /// Decodes the result of `value(of:)`. Throws on an unknown version and on trailing bytes.
  static func read<Value: BinaryCodable>(_ value: [UInt8]) throws(WireError) -> Value {
    var r = ByteReader(value)
    try r.rowVersion()
    let field: Value = try r.read()
    try r.finish()
    return field
  }
}
