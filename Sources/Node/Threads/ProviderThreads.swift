// Runs the requests to the OpenID Connect provider.
//
// Invariant: only these threads wait for the provider, and their queues are bounded, so a slow or dead provider delays
// neither orders nor password logins.
// Not here: the protocol (Gateway's OpenIDClient).

import Gateway
import Logging
import Remote
import Synchronization

/// The threads that run `Action.callProvider`.
final class ProviderThreads: Sendable {
  /// How long a client waits, in microseconds. It covers the queue and the five requests that one call can make.
  static let timeout: Int64 = 31_000_000
  private static let requestSeconds = 5.0
  /// The time after which a queued call is dropped, in microseconds.
  private static let queueTimeMax: Int64 = 5_000_000
  private static let threadCount = 4
  private static let callsPerThread = 16
  private static let bodyBytesMax = 256 << 10

  private struct Call: Sendable {
    let work: @Sendable () -> Action
    let ticket: UInt64
    let loop: LoopState
    let queuedAt = SystemClock.monotonic()
  }

  private final class Worker: Sendable {
    let calls = Inbox<Call>(capacity: ProviderThreads.callsPerThread)
    /// The number of calls that are queued or running.
    let load = Atomic(0)

    func run() {
      var batch: [Call] = []
      while true {
        calls.take(into: &batch, until: nil)
        for call in batch {
          let isLate = SystemClock.monotonic() - call.queuedAt > ProviderThreads.queueTimeMax
          call.loop.deliver([isLate ? .readFailed(call.ticket) : .next(call.ticket, call.work())])
          load.subtract(1, ordering: .relaxed)
        }
        batch.removeAll()
      }
    }
  }

  let client: OpenIDClient
  private let workers = (0..<threadCount).map { _ in Worker() }

  /// Starts the threads. They write no files, so shutdown does not wait for them.
  init(_ settings: OpenIDSettings, log: Logger) {
    let last = Mutex((reason: "", time: Int64(0)))
    client = OpenIDClient(
      settings.registration, send: { Self.send($0, caFile: settings.caFile) },
      report: { failure in
        // Visitors can provoke failures, so a repeated one is logged once a minute.
        let now = SystemClock.monotonic()
        let isNew = last.withLock { last in
          guard last.reason != failure.reason || now - last.time > 60_000_000 else { return false }
          last = (failure.reason, now)
          return true
        }
        if isNew { log.warning("OpenID Connect: \(failure.reason)") }
      })
    for worker in workers { _ = WorkerThread.start("openid") { worker.run() } }
  }

  /// Queues a call on the least busy thread. Returns `false` if too many are waiting.
  func offer(_ work: @escaping @Sendable () -> Action, ticket: UInt64, on loop: LoopState) -> Bool {
    let worker = workers.min { $0.load.load(ordering: .relaxed) < $1.load.load(ordering: .relaxed) }
    guard let worker, worker.calls.offer(Call(work: work, ticket: ticket, loop: loop)) else {
      return false
    }
    worker.load.add(1, ordering: .relaxed)
    return true
  }

  private static func send(
    _ call: ProviderRequest, caFile: String?
  ) -> Result<(status: Int, body: [UInt8]), ProviderFailure> {
    var request = HTTPClientRequest(
      call.form == nil ? "GET" : "POST", call.url.server,
      target: call.url.target.isEmpty ? "/" : call.url.target, seconds: requestSeconds)
    request.headers = [("Accept", "application/json"), ("User-Agent", "castle")]
    if let value = call.authorization { request.headers.append(("Authorization", value)) }
    if let form = call.form {
      request.headers.append(("Content-Type", "application/x-www-form-urlencoded"))
      request.body = Array(form.utf8)
    }
    (request.caFile, request.caSetting) = (caFile, "--oidc-ca-file")
    request.bodyBytesMax = bodyBytesMax
    request.allowsProxy = true
    // An authorization code works once, so the request must not be lost on a connection that is being closed.
    request.reusesConnection = false
    return request.run().map { (status: $0.status, body: $0.body) }
      .mapError { .unavailable($0.description) }
  }
}
