// Collects access log records and slow orders from the event loops.
//
// Invariants: event loops never block; if the file or pipe stalls, lines are dropped and counted.
// No line contains a signature, query string or listen key.
// Not here: writing (LogThread), order stages (OrderStages).

import Gateway
import Schema
import Synchronization

/// The access log record of an HTTP or WebSocket API request, timed from its last byte to its
/// response. Owned by its event loop, then by the log thread.
final class AccessRecord: @unchecked Sendable {  // never modified after it is queued
  /// `POST` or `order.place`; `-` if the request was malformed.
  let method: String
  let path: String
  let address: ClientAddress
  /// The key that the client claims; its signature may be invalid.
  let apiKey: String?
  let start = SystemClock.monotonic()
  /// The request id of a write; `nil` for other requests.
  var request: RequestID?
  var status = 0
  var end: Int64 = 0
  var time: Int64 = 0

  init(method: String, path: String, address: ClientAddress, apiKey: String?) {
    self.method = method
    self.path = path
    self.address = address
    self.apiKey = apiKey
  }
}

/// An order that exceeded `--slow-ms`.
struct SlowOrder: Sendable {
  var stages: OrderStages
  /// The id of the order that the request placed, if any.
  var order: OrderID?
  /// When the request was fully received, in monotonic microseconds.
  var start: Int64
  var end: Int64
}

/// Work for the log thread.
enum RequestEvent: Sendable {
  case access(AccessRecord)
  case slow(SlowOrder)
  /// Switches to another access log; `nil` disables it.
  case file(AccessFile?)
  case stop
}

/// The queue of request records. Thread-safe.
final class RequestLog: Sendable {
  private let isEnabled = Atomic(false)
  private let slowThreshold = Atomic<Int64>(0)
  /// The number of dropped lines.
  let lost = Counter()
  let queue = Inbox<RequestEvent>(capacity: 16_384)

  /// Whether the access log is enabled.
  var isOn: Bool { isEnabled.load(ordering: .relaxed) }
  /// The duration above which an order is logged as slow; 0 disables it.
  var slowMicroseconds: Int64 { slowThreshold.load(ordering: .relaxed) }

  /// Sets the access log and the slow order threshold.
  func configure(_ file: AccessFile?, slowMilliseconds: Int) {
    queue.post(.file(file))
    isEnabled.store(file != nil, ordering: .relaxed)
    slowThreshold.store(Int64(slowMilliseconds) * 1000, ordering: .relaxed)
  }

  /// Records a completed request.
  func record(_ access: AccessRecord, _ status: Int) {
    access.status = status
    access.end = SystemClock.monotonic()
    access.time = SystemClock.wall()
    if !queue.offer(.access(access)) { lost.add() }
  }

  /// Returns whether a duration in microseconds exceeds `--slow-ms`.
  func isSlow(_ duration: Int64) -> Bool {
    let limit = slowMicroseconds
    return limit > 0 && duration > limit
  }

  /// Records an order if it was slow.
  func recordIfSlow(
    _ stages: OrderStages, _ outcome: @autoclosure () -> WriteOutcome, since start: Int64
  ) {
    let end = SystemClock.monotonic()
    guard isSlow(end - start) else { return }
    let slow = SlowOrder(stages: stages, order: outcome().placedOrder, start: start, end: end)
    if !queue.offer(.slow(slow)) { lost.add() }
  }
}

extension WriteOutcome {
  /// The id of the order that the write placed, if any.
  var placedOrder: OrderID? {
    if case .reply(.placed(let placed), _, _) = self { placed.order.id } else { nil }
  }
}
