// Envelope: the JSON around an event, which differs between the subscribers that share the event.
//
// Not here: the events (StreamRenderer, UserDataRenderer), frames (Node).

import Support
import Wire

/// How a connection wraps its events.
public enum Envelope: Sendable {
  case plain
  /// `{"stream":"...","data":...}`, on a combined stream.
  case stream(String)
  /// `{"subscriptionId":...,"event":...}`, on the WebSocket API.
  case subscription(Int)

  /// The space that `write` needs in addition to the event.
  public var bytesMax: Int {
    switch self {
    case .plain: 0
    case .stream(let name): 20 + Packer.quotedBytesMax(name.utf8.count)
    case .subscription: 64
    }
  }

  public func write(_ event: ArraySlice<UInt8>, to json: inout Packer) {
    switch self {
    case .plain: return event.withUnsafeBytes { json.raw($0) }
    case .stream(let name):
      json.literal(#"{"stream":"#)
      json.quoted(name)
      json.literal(#","data":"#)
    case .subscription(let number):
      json.literal(#"{"subscriptionId":"#)
      json.number(Int64(number))
      json.literal(#","event":"#)
    }
    event.withUnsafeBytes { json.raw($0) }
    json.literal("}")
  }
}
