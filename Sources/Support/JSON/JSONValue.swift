// JSONValue: a strict, bounded JSON parser (RFC 8259) that keeps the literal text of numbers.
//
// Invariants: depth and size are bounded; duplicate keys, lone surrogates and trailing bytes are
// rejected.
// Not here: writing JSON (JSONWriter), message schemas.

import Wire

/// A parsed JSON value. Numbers stay text, because signatures cover the literal characters.
public indirect enum JSONValue: Hashable, Sendable {
  case null
  case bool(Bool)
  case number(String)
  case string(String)
  case array([JSONValue])
  case object([Field])

  /// One member of an object, in the order of the text.
  public struct Field: Hashable, Sendable {
    public var name: String
    public var value: JSONValue

    public init(name: String, value: JSONValue) {
      self.name = name
      self.value = value
    }
  }

  /// A parse error.
  public struct Failure: Error, Equatable, Sendable {
    /// The byte offset of the error.
    public var offset: Int
    public var reason: String
  }

  /// The member called `name` of an object, or `nil`.
  public subscript(name: String) -> JSONValue? {
    guard case .object(let fields) = self else { return nil }
    return fields.first { $0.name == name }?.value
  }

  /// The text of a string, or `nil`.
  public var text: String? {
    guard case .string(let value) = self else { return nil }
    return value
  }

  /// The integer value of a number or a string of digits, or `nil`.
  public var integer: Int64? {
    switch self {
    case .number(let text), .string(let text): return Int64(text)
    default: return nil
    }
  }

  /// The elements of an array, or `nil`.
  public var elements: [JSONValue]? {
    guard case .array(let values) = self else { return nil }
    return values
  }

  /// Parses exactly one JSON value.
  ///
  /// - Parameter keysMax: the limit for one object. Only its first 256 keys are checked for duplicates.
  /// - Complexity: O(n)
  public static func parse(
    _ bytes: [UInt8], depthMax: Int = 16, bytesMax: Int = 1 << 20, keysMax: Int = 256
  ) throws(Failure) -> JSONValue {
    guard bytes.count <= bytesMax else { throw Failure(offset: bytesMax, reason: "too long") }
    var parser = JSONParser(bytes: bytes)
    parser.keysMax = keysMax
    parser.skipSpace()
    let value = try parser.value(depth: depthMax)
    parser.skipSpace()
    guard parser.offset == bytes.count else { throw parser.failure("trailing characters") }
    return value
  }
}

