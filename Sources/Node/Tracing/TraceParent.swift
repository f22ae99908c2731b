// Parses the `traceparent` header of W3C Trace Context (https://www.w3.org/TR/trace-context/).
//
// Not here: the sampling decision (TraceSampler).

import NIOHTTP1
import Wire

/// The client's span, which becomes the parent of the node's server span.
struct TraceParent: Equatable, Sendable {
  /// The trace id, as 32 hex digits.
  let traceID: String
  /// The id of the client's span, as 16 hex digits.
  let spanID: String
  let isSampled: Bool

  /// Parses the `traceparent` header. Returns `nil` if it is missing, repeated or malformed.
  init?(_ headers: HTTPHeaders) {
    let values = headers["traceparent"]
    guard values.count == 1 else { return nil }
    self.init(values[0])
  }

  /// Parses `VERSION-TRACEID-SPANID-FLAGS`. Versions after 00 may append fields, which are ignored.
  init?(_ text: String) {
    let fields = text.utf8.split(separator: 0x2D, maxSplits: 4, omittingEmptySubsequences: false)
    let known = fields.prefix(4).map { Array($0) }
    guard known.map(\.count) == [2, 32, 16, 2],
      known.joined().allSatisfy({ (0x30...0x39).contains($0) || (0x61...0x66).contains($0) }),
      let version = Hex.decode(known[0])?.first, let flags = Hex.decode(known[3])?.first,
      version != 0xFF, version > 0 || fields.count == 4,
      known[1...2].allSatisfy({ id in id.contains { $0 != 0x30 } })
    else { return nil }
    traceID = String(decoding: known[1], as: UTF8.self)
    spanID = String(decoding: known[2], as: UTF8.self)
    isSampled = flags & 1 == 1
  }
}
