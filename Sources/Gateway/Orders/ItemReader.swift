// ItemReader: reads a parameter that holds a JSON array of flat objects, one object at a time.
//
// Each object becomes `Parameters`, so the parsers of single requests can read it. Its names and
// values refer to the array's text, so an object without escapes needs no allocation.
// Invariant: an object's names are known and unique.
// Not here: the meaning of the values (CommandBuilder+Batch).

import Support

/// A cursor over the objects in a JSON array.
struct ItemReader {
  private let known: [StaticString]
  private var json: JSONParser
  private var isFirst = true

  /// Starts to read `array`, whose objects may have the names in `known` (at most 64). Prepares
  /// `item` to receive them. Returns `nil` if the text does not start an array.
  init?(_ array: ArraySlice<UInt8>, known: [StaticString], into item: inout Parameters) {
    self.known = known
    item.text = Array(array)
    json = JSONParser(bytes: item.text)
    json.skipSpace()
    guard json.next == UInt8(ascii: "[") else { return nil }
  }

  /// Advances to the next element. Returns `false` at the end of the array.
  mutating func advance() throws(APIError) -> Bool {
    defer { isFirst = false }
    do {
      if try json.element(first: isFirst) { return true }
    } catch {
      throw .malformed(error)
    }
    json.skipSpace()
    guard json.next == nil else { throw .malformed(json.failure("trailing characters")) }
    return false
  }

  /// Replaces the parameters in `item` with the members of the current element.
  mutating func read(into item: inout Parameters) throws(APIError) {
    guard json.next == UInt8(ascii: "{") else {
      throw .malformed(json.failure("expected an object"))
    }
    item.pairs.removeAll(keepingCapacity: true)
    var seen: UInt64 = 0
    while let (name, value) = try member(first: seen == 0, &item.text) {
      guard let number = number(of: name, in: item.text) else {
        throw .unknownName(item.text[name])
      }
      guard seen & (1 << number) == 0 else { throw .repeatedName(known[number]) }
      seen |= 1 << number
      if let value { item.pairs.append(Parameters.Pair(name: name, value: value, in: item.text)) }
    }
  }

  /// Returns the positions in `text` of the next name and value, or `nil` at the end of the object.
  /// The value is `nil` for null, which counts as absent.
  private mutating func member(
    first: Bool, _ text: inout [UInt8]
  ) throws(APIError) -> (Range<Int>, Range<Int>?)? {
    do throws(JSONValue.Failure) {
      guard try json.member(first: first) else { return nil }
      let name = try string(&text)
      try json.colon()
      let start = json.offset
      switch json.next {
      case UInt8(ascii: "\""): return (name, try string(&text))
      case UInt8(ascii: "{"), UInt8(ascii: "["): throw json.failure("expected a string or a number")
      default:
        try json.skipValue(depth: 1)
        return (name, text[start] == UInt8(ascii: "n") ? nil : start..<json.offset)
      }
    } catch {
      throw .malformed(error)
    }
  }

  /// Returns the position of a string's contents in `text`. Appends them if they need decoding.
  private mutating func string(_ text: inout [UInt8]) throws(JSONValue.Failure) -> Range<Int> {
    if let plain = json.plainString() { return plain }
    let start = text.count
    try json.string(into: &text)
    return start..<text.count
  }

  private func number(of name: Range<Int>, in text: [UInt8]) -> Int? {
    let pair = Parameters.Pair(name: name, value: name, in: text)
    return known.firstIndex { pair.isNamed($0, in: text) }
  }
}

extension APIError {
  fileprivate static func malformed(_ failure: JSONValue.Failure) -> APIError {
    APIError(400, -1130, "Invalid JSON at byte \(failure.offset): \(failure.reason).")
  }

  fileprivate static func unknownName(_ name: ArraySlice<UInt8>) -> APIError {
    APIError(400, -1103, "Unknown parameter '\(String(decoding: name.prefix(40), as: UTF8.self))'.")
  }

  fileprivate static func repeatedName(_ name: StaticString) -> APIError {
    APIError(400, -1101, "Duplicate values for parameter '\(name)'.")
  }
}