/// A cursor over JSON text, for callers that parse a message into their own representation.
@usableFromInline
package struct JSONParser {
  @usableFromInline package let bytes: [UInt8]
  @usableFromInline package var offset = 0
  fileprivate var keysMax = 256

  package init(bytes: [UInt8]) { self.bytes = bytes }

  @inlinable
  package var next: UInt8? { offset < bytes.count ? bytes[offset] : nil }

  @usableFromInline
  package func failure(_ reason: String) -> JSONValue.Failure {
    .init(offset: offset, reason: reason)
  }

  @inlinable @inline(__always)
  package mutating func skipSpace() {
    while let byte = next, byte <= 0x20,
      byte == 0x20 || byte == 0x09 || byte == 0x0A || byte == 0x0D
    {
      offset += 1
    }
  }

  package mutating func value(depth: Int) throws(JSONValue.Failure) -> JSONValue {
    guard depth > 0 else { throw failure("nested too deeply") }
    guard let byte = next else { throw failure("expected value") }
    switch byte {
    case UInt8(ascii: "{"): return try object(depth: depth)
    case UInt8(ascii: "["): return try array(depth: depth)
    case UInt8(ascii: "\""): return .string(try string())
    case UInt8(ascii: "t"):
      try literal("true")
      return .bool(true)
    case UInt8(ascii: "f"):
      try literal("false")
      return .bool(false)
    case UInt8(ascii: "n"):
      try literal("null")
      return .null
    default: return .number(String(decoding: bytes[try number()], as: UTF8.self))
    }
  }

  mutating func literal(_ text: StaticString) throws(JSONValue.Failure) {
    let matches = text.withUTF8Buffer { bytes[offset...].starts(with: $0) }
    guard matches else { throw failure("expected value") }
    offset += text.utf8CodeUnitCount
  }

  mutating func object(depth: Int) throws(JSONValue.Failure) -> JSONValue {
    var fields: [JSONValue.Field] = []
    // Each comparison normalises a name that is not ASCII, so a set replaces the search from the first such name.
    var names: Set<String>?
    while try member(first: fields.isEmpty) {
      let name = try string()
      if names == nil, name.utf8.contains(where: { $0 >= 0x80 }) { names = Set(fields.map(\.name)) }
      guard
        fields.count >= 256
          || names?.insert(name).inserted ?? !fields.contains(where: { $0.name == name })
      else {
        throw failure("duplicate key")
      }
      guard fields.count < keysMax else { throw failure("too many keys") }
      try colon()
      fields.append(.init(name: name, value: try value(depth: depth - 1)))
    }
    return .object(fields)
  }

  /// Advances from an object's opening brace, or from the end of a value, to the next member's name.
  /// Returns `false` at the end of the object.
  @inlinable @inline(__always)
  package mutating func member(first: Bool) throws(JSONValue.Failure) -> Bool {
    if first { offset += 1 }
    skipSpace()
    if next == UInt8(ascii: "}") {
      offset += 1
      return false
    }
    if !first {
      guard next == UInt8(ascii: ",") else { throw failure("expected `,` or `}`") }
      offset += 1
      skipSpace()
    }
    guard next == UInt8(ascii: "\"") else { throw failure("key must be a string") }
    return true
  }

  /// Skips the colon between a member's name and its value.
  @inlinable @inline(__always)
  package mutating func colon() throws(JSONValue.Failure) {
    skipSpace()
    guard next == UInt8(ascii: ":") else { throw failure("expected `:`") }
    offset += 1
    skipSpace()
  }

  mutating func array(depth: Int) throws(JSONValue.Failure) -> JSONValue {
    var values: [JSONValue] = []
    offset += 1
    skipSpace()
    if next == UInt8(ascii: "]") {
      offset += 1
      return .array([])
    }
    while true {
      skipSpace()
      values.append(try value(depth: depth - 1))
      skipSpace()
      if next == UInt8(ascii: ",") {
        offset += 1
      } else if next == UInt8(ascii: "]") {
        offset += 1
        return .array(values)
      } else {
        throw failure("expected `,` or `]`")
      }
    }
  }

  /// Advances past a number, and returns its position.
  mutating func number() throws(JSONValue.Failure) -> Range<Int> {
    let start = offset
    func digit(_ byte: UInt8?) -> Bool { byte.map { $0 >= 0x30 && $0 <= 0x39 } ?? false }
    if next == UInt8(ascii: "-") { offset += 1 }
    guard digit(next) else { throw failure("expected value") }
    if next == UInt8(ascii: "0") {
      offset += 1
    } else {
      while digit(next) { offset += 1 }
    }
    if next == UInt8(ascii: ".") {
      offset += 1
      guard digit(next) else { throw failure("invalid number") }
      while digit(next) { offset += 1 }
    }
    if next == UInt8(ascii: "e") || next == UInt8(ascii: "E") {
      offset += 1
      if next == UInt8(ascii: "+") || next == UInt8(ascii: "-") { offset += 1 }
      guard digit(next) else { throw failure("invalid number") }
      while digit(next) { offset += 1 }
    }
    return start..<offset
  }

  package mutating func string() throws(JSONValue.Failure) -> String {
    let valid: String?
    if let plain = plainString() {
      valid = bytes[plain].withUnsafeBufferPointer { String(validUTF8: $0) }
    } else {
      var text: [UInt8] = []
      try string(into: &text)
      valid = text.withUnsafeBufferPointer { String(validUTF8: $0) }
    }
    guard let valid else { throw failure("invalid UTF-8") }
    return valid.boundingMarks()
  }

  /// Appends a string's decoded bytes. The caller must validate them as UTF-8.
  @usableFromInline
  package mutating func string(into text: inout [UInt8]) throws(JSONValue.Failure) {
    offset += 1
    while true {
      let end =
        bytes[offset...].firstIndex {
          $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "\\") || $0 < 0x20
        } ?? bytes.count
      text.append(contentsOf: bytes[offset..<end])
      offset = end
      switch next {
      case UInt8(ascii: "\""):
        offset += 1
        return
      case UInt8(ascii: "\\"): try escape(into: &text)
      case nil: throw failure("unterminated string")
      default: throw failure("control character in string")
      }
    }
  }

  mutating func escape(into text: inout [UInt8]) throws(JSONValue.Failure) {
    offset += 1
    guard let byte = next else { throw failure("unterminated string") }
    offset += 1
    switch byte {
    case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): text.append(byte)
    case UInt8(ascii: "b"): text.append(0x08)
    case UInt8(ascii: "f"): text.append(0x0C)
    case UInt8(ascii: "n"): text.append(0x0A)
    case UInt8(ascii: "r"): text.append(0x0D)
    case UInt8(ascii: "t"): text.append(0x09)
    case UInt8(ascii: "u"):
      var code = UInt32(try hex4())
      if (0xD800..<0xDC00).contains(code) {
        guard next == UInt8(ascii: "\\") else { throw failure("lone surrogate") }
        offset += 1
        guard next == UInt8(ascii: "u") else { throw failure("lone surrogate") }
        offset += 1
        let low = UInt32(try hex4())
        guard (0xDC00..<0xE000).contains(low) else { throw failure("lone surrogate") }
        code = 0x10000 + (code - 0xD800) << 10 + (low - 0xDC00)
      }
      guard let scalar = Unicode.Scalar(code) else { throw failure("lone surrogate") }
      text.append(contentsOf: String(Character(scalar)).utf8)
    default: throw failure("invalid escape")
    }
  }

  mutating func hex4() throws(JSONValue.Failure) -> UInt16 {
    guard offset + 4 <= bytes.count,
      bytes[offset..<offset + 4].allSatisfy({ Character(Unicode.Scalar($0)).isHexDigit }),
      let value = UInt16(String(decoding: bytes[offset..<offset + 4], as: UTF8.self), radix: 16)
    else { throw failure("invalid escape") }
    offset += 4
    return value
  }
}
