// AvailabilityTrial: an availability test that injects one fault into a healthy cluster and checks
// that its impact is limited.
//
// Safety checks cannot detect a cluster that is correct but makes no progress. A trial suspends all
// other faults and injects one partial (grey) failure. Depending on the failure, clients must be
// served within a time limit, the leader must keep or lose its role, or a node must leave service.
// Invariant: a trial starts and ends with all nodes running, and no other fault occurs during it.
// Not here: faults whose impact is unlimited (World+Faults).

import Raft

/// An availability trial in progress.
struct AvailabilityTrial {
  enum Kind: CaseIterable {
    /// The leader's disk hangs while its process keeps running.
    case leaderDiskHangs
    /// The leader can send messages but not receive them.
    case leaderIsDeaf
    /// The leader can receive messages but not send them.
    case leaderIsMute
    /// A follower can send messages but not receive them. The leader must not change.
    case followerIsDeaf
    /// A follower can receive messages but not send them. It must leave service.
    case followerIsMute
    /// The leader's link has a long round trip. Another node must take over.
    case leaderIsSlow
    /// The leader and one follower cannot reach each other. All other links work.
    case bridge
    /// The leader transfers leadership. Another node must lead the next term.
    case handOver
    /// All clocks move to an hour behind the log, as when fast clocks are corrected. Clients that
    /// use the exchange's time must still be served.
    case clocksPutRight
  }

  var kind: Kind
  var commit: Int
  var term: UInt64
  var position: Int
  var follower: Int
  /// The time after which requests timestamped with the exchange's time must be accepted.
  var settled: Int64
}

extension World {
  /// The time allowed for the cluster to resume service, in microseconds. It allows for several
  /// unlucky election timeouts.
  private var bound: Int64 {
    Int64(swarm.electionTicks) * swarm.tick * 12 + 60 * swarm.network.delay.upperBound
  }

  /// Whether the cluster is healthy: all nodes are running, and none is blocked, slow or lagging.
  private var isHealthy: Bool {
    endings.isEmpty && !targetedFault.isOn && network.blocked.allSatisfy { $0 == 0 }
      && network.clogged.allSatisfy { $0 <= time } && swarm.network.lossPercent == 0
      && ask == nil
      && nodes.allSatisfy { $0.standing != .running || isMember($0) }
      && nodes.filter { $0.standing == .running }.allSatisfy {
        $0.boot != nil && $0.machine.pausedUntil <= time && $0.machine.diskHangsUntil <= time
          && $0.machine.diskSlowness == 1 && !$0.disk.isArmed
          && !$0.isUnhealthy && $0.boot?.coordinator.ready == true
          && $0.machine.wallOffset.magnitude < 400_000 && $0.machine.drift == 0
          && ($0.boot?.coordinator.appliedIndex ?? 0) + 20 >= canonicalCount
      }
  }

  private var canonicalCount: UInt64 { UInt64(checker.canonical.count) }

