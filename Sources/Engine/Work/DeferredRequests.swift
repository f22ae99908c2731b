// DeferredRequests: the queues of committed requests that wait for a later entry.
//
// Not here: which requests wait, and when they run (Exchange+Deferral).

import Schema
import Wire

/// A request that waits.
package struct DeferredRequest {
  /// The request's log index in the upper half, and its position in that entry in the lower.
  let place: UInt128
  let account: AccountIndex
  let symbol: SymbolIndex
  /// Whether it is a cancel or the end of a call, which run ahead of other requests and do not wait for stops.
  let isUrgent: Bool
  /// The timestamp of its entry.
  let stamp: Int64
  /// The request, as it was logged.
  package let request: Request
  /// Whether a countdown or a mass cancel has overtaken the request, so that it must not run.
  package internal(set) var isExpired = false

  var queue: DeferredRequests.Queue { .init(symbol: symbol, isUrgent: isUrgent) }

  var key: [UInt8] {
    var writer = RowKey.start(RowKind.deferredRequest)
    writer.u128(place)
    return writer.bytes
  }

  var row: [UInt8] {
    var writer = ByteWriter(capacity: 256)
    writer.u8(RowValues.version)
    writer.i64(stamp)
    CommandCodec.encode(request, into: &writer)
    writer.bool(isUrgent)
    writer.bool(isExpired)
    return writer.bytes
  }
}

/// The waiting requests. Its dictionaries are never iterated.
struct DeferredRequests {
  /// The requests that run in log order.
  struct Queue: Hashable {
    let symbol: SymbolIndex
    var isUrgent = false
  }

  typealias Ticket = (place: UInt128, queue: Queue, id: RequestID)

  var byID: [RequestID: DeferredRequest] = [:]
  private(set) var queues: [Queue: ArraySlice<Ticket>] = [:]
  private(set) var byAccount: [AccountIndex: [Ticket]] = [:]
  /// The first request of each queue, in log order.
  private(set) var heads: [Ticket] = []

  @inline(__always) var isEmpty: Bool { heads.isEmpty }
  var count: Int { byID.count }

  mutating func append(_ new: DeferredRequest) {
    let ticket = (place: new.place, queue: new.queue, id: new.request.header.requestID)
    if queues[new.queue] == nil { heads.append(ticket) }
    byID[ticket.id] = new
    queues[new.queue, default: []].append(ticket)
    byAccount[new.account, default: []].append(ticket)
  }

  mutating func remove(head position: Int) -> DeferredRequest {
    guard let old = byID.removeValue(forKey: heads.remove(at: position).id) else {
      preconditionFailure("a queued request is missing")
    }
    queues[old.queue]?.removeFirst()
    if let next = queues[old.queue]?.first {
      heads.insert(next, at: heads.partitionPoint { $0.place < next.place })
    } else {
      queues[old.queue] = nil
    }
    byAccount[old.account]?.removeAll { $0.place == old.place }
    if byAccount[old.account]?.isEmpty == true { byAccount[old.account] = nil }
    return old
  }
}
