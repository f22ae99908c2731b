// Measures the longest step of a thread: the CPU time during which it serves nothing else.
//
// Not here: time in which a thread waits for a CPU or the disk (the histograms in Metrics).

import NIOPosix
import Synchronization

/// The longest step of the last 30 to 60 seconds, in microseconds. Thread-safe.
final class LongestStep: Sendable {
  private static let period: Int64 = 30_000_000

  private let state = Mutex<(period: Int64, current: Int64, previous: Int64)>((0, 0, 0))

  /// Records a step that ended at `now` on the monotonic clock, and returns the longest.
  @discardableResult func add(_ duration: Int64, at now: Int64) -> Int64 {
    state.withLock { state in
      let period = now / Self.period
      if period > state.period {
        state = (period, 0, period == state.period + 1 ? state.current : 0)
      }
      state.current = max(state.current, duration)
      return max(state.current, state.previous)
    }
  }

  var current: Int64 { add(0, at: SystemClock.monotonic()) }
}

/// Times the steps of one thread.
final class StepTimer {
  /// The CPU clock is read at most this often, so a result can be too high by as much.
  private static let resolution: Int64 = 2_000

  private var (readAt, used): (Int64, Int64) = (0, 0)

  func endStep(_ longest: LongestStep) {
    let now = SystemClock.monotonic()
    guard now - readAt >= Self.resolution else { return }
    let total = SystemClock.threadCPU()
    longest.add(total - used, at: now)
    (readAt, used) = (now, total)
  }
}

/// Times the iterations of a group of event loops.
final class EventLoopSteps: NIOEventLoopMetricsDelegate, @unchecked Sendable {  // no shared timer
  private let longest: LongestStep
  private let timers = ThreadSpecificVariable<StepTimer>()

  init(_ longest: LongestStep) { self.longest = longest }

  func processedTick(info: NIOEventLoopTickInfo) {
    guard let timer = timers.currentValue else {
      timers.currentValue = StepTimer()
      return
    }
    timer.endStep(longest)
  }
}
