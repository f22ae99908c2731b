// A Prometheus histogram.
//
// Invariant: thread-safe. A read is not atomic across buckets, but its total always equals the sum
// of the buckets read.
// Not here: formatting other metrics (Metrics).

import Synchronization

/// Counts observations in buckets with fixed upper bounds.
final class Histogram: Sendable {
  /// Bounds in microseconds, ranging from a fast sync to a hung disk.
  static let times: [UInt64] = [
    50, 100, 250, 500, 1000, 2500, 5000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000,
    1_000_000, 5_000_000,
  ]
  static let sizes: [UInt64] = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024]

  private let bounds: [UInt64]
  private let buckets: [Counter]
  private let sum = Counter()
  /// The number of recorded units per exported unit.
  private let scale: Double

  init(bounds: [UInt64], scale: Double = 1) {
    self.bounds = bounds
    self.scale = scale
    buckets = (0...bounds.count).map { _ in Counter() }
  }

  /// Returns a histogram that records microseconds and exports seconds.
  static func ofTimes() -> Histogram { Histogram(bounds: times, scale: 1e6) }

  func add(_ amount: UInt64) {
    buckets[bounds.firstIndex { amount <= $0 } ?? bounds.count].add()
    sum.add(amount)
  }

  /// Records the microseconds since `start` on the monotonic clock.
  func add(since start: Int64) { add(UInt64(max(0, SystemClock.monotonic() - start))) }

  /// The current count of each bucket.
  var counts: [UInt64] { buckets.map(\.current) }

  /// Returns the 99th percentile of the observations since `earlier`, a previous value of `counts`,
  /// or 0 if there are none. Interpolates within the bucket, as Prometheus does.
  func percentile99(since earlier: [UInt64]) -> UInt64 {
    let fresh = zip(counts, earlier).map { $0 - min($0, $1) }
    let total = fresh.reduce(0, +)
    var below: UInt64 = 0
    for (at, count) in fresh.enumerated() where count > 0 {
      guard (below + count) * 100 >= total * 99 else {
        below += count
        continue
      }
      guard at < bounds.count else { return bounds[bounds.count - 1] }
      let start = at == 0 ? 0 : bounds[at - 1]
      let part = (total * 99 - below * 100) * (bounds[at] - start) / (count * 100)
      return start + part
    }
    return 0
  }

  /// Formats the histogram in the Prometheus text format.
  func text(_ name: String, _ help: String) -> String {
    var out = "# HELP castle_\(name) \(help)\n# TYPE castle_\(name) histogram\n"
    var total: UInt64 = 0
    for (bound, bucket) in zip(bounds, buckets) {
      total += bucket.current
      out += "castle_\(name)_bucket{le=\"\(shown(bound))\"} \(total)\n"
    }
    total += buckets[bounds.count].current
    out += "castle_\(name)_bucket{le=\"+Inf\"} \(total)\n"
    out += "castle_\(name)_sum \(shown(sum.current))\ncastle_\(name)_count \(total)\n"
    return out
  }

  private func shown(_ amount: UInt64) -> String {
    // Multiplying by 1e-6 would not print exactly "0.1", and queries match bounds by their text.
    scale == 1 ? "\(amount)" : "\(Double(amount) / scale)"
  }
}
