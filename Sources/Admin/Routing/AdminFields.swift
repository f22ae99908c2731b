// AdminFields: reads and validates the fields of a JSON object in an admin request.
//
// Invariant: an unread field is an error, so a misspelt name is never silently ignored.
// Not here: each request's fields (the handlers), their meaning (Engine).

import Gateway
import Support

/// An admin API error: an HTTP status and a one-sentence message.
struct AdminFailure: Error, Equatable {
  let status: Int
  let message: String
  /// A machine-readable error code, if there is one.
  let code: String?

  init(_ status: Int, _ message: String, code: String? = nil) {
    self.status = status
    self.message = message
    self.code = code
  }
}

/// The unread fields of a JSON object. Errors name the offending field.
struct AdminFields {
  private let prefix: String
  private var unread: UnreadFields

  /// `prefix` prefixes field names in errors, as in `symbols[0].`. It is empty at the top level.
  init(_ value: JSONValue, prefix: String = "") throws(AdminFailure) {
    guard let unread = UnreadFields(value) else {
      let name = prefix.isEmpty ? "the body" : String(prefix.dropLast())
      throw AdminFailure(400, "\(name) must be a JSON object")
    }
    self.prefix = prefix
    self.unread = unread
  }

  /// Parses a JSON object.
  init(parsing bytes: [UInt8]) throws(AdminFailure) {
    let value: JSONValue
    do throws(JSONValue.Failure) {
      value = try JSONValue.parse(bytes, bytesMax: 65_536)
    } catch {
      throw AdminFailure(400, "not JSON: \(error.reason) at byte \(error.offset)")
    }
    try self.init(value)
  }

  /// Throws if any field has not been read.
  func finish() throws(AdminFailure) {
    guard let unknown = unread.firstName else { return }
    throw AdminFailure(400, "unknown field \(label(unknown))")
  }

  // MARK: Fields

  func isNull(_ name: String) -> Bool { unread.isNull(name) }

  /// Consumes a field. Returns `nil` if it is absent or null.
  mutating func value(_ name: String) -> JSONValue? { unread.take(name) }

  mutating func optionalText(_ name: String) throws(AdminFailure) -> String? {
    guard let value = value(name) else { return nil }
    guard let text = value.text else { throw invalid(name, "must be a string") }
    return text
  }

  mutating func text(_ name: String) throws(AdminFailure) -> String {
    guard let text = try optionalText(name) else { throw missing(name) }
    return text
  }

  mutating func optionalInteger(
    _ name: String, in range: ClosedRange<Int64>
  ) throws(AdminFailure) -> Int64? {
    guard let value = value(name) else { return nil }
    guard let integer = value.integer, range.contains(integer) else {
      let shown = if case .number(let literal) = value { literal } else { value.text }
      throw invalid(
        name,
        "must be an integer from \(range.lowerBound) to \(range.upperBound)"
          + (shown.map { ", not '\($0.prefix(40))'" } ?? ""))
    }
    return integer
  }

  mutating func integer(_ name: String, in range: ClosedRange<Int64>) throws(AdminFailure) -> Int64
  {
    guard let integer = try optionalInteger(name, in: range) else { throw missing(name) }
    return integer
  }

  mutating func optionalFlag(_ name: String) throws(AdminFailure) -> Bool? {
    guard let value = value(name) else { return nil }
    guard case .bool(let flag) = value else { throw invalid(name, "must be true or false") }
    return flag
  }

  mutating func flag(_ name: String) throws(AdminFailure) -> Bool {
    guard let flag = try optionalFlag(name) else { throw missing(name) }
    return flag
  }

  mutating func optionalElements(_ name: String) throws(AdminFailure) -> [JSONValue]? {
    guard let value = value(name) else { return nil }
    guard let elements = value.elements else { throw invalid(name, "must be an array") }
    return elements
  }

  /// Reads a decimal string or number as an amount of an asset, accepting common number formats.
  mutating func optionalAmount(_ name: String, in unit: AmountUnit) throws(AdminFailure) -> Int64? {
    let text: String
    switch value(name) {
    case nil: return nil
    case .string(let string): text = string
    case .number(let literal): text = literal
    default: throw invalid(name, "must be a decimal string")
    }
    do throws(PastedText.Failure) {
      return try PastedText.units(text, in: unit)
    } catch {
      switch error {
      case .ambiguous(let one, let other):
        throw invalid(name, "is ambiguous: write \(one) or \(other)")
      case .malformed: throw invalid(name, "is not a decimal number: \(text.prefix(40))")
      case .tooPrecise: throw invalid(name, "has more than \(unit.scale) decimals")
      case .overflow: throw invalid(name, "is too large")
      }
    }
  }

  mutating func amount(_ name: String, in unit: AmountUnit) throws(AdminFailure) -> Int64 {
    guard let amount = try optionalAmount(name, in: unit) else { throw missing(name) }
    return amount
  }

  /// Reads a rate or a factor as units of 10^-scale.
  mutating func optionalFraction(_ name: String, scale: Int) throws(AdminFailure) -> Int64? {
    try optionalAmount(name, in: AmountUnit(scale: scale))
  }

  mutating func fraction(_ name: String, scale: Int) throws(AdminFailure) -> Int64 {
    try amount(name, in: AmountUnit(scale: scale))
  }

  // MARK: Messages

  func invalid(_ name: String, _ reason: String) -> AdminFailure {
    AdminFailure(400, "\(label(name)) \(reason)")
  }

  func missing(_ name: String) -> AdminFailure { AdminFailure(400, "\(label(name)) is missing") }

  private func label(_ name: String) -> String { "\(prefix)\(name.prefix(64))" }
}
