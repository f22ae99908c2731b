// Coordinator+Health: assesses this node's health, moves leadership away from an unhealthy leader,
// and drains a node before shutdown. This is the planned kind of failover; if a leader dies, Raft
// elects another.
//
// Invariants:
//   * A leader whose disk hangs for an election timeout steps down immediately. A leader whose
//     store or clock fails transfers leadership.
//   * A draining node keeps accepting writes and forwards them to the next leader, so its clients
//     see no errors.
// Not here: the peers' health reports (Health), measuring free space (Node), and the transfer
// protocol (Consensus+Transfer).

import Raft

extension Coordinator {
  /// The number of committed but unapplied entries above which a node counts as behind.
  private static let behindMax: UInt64 = 1_000

  // MARK: Inputs

  /// Reports whether the disk is low on space. While space is low on this node or the leader,
  /// only cancels and operator commands are admitted. Reads continue.
  public mutating func setSpace(isLow: Bool) { health.isSpaceLow = isLow }

  /// Starts a graceful shutdown. The node stops campaigning and retries a leadership transfer until
  /// it succeeds, but still accepts writes. The process may exit once `isDrained` is true.
  public mutating func drain() {
    health.isDraining = true
    updateCampaignPermission()
  }

  /// Sets whether this node should leave leadership to other nodes whenever one of them can lead.
  /// The node's other work is unaffected.
  public mutating func rest(_ isResting: Bool) { health.isResting = isResting }

  /// Sets whether local clients are waiting for time-driven events, such as the close of a candle
  /// without trades. While any node has such clients, the leader logs at least one entry per
  /// second, even if it is empty.
  public mutating func watchTime(_ isWatched: Bool) { health.watchesTime = isWatched }

  /// Rejects all new writes. Pending writes still complete.
  public mutating func rejectWrites() { health.rejectsWrites = true }

  /// Whether draining is complete: no writes or membership changes are pending, and this node
  /// either is not the leader or has no eligible successor.
  public var isDrained: Bool {
    health.isDraining && pending.count == 0 && memberChanges.isEmpty
      && (consensus.role != .leader || !hasTransferTarget)
  }

  /// Whether another responsive voter is able to lead.
  private var hasTransferTarget: Bool {
    hasOtherVoter { member, health in !member.isSuspect && health.isDisjoint(with: .unable) }
  }

  /// Returns whether another responsive voter satisfies `fits`.
  private func hasOtherVoter(_ fits: (MemberStatus, NodeHealth) -> Bool) -> Bool {
    consensus.members.contains { member in
      member.member.id != identity.id && member.standing == .voter
        && (member.ticksSinceContact ?? .max) <= settings.consensus.electionTicks
        && fits(member, health.of(member.member.id))
    }
  }

  // MARK: Health reports

  /// This node's current health flags.
  var ownHealth: NodeHealth {
    var present: NodeHealth = []
    if health.isSpaceLow { present.insert(.lowSpace) }
    if !may(.apply) { present.insert(.fenced) }
    if storeStalls { present.insert(.stalled) }
    if health.isDraining { present.insert(.draining) }
    if hasObsoleteReport { present.insert(.stateReplaced) }
    if isBehind || isStale || isSlow || health.isResting { present.insert(.behind) }
    if clock.isOff || clock.lacksAgreedTime { present.insert(.clockOff) }
    if health.watchesTime { present.insert(.watchesTime) }
    return present
  }

  /// Whether the apply backlog exceeds roughly a second's worth of entries. A restarted node
  /// acknowledges entries long before its state has caught up.
  private var isBehind: Bool {
    consensus.commit.value - machine.marker.applied.index.value > Self.behindMax
  }

  /// Whether this leader should yield because it was asked to avoid leadership (`rest`), is stale,
  /// knows no agreed time or is still catching up, and another node could lead immediately.
  private var shouldYieldLeadership: Bool {
    (health.isResting || isStale || othersMayKnowTime || isBehind && !mayPropose)
      && hasOtherVoter { member, health in !member.isSuspect && health.fitness == .able }
  }

