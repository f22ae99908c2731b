// Measures the leader's latency from proposal to commit.
//
// Invariant: memory is bounded; entries over the limit are not measured.
// Not here: other metrics (Metrics).

import Raft

/// Tracks uncommitted proposals, oldest first.
struct CommitTimer {
  private static let watchedMax = 4096
  private var proposed: [(index: UInt64, at: Int64)] = []

  /// Records the entries that the leader appended at `now`.
  mutating func record(_ writes: [LogWrite], at now: Int64) {
    for write in writes {
      guard let last = write.entries.last, proposed.count < Self.watchedMax else { continue }
      proposed.append((last.index.value, now))
    }
  }

  /// Records the latency of proposals up to `committed`.
  mutating func measure(committed: UInt64, into times: Histogram) {
    let done = proposed.firstIndex { $0.index > committed } ?? proposed.count
    guard done > 0 else { return }
    for proposal in proposed[..<done] { times.add(since: proposal.at) }
    proposed.removeFirst(done)
  }

  /// Discards the proposals after a loss of leadership.
  mutating func reset() { proposed.removeAll(keepingCapacity: true) }
}
