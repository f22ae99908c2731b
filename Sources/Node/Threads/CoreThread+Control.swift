// Executes operators' cluster management requests on the leader or the node that they name.
//
// Invariant: every request gets exactly one response; a rejected request changes nothing.
// Not here: forwarding (CoreThread+Forwarding), membership rules (Raft), JSON (Admin).

import Admin
import Raft
import Replica

extension CoreThread {
  func control(_ request: ControlRequest, _ ticket: UInt64, _ now: Moment) {
    switch request {
    case .copySnapshot(let step): queues.snapshots.post(.copy(step, ticket: ticket))
    case .saveSnapshot:
      queues.snapshots.post(.save(ticket: ticket, inUse: coordinator.snapshotsInUse))
    case .readLog(let from, let upTo, let exchange):
      queues.helper.post(.read(from: from, upTo: upTo, exchange: exchange, ticket: ticket))
    case .logArchived(let report): queues.helper.post(.archived(report, ticket: ticket))
    case .digestHistory(let step): queues.snapshots.post(.digest(step, ticket: ticket))
    case .cluster(let request):
      if !forward(request, ticket, now) { perform(request, ticket, now) }
    }
  }

  var own: NodeID { shared.status.withLock { $0.id } }

  func perform(_ request: ClusterRequest, _ ticket: UInt64, _ now: Moment) {
    if case .drain(let node, let isDrained) = request {
      return conclude(ticket, drain(node, isDrained))
    }
    guard coordinator.role == .leader else {
      return conclude(ticket, .notLeader(coordinator.leader))
    }
    if let refusal = addressRejection(request) { return conclude(ticket, .refused(refusal)) }
    switch request {
    case .transferLeadership(let to): conclude(ticket, transfer(to, now))
    case .addMember(let id, let asVoter):
      change(.add(id, address: address(of: id), promote: asVoter), ticket, now)
    case .promoteMember(let id): change(.promote(id), ticket, now)
    case .removeMember(let id): change(.remove(id), ticket, now)
    case .replaceMember(let id, let with):
      change(.replace(id, with: with, address: address(of: with)), ticket, now)
    case .drain: preconditionFailure("drain requests are handled above")
    case .verify:
      let index = coordinator.compareStates(now, &effects)
      conclude(ticket, index.map { .done(index: $0) } ?? .refused("try again"))
    }
  }

  private func drain(_ node: NodeID, _ isDrained: Bool) -> ClusterResult {
    guard node == own else { return .refused("node \(node) cannot be reached by node \(own)") }
    guard Restart.isDrained.exchange(isDrained, ordering: .relaxed) != isDrained else {
      return .accepted
    }
    coordinator.rest(isDrained)
    shared.log.notice("an operator \(isDrained ? "drained" : "undrained") this node")
    if isDrained { for loop in loops { loop.announceShutdown() } }
    return .accepted
  }

  // MARK: On the leader

  private func transfer(_ to: NodeID?, _ now: Moment) -> ClusterResult {
    guard let to else {
      coordinator.transferLeadership(now, &effects)
      return .accepted
    }
    guard to != coordinator.leader else { return .refused("node \(to) is already the leader") }
    return coordinator.transferLeadership(to: to, now, &effects)
      ? .accepted : .refused("node \(to) cannot take over: it is not a reachable voter")
  }

  private func change(_ request: MemberRequest, _ ticket: UInt64, _ now: Moment) {
    coordinator.changeMembers(request, ticket, now, &effects)
  }

  /// Adds new read replicas and removes unreachable ones, once a second.
  func updateReadReplicas(_ now: Moment) {
    guard now.monotonic >= readersDue else { return }
    readersDue = now.monotonic + 1_000_000
    let statusReport = coordinator.updateReadReplicas(now, &effects) { self.address(of: $0) }
    if let statusReport { shared.log.notice("\(statusReport)") }
  }

  /// Returns the address that a node reported in its last handshake.
  private func address(of id: NodeID) -> String { lastHandshakes[id]?.address.description ?? "" }

  /// Rejects a new member whose address is already in use. Raft cannot check this, because the
  /// initial configuration has no addresses.
  private func addressRejection(_ request: ClusterRequest) -> MembershipError? {
    let (newcomer, leaving): (NodeID, NodeID?) =
      switch request {
      case .addMember(let id, _): (id, nil)
      case .replaceMember(let id, let with): (with, id)
      default: (NodeID(0), nil)
      }
    guard let lastHandshake = lastHandshakes[newcomer],
      let members = coordinator.configuration?.members.map(\.id)
    else { return nil }
    let known = peers.everyone
    let holder = members.first { id in
      id != newcomer && id != leaving && known[id] == lastHandshake.address
    }
    return holder.map {
      MembershipError(.sameAddress(as: $0, lastHandshake.address.description))
    }
  }

  // MARK: Snapshots

  /// Passes a result from the snapshot thread to the replica.
  func note(_ result: SnapshotResult, _ now: Moment) {
    switch result {
    case .made(let id, let manifest): coordinator.snapshotMade(id, manifest: manifest)
    case .makeFailed: coordinator.snapshotFailed()
    case .read(let peer, let transfer, let chunk, let bytes):
      coordinator.snapshotRead(
        peer: peer, transfer: transfer, chunk: chunk, bytes: bytes, now, &effects)
    case .began(let missing): coordinator.installBegan(missing: missing, now, &effects)
    case .wrote(let chunk, let again):
      coordinator.installWrote(chunk, again: again, now, &effects)
    case .installFailed: coordinator.installFailed(now)
    }
  }
}
