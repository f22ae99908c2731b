// World+Members: simulated operators who change the membership, retry on timeout and make mistakes.
//
// Invariants:
//   * one request is active at a time; it is retried until it commits or runs out of attempts
//   * the fault budget: no request may leave the voters without a healthy majority
// Not here: the membership rules (Raft), invariant checks (Checker+Members).

import Raft
import Replica

/// A membership request in progress.
struct PendingMemberRequest {
  var request: MemberRequest
  var isMistake = false
  var attempts = 0
  var ticket: UInt64 = 0
}

extension World {
  /// The members in the latest committed configuration, or the initial members if there is none
  /// yet.
  var members: [Member] {
    checker.committedConfiguration?.members
      ?? nodes[..<swarm.nodes].map { Member(id: $0.id, incarnation: $0.incarnation) }
  }

  func node(_ id: NodeID) -> SimNode? {
    id.value >= 1 && id.value <= nodes.count ? nodes[Int(id.value) - 1] : nil
  }

  /// Returns whether the node is a member, rather than a new incarnation with a member's ID.
  func isMember(_ node: SimNode) -> Bool {
    members.contains { $0.id == node.id && $0.incarnation == node.incarnation }
  }

  // MARK: The fault budget

  /// Every set of voters that may need a quorum, based on each member's configuration and pending
  /// changes.
  private var votingSets: [[Member]] {
    var sets = [checker.committedConfiguration?.voters ?? members]
    for node in nodes where node.standing == .running && isMember(node) {
      guard let present = node.boot?.coordinator.configuration ?? node.configuration else {
        continue
      }
      sets.append(present.voters)
      if present.isJoint { sets.append(present.outgoing) }
      if let promotion = present.promotion {
        sets.append(
          present.voters.filter { $0.id != promotion.replacing }
            + present.learners.filter { $0.id == promotion.learner })
      }
    }
    return sets
  }

  /// Returns whether a majority of `voters` is healthy, counting `one` as failed.
  private func isSurvivable(_ voters: [Member], without one: SimNode? = nil) -> Bool {
    let unsound = voters.count { member in
      guard let node = node(member.id) else { return true }
      return node === one || node.isUnhealthy || node.incarnation != member.incarnation
    }
    return unsound * 2 < voters.count
  }

  /// Returns whether the fault budget allows corrupting this node's storage.
  func mayDamage(_ node: SimNode) -> Bool {
    if options.unsurvivable {
      // Always leave one node intact, because losing every disk would simply start a new cluster.
      return nodes.contains { $0.position != node.position && !$0.injected.isDamaged }
    }
    guard node.standing == .running, ask == nil else { return false }
    return votingSets.allSatisfy { set in
      !set.contains { $0.id == node.id } || isSurvivable(set, without: node)
    }
  }

  // MARK: Requests

  /// Starts a random membership request. Returns whether one was started.
  func churn() -> Bool {
    guard ask == nil, !options.unsurvivable, let leader, let boot = leader.boot,
      let present = boot.coordinator.configuration
    else { return false }
    if chance.chance(15) {
      begin(PendingMemberRequest(request: invalidRequest(), isMistake: true), after: 0)
      return true
    }
    guard let request = draw(present) else { return false }
    begin(PendingMemberRequest(request: request), after: chance.among(100_000..<1_500_000))
    return true
  }

  private func invalidRequest() -> MemberRequest {
    chance.pick([
      .remove(NodeID(99)), .promote(NodeID(99)),
      .add(NodeID(0), address: "", promote: true, incarnation: 3),
      .add(NodeID(1), address: "x:1", promote: true, incarnation: 3),
      .replace(NodeID(99), with: NodeID(100), address: "x:1", incarnation: 3),
    ])
  }

  private func draw(_ present: Configuration) -> MemberRequest? {
    if swarm.replacesAllNodes { return renewal(present) }
    let gone = present.voters.filter {
      node($0.id).map { $0.injected.isLost || $0.refusal != nil } ?? true
    }
    let voters = present.voters.count
    switch chance.below(10) {
    case 0..<4 where voters < 6:
      guard let new = newcomer(present) else { return removal(present) }
      return .add(
        new.id, address: "n\(new.id):1", promote: chance.chance(70),
        incarnation: chance.chance(70) ? 0 : new.incarnation)
    case 4..<6:
      guard let learner = present.learners.first else { fallthrough }
      return .promote(learner.id)
    case 6..<8:
      guard let new = newcomer(present) else { return removal(present) }
      let old = gone.isEmpty ? chance.pick(present.voters) : chance.pick(gone)
      return .replace(old.id, with: new.id, address: "n\(new.id):1")
    default: return removal(present)
    }
  }

  /// Returns a request that replaces the oldest remaining initial member.
  private func renewal(_ present: Configuration) -> MemberRequest? {
    guard let old = present.voters.first, old.id.value <= swarm.nodes else { return nil }
    return newcomer(present).map { .replace(old.id, with: $0.id, address: "n\($0.id):1") }
  }

