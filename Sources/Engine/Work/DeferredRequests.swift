// DeferredRequests: the queues of committed requests that wait for a later entry.
//
// Not here: which requests wait, and when they run (Exchange+Deferral).

import Schema
import Wire

/// A request that waits.
package struct DeferredRequest {
  /// The progress of the cancels in a request that also has orders.
  enum Cancels: Equatable {
    case withOrders
    /// They wait in the urgent queue, while the orders wait in the other.
    case due
    case done(stamp: Int64, reply: [UInt8])
  }

  /// The size at which a row is split. The reply to a mass cancel can have megabytes.
  private static let chunkBytes = 64 << 10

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

  /// The prices for new stops when the request arrived, from `Behaviour.earlyCancels` on.
  var prices: StopPrices?
  var cancels = Cancels.withOrders

  package var hasCancelled: Bool { if case .done = cancels { true } else { false } }

  var queue: DeferredRequests.Queue { .init(symbol: symbol, isUrgent: isUrgent) }

  /// The request's value, which is stored in chunks. Version 2 adds the prices and the cancels.
  var value: [UInt8] {
    var writer = ByteWriter(capacity: 256)
    writer.u8(prices == nil ? 1 : 2)
    writer.i64(stamp)
    CommandCodec.encode(request, into: &writer)
    writer.bool(isUrgent)
    writer.bool(isExpired)
    guard let prices else { return writer.bytes }
    writer.i64(prices.low)
    writer.i64(prices.high)
    if cancels != .withOrders { writer.bool(hasCancelled) }
    if case .done(let stamp, let reply) = cancels {
      writer.i64(stamp)
      writer.raw(reply)
    }
    return writer.bytes
  }

  /// Returns the key of a chunk. The first has no number.
  static func key(_ place: UInt128, chunk: Int) -> [UInt8] {
    var writer = RowKey.start(RowKind.deferredRequest)
    writer.u128(place)
    if chunk > 0 { writer.u32(UInt32(chunk)) }
    return writer.bytes
  }

  /// Replaces the rows of a request. `nil` means that it does not wait.
  static func store(_ new: Self?, insteadOf old: Self?, _ writer: inout RowWriter) {
    guard let place = (new ?? old)?.place else { return }
    let (new, old) = (new?.value ?? [], old?.value ?? [])
    for start in stride(from: 0, to: max(new.count, old.count), by: chunkBytes) {
      func chunk(_ value: [UInt8]) -> [UInt8]? {
        start < value.count ? Array(value[start...].prefix(chunkBytes)) : nil
      }
      writer.write(key(place, chunk: start / chunkBytes), chunk(new), insteadOf: chunk(old))
    }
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
  /// The `prices` of the request that is running now, if it has waited.
  var arrivalPrices: StopPrices?

  @inline(__always) var isEmpty: Bool { heads.isEmpty }
  var count: Int { byID.count }

  mutating func append(_ new: DeferredRequest) {
    let ticket = (place: new.place, queue: new.queue, id: new.request.header.requestID)
    if new.cancels == .due {
      enqueue((ticket.place, Queue(symbol: new.symbol, isUrgent: true), ticket.id))
    }
    enqueue(ticket)
    byID[ticket.id] = new
    byAccount[new.account, default: []].append(ticket)
  }

  private mutating func enqueue(_ ticket: Ticket) {
    if queues[ticket.queue] == nil { heads.append(ticket) }
    queues[ticket.queue, default: []].append(ticket)
  }

  /// Removes the first ticket of a queue, and returns its request. One whose cancels are due keeps its other ticket.
  mutating func remove(head position: Int) -> DeferredRequest {
    let ticket = heads.remove(at: position)
    guard let old = byID[ticket.id] else { preconditionFailure("a queued request is missing") }
    queues[ticket.queue]?.removeFirst()
    if let next = queues[ticket.queue]?.first {
      heads.insert(next, at: heads.partitionPoint { $0.place < next.place })
    } else {
      queues[ticket.queue] = nil
    }
    guard old.cancels != .due else { return old }
    byID[ticket.id] = nil
    byAccount[old.account]?.removeAll { $0.place == old.place }
    if byAccount[old.account]?.isEmpty == true { byAccount[old.account] = nil }
    return old
  }
}
