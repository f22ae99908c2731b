// JSONSchema: the JSON Schema of a parameter or response field.
//
// Not here: the schemas of specific routes (BinanceAPI, Admin).

import Support

/// The subset of JSON Schema that the APIs need.
package indirect enum JSONSchema: Sendable {
  case text
  /// Text that matches a regular expression.
  case pattern(String)
  case integer(from: Int64 = .min)
  /// A decimal number sent as a string, to avoid floating-point rounding.
  case decimal
  case number
  case flag
  case choice([String])
  case list(JSONSchema)
  /// An object with named fields. A field whose name ends in `?` is optional.
  case object(KeyValuePairs<String, JSONSchema>)
  /// An object with arbitrary keys.
  case map(JSONSchema)
  case either([JSONSchema])
  case nullable(JSONSchema)
  /// A reference to a named schema of the document.
  case shared(String)
  /// A value that matches each of the schemas.
  case all([JSONSchema])
  case described(String, JSONSchema)

  package func write(into json: inout JSONWriter) {
    json.object { fields(into: &$0) }
  }

  /// Writes the `content` of an OpenAPI request or response. By default, bare text is CSV.
  package func writeContent(as type: String? = nil, into json: inout JSONWriter) {
    json.key("content")
    json.object {
      let usual = if case .text = self { "text/csv" } else { "application/json" }
      $0.key(dynamic: type ?? usual)
      $0.object {
        $0.key("schema")
        write(into: &$0)
      }
    }
  }

  private func fields(into json: inout JSONWriter) {
    switch self {
    case .text: json.field("type", "string")
    case .pattern(let pattern):
      json.field("type", "string")
      json.field("pattern", pattern)
    case .integer(let least):
      json.field("type", "integer")
      json.field("format", "int64")
      if least != .min { json.field("minimum", least) }
    case .decimal:
      json.field("type", "string")
      json.field("pattern", "^-?[0-9]{1,20}(\\.[0-9]{1,20})?$")
    case .number: json.field("type", "number")
    case .flag: json.field("type", "boolean")
    case .choice(let words):
      json.field("type", "string")
      json.key("enum")
      json.array { for word in words { $0.string(word) } }
    case .list(let element):
      json.field("type", "array")
      json.key("items")
      element.write(into: &json)
    case .object(let members): Self.write(members, into: &json)
    case .map(let value):
      json.field("type", "object")
      json.key("additionalProperties")
      value.write(into: &json)
    case .either(let forms):
      json.key("anyOf")
      json.array { for form in forms { form.write(into: &$0) } }
    case .all(let forms):
      json.key("allOf")
      json.array { for form in forms { form.write(into: &$0) } }
    case .described(let text, let form):
      json.field("description", text)
      form.fields(into: &json)
    case .nullable(let form):
      form.fields(into: &json)
      json.field("nullable", true)
    case .shared(let name): json.field("$ref", "#/components/schemas/\(name)")
    }
  }

  private static func write(
    _ members: KeyValuePairs<String, JSONSchema>, into json: inout JSONWriter
  ) {
    json.field("type", "object")
    let needed = members.map(\.key).filter { !$0.hasSuffix("?") }
    if !needed.isEmpty {
      json.key("required")
      json.array { for name in needed { $0.string(name) } }
    }
    json.key("properties")
    json.object { json in
      for (name, form) in members {
        json.key(dynamic: name.hasSuffix("?") ? String(name.dropLast()) : name)
        form.write(into: &json)
      }
    }
  }
}
