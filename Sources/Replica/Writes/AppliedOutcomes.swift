// AppliedOutcomes: the outcomes of the requests in one batch, with their replies kept encoded.
//
// Only the thread that answers a waiting client needs a reply, so replies are decoded on demand.
// They share one buffer, which avoids an allocation per reply.
// Invariant: `bytes` holds the replies in request order.
// Not here: the waiting clients (Coordinator), and duplicate detection (OutcomeTable).

import Schema
import Wire

/// The outcomes of an applied batch. Duplicates have none, because a node answers its waiting clients
/// when it applies the first copy.
package struct AppliedOutcomes: Sendable {
  private struct Item {
    var request: RequestID
    var index: UInt64
    var stamp: Int64
    var start: Int
    var end: Int
  }

  private var items: [Item] = []
  /// The encoded replies. Append a reply here, then call `end`.
  var bytes = PackedBytes()

  package init() {}

  /// Creates an empty list with space for the usual replies to `count` requests.
  init(expecting count: Int) {
    items.reserveCapacity(count)
    bytes.pack(atMost: 160 * count) { _ in }
  }

  var count: Int { items.count }

  /// Returns the request id of the outcome at `position`.
  func request(_ position: Int) -> RequestID { items[position].request }

  /// Returns the index of the entry that executed the request at `position`.
  func index(_ position: Int) -> UInt64 { items[position].index }

  /// Decodes the outcome at `position`.
  func outcome(_ position: Int) -> Outcome {
    let item = items[position]
    return .reply(
      reply(in: item.start..<item.end, at: item.stamp), index: item.index, stamp: item.stamp)
  }

  /// Calls `body` with the encoded reply at `position`.
  @inline(__always) func withReply<Result>(at position: Int, _ body: (EncodedReply) -> Result)
    -> Result
  {
    let item = items[position]
    return bytes.withBytes(item.start..<item.end) {
      body(EncodedReply(bytes: $0, index: item.index, stamp: item.stamp))
    }
  }

  package mutating func removeAll() {
    items.removeAll(keepingCapacity: true)
    bytes.removeAll()
  }

  /// Records the bytes from `start` onwards as the reply to `request`.
  @inline(__always)
  mutating func end(_ request: RequestID, index: UInt64, stamp: Int64, from start: Int) {
    items.append(
      Item(request: request, index: index, stamp: stamp, start: start, end: bytes.count))
  }

  /// Decodes the most recent reply, which begins at `start`. `stamp` is its entry's timestamp.
  func reply(from start: Int, at stamp: Int64) -> Reply {
    reply(in: start..<bytes.count, at: stamp)
  }

  /// Calls `body` with the bytes of the most recent reply, which begins at `start`.
  @inline(__always)
  func withReply<Result>(from start: Int, _ body: (UnsafeRawBufferPointer) -> Result) -> Result {
    bytes.withBytes(start..<bytes.count, body)
  }

  /// Decodes a recorded reply. `stamp` is its entry's timestamp.
  private func reply(in range: Range<Int>, at stamp: Int64) -> Reply {
    do throws(WireError) {
      return try ReplyCodec.decode(bytes[range], at: stamp)
    } catch {
      preconditionFailure("a recorded reply cannot be decoded: \(error)")
    }
  }
}
