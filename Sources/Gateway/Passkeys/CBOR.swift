// CBOR: decodes the subset of RFC 8949 that authenticators send.
//
// Invariants: decoding never traps, and its time and memory are linear in the input. Indefinite lengths, tags and
// duplicate keys are rejected, because CTAP 2 forbids them.
// Not here: the meaning of the values (AuthenticatorData).

import Support
import Wire

/// A decoded CBOR value.
indirect enum CBOR: Hashable, Sendable {
  case integer(Int64)
  case bytes([UInt8])
  case text(String)
  case array([CBOR])
  case map([CBOR: CBOR])
  /// A boolean, null or floating-point value. WebAuthn uses them only in extensions, which are ignored.
  case simple

  static let depthMax = 8

  /// Decodes input that holds exactly one value.
  init(_ input: [UInt8]) throws(WireError) {
    var reader = ByteReader(input)
    try self.init(reading: &reader)
    try reader.finish()
  }

  /// Decodes the next value.
  init(reading r: inout ByteReader, depth: Int = depthMax) throws(WireError) {
    guard depth > 0 else { throw .invalid("CBOR nesting") }
    let first = try r.u8()
    let argument = try Self.argument(first & 0x1F, &r)
    switch first >> 5 {
    case 0, 1:
      guard let value = Int64(exactly: argument) else { throw .invalid("CBOR integer") }
      self = .integer(first >> 5 == 0 ? value : -1 - value)
    case 2: self = .bytes(try r.raw(Self.length(argument, r.left)))
    case 3:
      let bytes = try r.raw(Self.length(argument, r.left))
      guard let text = String(validating: bytes, as: UTF8.self) else { throw .invalid("CBOR text") }
      self = .text(text.boundingMarks())
    case 4:
      var items: [CBOR] = []
      for _ in 0..<(try Self.length(argument, r.left)) {
        items.append(try CBOR(reading: &r, depth: depth - 1))
      }
      self = .array(items)
    case 5:
      var pairs: [CBOR: CBOR] = [:]
      for _ in 0..<(try Self.length(argument, r.left)) {
        let key = try CBOR(reading: &r, depth: 1)
        guard pairs.updateValue(try CBOR(reading: &r, depth: depth - 1), forKey: key) == nil else {
          throw .invalid("CBOR map key")
        }
      }
      self = .map(pairs)
    case 7: self = .simple
    default: throw .invalid("CBOR tag")
    }
  }

  /// Reads the number that the low five bits of an item's first byte hold or announce.
  private static func argument(_ bits: UInt8, _ r: inout ByteReader) throws(WireError) -> UInt64 {
    if bits < 24 { return UInt64(bits) }
    guard bits < 28 else { throw .invalid("CBOR length") }
    return try r.raw(1 << Int(bits - 24)).reduce(0) { $0 << 8 | UInt64($1) }
  }

  /// Every element takes at least one byte, so no length can exceed the remaining input.
  private static func length(_ argument: UInt64, _ left: Int) throws(WireError) -> Int {
    guard argument <= UInt64(left) else { throw .invalid("CBOR length") }
    return Int(argument)
  }

  subscript(key: CBOR) -> CBOR? { if case .map(let pairs) = self { pairs[key] } else { nil } }

  var bytes: [UInt8]? { if case .bytes(let bytes) = self { bytes } else { nil } }
}
