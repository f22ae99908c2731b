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
    for end in start..<bytes.count {
      let byte = bytes[end]
      if byte == UInt8(ascii: "\"") {
        offset = end + 1
        return start..<end
      }
      if byte == UInt8(ascii: "\\") || byte < 0x20 { break }
    }
    return nil
  }

  private mutating func skipString() throws(JSONValue.Failure) {
    guard plainString() == nil else { return }
    var ignored: [UInt8] = []
    try string(into: &ignored)
  }
}
