// Packer+JSON: writes JSON values into space that the caller has reserved.
//
// A frequent message reserves its space once, and writes its keys and punctuation as literals.
// Not here: commas and growing buffers (JSONWriter).

import Wire

extension Packer {
  /// Returns the space that `quoted` needs for a text of `count` bytes, if each of them has to be escaped.
  package static func quotedBytesMax(_ count: Int) -> Int { 6 * count + 2 }

  /// Appends a comma and the key of an object's next member.
  @inlinable @inline(__always)
  package mutating func key(_ name: StaticString) {
    let count = name.utf8CodeUnitCount
    block(atMost: count + 4) { memory in
      memory.storeBytes(of: (UInt8(ascii: ","), UInt8(ascii: "\"")), as: (UInt8, UInt8).self)
      (memory + 2).copyMemory(from: name.utf8Start, byteCount: count)
      (memory + 2 + count).storeBytes(
        of: (UInt8(ascii: "\""), UInt8(ascii: ":")), as: (UInt8, UInt8).self)
      return count + 4
    }
  }

  /// Appends a member other than an object's first.
  @inlinable @inline(__always)
  package mutating func field(_ name: StaticString, _ value: Int64) {
    key(name)
    number(value)
  }

  @inlinable @inline(__always)
  package mutating func field(_ name: StaticString, _ value: String) {
    key(name)
    quoted(value)
  }

  /// Appends a constant of the API, which needs no escapes.
  @inlinable @inline(__always)
  package mutating func field(_ name: StaticString, word: String) {
    key(name)
    quoted(word: word)
  }

  @usableFromInline mutating func quoted(word: String) {
    var word = word
    u8(UInt8(ascii: "\""))
    word.withUTF8 { raw(UnsafeRawBufferPointer($0)) }
    u8(UInt8(ascii: "\""))
  }

  @inlinable @inline(__always)
  package mutating func field(_ name: StaticString, _ value: Bool) {
    key(name)
    if value { literal("true") } else { literal("false") }
  }

  @inlinable @inline(__always)
  package mutating func field(_ name: StaticString, decimal units: Int64, scale: Int) {
    key(name)
    quoted(decimal: units, scale: scale, decimals: 8)
  }

  /// Appends a JSON string.
  @usableFromInline
  package mutating func quoted(_ text: String) {
    var text = text
    text.withUTF8 { quoted(utf8: UnsafeRawBufferPointer($0)) }
  }

  package mutating func quoted(utf8: UnsafeRawBufferPointer) {
    u8(UInt8(ascii: "\""))
    if utf8.hasByte(where: JSONParser.isSpecial) {
      for byte in utf8 { escape(byte) }
    } else {
      raw(utf8)
    }
    u8(UInt8(ascii: "\""))
  }

  /// Appends `units` of 10^-scale as a JSON string. Needs space for `Decimal.bytesMax(decimals:)` and two quotes.
  @usableFromInline
  package mutating func quoted(decimal units: Int64, scale: Int, decimals: Int) {
    u8(UInt8(ascii: "\""))
    Decimal.write(units, scale: scale, decimals: decimals, to: &self)
    u8(UInt8(ascii: "\""))
  }

  private mutating func escape(_ byte: UInt8) {
    guard byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") else {
      return u8(byte)
    }
    u8(UInt8(ascii: "\\"))
    guard byte < 0x20 else { return u8(byte) }
    for digit in ("u00" + Hex.encode(byte)).utf8 { u8(digit) }
  }
}
