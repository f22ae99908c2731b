// CustomerFields: reads the JSON body of a request from the web page.
//
// Invariant: unread fields are rejected, so a misspelt name is never silently ignored.
// Not here: each request's fields (the routes).

import Gateway
import Support

/// Reads the fields of one JSON object. Errors name the offending field.
struct CustomerFields {
  private var unread: UnreadFields

  /// Parses a body and passes it to `read`. An empty body counts as an empty object.
  static func read<Result>(
    _ body: [UInt8], _ read: (inout CustomerFields) throws(UserError) -> Result
  ) throws(UserError) -> Result {
    var fields = try CustomerFields(body)
    let result = try read(&fields)
    if let unknown = fields.unread.firstName {
      throw .input(.unknown(String(unknown.prefix(40))))
    }
    return result
  }

  private init(_ body: [UInt8]) throws(UserError) {
    guard let value = body.isEmpty ? .object([]) : try? JSONValue.parse(body, depthMax: 4),
      let unread = UnreadFields(value)
    else { throw .input(.body) }
    self.unread = unread
  }

  /// Returns the field's value, or `nil` if it is absent or null.
  mutating func value(_ name: String) -> JSONValue? { unread.take(name) }

  /// Reads a string. Numbers are accepted too, because clients may send codes as numbers.
  mutating func optionalText(_ name: String) throws(UserError) -> String? {
    switch value(name) {
    case nil: return nil
    case .string(let text): return text
    case .number(let digits): return digits
    default: throw .input(.notText(name))
    }
  }

  mutating func text(_ name: String) throws(UserError) -> String {
    guard let text = try optionalText(name) else { throw .input(.missing(name)) }
    return text
  }

  /// Reads a second-factor code. An empty code counts as absent.
  mutating func code() throws(UserError) -> LoginCode? {
    guard let text = try optionalText("code"), !text.isEmpty else { return nil }
    guard let code = LoginCode(text) else { throw .input(.code) }
    return code
  }

  mutating func integer(
    _ name: String, in range: ClosedRange<Int64>
  ) throws(UserError) -> Int64? {
    guard let value = value(name) else { return nil }
    guard let integer = value.integer, range.contains(integer) else {
      throw .input(.notNumber(name, range))
    }
    return integer
  }

  mutating func texts(_ name: String) throws(UserError) -> [String]? {
    guard let value = value(name) else { return nil }
    let texts = value.elements?.compactMap(\.text)
    guard let texts, texts.count == value.elements?.count else {
      throw .input(.notTexts(name))
    }
    return texts
  }
}
