// OpenAPIDocument: generates the OpenAPI 3.0 (formerly Swagger) description of the REST API from
// the route table.
//
// Invariant: it lists exactly the routes in the table.
// Not here: parameter and response schemas (ParameterSchemas, ResponseSchemas).

import Gateway
import Support

/// Writes the OpenAPI document.
enum OpenAPIDocument {
  /// The document for the standard route table, generated once.
  static let standard = json(of: RouteTable.all)

  static func json(of table: [Route]) -> [UInt8] {
    var json = JSONWriter(capacity: 128 << 10)
    let routes = table.filter { $0.method != "*" }.sorted {
      ($0.path, $0.method) < ($1.path, $1.method)
    }
    json.object {
      $0.field("openapi", "3.0.3")
      $0.key("info")
      $0.object {
        $0.field("title", "Castle")
        $0.field("version", "v3")
        $0.field(
          "description",
          "The REST API of a spot exchange, compatible with Binance's. Send parameters in the query or, for POST, PUT and DELETE, in a form-encoded body. Any node can serve any request."
        )
      }
      $0.key("servers")
      $0.array { $0.object { $0.field("url", "/") } }
      $0.key("paths")
      $0.object { json in
        var start = routes.startIndex
        while start < routes.endIndex {
          let path = routes[start].path
          let end = routes[start...].firstIndex { $0.path != path } ?? routes.endIndex
          json.key(dynamic: path)
          json.object { for route in routes[start..<end] { write(route, into: &$0) } }
          start = end
        }
      }
      $0.key("components")
      $0.object { components(into: &$0) }
    }
    return json.bytes
  }

  // MARK: Operations

  private static func write(_ route: Route, into json: inout JSONWriter) {
    let operation = route.operation
    json.key(dynamic: route.method.lowercased())
    json.object { json in
      json.field("operationId", name(of: route))
      json.field("description", description(of: operation))
      json.field("x-weight", operation.weight)
      let isSigned = operation.security == .trade || operation.security == .userData
      json.key("security")
      json.array {
        if operation.security == .none { return }
        $0.object {
          for name in isSigned ? ["key", "signature"] : ["key"] {
            $0.key(dynamic: name)
            $0.array { _ in }
          }
        }
      }
      json.key("parameters")
      json.array { json in
        for name in operation.parameters { parameter(name, of: operation, into: &json) }
        if isSigned { for name in ["timestamp", "recvWindow"] { shared(name, into: &json) } }
      }
      json.key("responses")
      json.object { writeResponses(of: operation.endpoint, into: &$0) }
    }
  }

  /// Returns the `operationId`. It uses the method and path because routes can share an endpoint.
  private static func name(of route: Route) -> String {
    let words = route.path.split { !$0.isLetter && !$0.isNumber }
    return ([route.method.lowercased()] + words.map(String.init)).joined(separator: "_")
  }

  private static func description(of operation: Operation) -> String {
    if operation.endpoint.responseSchema == nil {
      return "A Binance endpoint that is not supported."
    }
    if operation.endpoint == .cancelReplace {
      return
        "Requires an API key with trade permission, and a signature. With cancelReplaceMode ALL_OR_NOTHING, "
        + "which Binance does not have, a rejected request leaves the old order unchanged. In the other "
        + "modes, error -2021 can mean that the old order is cancelled and the new one rejected."
    }
    if operation.endpoint == .batchOrders {
      return
        "Requires an API key with trade permission, and a signature. batchOrders and cancels are JSON "
        + "arrays of up to 20 objects, with the parameters of POST and DELETE /api/v3/order. Each order "
        + "needs a newClientOrderId. The cancels run first, and each item succeeds or fails alone."
    }
    return switch operation.security {
    case .none: "Requires no authentication."
    case .key: "Requires an API key."
    case .userData: "Requires an API key and a signature."
    case .trade: "Requires an API key with trade permission, and a signature."
    }
  }

  private static func parameter(
    _ name: ParameterName, of operation: Operation, into json: inout JSONWriter
  ) {
    let isNeeded = operation.endpoint.mandatory.contains { "\($0)" == "\(name)" }
    json.object {
      $0.field("name", "\(name)")
      $0.field("in", "query")
      if isNeeded { $0.field("required", true) }
      $0.key("schema")
      (ParameterSchemas.form("\(name)", of: operation.endpoint) ?? .text).write(into: &$0)
    }
  }

  private static func shared(_ name: String, into json: inout JSONWriter) {
    json.object { $0.field("$ref", "#/components/parameters/\(name)") }
  }

  private static func writeResponses(of endpoint: Endpoint, into json: inout JSONWriter) {
    if let responseSchema = endpoint.responseSchema {
      json.key("200")
      json.object {
        $0.field("description", "Success.")
        responseSchema.writeContent(into: &$0)
      }
    }
    for (status, name) in [("4XX", "Refused"), ("5XX", "Failed")] {
      json.key(dynamic: status)
      json.object { $0.field("$ref", "#/components/responses/\(name)") }
    }
  }

  // MARK: Components

  private static func components(into json: inout JSONWriter) {
    json.key("securitySchemes")
    json.object {
      $0.key("key")
      scheme("header", "X-MBX-APIKEY", "The API key.", into: &$0)
      $0.key("signature")
      scheme(
        "query", "signature",
        "The signature of the query and body as sent, excluding this parameter: HMAC-SHA256 in hexadecimal, or Ed25519 or RSA (PKCS#1 v1.5, SHA-256) in Base64.",
        into: &$0)
    }
    json.key("parameters")
    json.object {
      signing("timestamp", "The client's time, in milliseconds or microseconds.", true, into: &$0)
      signing(
        "recvWindow", "Validity after timestamp, in milliseconds. Default: 5000.", false,
        into: &$0)
    }
    json.key("responses")
    json.object {
      writeError("Refused", "The request was rejected.", into: &$0)
      writeError(
        "Failed", "The request failed. With code -1007, it may still have been executed.", into: &$0
      )
    }
    json.key("schemas")
    json.object { json in
      for (name, form) in SharedSchemas.all {
        json.key(dynamic: name)
        form.write(into: &json)
      }
    }
  }

  private static func scheme(
    _ location: String, _ name: String, _ text: String, into json: inout JSONWriter
  ) {
    json.object {
      $0.field("type", "apiKey")
      $0.field("in", location)
      $0.field("name", name)
      $0.field("description", text)
    }
  }

  private static func signing(
    _ name: StaticString, _ text: String, _ isNeeded: Bool, into json: inout JSONWriter
  ) {
    json.key(name)
    json.object {
      $0.field("name", "\(name)")
      $0.field("in", "query")
      $0.field("description", text)
      $0.field("required", isNeeded)
      $0.key("schema")
      JSONSchema.integer(from: 0).write(into: &$0)
    }
  }

  private static func writeError(
    _ name: StaticString, _ text: String, into json: inout JSONWriter
  ) {
    json.key(name)
    json.object {
      $0.field("description", text)
      JSONSchema.shared("Error").writeContent(into: &$0)
    }
  }
}
