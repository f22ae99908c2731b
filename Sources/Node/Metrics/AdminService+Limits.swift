// The gauges of `/metrics` for the fixed limits and the threads' longest steps.
//
// Not here: the limits of the replicated state (Engine's Exchange+Limits).

import Schema
import Synchronization

/// The figures that the threads report for these gauges.
final class NodeUsage: Sendable {
  /// The core thread replaces them every second.
  let limits = Mutex<[LimitUsage]>([])
  let steps = (core: LongestStep(), publisher: LongestStep(), eventLoops: LongestStep())
}

extension AdminService {
  var limitLines: String {
    let limits = shared.usage.limits.withLock { $0 } + nodeLimits
    let steps = shared.usage.steps
    let threads = [
      ("core", steps.core), ("publisher", steps.publisher), ("event loops", steps.eventLoops),
    ]
    return Metrics.gauge(
      "limit_used", "Use of a fixed limit.", limits.map { ("limit=\"\($0.name)\"", "\($0.used)") })
      + Metrics.gauge(
        "limit_max", "Value of a fixed limit.", limits.map { ("limit=\"\($0.name)\"", "\($0.max)") }
      )
      + Metrics.gauge(
        "longest_step_seconds",
        "CPU time of the thread's longest step in the last 30 to 60 seconds.",
        threads.map { ("thread=\"\($0)\"", "\(Double($1.current) / 1e6)") })
  }

  private var nodeLimits: [LimitUsage] {
    [
      ("HTTP connections", loops.reduce(0) { $0 + $1.openConnections }, HTTPLimits.connections),
      (
        "WebSockets per event loop", loops.map(\.streams.count).max() ?? 0,
        WebSocketLimits.connectionsPerLoop
      ),
      (
        "pending requests per event loop", loops.map(\.pendingRequests).max() ?? 0,
        LoopState.ticketsMax
      ),
      ("subscriptions", loops[0].streams.feed.count, WebSocketLimits.subscriptions),
    ]
  }
}
