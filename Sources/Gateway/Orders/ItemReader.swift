// ItemReader: reads a parameter that holds a JSON array of flat objects, one object at a time.
//
// Each object becomes `Parameters`, so the parsers of single requests can read it. Its names and
// values refer to the array's text.
// Invariant: an object's names are known and unique.
// Not here: the meaning of the values (CommandBuilder+Batch).

import Support
import Wire

/// A cursor over the objects in a JSON array.
struct ItemReader {
  private let known: ParameterSet
  private var json: JSONParser
  private var table: ParameterTable.Builder
  private var isFirst = true

  /// Starts to read `array`, whose objects may have the names in `known`, which must all have columns.
  /// Returns `nil` if the text does not start an array.
  init?(_ array: ArraySlice<UInt8>, known: ParameterSet) {
    precondition(known.others.isEmpty, "an item's names must have columns")
    self.known = known
    table = ParameterTable.Builder(text: Array(array))
    json = JSONParser(bytes: table.text)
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
    var seen: UInt32 = 0
    while let (range, value) = try member(first: seen == 0) {
      guard let column = table.text.withUnsafeBytes({ ParameterName.column(of: $0.part(range)) }),
        known.columns >> column & 1 != 0
      else {
        throw .unknownName(table.text[range])
      }
      guard seen >> column & 1 == 0 else { throw .repeatedName(ParameterName.columns[Int(column)]) }
      seen |= 1 << column
      if let value { table.set(column, value) }
    }
    item.table = table.take()
  }

  /// Returns the positions in the text of the next name and value, or `nil` at the end of the object.
  /// The value is `nil` for null, which counts as absent.
  private mutating func member(
    first: Bool
  ) throws(APIError) -> (Range<Int>, Range<Int>?)? {
    do throws(JSONValue.Failure) {
      guard try json.member(first: first) else { return nil }
      let name = try json.string(in: &table.text)
      try json.colon()
      let start = json.offset
      switch json.next {
      case UInt8(ascii: "\""): return (name, try json.string(in: &table.text))
      case UInt8(ascii: "{"), UInt8(ascii: "["): throw json.failure("expected a string or a number")
      default:
        try json.skipValue(depth: 1)
        return (name, table.text[start] == UInt8(ascii: "n") ? nil : start..<json.offset)
      }
    } catch {
      throw .malformed(error)
    }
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
