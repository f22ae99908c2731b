// LogTime: a clock that continues from the newest entry timestamp, slightly slower than real time.
//
// Timestamps can be ahead of every clock, for example after fast clocks are corrected or all nodes
// restart with slow clocks. Cluster time must then neither go backwards nor stop while the clocks
// catch up.
//
// Invariants:
//   * It never goes backwards, and is never before the newest timestamp.
//   * It is less than a second past the newest timestamp, so a request that uses this time is not
//     rejected as being in the future.
//   * It runs slower than the clocks so that they catch up. It runs slower on followers than on the
//     leader, whose timestamps advance it.
// Not here: the clocks (ClusterClock), and the empty entries that advance an idle log
// (Coordinator+Writes).

/// Time extrapolated from entry timestamps, in microseconds.
struct LogTime: Sendable {
  static let reach: Int64 = 900_000
  /// The leader's `loss`. The clocks need this many times the log's lead to catch up.
  static let leaderLoss: Int64 = 10

  private var stamp: Int64 = 0
  private var time: Int64 = 0
  private var monotonic: Int64 = 0
  /// The clock falls behind real time by one microsecond every `loss` microseconds.
  private var loss: Int64 = 5

  /// Returns the log's time at `now`. It stays near 0 until the first timestamp.
  func at(_ now: Moment) -> Int64 {
    let elapsed = max(0, now.monotonic - monotonic)
    return min(time + elapsed - elapsed / loss, stamp + Self.reach)
  }

  /// Records the timestamp of an applied entry.
  mutating func take(_ stamp: Int64, _ now: Moment) {
    guard stamp > self.stamp else { return }
    time = max(at(now), stamp)
    monotonic = max(monotonic, now.monotonic)
    self.stamp = stamp
  }

  /// Advances the clock. Call it on every tick.
  mutating func advance(_ now: Moment, leading: Bool) {
    guard stamp > 0 else { return }
    time = at(now)
    monotonic = max(monotonic, now.monotonic)
    loss = leading ? Self.leaderLoss : 5
  }
}
