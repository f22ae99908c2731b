// JSONParser+Scanning: moves through arrays and over values without building a `JSONValue`.
//
// Invariant: a skipped value is well-formed JSON, but its keys and UTF-8 are not checked.
// Not here: objects, strings and numbers (JSONValue).

import Wire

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
  @inlinable @inline(__always)
  package mutating func plainString() -> Range<Int>? {
    let start = offset + 1
    let end = bytes.withUnsafeBytes {
      $0.position(from: min(start, $0.count), where: Self.isSpecial)
    }
    guard end < bytes.count, bytes[end] == UInt8(ascii: "\"") else { return nil }
    offset = end + 1
    return start..<end
  }

  /// Advances past a string, and returns the position of its contents in `text`, which starts with the parser's bytes.
  /// Appends them if they need decoding. The caller must validate them as UTF-8.
  @inlinable @inline(__always)
  package mutating func string(in text: inout [UInt8]) throws(JSONValue.Failure) -> Range<Int> {
    if let plain = plainString() { return plain }
    let start = text.count
    try string(into: &text)
    return start..<text.count
  }

  /// Tests for quotes, backslashes and control characters.
  @inlinable @inline(__always) static func isSpecial(_ word: ByteWord) -> UInt64 {
    // Flipping this bit moves the quote directly above the control characters.
    word.flipping(0x02).below(0x21) | word.equal(ascii: "\\")
  }

  private mutating func skipString() throws(JSONValue.Failure) {
    guard plainString() == nil else { return }
    var ignored: [UInt8] = []
    try string(into: &ignored)
  }
}
