// OpenAPITests: the OpenAPI description fully covers exactly the routes in the REST route table.
//
// Not here: validating real responses against it (Tests/Cluster/test_openapi.py).

import Support
import Testing

@testable import BinanceAPI
@testable import Gateway

@Suite struct OpenAPITests {
  private let document: JSONValue
  private let routes = RouteTable.all.filter { $0.method != "*" }

  init() throws { document = try JSONValue.parse(OpenAPIDocument.standard) }

  private func names(_ value: JSONValue?) -> [String] {
    guard case .object(let fields) = value else { return [] }
    return fields.map(\.name)
  }

  /// Returns all references nested in `value`.
  private func references(_ value: JSONValue) -> Set<String> {
    switch value {
    case .array(let elements): elements.reduce([]) { $0.union(references($1)) }
    case .object(let fields):
      fields.reduce([]) { found, field in
        found.union(
          field.name == "$ref" ? [field.value.text ?? ""] : references(field.value))
      }
    default: []
    }
  }

  @Test func `lists exactly the routes of the table`() {
    let paths = document["paths"]
    let listed = names(paths).flatMap { path in
      names(paths?[path]).map { "\($0.uppercased()) \(path)" }
    }
    #expect(listed.sorted() == routes.map { "\($0.method) \($0.path)" }.sorted())
  }

  @Test func `an operation has its route's parameters and security scheme`() throws {
    for route in routes {
      let operation = document["paths"]?[route.path]?[route.method.lowercased()]
      let parameters = try #require(operation?["parameters"]?.elements)
      let own = parameters.compactMap { $0["name"]?.text }
      #expect(own == route.operation.parameters.map { "\($0)" })
      let isSigned = [.trade, .userData].contains(route.operation.security)
      #expect(parameters.count == own.count + (isSigned ? 2 : 0), "\(route.path)")
      let schemes = operation?["security"]?.elements?.first
      #expect(schemes?["signature"] != nil || !isSigned, "\(route.path)")
      #expect((schemes?["key"] == nil) == (route.operation.security == .none), "\(route.path)")
      let needed = parameters.filter { $0["required"] == .bool(true) }.compactMap {
        $0["name"]?.text
      }
      #expect(Set(needed) == Set(route.operation.endpoint.mandatory.map { "\($0)" }))
    }
  }

  @Test func `every parameter and every served response has a schema`() {
    for route in routes {
      let endpoint = route.operation.endpoint
      for name in route.operation.parameters {
        #expect(
          ParameterSchemas.form("\(name)", of: endpoint) != nil, "ParameterSchemas lacks \(name)")
      }
      let isServed = endpoint != .unsupported && endpoint != .retired
      #expect((endpoint.responseSchema != nil) == isServed, "ResponseSchemas and \(endpoint)")
    }
  }

  @Test func `every reference resolves`() {
    let targets = references(document)
    #expect(targets.count > 20)
    for target in targets {
      let found = target.split(separator: "/").dropFirst().reduce(document as JSONValue?) {
        $0?[String($1)]
      }
      #expect(found != nil, "\(target)")
    }
  }
}
