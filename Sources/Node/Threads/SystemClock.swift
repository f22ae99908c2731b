// The only code that reads the system clocks.
//
// Not here: cluster time (Replica computes it from these readings).

import Glibc

/// The machine's clocks, in microseconds.
enum SystemClock {
  /// Returns the time since an arbitrary origin. Never decreases.
  static func monotonic() -> Int64 { read(CLOCK_MONOTONIC) }

  /// Returns the time since 1970.
  static func wall() -> Int64 { read(CLOCK_REALTIME) + (drill?.offset ?? 0) }

  /// Returns the CPU time of the calling thread. Unlike the other clocks, it costs a system call.
  static func threadCPU() -> Int64 { read(CLOCK_THREAD_CPUTIME_ID) }

  private static let drill = Drills.clockSkew()

  private static func read(_ clock: clockid_t) -> Int64 {
    var time = timespec()
    precondition(clock_gettime(clock, &time) == 0, "the clock cannot be read")
    return Int64(time.tv_sec) * 1_000_000 + Int64(time.tv_nsec) / 1000
  }
}