  /// Whether this node only guesses the time, and its peers would report the same of themselves. Those of an
  /// older release may not.
  private var othersMayKnowTime: Bool {
    clock.isGuessed
      && peers.hellos.allSatisfy { $0.versions.upperBound >= gate.versions.upperBound }
  }

  /// Records a peer's health. The flags are empty after the peer disconnects.
  mutating func note(_ health: NodeHealth, of peer: NodeID, _ now: Moment) {
    self.health.note(health, of: peer)
    updateFitness(of: peer, now.monotonic)
  }

  /// Whether new orders are rejected because this node or the leader is low on disk space.
  public var lacksSpace: Bool {
    health.isSpaceLow || consensus.leader.map { health.of($0).contains(.lowSpace) } ?? false
  }

  mutating func announceHealth(_ now: Moment, _ effects: inout Effects) {
    let present = ownHealth
    guard health.shouldAnnounce(present, isMember: consensus.isActive, now.monotonic) else {
      return
    }
    for peer in peers.connected {
      effects.send(.health(present), to: peer, now)
    }
  }

  // MARK: Leadership

  /// Transfers leadership to the best candidate for an operator, if this node is the leader.
  public mutating func transferLeadership(_ now: Moment, _ effects: inout Effects) {
    consensus.transferLeadership(&output)
    if consensus.isTransferring { announce(.manual, now, &effects) }
    collect(now, &effects)
  }

  /// Transfers leadership to `target` for an operator. Returns `false` if this node is not the
  /// leader or the target cannot lead now.
  public mutating func transferLeadership(
    to target: NodeID, _ now: Moment, _ effects: inout Effects
  ) -> Bool {
    let isBegun = consensus.transferLeadership(to: target, &output)
    if isBegun { announce(.manual, now, &effects) }
    collect(now, &effects)
    return isBegun
  }

  /// Steps down immediately, if this node is the leader.
  public mutating func stepDown(_ now: Moment, _ effects: inout Effects) {
    consensus.stepDown(&output)
    collect(now, &effects)
  }

  /// Gives up leadership if this leader cannot serve well. The triggers are a wrong clock, a
  /// hanging disk, a stalled store, low disk space while another voter has enough, an apply
  /// backlog, a diverged state, a halted `apply`, a much faster voter, and a call to `drain` or
  /// `rest`.
  mutating func watchLeadership(_ now: Moment, _ effects: inout Effects) {
    health.disk.check(against: applied, now.monotonic)
    guard consensus.role == .leader else { return health.markFit() }
    let hangs = diskHangs(now)
    // A transfer may never finish over the link that makes this leader slow.
    let faster = fasterVoter
    let mustGo = clock.isOff || !may(.apply) || faster != nil
    let shouldGo =
      storeStalls || health.isDraining || (health.isSpaceLow && otherVoterHasSpace)
      || shouldYieldLeadership
    guard hangs || mustGo || shouldGo else { return health.markFit() }
    let nextAction =
      hangs
      ? .stepDown
      : health.nextAction(
        mustGo: mustGo, isTransferring: consensus.isTransferring, now.monotonic)
    switch nextAction {
    case .stay: break
    case .transfer:
      if let faster {
        _ = consensus.transferLeadership(to: faster, &output)
      } else {
        consensus.transferLeadership(&output)
      }
      if health.isDraining || health.isResting { announce(.drain, now, &effects) }
    case .stepDown:
      health.markFit()
      consensus.stepDown(&output)
    }
    collect(now, &effects)
  }

  /// Whether leadership can be transferred and another responsive voter has enough disk space.
  private var otherVoterHasSpace: Bool {
    hasTransferTarget && hasOtherVoter { _, health in !health.contains(.lowSpace) }
  }

  func diskHangs(_ now: Moment) -> Bool {
    health.disk.oldestWriteAge(now.monotonic) > settings.diskHangLimit
  }

  var storeStalls: Bool { health.disk.storeStalls(limit: settings.storeStallLimit) }
}
