// Backoff: a delay that grows each time a node fails again.

/// Counts a node's recent failures. Times are in monotonic microseconds.
struct Backoff {
  /// The time without a failure after which the earlier ones are forgotten.
  private static let memory: Int64 = 1_800_000_000

  private var count = 0
  private(set) var failedAt: Int64 = 0

  mutating func fail(_ now: Int64) {
    count = now - failedAt < Self.memory ? min(count + 1, 5) : 1
    failedAt = now
  }

  /// Records that the last failure has not ended, so that it is not forgotten.
  mutating func prolong(_ now: Int64) { failedAt = now }

  /// Returns 0 without a failure, `first` after one, and four times as much after each of the next four.
  func delay(first: Int64, _ now: Int64) -> Int64 {
    count > 0 && now - failedAt < Self.memory ? first << (2 * (count - 1)) : 0
  }
}
