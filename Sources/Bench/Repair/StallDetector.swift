// StallDetector: detects stalls of the machine itself during a benchmark.
//
// A thread at the highest available priority sleeps for a millisecond at a time and records how
// late it wakes. It uses no disk and almost no memory or CPU, so its delays point to causes outside
// Castle, such as a hypervisor that withholds CPU time or memory.
// Not here: the benchmark itself (RepairSession).

import Glibc
import NIOPosix
import Synchronization

/// Monitors the machine from `init` until `end`.
final class StallDetector: Sendable {
  /// The observed stalls and the threshold for counting one, in microseconds.
  struct Stalls: Sendable {
    static let limit = 10_000
    var count = 0
    var longest = 0
    /// Whether the thread got high priority. Without it, other threads can also delay it.
    var hasPriority = false
  }

  private final class State: Sendable {
    let value = Mutex((seen: Stalls(), isOver: false))
  }

  private let pool = NIOThreadPool(numberOfThreads: 1)
  private let state = State()

  init() {
    pool.start()
    let state = state
    pool.submit { _ in
      let hasPriority = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, -20) == 0
      state.value.withLock { $0.seen.hasPriority = hasPriority }
      var last = monotonicSeconds()
      while true {
        usleep(1000)
        let now = monotonicSeconds()
        let late = Int((now - last) * 1e6) - 1000
        last = now
        let isOver = state.value.withLock { state in
          if late > Stalls.limit { state.seen.count += 1 }
          state.seen.longest = max(state.seen.longest, late)
          return state.isOver
        }
        if isOver { return }
      }
    }
  }

  /// Stops monitoring and returns the results as members of a JSON object.
  func end() -> String {
    let seen = state.value.withLock { state in
      state.isOver = true
      return state.seen
    }
    pool.shutdownGracefully { _ in }
    return """
      "machine":{"stallsAbove10ms":\(seen.count),"maxms":\(Double(seen.longest) / 1000),\
      "watchedWithPriority":\(seen.hasPriority)}
      """
  }
}
