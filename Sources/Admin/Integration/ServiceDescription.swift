// ServiceDescription: serves the OpenAPI 3.0 description of the routes that services call.
//
// Invariant: an operation's tags are the service roles that the route table admits.
// Not here: the operations (ServiceOperation), the trading API's description (BinanceAPI).

import Gateway
import Schema
import Support

/// The route for the OpenAPI document.
struct ServiceDescription: AdminHandlers {
  let context: AdminContext

  func show() -> Action { .respond(Self.document) }

  private static let document = Response.json(capacity: 64 << 10) { w in
    w.object { w in
      w.field("openapi", "3.0.3")
      w.object("info") { w in
        w.field("title", "Castle service API")
        w.field("version", "v1")
        w.field(
          "description",
          "The admin routes as connectors, identity services and reporting services see them. "
            + "Every request can be repeated on any node. Later releases may add fields and event types."
        )
      }
      w.key("security")
      w.array { w in
        w.object { w in
          w.key("token")
          w.array { _ in }
        }
      }
      w.object("paths") { w in
        for (path, operations) in Dictionary(grouping: ServiceOperation.all, by: \.path).sorted(
          by: { $0.key < $1.key })
        {
          w.object(AdminAPI.prefix + path) { w in
            for operation in operations {
              w.object(operation.method.lowercased()) { operation.write(to: &$0) }
            }
          }
        }
      }
      w.object("components", writeComponents)
    }
  }

  private static func writeComponents(to w: inout JSONWriter) {
    w.object("securitySchemes") { w in
      w.object("token") { w in
        w.field("type", "http")
        w.field("scheme", "bearer")
        w.field("description", "A token from 'exctl service create'.")
      }
    }
    let schemas: [(String, JSONSchema)] = [
      ("Error", .object(["error": .text, "code?": .text, "oldest?": .text])),
      ("Event", .either(EventType.allCases.map { .shared($0.rawValue) })),
    ]
    w.object("schemas") { w in
      for (name, schema) in schemas + EventType.allCases.map({ ($0.rawValue, $0.schema) }) {
        w.key(dynamic: name)
        schema.write(into: &w)
      }
    }
  }
}

extension ServiceOperation {
  /// The names of the service roles that may call the route.
  var roles: [String] {
    let privileges =
      AdminRoute.all.first { ($0.method, $0.path) == (method, path) }?.privileges ?? []
    return Roles.names.filter { role, _ in
      Roles.services.contains(role) && privileges.contains { $0.permit.roles.contains(role) }
    }.map(\.1)
  }

  fileprivate func write(to w: inout JSONWriter) {
    w.field(
      "operationId", "\(method) \(path)".lowercased().split { !$0.isLetter }.joined(separator: "_"))
    w.field("summary", summary)
    w.key("tags")
    w.array { w in for role in roles { w.string(role) } }
    w.key("parameters")
    w.array { w in
      for part in path.split(separator: "/") where part.hasPrefix("{") {
        Self.write(
          String(part.dropFirst().dropLast()), .described("The id", .integer(from: 1)), in: "path",
          to: &w)
      }
      for (name, schema) in input where method == "GET" {
        Self.write(name, schema, in: "query", to: &w)
      }
    }
    if method == "POST" {
      w.object("requestBody") { w in
        w.field("required", true)
        JSONSchema.object(input).writeContent(into: &w)
      }
    }
    let responses = [
      ("200", "Success.", response), ("4XX", "The request was rejected.", .shared("Error")),
      (
        "5XX", "Repeat the request on another node. After 504, it may have been executed.",
        .shared("Error")
      ),
    ]
    w.object("responses") { w in
      for (status, text, schema) in responses {
        w.object(status) { w in
          w.field("description", text)
          schema.writeContent(
            as: status == "200" && path == "events" ? EventHandlers.mediaType : nil, into: &w)
        }
      }
    }
  }

  private static func write(
    _ name: String, _ schema: JSONSchema, in location: String, to w: inout JSONWriter
  ) {
    w.object { w in
      w.field("name", name)
      w.field("in", location)
      w.field("required", location == "path")
      w.key("schema")
      schema.write(into: &w)
    }
  }
}

extension JSONWriter {
  fileprivate mutating func object(_ name: String, _ fields: (inout JSONWriter) -> Void) {
    key(dynamic: name)
    object(fields)
  }
}
