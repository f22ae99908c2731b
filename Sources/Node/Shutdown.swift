// Handles the signals for graceful shutdown (SIGTERM, SIGINT), restart and hot reload (SIGHUP).
//
// Invariants:
//   * one thread receives all signals and no stop signal is lost: one that arrives after the last
//     check stays pending for the restarted process
//   * a slow start-up does not delay a stop
//   * code that exits early because of an error honours the pending request (`wanted`)
//   * a hung disk delays the exit by at most `timeout`: unwritten data was never acknowledged, and
//     the next start recovers as after a crash
// Not here: stopping the node's components (NodeProcess), re-executing the binary (Restart).

import Glibc
import Logging
import Synchronization

/// Controls how the process exits.
enum Shutdown {
  /// The shutdown timeout in microseconds. With a healthy disk, stopping takes at most about 5 s.
  private static let timeout: Int64 = 8_000_000

  /// A shutdown request. Later cases take precedence, so a stop overrides a restart.
  enum Intent: UInt8 {
    case nothing, restart, stop
  }

  private static let intent = Atomic(Intent.nothing.rawValue)

  /// The shutdown request with the highest precedence so far. Thread-safe.
  static var wanted: Intent { Intent(rawValue: intent.load(ordering: .relaxed)) ?? .nothing }

  /// Records a request. Thread-safe.
  static func request(for intent: Intent) { Self.intent.max(intent.rawValue, ordering: .relaxed) }

  private static let hasStarted = Atomic(false)

  /// Exits immediately on a stop signal until `wait` is called. No client is being served yet, and
  /// the next start recovers as after a crash.
  static func exitOnSignalDuringStartup(signals: sigset_t) {
    var stopSignals = signals
    sigdelset(&stopSignals, Restart.signal)
    sigdelset(&stopSignals, SIGHUP)
    let watched = stopSignals
    _ = WorkerThread.start("start") {
      while !hasStarted.load(ordering: .relaxed) {
        guard let received = next(of: watched, within: 50_000_000) else { continue }
        guard hasStarted.load(ordering: .relaxed) else { _exit(0) }
        // Start-up has finished meanwhile; pass the signal on to `wait`.
        kill(getpid(), received)
      }
    }
  }

  /// Waits for one of `signals`, which all threads block, and acts on it. A further stop signal
  /// exits immediately during a stop, and turns a restart into a stop.
  static func wait(_ node: NodeProcess, signals: sigset_t, log: Logger) -> Never {
    hasStarted.store(true, ordering: .relaxed)
    var signals = signals
    var received: Int32 = 0
    while true {
      sigwait(&signals, &received)
      guard received == SIGHUP else { break }
      node.reload()
    }
    request(for: received == Restart.signal ? .restart : .stop)
    sigdelset(&signals, Restart.signal)

    let isDone = Atomic(false)
    let stop = WorkerThread.start("stop") { isDone.store(node.stop(), ordering: .relaxed) }
    let end = SystemClock.monotonic() + timeout
    while !stop.join(until: SystemClock.monotonic() + 10_000) {
      if let received = next(of: signals) {
        guard wanted == .restart else { _exit(128 + received) }
        request(for: .stop)
      }
      if SystemClock.monotonic() >= end {
        log.error(
          "shutdown timed out waiting for the disk; the next start will recover as after a crash")
        break
      }
    }
    if wanted == .restart { Restart.now() }
    // Skip exit handlers, which would free state that a running thread still uses.
    if !isDone.load(ordering: .relaxed) { _exit(0) }
    exit(0)
  }

  /// Returns a pending signal, waiting up to `limit` nanoseconds.
  private static func next(of signals: sigset_t, within limit: Int = 0) -> Int32? {
    var signals = signals
    var limit = timespec(tv_sec: 0, tv_nsec: limit)
    let received = sigtimedwait(&signals, nil, &limit)
    return received > 0 ? received : nil
  }
}
