// Coordinator+Probes: exchanges probes with the other members, and acts on what they measure.
//
// Raft notices only a leader that is silent. Probes also find a node that is stale or slow, whatever the cause.
//
// Not here: the message (Probe), the slow voter (Coordinator+SlowVoter), and moving leadership
// (Coordinator+Placement).

import Raft

/// The results of this node's probes. Times are in monotonic microseconds.
struct Probes {
  /// How long a node measures before others may compare themselves with it. A shorter window hides slowness.
  fileprivate static let warmUp: Int64 = 10_000_000

  var peers = PeerProbes()
  var staleness = Staleness()
  var slowVoter = SlowVoter()
  var placement = LeaderPlacement()
  var causes = LagCauses()
  /// This node's round trip to a majority of the voters.
  fileprivate(set) var toMajority = Latency.unknown
  /// The measurements that this node sends in its probes.
  fileprivate(set) var report = Probe.Report()
  /// When this node began to send probes, and when it last did.
  fileprivate var startedAt: Int64?
  fileprivate var sentAt: Int64?
  /// The leader and its term at the last tick.
  fileprivate(set) var leader: (id: NodeID, term: Term)?

  /// The round trip to a majority without any queueing, or 0 if it is not known.
  var distance: Int64 { toMajority.best == Latency.never ? 0 : toMajority.best }

  /// Makes the next tick send probes to all members.
  mutating func hurry() {
    sentAt = nil
    for i in peers.all.indices { peers.all[i].probedAt = nil }
  }
}

extension Coordinator {
  mutating func tickProbes(_ moment: Moment, _ effects: inout Effects) {
    guard let configuration = consensus.configuration else { return }
    let now = moment.monotonic
    let start = health.probes.startedAt ?? now
    health.probes.startedAt = start
    followLeader(now)
    let isDue = Self.isDue(health.probes.sentAt, Probe.interval, now)
    if isDue, consensus.leader == identity.id {
      health.probes.staleness.expect(commitIndex, since: now)
    }
    health.probes.causes.sample(writeAge: health.disk.oldestWriteAge(now), now)
    health.probes.staleness.measure(
      applied: appliedIndex, stored: min(applied.stored, consensus.durableIndex.value),
      since: start, interval: Probe.interval(amongVoters: configuration.isVoter(identity.id)), now)
    guard isDue || health.probes.staleness.state != .current else { return }
    // A voter without a recent report counts as current. Otherwise an isolated node would never be stale. With an
    // even number of voters, half stand in for the majority, so that one of two voters can be stale.
    let majority = configuration.lowestOfMajority(orHalf: true) {
      $0 == identity.id
        ? health.probes.staleness.age : health.probes.peers.report(of: $0, now)?.staleness ?? 0
    }
    health.probes.staleness.compare(majority: majority, now)
    guard isDue else { return }
    health.probes.peers.follow(configuration, own: identity.id, now)
    measureLinks(configuration, isWarm: now - start >= Probes.warmUp, now)
    watchSlowVoter(configuration, now)
    watchPlacement(configuration, now)
    updateLagCause(now)
    health.probes.sentAt = now
    sendProbes(moment, &effects)
  }

  private static func isDue(_ last: Int64?, _ interval: Int64, _ now: Int64) -> Bool {
    last.map { now - $0 >= interval - tickInterval / 2 } ?? true
  }

  private mutating func followLeader(_ now: Int64) {
    guard let leader = consensus.leader else { return }
    let last = health.probes.leader
    guard last?.id != leader || last?.term != consensus.term else { return }
    health.probes.leader = (leader, consensus.term)
    health.probes.hurry()
    health.probes.slowVoter.restartTimer()
    guard last?.id != leader else { return }
    health.probes.staleness.leaderChanged()
    leaderChanged(from: last?.id, to: leader, now)
  }

  private mutating func measureLinks(_ configuration: Configuration, isWarm: Bool, _ now: Int64) {
    func roundTrip(_ node: NodeID) -> Latency {
      node == identity.id ? .zero : health.probes.peers.roundTrip(to: node, now)
    }
    let toMajority = Latency(
      best: configuration.lowestOfMajority { roundTrip($0).best },
      tail: configuration.lowestOfMajority { roundTrip($0).tail })
    // After the loss of a region, an election may need the most distant voter.
    var longest = 0
    for i in health.probes.peers.all.indices {
      let peer = health.probes.peers.all[i].id
      let best = health.probes.peers.all[i].roundTrip(now).best
      guard best != Latency.never else { continue }
      consensus.learnRoundTrip(to: peer, ticks: Int(best / Self.tickInterval))
      if configuration.isVoter(peer) { longest = max(longest, Int(best / Self.tickInterval)) }
    }
    consensus.learnRoundTrip(ticks: longest)
    health.probes.toMajority = toMajority
    health.probes.report = Probe.Report(
      staleness: health.probes.staleness.age,
      applyTail: isWarm ? health.probes.staleness.applyTimes.latency.tail : Latency.never,
      toMajority: isWarm ? toMajority : .unknown)
  }

  /// Sends the probes that are due.
  mutating func sendProbes(_ moment: Moment, _ effects: inout Effects) {
    let now = moment.monotonic
    for i in health.probes.peers.all.indices {
      let peer = health.probes.peers.all[i].id
      guard
        Self.isDue(health.probes.peers.all[i].probedAt, health.probes.peers.all[i].interval, now),
        peers.isConnected(peer)
      else { continue }
      health.probes.peers.all[i].probedAt = now
      effects.send(.probe(probe(sentAt: now, isResponse: false, now)), to: peer, moment)
    }
  }

  private func probe(sentAt: Int64, isResponse: Bool, _ now: Int64) -> Probe {
    var probe = Probe(isResponse: isResponse, sentAt: sentAt, report: health.probes.report)
    guard consensus.role == .leader else { return probe }
    probe.commit = commitIndex
    probe.slowVoter = health.probes.slowVoter.node
    probe.handOver = health.probes.placement.handOver(now)
    return probe
  }

  mutating func take(_ probe: Probe, from peer: NodeID, _ moment: Moment, _ effects: inout Effects)
  {
    let now = moment.monotonic
    if !probe.isResponse {
      effects.send(
        .probe(self.probe(sentAt: probe.sentAt, isResponse: true, now)), to: peer, moment)
    }
    guard let start = health.probes.startedAt else { return }
    let isNew = health.probes.peers.take(probe, from: peer, since: start, now)
    guard peer == consensus.leader, let commit = probe.commit else { return }
    if isNew { health.probes.staleness.expect(commit, since: probe.sentAt) }
    setSlowVoter(probe.slowVoter, now)
    health.probes.placement.announce(probe.handOver, now)
  }
}
