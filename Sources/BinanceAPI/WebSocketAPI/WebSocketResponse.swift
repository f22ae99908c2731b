// WebSocketResponse: the envelope of a WebSocket API response, written directly into the connection's buffer.
//
// Not here: matching responses to requests (WebSocketAPISession), frames (Node).

import Gateway
import Schema
import Support
import Wire

/// A response of the WebSocket API that has not been rendered yet.
public struct WebSocketResponse {
  /// JSON text of the request's id; empty if it had none.
  let id: [UInt8]
  let status: Int
  let body: ResponseBody
  /// The address's request weight in this minute, if the client wants `rateLimits`.
  var weight: (used: Int, limit: Int)?
  /// The account's order counts, for `rateLimits`.
  var orders: (counts: OrderCounts, limits: OrderLimits)?

  /// An estimate of the message's size.
  public var expectedBytes: Int { id.count + body.expectedBytes + 30 }

  /// The space that `write` needs.
  public var bytesMax: Int { id.count + body.bytesMax + (weight == nil ? 80 : 600) }

  /// The rendered message.
  public var bytes: [UInt8] { Packer.bytes(bytesMax, write) }

  public func write(to json: inout Packer) {
    json.literal(#"{"id":"#)
    if id.isEmpty { json.literal("null") } else { id.withUnsafeBytes { json.raw($0) } }
    if status == 200 {
      json.literal(#","status":200,"result":"#)
    } else {
      json.field("status", Int64(status))
      json.key("error")
    }
    body.write(to: &json)
    if let weight {
      json.literal(#","rateLimits":["#)
      if let (counts, limits) = orders {
        json.literal(#"{"rateLimitType":"ORDERS","interval":"SECOND","intervalNum":10"#)
        json.endLimit(Int64(limits.per10Seconds), count: Int64(counts.in10Seconds))
        json.literal(#",{"rateLimitType":"ORDERS","interval":"DAY","intervalNum":1"#)
        json.endLimit(Int64(limits.perDay), count: Int64(counts.inDay))
        json.literal(",")
      }
      json.literal(#"{"rateLimitType":"REQUEST_WEIGHT","interval":"MINUTE","intervalNum":1"#)
      json.endLimit(Int64(weight.limit), count: Int64(weight.used))
      json.literal("]")
    }
    json.literal("}")
  }
}

extension Packer {
  fileprivate mutating func endLimit(_ limit: Int64, count: Int64) {
    field("limit", limit)
    field("count", count)
    literal("}")
  }
}
