// ServiceDescriptionTests: the description covers the services' routes, and the manual's event types are generated.
//
// `EVENTS_REWRITE=1` rewrites docs/reference/events.md.
// Not here: real responses and events (Tests/Cluster/test_services.py).

import Foundation
import Gateway
import Schema
import Testing

@testable import Admin

@Suite struct ServiceDescriptionTests {
  @Test func `a service may call each described route`() {
    for operation in ServiceOperation.all { #expect(!operation.roles.isEmpty, "\(operation.path)") }
  }

  @Test func `each route that exists for services is described`() {
    let own: [Privilege] = [.runConnector, .checkIdentity, .setLevel, .viewReports, .viewEvents]
    for route in AdminRoute.all where route.privileges?.contains(where: own.contains) == true {
      #expect(
        ServiceOperation.all.contains { ($0.method, $0.path) == (route.method, route.path) },
        "\(route.path)")
    }
  }

  @Test func `the manual's event types match the code`() throws {
    let page = URL(fileURLWithPath: #filePath + "/../../../../docs/reference/events.md")
      .standardized
    let text = try String(contentsOf: page, encoding: .utf8)
    var lines = [text.components(separatedBy: "\n## ")[0]]
    for type in EventType.allCases {
      lines += ["## \(type)", ""]
      let fields = rows(type.fields)
      if let first = EventType.allCases.first(where: { rows($0.fields) == fields }), first != type {
        lines += [
          type.summary, "", "It has the fields of [`\(first)`](#\(first.rawValue.lowercased())).",
          "",
        ]
      } else {
        lines +=
          [type.summary, "", "| Field | Type | Notes |", "| --- | --- | --- |"] + fields + [""]
      }
    }
    if ProcessInfo.processInfo.environment["EVENTS_REWRITE"] == "1" {
      try lines.joined(separator: "\n").write(to: page, atomically: true, encoding: .utf8)
    } else {
      #expect(text == lines.joined(separator: "\n"), "run this test with EVENTS_REWRITE=1")
    }
  }

  /// Returns the table rows of an object. Neighbouring fields of the same type share a row.
  private func rows(_ schema: JSONSchema) -> [String] {
    var rows: [(names: String, rest: String)] = []
    for (name, field) in fields(schema, prefix: "") {
      let note = if case .described(let text, _) = field { text } else { "" }
      let rest = "\(kind(field))\(name.hasSuffix("?") ? ", optional" : "") | \(note)"
      let earlier = rows.last?.rest == rest ? rows.removeLast().names + ", " : ""
      rows.append((earlier + "`\(name.filter { $0 != "?" })`", rest))
    }
    return rows.map { "| \($0.names) | \($0.rest) |" }
  }

  private func fields(_ schema: JSONSchema, prefix: String) -> [(String, JSONSchema)] {
    switch schema {
    case .object(let all):
      all.flatMap {
        [(prefix + $0.key, $0.value)] + fields($0.value, prefix: "\(prefix)\($0.key).")
      }
    case .all(let parts): parts.flatMap { fields($0, prefix: prefix) }
    case .list(let inner), .nullable(let inner), .described(_, let inner):
      fields(inner, prefix: prefix)
    default: []
    }
  }

  private func kind(_ schema: JSONSchema) -> String {
    switch schema {
    case .text, .pattern: "string"
    case .integer: "integer"
    case .decimal: "decimal"
    case .number: "number"
    case .flag: "boolean"
    case .choice(let values): values.map { "`\($0)`" }.joined(separator: ", ")
    case .list(let inner): "array of \(kind(inner))"
    case .nullable(let inner): "\(kind(inner)) or null"
    case .described(_, let inner): kind(inner)
    case .either(let all): all.map(kind).joined(separator: " or ")
    case .object, .map, .all, .shared: "object"
    }
  }
}
