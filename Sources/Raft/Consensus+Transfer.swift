// Consensus+Transfer: leadership transfer (Raft thesis, section 3.10) and leader priorities.
//
// Invariants:
//   * The leader accepts no proposals during a transfer, so that the target can catch up.
//   * The target is told to campaign only after it has durably stored the leader's whole log.
//   * If the transfer does not complete within an election timeout and two round trips, the leader
//     resumes normal work.
//   * A node that is unable to lead is never the target. A node in poor health is chosen only if no
//     healthy node has caught up.
//   * A lower-priority node waits longer before campaigning. The extra wait halves after each
//     election timeout without a leader.
// Not here: deciding when to transfer, for example on SIGTERM (Node).

/// A node's suitability as leader, regardless of its log.
public enum Fitness: Sendable {
  case able
  /// The node is healthy, but its priority does not count, for example because it keeps failing.
  case avoided
  /// The node can lead but would soon transfer leadership, for example because its disk is nearly
  /// full or its store has stalled.
  case poor
  /// The node must not lead, because it is shutting down or its state is unusable.
  case unable
}

extension Consensus {
  /// Transfers leadership to the best responsive voter, preferring nodes that are healthy, caught
  /// up and of high priority. Does nothing if this node is not the leader, there is no eligible
  /// target, or a transfer is already in progress.
  public mutating func transferLeadership(_ out: inout Output) {
    guard role == .leader, let configuration = configurations.effective else { return }
    beginTransfer(to: bestTarget(among: configuration.voters), &out)
    finish(&out)
  }

  /// Transfers leadership to `target` and returns whether the transfer started. This node must be
  /// the leader and not be transferring to another node. The target must be a responsive voter that
  /// is able to lead and has an intact log.
  public mutating func transferLeadership(to target: NodeID, _ out: inout Output) -> Bool {
    guard mayTakeOver(target), leading.transfer == nil || leading.transfer?.target == target
    else { return false }
    beginTransfer(to: target, &out)
    finish(&out)
    return true
  }

  /// Returns whether this node is the leader and could transfer leadership to `target`.
  public func mayTakeOver(_ target: NodeID) -> Bool {
    guard role == .leader, let configuration = configurations.effective,
      let i = position(of: target)
    else { return false }
    return configuration.voters.contains { $0.id == target } && isResponsive(target)
      && fitness(of: target) != .unable && !progress[i].isSuspect
  }

  /// Whether a leadership transfer is in progress.
  public var isTransferring: Bool { leading.transfer != nil }

  mutating func beginTransfer(to target: NodeID?, _ out: inout Output) {
    guard leading.transfer == nil, let target else { return }
    hit(.transferBegun)
    leading.transfer = (target, now)
    continueTransfer(&out)
  }

  /// Returns the best transfer target. Caught-up voters rank by their fitness, and lagging voters
  /// last. Ties are broken by priority (among caught-up voters), match index and id.
  func bestTarget(among voters: [Member]) -> NodeID? {
    var best: (i: Int, grade: Int, priority: UInt8)?
    for voter in voters {
      guard voter.id != id, isResponsive(voter.id), let i = position(of: voter.id),
        !progress[i].isSuspect, progress[i].state != .snapshot, fitness(of: voter.id) != .unable
      else { continue }
      let fitness = fitness(of: voter.id)
      let grade = !hasCaughtUp(i) ? 0 : fitness == .poor ? 1 : fitness == .avoided ? 2 : 3
      let candidate = (i: i, grade: grade, priority: grade == 0 ? 0 : priority(of: voter.id))
      guard let present = best else {
        best = candidate
        continue
      }
      let isBetter =
        candidate.grade != present.grade
        ? candidate.grade > present.grade
        : candidate.priority != present.priority
          ? candidate.priority > present.priority
          : progress[i].match > progress[present.i].match
      if isBetter { best = candidate }
    }
    return best.map { progress[$0.i].id }
  }

  /// Records a node's fitness to lead, which applies until the next update.
  public mutating func learnFitness(of node: NodeID, _ fitness: Fitness) {
    self.fitness.removeAll { $0.id == node }
    guard fitness != .able else { return }
    let members = configurations.effective
    if self.fitness.count >= Self.knownMax {
      self.fitness.removeAll { members?.member($0.id) == nil }
    }
    if self.fitness.count < Self.knownMax { self.fitness.append((node, fitness)) }
  }

