// Checker+Finish: the final checks after all faults are healed: liveness, state convergence, and
// every response against a replay of the log.
//
// Not here: checks that run at every step (Checker).

import Raft
import Replica
import Schema

extension World {
  /// Whether so many voters are permanently lost that the cluster must halt.
  var mustHalt: Bool {
    let voters = checker.committedConfiguration?.voters ?? members
    let gone = voters.count { voter in
      guard let node = node(voter.id) else { return true }
      return node.refusal != nil || node.injected.isLost
    }
    return gone * 2 >= voters.count
  }

  /// Returns the members that are expected to recover without an operator. Excludes nodes that lost
  /// their disk, and nodes with unreadable votes if there are two or more
  /// (docs/internals/decisions/0006).
  func rest(of configuration: Configuration) -> [SimNode] {
    let all = configuration.members.compactMap { node($0.id) }
      .filter { $0.refusal == nil && !$0.injected.isLost }
    let unreadable = all.filter { $0.boot?.coordinator.isVoteUnreadable ?? false }
    guard unreadable.count > 1 else { return all }
    mark(.votesUnreadable)
    return all.filter { node in !unreadable.contains { $0 === node } }
  }

  /// Whether the cluster has converged and has no work left.
  var hasConverged: Bool {
    guard let leader, let boot = leader.boot, let present = boot.coordinator.configuration,
      clients.allSatisfy({ $0.operation == nil }), !present.isJoint, mayRest(at: present, boot),
      !boot.coordinator.hasRunningCall,
      present.promotion.map({ node($0.learner)?.injected.isLost ?? true }) ?? true
    else { return false }
    let last = boot.coordinator.lastID.index.value
    for node in rest(of: present) {
      guard let own = node.boot, own.coordinator.appliedIndex == last, !node.injected.hasDiverged,
        own.coordinator.storedIndex == last, node.shadow.items.count == last
      else { return false }
    }
    return true
  }

  /// Simulates operators during healing. They request a state comparison if a replica may have
  /// diverged, and discard diverged states themselves if too few voters can report a hash.
  func assistHealing() {
    guard phase == .healing else { return }
    queue.add(time + 1_000_000, .sample)
    if time > healedAt + 10_000_000 { discardDivergedStates(disputed: false) }
    guard nodes.contains(where: { $0.injected.hasDiverged && $0.boot != nil }), let leader,
      let boot = leader.boot
    else { return }
    _ = boot.coordinator.compareStates(leader.now(time), &boot.effects)
    scheduleIteration(leader, boot)
  }

  /// Simulates operators who find diverged states and discard them. With `disputed`, they look only
  /// at disputes that the voters' hashes have left unresolved for a long time.
  func discardDivergedStates(disputed: Bool) {
    // A lagging node may not know yet that a majority has since agreed.
    let agreed = nodes.compactMap { $0.boot?.coordinator.agreedIndex }.max() ?? 0
    let disputes = nodes.compactMap { $0.boot?.coordinator.dispute }.filter { $0.index > agreed }
    for node in nodes where node.storeCorruption == nil {
      guard let boot = node.boot, boot.coordinator.fence == nil else { continue }
      // A state that is correct now may still have been wrong at the disputed point.
      let isContradicted = disputes.contains { point in
        guard let truth = checker.hashes[point.index] else { return false }
        return point.votes.contains { $0.node == node.id && $0.hash != truth }
      }
      guard
        isContradicted
          ? time > node.injected.wrongSince + 20_000_000 : node.injected.hasDiverged && !disputed
      else {
        continue
      }
      guard node.injected.hasDiverged || isReplaceable(node) else { continue }
      mark(.operatorJudged)
      judgedAt = time
      trace("an operator discards the state of \(node.id)")
      kill(node, .process, why: "an operator stops it")
      node.storeCorruption = "an operator discarded it"
      restart(node, after: 1_000)
    }
  }

  /// Returns whether another node has a correct state, and some log holds the entries after it.
  /// Operators never discard the last such state.
  private func isReplaceable(_ node: SimNode) -> Bool {
    let starts = nodes.compactMap { $0.boot?.coordinator.logStart.index.value }
    return nodes.contains { other in
      guard other !== node, !other.isUnhealthy, let boot = other.boot else { return false }
      return boot.coordinator.appliedIndex >= starts.min() ?? 0
    }
  }

  /// Checks that a node that fenced itself really had diverged.
  func fenced(_ node: SimNode, _ reason: String) {
    mark(.fenced)
    trace("\(node.id) is fenced: \(reason)")
    guard node.boot?.lacksStore != true, !checker.hadDiverged(node) else { return }
    checker.fail("fence", "node \(node.id) fenced a correct state: \(reason)")
  }
}