  private func removal(_ present: Configuration) -> MemberRequest? {
    if let learner = present.learners.first, chance.chance(30) { return .remove(learner.id) }
    guard present.voters.count > 2 else { return nil }
    if chance.chance(30), let leader { return .remove(leader.id) }
    return .remove(chance.pick(present.voters).id)
  }

  /// Returns a node whose ID has never been a member's, and starts it if necessary.
  private func newcomer(_ present: Configuration) -> SimNode? {
    let fresh = nodes.filter {
      $0.id > present.highestID && ($0.standing == .spare || $0.standing == .running)
    }
    guard let node = fresh.first else { return nil }
    if node.standing == .spare {
      node.standing = .running
      // Some operators list only the remaining initial members as peers, which may not include the
      // leader.
      let first = present.voters.filter { $0.id.value <= swarm.nodes }
      let known = !first.isEmpty && chance.chance(30) ? first : present.voters
      node.peers = known.map(\.id).prefix(Configuration.votersMax - 1) + [node.id]
      start(node)
    }
    return node
  }

  /// Returns the voters after the request completes.
  private func outcome(of request: MemberRequest, _ present: Configuration) -> [Member] {
    let voters = present.voters
    func member(_ id: NodeID) -> [Member] {
      node(id).map { [Member(id: id, incarnation: $0.incarnation)] } ?? []
    }
    return switch request {
    case .add(let id, _, let promote, _): promote ? voters + member(id) : voters
    case .promote(let id): voters.filter { $0.id != id } + member(id)
    case .remove(let id): voters.filter { $0.id != id }
    case .replace(let old, let id, _, _): voters.filter { $0.id != old } + member(id)
    }
  }

  private func begin(_ new: PendingMemberRequest, after pause: Int64) {
    ask = new
    trace("an operator wants \(new.request)")
    later(pause) { [unowned self] in attemptAsk() }
  }

  private func attemptAsk() {
    guard phase == .active, var present = ask else {
      ask = nil
      return
    }
    present.attempts += 1
    guard present.attempts <= 30 else {
      mark(.changeGivenUp)
      ask = nil
      return
    }
    nextTicket += 1
    present.ticket = nextTicket
    ask = present
    let ticket = nextTicket
    if let leader, let boot = leader.boot, leader.machine.pausedUntil <= time {
      if !present.isMistake, let configuration = boot.coordinator.configuration,
        !isSurvivable(outcome(of: present.request, configuration))
      {
        ask = nil
        return
      }
      boot.coordinator.changeMembers(present.request, ticket, leader.now(time), &boot.effects)
      scheduleIteration(leader, boot)
    }
    // Retry on timeout, because the node that received the request may have died.
    later(chance.among(1_000_000..<3_000_000)) { [unowned self] in
      if ask?.ticket == ticket { attemptAsk() }
    }
  }

  func take(_ response: MemberResponse, _ node: SimNode) {
    memberResponses.append(response)
    switch response.outcome {
    case .done(let index):
      if index > checker.canonical.count {
        checker.fail(
          "members",
          "node \(node.id) reports a change as committed at \(index), which is not committed")
      }
      mark(.changeCommitted)
    case .refused(let why, _):
      mark(.changeRefused)
      if why.isEmpty || why.contains("\n") {
        checker.fail("members", "a rejection is not one sentence: \(why)")
      }
    case .accepted, .notLeader, .unknown: mark(.changeUnknown)
    }
    guard let present = ask, present.ticket == response.ticket else { return }
    trace("\(node.id) responds to the operator: \(response.outcome)")
    if present.isMistake {
      if case .done = response.outcome {
        checker.fail("members", "the invalid request \(present.request) was executed")
      }
      ask = nil
      return
    }
    if case .done = response.outcome {
      ask = nil
      if swarm.replacesAllNodes {
        later(chance.among(1_000_000..<4_000_000)) { [unowned self] in
          if phase == .active { _ = churn() }
        }
      }
      return
    }
    let ticket = response.ticket
    later(chance.among(200_000..<1_000_000)) { [unowned self] in
      if ask?.ticket == ticket { attemptAsk() }
    }
  }

  // MARK: Removed nodes

  /// Eventually shuts down nodes that were removed or replaced. Until then they keep trying to
  /// connect, which must not disrupt the cluster.
  func retireGone() {
    guard let committed = checker.committedConfiguration, !committed.isJoint else { return }
    for node in nodes
    where node.standing == .running && node.wasMember && committed.member(node.id) == nil {
      guard chance.chance(10) else { continue }
      mark(node.injected.isLost ? .lostReplaced : .memberRetired)
      trace("\(node.id) is shut down permanently")
      kill(node, .power, why: "it was removed")
      node.standing = .retired
    }
  }
}
