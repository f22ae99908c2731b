// Decides which writes are traced.
//
// Invariant: clients can add at most `requestedMax` traces per second to the configured ratio.
// Not here: clocks and random numbers, which the caller supplies (Tracer).

/// Samples a fixed ratio of writes, and follows the client's sampled flag within a rate limit.
struct TraceSampler {
  /// The number of writes per second that are traced because of their sampled flag.
  static let requestedMax = 100

  private let ratio: Double
  private var second: Int64 = 0
  private var requested = 0

  init(ratio: Double) { self.ratio = ratio }

  /// Returns whether to trace a write. `now` is in monotonic microseconds and `random` is in
  /// `0..<1`. The trace id is not used as the random number, because the client chooses it.
  mutating func shouldSample(_ parent: TraceParent?, at now: Int64, random: Double) -> Bool {
    guard let parent else { return random < ratio }
    guard parent.isSampled else { return false }
    if now / 1_000_000 > second { (second, requested) = (now / 1_000_000, 0) }
    guard requested < Self.requestedMax else { return random < ratio }
    requested += 1
    return true
  }
}
