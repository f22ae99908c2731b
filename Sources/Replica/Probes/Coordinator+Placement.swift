// Coordinator+Placement: moves leadership to a much faster voter, and keeps it from voters that are slow or keep
// failing.
//
// A voter's speed is its round trip to a majority, which it measures whether or not it leads. Its disk does not
// matter, because a commit waits for the same disks under any leader.
//
// Invariants:
//   * Speed takes precedence over priority. A drained or unhealthy voter is never chosen for its speed.
//   * If the next leader is as slow as the last, the load is the cause, and leadership stays.
//   * After a manual transfer, only a new fault moves leadership for ten minutes.
// Not here: the leader's local faults (Coordinator+Health), and the transfer protocol (Consensus+Transfer).

import Raft

/// The state of the decision on who should lead. Times are in monotonic microseconds.
struct LeaderPlacement {
  /// How long a manual transfer is respected, and how long a slow leader is tolerated.
  fileprivate static let hold: Int64 = 600_000_000
  /// How long a voter must be much faster. Reports are slightly older than the leader's own measurements.
  fileprivate static let confirmation: Int64 = 1_500_000
  /// The time after which a new leader's measurements include the work of leading.
  fileprivate static let trial: Int64 = 8_000_000
  /// The delay before a preferred voter leads again after its first failure.
  fileprivate static let firstDelay: Int64 = 4_000_000

  /// The voter to which this leader must hand over.
  fileprivate var fasterVoter: NodeID?
  fileprivate var fasterSince: Int64?
  fileprivate var ledSince: Int64 = 0
  /// Whether an operator has made this node the leader.
  fileprivate var isManual = false
  /// Whether this leader stays although another voter seems faster.
  fileprivate(set) var isExcused = false
  /// This node's round trip to a majority before it led.
  fileprivate var before = Latency.unknown
  private var announced: (reason: Probe.HandOver, at: Int64)?

  /// Records why the leader is about to hand over.
  mutating func announce(_ reason: Probe.HandOver, _ now: Int64) {
    if reason != .none { announced = (reason, now) }
  }

  /// Returns the reason for a hand-over that was announced a moment ago.
  func handOver(_ now: Int64) -> Probe.HandOver {
    announced.map { now - $0.at < 2_000_000 ? $0.reason : .none } ?? .none
  }
}

extension Coordinator {
  /// The voter to which this leader is handing over because it would be much faster.
  public var fasterVoter: NodeID? { health.probes.placement.fasterVoter }

  /// Tells the members why this leader is about to hand over, so that they do not count it as a failure.
  mutating func announce(_ reason: Probe.HandOver, _ now: Moment, _ effects: inout Effects) {
    guard consensus.role == .leader, health.probes.placement.handOver(now.monotonic) != reason
    else { return }
    health.probes.placement.announce(reason, now.monotonic)
    health.probes.hurry()
    sendProbes(now, &effects)
  }

  mutating func leaderChanged(from last: NodeID?, to leader: NodeID, _ now: Int64) {
    let (reason, own) = (health.probes.placement.handOver(now), health.probes.toMajority)
    func latency(of node: NodeID) -> Latency {
      health.probes.peers.report(of: node, now)?.toMajority ?? .unknown
    }
    var placement = LeaderPlacement()
    (placement.ledSince, placement.isManual, placement.before) = (now, reason == .manual, own)
    if placement.isManual {
      let voters = consensus.configuration?.voters ?? []
      placement.isExcused =
        health.probes.slowVoter.node == identity.id
        || voters.contains { own.isMuchSlower(than: latency(of: $0.id)) }
    } else if reason == .none, let last, health.probes.peers[last] != nil {
      placement.isExcused =
        latency(of: last) != .unknown && latency(of: last).isMuchSlower(than: own)
      // A voter may only have seemed slow because its leader was.
      if placement.isExcused { pardonSlowVoter(now) }
      // Yielding to a preferred voter is no failure.
      if consensus.priority(of: leader) <= consensus.priority(of: last) {
        health.probes.peers[last]?.lostLeadership.fail(now)
      }
    }
    health.probes.placement = placement
  }

  /// Tells Raft how fit a member is to lead.
  mutating func updateFitness(of peer: NodeID, _ now: Int64) {
    let reported = health.of(peer).fitness
    consensus.learnFitness(of: peer, reported == .able && avoids(peer, now) ? .avoided : reported)
  }

  /// Returns whether priority alone must not move leadership to a member.
  func avoids(_ peer: NodeID, _ now: Int64) -> Bool {
    if health.probes.placement.isManual { return true }
    guard let measured = health.probes.peers[peer] else { return false }
    let backoff = measured.lostLeadership
    let stableSince = max(backoff.failedAt, measured.interruptedAt)
    if now - stableSince < backoff.delay(first: LeaderPlacement.firstDelay, now) { return true }
    // An interruption is recorded only when it ends, and the member's own probes can arrive first.
    guard measured.hasResponded(since: now - PeerProbes.interruption) else { return true }
    let theirs = measured.report(now)?.toMajority ?? .unknown
    return theirs.isMuchSlower(than: health.probes.toMajority)
  }

  /// Updates the fitness of the voters and, on the leader, looks for a much faster one.
  mutating func watchPlacement(_ configuration: Configuration, _ now: Int64) {
    let led = now - health.probes.placement.ledSince
    if led >= LeaderPlacement.hold {
      (health.probes.placement.isManual, health.probes.placement.isExcused) = (false, false)
    }
    for voter in configuration.voters where voter.id != identity.id {
      updateFitness(of: voter.id, now)
    }
    if led >= LeaderPlacement.trial, !health.probes.placement.isManual,
      !health.probes.toMajority.isMuchSlower(than: health.probes.placement.before)
    {
      health.probes.placement.isExcused = false
    }
    let mayMove = consensus.role == .leader && !health.probes.placement.isExcused
    let faster = mayMove ? muchFasterVoter(configuration, now) : nil
    let since = faster == nil ? nil : health.probes.placement.fasterSince ?? now
    health.probes.placement.fasterSince = since
    health.probes.placement.fasterVoter =
      now - (since ?? now) >= LeaderPlacement.confirmation ? faster : nil
  }

  /// Returns the best of the voters that would be much faster than this node: one that has not failed recently, then
  /// the one with the highest priority, then the fastest.
  private func muchFasterVoter(_ configuration: Configuration, _ now: Int64) -> NodeID? {
    guard !configuration.isJoint else { return nil }
    let own = health.probes.toMajority
    var best: (id: NodeID, rank: (Int, UInt8, Int64))?
    for voter in configuration.voters where voter.id != identity.id {
      guard health.of(voter.id).fitness == .able,
        let theirs = health.probes.peers.report(of: voter.id, now)?.toMajority,
        own.isMuchSlower(than: theirs), !theirs.isMuchSlower(than: own),
        consensus.mayTakeOver(voter.id)
      else { continue }
      if injector.has(.keepsSlowLeader) { return nil }
      let rank = (avoids(voter.id, now) ? 0 : 1, consensus.priority(of: voter.id), -theirs.tail)
      if best.map({ rank > $0.rank }) ?? true { best = (voter.id, rank) }
    }
    return best?.id
  }
}
