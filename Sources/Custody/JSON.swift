// JSON: builds JSON values, and reads required fields with errors that name them.
//
// Invariants: amounts are converted between text and integers without floating point; the difference of two amounts, or
// of two integers, that are read here cannot overflow.

import Support

extension JSONValue {
  /// The limit of a height, a nonce or another count.
  static let countLimit: Int64 = 1 << 62

  static func fields(_ fields: KeyValuePairs<String, JSONValue>) -> JSONValue {
    .object(fields.map { Field(name: $0.key, value: $0.value) })
  }

  static func int(_ value: Int64) -> JSONValue { .number(String(value)) }
  static func amount(_ units: Units) -> JSONValue { .string(Amount.text(units)) }
  static func strings(_ texts: [String]) -> JSONValue { .array(texts.map { .string($0) }) }

  /// The value as compact JSON, which contains no line break.
  var encoded: [UInt8] {
    var writer = JSONWriter()
    write(to: &writer)
    return writer.bytes
  }

  private func write(to writer: inout JSONWriter) {
    switch self {
    case .null: writer.null()
    case .bool(let value): writer.bool(value)
    case .number(let text): writer.raw(Array(text.utf8))
    case .string(let text): writer.string(text)
    case .array(let values): writer.array { w in for value in values { value.write(to: &w) } }
    case .object(let fields):
      writer.object { w in
        for field in fields {
          w.key(dynamic: field.name)
          field.value.write(to: &w)
        }
      }
    }
  }

  func string(at name: String) throws -> String { try require(self[name]?.text, name) }
  func list(at name: String) throws -> [JSONValue] { try require(self[name]?.elements, name) }
  func amount(at name: String) throws -> Units { try require(self[name]?.units, name) }
  func signedAmount(at name: String) throws -> Units { try require(self[name]?.signedUnits, name) }
  func isTrue(_ name: String) -> Bool { self[name] == .bool(true) }

  func int(at name: String, in range: Range<Int64> = -countLimit..<countLimit) throws -> Int64 {
    let value = try require(self[name]?.integer, name)
    guard range.contains(value) else {
      throw CustodyError(
        "the JSON field '\(name)' is \(value); expected \(range.lowerBound) to \(range.upperBound - 1)"
      )
    }
    return value
  }

  /// Reads an integer of 32 bits that is not negative.
  func smallCount(at name: String) throws -> Int64 { try int(at: name, in: 0..<1 << 32) }

  func strings(at name: String) throws -> [String] {
    try list(at: name).map { try require($0.text, name) }
  }

  /// The amount in a number or a string, unless it is negative.
  var units: Units? { signedUnits.flatMap { $0 < 0 ? nil : $0 } }

  var signedUnits: Units? {
    switch self {
    case .number(let text), .string(let text):
      text.hasPrefix("-") ? Amount.parse(text.dropFirst()).map { -$0 } : Amount.parse(text)
    default: nil
    }
  }

  func require<Value>(_ value: Value?, _ name: String) throws -> Value {
    guard let value else { throw CustodyError("the JSON field '\(name)' is missing or invalid") }
    return value
  }
}
