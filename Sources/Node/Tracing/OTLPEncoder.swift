// Encodes sampled writes as an OTLP `ExportTraceServiceRequest` in JSON.
//
// OTLP differs from protobuf's JSON mapping: ids are in hex, and enumerations must be numbers. See
// https://opentelemetry.io/docs/specs/otlp/#json-protobuf-encoding.
// Not here: sending (TraceThread).

import Admin
import Raft
import Schema
import Support
import Wire

/// Builds the body of an export request.
struct OTLPEncoder {
  private enum SpanKind: Int {
    case stage = 1
    case server = 2
  }

  private static let errorStatus = 2

  let node: NodeID
  /// The wall clock minus the monotonic clock, in microseconds.
  let clockOffset: Int64

  func encode(_ writes: some Sequence<WriteTrace>) -> [UInt8] {
    var json = JSONWriter()
    json.object { json in
      json.list("resourceSpans") { json in
        json.object { json in
          json.key("resource")
          json.object { json in
            json.list("attributes") { json in
              json.attribute("service.name", "castle")
              json.attribute("service.version", "\(ProductVersion.current)")
              json.attribute("service.instance.id", "\(node)")
            }
          }
          json.list("scopeSpans") { json in
            json.object { json in
              json.key("scope")
              json.object { $0.field("name", "exnode") }
              json.list("spans") { json in
                for write in writes { addSpans(of: write, to: &json) }
              }
            }
          }
        }
      }
    }
    return json.bytes
  }

  private func addSpans(of write: WriteTrace, to json: inout JSONWriter) {
    let source = write.source
    let trace = source.parent?.traceID ?? Self.randomID() + Self.randomID()
    let server = Self.randomID()
    func addFields(
      _ json: inout JSONWriter, _ name: String, _ kind: SpanKind, from start: Int64, to end: Int64
    ) {
      json.field("traceId", trace)
      json.field("spanId", kind == .server ? server : Self.randomID())
      if let parent = kind == .server ? source.parent?.spanID : server {
        json.field("parentSpanId", parent)
      }
      json.field("name", name)
      json.field("kind", kind.rawValue)
      json.field("startTimeUnixNano", "\((start + clockOffset) * 1000)")
      json.field("endTimeUnixNano", "\((end + clockOffset) * 1000)")
    }
    json.object { json in
      let name = source.route.map { "\(source.method) \($0)" } ?? source.method
      addFields(&json, name, .server, from: write.start, to: write.end)
      json.list("attributes") { Self.addAttributes(of: write, to: &$0) }
      // By OpenTelemetry's convention, a 4xx response is not an error of the server.
      guard write.status >= 500 else { return }
      json.key("status")
      json.object { $0.field("code", Self.errorStatus) }
    }
    var start = write.start
    for child in write.children {
      let end = max(start, child.end)
      json.object { addFields(&$0, child.name, .stage, from: start, to: end) }
      start = end
    }
  }

  private static func addAttributes(of write: WriteTrace, to json: inout JSONWriter) {
    if let route = write.source.route {
      json.attribute("http.request.method", write.source.method)
      json.attribute("http.route", route)
    } else {
      json.attribute("rpc.method", write.source.method)
    }
    json.attribute("http.response.status_code", "\(write.status)", as: "intValue")
    if let order = write.order { json.attribute("castle.order", "\(order.value)", as: "intValue") }
    guard let stages = write.stages else { return }
    json.attribute("castle.request", stages.request.short)
    json.attribute("castle.role", stages.isOnLeader ? "leader" : "follower")
    if stages.index > 0 { json.attribute("castle.index", "\(stages.index)", as: "intValue") }
  }

  /// Returns 16 hex digits. An id of zero is invalid.
  private static func randomID() -> String { Hex.encode(UInt64.random(in: 1 ... .max)) }
}

extension JSONWriter {
  fileprivate mutating func list(_ name: StaticString, _ body: (inout JSONWriter) -> Void) {
    key(name)
    array(body)
  }

  /// Writes a `KeyValue`. OTLP encodes 64-bit integers as strings.
  fileprivate mutating func attribute(
    _ name: String, _ value: String, as type: StaticString = "stringValue"
  ) {
    object { json in
      json.field("key", name)
      json.key("value")
      json.object { $0.field(type, value) }
    }
  }
}