extension Checker {
  func finish() {
    for node in world.nodes { if let boot = node.boot { world.count(boot) } }
    world.tally.injector =
      world.injector.raft.runs + world.injector.replica.runs + world.injector.storage.runs
    guard failure == nil else { return }
    replay()
    guard let leader = world.leader, let boot = leader.boot, !world.mustHalt else { return }
    if let present = boot.coordinator.configuration {
      for node in world.rest(of: present) { compare(node, boot) }
    }
    if let replayed, replayed != boot.coordinator.exchangeHash {
      fail("replay", "the exchange differs from a replay that executes each request once")
    }
  }

  /// Describes the unfinished work, for a liveness failure message.
  func stuck() -> String {
    let waiting = world.clients.filter { $0.operation != nil }.map(\.position)
    let states = world.nodes.map { node -> String in
      guard let boot = node.boot else { return "\(node.id): down (\(node.refusal ?? "?"))" }
      let own = boot.coordinator
        .faultDescriptions(node.now(world.time)).joined(separator: "; ")
      return "\(node.id): \(boot.coordinator.role) t\(boot.coordinator.term)"
        + " applied \(boot.coordinator.appliedIndex) stored \(boot.coordinator.storedIndex)"
        + " last \(boot.coordinator.lastID) disk \(node.shadow.last) \(own)"
    }
    return "waiting clients: \(waiting); \(states.joined(separator: " | "))"
  }

  private func compare(_ node: SimNode, _ leading: Boot) {
    guard let boot = node.boot else { return }
    if boot.coordinator.stateHash != leading.coordinator.stateHash {
      fail("state-hash", "the state of node \(node.id) differs at the end")
    }
    for broken in boot.coordinator.brokenInvariants() {
      fail("ledger", "node \(node.id): \(broken)")
    }
  }

  private func replay() {
    var oracle = Oracle(world.swarm.batching.work)
    for (position, term) in canonical.enumerated() {
      let id = EntryID(term: Term(term), index: LogIndex(UInt64(position + 1)))
      guard let entry = known[id]?.entry else {
        return fail("log", "no disk holds committed entry \(id)")
      }
      oracle.apply(entry)
    }
    replayed = oracle.hash()
    if !oracle.deferred.isEmpty { world.mark(.requestDeferred) }
    if oracle.deferralOutlivedLeader { world.mark(.deferralOutlivedLeader) }
    if oracle.callOutlivedLeader { world.mark(.callOutlivedLeader) }
    check(behaviours: oracle.behaviours, foundedAt: oracle.foundedAt)
    for broken in oracle.exchange.checkInvariants() { fail("ledger", "replay: \(broken)") }
    for problem in oracle.problems { fail("replay", problem) }
    if oracle.geneses != 1 { fail("replay", "the log holds \(oracle.geneses) genesis marks") }
    // Ignore genesis requests, which have no client.
    if oracle.executed.keys.contains(where: { $0.words.2 == 7 && submissions[$0] == nil }) {
      fail("replay", "the log holds a request that no client sent")
    }
    // Check in log order, because the first mismatch causes the later ones.
    let byIndex = world.operations.enumerated().sorted {
      ($0.element.index, $0.offset) < ($1.element.index, $1.offset)
    }
    for (_, operation) in byIndex { check(operation, oracle.executed) }
    checkOrder(oracle.executed, deferred: oracle.deferred)
  }

  private func check(_ operation: SimOperation, _ executed: [RequestID: ObservedReply]) {
    guard let request = operation.request else { return }
    let truth = executed[request.header.requestID]
    if request.mayBeRetry, let truth, truth.index <= operation.shedAt {
      fail("retry", "a retry was rejected as overloaded after its execution at \(truth.index)")
    }
    switch operation.outcome {
    case .replied(let reply, let index, let stamp):
      let told = ObservedReply(reply: reply, index: index, stamp: stamp)
      if truth.map({ !$0.allows(told) }) ?? true {
        fail(
          "exactly-once", "a client received \(told), but the log has \(String(describing: truth))")
      }
    case .expired:
      if let truth, truth.reply != .rejected(.deadlinePassed) {
        fail("answers", "a request was reported as expired, but executed at \(truth.index)")
      }
    case .refused: check(refused: operation, truth)
    case .open:
      if !world.mustHalt { fail("liveness", "a request still has no outcome at the end") }
    case .read, .unknown: break
    }
  }
}
