// Latency: summarises recent delays, so that lasting slowness stands out and a single stall does not.
//
// Not here: taking the samples (PeerProbes, Staleness).

/// A summary of recent delays, in microseconds.
public struct Latency: Hashable, Sendable {
  /// The shortest delay of the last four seconds. Distance raises it, but load hardly does.
  public var best: Int64
  /// The delay that was reached in at least four of the last 20 seconds. Packet loss and a starved CPU raise it.
  public var tail: Int64

  /// The largest value, which stands for "not known". It is small enough to be doubled.
  static let never = Int64(UInt32.max)
  static let unknown = Latency(best: never, tail: never)
  static let zero = Latency(best: 0, tail: 0)

  /// Returns whether clients would clearly gain if `other` replaced this latency.
  func isMuchSlower(than other: Latency) -> Bool {
    // On links that all lose packets, the best delay depends on the traffic, and so on who leads.
    let margin = max(20_000, (other.tail - other.best) / 2)
    return best >= 2 * other.best + margin || Self.isMuchLonger(tail: tail, than: other.tail)
  }

  /// Returns whether one tail exceeds another by more than the noise of a busy machine.
  static func isMuchLonger(tail: Int64, than other: Int64) -> Bool { tail >= 2 * other + 60_000 }
}

/// The longest and shortest delay of each recent second. Times are in monotonic microseconds.
struct LatencyWindow {
  private static let seconds = 20
  private static let bestSeconds = 4
  private static let tailSeconds = 4

  private var longest = InlineArray<20, Int64>(repeating: 0)
  private var shortest = InlineArray<4, Int64>(repeating: Latency.never)
  private var slot = 0
  private var slotEnds: Int64?
  private(set) var latency = Latency(best: Latency.never, tail: 0)

  /// The longest delay in the window.
  var peak: Int64 { longest.indices.reduce(0) { max($0, longest[$1]) } }

  /// Records a sample. `longest` may exceed `delay` to include the time in which no sample could be taken.
  mutating func add(_ delay: Int64, longest sample: Int64 = 0, _ now: Int64) {
    advance(now)
    let (low, high) = (min(delay, Latency.never), min(max(delay, sample), Latency.never))
    guard low < shortest[slot % Self.bestSeconds] || high > longest[slot] else { return }
    shortest[slot % Self.bestSeconds] = min(shortest[slot % Self.bestSeconds], low)
    longest[slot] = max(longest[slot], high)
    summarise()
  }

  /// Drops the seconds that have left the window.
  mutating func advance(_ now: Int64) {
    let ends = slotEnds ?? now
    guard now >= ends else { return }
    let passed = (now - ends) / 1_000_000 + 1
    slotEnds = ends + passed * 1_000_000
    for _ in 0..<min(Int(passed), Self.seconds) {
      slot = (slot + 1) % Self.seconds
      longest[slot] = 0
      shortest[slot % Self.bestSeconds] = Latency.never
    }
    summarise()
  }

  private mutating func summarise() {
    latency.best = shortest.indices.reduce(Latency.never) { min($0, shortest[$1]) }
    latency.tail = 0
    for i in longest.indices where longest[i] > latency.tail {
      let reached = longest.indices.count { longest[$0] >= longest[i] }
      if reached >= Self.tailSeconds { latency.tail = longest[i] }
    }
  }
}