  /// The maximum number of nodes whose fitness and priority are tracked. Former members are evicted
  /// when the limit is reached.
  private static let knownMax = 2 * Configuration.votersMax + Configuration.learnersMax

  func fitness(of node: NodeID) -> Fitness {
    for known in fitness where known.id == node { return known.fitness }
    return .able
  }

  /// Tells the target to campaign once it has the whole log. The message can be lost, so it is
  /// resent after every response.
  mutating func continueTransfer(_ out: inout Output) {
    guard role == .leader, let transfer = leading.transfer, let i = position(of: transfer.target)
    else { return }
    guard progress[i].match == log.last.index || has(.transferTooEarly) else { return }
    send(.timeoutNow, to: transfer.target, &out)
  }

  /// Aborts a transfer that has timed out.
  mutating func expireTransfer() {
    guard let transfer = leading.transfer else { return }
    let roundTrip = position(of: transfer.target).map { progress[$0].roundTrip } ?? 0
    guard now - transfer.since > UInt64(settings.electionTicks + 2 * roundTrip) else { return }
    hit(.transferAborted)
    leading.transfer = nil
    leading.priorityTransferDelay = min(
      2 * leading.priorityTransferDelay, 64 * UInt64(settings.stableTicks))
    leading.servesSince = now
  }

  /// Campaigns immediately at the request of the current leader.
  mutating func receiveTimeoutNow(_ from: NodeID, _ out: inout Output) {
    guard role == .follower, leader == from, mayCampaign,
      let configuration = configurations.effective,
      configuration.voters.contains(where: { $0.id == id })
    else { return }
    startElection(transfer: true, &out)
  }

  // MARK: Priorities

  /// Records a node's leader priority, which peers report when they connect. For this node, it
  /// overrides `Settings.priority`.
  public mutating func learnPriority(of node: NodeID, _ priority: UInt8) {
    if let i = priorities.firstIndex(where: { $0.id == node }) {
      priorities[i].priority = priority
      return
    }
    let members = configurations.effective
    if priorities.count >= Self.knownMax {
      priorities.removeAll { members?.member($0.id) == nil }
    }
    if priorities.count < Self.knownMax { priorities.append((node, priority)) }
  }

  /// Returns a node's priority, or 100 if it is unknown.
  public func priority(of node: NodeID) -> UInt8 {
    for known in priorities where known.id == node { return known.priority }
    return node == id ? settings.priority : 100
  }

  /// Returns the number of voters with a higher priority than this node. With `ties`, voters with
  /// equal priority and a lower id also count.
  func rank(among voters: [Member], ties: Bool) -> Int {
    let own = priority(of: id)
    var rank = 0
    for voter in voters where voter.id != id {
      let other = priority(of: voter.id)
      if other > own || (ties && other == own && voter.id < id) { rank += 1 }
    }
    return rank
  }

  /// Returns the extra ticks that this node waits before campaigning because of its priority.
  mutating func priorityWait() -> Int {
    guard let configuration = configurations.effective else { return 0 }
    let rank = rank(among: configuration.voters, ties: false)
    guard rank > 0 else { return 0 }
    let wait = (min(rank, 4) * settings.electionTicks) >> min(election.timeoutsWithoutLeader, 16)
    if wait > 0 { hit(.priorityWaited) }
    return wait
  }

  /// Transfers leadership to a caught-up voter of higher priority, once this leader has been stable
  /// for long enough.
  mutating func transferIfOutranked(_ out: inout Output) {
    guard role == .leader, leading.transfer == nil, commit >= leading.termStart,
      !priorities.isEmpty,
      now - leading.servesSince >= leading.priorityTransferDelay,
      let configuration = configurations.effective,
      !configuration.isJoint, configurations.effectiveIndex <= commit,
      let target = bestTarget(among: configuration.voters), priority(of: target) > priority(of: id),
      fitness(of: target) == .able, let i = position(of: target),
      progress[i].caughtUpIntervals >= Self.intervalsForPromotion
    else { return }
    hit(.priorityHandOver)
    beginTransfer(to: target, &out)
  }
}
