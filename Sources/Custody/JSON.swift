// JSON: builds JSON values, and reads required fields with errors that name them.
//
// Invariant: amounts are converted between text and integers without floating point.

import Support

/// Amounts in units of 10^-8.
enum Amount {
  static let scale = 8

  static func text(_ units: Int64) -> String { Decimal.text(units, scale: scale) }

  /// Parses an amount that is not negative.
  static func parse(_ text: some StringProtocol) -> Int64? {
    try? Decimal.parse(text.utf8, scale: scale)
  }
}

extension JSONValue {
  static func fields(_ fields: KeyValuePairs<String, JSONValue>) -> JSONValue {
    .object(fields.map { Field(name: $0.key, value: $0.value) })
  }

  static func int(_ value: Int64) -> JSONValue { .number(String(value)) }
  static func amount(_ units: Int64) -> JSONValue { .string(Amount.text(units)) }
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
  func int(at name: String) throws -> Int64 { try require(self[name]?.integer, name) }
  func list(at name: String) throws -> [JSONValue] { try require(self[name]?.elements, name) }
  func amount(at name: String) throws -> Int64 { try require(self[name]?.units, name) }
  func isTrue(_ name: String) -> Bool { self[name] == .bool(true) }

  func strings(at name: String) throws -> [String] {
    try list(at: name).map { try require($0.text, name) }
  }

  /// The amount in a number or a string, which may be negative.
  var units: Int64? {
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
