// JSONParser+Scanning: moves through arrays and over values without building a `JSONValue`.
//
// Invariant: a skipped value is well-formed JSON, but its keys and UTF-8 are not checked.
// Not here: objects, strings and numbers (JSONValue).

extension JSONParser {
  /// Advances from an array's opening bracket, or from the end of a value, to the next element.
  /// Returns `false` at the end of the array.
  package mutating func element(first: Bool) throws(JSONValue.Failure) -> Bool {
    if first { offset += 1 }
    skipSpace()
    if next == UInt8(ascii: "]") {
      offset += 1
      return false
    }
    if !first {
      guard next == UInt8(ascii: ",") else { throw failure("expected `,` or `]`") }
      offset += 1
      skipSpace()
    }
    return true
  }

  /// Advances past one value that is nested at most `depth` levels deep.
  package mutating func skipValue(depth: Int) throws(JSONValue.Failure) {
    guard depth > 0 else { throw failure("nested too deeply") }
    var isFirst = true
    switch next {
    case UInt8(ascii: "{"):
      while try member(first: isFirst) {
        isFirst = false
        try skipString()
        try colon()
        try skipValue(depth: depth - 1)
      }
    case UInt8(ascii: "["):
      while try element(first: isFirst) {
        isFirst = false
        try skipValue(depth: depth - 1)
      }
    case UInt8(ascii: "\""): try skipString()
    case UInt8(ascii: "t"): try literal("true")
    case UInt8(ascii: "f"): try literal("false")
    case UInt8(ascii: "n"): try literal("null")
    default: _ = try number()
    }
  }

  /// Advances past a string that has no escapes, and returns the position of its contents. Returns
  /// `nil` and stays in place if the string has an escape or is malformed.
  package mutating func plainString() -> Range<Int>? {
    let start = offset + 1
    let end = bytes.withUnsafeBytes { Self.firstSpecial(in: $0, from: start) }
    guard end < bytes.count, bytes[end] == UInt8(ascii: "\"") else { return nil }
    offset = end + 1
    return start..<end
  }

  /// Returns the position of the first quote, backslash or control character, or else the end.
  static func firstSpecial(in text: UnsafeRawBufferPointer, from start: Int) -> Int {
    let ones: UInt64 = 0x0101_0101_0101_0101
    var position = start
    // Subtracting sets the high bit of each byte that is below the limit, and may set those of later bytes.
    while position + 8 <= text.count {
      let word = UInt64(littleEndian: text.loadUnaligned(fromByteOffset: position, as: UInt64.self))
      let (quotes, backslashes) = (word ^ (ones &* 0x22), word ^ (ones &* 0x5C))
      let below = (quotes &- ones) | (backslashes &- ones) | (word &- ones &* 0x20)
      let found = below & ~word & (ones &* 0x80)
      if found != 0 { return position + found.trailingZeroBitCount / 8 }
      position += 8
    }
    while position < text.count, text[position] >= 0x20, text[position] != 0x22,
      text[position] != 0x5C
    {
      position += 1
    }
    return position
  }

  private mutating func skipString() throws(JSONValue.Failure) {
    guard plainString() == nil else { return }
    var ignored: [UInt8] = []
    try string(into: &ignored)
  }
}
