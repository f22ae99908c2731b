// Decides which writes are traced.
//
// Invariant: clients and slow writes can each add at most `extraMax` traces per second to the
// configured ratio.
// Not here: clocks and random numbers, which the caller supplies (Tracer).

/// Samples a fixed ratio of writes. Within rate limits, it adds slow writes and follows the client's sampled flag.
struct TraceSampler {
  /// The number of writes per second that are traced because of their sampled flag, and again
  /// because they are slow.
  static let extraMax = 100

  private let ratio: Double
  private var second: Int64 = 0
  private var requested = 0
  private var slow = 0

  init(ratio: Double) { self.ratio = ratio }

  /// Returns whether to trace a write. `now` is in monotonic microseconds and `random` is in
  /// `0..<1`. The trace id is not used as the random number, because the client chooses it.
  mutating func shouldSample(
    _ parent: TraceParent?, isSlow: Bool = false, at now: Int64, random: Double
  ) -> Bool {
    if now / 1_000_000 > second { (second, requested, slow) = (now / 1_000_000, 0, 0) }
    if isSlow, slow < Self.extraMax {
      slow += 1
      return true
    }
    guard let parent else { return random < ratio }
    guard parent.isSampled else { return false }
    guard requested < Self.extraMax else { return random < ratio }
    requested += 1
    return true
  }
}
