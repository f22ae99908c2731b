// JSONText: formats JSON values as indented text or as table cells.

import Support

extension JSONValue {
  /// Returns indented JSON. Numbers keep their original text.
  func indented(_ depth: Int = 0) -> String {
    let inner = String(repeating: "  ", count: depth + 1)
    let outer = String(repeating: "  ", count: depth)
    switch self {
    case .array(let values) where !values.isEmpty:
      let parts = values.map { inner + $0.indented(depth + 1) }
      return "[\n\(parts.joined(separator: ",\n"))\n\(outer)]"
    case .object(let fields) where !fields.isEmpty:
      let parts = fields.map { field in
        "\(inner)\(Self.quoted(field.name)): \(field.value.indented(depth + 1))"
      }
      return "{\n\(parts.joined(separator: ",\n"))\n\(outer)}"
    case .array: return "[]"
    case .object: return "{}"
    case .null: return "null"
    case .bool(let flag): return flag ? "true" : "false"
    case .number(let text): return text
    case .string(let text): return Self.quoted(text)
    }
  }

  /// The value formatted for a table cell.
  var cell: String {
    switch self {
    case .null: "-"
    case .bool(let flag): flag ? "yes" : "no"
    case .number(let text): text
    case .string(let text): text.isEmpty ? "-" : text.escapingControls()
    case .array(let values): values.isEmpty ? "-" : values.map(\.cell).joined(separator: ",")
    case .object(let fields): fields.map { "\($0.name)=\($0.cell)" }.joined(separator: " ")
    }
  }

  /// Returns the field `name` formatted for a table cell, or `-` if it is missing.
  func cell(_ name: String) -> String { self[name]?.cell ?? "-" }

  private static func quoted(_ text: String) -> String {
    var writer = JSONWriter()
    writer.string(text)
    return String(decoding: writer.bytes, as: UTF8.self).escapingControls()
  }
}

extension JSONValue.Field {
  init(_ name: String, _ value: JSONValue) { self.init(name: name, value: value) }

  /// The value formatted for a table cell, with the times of a market's schedule made readable.
  var cell: String {
    switch (name, value.integer) {
    case ("startTime", let time?), ("endTime", let time?), ("delistsAt", let time?):
      CivilTime.text(time) + " UTC"
    case ("remainingTime", let time?): "\(time / 1_000_000)s"
    default: value.cell
    }
  }
}

extension JSONValue {
  /// Formats a field that holds microseconds since 1970 as a UTC time.
  func time(_ name: String) -> String {
    self[name]?.integer.map { $0 == 0 ? "-" : CivilTime.text($0) + " UTC" } ?? "-"
  }
}
