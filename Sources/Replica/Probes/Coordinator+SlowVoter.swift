// Coordinator+SlowVoter: takes a voter out of service while it is much slower than the others.
//
// The leader decides and tells the others in its probes, so the next leader continues from the same decision.
//
// Invariants:
//   * At most one voter is out of service as slow, and only while a majority of the voters serves.
//   * The slow voter still votes and replicates. Only its readiness changes.
// Not here: nodes that have stopped making progress (Staleness), and slow leaders (Coordinator+Placement).

import Raft

/// The voter that is out of service as slow. Times are in monotonic microseconds.
struct SlowVoter {
  /// How long a voter must keep up before it returns for the first time.
  fileprivate static let firstDelay: Int64 = 10_000_000
  /// How long a voter must be much slower. Under a slow leader, one follower's tail grows before the others'. The last
  /// slow voter also learns in this time that it has returned.
  fileprivate static let confirmation: Int64 = 2_000_000

  var node: NodeID?
  /// Since when the slow voter has kept up or, without one, since when a voter has been much slower.
  fileprivate var since: Int64?

  mutating func restartTimer() { since = nil }
}

extension Coordinator {
  /// Whether this node is the slow voter.
  var isSlow: Bool { health.probes.slowVoter.node == identity.id && consensus.role != .leader }

  mutating func setSlowVoter(_ node: NodeID?, _ now: Int64) {
    guard node != health.probes.slowVoter.node else { return }
    health.probes.slowVoter = SlowVoter(node: node)
    updateLagCause(now)
    if let node { health.probes.peers[node]?.wasSlow.fail(now) }
  }

  /// Releases the slow voter, and forgets that it was slow.
  mutating func pardonSlowVoter(_ now: Int64) {
    if let slow = health.probes.slowVoter.node { health.probes.peers[slow]?.wasSlow = Backoff() }
    setSlowVoter(nil, now)
  }

  /// On the leader, selects or releases the slow voter.
  mutating func watchSlowVoter(_ configuration: Configuration, _ now: Int64) {
    if let slow = health.probes.slowVoter.node { health.probes.peers[slow]?.wasSlow.prolong(now) }
    guard consensus.role == .leader else { return }
    let since = health.probes.slowVoter.since ?? now
    health.probes.slowVoter.since = since
    guard let slow = health.probes.slowVoter.node else {
      guard let voter = muchSlowerVoter(configuration, now) else {
        return health.probes.slowVoter.restartTimer()
      }
      if now - since >= SlowVoter.confirmation { setSlowVoter(voter, now) }
      return
    }
    let others = applyTail(ofMajority: configuration, without: slow, now)
    // A voter that sends no reports is unready anyway. Releasing it lets another voter be selected as slow.
    guard configuration.isVoter(slow), others != Latency.never,
      let peer = health.probes.peers[slow], let tail = peer.report(now)?.applyTail
    else { return setSlowVoter(nil, now) }
    let delay = peer.wasSlow.delay(first: SlowVoter.firstDelay, now)
    if tail != Latency.never, Latency.isMuchLonger(tail: tail, than: others) {
      health.probes.slowVoter.restartTimer()
    } else if tail == Latency.never || now - since >= delay {
      // A restarted voter has no measurements yet, and an upgrade must not wait for its back-off.
      setSlowVoter(nil, now)
    }
  }

  private func muchSlowerVoter(_ configuration: Configuration, _ now: Int64) -> NodeID? {
    var slowest: (id: NodeID, tail: Int64)?
    for voter in configuration.voters where voter.id != identity.id {
      let tail = applyTail(ofServing: voter.id, now)
      if tail != Latency.never, tail > slowest?.tail ?? 0 { slowest = (voter.id, tail) }
    }
    guard let slowest else { return nil }
    let others = applyTail(ofMajority: configuration, without: slowest.id, now)
    return Latency.isMuchLonger(tail: slowest.tail, than: others) ? slowest.id : nil
  }

  private func applyTail(ofMajority configuration: Configuration, without: NodeID, _ now: Int64)
    -> Int64
  {
    configuration.lowestOfMajority { $0 == without ? Latency.never : applyTail(ofServing: $0, now) }
  }

  /// Returns a voter's tail, or `Latency.never` if it is unhealthy, drained or has not reported one.
  private func applyTail(ofServing voter: NodeID, _ now: Int64) -> Int64 {
    let isOwn = voter == identity.id
    guard (isOwn ? ownHealth : health.of(voter)).fitness == .able else { return Latency.never }
    let report = isOwn ? health.probes.report : health.probes.peers.report(of: voter, now)
    return report?.applyTail ?? Latency.never
  }
}