  /// Starts a trial if the cluster is healthy. Returns how long other faults must wait, or `nil` if
  /// no trial started.
  func beginTrial() -> Int64? {
    guard isHealthy, let leader, let boot = leader.boot, nodes.count > 2,
      boot.coordinator.commitIndex > 10, boot.coordinator.ready,
      let present = boot.coordinator.configuration, !present.isJoint, present.learners.isEmpty,
      present.voters.count > 2
    else { return nil }
    let others = nodes.filter { $0.position != leader.position && $0.standing == .running }
    let other = chance.pick(others)
    let kinds = AvailabilityTrial.Kind.allCases.filter {
      mayRun($0, on: boot)
    }
    let kind = chance.pick(kinds)
    let length =
      switch kind {
      case .clocksPutRight: bound + 6_000_000
      case .followerIsMute: Int64(5_000_000)
      case .leaderIsSlow: Int64(15_000_000)
      default: bound
      }
    let trial = AvailabilityTrial(
      kind: kind, commit: checker.canonical.count, term: boot.coordinator.term,
      position: leader.position, follower: other.position,
      settled: time + bound)
    switch kind {
    case .leaderDiskHangs: leader.machine.diskHangsUntil = time + length + 1_000_000
    case .leaderIsDeaf: cut(others.map { ($0.position, leader.position) }, for: length)
    case .leaderIsMute: cut(others.map { (leader.position, $0.position) }, for: length)
    case .followerIsDeaf:
      cut(
        nodes.filter { $0.position != other.position && $0.standing == .running }.map {
          ($0.position, other.position)
        }, for: length)
    case .followerIsMute: cut(nodes.map { (other.position, $0.position) }, for: length)
    case .leaderIsSlow:
      leader.machine.link.delay = 75_000
      later(length) { leader.machine.link.delay = 0 }
    case .bridge:
      cut([(leader.position, other.position), (other.position, leader.position)], for: length)
    case .handOver:
      boot.coordinator.transferLeadership(leader.now(time), &boot.effects)
      scheduleIteration(leader, boot)
    case .clocksPutRight:
      for node in nodes { node.machine.wallOffset -= 3_600_000_000 }
      later(length) { [unowned self] in
        for node in nodes { node.machine.wallOffset += 3_600_000_000 }
      }
    }
    trace("trial: \(kind)")
    trialEnds = time + length
    later(length - 1_000) { [unowned self] in if phase == .active { verify(trial) } }
    return length + 2_000_000
  }

  /// Returns whether the outcome of a trial is determined by its own fault.
  private func mayRun(_ kind: AvailabilityTrial.Kind, on leader: Boot) -> Bool {
    switch kind {
    case .followerIsMute, .leaderIsSlow:
      // The delay must stand out from the network's own.
      swarm.network.delay.upperBound <= 10_000
        && !leader.coordinator.isExcusedLeader
    case .followerIsDeaf, .handOver:
      // Priorities and the slowness of a recent fault would move leadership too.
      swarm.preference.priorities.isEmpty
        && nodes.allSatisfy { $0.boot?.coordinator.hasSlowLink != true }
    default: true
    }
  }

  private func cut(_ ways: [(Int, Int)], for length: Int64) {
    for way in ways { setBlocked(way.0, way.1, 1) }
    later(length) { [unowned self] in
      for way in ways { setBlocked(way.0, way.1, -1) }
    }
  }

  private func verify(_ trial: AvailabilityTrial) {
    let term = nodes.compactMap { $0.boot?.coordinator.term }.max() ?? 0
    let served = checker.canonical.count > trial.commit
    switch trial.kind {
    case .leaderDiskHangs, .leaderIsDeaf, .leaderIsMute, .bridge, .clocksPutRight:
      if !served {
        checker.fail(
          "availability", "nothing was committed for \(bound / 1_000) ms (\(trial.kind))")
      }
      if trial.kind == .leaderDiskHangs, leader?.position == trial.position,
        leader?.boot?.coordinator.term == trial.term
      {
        checker.fail("availability", "node \(trial.position + 1) leads though its disk hangs")
      }
      if trial.kind == .clocksPutRight, aheadOfLog > trial.settled {
        checker.fail(
          "availability",
          "the time that a client fetched \((time - aheadOfLog) / 1_000) ms ago was rejected as ahead of the log"
        )
      }
    case .followerIsDeaf:
      if term != trial.term || leader?.position != trial.position {
        checker.fail("availability", "a deaf follower unseated the leader of term \(trial.term)")
      }
    case .followerIsMute:
      if nodes[trial.follower].boot?.coordinator.ready == true {
        checker.fail("availability", "node \(trial.follower + 1) is ready though it cannot send")
      }
    case .leaderIsSlow:
      if leader?.position == trial.position {
        checker.fail("availability", "node \(trial.position + 1) leads though its link is slow")
      }
    case .handOver:
      if leader?.position == trial.position || term != trial.term + 1 {
        checker.fail(
          "availability",
          "a leadership transfer in term \(trial.term) ended with \(leader?.id.description ?? "no leader") in term \(term)"
        )
      }
    }
  }
}
