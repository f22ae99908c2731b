// Sends sampled spans to the collector over OTLP/HTTP.
//
// Invariants: only this thread waits for the collector; a failed export is counted and not retried;
// neither request headers nor response bodies are logged.
// Not here: sampling (Tracer), the payload (OTLPEncoder).

import Glibc
import Logging
import Raft
import Remote
import Support

/// The thread that exports spans.
struct TraceThread {
  /// Microseconds between batches.
  private static let interval: UInt32 = 100_000
  private static let writesPerRequest = 256
  private static let timeoutSeconds = 5.0
  /// Microseconds between warnings about failed exports.
  private static let warningInterval: Int64 = 60_000_000

  let tracer: Tracer
  let node: NodeID
  let shared: NodeShared

  /// Starts the thread. Returns `nil` if tracing is off.
  static func start(node: NodeID, shared: NodeShared) -> WorkerThread? {
    guard let tracer = shared.tracer else { return nil }
    return .start("traces") { TraceThread(tracer: tracer, node: node, shared: shared).run() }
  }

  /// Runs until `.stop`.
  private func run() {
    var events: [Tracer.Event] = []
    var nextWarning: Int64 = 0
    while true {
      tracer.queue.take(into: &events, until: nil)
      let writes = events.compactMap { if case .write(let write) = $0 { write } else { nil } }
      for first in stride(from: 0, to: writes.count, by: Self.writesPerRequest) {
        guard let problem = export(writes[first...].prefix(Self.writesPerRequest)) else { continue }
        shared.metrics.traces.failures.add()
        guard SystemClock.monotonic() >= nextWarning else { continue }
        nextWarning = SystemClock.monotonic() + Self.warningInterval
        shared.log.warning("cannot export traces: \(problem); requests are still served")
      }
      if events.contains(where: { if case .stop = $0 { true } else { false } }) { return }
      events.removeAll(keepingCapacity: true)
      usleep(Self.interval)
    }
  }

  /// Sends one request and counts its spans. Returns the reason if any span was not accepted.
  private func export(_ writes: ArraySlice<WriteTrace>) -> String? {
    let settings = tracer.settings
    var request = HTTPClientRequest(
      "POST", settings.collector, target: settings.path, seconds: Self.timeoutSeconds)
    request.headers = settings.headers + [("Content-Type", "application/json")]
    (request.caFile, request.caSetting) = (settings.caFile, "--trace-ca-file")
    let offset = SystemClock.wall() - SystemClock.monotonic()
    request.body = OTLPEncoder(node: node, clockOffset: offset).encode(writes)
    let total = writes.reduce(0) { $0 + $1.spanCount }
    var dropped = total
    defer {
      shared.metrics.traces.exported.add(UInt64(total - dropped))
      shared.metrics.traces.dropped.add(UInt64(dropped))
    }
    switch request.run() {
    case .failure(let error): return error.description
    case .success(let response) where !(200..<300).contains(response.status):
      return "\(settings.collector)\(settings.path) returned status \(response.status)"
    case .success(let response):
      dropped = min(total, Self.rejectedSpans(in: response.body))
      return dropped == 0 ? nil : "\(settings.collector) rejected \(dropped) of \(total) spans"
    }
  }

  /// Returns the number of spans that a successful response reports as rejected.
  static func rejectedSpans(in body: [UInt8]) -> Int {
    let count = (try? JSONValue.parse(body))?["partialSuccess"]?["rejectedSpans"]
    return max(0, Int(count?.integer ?? count?.text.flatMap { Int64($0) } ?? 0))
  }
}
