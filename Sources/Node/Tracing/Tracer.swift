// OpenTelemetry distributed tracing: samples completed writes on the event loops and queues them for export.
//
// Invariants: event loops never wait for the collector; if the queue is full, spans are dropped and
// counted. A trace contains no query string, body, API key or client address.
// Not here: measuring stages (OrderStages), encoding (OTLPEncoder), sending (TraceThread).

import Gateway
import Schema
import Synchronization

/// The name and trace context of a request. A class, so that `ResponseSlot` grows by only one word.
final class TraceSource: Sendable {
  /// An HTTP method, or a WebSocket API method such as `order.place`.
  let method: String
  /// The HTTP request's path; `nil` for the WebSocket API.
  private let path: String?
  let parent: TraceParent?

  init(method: String, path: String?, parent: TraceParent?) {
    self.method = method
    self.path = path
    self.parent = parent
  }

  /// The path without the parameters of customer API routes, which include API keys.
  var route: String? {
    guard let path, path.hasPrefix(HTTPRequest.castlePrefix) else { return path }
    let rest = path.dropFirst(HTTPRequest.castlePrefix.count)
    guard let slash = rest.firstIndex(of: "/") else { return path }
    return HTTPRequest.castlePrefix + rest[...slash] + "*"
  }
}

/// A sampled write. Times are in monotonic microseconds.
struct WriteTrace: Sendable {
  var source: TraceSource
  var status: Int
  /// The time of each stage of the write; `nil` if the core thread returned no result.
  var stages: OrderStages?
  /// The id of the order that the request placed, if any.
  var order: OrderID?
  var start: Int64
  var end: Int64

  /// The name and end time of each child span. A write that is not known to have reached the log
  /// has none, because its stages were not measured.
  var children: [(name: String, end: Int64)] {
    guard let stages, stages.index > 0 else { return [] }
    return stages.ends(responded: end)
  }

  var spanCount: Int { 1 + children.count }
}

/// The queue of sampled writes. It exists only if tracing is enabled. Thread-safe.
final class Tracer: Sendable {
  /// Work for the trace thread.
  enum Event: Sendable {
    case write(WriteTrace)
    case stop
  }

  static let queueCapacity = 2048

  let settings: TraceSettings
  let queue = Inbox<Event>(capacity: Tracer.queueCapacity)
  private let sampler: Mutex<TraceSampler>

  init(_ settings: TraceSettings) {
    self.settings = settings
    sampler = Mutex(TraceSampler(ratio: settings.ratio))
  }

  /// Queues a completed write if it is sampled. Adds its spans to `dropped` if the queue is full.
  func record(_ write: WriteTrace, isSlow: Bool = false, dropped: Counter) {
    let random = Double.random(in: 0..<1)
    let isSampled = sampler.withLock {
      $0.shouldSample(write.source.parent, isSlow: isSlow, at: write.end, random: random)
    }
    if isSampled, !queue.offer(.write(write)) { dropped.add(UInt64(write.spanCount)) }
  }
}
