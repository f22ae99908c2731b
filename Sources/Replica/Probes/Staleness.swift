// Staleness: measures the age of this node's data, and decides whether it is behind the majority.
//
// The leader responds to a probe with its commit index. Once this node has reached that index, its data is at least as
// new as the probe. Whatever stops the probe, the response or the entries therefore makes the data age, even on an idle
// cluster.
//
// Invariant: a node is stale only relative to the majority, so of a connected majority, the freshest node never is.
// Not here: sending probes (Coordinator+Probes), and naming the cause (Coordinator+Lag).

/// The age of this node's data. Times are in monotonic microseconds.
struct Staleness {
  enum State {
    /// The node has not caught up since it started.
    case starting
    case current
    case stale
  }

  /// The lags at which a node becomes stale, and current again.
  static let limit: Int64 = 3_000_000
  private static let recovered: Int64 = 1_000_000

  private(set) var state = State.starting
  /// The age of the data that is durable and visible to clients.
  private(set) var age: Int64 = 0
  /// How far `age` exceeds twice the majority's. The factor allows for nodes that fall behind together, but unevenly.
  private(set) var lag: Int64 = 0
  /// The time from sending a probe until its index is applied. A client's write at this node waits as long.
  private(set) var applyTimes = LatencyWindow()
  private var applied = ProbeQueue()
  private var stored = ProbeQueue()

  /// Records that the leader had committed `index` after `time`.
  mutating func expect(_ index: UInt64, since time: Int64) {
    applied.add(index, since: time)
    stored.add(index, since: time)
  }

  /// Drops the apply times, because those under a slow leader would hide which follower is slow.
  mutating func leaderChanged() { applyTimes = LatencyWindow() }

  /// Compares this node's progress with the expected indexes. Call it on every tick.
  ///
  /// - Parameter interval: The time between this node's probes.
  mutating func measure(
    applied index: UInt64, stored storedIndex: UInt64, since start: Int64, interval: Int64,
    _ now: Int64
  ) {
    let before = applied.reachedAt
    if applied.reach(index), state == .current, let before, let reached = applied.reachedAt {
      applyTimes.add(now - reached, longest: now - before - interval, now)
    }
    applyTimes.advance(now)
    _ = stored.reach(storedIndex)
    age = min(now - (stored.reachedAt ?? start), Latency.never)
  }

  /// Updates the state from the age of the majority's data.
  mutating func compare(majority: Int64, _ now: Int64) {
    lag = max(0, age - 2 * majority)
    if lag >= Self.limit {
      // An outage counts once, however long the node then takes to catch up.
      if state == .current { applyTimes.add(lag, now) }
      state = .stale
    } else if lag < Self.recovered, stored.reachedAt != nil || state == .stale {
      state = .current
    }
  }
}

/// The commit indexes that this node has yet to reach, each with the time of its probe.
private struct ProbeQueue {
  /// Enough for a lag of 100 seconds. Beyond it, the newest item is replaced.
  private static let countMax = 1024

  private var items: [(index: UInt64, sentAt: Int64)] = []
  /// The time of the newest probe whose index has been reached.
  private(set) var reachedAt: Int64?

  mutating func add(_ index: UInt64, since time: Int64) {
    while let last = items.last, last.index >= index || items.count >= Self.countMax {
      items.removeLast()
    }
    items.append((index, time))
  }

  /// Removes the items up to `index`, and returns whether there were any.
  mutating func reach(_ index: UInt64) -> Bool {
    let count = items.firstIndex { $0.index > index } ?? items.count
    guard count > 0 else { return false }
    reachedAt = max(reachedAt ?? .min, items[count - 1].sentAt)
    items.removeFirst(count)
    return true
  }
}
