// Coordinator+Lag: names the likely cause when this node is stale or slow.
//
// Invariant: the cause is for operators only, and decides nothing.
// Not here: deciding that the node is stale (Staleness) or slow (Coordinator+SlowVoter).

import Raft

/// The likely cause of a node's lag. Raw values are metric labels.
public enum LagCause: String, CaseIterable, Sendable {
  case disk, store, cpu, blocked, delay, loss, backlog

  /// The cause and its remedy, for operators.
  var advice: String {
    switch self {
    case .disk: "its log writes are slow or hang: check the disk"
    case .store: "its state store is not keeping up: check the disk and the load of queries"
    case .cpu: "its process keeps stalling: check the CPU quota, swap and other load on the machine"
    case .blocked:
      "no leader responds to it: check that a majority is running, that the peer port is open in both"
        + " directions, and the MTU"
    case .delay: "its round trip to the leader is long: check the route and the bandwidth"
    case .loss: "its link to the leader keeps stalling: check for packet loss and the bandwidth"
    case .backlog: "it has a backlog of log entries: wait, or check the CPU and the bandwidth"
    }
  }
}

/// The measurements that only serve to name a cause. Times are in monotonic microseconds.
struct LagCauses {
  /// How long a cause stays, because every change is logged.
  fileprivate static let hold: Int64 = 3_000_000

  fileprivate var writes = LatencyWindow()
  fileprivate var pauses = LatencyWindow()
  fileprivate var found: (cause: LagCause, at: Int64)?
  private var tickedAt: Int64?

  /// Records the age of the oldest pending log write and the time since the last tick.
  mutating func sample(writeAge: Int64, _ now: Int64) {
    writes.add(writeAge, now)
    pauses.add(now - (tickedAt ?? now), now)
    tickedAt = now
  }
}

extension Coordinator {
  /// Whether this node's data is much older than the majority's.
  var isStale: Bool { health.probes.staleness.state == .stale && !injector.has(.servesStale) }

  var lagStatus: ReplicaStatus.Lag {
    ReplicaStatus.Lag(
      staleness: health.probes.staleness.age, behindMajority: health.probes.staleness.lag,
      state: isStale ? .stale : isSlow ? .slow : nil,
      cause: health.probes.causes.found?.cause ?? .backlog)
  }

  mutating func updateLagCause(_ now: Int64) {
    guard isStale || isSlow else {
      health.probes.causes.found = nil
      return
    }
    if let found = health.probes.causes.found, now - found.at < LagCauses.hold { return }
    // A slow voter that has recovered keeps its cause until it returns.
    let cause = likelyCause(now)
    let isKept = !isStale && cause == .backlog
    health.probes.causes.found = (isKept ? health.probes.causes.found?.cause ?? cause : cause, now)
  }

  /// Returns the first local or remote delay that explains at least half of the lag.
  private func likelyCause(_ now: Int64) -> LagCause {
    let tail = health.probes.staleness.applyTimes.latency.tail
    let half = isStale ? Staleness.limit / 2 : max(tail / 2, 30_000)
    func explains(_ window: LatencyWindow) -> Bool {
      (isStale ? window.peak : window.latency.tail) >= half
    }
    if explains(health.probes.causes.pauses) { return .cpu }
    if explains(health.probes.causes.writes) { return .disk }
    // A link that loses packets also makes a node lose its leader for moments.
    guard let leader = isStale ? consensus.leader : health.probes.leader?.id else {
      return .blocked
    }
    if let link = health.probes.peers[leader] {
      guard link.hasResponded(since: now - 1_000_000) else { return .blocked }
      if link.roundTrip(now).best >= half { return .delay }
      if explains(link.roundTrips) { return .loss }
    }
    return storeStalls || isStale && appliedIndex == commitIndex && storedIndex < appliedIndex
      ? .store : .backlog
  }
}
